package daemon

import (
	"net/http"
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
