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

// App is an application that signs its users in by OpenID Connect, at whatever member.
type App struct {
	// Realm is the slash path of its realm; empty is the top level.
	Realm string
	// HTTP follows no redirects.
	HTTP *http.Client
}

// NewApp returns an application whose requests go over a transport, each in so much time.
func NewApp(realm string, over http.RoundTripper, timeout time.Duration) *App {
	return &App{Realm: strings.TrimSuffix(realm, "/"), HTTP: &http.Client{
		Transport: over, Timeout: timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// What an application is registered with. Its users are asked for nothing.
const (
	appID       = "chaos"
	appSecret   = "a secret that everybody may know" //nolint:gosec // clusters of tests
	appRedirect = "https://app.example.com/callback"
	appProvider = `{"consent":{"clientsCanSkipConsent":true},"advancedOAuth2Config":{"refreshTokenGracePeriod":0},"coreOAuth2Config":{"accessTokenLifetime":259200}}`
	appClient   = `{"_id":"` + appID + `","coreOAuth2ClientConfig":{"userpassword":"` + appSecret + `","redirectionUris":["` + appRedirect + `"],"scopes":["openid"]},` +
		`"advancedOAuth2ClientConfig":{"grantTypes":["authorization_code","refresh_token"],"isConsentImplied":true}}`
)

// Register makes a provider of the realm, and the application one of its clients.
func (a *App) Register(ctx context.Context, c *client.Client) error {
	err := c.PutSettings(ctx, a.Realm, "oauth-oidc", []byte(appProvider))
	if err == nil {
		err = c.CreateOAuthClient(ctx, a.Realm, []byte(appClient))
	}
	if err != nil && !client.IsStatus(err, http.StatusConflict) { // it was there
		return fmt.Errorf("register an application: %w", err)
	}
	return nil
}

// Introspection is the request by which the application asks about an access token: the path below
// a member's base, the header and the body.
func (a *App) Introspection(access string) (path, header, body string) {
	return a.at("introspect"), "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(appID+":"+url.QueryEscape(appSecret))) + "\r\n", url.Values{"token": {access}}.Encode()
}

// Tokens are what a code or a refresh token is exchanged for.
type Tokens struct {
	Access  string `json:"access_token"`
	Refresh string `json:"refresh_token"`
}

// ErrGrant says that a code or refresh token is not good, or no more.
var ErrGrant = errors.New("the grant is invalid, expired or revoked")

// Code signs in who has a session, silently, and returns the code.
func (a *App) Code(ctx context.Context, base string, session wire.TokenID) (string, error) {
	q, err := http.NewRequestWithContext(ctx, http.MethodGet, base+a.at("authorize")+"?"+url.Values{
		"client_id": {appID}, "response_type": {"code"}, "redirect_uri": {appRedirect}, "scope": {"openid"}, "prompt": {"none"},
	}.Encode(), http.NoBody)
	if err != nil {
		return "", err
	}
	q.Header.Set("Cookie", "iPlanetDirectoryPro="+string(session))
	header, _, err := a.send(q)
	if err != nil {
		return "", err
	}
	to, err := url.Parse(header.Get("Location"))
	if err != nil {
		return "", err
	}
	said := to.Query()
	switch code, fault := said.Get("code"), said.Get("error"); {
	case code != "":
		return code, nil
	case fault == "temporarily_unavailable": // what a 503 is to who can be shown no page
		return "", &client.Error{Status: http.StatusServiceUnavailable, Failure: wire.Failure{Message: said.Get("error_description")}, RetryAfter: time.Second}
	default:
		return "", fmt.Errorf("expected an authorization code, got %q: %w", fault, ErrGrant)
	}
}

// Redeem exchanges a code.
func (a *App) Redeem(ctx context.Context, base, code string) (Tokens, error) {
	return a.exchange(ctx, base, url.Values{"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {appRedirect}})
}

// Continue exchanges a refresh token.
func (a *App) Continue(ctx context.Context, base, refresh string) (Tokens, error) {
	return a.exchange(ctx, base, url.Values{"grant_type": {"refresh_token"}, "refresh_token": {refresh}})
}

func (a *App) exchange(ctx context.Context, base string, form url.Values) (got Tokens, err error) {
	body, err := a.post(ctx, base, "access_token", form)
	if err == nil {
		err = json.Unmarshal(body, &got)
	}
	return got, err
}

// Active asks a member whether an access token is good.
func (a *App) Active(ctx context.Context, base, access string) (bool, error) {
	var said struct {
		Active *bool `json:"active"`
	}
	body, err := a.post(ctx, base, "introspect", url.Values{"token": {access}})
	if err == nil {
		err = json.Unmarshal(body, &said)
	}
	if err != nil {
		return false, err
	}
	if said.Active == nil {
		return false, fmt.Errorf("unexpected introspection response %.100q", body)
	}
	return *said.Active, nil
}

// Revoke takes a token back, and with a refresh token all of its grant.
func (a *App) Revoke(ctx context.Context, base, token string) error {
	_, err := a.post(ctx, base, "token/revoke", url.Values{"token": {token}})
	return err
}

func (a *App) at(endpoint string) string { return "/oauth2" + a.Realm + "/" + endpoint }

func (a *App) post(ctx context.Context, base, endpoint string, form url.Values) ([]byte, error) {
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, base+a.at(endpoint), strings.NewReader(form.Encode()))
	if err != nil {
		return nil, err
	}
	q.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	q.SetBasicAuth(appID, url.QueryEscape(appSecret))
	_, body, err := a.send(q)
	return body, err
}

const maxAppAnswer = 64 << 10

// send returns what was said, or a *client.Error.
func (a *App) send(q *http.Request) (http.Header, []byte, error) {
	resp, err := a.HTTP.Do(q)
	if err != nil {
		return nil, nil, err
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAppAnswer))
	if err = errors.Join(err, resp.Body.Close()); err != nil {
		return nil, nil, err
	}
	if resp.StatusCode < http.StatusBadRequest {
		return resp.Header, body, nil
	}
	var said struct {
		Error string `json:"error"`
	}
	if json.Unmarshal(body, &said) == nil && said.Error == "invalid_grant" {
		return nil, nil, ErrGrant
	}
	after, _ := strconv.Atoi(resp.Header.Get("Retry-After"))
	return nil, nil, &client.Error{Status: resp.StatusCode, Failure: wire.Failure{Message: fmt.Sprintf("%.200s", body)}, RetryAfter: time.Duration(after) * time.Second}
}

// signIn has the application sign in who has a session, and returns its access token, empty if
// faults were in the way. Some codes go to two members at once: one may answer, and what it gives
// is not good for long.
func (w *worker) signIn(ctx context.Context, s session) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), w.load.cfg.Timeout)
	defer cancel()
	app := w.load.app
	next := func() string { return w.load.at(w.turn()) }
	code, err := app.Code(ctx, next(), s.token)
	if err != nil {
		w.judge(err, "a code")
		return ""
	}
	first, second := next(), next()
	if w.random.Float64() >= w.load.cfg.Hedged {
		tokens, err := app.Redeem(ctx, first, code)
		w.judge(err, "tokens")
		return tokens.Access
	}
	twice := make(chan error, 1)
	go func() {
		_, err := app.Redeem(ctx, second, code)
		twice <- err
	}()
	_, err = app.Redeem(ctx, first, code)
	if other := <-twice; err == nil && other == nil {
		w.judge(errTwice, "tokens")
	}
	return ""
}

var errTwice = errors.New("one authorization code was accepted by two members")

// judge notes an answer that no application should get who did nothing wrong.
func (w *worker) judge(err error, what string) {
	if o := outcome(err); o == history.Wrong {
		now := w.load.Now()
		w.load.add(history.Op{Kind: history.Begin, Outcome: o, Start: now, End: now}, fmt.Errorf("%s for an application: %w", what, err))
	}
}
