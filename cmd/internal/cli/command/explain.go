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
		advice = "name the file with the authority that has signed the member's certificate: --ca FILE, or " + envCA
	case isAnother:
		advice = "name the member in --server as its certificate does"
	case errors.Is(err, http.ErrSchemeMismatch):
		advice = "the member speaks no TLS: --server " + m.with("http", "")
	case isDial && dial.Op == "dial":
		advice = fmt.Sprintf("does a member run at %s? \"sojourn serve\" starts one, and --server names another", m.URL())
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
		return fmt.Errorf("%w; is the secret that of the member at %s?", err, m.URL())
	case http.StatusServiceUnavailable:
		if refused.Message != "" && refused.Message != http.StatusText(refused.Status) {
			return fmt.Errorf("%w; nothing is wrong with the request: try again when that is over", err)
		}
		return fmt.Errorf("%w; the member cannot do this now, and nothing is wrong with the request: try again", err)
	case http.StatusBadRequest:
		if strings.Contains(refused.Message, "HTTP request to an HTTPS server") {
			return fmt.Errorf("%w; the member speaks TLS: --server %s", err, m.with("https", ""))
		}
	case http.StatusNotFound:
		if path := m.deploymentPath(ctx); path != "" {
			return fmt.Errorf("%w; the member serves at a path: --server %s", err, m.with("", path))
		}
	}
	return err
}

// ErrEnded says that the session of who asks has ended.
var ErrEnded = errors.New("your login has ended: sojourn login")

// explainPerson says whom a member has refused, who says which role it takes.
func explainPerson(who Login, refused *client.Error, err error) error {
	if refused.Status == http.StatusUnauthorized {
		return ErrEnded
	}
	return fmt.Errorf("%w; you are %s", err, who.Who())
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
