package e2e

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
)

// TestLogoutConformance is like TestConformance, for RP-initiated logout
// (oidcc-rp-initiated-logout-certification-test-plan).
func TestLogoutConformance(t *testing.T) {
	p := newMemberEnv(t)
	m := p.start(t, "--set", "http.publicURL=http://login.example.com")
	must(t, m.client(t).PutSettings(t.Context(), "/", "oauth-oidc", []byte(`{"consent": {"clientsCanSkipConsent": true}}`)))
	m.putApplication(t, "first", oauthClientConfig("first"))

	const home = "https://first.example.com/bye"
	modules := map[string]struct {
		sent map[string]string // "own" is the ID token
		back string            // the query of the post-logout redirect, or "-" for no redirect
		ends bool              // whether the session ends
	}{
		"oidcc-rp-initiated-logout":                                         {map[string]string{"id_token_hint": "own", "post_logout_redirect_uri": home, "state": "s-2"}, "state=s-2", true},
		"oidcc-rp-initiated-logout-no-state":                                {map[string]string{"id_token_hint": "own", "post_logout_redirect_uri": home}, "", true},
		"oidcc-rp-initiated-logout-no-post-logout-redirect-uri":             {map[string]string{"id_token_hint": "own"}, "-", true},
		"oidcc-rp-initiated-logout-bad-post-logout-redirect-uri":            {map[string]string{"id_token_hint": "own", "post_logout_redirect_uri": home + "/other"}, "-", false},
		"oidcc-rp-initiated-logout-query-added-to-post-logout-redirect-uri": {map[string]string{"id_token_hint": "own", "post_logout_redirect_uri": home + "?foo=bar"}, "-", false},
		"oidcc-rp-initiated-logout-modified-id-token-hint":                  {map[string]string{"id_token_hint": "modified", "post_logout_redirect_uri": home}, "-", false},
		"oidcc-rp-initiated-logout-bad-id-token-hint":                       {map[string]string{"id_token_hint": "bad", "post_logout_redirect_uri": home}, "-", false},
		"oidcc-rp-initiated-logout-no-id-token-hint":                        {map[string]string{"post_logout_redirect_uri": home, "state": "s-2"}, "-", false},
		"oidcc-rp-initiated-logout-only-state":                              {map[string]string{"state": "s-2"}, "-", false},
		"oidcc-rp-initiated-logout-no-params":                               {nil, "-", false},
	}
	for _, name := range slices.Sorted(maps.Keys(modules)) {
		module := modules[name]
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := newRelyingParty(t, m)
			own, other := v.tokens(v.code(nil), nil).ID, v.tokens(v.code(nil), nil).ID
			tokens := map[string]string{"own": own, "modified": own[:strings.LastIndexByte(own, '.')] + other[strings.LastIndexByte(other, '.'):], "bad": "bad"}
			query := url.Values{}
			for name, value := range module.sent {
				if name == "id_token_hint" {
					value = tokens[value]
				}
				query.Set(name, value)
			}
			answer, body := v.send(http.MethodGet, v.discovery.EndSession+"?"+query.Encode(), nil, map[string]string{"Accept": "text/html"})
			back, sent := strings.CutPrefix(answer.Header.Get("Location"), home)
			if back = strings.TrimPrefix(back, "?"); !sent {
				back = "-"
			}
			if back != module.back || answer.StatusCode >= http.StatusInternalServerError {
				t.Errorf("status %d, to %q: %s", answer.StatusCode, answer.Header.Get("Location"), body)
			}
			if code, _ := v.authorize(map[string]string{"prompt": "none"}); (code.Get("code") == "") != module.ends {
				t.Errorf("want session ended=%t, but prompt=none returned %v", module.ends, code)
			}
		})
	}
	t.Run("oidcc-rp-initiated-logout-discovery-endpoint-verification", func(t *testing.T) {
		if v := newRelyingParty(t, m); !strings.HasPrefix(v.discovery.EndSession, v.discovery.Issuer+"/") {
			t.Errorf("end_session_endpoint %q", v.discovery.EndSession)
		}
	})
}
