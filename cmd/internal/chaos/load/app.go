package load

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"sojourn/cmd/internal/chaos/history"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// App is a test OpenID Connect client (relying party). Each method takes a member's base URL, so
// one flow can span several members.
type App struct {
	// Realm is the path of the client's realm, such as "/alpha". Empty means the top-level realm.
	Realm string
	// ID is the client ID.
	ID string
	// HTTP sends the requests. It does not follow redirects, so that RequestCode can read the code
	// from the Location header.
	HTTP *http.Client
}

// NewApp returns an App for realm that sends requests through transport, each with the given
// timeout.
func NewApp(realm string, transport http.RoundTripper, timeout time.Duration) *App {
	return &App{ID: defaultAppID, Realm: strings.TrimSuffix(realm, "/"), HTTP: &http.Client{
		Transport: transport, Timeout: timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// Registration data of the test application. Consent is implied, so users never see a consent page.
const (
	defaultAppID         = "chaos"
	appSecret            = "a secret that everybody may know" //nolint:gosec // this secret is public and only used in test clusters
	appRedirectURI       = "https://app.example.com/callback"
	providerSettingsJSON = `{"consent":{"clientsCanSkipConsent":true},"advancedOAuth2Config":{"refreshTokenGracePeriod":0},"coreOAuth2Config":{"accessTokenLifetime":259200}}`
	appClientJSON        = `{"_id":%q,"coreOAuth2ClientConfig":{"userpassword":"` + appSecret + `","redirectionUris":["` + appRedirectURI + `"],"scopes":["openid"]},` +
		`"advancedOAuth2ClientConfig":{"grantTypes":["authorization_code","refresh_token"],"isConsentImplied":true}}`
)

// Register enables OpenID Connect in the app's realm and registers the app as an OAuth client. It
// succeeds if the client already exists.
func (a *App) Register(ctx context.Context, c *client.Client) error {
	err := c.PutSettings(ctx, a.Realm, "oauth-oidc", []byte(providerSettingsJSON))
	if err == nil {
		err = c.CreateOAuthClient(ctx, a.Realm, fmt.Appendf(nil, appClientJSON, a.ID))
	}
	if err != nil && !client.IsStatus(err, http.StatusConflict) { // 409 means that the client already exists
		return fmt.Errorf("register an application: %w", err)
	}
	return nil
}

// IntrospectionRequest returns the parts of a raw token introspection request for accessToken: the
// path relative to a member's base URL, the Authorization header line, and the form body.
func (a *App) IntrospectionRequest(accessToken string) (path, header, body string) {
	return a.endpointPath("introspect"), "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(a.ID+":"+url.QueryEscape(appSecret))) + "\r\n", url.Values{"token": {accessToken}}.Encode()
}

// Tokens holds the tokens from a response of the token endpoint.
type Tokens struct {
	Access  string `json:"access_token"`
	Refresh string `json:"refresh_token"`
	ID      string `json:"id_token"`
}

// ErrInvalidGrant means that the server rejected an authorization code or a refresh token, or
// refused to issue a code.
var ErrInvalidGrant = errors.New("the grant is invalid, expired or revoked")

// RequestCode sends an authorization request with prompt=none and the user's session cookie, and
// returns the authorization code.
func (a *App) RequestCode(ctx context.Context, baseURL string, session wire.TokenID) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, baseURL+a.endpointPath("authorize")+"?"+url.Values{
		"client_id": {a.ID}, "response_type": {"code"}, "redirect_uri": {appRedirectURI}, "scope": {"openid"}, "prompt": {"none"},
	}.Encode(), http.NoBody)
	if err != nil {
		return "", err
	}
	req.Header.Set("Cookie", "iPlanetDirectoryPro="+string(session))
	header, _, err := a.send(req)
	if err != nil {
		return "", err
	}
	location, err := url.Parse(header.Get("Location"))
	if err != nil {
		return "", err
	}
	query := location.Query()
	switch code, errorCode := query.Get("code"), query.Get("error"); {
	case code != "":
		return code, nil
	case errorCode == "temporarily_unavailable": // the equivalent of status 503 in an OAuth redirect
		return "", &client.Error{Status: http.StatusServiceUnavailable, Failure: wire.Failure{Message: query.Get("error_description")}, RetryAfter: time.Second}
	default:
		return "", fmt.Errorf("expected an authorization code, got %q: %w", errorCode, ErrInvalidGrant)
	}
}

// RedeemCode exchanges an authorization code for tokens.
func (a *App) RedeemCode(ctx context.Context, baseURL, code string) (Tokens, error) {
	return a.requestTokens(ctx, baseURL, url.Values{"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {appRedirectURI}})
}

// Refresh exchanges a refresh token for new tokens.
func (a *App) Refresh(ctx context.Context, baseURL, refreshToken string) (Tokens, error) {
	return a.requestTokens(ctx, baseURL, url.Values{"grant_type": {"refresh_token"}, "refresh_token": {refreshToken}})
}

// requestTokens posts form to the OAuth token endpoint of the member at baseURL, and returns the
// issued tokens.
func (a *App) requestTokens(ctx context.Context, baseURL string, form url.Values) (tokens Tokens, err error) {
	body, err := a.post(ctx, baseURL, "access_token", form)
	if err == nil {
		err = json.Unmarshal(body, &tokens)
	}
	return tokens, err
}

// Introspect reports whether the member at baseURL considers accessToken active (RFC 7662).
func (a *App) Introspect(ctx context.Context, baseURL, accessToken string) (bool, error) {
	var resp struct {
		Active *bool `json:"active"`
	}
	body, err := a.post(ctx, baseURL, "introspect", url.Values{"token": {accessToken}})
	if err == nil {
		err = json.Unmarshal(body, &resp)
	}
	if err != nil {
		return false, err
	}
	if resp.Active == nil {
		return false, fmt.Errorf("unexpected introspection response %.100q", body)
	}
	return *resp.Active, nil
}

// Revoke revokes a token (RFC 7009). Revoking a refresh token revokes all tokens of its grant.
func (a *App) Revoke(ctx context.Context, baseURL, token string) error {
	_, err := a.post(ctx, baseURL, "token/revoke", url.Values{"token": {token}})
	return err
}

func (a *App) endpointPath(endpoint string) string { return "/oauth2" + a.Realm + "/" + endpoint }

// post sends form to an OAuth endpoint with HTTP Basic client authentication, and returns the
// response body.
func (a *App) post(ctx context.Context, baseURL, endpoint string, form url.Values) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, baseURL+a.endpointPath(endpoint), strings.NewReader(form.Encode()))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.SetBasicAuth(a.ID, url.QueryEscape(appSecret))
	_, body, err := a.send(req)
	return body, err
}

const maxAppResponseBytes = 64 << 10

// send sends req and returns the response's header and body. For a status of 400 or higher, it
// returns ErrInvalidGrant or a *client.Error.
func (a *App) send(req *http.Request) (http.Header, []byte, error) {
	resp, err := a.HTTP.Do(req)
	if err != nil {
		return nil, nil, err
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAppResponseBytes))
	if err = errors.Join(err, resp.Body.Close()); err != nil {
		return nil, nil, err
	}
	if resp.StatusCode < http.StatusBadRequest {
		return resp.Header, body, nil
	}
	var errorBody struct {
		Error string `json:"error"`
	}
	if json.Unmarshal(body, &errorBody) == nil && errorBody.Error == "invalid_grant" {
		return nil, nil, ErrInvalidGrant
	}
	retryAfter, _ := strconv.Atoi(resp.Header.Get("Retry-After"))
	return nil, nil, &client.Error{Status: resp.StatusCode, Failure: wire.Failure{Message: fmt.Sprintf("%.200s", body)}, RetryAfter: time.Duration(retryAfter) * time.Second}
}

