package autotls

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/acme"

	"sojourn/cmd/internal/secret"
	"sojourn/http/wire"
	"sojourn/internal/keyring"
)

// ALPNProtocol is the protocol that the HTTPS server must offer, in addition to HTTP.
const ALPNProtocol = acme.ALPNProto

// Config configures a Manager. All fields but Email are required.
type Config struct {
	Domain string
	// Directory is the URL of the CA. The operator must have accepted its terms of service.
	Directory string
	// Email is the contact address of a new account at the CA.
	Email     string
	Transport http.RoundTripper
	Store     Store
	Secret    secret.Secret
	// MayOrder reports whether this member is the one that orders certificates.
	MayOrder func() bool
	Now      func() time.Time
	Log      *slog.Logger
}

// Manager provides the certificate of one domain. It is safe for concurrent use.
type Manager struct {
	config Config
	keys   keyring.Ring
	local  *tls.Certificate
	cached atomic.Pointer[snapshot]
}

// New returns a Manager. It contacts the CA only in Run.
func New(c Config) (*Manager, error) {
	keys, err := keyring.New(c.Secret.DeriveAll(secret.ACME))
	if err != nil {
		return nil, fmt.Errorf("derive the keys for ACME: %w", err)
	}
	local, err := newLocalCertificate(c.Secret)
	if err != nil {
		return nil, fmt.Errorf("create the local certificate: %w", err)
	}
	m := &Manager{config: c, keys: keys, local: local}
	m.cached.Store(&snapshot{})
	return m, nil
}

// GetCertificate implements tls.Config.GetCertificate. Before the first issuance it returns the local
// certificate, so that the health checks of a load balancer pass and it forwards the challenge.
func (m *Manager) GetCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	s := m.lastKnown()
	isValidation := slices.Equal(hello.SupportedProtos, []string{ALPNProtocol})
	switch {
	case isValidation && s.challenge != nil:
		return s.challenge, nil
	case hello.ServerName == LocalName || s.certificate == nil:
		return m.local, nil
	}
	return s.certificate, nil
}

// Status describes the certificate and its renewal, as far as this member knows it.
func (m *Manager) Status() wire.Certificate {
	s := m.lastKnown()
	current := s.forDirectory(m.config.Directory)
	status := wire.Certificate{
		NextAttempt: current.NextAttempt,
		Due:         current.Attempts > 0 || !m.config.Now().Before(current.NextAttempt),
		Error:       current.Error,
	}
	if s.certificate != nil {
		status.Expires = s.certificate.Leaf.NotAfter
	}
	return status
}

// checkInterval is how often a member checks whether it must order a certificate.
const checkInterval = time.Second

// Run orders a certificate whenever one is due and this member may order, until ctx is canceled.
func (m *Manager) Run(ctx context.Context) {
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		if !m.config.MayOrder() {
			continue
		}
		if err := m.orderIfDue(ctx); err != nil {
			m.config.Log.Debug("cannot read or store the state of ACME", "err", err)
		}
	}
}
