package idp

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"sojourn/actors/script"
	"sojourn/internal/cache"
	"sojourn/internal/realm"
	"sojourn/internal/redact"
)

const (
	// stepTimeout limits the total time that one login step waits for an external identity
	// provider; the call then fails. It is shorter than the timeout of the login request, so that
	// the journey still has time to handle the failure.
	stepTimeout = 8 * time.Second
	// maxConcurrentLogins limits how many logins on one member may wait for the same provider (a
	// bulkhead). Further logins fail immediately, so that a slow provider cannot starve other
	// requests.
	maxConcurrentLogins = 128
	// A provider's endpoints and signing keys are cached for metadataTTL. A failed refresh is
	// retried after discoveryRetryInterval.
	metadataTTL            = time.Hour
	discoveryRetryInterval = time.Minute
	maxCachedProviders     = 1000
)

// Config holds the dependencies of a Client.
type Config struct {
	// SendRequest sends an outbound HTTP request, if the operator's allowlist permits the host.
	SendRequest func(ctx context.Context, r script.Request) (script.Response, error)
	// DefaultRedirectURI returns the redirect URI for providers that have none configured.
	DefaultRedirectURI func() string
	Now                func() time.Time
}

// Client is an OAuth 2.0 and OpenID Connect client for any number of identity providers. It is safe
// for concurrent use. Its errors are meant for operators and contain no secrets.
type Client struct {
	config     Config
	httpClient *http.Client

	mu            sync.Mutex
	metadataCache cache.Map[providerKey, *metadata]
	inFlight      map[providerKey]int
}

// providerKey holds the settings that determine a provider's metadata. It is the key of the
// metadata cache.
type providerKey struct{ issuer, discovery, authorization, token, userInfo, keys string }

func newProviderKey(p *realm.IdentityProvider) providerKey {
	return providerKey{p.Issuer, p.DiscoveryURL, p.AuthorizationURL, p.TokenURL, p.UserInfoURL, p.JWKSURL}
}

// metadata holds a provider's endpoints and signing keys.
type metadata struct {
	oidc.ProviderConfig

	clientAuthMethods []string // token_endpoint_auth_methods_supported
	keys              oidc.KeySet
	expires           time.Time
}

// New returns a Client for logging users in at external identity providers. The Client sends all
// its HTTP requests through c.SendRequest and does not follow redirects.
func New(c Config) *Client {
	return &Client{
		config: c, inFlight: map[providerKey]int{},
		httpClient: &http.Client{Transport: outboundTransport(c.SendRequest), CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }},
	}
}

// withMetadata runs f, which calls an identity provider, and passes it the provider's endpoints and
// signing keys. It limits the call to stepTimeout, and fails immediately if maxConcurrentLogins
// logins are already waiting for that provider. It ignores cancellation of ctx, so that the result
// can still be recorded for a retry of the login step.
func (c *Client) withMetadata(ctx context.Context, p *realm.IdentityProvider, f func(context.Context, *metadata) error) error {
	key := newProviderKey(p)
	c.mu.Lock()
	full := c.inFlight[key] == maxConcurrentLogins
	if !full {
		c.inFlight[key]++
	}
	c.mu.Unlock()
	if full {
		return fmt.Errorf("%d logins are already waiting for this identity provider", maxConcurrentLogins)
	}
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.inFlight[key]--; c.inFlight[key] == 0 {
			delete(c.inFlight, key)
		}
	}()
	ctx, cancel := context.WithTimeout(oidc.ClientContext(context.WithoutCancel(ctx), c.httpClient), stepTimeout)
	defer cancel()
	m, err := c.cachedMetadata(ctx, p)
	if err == nil {
		err = f(ctx, m)
	}
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("no response within %v", stepTimeout)
	}
	return err
}

// cachedMetadata returns a provider's endpoints and signing keys, and runs discovery if the cached
// entry has expired. If discovery fails, it returns the expired entry.
func (c *Client) cachedMetadata(ctx context.Context, p *realm.IdentityProvider) (*metadata, error) {
	key, now := newProviderKey(p), c.config.Now()
	c.mu.Lock()
	cached := c.metadataCache[key]
	current := cached != nil && now.Before(cached.expires)
	if cached != nil && !current {
		cached.expires = now.Add(discoveryRetryInterval) // other logins use the stale entry during the refresh
	}
	c.mu.Unlock()
	if current {
		return cached, nil
	}
	m, err := c.discover(ctx, p)
	switch {
	case err != nil && cached != nil:
		return cached, nil
	case err != nil:
		return nil, err
	}
	m.keys, m.expires = oidc.NewRemoteKeySet(context.WithoutCancel(ctx), m.JWKSURL), now.Add(metadataTTL)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.metadataCache.Put(key, m, maxCachedProviders)
	return m, nil
}