// signInToApp runs the authorization code flow with session s and returns the access token, or ""
// if the flow failed. Sometimes it redeems the code at two members concurrently, to check that at
// most one succeeds. It then returns "", because reusing a code revokes its tokens.
func (w *worker) signInToApp(ctx context.Context, s session) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), w.load.cfg.Timeout)
	defer cancel()
	app := w.load.app
	nextBaseURL := func() string { return w.load.baseURL(w.nextMember()) }
	code, err := app.RequestCode(ctx, nextBaseURL(), s.token)
	if err != nil {
		w.recordAppError(err, "a code")
		return ""
	}
	first, second := nextBaseURL(), nextBaseURL()
	if w.random.Float64() >= w.load.cfg.HedgeProbability {
		tokens, err := app.RedeemCode(ctx, first, code)
		w.recordAppError(err, "tokens")
		return tokens.Access
	}
	secondResult := make(chan error, 1)
	go func() {
		_, err := app.RedeemCode(ctx, second, code)
		secondResult <- err
	}()
	_, err = app.RedeemCode(ctx, first, code)
	if secondErr := <-secondResult; err == nil && secondErr == nil {
		w.recordAppError(errCodeRedeemedTwice, "tokens")
	}
	return ""
}

var errCodeRedeemedTwice = errors.New("one authorization code was accepted by two members")

// recordAppError records a failed OAuth request in the test's history if err is a response that a
// correct client must never get, even during a fault. Other errors are ignored. The argument
// requested names what the client asked for, for the error message.
func (w *worker) recordAppError(err error, requested string) {
	if o := classifyError(err); o == history.InvalidResponse {
		now := w.load.Now()
		w.load.recordOp(history.Op{Kind: history.Begin, Outcome: o, Start: now, End: now}, fmt.Errorf("%s for an application: %w", requested, err))
	}
}
