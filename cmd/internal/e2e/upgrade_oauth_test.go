package e2e

import (
	"encoding/json"
	"net/http"
	"testing"

	"sojourn/cmd/internal/chaos/load"
	"sojourn/http/wire"
)

// registerOAuthClient adds the client of newOAuthClient to a realm. Its codes outlast the test.
func (c *testCluster) registerOAuthClient(t *testing.T, realm string) {
	t.Helper()
	operator := c.newOperatorClient(t)
	must(t, c.newOAuthClient(realm).Register(t.Context(), operator))
	must(t, operator.ChangeSettings(t.Context(), realm, "oauth-oidc", []byte(`{"coreOAuth2Config": {"codeLifetime": 3600}}`)))
}

// newOAuthClient returns an application. See routeTo for members.
func (c *testCluster) newOAuthClient(realm string, members ...int) *load.App {
	return load.NewApp(realm, c.routeTo(members...), readyLimit)
}

// requestCode returns an authorization code for the browser's session.
func (a *userAgent) requestCode(t *testing.T) string {
	t.Helper()
	code, err := a.cluster.newOAuthClient(a.user.realm).RequestCode(t.Context(), publicBase, wire.TokenID(a.cookies[sessionCookie]))
	must(t, err)
	return code
}

// redeemCode exchanges a code for tokens. See routeTo for members.
func (a *userAgent) redeemCode(t *testing.T, code string, members ...int) load.Tokens {
	t.Helper()
	tokens, err := a.cluster.newOAuthClient(a.user.realm, members...).RedeemCode(t.Context(), publicBase, code)
	must(t, err)
	return tokens
}

// requireActive requires that every member accepts an access token. Its subject must be the user's
// name, because release 0.3.0 has created the OpenID provider.
func (a *userAgent) requireActive(t *testing.T, what string, tokens load.Tokens) {
	t.Helper()
	for i := range a.cluster.addresses {
		app := a.cluster.newOAuthClient(a.user.realm, i)
		if active, err := app.Introspect(t.Context(), publicBase, tokens.Access); err != nil || !active {
			t.Fatalf("member %d, %s: active is %t, error %v", i, what, active, err)
		}
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, publicBase+"/oauth2"+a.user.realm+"/userinfo", http.NoBody)
		must(t, err)
		request.Header.Set("Authorization", "Bearer "+tokens.Access)
		response, err := app.HTTP.Do(request)
		must(t, err)
		var claims struct{ Sub string }
		must(t, json.NewDecoder(response.Body).Decode(&claims))
		must(t, response.Body.Close())
		if claims.Sub != a.user.name {
			t.Errorf("member %d, %s: userinfo has status %d and sub %q, want %q", i, what, response.StatusCode, claims.Sub, a.user.name)
		}
	}
}

func createOAuthProbe(t *testing.T, c *testCluster, realm string) func(*testing.T, int) {
	return c.enrollNothing(t, realm).createTokens(t)
}

// createTokens gets a code, an access token and a refresh token. The returned function uses them.
func (a *userAgent) createTokens(t *testing.T) func(*testing.T, int) {
	issued, code := a.redeemCode(t, a.requestCode(t)), a.requestCode(t)
	return func(t *testing.T, at int) {
		a.requireActive(t, "the earlier access token", issued)
		a.requireActive(t, "the access token for the earlier code", a.redeemCode(t, code, at))
		a.requireActive(t, "a new access token for the earlier session", a.redeemCode(t, a.requestCode(t), at))
		tokens := issued
		for _, i := range append([]int{at}, a.cluster.listOthers(at)...) {
			var err error
			tokens, err = a.cluster.newOAuthClient(a.user.realm, i).Refresh(t.Context(), publicBase, tokens.Refresh)
			must(t, err)
			a.requireActive(t, "a refreshed access token", tokens)
		}
	}
}
