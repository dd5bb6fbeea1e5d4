package daemon

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

func TestEmailVerifiedClaim(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.provider(`{` + skipping + `}`)
	s.set(realm.DocumentSojourn, `{"account":{"attributes":["mail","sn"]}}`)
	s.do(http.MethodPatch, below+"/realm-config/agents/OAuth2Client/app", `{"coreOAuth2ClientConfig":{"scopes":["openid","email"]}}`, s.operator()...)
	self := []string{"iPlanetDirectoryPro", s.token()}
	for _, step := range []struct {
		by         []string
		body, want string
	}{
		{s.operator(), `{"mail":"first@example.com"}`, "true"},
		{self, `{"mail":["first@example.com","boss@example.com"]}`, "true"},
		{self, `{"mail":["BOSS@example.com"]}`, "false"},
		{self, `{"sn":"Other"}`, "false"},
		{s.operator(), `{"mail":"BOSS@example.com","sn":"Demo"}`, "false"},
		{s.operator(), `{"sojournUnverifiedMail":[]}`, "true"},
		{self, `{"mail":"own@example.com"}`, "false"},
		{s.operator(), `{"mail":"last@example.com"}`, "true"},
	} {
		if a := s.do(http.MethodPut, below+"/users/"+s.demo.User, step.body, step.by...); a.status != http.StatusOK {
			t.Fatalf("%s: %d %s", step.body, a.status, a.text)
		}
		a := s.outside("/oauth2/alpha/userinfo", "Authorization", "Bearer "+s.tokens("scope", "openid email").member(t, "access_token"))
		if a.member(t, "email_verified") != step.want {
			t.Errorf("after %s: %s", step.body, a.text)
		}
	}
}

// defineSequence stores a journey whose nodes, each a type, a configuration and an outcome, run in order.
func (s *site) defineSequence(name string, nodes ...[3]string) {
	s.t.Helper()
	id := func(n int) string {
		if n == len(nodes) {
			return success
		}
		return fmt.Sprintf("e0a11000-0000-4000-8000-%012d", n)
	}
	var entries []string
	for n, one := range nodes {
		s.node(id(n), one[0], one[1])
		entries = append(entries, fmt.Sprintf(`%q:{"nodeType":%q,"displayName":"x","connections":{%q:%q}}`, id(n), one[0], one[2], id(n+1)))
	}
	s.tree(name, `{"entryNodeId":"`+id(0)+`","nodes":{`+strings.Join(entries, ",")+`}}`)
}

func TestJourneysVerifyTheEmailedAddress(t *testing.T) {
	t.Parallel()
	var (
		name    = [3]string{"ValidatedUsernameNode", `{"usernameAttribute":"userName"}`, "outcome"}
		profile = [3]string{"AttributeCollectorNode", `{"attributesToCollect":["mail","givenName","sn"]}`, "outcome"}
		link    = [3]string{"EmailSuspendNode", `{"emailTemplateName":"resume"}`, "outcome"}
		create  = [3]string{"CreateObjectNode", `{}`, "CREATED"}
	)
	enter := func(s *site, a answered, address string) answered {
		return s.do(http.MethodPost, below+"/authenticate", strings.NewReplacer(
			`"IDToken1","value":""`, `"IDToken1","value":"`+address+`"`, `"value":""`, `"value":"x"`).Replace(a.text))
	}
	for title, tt := range map[string]struct {
		between  [][3]string
		finish   func(*site, answered) answered
		verified bool
	}{
		"no proof": {nil, func(_ *site, a answered) answered { return a }, false},
		"a link":   {[][3]string{link}, func(s *site, _ answered) answered { return s.resume(s.mails.link(s.t)) }, true},
		"a link to another address": {[][3]string{link, profile}, func(s *site, _ answered) answered {
			a := s.resume(s.mails.link(s.t))
			a.text = strings.ReplaceAll(a.text, "new@example.com", "")
			return enter(s, a, "boss@example.com")
		}, false},
		"a code": {[][3]string{
			{"OneTimePasswordGeneratorNode", `{}`, "outcome"}, {"OneTimePasswordSmtpSenderNode", `{}`, "outcome"}, {"OneTimePasswordCollectorDecisionNode", `{}`, "true"},
		}, func(s *site, a answered) answered {
			return s.reply(a, regexp.MustCompile(`code: (\d+)`).FindStringSubmatch(<-s.mails.mails)[1])
		}, true},
	} {
		t.Run(title, func(t *testing.T) {
			s := newSite(t)
			s.do(http.MethodPut, below+"/realm-config/emailTemplates/resume",
				`{"enabled":true,"mimeType":"text/plain","subject":{"en":"Link"},"message":{"en":"{{object.resumeURI}}"},"defaultLocale":"en"}`, s.operator()...)
			s.defineSequence("Register", append(append([][3]string{name, profile}, tt.between...), create)...)
			a := tt.finish(s, enter(s, enter(s, s.begin("Register"), "new"), "new@example.com"))
			who, err := s.store.Identity(t.Context(), where, "new")
			if err != nil || who.EmailVerified(who.Attributes["mail"][0]) != tt.verified {
				t.Errorf("%d %s; stored are %v, %v", a.status, a.text, who.Attributes, err)
			}
		})
	}
}
