package e2e

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/internal/testenv"
)

// TestConformance reproduces the "Basic OP" profile of the OpenID Foundation's conformance suite
// (oidcc-basic-certification-test-plan) over HTTP. Each module of the suite is a subtest with the same name. The
// suite's warnings count as failures, unless a module explains why not.
func TestConformance(t *testing.T) {
	testenv.SkipUnlessSlow(t, "waits for the real clock")
	p := newMemberEnv(t)
	m := p.start(t, "--set", "http.publicURL=http://login.example.com")
	must(t, m.client(t).PutSettings(t.Context(), "/", "oauth-oidc", []byte(`{
		"consent": {"clientsCanSkipConsent": true},
		"advancedOAuth2Config": {"supportedScopes": ["openid", "profile", "email", "address", "phone"]},
		"advancedOIDCConfig": {"loaMapping": {"urn:by:password": "Login"}}}`)))
	for _, id := range []string{"first", "second"} {
		m.putApplication(t, id, oauthClientConfig(id))
	}
	m.fillProfile(t, p.seed.User)

	modules := map[string]func(*relyingParty){
		"oidcc-server": func(v *relyingParty) {
			code, _ := v.authorize(nil)
			if len(code.Get("code")) < 16 || code.Get("iss") != v.discovery.Issuer {
				v.t.Errorf("the authorization response is %v, want a code and iss", code)
			}
			v.login(v.tokens(code, nil))
		},
		"oidcc-response-type-missing": func(v *relyingParty) {
			v.requireError(map[string]string{"response_type": ""}, "invalid_request", "unsupported_response_type")
		},
		"oidcc-idtoken-signature": func(v *relyingParty) {
			made := v.tokens(v.code(nil), nil)
			signed, err := jose.ParseSignedCompact(made.ID, []jose.SignatureAlgorithm{jose.RS256})
			if err != nil || signed.Signatures[0].Header.KeyID == "" {
				v.t.Errorf("want an RS256 ID token with a key ID, got %+v, %v", signed, err)
			}
		},
		"oidcc-idtoken-unsigned": func(v *relyingParty) { // the suite requests an unsigned token only if "none" is advertised
			if slices.Contains(v.discovery.Signing, "none") {
				v.t.Errorf("discovery advertises the algorithms %v, want them without none", v.discovery.Signing)
			}
		},
		"oidcc-userinfo-get":         func(v *relyingParty) { v.userinfo(v.tokens(v.code(nil), nil), http.MethodGet, false) },
		"oidcc-userinfo-post-header": func(v *relyingParty) { v.userinfo(v.tokens(v.code(nil), nil), http.MethodPost, false) },
		"oidcc-userinfo-post-body":   func(v *relyingParty) { v.userinfo(v.tokens(v.code(nil), nil), http.MethodPost, true) },
		"oidcc-ensure-request-without-nonce-succeeds-for-code-flow": func(v *relyingParty) {
			if claims := v.login(v.tokens(v.code(map[string]string{"nonce": ""}), nil)); claims["nonce"] != nil {
				v.t.Errorf("the ID token has the nonce %v, although the request had none", claims["nonce"])
			}
		},
		"oidcc-scope-profile": func(v *relyingParty) {
			v.requireClaims("openid profile", "name", "given_name", "family_name", "preferred_username")
		},
		"oidcc-scope-email":   func(v *relyingParty) { v.requireClaims("openid email", "email") },
		"oidcc-scope-address": func(v *relyingParty) { v.requireClaims("openid address", "address") },
		"oidcc-scope-phone":   func(v *relyingParty) { v.requireClaims("openid phone", "phone_number") },
		"oidcc-scope-all": func(v *relyingParty) {
			v.requireClaims("openid profile email address phone", "name", "given_name", "family_name", "preferred_username", "email", "address", "phone_number")
		},
		"oidcc-alternate-happy-flow": func(v *relyingParty) { v.requireClaims("email openid", "email") },
		"oidcc-display-page":         func(v *relyingParty) { v.loginWithParam("display", "page") },
		"oidcc-display-popup":        func(v *relyingParty) { v.loginWithParam("display", "popup") },
		"oidcc-login-hint":           func(v *relyingParty) { v.loginWithParam("login_hint", p.seed.User) },
		"oidcc-ui-locales":           func(v *relyingParty) { v.loginWithParam("ui_locales", "se") },
		"oidcc-claims-locales":       func(v *relyingParty) { v.loginWithParam("claims_locales", "se") },
		"oidcc-ensure-request-with-unknown-parameter-succeeds": func(v *relyingParty) { v.loginWithParam("extra", "foobar") },
		"oidcc-ensure-request-with-acr-values-succeeds": func(v *relyingParty) {
			if claims := v.loginWithParam("acr_values", "urn:not:known urn:by:password"); claims["acr"] != "urn:by:password" {
				v.t.Errorf("acr %v", claims["acr"])
			}
		},
		"oidcc-claims-essential": func(v *relyingParty) { // the claims parameter is not supported, and is ignored
			v.loginWithParam("claims", `{"userinfo":{"name":{"essential":true}}}`)
		},
		"oidcc-prompt-login":          func(v *relyingParty) { v.authorizeTwice(map[string]string{"prompt": "login"}, 1) },
		"oidcc-max-age-1":             func(v *relyingParty) { v.authorizeTwice(map[string]string{"max_age": "1"}, 1) },
		"oidcc-max-age-10000":         func(v *relyingParty) { v.authorizeTwice(map[string]string{"max_age": "10000"}, 0) },
		"oidcc-prompt-none-logged-in": func(v *relyingParty) { v.authorizeTwice(map[string]string{"prompt": "none"}, 0) },
		"oidcc-id-token-hint": func(v *relyingParty) {
			v.authorizeTwice(map[string]string{"prompt": "none", "id_token_hint": "the first"}, 0)
		},
		"oidcc-prompt-none-not-logged-in": func(v *relyingParty) {
			v.requireError(map[string]string{"prompt": "none"}, "interaction_required", "login_required")
		},
		"oidcc-codereuse":           func(v *relyingParty) { v.redeemTwice(0) },
		"oidcc-codereuse-30seconds": func(v *relyingParty) { v.redeemTwice(time.Duration(pick(30, 3, 1)) * time.Second) },
		"oidcc-ensure-registered-redirect-uri": func(v *relyingParty) {
			page, err := v.open(v.discovery.Authorize+"?"+v.authorizeParams(map[string]string{"redirect_uri": v.redirect + "/more"}).Encode(), nil)
			if err != nil || page.status != http.StatusBadRequest || page.header.Get("Location") != "" || !strings.HasPrefix(page.header.Get("Content-Type"), "text/html") {
				v.t.Errorf("status %d, headers %v, %v", page.status, page.header, err)
			}
		},
		"oidcc-ensure-post-request-succeeds": func(v *relyingParty) {
			code, _ := v.followToRedirectURI(v.discovery.Authorize, v.authorizeParams(nil))
			v.login(v.tokens(code, nil))
		},
		"oidcc-server-client-secret-post": func(v *relyingParty) {
			code := v.code(nil)
			v.inBody = true
			v.login(v.tokens(code, nil))
		},
		"oidcc-request-uri-unsigned-supported-correctly-or-rejected-as-unsupported": func(v *relyingParty) {
			v.requireError(map[string]string{"request_uri": "https://first.example.com/request"}, "request_uri_not_supported")
		},
		"oidcc-unsigned-request-object-supported-correctly-or-rejected-as-unsupported": func(v *relyingParty) {
			v.requireError(map[string]string{"request": requestObject}, "request_not_supported")
		},
		"oidcc-ensure-request-object-with-redirect-uri": func(v *relyingParty) {
			v.requireError(map[string]string{"request": requestObject}, "request_not_supported")
		},
		"oidcc-refresh-token": func(v *relyingParty) {
			made := v.tokens(v.code(nil), nil)
			claims := v.login(made)
			time.Sleep(time.Second)
			other := *v
			other.client = "second"
			if _, code := other.exchange(map[string]string{"grant_type": "refresh_token", "refresh_token": made.Refresh}); code != "invalid_grant" {
				v.t.Errorf("refreshing with another client's token returned the error %q, want invalid_grant", code)
			}
			next, code := v.exchange(map[string]string{"grant_type": "refresh_token", "refresh_token": made.Refresh})
			if code != "" || next.Access == made.Access {
				v.t.Fatalf("refresh: %q", code)
			}
			after := v.login(next)
			for _, same := range []string{"iss", "sub", "aud", "azp", "auth_time"} {
				if after[same] != claims[same] {
					v.t.Errorf("the refresh changed %s from %v to %v", same, claims[same], after[same])
				}
			}
			if after["iat"] == claims["iat"] {
				v.t.Error("the refreshed ID token has the same iat as the first")
			}
		},
		"oidcc-ensure-request-with-valid-pkce-succeeds": func(v *relyingParty) {
			verifier := rand.Text() + rand.Text()
			sum := sha256.Sum256([]byte(verifier))
			code := v.code(map[string]string{"code_challenge": base64.RawURLEncoding.EncodeToString(sum[:]), "code_challenge_method": "S256"})
			v.login(v.tokens(code, map[string]string{"code_verifier": verifier}))
		},
	}
	if len(modules) != 38 {
		t.Errorf("the test has %d modules, but the suite has 38", len(modules))
	}
	for _, name := range slices.Sorted(maps.Keys(modules)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			modules[name](newRelyingParty(t, m))
		})
	}
}

// requestObject is an unsigned request object: {"alg":"none"}, {"client_id":"first"}.
const requestObject = "eyJhbGciOiJub25lIn0.eyJjbGllbnRfaWQiOiJmaXJzdCJ9."
