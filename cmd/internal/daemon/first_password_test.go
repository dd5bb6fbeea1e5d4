package daemon

import (
	"net/http"
	"testing"

	"sojourn/internal/realm"
)

func showFirstPasswordSetting(t *testing.T, _ *testServer) {
	s, emails := newPrintingServer(t, nil)
	s.set(realm.DocumentSojourn, `{"account":{"notifications":false}}`)
	for _, name := range []string{"imported", "linked", "unlinked", "revoked", "reinvited"} {
		s.requireOK(s.putUser(name, `{"mail":"`+name+`@example.com"}`))
	}
	s.requireOK(s.putUser("linked", `{"aliasList":"corp-1"}`))
	s.requireOK(s.putUser("unlinked", `{"aliasList":"corp-2"}`))
	s.requireOK(s.putUser("unlinked", `{"aliasList":[]}`))
	s.addWithEmail("both", "both@example.com")
	s.requireOK(s.putUser("both", `{"aliasList":"corp-3"}`))
	s.requireOK(s.putUser("unverified", `{"mail":"unverified@example.com","sojournUnverifiedMail":"unverified@example.com"}`))
	s.requireOK(s.putUser("mistyped", `{"mail":"mistyped@example.com","sojournUnverifiedMail":"mistyped@example.com","sojournRole":"support"}`))
	s.requireOK(s.putUser("staff", `{"mail":"staff@example.com","sojournRole":"support"}`))
	invite := func(name string) {
		s.requireOK(s.do(http.MethodPost, alphaPath+"/users/"+name+"?_action=invite", `{"returnLink":true}`, s.operatorHeader()...))
	}
	for _, name := range []string{"revoked", "reinvited"} {
		invite(name)
		s.requireOK(s.do(http.MethodDelete, alphaPath+"/users/"+name+"/invitation", "", s.operatorHeader()...))
	}
	invite("reinvited")
	resetAdmits := func(name string) bool {
		s.requireOK(s.reply(s.begin("ResetPassword"), name))
		end := s.fill(s.resume(findLink(t, emails.expect(t, name+"@example.com"))), []string{secondPassword})
		return end.status != http.StatusUnauthorized || s.signIn("Login", name, secondPassword) != ""
	}
	for name, want := range map[string]bool{
		"imported": true, "both": true, "reinvited": true, "unverified": true, "staff": true,
		"linked": false, "unlinked": false, "revoked": false, "mistyped": false,
	} {
		if got := resetAdmits(name); got != want {
			t.Errorf("in a new installation, a reset admits the user %s: %t", name, got)
		}
	}
	s.set(realm.DocumentSojourn, `{"account":{"notifications":false},"passwords":{"restrictFirst":false}}`)
	if !resetAdmits("linked") || !resetAdmits("revoked") {
		t.Error("without the setting, a reset is refused")
	}
}
