package page_test

import (
	"net/http"
	"strings"
	"testing"
)

func TestDeviceFlowPages(t *testing.T) {
	g := newGallery(t)
	for state, want := range map[string]struct {
		status int
		parts  []string
	}{
		"userCode":       {http.StatusOK, []string{"Connect a device", `name="realm" value="/"`, `<label for="user_code">`}},
		"wrongUserCode":  {http.StatusBadRequest, []string{"wrong or has expired", `value="&#34;&gt;&lt;b&gt;"`, `aria-invalid="true"`}},
		"deviceConsent":  {http.StatusOK, []string{"Plans &amp;", "WDJBMJHT", "only if you started this sign-in yourself", `name="decision" value="deny"`}},
		"deviceApproved": {http.StatusOK, []string{"Device connected"}},
	} {
		page := g.get(authorizeURL(state))
		if page.Code != want.status || !strings.Contains(page.Header().Get("Content-Security-Policy"), "form-action 'self'") {
			t.Errorf("%s: status %d, headers %v", state, page.Code, page.Header())
		}
		for _, part := range want.parts {
			if !strings.Contains(page.Body.String(), part) {
				t.Errorf("%s lacks %s", state, part)
			}
		}
	}
}
