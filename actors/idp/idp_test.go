package idp

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/internal/realm"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newKey() *ecdsa.PrivateKey { return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)) }

// fakeProvider is a fake identity provider. It has a response for each URL, and records the requests. It does not use the
// network.
type fakeProvider struct {
	key *ecdsa.PrivateKey

	mu        sync.Mutex
	responses map[string]any // JSON, a script.Response, an error, or "hang"
	requests  map[string]script.Request
}

const testIssuer = "https://office.example"

func newFakeProvider() (*fakeProvider, *Client) {
	w := &fakeProvider{key: newKey(), responses: map[string]any{}, requests: map[string]script.Request{}}
	for _, issuer := range []string{testIssuer, "https://accounts.google.com", "https://appleid.apple.com"} {
		w.responses[issuer+"/.well-known/openid-configuration"] = map[string]any{
			"issuer": issuer, "authorization_endpoint": issuer + "/auth", "token_endpoint": issuer + "/token", "jwks_uri": issuer + "/keys",
		}
		w.responses[issuer+"/keys"] = jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: w.key.Public()}}}
	}
	return w, New(Config{SendRequest: w.call, DefaultRedirectURI: func() string { return "https://login.example/return" }, Now: time.Now})
}

func (p *fakeProvider) call(ctx context.Context, r script.Request) (script.Response, error) {
	at, _, _ := strings.Cut(r.URL, "?")
	p.mu.Lock()
	p.requests[at] = r
	answer, there := p.responses[r.URL]
	if !there {
		answer, there = p.responses[at]
	}
	p.mu.Unlock()
	if err, fails := answer.(error); fails {
		return script.Response{}, err
	}
	if answer == "hang" {
		<-ctx.Done()
		return script.Response{}, ctx.Err()
	}
	if response, isResponse := answer.(script.Response); isResponse {
		return response, nil
	}
	status := map[bool]int{true: 200, false: 404}[there]
	return script.Response{Status: status, Headers: map[string][]string{"Content-Type": {"application/json"}}, Body: string(must(json.Marshal(answer)))}, nil
}

