package oauth2_test

import (
	"crypto/sha256"
	"encoding/base64"
	"net/url"
	"strings"
	"testing"

	"sojourn/cts/session"
)

func TestConsent(t *testing.T) {
	s := newFixture(t)
	token, _ := s.login("ann")
	s.Realms["/alpha"].Provider.AllowSkipConsent = false // the client's implied consent no longer applies
	other, _ := s.login("bob")
	if to, reply := s.authorize(token, "prompt", "none"); to != appRedirectURI || reply.Get("error") != "consent_required" || reply.Get("error_description") != "The request requires consent." {
		t.Errorf("with prompt=none: %s %v", to, reply)
	}
	shown, _ := s.authorize(token)
	_, encoded, asks := strings.Cut(shown, "consent openid\n")
	form, err := url.ParseQuery(encoded)
	if !asks || err != nil {
		t.Fatalf("want the consent page, got %s, %v", shown, err)
	}
	answer := func(cookie session.TokenID, csrf, decision string) (string, url.Values) {
		form.Set("csrf", csrf)
		form.Set("decision", decision)
		return s.parseRedirect(s.do(testRequest{path: "/alpha/authorize", form: form, cookie: cookie}))
	}
	csrf := form.Get("csrf")
	for name, tt := range map[string]struct {
		cookie         session.TokenID
		csrf, decision string
		to, fault      string
	}{
		"declined":                  {token, csrf, "deny", appRedirectURI, "access_denied"},
		"allowed":                   {token, csrf, "allow", appRedirectURI, ""},
		"by a program of AM's":      {token, string(token), "allow", appRedirectURI, ""},
		"declined by one":           {token, string(token), "deny", appRedirectURI, "access_denied"},
		"with the form of somebody": {other, csrf, "allow", "fault: ", ""},
		"without any":               {token, "", "allow", "fault: ", ""},
	} {
		to, reply := answer(tt.cookie, tt.csrf, tt.decision)
		if !strings.HasPrefix(to, tt.to) || reply.Get("error") != tt.fault || reply.Has("code") != (to == appRedirectURI && tt.fault == "") {
			t.Errorf("%s: %s %v", name, to, reply)
		}
	}
	second := *s.clients["app"]
	second.ID = "second"
	s.clients["second"] = &second
	form.Set("client_id", "second")
	if to, reply := answer(token, csrf, "allow"); to == appRedirectURI {
		t.Errorf("the consent form of one client was accepted for another: %v", reply)
	}
	form.Set("client_id", "app")
	// The login marker must not work as a CSRF token, because it appears in URLs that others may see.
	_, reply := s.authorize(token, "prompt", "login")
	mark, _ := url.Parse(reply.Get("goto"))
	if to, reply := answer(token, mark.Query().Get("login_mark"), "allow"); to == appRedirectURI {
		t.Errorf("a login marker was accepted as the CSRF token: %v", reply)
	}

	_, reply = answer(token, csrf, "allow")
	if got, out := s.exchange("grant_type", "authorization_code", "code", reply.Get("code"), "redirect_uri", appRedirectURI); got.Access == "" {
		t.Fatal(out.Body)
	}
	s.code(token) // no second consent page
	if shown, _ := s.authorize(token, "scope", "openid email"); !strings.HasPrefix(shown, "consent openid email") {
		t.Errorf("with an additional scope: got %s, want the consent page", shown)
	}
	if shown, _ := s.authorize(token, "prompt", "consent"); !strings.HasPrefix(shown, "consent ") {
		t.Errorf("prompt=consent: %s", shown)
	}
}

// Consent is not remembered for a native application, because any other application on the device could use the
// same redirect URI.
func TestConsentIsNotRememberedForNativeApps(t *testing.T) {
	s := newFixture(t)
	s.Realms["/alpha"].Provider.AllowSkipConsent = false
	token, _ := s.login("ann")
	spa := s.clients["spa"]
	spa.AnyLoopbackPort = true
	for at, again := range map[string]bool{appRedirectURI: false, "com.example.app:/back": true, "http://127.0.0.1:4711/back": true} {
		spa.RedirectURIs = []string{strings.Replace(at, ":4711", "", 1)} // a native application picks a new port each time
		verifier := strings.Repeat("v", 43)
		sum := sha256.Sum256([]byte(verifier))
		ask := []string{"client_id", "spa", "redirect_uri", at, "code_challenge", base64.RawURLEncoding.EncodeToString(sum[:]), "code_challenge_method", "S256"}
		form := params(append(ask, "csrf", string(token), "decision", "allow")...)
		_, reply := s.parseRedirect(s.do(testRequest{path: "/alpha/authorize", form: form, cookie: token}))
		if got, out := s.exchange("grant_type", "authorization_code", "client_id", "spa", "code", reply.Get("code"), "redirect_uri", at, "code_verifier", verifier); got.Access == "" {
			t.Fatalf("%s: %s", at, out.Body)
		}
		if shown, _ := s.authorize(token, ask...); strings.HasPrefix(shown, "consent ") != again {
			t.Errorf("%s: the second authorization request gave %s", at, shown)
		}
	}
}
