package e2e

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// oauthClientConfig returns the configuration of a confidential OAuth client with implied consent.
func oauthClientConfig(id string) string {
	return `{"coreOAuth2ClientConfig": {"userpassword": "the-secret-of-` + id + `", "clientType": "Confidential",
			"redirectionUris": ["https://` + id + `.example.com/callback"], "scopes": ["openid", "profile", "email", "address", "phone"]},
		"advancedOAuth2ClientConfig": {"grantTypes": ["authorization_code", "refresh_token"], "isConsentImplied": true},
		"coreOpenIDClientConfig": {"postLogoutRedirectUri": ["https://` + id + `.example.com/bye"]}}`
}

// putApplication registers an OAuth client in the top-level realm.
func (m *member) putApplication(t *testing.T, id, body string) {
	t.Helper()
	m.operatorRequest(t, http.MethodPut, "/json/realm-config/agents/OAuth2Client/"+id, body)
}

// fillProfile sets the user attributes from which claims are built.
func (m *member) fillProfile(t *testing.T, user string) {
	t.Helper()
	m.operatorRequest(t, http.MethodPut, "/json/users/"+user, `{"cn": "Ann Lee", "givenName": "Ann", "sn": "Lee", "mail": "ann@example.com",
		"telephoneNumber": "+44 1", "postalAddress": "1 High Street", "departmentNumber": "Sales"}`)
}

// operatorRequest sends a REST request with the operator token, and requires success.
func (m *member) operatorRequest(t *testing.T, method, path, body string) {
	t.Helper()
	q, err := http.NewRequestWithContext(t.Context(), method, m.base()+path, strings.NewReader(body))
	must(t, err)
	q.Header.Set("Authorization", "Bearer "+string(m.env.operator))
	q.Header.Set("Content-Type", "application/json")
	q.Header.Set("X-Requested-With", "test")
	q.Header.Set("Accept-API-Version", "protocol=2.1,resource=1.0")
	answer, err := http.DefaultClient.Do(q)
	must(t, err)
	defer answer.Body.Close() //nolint:errcheck // the body is only read
	if text, _ := io.ReadAll(answer.Body); answer.StatusCode >= 300 {
		t.Fatalf("%s %s: status %d, %s", method, path, answer.StatusCode, text)
	}
}

// relyingParty simulates a user with a browser, and the OAuth client that the user signs in to.
type relyingParty struct {
	*browser

	t         *testing.T
	client    string
	redirect  string
	inBody    bool   // send the client secret in the request body
	assertion string // a client assertion to send instead of the secret, or ""
	subject   string // the expected sub claim
	discovery struct {
		Issuer     string   `json:"issuer"`
		Authorize  string   `json:"authorization_endpoint"`
		Token      string   `json:"token_endpoint"`
		Userinfo   string   `json:"userinfo_endpoint"`
		Keys       string   `json:"jwks_uri"`
		EndSession string   `json:"end_session_endpoint"`
		Signing    []string `json:"id_token_signing_alg_values_supported"`
	}
}

// newRelyingParty returns a relyingParty whose requests go to m, whatever their host name.
func newRelyingParty(t *testing.T, m *member) *relyingParty {
	t.Helper()
	v := &relyingParty{browser: newBrowser(t, m.env.seed.User, m.env.seed.Password), t: t, client: "first", redirect: "https://first.example.com/callback", subject: m.env.seed.User}
	v.http.Transport = &http.Transport{DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, m.HTTP)
	}}
	answer, body := v.send(http.MethodGet, m.base()+"/oauth2/.well-known/openid-configuration", nil, nil)
	if answer.StatusCode != http.StatusOK {
		t.Fatalf("discovery: status %d, %s", answer.StatusCode, body)
	}
	must(t, json.Unmarshal(body, &v.discovery))
	return v
}

