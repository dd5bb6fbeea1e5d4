package daemon

import (
	"net/http"
	"strings"
	"testing"
)

func TestLogoutDetails(t *testing.T) {
	t.Parallel()
	s := &testServer{member: start(t, testConfig(t, nil), nil), t: t}
	s.addUser("ann", firstPassword)
	s.defineSequence("Details",
		[3]string{"ZeroPageLoginNode", `{}`, "true"},
		[3]string{"DataStoreDecisionNode", `{}`, "true"},
		[3]string{"SetLogoutDetailsNode", `{"logoutDetails":{"goto":"/goodbye","clear":"true"}}`, "outcome"},
	)
	login := func() string { return s.loginAs("Details", "ann", firstPassword).field(t, "tokenId") }
	if got, want := s.sessionAction("logout", login()).text, `{"result":"Successfully logged out","clear":true,"goto":"/goodbye"}`; got != want {
		t.Errorf("the logout response is %s, want %s", got, want)
	}
	_, page := s.request(t, http.MethodPost, "/XUI/logout", strings.NewReader(""), "Cookie", "iPlanetDirectoryPro="+login(), "Content-Type", "application/x-www-form-urlencoded")
	if !strings.Contains(page, "/goodbye") {
		t.Errorf("the logout page does not lead to /goodbye: %s", page)
	}
}
