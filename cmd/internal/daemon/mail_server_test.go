package daemon

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
)

const mailServerPath = "/realm-config/mailServers/default"

func (p *fakeSMTPServer) document() string {
	return fmt.Sprintf(`{"host":"127.0.0.1","port":%d,"tls":"none","from":"stored@example.com"}`, p.port())
}

func TestStoredSMTPServerAppliesWithoutARestart(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, func(c *config.Config) { c.Mail = config.Default().Mail })
	s.addWithEmail("ann", "ann@example.com")
	s.requireOK(s.do(http.MethodPost, "/json/global-config/realms?_action=create&defaultJourney=true", `{"name":"beta"}`, s.operatorHeader()...))
	expect := func(when string, worksWith *fakeSMTPServer) {
		t.Helper()
		if page := s.visit("?realm=/beta").page; strings.Contains(page, "Forgot your password?") != (worksWith != nil) {
			t.Errorf("%s, the login page is %s", when, page)
		}
		name := strings.ReplaceAll(when, " ", "-")
		s.requireOK(s.do(http.MethodPut, alphaPath+"/users/"+name, `{"mail":"`+name+`@example.com"}`, s.operatorHeader()...))
		invitation := s.requireOK(s.do(http.MethodPost, alphaPath+"/users/"+name+"?_action=invite", "", s.operatorHeader()...))
		if hasLink := invitation.field(t, "link") != ""; hasLink != (worksWith == nil) {
			t.Fatalf("%s, the invitation is %s", when, invitation.text)
		}
		if worksWith == nil {
			return
		}
		s.requireOK(s.do(http.MethodPut, alphaPath+"/users/ann", `{"userpassword":"Horse-8-`+name+`"}`, s.operatorHeader()...))
		for _, email := range []string{receiveEmail(t, worksWith.emails), receiveEmail(t, worksWith.notifications)} {
			if !strings.Contains(email, "stored@example.com") {
				t.Errorf("%s, an email is %s", when, email)
			}
		}
	}
	expect("at first", nil)
	for i, server := range []*fakeSMTPServer{s.emails, newFakeSMTPServer(t)} {
		s.requireOK(s.do(http.MethodPut, mailServerPath, server.document(), s.operatorHeader()...))
		expect(fmt.Sprint("with server ", i), server)
	}
	s.requireOK(s.do(http.MethodDelete, mailServerPath, "", s.operatorHeader()...))
	expect("at last", nil)
}

func TestConfigurationFileOverridesTheStoredSMTPServer(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	stored := newFakeSMTPServer(t)
	s.requireOK(s.do(http.MethodPut, mailServerPath, stored.document(), s.operatorHeader()...))
	s.requireOK(s.do(http.MethodPost, "/realm-config/sojourn/emails?_action=test", `{"to":"a@example.com","template":{"subject":{"en":"A"},"message":{"en":"B"}}}`, s.operatorHeader()...))
	if len(s.emails.emails) != 1 || len(stored.emails) != 0 {
		t.Errorf("the file's server has %d emails, and the stored one %d", len(s.emails.emails), len(stored.emails))
	}
	if s.requireOK(s.do(http.MethodPost, mailServerPath+"?_action=test&to=a@example.com", stored.document(), s.operatorHeader()...)); len(stored.emails) != 1 {
		t.Error("the test has not used the server in the request")
	}
}

func TestSMTPPasswordGoesOnlyToItsServer(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	const server = `{"host":"127.0.0.1","port":1,"user":"a","from":"a@example.com"%s}`
	withoutPassword := fmt.Sprintf(server, "")
	responses := []apiResponse{
		s.do(http.MethodPut, mailServerPath, fmt.Sprintf(server, `,"password":"s3cret"`), s.operatorHeader()...),
		s.do(http.MethodPut, mailServerPath, strings.Replace(withoutPassword, "a@", "b@", 1), s.operatorHeader()...),
	}
	for _, path := range []string{mailServerPath, "/realm-config/mailServers?_queryFilter=true", "/realm-config/sojourn/configuration?includeSecrets=true", "/realm-config/sojourn/changes"} {
		responses = append(responses, s.do(http.MethodGet, path, "", s.operatorHeader()...))
	}
	for _, a := range responses {
		if strings.Contains(s.requireOK(a).text, "s3cret") || !strings.Contains(a.text, "mailServer") {
			t.Errorf("a response has the password, or lacks the server: %s", a.text)
		}
	}
	if d, err := s.store.Document(t.Context(), realm.KindMailServer, realm.Root, realm.DocumentDefault); err != nil || !strings.Contains(string(d.Body), "s3cret") {
		t.Errorf("changing the sender has lost the password: %s %v", d.Body, err)
	}
	for _, request := range [][2]string{{http.MethodPut, mailServerPath}, {http.MethodPost, mailServerPath + "?_action=test&to=a@example.com"}} {
		for from, to := range map[string]string{"127.0.0.1": "127.0.0.2", `"port":1`: `"port":2`, `"user":"a"`: `"user":"b"`} {
			if a := s.do(request[0], request[1], strings.Replace(withoutPassword, from, to, 1), s.operatorHeader()...); a.status != http.StatusBadRequest || !strings.Contains(a.text, "required again") {
				t.Errorf("%s with %s: %d %s", request[0], to, a.status, a.text)
			}
		}
		if a := s.do(request[0], alphaPath+request[1], withoutPassword, s.operatorHeader()...); a.status != http.StatusBadRequest || !strings.Contains(a.text, "top-level realm") {
			t.Errorf("%s in a sub-realm: %d %s", request[0], a.status, a.text)
		}
	}
}
