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
)

// Explain adds to an error what an operator can do about it.
func (m *Member) Explain(ctx context.Context, err error) error {
	if refused, ok := errors.AsType[*client.Error](err); ok {
		return m.explainRefusal(ctx, refused, err)
	}
	advice := ""
	dial, isDial := errors.AsType[*net.OpError](err)
	_, isUnknown := errors.AsType[x509.UnknownAuthorityError](err)
	_, isAnother := errors.AsType[x509.HostnameError](err)
	switch {
	case (isUnknown || isAnother) && m.localServer().certificateErr != nil:
		advice = fmt.Sprintf("http.tlsCert could not be read (%v): run the command as the server's user, or pass --server and --ca", m.localServer().certificateErr)
	case isUnknown:
		advice = "pass the CA certificate that signed the server's certificate with --ca FILE or " + envCA
	case isAnother:
		advice = "in --server, use a host name from the certificate; on the server's own machine, you can pass --config FILE instead"
	case errors.Is(err, http.ErrSchemeMismatch):
		advice = "the server does not use HTTPS: pass --server " + m.with("http", "")
	case isDial && dial.Op == "dial":
		advice = fmt.Sprintf("check that a server is running at %s: start one with \"sojourn serve\", or select another with --server or --config", m.URL())
	default:
		return err
	}
	return fmt.Errorf("%w; %s", err, advice)
}

func (m *Member) explainRefusal(ctx context.Context, refused *client.Error, err error) error {
	switch refused.Status {
	case http.StatusUnauthorized, http.StatusForbidden:
		if who, _ := m.Login(); who.Session != "" {
			return explainPerson(who, refused, err)
		}
		if !m.hasSecret() { // who is about to log in
			return err
		}
		return fmt.Errorf("%w; check that the cluster secret is the one that the server at %s uses", err, m.URL())
	case http.StatusServiceUnavailable:
		if refused.Message != "" && refused.Message != http.StatusText(refused.Status) {
			return fmt.Errorf("%w; the request is valid: try again once this is resolved", err)
		}
		return fmt.Errorf("%w; the server is temporarily unavailable: try again, or check the cluster with \"sojourn members\"", err)
	case http.StatusBadRequest:
		if strings.Contains(refused.Message, "HTTP request to an HTTPS server") {
			return fmt.Errorf("%w; the server uses HTTPS: pass --server %s", err, m.with("https", ""))
		}
		if strings.HasPrefix(refused.Message, "Invalid realm") {
			return fmt.Errorf("%w; list the realms with \"sojourn realms list\", or create one with \"sojourn realms create\"", err)
		}
	case http.StatusNotFound:
		if path := m.deploymentPath(ctx); path != "" {
			return fmt.Errorf("%w; the URL lacks the deployment path: pass --server %s", err, m.with("", path))
		}
	}
	return err
}

// ErrEnded says that the session of who asks has ended.
var ErrEnded = errors.New(`your session has expired or was ended: run "sojourn login"`)

// explainPerson says whom a member has refused, who says which role it takes.
func explainPerson(who Login, refused *client.Error, err error) error {
	if refused.Status == http.StatusUnauthorized {
		return ErrEnded
	}
	return fmt.Errorf("%w; you are logged in as %s: ask an administrator for the required role, or use the cluster secret", err, who.Who())
}

// with is the member's URL with another scheme or path.
func (m *Member) with(scheme, path string) string {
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

// pathPatience bounds the question for the path, which only betters an error.
const pathPatience = 2 * time.Second

// deploymentPath asks the member for the path that it serves at: it sends browsers that
// ask for none to its pages. It is empty when the member does not tell, or serves where it
// was asked.
func (m *Member) deploymentPath(ctx context.Context) string {
	encrypted, err := m.TLS()
	if err != nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, pathPatience)
	defer cancel()
	ask, err := http.NewRequestWithContext(ctx, http.MethodGet, m.with("", "/"), nil)
	if err != nil {
		return ""
	}
	transport := &http.Transport{TLSClientConfig: encrypted, DisableKeepAlives: true}
	answer, err := transport.RoundTrip(ask)
	if err != nil {
		return ""
	}
	defer answer.Body.Close() //nolint:errcheck // nothing of it is read
	pages, err := answer.Location()
	if err != nil {
		return ""
	}
	path, found := strings.CutSuffix(pages.Path, "/XUI/")
	if !found || m.with("", path) == strings.TrimSuffix(m.URL(), "/") {
		return ""
	}
	return path
}