// idToken returns a valid ID token from issuer. The claims in but override the defaults.
func idToken(key any, algorithm jose.SignatureAlgorithm, issuer string, but map[string]any) string {
	claims := map[string]any{"iss": issuer, "sub": "1", "aud": "shop", "nonce": "n", "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(claims, but)
	return must(jwt.Signed(must(jose.NewSigner(jose.SigningKey{Algorithm: algorithm, Key: key}, nil))).Claims(claims).Serialize())
}

func (p *fakeProvider) setTokenResponse(issuer string, claims map[string]any) {
	p.responses[issuer+"/token"] = map[string]any{"access_token": "a", "id_token": idToken(p.key, jose.ES256, issuer, claims)}
}

func provider(typ, more string) *realm.IdentityProvider {
	return must(realm.DecodeIdentityProvider("p", fmt.Appendf(nil, `{"_type":{"_id":%q},"clientId":"shop","clientSecret":"s3cret"%s}`, typ, more)))
}

func redeemRequest(p *realm.IdentityProvider) node.RedeemCredential {
	return node.RedeemCredential{Authorize: node.Authorize{Provider: p, State: "s", Nonce: "n", Verifier: "v"}, Kind: node.AuthorizationCode, Credential: "c"}
}

func TestAuthorize(t *testing.T) {
	_, all := newFakeProvider()
	got := must(all.Authorize(t.Context(), redeemRequest(provider(realm.TypeOIDC, `,"issuer":"`+testIssuer+`","acrValues":["a","b"]`)).Authorize))
	want := testIssuer + "/auth?acr_values=a%20b&client_id=shop&code_challenge=TJRIXgwhrmxBzh3-e2v6zupato5AokdvUCCOUm9QYIA&code_challenge_method=S256&nonce=n" +
		"&redirect_uri=https%3A%2F%2Flogin.example%2Freturn&response_type=code&scope=openid%20profile%20email&state=s"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestIDTokens(t *testing.T) {
	for name, tt := range map[string]struct {
		claims map[string]any
		spoil  func(*fakeProvider, *node.RedeemCredential)
		want   string
	}{
		"a good one":          {},
		"a clock that is off": {claims: map[string]any{"exp": time.Now().Add(-time.Second).Unix()}},
		"an old one":          {claims: map[string]any{"exp": time.Now().Add(-time.Hour).Unix()}, want: "expired"},
		"another nonce":       {claims: map[string]any{"nonce": "other"}, want: "nonce does not match this login"},
		"no nonce":            {claims: map[string]any{"nonce": nil}, want: "--allow-missing-nonce"},
		"another issuer":      {claims: map[string]any{"iss": "https://other.example"}, want: "different provider"},
		"another audience":    {claims: map[string]any{"aud": "other"}, want: "audience"},
		"for another party":   {claims: map[string]any{"aud": []string{"shop", "other"}, "azp": "other"}, want: "issued to another client"},
		"nobody":              {claims: map[string]any{"sub": ""}, want: `has no claim "sub"`},
		"another key": {want: "signature", spoil: func(w *fakeProvider, _ *node.RedeemCredential) {
			w.key = newKey()
			w.setTokenResponse(testIssuer, nil)
		}},
		"signed with a shared key": {want: "HS256", spoil: func(_ *fakeProvider, r *node.RedeemCredential) {
			r.Kind, r.Credential = node.IDToken, idToken([]byte(strings.Repeat("s", 32)), jose.HS256, testIssuer, nil)
		}},
		"an application's": {spoil: func(w *fakeProvider, r *node.RedeemCredential) {
			r.Kind, r.Credential = node.IDToken, idToken(w.key, jose.ES256, testIssuer, nil)
		}},
		"an access token alone": {want: "cannot be verified", spoil: func(_ *fakeProvider, r *node.RedeemCredential) { r.Kind = node.AccessToken }},
		"none": {want: "the token is missing", spoil: func(w *fakeProvider, _ *node.RedeemCredential) {
			w.responses[testIssuer+"/token"] = map[string]any{"access_token": "a"}
		}},
		"sent back by another":   {want: "wrong issuer", spoil: func(_ *fakeProvider, r *node.RedeemCredential) { r.Issuer = "https://other.example" }},
		"a code that is refused": {want: "status 404", spoil: func(w *fakeProvider, _ *node.RedeemCredential) { delete(w.responses, testIssuer+"/token") }},
		"a profile of another": {want: "subject differs", spoil: func(w *fakeProvider, r *node.RedeemCredential) {
			r.Provider.UserInfoURL, w.responses[testIssuer+"/me"] = testIssuer+"/me", map[string]any{"sub": "2"}
		}},
		"a discovery of another": {want: "the configured issuer is", spoil: func(_ *fakeProvider, r *node.RedeemCredential) { r.Provider.Issuer = testIssuer + "/" }},
		"one of several issuers": {claims: map[string]any{"iss": testIssuer + "/7"}, spoil: func(_ *fakeProvider, r *node.RedeemCredential) {
			r.Provider.Issuer, r.Provider.IssuerIsRegexp = testIssuer+`/\d`, true
		}},
		"none of them": {claims: map[string]any{"iss": testIssuer + "/7.example"}, want: "unexpected issuer", spoil: func(_ *fakeProvider, r *node.RedeemCredential) {
			r.Provider.Issuer, r.Provider.IssuerIsRegexp = testIssuer+`/\d`, true
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w, all := newFakeProvider()
			w.setTokenResponse(testIssuer, tt.claims)
			r := redeemRequest(provider(realm.TypeOIDC, `,"issuer":"`+testIssuer+`"`))
			if tt.spoil != nil {
				tt.spoil(w, &r)
			}
			v, err := all.Redeem(t.Context(), r)
			if said := fmt.Sprint(err); tt.want == "" && v.Subject != "1" || tt.want != "" && (v.Subject != "" || !strings.Contains(said, tt.want)) || strings.Contains(said, "s3cret") {
				t.Errorf("Redeem returned the subject %q and the error %v", v.Subject, err)
			}
		})
	}
}

// Each identity provider template extracts the profile from responses in that provider's documented format.
func TestTemplates(t *testing.T) {
	const graph, github = "https://graph.microsoft.com/v1.0/me", "https://api.github.com/user"
	tenant, tenantTokens := realm.MicrosoftEndpoints("t1")
	for name, tt := range map[string]struct {
		typ, more, user string
		claims, answers map[string]any
		want            string
	}{
		"Google": {
			typ: realm.TypeGoogle, claims: map[string]any{"email": "a@example.com", "email_verified": true, "given_name": "Ann"},
			want: "email:a@example.com givenName:Ann id:1 username:a@example.com",
		},
		"an address that is not verified": {typ: realm.TypeGoogle, claims: map[string]any{"email": "a@example.com", "email_verified": false}, want: "id:1"},
		"Apple, where a browser brings the name and nothing else": {
			typ: realm.TypeApple, claims: map[string]any{"email": "a@example.com", "email_verified": "true"}, user: `{"name":{"lastName":"Lee"},"email":"b@example.com"}`,
			want: "email:a@example.com familyName:Lee id:1 username:a@example.com",
		},
		"any tenant at Microsoft": {typ: realm.TypeMicrosoft, answers: map[string]any{graph: map[string]any{"id": "1", "mail": "a@example.com", "surname": "Lee"}}, want: "familyName:Lee id:1"},
		"one tenant": {
			typ: realm.TypeMicrosoft, more: fmt.Sprintf(`,"authorizationEndpoint":%q,"tokenEndpoint":%q`, tenant, tenantTokens),
			answers: map[string]any{graph: map[string]any{"id": "1", "mail": "a@example.com"}}, want: "email:a@example.com id:1 username:a@example.com",
		},
		"GitHub, whose ids are numbers": {typ: realm.TypeGitHub, want: "email:a@example.com id:9007199254740993 username:a@example.com", answers: map[string]any{
			github:             json.RawMessage(`{"id":9007199254740993,"login":"ann","email":null}`),
			github + "/emails": json.RawMessage(`[{"email":"b@example.com","verified":true},{"email":"a@example.com","primary":true,"verified":true}]`),
		}},
		"Facebook": {typ: realm.TypeFacebook, want: "givenName:Ann id:1 photoUrl:https://p", answers: map[string]any{
			"https://graph.facebook.com/me": json.RawMessage(`{"id":"1","first_name":"Ann","picture":{"data":{"url":"https://p"}}}`),
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w, all := newFakeProvider()
			r := redeemRequest(provider(tt.typ, tt.more))
			r.User, w.responses[r.Provider.TokenURL] = tt.user, map[string]any{"access_token": "a"}
			w.setTokenResponse(r.Provider.Issuer, tt.claims)
			maps.Copy(w.responses, tt.answers)
			v, err := all.Redeem(t.Context(), r)
			if got := fmt.Sprint(v.Profile); err != nil || got != "map["+tt.want+"]" {
				t.Errorf("got the profile %s, %v", got, err)
			}
			sent := must(url.ParseQuery(w.requests[cmp.Or(r.Provider.TokenURL, r.Provider.Issuer+"/token")].Body))
			if sent.Get("code_verifier") != "v" || sent.Get("client_secret") != "s3cret" || sent.Get("redirect_uri") != "https://login.example/return" {
				t.Errorf("the token endpoint received %v", sent)
			}
		})
	}
}

// An email address counts only if the provider says that it is verified, or is trusted to
// verify addresses. Anything else in that claim becomes neither an address nor a user name.
func TestVerifiedEmail(t *testing.T) {
	const (
		generic = `,"issuer":"` + testIssuer + `"`
		trusted = generic + `,"trustEmail":true`
		ann     = "ann@example.com"
	)
	for name, tc := range map[string]struct{ typ, more, claims, email, username string }{
		"no claim":               {realm.TypeOIDC, generic, `"email":"ann@example.com"`, "", ""},
		"no claim, as mail":      {realm.TypeOIDC, generic, `"mail":"ann@example.com","preferred_username":"ann"`, "", "ann"},
		"address as a user name": {realm.TypeOIDC, generic, `"email":"ann@example.com","preferred_username":"ann@example.com"`, "", ""},
		"verified":               {realm.TypeOIDC, generic, `"email":"ann@example.com","email_verified":true`, ann, ann},
		"trusted":                {realm.TypeOIDC, trusted, `"email":"ann@example.com"`, ann, ann},
		"trusted, but denies it": {realm.TypeOIDC, trusted, `"email":"ann@example.com","email_verified":false`, "", ""},
		"not an address":         {realm.TypeOIDC, generic, `"email":"administrator","email_verified":true`, "", ""},
		"address with a name":    {realm.TypeOIDC, trusted, `"email":"administrator <ann@example.com>"`, "", ""},
		"list of names":          {realm.TypeOIDC, trusted, `"email":["administrator"]`, "", ""},
		"Facebook":               {realm.TypeFacebook, ``, `"email":"ann@example.com"`, ann, ann},
		"Facebook, not trusted":  {realm.TypeFacebook, `,"trustEmail":false`, `"email":"ann@example.com"`, "", ""},
		"Google's older claim":   {realm.TypeGoogle, ``, `"email":"ann@example.com","verified_email":false`, "", ""},
		"many issuers":           {realm.TypeGoogle, `,"issuerComparisonCheckType":"REGEX","wellKnownEndpoint":"` + testIssuer + `"`, `"email":"ann@example.com"`, "", ""},
		"principal name":         {realm.TypeMicrosoft, ``, `"userPrincipalName":"ann@example.com"`, ann, ann},
		"other principal name":   {realm.TypeMicrosoft, ``, `"userPrincipalName":"administrator"`, "", ""},
	} {
		var claims map[string]any
		if err := json.Unmarshal([]byte(`{"sub":"1","id":"1",`+tc.claims+`}`), &claims); err != nil {
			t.Fatal(err)
		}
		v := must(IdentityFromClaims(redeemRequest(provider(tc.typ, tc.more)), claims))
		if claimString(v.Profile, "email") != tc.email || claimString(v.Profile, "username") != tc.username || tc.email == "" && (v.Raw["email"] != nil || v.Raw["mail"] != nil) {
			t.Errorf("%s: profile %v, raw profile %v", name, v.Profile, v.Raw)
		}
	}
}

func TestAppleSecret(t *testing.T) {
	w, all := newFakeProvider()
	key, r := newKey(), redeemRequest(provider(realm.TypeApple, `,"teamId":"T","keyId":"K"`))
	w.setTokenResponse(r.Provider.Issuer, nil)
	if _, err := all.Redeem(t.Context(), r); err == nil || !strings.Contains(err.Error(), ".p8") {
		t.Errorf("without a key: %v", err)
	}
	r.Provider.Secret = realm.ProviderSecret(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(key))}))
	must(all.Redeem(t.Context(), r))
	secret := must(jwt.ParseSigned(must(url.ParseQuery(w.requests[r.Provider.Issuer+"/token"].Body)).Get("client_secret"), []jose.SignatureAlgorithm{jose.ES256}))
	var said jwt.Claims
	err := errors.Join(secret.Claims(key.Public(), &said), said.Validate(jwt.Expected{Issuer: "T", Subject: "shop", AnyAudience: jwt.Audience{r.Provider.Issuer}}))
	if err != nil || secret.Headers[0].KeyID != "K" {
		t.Errorf("the client secret has the claims %+v: %v", said, err)
	}
}

