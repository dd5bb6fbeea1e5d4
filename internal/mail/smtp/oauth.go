package smtp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wneessen/go-mail/smtp"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"sojourn/internal/redact"
)

// OAuth configures SMTP authentication with an OAuth 2.0 access token (XOAUTH2).
type OAuth struct {
	TokenURL, ClientID string
	// Scope is requested with the client credentials grant. It may be empty.
	Scope string
	// ReadSecrets returns the client secret, and the refresh token or "" for the client credentials
	// grant. It is called for each token request, so that new secrets apply without a restart.
	ReadSecrets func() (clientSecret, refreshToken string, err error)
	// Transport sends the token requests.
	Transport http.RoundTripper
}

const (
	tokenTimeout = 10 * time.Second
	// An access token is replaced tokenExpiryMargin before it expires. One without a stated lifetime
	// is used for defaultTokenLifetime.
	tokenExpiryMargin    = time.Minute
	defaultTokenLifetime = 10 * time.Minute
	// tokenRetryDelay is the minimum time between two token requests after a failure or a rejection.
	// It keeps a full queue from flooding the token endpoint.
	tokenRetryDelay = 5 * time.Second

	oauthStage = "SMTP authentication with OAuth (check that the application may send as mail.user, and that SMTP AUTH is enabled for that mailbox)"
)

// tokenCache requests access tokens and reuses each until it expires. It is safe for concurrent use.
type tokenCache struct {
	config OAuth
	sem    chan struct{} // allows one token request at a time
	// If the token endpoint has replaced the configured refresh token, rotatedFrom is the configured
	// one and rotatedTo its latest replacement. They are guarded by sem.
	rotatedFrom, rotatedTo string

	mu      sync.Mutex
	token   string
	err     error
	expires time.Time // when token or err is replaced
}

// get returns an access token, or the error of the latest token request.
func (t *tokenCache) get(ctx context.Context) (string, error) {
	select {
	case t.sem <- struct{}{}:
		defer func() { <-t.sem }()
	case <-ctx.Done():
		return "", ctx.Err()
	}
	t.mu.Lock()
	token, err, current := t.token, t.err, time.Now().Before(t.expires)
	t.mu.Unlock()
	if current {
		return token, err
	}
	token, lifetime, err := t.request(ctx)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.token, t.err, t.expires = token, err, time.Now().Add(max(lifetime-tokenExpiryMargin, tokenRetryDelay))
	return token, err
}

// discard schedules the replacement of an access token that the SMTP server has rejected.
func (t *tokenCache) discard(token string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if soon := time.Now().Add(tokenRetryDelay); t.token == token && soon.Before(t.expires) {
		t.expires = soon
	}
}

// request obtains a new access token from the token endpoint.
func (t *tokenCache) request(ctx context.Context) (token string, lifetime time.Duration, err error) {
	c := t.config
	clientSecret, configured, err := c.ReadSecrets()
	if err != nil {
		return "", 0, fmt.Errorf("request an OAuth access token: %w", err)
	}
	refreshToken := configured
	if configured == t.rotatedFrom {
		refreshToken = t.rotatedTo
	}
	client := &http.Client{Transport: c.Transport, Timeout: tokenTimeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	ctx = context.WithValue(ctx, oauth2.HTTPClient, client)
	var issued *oauth2.Token
	if configured == "" {
		grant := clientcredentials.Config{ClientID: c.ClientID, ClientSecret: clientSecret, TokenURL: c.TokenURL, Scopes: strings.Fields(c.Scope), AuthStyle: oauth2.AuthStyleInParams}
		issued, err = grant.Token(ctx)
	} else {
		grant := oauth2.Config{ClientID: c.ClientID, ClientSecret: clientSecret, Endpoint: oauth2.Endpoint{TokenURL: c.TokenURL, AuthStyle: oauth2.AuthStyleInParams}}
		issued, err = grant.TokenSource(ctx, &oauth2.Token{RefreshToken: refreshToken}).Token()
	}
	if err != nil {
		return "", 0, describeTokenError(err, clientSecret, refreshToken)
	}
	t.rotatedFrom, t.rotatedTo = configured, cmp.Or(issued.RefreshToken, refreshToken)
	if issued.Expiry.IsZero() {
		return issued.AccessToken, defaultTokenLifetime, nil
	}
	return issued.AccessToken, time.Until(issued.Expiry), nil
}

// describeTokenError explains a failed token request, without the given secrets.
func describeTokenError(err error, secrets ...string) error {
	rejected, isRejection := errors.AsType[*oauth2.RetrieveError](err)
	if !isRejection {
		if urlErr, ok := errors.AsType[*url.Error](err); ok {
			err = urlErr.Err
		}
		return fmt.Errorf("request an OAuth access token: %s", redact.Message(err.Error(), secrets...))
	}
	status := rejected.Response.StatusCode
	text := redact.Message(fmt.Sprintf("%s %s", rejected.ErrorCode, rejected.ErrorDescription), secrets...)
	if status >= http.StatusInternalServerError || status == http.StatusTooManyRequests {
		return fmt.Errorf("the OAuth token endpoint is unavailable: status %d %s", status, text)
	}
	setting := cmp.Or(map[string]string{
		"invalid_client": "mail.oauthClientID and mail.oauthClientSecretFile", "unauthorized_client": "mail.oauthClientID",
		"invalid_grant": "mail.oauthRefreshTokenFile", "invalid_scope": "mail.oauthScope",
	}[rejected.ErrorCode], "mail.oauthTenant or mail.oauthTokenURL")
	return &rejectionError{stage: fmt.Sprintf("the OAuth token endpoint refused the request (status %d %s): check %s", status, text, setting), affectsAll: true}
}

// authenticateWithToken runs SMTP AUTH with the mechanism XOAUTH2.
func (s *server) authenticateWithToken(ctx context.Context, c *client) error {
	if offered := c.extensions["AUTH"]; !slices.ContainsFunc(offered, func(name string) bool { return strings.EqualFold(name, "XOAUTH2") }) {
		return &rejectionError{stage: fmt.Sprintf("the SMTP server does not offer XOAUTH2, only %.100q: check mail.host", strings.Join(offered, " ")), affectsAll: true}
	}
	token, err := s.tokens.get(ctx)
	if err != nil {
		return err
	}
	err = c.wrapSessionError(oauthStage, c.authenticate(smtp.XOAuth2Auth(s.config.User, token)))
	if rejection, rejected := errors.AsType[*rejectionError](err); rejected {
		rejection.stage = oauthStage
		s.tokens.discard(token)
	}
	return err
}
