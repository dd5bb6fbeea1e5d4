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

// application returns the configuration of a confidential OAuth client with implied consent.
func application(id string) string {
	return `{"coreOAuth2ClientConfig": {"userpassword": "the-secret-of-` + id + `", "clientType": "Confidential",
			"redirectionUris": ["https://` + id + `.example.com/callback"], "scopes": ["openid", "profile", "email", "address", "phone"]},
		"advancedOAuth2ClientConfig": {"grantTypes": ["authorization_code", "refresh_token"], "isConsentImplied": true},
		"coreOpenIDClientConfig": {"postLogoutRedirectUri": ["https://` + id + `.example.com/bye"]}}`
}

// putApplication registers an OAuth client in the top-level realm.
func (m *member) putApplication(t *testing.T, id, body string) {
	t.Helper()
	m.operate(t, http.MethodPut, "/json/realm-config/agents/OAuth2Client/"+id, body)
}

// fillProfile sets the user attributes from which claims are built.
func (m *member) fillProfile(t *testing.T, user string) {
	t.Helper()
	m.operate(t, http.MethodPut, "/json/users/"+user, `{"cn": "Ann Lee", "givenName": "Ann", "sn": "Lee", "mail": "ann@example.com",
		"telephoneNumber": "+44 1", "postalAddress": "1 High Street", "departmentNumber": "Sales"}`)
}

