package daemon

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"sojourn/http/wire"
)

func TestBuiltInEmailsCanBePreviewedAndSent(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.set("sojourn", `{"pages":{"name":"Shop","logo":"data:image/png;base64,AAAA"}}`)
	const path = alphaPath + "/realm-config/sojourn/emails"
	var overview wire.EmailOverview
	if err := json.Unmarshal([]byte(s.requireOK(s.do(http.MethodGet, path, "", s.operatorHeader()...)).text), &overview); err != nil || len(overview.Templates) < 2 {
		t.Fatal(err, overview)
	}
	for _, template := range overview.Templates {
		if !template.Optional {
			continue
		}
		draft := `{"language":"de","to":"ann@example.com","template":` + string(template.Template) + `}`
		preview := s.requireOK(s.do(http.MethodPost, path+"?_action=preview", draft, s.operatorHeader()...)).field(t, "html")
		for _, want := range []string{`lang="de"`, "bjensen", "Shop", `src="data:image/png;base64,AAAA"`} {
			if !strings.Contains(preview, want) {
				t.Errorf("the preview of %s lacks %q: %s", template.Name, want, preview)
			}
		}
		s.requireOK(s.do(http.MethodPost, path+"?_action=test", draft, s.operatorHeader()...))
		if email := receiveEmail(t, s.emails.emails); !strings.Contains(email, "bjensen") {
			t.Errorf("the test email for %s is %s", template.Name, email)
		}
	}
}
