package oauth2_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// Guesses at a short client secret are rate limited. A client that has already authenticated is not delayed by
// them. Long secrets are not rate limited.
func TestClientSecretGuessesAreRateLimited(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	s := newFixture(t)
	const short = "letmein"
	hash, err := realm.HashClientSecret(short, [16]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	s.clients["old"] = &realm.Client{ID: "old", Secret: hash, Scopes: []string{"read"}, GrantTypes: []string{"client_credentials"}}
	try := func(client, secret string) int {
		_, out := s.exchange("grant_type", "client_credentials", "client_id", client, "client_secret", secret)
		if (out.Code == http.StatusServiceUnavailable) != (out.Header().Get("Retry-After") != "") {
			t.Errorf("%d with Retry-After %q", out.Code, out.Header().Get("Retry-After"))
		}
		return out.Code
	}
	guess := func(client string) (last int) {
		for range 20 {
			last = try(client, "guess")
		}
		return last
	}
	if got := guess("old"); got != http.StatusServiceUnavailable {
		t.Errorf("the 20th guess got %d, want 503", got)
	}
	if got := try("old", short); got != http.StatusServiceUnavailable {
		t.Errorf("the correct secret got %d while rate limited, want 503 so that guessing cannot continue", got)
	}
	s.clock.Advance(time.Minute)
	if got := try("old", short); got != http.StatusOK {
		t.Errorf("a minute later, the client got %d, want 200", got)
	}
	guess("old")
	if got := try("old", short); got != http.StatusOK {
		t.Errorf("after more guesses, the client that had authenticated got %d, want 200", got)
	}
	form := url.Values{"grant_type": {"client_credentials"}, "client_id": {"old"}, "client_secret": {short}}
	if got := s.do(testRequest{path: "/alpha/access_token", form: form, clientIP: "198.51.100.7"}).Code; got != http.StatusServiceUnavailable {
		t.Errorf("the correct secret from another address got %d, want 503 so that guessing cannot continue", got)
	}
	if got := guess("app"); got != http.StatusUnauthorized {
		t.Errorf("the 20th guess at a long secret got %d, want 401", got)
	}
	if got := try("app", strings.Clone(secret)); got != http.StatusOK {
		t.Errorf("after those guesses, the client got %d, want 200", got)
	}
}