// discover returns a provider's endpoints. Endpoints in the provider's settings take precedence
// over those in its OpenID Connect discovery document.
func (c *Client) discover(ctx context.Context, p *realm.IdentityProvider) (*metadata, error) {
	var discovered struct {
		oidc.ProviderConfig

		ClientAuthMethods any `json:"token_endpoint_auth_methods_supported"`
	}
	if p.UsesOpenID() && p.DiscoveryURL != "" {
		ctx, cancel := context.WithTimeout(ctx, stepTimeout/2) // leave time to continue with stale metadata if discovery hangs
		defer cancel()
		if err := c.getJSON(ctx, p.DiscoveryURL, "", &discovered); err != nil {
			return nil, fmt.Errorf("read the discovery document: %w", err)
		}
		if p.Issuer != "" && !p.IssuerIsRegexp && discovered.IssuerURL != p.Issuer {
			return nil, &discoveryError{fmt.Sprintf("the discovery document has the issuer %.200q, but the configured issuer is %.200q", discovered.IssuerURL, p.Issuer)}
		}
	}
	m := &metadata{ProviderConfig: oidc.ProviderConfig{
		IssuerURL: cmp.Or(p.Issuer, discovered.IssuerURL), AuthURL: cmp.Or(p.AuthorizationURL, discovered.AuthURL), TokenURL: cmp.Or(p.TokenURL, discovered.TokenURL),
		UserInfoURL: cmp.Or(p.UserInfoURL, discovered.UserInfoURL), JWKSURL: cmp.Or(p.JWKSURL, discovered.JWKSURL),
	}}
	if m.AuthURL == "" || m.TokenURL == "" || p.UsesOpenID() && (m.JWKSURL == "" || m.IssuerURL == "") {
		return nil, errors.New("the discovery document must have issuer, authorization_endpoint, token_endpoint and jwks_uri")
	}
	m.clientAuthMethods, _ = claimStrings(discovered.ClientAuthMethods)
	return m, nil
}

// discoveryError reports a discovery document that contradicts the identity provider's settings.
type discoveryError struct{ text string }

func (e *discoveryError) Error() string { return e.text }

// Check reads an identity provider's discovery document as a login would, but without the cache.
// invalid is true if the error proves the settings wrong, and false if the provider may merely be
// unreachable.
func (c *Client) Check(ctx context.Context, p *realm.IdentityProvider) (invalid bool, err error) {
	_, err = c.discover(ctx, p)
	_, invalid = errors.AsType[*discoveryError](err)
	return invalid, err
}

var errUnexpectedJSON = errors.New("the response is not the expected JSON")

// describeErrorBody returns the reason in the body of an error response, redacted and prefixed with
// a colon, or "" if there is none. It reads the formats of OAuth 2.0, GitHub, and the Graph APIs of
// Microsoft and Facebook.
func describeErrorBody(body string, secrets ...string) string {
	var fields map[string]any
	_ = json.Unmarshal([]byte(body), &fields) // any other body has no reason to report
	reason := cmp.Or(claimString(fields, "error_description"), claimString(fields, "error", "message"), claimString(fields, "message"))
	if reason == "" {
		return ""
	}
	return ": " + redact.Message(reason, secrets...)
}

// getJSON sends a GET request, with a bearer token unless accessToken is empty, and decodes the
// JSON response. Numbers are decoded as json.Number, so that long IDs keep all their digits.
func (c *Client) getJSON(ctx context.Context, endpoint, accessToken string, into any) error {
	headers := map[string][]string{"Accept": {"application/json"}}
	if accessToken != "" {
		headers["Authorization"] = []string{"Bearer " + accessToken}
	}
	resp, err := c.config.SendRequest(ctx, script.Request{Method: http.MethodGet, URL: endpoint, Headers: headers})
	if err != nil {
		return stripURLFromError(err)
	}
	if resp.Status != http.StatusOK {
		return fmt.Errorf("the response has HTTP status %d%s", resp.Status, describeErrorBody(resp.Body, append(strings.Split(accessToken, "|"), accessToken)...))
	}
	decoder := json.NewDecoder(strings.NewReader(resp.Body))
	decoder.UseNumber()
	if decoder.Decode(into) != nil {
		return errUnexpectedJSON
	}
	return nil
}

// stripURLFromError returns the error of an HTTP request without the URL, which may contain a
// token.
func stripURLFromError(err error) error {
	if scriptErr, ok := errors.AsType[*script.Error](err); ok {
		return errors.New(scriptErr.Text)
	}
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		return urlErr.Err
	}
	return err
}

// outboundTransport adapts Config.SendRequest to http.RoundTripper, so that the OAuth libraries are
// subject to the same host allowlist and limits as scripts.
type outboundTransport func(ctx context.Context, r script.Request) (script.Response, error)

// RoundTrip sends an HTTP request by calling the function send, so that OAuth and OpenID Connect
// libraries are subject to the operator's allowlist of hosts. Errors from send are returned without
// the URL, which may contain a token.
func (send outboundTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		var err error
		body, err = io.ReadAll(r.Body)
		if err = errors.Join(err, r.Body.Close()); err != nil {
			return nil, err
		}
	}
	resp, err := send(r.Context(), script.Request{Method: r.Method, URL: r.URL.String(), Headers: r.Header, Body: string(body)})
	if err != nil {
		return nil, stripURLFromError(err)
	}
	return &http.Response{
		StatusCode: resp.Status, Status: fmt.Sprint(resp.Status), Header: resp.Headers, Body: io.NopCloser(strings.NewReader(resp.Body)), Request: r,
	}, nil
}
