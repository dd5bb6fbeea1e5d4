package command

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// ExplainError appends advice on how to fix common connection, TLS and HTTP errors. It returns
// other errors, and nil, unchanged.
func (m *Member) ExplainError(ctx context.Context, err error) error {
	if httpErr, ok := errors.AsType[*client.Error](err); ok {
		return m.explainHTTPError(ctx, httpErr, err)
	}
	advice := ""
	dial, isDial := errors.AsType[*net.OpError](err)
	_, isUnknownCA := errors.AsType[x509.UnknownAuthorityError](err)
	_, isWrongHost := errors.AsType[x509.HostnameError](err)
	switch {
	case (isUnknownCA || isWrongHost) && m.localServer().certificateErr != nil:
		advice = fmt.Sprintf("http.tlsCert could not be read (%v): run the command as the server's user, or pass --server and --ca", m.localServer().certificateErr)
	case isUnknownCA:
		advice = "pass the CA certificate that signed the server's certificate with --ca FILE or " + envCA
	case isWrongHost:
		advice = "in --server, use a host name from the certificate; on the server's own machine, you can pass --config FILE instead"
	case errors.Is(err, http.ErrSchemeMismatch):
		advice = "the server does not use HTTPS: pass --server " + m.urlWith("http", "")
	case isDial && dial.Op == "dial":
		advice = fmt.Sprintf("check that a server is running at %s: start one with \"sojourn serve\", or select another with --server or --config", m.URL())
	default:
		return err
	}
	return fmt.Errorf("%w; %s", err, advice)
}

// explainHTTPError appends advice to err based on the status and message of the server's error
// response.
func (m *Member) explainHTTPError(ctx context.Context, httpErr *client.Error, err error) error {
	switch httpErr.Status {
	case http.StatusUnauthorized, http.StatusForbidden:
		if m.usesService() {
			return m.explainServiceRejection(httpErr.Status, err)
		}
		if login, _ := m.Login(); login.Session != "" {
			return explainLoginRejection(login, httpErr, err)
		}
		if !m.hasSecret() { // no credentials were sent, as in "sojourn login"
			return err
		}
		return fmt.Errorf("%w; check that the cluster secret is the one that the server at %s uses", err, m.URL())
	case http.StatusServiceUnavailable:
		if httpErr.Message != "" && httpErr.Message != http.StatusText(httpErr.Status) {
			return fmt.Errorf("%w; the request is valid: try again once this is resolved", err)
		}
		return fmt.Errorf("%w; the server is temporarily unavailable: try again, or check the cluster with \"sojourn members\"", err)
	case http.StatusBadRequest:
		if strings.Contains(httpErr.Message, "HTTP request to an HTTPS server") { // from net/http, which sends no code
			return fmt.Errorf("%w; the server uses HTTPS: pass --server %s", err, m.urlWith("https", ""))
		}
		if httpErr.Cause().Code == wire.CodeUnknownRealm {
			return fmt.Errorf("%w; list the realms with \"sojourn realms list\", or create one with \"sojourn realms create\"", err)
		}
	case http.StatusNotImplemented:
		return ExplainMissingOperation(err)
	case http.StatusNotFound:
		if path := m.probeDeploymentPath(ctx); path != "" {
			return fmt.Errorf("%w; the URL lacks the deployment path: pass --server %s", err, m.urlWith("", path))
		}
	}
	return err
}

// ExplainMissingOperation appends advice to the error for a request that the server does not know.
func ExplainMissingOperation(err error) error {
	return fmt.Errorf("%w; the server may run release 0.4.0, which lacks this operation: upgrade it, or use the sojourn binary of that release", err)
}

// ErrSessionEnded means that the session saved by "sojourn login" has expired or was revoked.
var ErrSessionEnded = errors.New(`your session has expired or was ended: run "sojourn login"`)

// explainLoginRejection explains a 401 or 403 response to a user who ran "sojourn login". A 401
// means that the session has ended, and a 403 that the user lacks a role, a recent login or a second factor.
func explainLoginRejection(login SavedLogin, httpErr *client.Error, err error) error {
	if httpErr.Status == http.StatusUnauthorized {
		return ErrSessionEnded
	}
	if httpErr.NeedsNewLogin() {
		return errors.New(`this operation requires a recent login: run "sojourn login", and then repeat the command`)
	}
	for _, detail := range httpErr.Detail {
		if detail.Name == "secondFactor" {
			return fmt.Errorf(`%w; run "sojourn login", which asks for your second factor`, err)
		}
	}
	return fmt.Errorf("%w; you are logged in as %s: ask an administrator for the required role, or use the cluster secret", err, login.DisplayName())
}

// urlWith returns the member's URL with its scheme and path replaced. An empty argument leaves that
// part unchanged.
func (m *Member) urlWith(scheme, path string) string {
	u, err := url.Parse(m.URL())
	if err != nil {
		return m.URL()
	}
	if scheme != "" {
		u.Scheme = scheme
	}
	if path != "" {
		u.Path = path
	}
	return u.String()
}

// pathProbeTimeout limits the request of probeDeploymentPath, which only serves to improve an error
// message.
const pathProbeTimeout = 2 * time.Second

// probeDeploymentPath discovers the server's base path, such as "/am", from the redirect that the
// server returns for "/". It returns "" if the probe fails or the member's URL already has that
// path.
func (m *Member) probeDeploymentPath(ctx context.Context) string {
	tlsConfig, err := m.TLS()
	if err != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, pathProbeTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, m.urlWith("", "/"), nil)
	if err != nil {
		return ""
	}
	transport := &http.Transport{TLSClientConfig: tlsConfig, DisableKeepAlives: true}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return ""
	}
	defer resp.Body.Close() //nolint:errcheck // the body is not read, so a close error is irrelevant
	location, err := resp.Location()
	if err != nil {
		return ""
	}
	path, found := strings.CutSuffix(location.Path, "/XUI/")
	if !found || m.urlWith("", path) == strings.TrimSuffix(m.URL(), "/") {
		return ""
	}
	return path
}
