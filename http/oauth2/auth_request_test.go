package oauth2

import (
	"crypto/sha256"
	"encoding/base64"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/actors/access"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// An accepted request is unambiguous: each parameter occurs at most once, and has no characters that some parsers
// would drop.
func FuzzReadAsk(f *testing.F) {
	f.Add("client_id=app&redirect_uri=https%3A%2F%2Fapp.example.com%2Fback&response_type=code&scope=openid+email&state=%C3%BC")
	f.Add("state=1&state=2")
	f.Add("sc%6Fpe=openid%00&scope")
	f.Fuzz(func(t *testing.T, query string) {
		all, err := url.ParseQuery(query)
		if err != nil { // the API layer rejects such a query first
			return
		}
		a, err := parseAuthRequest(api.Query(query))
		if err != nil {
			return
		}
		for name, got := range map[string]string{"client_id": a.clientID, "redirect_uri": a.redirectURI, "scope": a.scope, "state": a.state, "csrf": a.csrf} {
			if got != all.Get(name) || len(all[name]) > 1 || strings.ContainsFunc(got, isInvalidParamRune) {
				t.Fatalf("%q: %s was parsed as %q, but the query has %q", query, name, got, all[name])
			}
		}
	})
}

func drawSubset(t *rapid.T, name string, from ...string) []string {
	return rapid.SliceOfN(rapid.SampledFrom(from), 0, 3).Draw(t, name)
}

// Whatever the request, a client gets no more than its configuration allows.
func TestAuthRequestIsLimitedByClientConfig(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := &realm.Client{
			Public: rapid.Bool().Draw(t, "public"), Scopes: drawSubset(t, "scopes", "openid", "email", "admin"), GrantTypes: drawSubset(t, "grants", grantTypeCode, grantTypeRefresh), Journey: rapid.SampledFrom([]string{"", "Own"}).Draw(t, "journey"),
		}
		c.DefaultScopes = drawSubset(t, "own defaults", "openid", "admin")
		p := &realm.Provider{DefaultScopes: drawSubset(t, "defaults", "openid", "admin"), PKCE: rapid.SampledFrom([]realm.PKCEPolicy{realm.PKCEPublicClients, realm.PKCEAllClients}).Draw(t, "pkce"), ACRJourneys: map[string]string{"mfa": "Second"}}
		a := authRequest{
			responseType: rapid.SampledFrom([]string{"code", "code", "code", "token", "", "code id_token"}).Draw(t, "response"),
			scope:        strings.Join(drawSubset(t, "scope", "openid", "email", "admin"), " "), acrValues: strings.Join(drawSubset(t, "acr", "mfa", "x"), " "),
			codeChallenge: rapid.SampledFrom([]string{"", strings.Repeat("x", challengeLen), "short"}).Draw(t, "challenge"), codeChallengeMethod: rapid.SampledFrom([]string{"", "S256", "plain"}).Draw(t, "method"),
			prompt: strings.Join(drawSubset(t, "prompt", "none", "login", "consent"), " "),
		}
		w, err := validateAuthRequest(a, c, p)
		if err != nil {
			return
		}
		switch {
		case a.responseType != "code" || !slices.Contains(c.GrantTypes, grantTypeCode):
			t.Fatal("accepted a request whose response type is not code, or whose client lacks the code grant")
		case (c.Public || p.PKCE == realm.PKCEAllClients) && a.codeChallenge == "", a.codeChallenge != "" && (a.codeChallengeMethod != "S256" || len(a.codeChallenge) != challengeLen):
			t.Fatalf("accepted the PKCE challenge %q with the method %q", a.codeChallenge, a.codeChallengeMethod)
		case slices.ContainsFunc(w.scopes, func(scope string) bool { return !slices.Contains(c.Scopes, scope) }):
			t.Fatalf("granted the scopes %q, which the client may not all use", w.scopes)
		case w.promptNone && (w.promptLogin || w.promptConsent):
			t.Fatal("accepted prompt=none together with login or consent")
		case strings.Contains(a.acrValues, "mfa") != (w.acr == "mfa") || w.acr == "mfa" && w.journey != "Second":
			t.Fatalf("acr_values %q gave the ACR %q and the journey %q", a.acrValues, w.acr, w.journey)
		}
	})
}

// A user who completed the requested login is not asked to log in again, however late the browser returns.
func TestCompletedLoginIsNotRequestedAgain(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		asked := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
		within := func(name string, from, to time.Duration) time.Duration {
			return time.Duration(rapid.Int64Range(int64(from), int64(to)).Draw(t, name))
		}
		prompt := access.Prompt{
			Fresh: rapid.Bool().Draw(t, "login"), MaxAge: within("age", 0, time.Hour), Journey: rapid.SampledFrom([]string{"", "Second"}).Draw(t, "journey"),
		}
		decide := func(sess session.Session, marker *access.Marker, now time.Time) access.Outcome {
			prompt.Marker = marker
			return access.Decide(&access.Request{Session: &sess, Settings: &realm.Settings{}, Prompt: prompt, Now: now}, &identity.Identity{Name: "ann"}).Outcome
		}
		old := session.Session{ID: session.ID{1}, Created: asked.Add(-within("before", 0, 24*time.Hour)), Trees: []string{"Login"}}
		lack := decide(old, nil, asked)
		m := &access.Marker{Session: old.ID, IssuedAt: asked}
		if again := decide(old, m, asked); again != lack {
			t.Fatalf("the outcome for the old session is %d without the login marker and %d with it, want the same", lack, again)
		}
		fresh := session.Session{ID: session.ID{2}, Created: asked.Add(within("login takes", -access.MaxClockSkew, time.Hour)), Trees: []string{"Login", "Second"}}
		if lack := decide(fresh, m, fresh.Created.Add(within("comes back", 0, time.Hour))); lack != access.Allowed {
			t.Fatalf("the outcome after a new login is %d, want access.Allowed", lack)
		}
	})
}

func TestVerifyPKCE(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		verifier := rapid.StringMatching(`[A-Za-z0-9._~-]{0,140}`).Draw(t, "verifier")
		sum := sha256.Sum256([]byte(verifier))
		challenge := base64.RawURLEncoding.EncodeToString(sum[:])
		if want := len(verifier) >= 43 && len(verifier) <= 128; verifyPKCE(verifier, challenge) != want {
			t.Fatalf("verifyPKCE with a verifier of %d characters = %t, want the opposite", len(verifier), !want)
		}
		if verifyPKCE(verifier+"x", challenge) || verifyPKCE("", challenge) || verifyPKCE(verifier, "") != (verifier == "") {
			t.Fatal("verifyPKCE accepted a wrong verifier, or mishandled an empty challenge")
		}
	})
}
