package daemon

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/config"
)

// newCaptchaSite starts a member whose journey "Human" has a CAPTCHA, and a provider that accepts
// only the token "a&b" with the right secret, and fails while down is set.
func newCaptchaSite(t *testing.T, down *atomic.Bool) *testServer {
	t.Helper()
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if down.Load() {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		r.Body = http.MaxBytesReader(w, r.Body, 1<<10)
		if r.PostFormValue("secret") == "s3cret" && r.PostFormValue("response") == "a&b" {
			_, _ = w.Write([]byte(`{"success":true}`))
			return
		}
		if r.PostFormValue("response") == "unlucky" {
			_, _ = w.Write([]byte(`{"success":false,"error-codes":["internal-error"]}`))
			return
		}
		_, _ = w.Write([]byte(`{"success":false}`))
	}))
	t.Cleanup(provider.Close)
	s, _ := newPrintingServer(t, func(c *config.Config) { c.Scripts.Hosts = []string{provider.Listener.Addr().String()} })
	const trees, check, name = alphaPath + "/realm-config/authentication/authenticationtrees", "00000000-0000-4000-8000-0000000000c1", "00000000-0000-4000-8000-0000000000c2"
	for _, document := range [][2]string{
		{"/nodes/product-CaptchaNode/" + check, fmt.Sprintf(`{"siteKey":"site","secretKey":"s3cret","captchaUri":%q}`, provider.URL)},
		{"/nodes/UsernameCollectorNode/" + name, `{}`},
		{"/trees/Human", fmt.Sprintf(`{"entryNodeId":%[1]q,"nodes":{%[1]q:{"nodeType":"product-CaptchaNode","connections":{"true":%[2]q,"false":%[3]q}},`+
			`%[2]q:{"nodeType":"UsernameCollectorNode","connections":{"outcome":%[3]q}}}}`, check, name, tree.Failure)},
	} {
		if stored := s.requireOK(s.do(http.MethodPut, trees+document[0], document[1], s.operatorHeader()...)); strings.Contains(stored.text, "s3cret") {
			t.Errorf("the response has the secret: %s", stored.text)
		}
	}
	return s
}

func TestCaptchaIsVerifiedAndAnOutageIsNoRefusal(t *testing.T) {
	t.Parallel()
	var down atomic.Bool
	s := newCaptchaSite(t, &down)
	if a := s.reply(s.begin("Human"), "guessed"); a.status != http.StatusUnauthorized {
		t.Errorf("a wrong token: %d %s", a.status, a.text)
	}
	step := s.requireOK(s.begin("Human"))
	if a := s.reply(step, strings.Repeat("x", 32<<10+1)); a.status != http.StatusBadRequest {
		t.Errorf("an oversized token: %d %s", a.status, a.text)
	}
	if a := s.reply(step, "unlucky"); a.status != http.StatusServiceUnavailable {
		t.Errorf("after an internal error of the provider: %d %s", a.status, a.text)
	}
	down.Store(true)
	if a := s.reply(step, "a&b"); a.status != http.StatusServiceUnavailable {
		t.Errorf("during an outage: %d %s", a.status, a.text)
	}
	down.Store(false)
	if a := s.reply(step, "a&b"); !strings.Contains(a.text, "NameCallback") {
		t.Errorf("after the outage: %d %s", a.status, a.text)
	}
}
