package daemon

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

func TestEmailVerifiedClaim(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.configureProvider(`{` + skipConsentSetting + `}`)
	s.set(realm.DocumentSojourn, `{"account":{"attributes":["mail","sn"]}}`)
	s.do(http.MethodPatch, alphaPath+"/realm-config/agents/OAuth2Client/app", `{"coreOAuth2ClientConfig":{"scopes":["openid","email"]}}`, s.operatorHeader()...)
	self := []string{"iPlanetDirectoryPro", s.token()}
	for _, step := range []struct {
		by         []string
		body, want string
	}{
		{s.operatorHeader(), `{"mail":"first@example.com"}`, "true"},
		{self, `{"mail":["first@example.com","boss@example.com"]}`, "true"},
		{self, `{"mail":["BOSS@example.com"]}`, "false"},
		{self, `{"sn":"Other"}`, "false"},
		{s.operatorHeader(), `{"mail":"BOSS@example.com","sn":"Demo"}`, "false"},
		{s.operatorHeader(), `{"sojournUnverifiedMail":[]}`, "true"},
		{self, `{"mail":"own@example.com"}`, "false"},
		{s.operatorHeader(), `{"mail":"last@example.com"}`, "true"},
	} {
		if a := s.do(http.MethodPut, alphaPath+"/users/"+s.demo.User, step.body, step.by...); a.status != http.StatusOK {
			t.Fatalf("%s: %d %s", step.body, a.status, a.text)
		}
		a := s.getPath("/oauth2/alpha/userinfo", "Authorization", "Bearer "+s.tokens("scope", "openid email").field(t, "access_token"))
		if a.field(t, "email_verified") != step.want {
			t.Errorf("after %s: %s", step.body, a.text)
		}
	}
}

// defineSequence stores a journey whose nodes, each a type, a configuration and an outcome, run in order.
func (s *testServer) defineSequence(name string, nodes ...[3]string) {
	s.t.Helper()
	id := func(n int) string {
		if n == len(nodes) {
			return success
		}
		return fmt.Sprintf("e0a11000-0000-4000-8000-%012d", n)
	}
	var entries []string
	for n, one := range nodes {
		s.putNode(id(n), one[0], one[1])
		entries = append(entries, fmt.Sprintf(`%q:{"nodeType":%q,"displayName":"x","connections":{%q:%q}}`, id(n), one[0], one[2], id(n+1)))
	}
	s.putJourney(name, `{"entryNodeId":"`+id(0)+`","nodes":{`+strings.Join(entries, ",")+`}}`)
}

func TestJourneysVerifyTheEmailedAddress(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	var (
		name    = [3]string{"ValidatedUsernameNode", `{"usernameAttribute":"userName"}`, "outcome"}
		profile = [3]string{"AttributeCollectorNode", `{"attributesToCollect":["mail","givenName","sn"]}`, "outcome"}
		link    = [3]string{"EmailSuspendNode", `{"emailTemplateName":"resume"}`, "outcome"}
		create  = [3]string{"CreateObjectNode", `{}`, "CREATED"}
	)
	enter := func(s *testServer, a apiResponse, address string) apiResponse {
		return s.do(http.MethodPost, alphaPath+"/authenticate", strings.NewReplacer(
			`"IDToken1","value":""`, `"IDToken1","value":"`+address+`"`, `"value":""`, `"value":"x"`).Replace(a.text))
	}
	for title, tt := range map[string]struct {
		between  [][3]string
		finish   func(*testServer, apiResponse) apiResponse
		verified bool
	}{
		"no proof": {nil, func(_ *testServer, a apiResponse) apiResponse { return a }, false},
		"a link":   {[][3]string{link}, func(s *testServer, _ apiResponse) apiResponse { return s.resume(s.emails.nextLink(s.t)) }, true},
		"a link to another address": {[][3]string{link, profile}, func(s *testServer, _ apiResponse) apiResponse {
			a := s.resume(s.emails.nextLink(s.t))
			a.text = strings.ReplaceAll(a.text, "new@example.com", "")
			return enter(s, a, "boss@example.com")
		}, false},
		"a code": {[][3]string{
			{"OneTimePasswordGeneratorNode", `{}`, "outcome"}, {"OneTimePasswordSmtpSenderNode", `{}`, "outcome"}, {"OneTimePasswordCollectorDecisionNode", `{}`, "true"},
		}, func(s *testServer, a apiResponse) apiResponse {
			return s.reply(a, regexp.MustCompile(`code: (\d+)`).FindStringSubmatch(<-s.emails.emails)[1])
		}, true},
	} {
		t.Run(title, func(t *testing.T) {
			s := newTestServer(t)
			s.do(http.MethodPut, alphaPath+"/realm-config/emailTemplates/resume",
				`{"enabled":true,"mimeType":"text/plain","subject":{"en":"Link"},"message":{"en":"{{object.resumeURI}}"},"defaultLocale":"en"}`, s.operatorHeader()...)
			s.defineSequence("Register", append(append([][3]string{name, profile}, tt.between...), create)...)
			a := tt.finish(s, enter(s, enter(s, s.begin("Register"), "new"), "new@example.com"))
			who, err := s.store.Identity(t.Context(), alphaRealm, "new")
			if err != nil || who.EmailVerified(who.Attributes["mail"][0]) != tt.verified {
				t.Errorf("%d %s; stored are %v, %v", a.status, a.text, who.Attributes, err)
			}
		})
	}
}
