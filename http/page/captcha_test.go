package page_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestOnlyACaptchaPageMayLoadItsProvider(t *testing.T) {
	g := newGallery(t)
	const header, sources = "Content-Security-Policy", "https://hcaptcha.com https://*.hcaptcha.com"
	strict := g.get(login).Header().Get(header)
	for range 2 { // the second page could come from the cache
		page := g.get(login + "?service=ReCaptcha")
		policy := page.Header().Get(header)
		if strings.ReplaceAll(policy, sources+" ", "") != strict+"; frame-src "+sources || !strings.Contains(policy, "script-src "+sources) {
			t.Errorf("the policy is %s", policy)
		}
		if !strings.Contains(page.Body.String(), `data-captcha="https://js.hcaptcha.com/1/api.js?hl=en"`) {
			t.Errorf("the script is missing, or has the journey's query:\n%s", page.Body)
		}
	}
	for _, tree := range []string{"Login", "OwnCaptcha"} {
		page := g.get(login + "?service=" + tree)
		if page.Header().Get(header) != strict || strings.Contains(page.Body.String(), "api.js") {
			t.Errorf("%s may load other sites: %s", tree, page.Header().Get(header))
		}
	}
}

func TestLiveValidationDoesNotUseUpTheCaptchaToken(t *testing.T) {
	g := newGallery(t)
	const at = login + "?service=ReCaptcha"
	fields := parse(t, g.get(at).Body.String()).submit(t, 0, "", url.Values{"IDToken1": {"bj"}, "IDToken2": {"solved"}, "live": {"IDToken1"}})
	g.do(http.MethodPost, at, fields.Encode())
	if token := firstValue(g.lastAnswers[1]); token != "" {
		t.Errorf("the journey got the token %q", token)
	}
}
