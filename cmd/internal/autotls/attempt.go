package autotls

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"golang.org/x/crypto/acme"
)

// attemptTimeout limits one attempt. The next one continues with the same order.
const attemptTimeout = 3 * time.Minute

// attempt is one try to get a certificate.
type attempt struct {
	*Manager

	state    state
	revision string
	client   *acme.Client
}

// orderIfDue makes an attempt if one is due, and stores its result. It returns only errors of the store.
func (m *Manager) orderIfDue(ctx context.Context) error {
	stored, err := m.load(ctx)
	if err != nil {
		return err
	}
	a := &attempt{Manager: m, state: stored.forDirectory(m.config.Directory), revision: stored.revision}
	if m.config.Now().Before(a.state.NextAttempt) {
		return nil
	}
	if a.state.AccountKey == nil {
		if a.state.AccountKey, err = generateKey(); err != nil {
			return err
		}
	}
	a.state = a.state.started(m.config.Now())
	if err := a.commit(ctx); err != nil {
		return err
	}
	log := m.config.Log.With("domain", m.config.Domain)
	err = a.run(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		a.state = a.state.failed(m.config.Now(), err.Error(), retryAfter(err))
		log.Error("cannot get a certificate: check that the CA is reachable, and that port 443 of the domain leads to this cluster", "err", err, "retry", a.state.NextAttempt)
		return a.commit(ctx)
	}
	if err := a.commit(ctx); err != nil {
		return err
	}
	log.Info("got a certificate", "renewal", a.state.NextAttempt)
	return nil
}

// commit stores the attempt's state.
func (a *attempt) commit(ctx context.Context) error {
	revision, err := a.save(ctx, a.state, a.revision)
	if err != nil {
		return fmt.Errorf("store the order: %w", err)
	}
	a.revision = revision
	return nil
}

// run takes an order from whatever status it has to a certificate, which it puts in a.state.
func (a *attempt) run(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	if err := a.register(ctx); err != nil {
		return fmt.Errorf("register at %s: %w", a.state.Directory, err)
	}
	placed, err := a.findOrPlaceOrder(ctx)
	if err != nil {
		return fmt.Errorf("place the order: %w", err)
	}
	if placed.Status == acme.StatusPending {
		for _, url := range placed.AuthzURLs {
			if err := a.authorize(ctx, url); err != nil {
				return fmt.Errorf("validate the domain: %w", err)
			}
		}
	}
	chain, err := a.finalize(ctx)
	if isRefusal(err) {
		a.state.Order = order{}
	}
	if err != nil {
		return fmt.Errorf("finalize the order: %w", err)
	}
	pair, err := newKeyPair(chain, a.state.Order.Key)
	if err == nil && !pair.Leaf.NotAfter.After(a.config.Now()) {
		err = errors.New("it has expired")
	}
	if err != nil {
		a.state.Order = order{}
		return fmt.Errorf("check the new certificate: %w", err)
	}
	a.state = a.state.issued(a.config.Now(), chain, pair.Leaf)
	return nil
}

// register sets up a.client with the account of the stored key, which the CA creates if necessary.
func (a *attempt) register(ctx context.Context) error {
	key, err := parseKey(a.state.AccountKey)
	if err != nil {
		return err
	}
	a.client = &acme.Client{
		Key:          key,
		DirectoryURL: a.state.Directory,
		HTTPClient:   &http.Client{Transport: a.config.Transport},
		UserAgent:    "sojourn",
		RetryBackoff: retryBadNonce,
	}
	var account acme.Account
	if a.config.Email != "" {
		account.Contact = []string{"mailto:" + a.config.Email}
	}
	if _, err := a.client.Register(ctx, &account, acme.AcceptTOS); !errors.Is(err, acme.ErrAccountAlreadyExists) {
		return err
	}
	return nil
}

// findOrPlaceOrder returns the stored order, or a new one if the CA will not complete that.
func (a *attempt) findOrPlaceOrder(ctx context.Context) (*acme.Order, error) {
	if a.state.Order.URL != "" {
		found, err := a.client.GetOrder(ctx, a.state.Order.URL)
		if err == nil && found.Status != acme.StatusInvalid {
			return found, nil
		}
		if err != nil && !isRefusal(err) {
			return nil, err
		}
	}
	key, err := generateKey()
	if err != nil {
		return nil, err
	}
	placed, err := a.client.AuthorizeOrder(ctx, acme.DomainIDs(a.config.Domain))
	if err != nil {
		return nil, err
	}
	a.state.Order = order{URL: placed.URI, Key: key}
	return placed, a.commit(ctx)
}

// authorize waits until the authorization at url is valid. It publishes the challenge to all members
// first, because the CA may connect to any of them.
func (a *attempt) authorize(ctx context.Context, url string) error {
	authorization, err := a.client.GetAuthorization(ctx, url)
	if err != nil || authorization.Status == acme.StatusValid {
		return err
	}
	i := slices.IndexFunc(authorization.Challenges, func(c *acme.Challenge) bool { return c.Type == "tls-alpn-01" })
	if i < 0 {
		return errors.New("the CA does not offer the challenge TLS-ALPN-01")
	}
	if challenge := authorization.Challenges[i]; challenge.Status == acme.StatusPending {
		a.state.Order.Token = challenge.Token
		if err := a.commit(ctx); err != nil {
			return err
		}
		if _, err := a.client.Accept(ctx, challenge); err != nil {
			return err
		}
	}
	_, err = a.client.WaitAuthorization(ctx, url)
	return err
}

// finalize returns the certificate chain of the stored order. It requests the certificate unless an
// earlier attempt has.
func (a *attempt) finalize(ctx context.Context) ([][]byte, error) {
	authorized, err := a.client.WaitOrder(ctx, a.state.Order.URL)
	if err != nil {
		return nil, err
	}
	if authorized.Status == acme.StatusValid {
		return a.client.FetchCert(ctx, authorized.CertURL, true)
	}
	key, err := parseKey(a.state.Order.Key)
	if err != nil {
		return nil, err
	}
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{a.config.Domain}}, key)
	if err != nil {
		return nil, err
	}
	chain, _, err := a.client.CreateCertFromOrder(ctx, authorized, request, true)
	return chain, err
}

// maxNonceRetries limits how often a request is repeated with a fresh nonce.
const maxNonceRetries = 5

// retryBadNonce implements acme.Client.RetryBackoff, which sees status 400 only for a rejected nonce.
// Any other error ends the attempt, so that the stored backoff applies.
func retryBadNonce(retries int, _ *http.Request, response *http.Response) time.Duration {
	if response.StatusCode == http.StatusBadRequest && retries <= maxNonceRetries {
		return time.Millisecond
	}
	return 0
}

// isRefusal reports whether the CA has refused a request for a reason that waiting does not remove.
func isRefusal(err error) bool {
	problem, ok := errors.AsType[*acme.Error](err)
	return ok && problem.StatusCode < http.StatusInternalServerError && problem.StatusCode != http.StatusTooManyRequests
}

// retryAfter returns the wait that a rate limit of the CA demands, or zero.
func retryAfter(err error) time.Duration {
	problem, ok := errors.AsType[*acme.Error](err)
	if !ok {
		return 0
	}
	wait, _ := acme.RateLimit(problem)
	return wait
}

func generateKey() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate a private key: %w", err)
	}
	return key.Bytes()
}
