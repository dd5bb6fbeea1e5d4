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

func TestUnverifiedMailboxCannotVerifyItselfForAUserWhoHasARole(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.requireOK(s.do(http.MethodPut, alphaPath+"/realm-config/emailTemplates/resume", `{"subject":{"en":"Link"},"message":{"en":"{{object.resumeURI}}"}}`, s.operatorHeader()...))
	s.defineSequence("Verify",
		[3]string{"AttributeCollectorNode", `{"attributesToCollect":["mail"]}`, "outcome"},
		[3]string{"IdentifyExistingUserNode", `{"identityAttribute":"mail"}`, "true"},
		[3]string{"EmailSuspendNode", `{"emailTemplateName":"resume"}`, "outcome"},
		[3]string{"PatchObjectNode", `{"identityAttribute":"mail"}`, "PATCHED"})
	for name, role := range map[string]string{"staff": `"support"`, "plain": `[]`} {
		address := name + "@example.com"
		s.requireOK(s.putUser(name, `{"mail":"`+address+`","sojournUnverifiedMail":"`+address+`","sojournRole":`+role+`}`))
		s.requireOK(s.do(http.MethodPost, alphaPath+"/authenticate", strings.Replace(s.begin("Verify").text, `"IDToken1","value":""`, `"IDToken1","value":"`+address+`"`, 1)))
		end := s.resume(s.emails.nextLink(t))
		if user, err := s.store.Identity(t.Context(), alphaRealm, name); err != nil || user.EmailVerified(address) != (name == "plain") {
			t.Errorf("%s has the attributes %v after the response %d: %v", name, user.Attributes, end.status, err)
		}
	}
}
