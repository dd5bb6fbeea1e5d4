package daemon

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"sojourn/cluster/placement"
	"sojourn/cmd/internal/config"
)

const (
	publicURLPath = "/realm-config/publicUrls/default"
	storedURL     = `{"url":"https://id.example.org","cookieDomains":["example.org"]}`
)

func withoutPublicURL(c *config.Config) { c.HTTP.PublicURL = "" }

// expect checks the status of a response, and that it contains the texts.
func (s *testServer) expect(a apiResponse, status int, texts ...string) {
	s.t.Helper()
	for _, text := range append(texts, "") {
		if a.status != status || !strings.Contains(a.text, text) {
			s.t.Fatalf("got %d %s, want %d with %q", a.status, a.text, status, text)
		}
	}
}

func (s *testServer) asOperator(method, path, body string) apiResponse {
	s.t.Helper()
	return s.do(method, path, body, s.operatorHeader()...)
}

func TestStoredPublicURLAppliesWithoutARestart(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, withoutPublicURL)
	s.configureProvider("{}")
	s.requireOK(s.asOperator(http.MethodPut, alphaPath+"/users/ann", "{}"))
	expect := func(isStored bool) {
		t.Helper()
		login := s.login()
		fqdn, _ := s.changes.environment.LookupPlaceholder("am.server.fqdn")
		for name, text := range map[string][2]string{
			"issuer":        {s.getPath("/oauth2/alpha/.well-known/openid-configuration").text, `"issuer":"https://id.example.org/am/oauth2/alpha"`},
			"invitation":    {s.asOperator(http.MethodPost, alphaPath+"/users/ann?_action=invite", "").text, "https://id.example.org/am/XUI/"},
			"redirect URI":  {s.asOperator(http.MethodGet, alphaPath+"/realm-config/services/SocialIdentityProviders", "").text, "https://id.example.org/am/XUI/return"},
			"email":         {s.asOperator(http.MethodPost, "/realm-config/sojourn/emails?_action=preview", `{"template":{"subject":{"en":"{{object.siteName}}"},"message":{"en":"B"}}}`).text, `"subject":"id.example.org"`},
			"checklist":     {s.asOperator(http.MethodGet, "/global-config/sojourn/setup", "").text, `"publicURL":"https://id.example.org"`},
			"cookie":        {login.cookie("iPlanetDirectoryPro"), "; Domain=example.org; Secure"},
			"HSTS":          {login.header.Get("Strict-Transport-Security"), "max-age"},
			"SMTP greeting": {s.mail.server().HeloName, "id.example.org"},
			"placeholder":   {fqdn, "id.example.org"},
		} {
			if strings.Contains(text[0], text[1]) != isStored {
				t.Errorf("stored is %v, and the %s is %s", isStored, name, text[0])
			}
		}
	}
	expect(false)
	s.requireOK(s.asOperator(http.MethodPut, publicURLPath, storedURL))
	expect(true)
	s.requireOK(s.asOperator(http.MethodDelete, publicURLPath, ""))
	expect(false)
}

func TestConfigurationFileOverridesTheStoredPublicURL(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.expect(s.asOperator(http.MethodPut, publicURLPath, storedURL), http.StatusBadRequest, "login.example.com or a parent")
	s.requireOK(s.asOperator(http.MethodPut, publicURLPath, `{"url":"https://id.example.org","cookieDomains":["example.com"]}`))
	s.expect(s.asOperator(http.MethodGet, "/global-config/sojourn/setup", ""), http.StatusOK,
		`"publicURL":"https://login.example.com","cookieDomains":["example.com"],"inFile":{"publicURL":true}`)
	if issuer := s.public.issuerURL(); issuer != "https://login.example.com" {
		t.Errorf("the issuer is at %s", issuer)
	}
}

func TestPublicURLChangeReportsItsRisk(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, withoutPublicURL)
	send := func(method, page, body string) apiResponse {
		return s.do(method, publicURLPath+"?keepAccess=true", body, append(s.operatorHeader(), "Referer", page+"/am/operate")...)
	}
	s.expect(send(http.MethodPut, "http://id.example.org", `{"url":"https://id.example.org"}`), http.StatusUnprocessableEntity, "You are using http://id.example.org")
	s.expect(send(http.MethodPut, "https://id.example.org", `{"url":"https://id.example.org"}`), http.StatusCreated)
	s.expect(send(http.MethodPut, "https://new.example.org", `{"url":"https://new.example.org"}`), http.StatusUnprocessableEntity, "Passkeys that were created at id.example.org")
	s.expect(send(http.MethodDelete, "https://id.example.org", ""), http.StatusUnprocessableEntity, "Without a public URL")
}

func TestPublicURLTestRecognizesOnlyThisCluster(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, withoutPublicURL)
	test := func(origin string) apiResponse {
		return s.asOperator(http.MethodPost, publicURLPath+"?_action=test", fmt.Sprintf(`{"url":%q}`, strings.TrimSuffix(origin, "/am")))
	}
	s.expect(test(s.base), http.StatusOK)
	s.expect(test(newTestServer(t).base), http.StatusBadGateway, "another server")
	redirect := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, strings.TrimSuffix(s.base, "/am")+r.RequestURI, http.StatusFound)
	}))
	defer redirect.Close()
	s.expect(test(redirect.URL), http.StatusBadGateway, "redirects")
	s.expect(test(fmt.Sprint("http://127.0.0.1:", s.emails.port())), http.StatusBadGateway, "the connection has failed, so check the scheme, the port and any firewall\"")
}

func TestPublicURLStaysWithItsInstallation(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, withoutPublicURL)
	backup := s.asOperator(http.MethodGet, "/global-config/sojourn/backup", "").text
	s.requireOK(s.asOperator(http.MethodPut, publicURLPath, storedURL))
	if export := s.asOperator(http.MethodGet, "/realm-config/sojourn/configuration", "").text; strings.Contains(export, "id.example.org") {
		t.Error("the export has the URL")
	}
	s.changeAs(http.MethodPost, "/global-config/sojourn/backup?_action=restoreRealm&realm=/&yes=true", backup, "Content-Type", "application/octet-stream")
	s.requireOK(s.asOperator(http.MethodPost, "/realm-config/sojourn/configuration?_action=apply&prune=true", `{"realms":["/"]}`))
	s.expect(s.asOperator(http.MethodGet, publicURLPath, ""), http.StatusOK, "id.example.org")
}

func TestHostsAreNotStoredDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, func(c *config.Config) { c.Cluster.CompatibleWith = placement.PreviousRelease })
	s.expect(s.asOperator(http.MethodPut, publicURLPath, `{"url":"https://id.example.org"}`), http.StatusConflict, "finish the upgrade")
	s.expect(s.asOperator(http.MethodPut, alphaPath+directoryPath, `{"servers":["ldaps://127.0.0.1:1"],"baseDN":"o=example"}`), http.StatusConflict, "finish the upgrade")
	s.expect(s.asOperator(http.MethodPut, mailServerPath, `{"host":"127.0.0.1","from":"a@example.com"}`), http.StatusConflict, "finish the upgrade")
	s.expect(s.asOperator(http.MethodPut, alphaPath+"/realm-config/forwardAuthApps/wiki", `{"url":"https://wiki.example.com"}`), http.StatusConflict, "finish the upgrade")
}