// operate sends a REST request with the operator token, and requires success.
func (m *member) operate(t *testing.T, method, path, body string) {
	t.Helper()
	q, err := http.NewRequestWithContext(t.Context(), method, m.base()+path, strings.NewReader(body))
	must(t, err)
	q.Header.Set("Authorization", "Bearer "+string(m.place.operator))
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

// visitor simulates a user with a browser, and the OAuth client that the user signs in to.
type visitor struct {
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

// newVisitor returns a visitor whose requests go to m, whatever their host name.
func newVisitor(t *testing.T, m *member) *visitor {
	t.Helper()
	v := &visitor{browser: newBrowser(t, m.place.seed.User, m.place.seed.Password), t: t, client: "first", redirect: "https://first.example.com/callback", subject: m.place.seed.User}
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
func (v *visitor) send(method, to string, fields url.Values, header map[string]string) (*http.Response, []byte) {
	v.t.Helper()
	var body io.Reader
	if fields != nil {
		body = strings.NewReader(fields.Encode())
	}
	ctx, cancel := context.WithTimeout(v.t.Context(), 30*time.Second)
	defer cancel()
	q, err := http.NewRequestWithContext(ctx, method, to, body)
	must(v.t, err)
	if fields != nil {
		q.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for name, value := range header {
		q.Header.Set(name, value)
	}
	answer, err := v.http.Do(q)
	must(v.t, err)
	defer answer.Body.Close() //nolint:errcheck // the body is only read
	text, err := io.ReadAll(answer.Body)
	must(v.t, err)
	return answer, text
}

// wants returns the parameters of an authorization request, with changes applied. An empty value removes a
// parameter.
func (v *visitor) wants(changes map[string]string) url.Values {
	fields := url.Values{"client_id": {v.client}, "redirect_uri": {v.redirect}, "response_type": {"code"}, "scope": {"openid"}, "state": {"s-1"}, "nonce": {"n-1"}}
	for name, value := range changes {
		if fields.Set(name, value); value == "" {
			fields.Del(name)
		}
	}
	return fields
}

// authorize sends the browser to the authorization endpoint. It returns the parameters that reach the redirect
// URI, and how many times the user had to log in.
func (v *visitor) authorize(changes map[string]string) (got url.Values, logins int) {
	v.t.Helper()
	return v.arrive(v.discovery.Authorize+"?"+v.wants(changes).Encode(), nil)
}

func (v *visitor) arrive(address string, form url.Values) (got url.Values, logins int) {
	v.t.Helper()
	before := v.logins
	where, page, err := v.visit(address, form, v.redirect)
	if err != nil || !strings.HasPrefix(where, v.redirect) {
		v.t.Fatalf("the browser ended at %s instead of the redirect URI: %d %s, %v", where, page.status, afterBody(page.body), err)
	}
	to, err := url.Parse(where)
	must(v.t, err)
	if to.Query().Get("state") != "s-1" {
		v.t.Errorf("state %q", to.Query().Get("state"))
	}
	return to.Query(), v.logins - before
}

// code is like authorize, but requires that the response has a code.
func (v *visitor) code(changes map[string]string) url.Values {
	v.t.Helper()
	got, _ := v.authorize(changes)
	if got.Get("code") == "" {
		v.t.Fatalf("the authorization response has no code: %v", got)
	}
	return got
}

// refused requires that an authorization request returns one of the given errors, without a login.
func (v *visitor) refused(changes map[string]string, errors ...string) {
	v.t.Helper()
	got, logins := v.authorize(changes)
	if !slices.Contains(errors, got.Get("error")) || got.Get("iss") != v.discovery.Issuer || logins > 0 {
		v.t.Errorf("after %d logins, the authorization response is %v; want no login and one of the errors %v", logins, got, errors)
	}
}

// tokens is the response of the token endpoint.
type tokens struct {
	Access  string `json:"access_token"`
	Refresh string `json:"refresh_token"`
	ID      string `json:"id_token"`
	Type    string `json:"token_type"`
}

func (v *visitor) tokens(code url.Values, more map[string]string) tokens {
	v.t.Helper()
	fields := map[string]string{"grant_type": "authorization_code", "code": code.Get("code"), "redirect_uri": v.redirect}
	maps.Copy(fields, more)
	got, fault := v.exchange(fields)
	if fault != "" || !strings.EqualFold(got.Type, "Bearer") {
		v.t.Fatalf("want bearer tokens, got the error %q", fault)
	}
	return got
}

// exchange calls the token endpoint, and returns the tokens or the OAuth error code.
func (v *visitor) exchange(fields map[string]string) (got tokens, fault string) {
	v.t.Helper()
	form, header := url.Values{}, map[string]string{}
	for name, value := range fields {
		form.Set(name, value)
	}
	secret := "the-secret-of-" + v.client
	switch {
	case v.assertion != "":
		form.Set("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer")
		form.Set("client_assertion", v.assertion)
	case v.inBody:
		form.Set("client_id", v.client)
		form.Set("client_secret", secret)
	default:
		header["Authorization"] = "Basic " + base64.StdEncoding.EncodeToString([]byte(v.client+":"+secret))
	}
	answer, body := v.send(http.MethodPost, v.discovery.Token, form, header)
	var refusal struct {
		Error string `json:"error"`
	}
	must(v.t, json.Unmarshal(body, &refusal))
	must(v.t, json.Unmarshal(body, &got))
	want := http.StatusOK
	switch refusal.Error {
	case "":
	case "server_error":
		want = http.StatusInternalServerError
	default:
		want = http.StatusBadRequest
	}
	if answer.StatusCode != want || answer.Header.Get("Cache-Control") != "no-store" {
		v.t.Errorf("status %d, headers %v", answer.StatusCode, answer.Header)
	}
	return got, refusal.Error
}

// login validates an ID token as a relying party must, and returns its claims.
func (v *visitor) login(made tokens) map[string]any {
	v.t.Helper()
	_, body := v.send(http.MethodGet, v.discovery.Keys, nil, nil)
	var keys jose.JSONWebKeySet
	must(v.t, json.Unmarshal(body, &keys))
	signed, err := jose.ParseSignedCompact(made.ID, []jose.SignatureAlgorithm{jose.RS256})
	must(v.t, err)
	found := keys.Key(signed.Signatures[0].Header.KeyID)
	if len(found) != 1 {
		v.t.Fatalf("%d published keys have the ID %q, want 1", len(found), signed.Signatures[0].Header.KeyID)
	}
	raw, err := signed.Verify(found[0])
	must(v.t, err)
	var claims map[string]any
	must(v.t, json.Unmarshal(raw, &claims))
	sum := sha256.Sum256([]byte(made.Access))
	exp, _ := claims["exp"].(float64)
	if claims["iss"] != v.discovery.Issuer || claims["aud"] != v.client || claims["sub"] != v.subject ||
		claims["nonce"] != nil && claims["nonce"] != "n-1" || int64(exp) <= time.Now().Unix() || claims["at_hash"] != base64.RawURLEncoding.EncodeToString(sum[:16]) {
		v.t.Errorf("the ID token has invalid claims: %v", claims)
	}
	return claims
}

// userinfo calls the userinfo endpoint, and requires the same subject as in the ID token.
func (v *visitor) userinfo(made tokens, method string, inBody bool) map[string]any {
	v.t.Helper()
	var fields url.Values
	header := map[string]string{}
	if inBody {
		fields = url.Values{"access_token": {made.Access}}
	} else {
		header["Authorization"] = "Bearer " + made.Access
	}
	answer, body := v.send(method, v.discovery.Userinfo, fields, header)
	var claims map[string]any
	if answer.StatusCode != http.StatusOK || !strings.HasPrefix(answer.Header.Get("Content-Type"), "application/json") || json.Unmarshal(body, &claims) != nil ||
		claims["sub"] != v.login(made)["sub"] {
		v.t.Fatalf("userinfo: status %d, %s", answer.StatusCode, body)
	}
	return claims
}

// told requests scopes, and requires that the named claims are in userinfo but not in the ID token.
func (v *visitor) told(scopes string, names ...string) {
	v.t.Helper()
	made := v.tokens(v.code(map[string]string{"scope": scopes}), nil)
	about, claims := v.userinfo(made, http.MethodGet, false), v.login(made)
	for _, name := range names {
		if about[name] == nil || claims[name] != nil {
			v.t.Errorf("%s is %v in userinfo and %v in the ID token, want it only in userinfo", name, about[name], claims[name])
		}
	}
}

// goesWith logs in with one more parameter.
func (v *visitor) goesWith(name, value string) map[string]any {
	v.t.Helper()
	return v.login(v.tokens(v.code(map[string]string{name: value}), nil))
}

// again logs in, and sends a second authorization request with changes two seconds later. It requires want
// additional logins, and the same user.
func (v *visitor) again(changes map[string]string, want int) {
	v.t.Helper()
	first := v.tokens(v.code(nil), nil)
	before := v.login(first)
	time.Sleep(2100 * time.Millisecond)
	if changes["id_token_hint"] != "" {
		changes["id_token_hint"] = first.ID
	}
	code, logins := v.authorize(changes)
	if code.Get("code") == "" || logins != want {
		v.t.Fatalf("the second authorization returned %v after %d logins, want a code after %d", code, logins, want)
	}
	after := v.login(v.tokens(code, nil))
	was, _ := before["auth_time"].(float64)
	is, _ := after["auth_time"].(float64)
	if was == 0 || (is > was) != (want > 0) {
		v.t.Errorf("auth_time was %v, and is %v", was, is)
	}
}

// reuse redeems a code twice. The second request must fail, and must revoke the tokens from the first.
func (v *visitor) reuse(after time.Duration) {
	v.t.Helper()
	code := v.code(nil)
	made := v.tokens(code, nil)
	time.Sleep(after)
	if _, fault := v.exchange(map[string]string{"grant_type": "authorization_code", "code": code.Get("code"), "redirect_uri": v.redirect}); fault != "invalid_grant" {
		v.t.Errorf("reusing the code returned the error %q, want invalid_grant", fault)
	}
	if answer, _ := v.send(http.MethodGet, v.discovery.Userinfo, nil, map[string]string{"Authorization": "Bearer " + made.Access}); answer.StatusCode != http.StatusUnauthorized {
		v.t.Errorf("after the code was reused, userinfo returned %d for its access token, want 401", answer.StatusCode)
	}
}