// send makes a request. If fields is not nil, it is sent as a form.
func (p *relyingParty) send(method, to string, fields url.Values, header map[string]string) (*http.Response, []byte) {
	p.t.Helper()
	var body io.Reader
	if fields != nil {
		body = strings.NewReader(fields.Encode())
	}
	ctx, cancel := context.WithTimeout(p.t.Context(), 30*time.Second)
	defer cancel()
	q, err := http.NewRequestWithContext(ctx, method, to, body)
	must(p.t, err)
	if fields != nil {
		q.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for name, value := range header {
		q.Header.Set(name, value)
	}
	answer, err := p.http.Do(q)
	must(p.t, err)
	defer answer.Body.Close() //nolint:errcheck // the body is only read
	text, err := io.ReadAll(answer.Body)
	must(p.t, err)
	return answer, text
}

// authorizeParams returns the parameters of an authorization request, with changes applied. An empty value removes a
// parameter.
func (p *relyingParty) authorizeParams(changes map[string]string) url.Values {
	fields := url.Values{"client_id": {p.client}, "redirect_uri": {p.redirect}, "response_type": {"code"}, "scope": {"openid"}, "state": {"s-1"}, "nonce": {"n-1"}}
	for name, value := range changes {
		if fields.Set(name, value); value == "" {
			fields.Del(name)
		}
	}
	return fields
}

// authorize sends the browser to the authorization endpoint. It returns the parameters that reach the redirect
// URI, and how many times the user had to log in.
func (p *relyingParty) authorize(changes map[string]string) (got url.Values, logins int) {
	p.t.Helper()
	return p.followToRedirectURI(p.discovery.Authorize+"?"+p.authorizeParams(changes).Encode(), nil)
}

func (p *relyingParty) followToRedirectURI(address string, form url.Values) (got url.Values, logins int) {
	p.t.Helper()
	before := p.logins
	where, page, err := p.visit(address, form, p.redirect)
	if err != nil || !strings.HasPrefix(where, p.redirect) {
		p.t.Fatalf("the browser ended at %s instead of the redirect URI: %d %s, %v", where, page.status, afterBody(page.body), err)
	}
	to, err := url.Parse(where)
	must(p.t, err)
	if to.Query().Get("state") != "s-1" {
		p.t.Errorf("state %q", to.Query().Get("state"))
	}
	return to.Query(), p.logins - before
}

// code is like authorize, but requires that the response has a code.
func (p *relyingParty) code(changes map[string]string) url.Values {
	p.t.Helper()
	got, _ := p.authorize(changes)
	if got.Get("code") == "" {
		p.t.Fatalf("the authorization response has no code: %v", got)
	}
	return got
}

// requireError requires that an authorization request returns one of the given errors, without a login.
func (p *relyingParty) requireError(changes map[string]string, errors ...string) {
	p.t.Helper()
	got, logins := p.authorize(changes)
	if !slices.Contains(errors, got.Get("error")) || got.Get("iss") != p.discovery.Issuer || logins > 0 {
		p.t.Errorf("after %d logins, the authorization response is %v; want no login and one of the errors %v", logins, got, errors)
	}
}

// tokens is the response of the token endpoint.
type tokens struct {
	Access  string `json:"access_token"`
	Refresh string `json:"refresh_token"`
	ID      string `json:"id_token"`
	Type    string `json:"token_type"`
}

func (p *relyingParty) tokens(code url.Values, more map[string]string) tokens {
	p.t.Helper()
	fields := map[string]string{"grant_type": "authorization_code", "code": code.Get("code"), "redirect_uri": p.redirect}
	maps.Copy(fields, more)
	got, fault := p.exchange(fields)
	if fault != "" || !strings.EqualFold(got.Type, "Bearer") {
		p.t.Fatalf("want bearer tokens, got the error %q", fault)
	}
	return got
}

// exchange calls the token endpoint, and returns the tokens or the OAuth error code.
func (p *relyingParty) exchange(fields map[string]string) (got tokens, fault string) {
	p.t.Helper()
	form, header := url.Values{}, map[string]string{}
	for name, value := range fields {
		form.Set(name, value)
	}
	secret := "the-secret-of-" + p.client
	switch {
	case p.assertion != "":
		form.Set("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
		form.Set("client_assertion", p.assertion)
	case p.inBody:
		form.Set("client_id", p.client)
		form.Set("client_secret", secret)
	default:
		header["Authorization"] = "Basic " + base64.StdEncoding.EncodeToString([]byte(p.client+":"+secret))
	}
	answer, body := p.send(http.MethodPost, p.discovery.Token, form, header)
	var refusal struct {
		Error string `json:"error"`
	}
	must(p.t, json.Unmarshal(body, &refusal))
	must(p.t, json.Unmarshal(body, &got))
	want := http.StatusOK
	switch refusal.Error {
	case "":
	case "server_error":
		want = http.StatusInternalServerError
	default:
		want = http.StatusBadRequest
	}
	if answer.StatusCode != want || answer.Header.Get("Cache-Control") != "no-store" {
		p.t.Errorf("status %d, headers %v", answer.StatusCode, answer.Header)
	}
	return got, refusal.Error
}

// login validates an ID token as a relying party must, and returns its claims.
func (p *relyingParty) login(made tokens) map[string]any {
	p.t.Helper()
	_, body := p.send(http.MethodGet, p.discovery.Keys, nil, nil)
	var keys jose.JSONWebKeySet
	must(p.t, json.Unmarshal(body, &keys))
	signed, err := jose.ParseSignedCompact(made.ID, []jose.SignatureAlgorithm{jose.RS256})
	must(p.t, err)
	found := keys.Key(signed.Signatures[0].Header.KeyID)
	if len(found) != 1 {
		p.t.Fatalf("%d published keys have the ID %q, want 1", len(found), signed.Signatures[0].Header.KeyID)
	}
	raw, err := signed.Verify(found[0])
	must(p.t, err)
	var claims map[string]any
	must(p.t, json.Unmarshal(raw, &claims))
	sum := sha256.Sum256([]byte(made.Access))
	exp, _ := claims["exp"].(float64)
	if claims["iss"] != p.discovery.Issuer || claims["aud"] != p.client || claims["sub"] != p.subject ||
		claims["nonce"] != nil && claims["nonce"] != "n-1" || int64(exp) <= time.Now().Unix() || claims["at_hash"] != base64.RawURLEncoding.EncodeToString(sum[:16]) {
		p.t.Errorf("the ID token has invalid claims: %v", claims)
	}
	return claims
}

// userinfo calls the userinfo endpoint, and requires the same subject as in the ID token.
func (p *relyingParty) userinfo(made tokens, method string, inBody bool) map[string]any {
	p.t.Helper()
	var fields url.Values
	header := map[string]string{}
	if inBody {
		fields = url.Values{"access_token": {made.Access}}
	} else {
		header["Authorization"] = "Bearer " + made.Access
	}
	answer, body := p.send(method, p.discovery.Userinfo, fields, header)
	var claims map[string]any
	if answer.StatusCode != http.StatusOK || !strings.HasPrefix(answer.Header.Get("Content-Type"), "application/json") || json.Unmarshal(body, &claims) != nil ||
		claims["sub"] != p.login(made)["sub"] {
		p.t.Fatalf("userinfo: status %d, %s", answer.StatusCode, body)
	}
	return claims
}

// requireClaims requests scopes, and requires that the named claims are in userinfo but not in the ID token.
func (p *relyingParty) requireClaims(scopes string, names ...string) {
	p.t.Helper()
	made := p.tokens(p.code(map[string]string{"scope": scopes}), nil)
	about, claims := p.userinfo(made, http.MethodGet, false), p.login(made)
	for _, name := range names {
		if about[name] == nil || claims[name] != nil {
			p.t.Errorf("%s is %v in userinfo and %v in the ID token, want it only in userinfo", name, about[name], claims[name])
		}
	}
}

// loginWithParam logs in with one more parameter.
func (p *relyingParty) loginWithParam(name, value string) map[string]any {
	p.t.Helper()
	return p.login(p.tokens(p.code(map[string]string{name: value}), nil))
}

// authorizeTwice logs in, and sends a second authorization request with changes two seconds later. It requires want
// additional logins, and the same user.
func (p *relyingParty) authorizeTwice(changes map[string]string, want int) {
	p.t.Helper()
	first := p.tokens(p.code(nil), nil)
	before := p.login(first)
	time.Sleep(2100 * time.Millisecond)
	if changes["id_token_hint"] != "" {
		changes["id_token_hint"] = first.ID
	}
	code, logins := p.authorize(changes)
	if code.Get("code") == "" || logins != want {
		p.t.Fatalf("the second authorization returned %v after %d logins, want a code after %d", code, logins, want)
	}
	after := p.login(p.tokens(code, nil))
	was, _ := before["auth_time"].(float64)
	is, _ := after["auth_time"].(float64)
	if was == 0 || (is > was) != (want > 0) {
		p.t.Errorf("auth_time was %v, and is %v", was, is)
	}
}

// redeemTwice redeems a code twice. The second request must fail, and must revoke the tokens from the first.
func (p *relyingParty) redeemTwice(after time.Duration) {
	p.t.Helper()
	code := p.code(nil)
	made := p.tokens(code, nil)
	time.Sleep(after)
	if _, fault := p.exchange(map[string]string{"grant_type": "authorization_code", "code": code.Get("code"), "redirect_uri": p.redirect}); fault != "invalid_grant" {
		p.t.Errorf("reusing the code returned the error %q, want invalid_grant", fault)
	}
	if answer, _ := p.send(http.MethodGet, p.discovery.Userinfo, nil, map[string]string{"Authorization": "Bearer " + made.Access}); answer.StatusCode != http.StatusUnauthorized {
		p.t.Errorf("after the code was reused, userinfo returned %d for its access token, want 401", answer.StatusCode)
	}
}