func TestAccessTokenOfAnotherApplicationIsRejected(t *testing.T) {
	for app, takes := range map[string]bool{"shop": true, "game": false} {
		w, all := newFakeProvider()
		r := redeemRequest(provider(realm.TypeFacebook, ""))
		r.Kind = node.AccessToken
		w.responses[r.Provider.IntrospectionURL] = map[string]any{"data": map[string]any{"app_id": app, "is_valid": true}}
		w.responses["https://graph.facebook.com/me"] = map[string]any{"id": "1"}
		if _, err := all.Redeem(t.Context(), r); (err == nil) != takes {
			t.Errorf("access token of the application %s: got %v, want only the tokens of shop to be accepted", app, err)
		}
	}
}

// Logins that wait for an unresponsive identity provider are limited in number and duration. Logins through other
// identity providers do not wait.
func TestUnresponsiveIdentityProvider(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, all := newFakeProvider()
		hangs, other := redeemRequest(provider(realm.TypeOIDC, `,"issuer":"`+testIssuer+`"`)), redeemRequest(provider(realm.TypeGoogle, ""))
		w.responses[testIssuer+"/token"] = "hang"
		w.setTokenResponse(other.Provider.Issuer, nil)
		began := time.Now()
		var waiting sync.WaitGroup
		for range maxConcurrentLogins {
			waiting.Go(func() {
				if _, err := all.Redeem(t.Context(), hangs); err == nil || time.Since(began) != stepTimeout {
					t.Errorf("Redeem returned after %v with %v, want an error after stepTimeout", time.Since(began), err)
				}
			})
		}
		synctest.Wait()
		_, full := all.Redeem(t.Context(), hangs)
		if _, err := all.Redeem(t.Context(), other); err != nil || full == nil || time.Since(began) != 0 {
			t.Errorf("after %v: the login over the limit got %v, want an immediate error; a login at another identity provider got %v", time.Since(began), full, err)
		}
		waiting.Wait()
		w.setTokenResponse(testIssuer, nil)
		must(all.Redeem(t.Context(), hangs))

		time.Sleep(2 * metadataTTL)
		w.responses[testIssuer+"/.well-known/openid-configuration"] = errors.New("away")
		if _, err := all.Authorize(t.Context(), hangs.Authorize); err != nil {
			t.Errorf("the cached discovery document was not used while the endpoint was down: %v", err)
		}
	})
}

func FuzzProfile(f *testing.F) {
	f.Add(`{"sub":1,"email":"a@b","email_verified":false,"address":{"country":"DE"}}`, `{"name":{"firstName":"A"}}`)
	f.Fuzz(func(t *testing.T, text, user string) {
		var claims map[string]any
		if json.Unmarshal([]byte(text), &claims) != nil {
			return
		}
		v, _ := IdentityFromClaims(node.RedeemCredential{Authorize: node.Authorize{Provider: provider(realm.TypeApple, "")}, User: user}, claims)
		if claims[claimEmailVerified] == false && (v.Profile[claimEmail] != nil || v.Raw[claimEmail] != nil) {
			t.Errorf("an unverified email address was not removed from the profile %v", v.Profile)
		}
	})
}
