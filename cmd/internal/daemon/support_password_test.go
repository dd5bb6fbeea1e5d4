package daemon

import (
	"net/http"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

func TestPasswordFromSupportOpensNoRole(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	const chosen = "Third-Horse-44"
	const temporary = `{"userpassword":"` + secondPassword + `","pwdReset":"TRUE"}`
	s := newTestServer(t)
	s.addTemporaryUser("sam", `{"sojournRole":"support"}`)
	support := s.loginAs("Login", "sam", firstPassword).field(t, "tokenId")
	for _, name := range []string{"ann", "bob", "cy", "di"} {
		s.addTemporaryUser(name, `{"memberOf":"`+name+`"}`)
		s.requireOK(s.do(http.MethodPut, alphaPath+"/users/"+name, temporary, "iPlanetDirectoryPro", support))
	}
	begin := func(name string) apiResponse { return s.fill(s.begin("Login"), []string{name, secondPassword}) }
	finishes := func(a apiResponse) bool {
		return a.status == http.StatusOK && s.fill(a, []string{secondPassword, chosen, chosen}).field(t, "tokenId") != ""
	}
	if !finishes(begin("ann")) {
		t.Fatal("a user without a role cannot use the password")
	}
	waiting := begin("di")
	s.requireOK(s.putUser("bob", `{"_admin":true}`))
	s.set(realm.DocumentSojourn, `{"roles":{"administrators":["ann","cy","di"]}}`)
	for when, step := range map[string]apiResponse{"directly": begin("bob"), "by group": begin("cy"), "during the login": waiting} {
		if finishes(step) {
			t.Errorf("the password opens an account that got a role %s", when)
		}
	}
	s.requireOK(s.putUser("bob", temporary))
	if !finishes(begin("bob")) || s.signIn("Login", "ann", chosen) != "ann" {
		t.Error("a password from an administrator or from the user is refused")
	}
}
