package daemon

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

func TestUnverifiedMailboxDoesNotSignInAUserWhoHasARole(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.set(realm.DocumentSojourn, `{"account":{"notifications":false}}`)
	for user, want := range map[string]int{
		`{"mail":"a@example.com","sojournUnverifiedMail":"a@example.com","sojournRole":"support"}`: http.StatusUnauthorized,
		`{"mail":"b@example.com","sojournUnverifiedMail":[],"sojournRole":"support"}`:              http.StatusOK,
		`{"mail":"c@example.com","sojournUnverifiedMail":"c@example.com","sojournRole":[]}`:        http.StatusOK,
	} {
		s.requireOK(s.putUser(s.demo.User, user))
		link, _ := s.suspend()
		if got := s.resume(link); got.status != want {
			t.Errorf("%s: the link got %d %s", user, got.status, got.text)
		}
	}
}

func testResetWithUnverifiedEmailAndPasskey(t *testing.T, s signInServer) {
	key := s.addPasskey()
	s.requireOK(s.putUser("ann", `{"sojournUnverifiedMail":"ann@example.com","sojournRole":"support"}`))
	s.requireOK(s.reply(s.begin("ResetPassword"), "ann"))
	asksForKey := s.fill(s.resume(findLink(t, s.printed.expect(t, "ann@example.com"))), []string{secondPassword})
	s.wantSession(s.answerPasskey(s.wantText(asksForKey, http.StatusOK, "webAuthnOutcome"), key.Authenticate))
}

func TestUnverifiedMailboxInCustomJourneys(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.set(realm.DocumentSojourn, `{"account":{"notifications":false}}`)
	s.requireOK(s.do(http.MethodPut, alphaPath+"/realm-config/emailTemplates/resume", `{"subject":{"en":"Link"},"message":{"en":"{{object.resumeURI}}"}}`, s.operatorHeader()...))
	var (
		collect  = [3]string{"AttributeCollectorNode", `{"attributesToCollect":["mail"]}`, "outcome"}
		identify = [3]string{"IdentifyExistingUserNode", `{"identityAttribute":"mail"}`, "true"}
		link     = [3]string{"EmailSuspendNode", `{"emailTemplateName":"resume"}`, "outcome"}
		verify   = [3]string{"PatchObjectNode", `{"identityAttribute":"mail"}`, "PATCHED"}
	)
	s.addUserWithApp("app")
	for _, tc := range []struct {
		name, role, firstAddress, want string
		nodes                          [][3]string
	}{
		{name: "plain", role: `[]`, nodes: [][3]string{collect, identify, link, verify}, want: "tokenId"},
		{name: "verifying", role: `"support"`, nodes: [][3]string{collect, identify, link, verify}, want: "Login failure"},
		{name: "app", role: `"support"`, nodes: [][3]string{collect, identify, link, verify}, want: "Enter verification code"},
		{name: "late-plain", role: `[]`, nodes: [][3]string{collect, link, identify}, want: "tokenId"},
		{name: "late", role: `"support"`, nodes: [][3]string{collect, link, identify}, want: "Login failure"},
		{name: "second", role: `"support"`, firstAddress: `"first@example.com",`, nodes: [][3]string{collect, link, identify}, want: "Login failure"},
	} {
		address := tc.name + "@example.com"
		s.requireOK(s.putUser(tc.name, `{"mail":[`+tc.firstAddress+`"`+address+`"],"sojournUnverifiedMail":"`+address+`","sojournRole":`+tc.role+`}`))
		s.defineSequence(tc.name, tc.nodes...)
		s.requireOK(s.do(http.MethodPost, alphaPath+"/authenticate", strings.Replace(s.begin(tc.name).text, `"IDToken1","value":""`, `"IDToken1","value":"`+address+`"`, 1)))
		end := s.resume(s.emails.nextLink(t))
		user, err := s.store.Identity(t.Context(), alphaRealm, tc.name)
		if err != nil || user.EmailVerified(address) != (tc.name == "plain") || !strings.Contains(end.text, tc.want) {
			t.Errorf("%s has the attributes %v after the response %s: %v", tc.name, user.Attributes, end.text, err)
		}
		s.requireOK(s.do(http.MethodDelete, alphaPath+"/realm-config/authentication/authenticationtrees/trees/"+tc.name, "", s.operatorHeader()...))
	}
}
