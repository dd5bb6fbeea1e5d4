package daemon

import (
	"net/http"
	"net/url"
	"testing"

	"sojourn/internal/testenv"
)

func TestAddressesAtDifferentDomainsNameDifferentAccounts(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s, emails := newPrintingServer(t, nil)
	for _, user := range []struct{ typed, delivered, password string }{
		{"kim@straße.example", "kim@xn--strae-oqa.example", firstPassword},
		{"kim@strasse.example", "kim@strasse.example", secondPassword},
	} {
		s.requireOK(s.fill(s.begin("Registration"), []string{"Kim", "Lee", user.typed}))
		token := s.fill(s.resume(findLink(t, emails.expect(t, user.delivered, "Confirm"))), []string{user.password}).field(t, "tokenId")
		if got := s.signIn("Login", user.typed, user.password); got != user.delivered || s.storedSession(token).Principal.Username != got {
			t.Errorf("%s logs in as %q", user.typed, got)
		}
	}

	const stored = "lee@straße.example" // as release 0.4.0 named a registered user
	s.addWithEmail(stored, stored)
	for typed, want := range map[string]string{stored: stored, "LEE@Straße.example": stored, "lee@strasse.example": ""} {
		if got := s.signIn("Login", typed, firstPassword); got != want {
			t.Errorf("%s logs in as %q, want %q", typed, got, want)
		}
	}
	if a := s.do(http.MethodGet, alphaPath+"/users?_queryFilter="+url.QueryEscape(`_id eq "LEE@straße.example"`), "", s.operatorHeader()...); a.field(t, "resultCount") != "1" {
		t.Errorf("a query by name: %s", a.text)
	}
	s.requireOK(s.fill(s.begin("Registration"), []string{"Lee", "Kim", "lee@strasse.example"}))
	if a := s.fill(s.resume(findLink(t, emails.expect(t, "lee@strasse.example", "Confirm"))), []string{secondPassword}); a.status != http.StatusUnauthorized {
		t.Errorf("a registration under a key that is taken: %d %s", a.status, a.text)
	}
	s.requireOK(s.reply(s.begin("ResetPassword"), stored))
	link := findLink(t, emails.expect(t, "lee@xn--strae-oqa.example"))
	s.addWithEmail(stored, stored)
	if a := s.resume(link); a.status != http.StatusUnauthorized {
		t.Errorf("a link survived a password change: %d %s", a.status, a.text)
	}
	setMembers := func(list string) apiResponse {
		return s.do(http.MethodPut, alphaPath+"/groups/finance", `{"uniqueMember":[`+list+`]}`, s.operatorHeader()...)
	}
	if a := setMembers(`"lee@strasse.example"`); a.status < http.StatusBadRequest {
		t.Errorf("the other domain's user joined the group: %s", a.text)
	}
	s.requireOK(setMembers(`"` + stored + `"`))
	s.requireOK(setMembers(""))
	if user, err := s.store.Identity(t.Context(), alphaRealm, stored); err != nil || len(user.Groups()) > 0 {
		t.Errorf("after leaving the group: %v, %v", user.Groups(), err)
	}
	s.addWithEmail("lee", "lee@strasse.example")
	if got := s.signIn("Login", "lee@strasse.example", firstPassword); got != "lee" {
		t.Errorf("the address's owner logs in as %q", got)
	}
}
