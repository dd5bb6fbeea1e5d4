package daemon

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/ldap"
	"sojourn/internal/users/ldap/sambatest"
)

// newDomainSite starts a server whose realm has the users of a domain, with two journeys: Store
// checks a password, and Reset sets the password of any named user.
func newDomainSite(t *testing.T, dc *sambatest.Domain, writable ...string) *testServer {
	t.Helper()
	s := newTestServer(t, func(c *config.Config) {
		c.LDAP = []config.LDAP{{
			Realm: "/alpha", Type: ldap.TypeActiveDirectory, Servers: []string{dc.URL}, CAFile: dc.CAFile, BindDN: sambatest.Writer, PasswordFile: dc.PasswordFile,
			BaseDN: sambatest.BaseDN, UserAttribute: "sAMAccountName", LoginAttributes: []string{"mail"}, GroupNames: ldap.GroupNamesShort, Writable: writable, Timeout: time.Minute,
		}}
	})
	const check = "ad000000-0000-4000-8000-000000000001"
	s.putNode(check, "IdentityStoreDecisionNode", `{"mixedCaseForPasswordChangeMessages":true}`)
	s.putNode(usernameNodeID, "ZeroPageLoginNode", "{}")
	s.putJourney("Store", strings.ReplaceAll(`{"entryNodeId":"`+usernameNodeID+`","nodes":{
		"`+usernameNodeID+`":{"nodeType":"ZeroPageLoginNode","displayName":"Headers","connections":{"true":"`+check+`","false":"`+check+`"}},
		"`+check+`":{"nodeType":"IdentityStoreDecisionNode","displayName":"Check","connections":{"TRUE":"`+success+`","FALSE":NO,"LOCKED":NO,"CANCELLED":NO,"EXPIRED":NO}}}}`,
		"NO", `"e301438c-0bd0-429c-ab0c-66126501069a"`))
	s.defineSequence("Reset", [3]string{"ZeroPageLoginNode", "{}", "true"}, [3]string{"DataStoreDecisionNode", "{}", "true"},
		[3]string{"ValidatedPasswordNode", `{"validateInput":true}`, "outcome"}, [3]string{"PatchObjectNode", "{}", "PATCHED"})
	return s
}

// enterNewPassword answers a step whose first callback asks for a new password.
func (s *testServer) enterNewPassword(step apiResponse, password string) apiResponse {
	s.t.Helper()
	value, err := json.Marshal(password)
	if err != nil {
		s.t.Fatal(err)
	}
	return s.do(http.MethodPost, alphaPath+"/authenticate", strings.Replace(step.text, `"IDToken1","value":""`, `"IDToken1","value":`+string(value), 1))
}

func wantResponse(t *testing.T, what string, a apiResponse, status int, text string) {
	t.Helper()
	if a.status != status || !strings.Contains(a.text+a.header.Get("Sojourn-Reason"), text) {
		t.Fatalf("%s: %d %s %s; want %d and %q", what, a.status, a.text, a.header.Get("Sojourn-Reason"), status, text)
	}
}

func TestActiveDirectoryNewPasswords(t *testing.T) {
	const simple = "only lowercase letters"
	dc := sambatest.Start(t)
	dc.AddUser("ann", sambatest.Attributes{"pwdLastSet": {"0"}})
	dc.AddUser("bob", sambatest.Attributes{"userAccountControl": {"66048"}}) // the password never expires
	dc.AddGroup("Tier1", "ann")
	dc.AddGroup("HelpDesk", "Tier1")
	s := newDomainSite(t, dc, "userPassword")

	step := s.reply(s.loginAs("Store", `CORP\ann`, firstPassword), firstPassword, simple, simple, "0")
	wantResponse(t, "a simple first password", step, http.StatusOK, "not complex enough")
	token := s.reply(step, firstPassword, secondPassword, secondPassword, "0").field(t, "tokenId")
	wantResponse(t, "the profile", s.do(http.MethodGet, alphaPath+"/users/ann", "", "iPlanetDirectoryPro", token), http.StatusOK, `"HelpDesk"`)
	for _, group := range []string{"HelpDesk", sambatest.DN("HelpDesk")} {
		s.set(realm.DocumentSojourn, `{"roles":{"support":["`+group+`"]}}`)
		if role := s.role(token); role != realm.Support {
			t.Errorf("role through %s: %s", group, role)
		}
	}
	change := `{"currentpassword":"` + secondPassword + `","userpassword":"Third-Horse-9"}`
	wantResponse(t, "a second change on one day", s.do(http.MethodPost, alphaPath+"/users/ann?_action=changePassword", change, "iPlanetDirectoryPro", token), http.StatusBadRequest, "too recently")

	step = s.enterNewPassword(s.loginAs("Reset", "ann@example.com", secondPassword), simple)
	wantResponse(t, "a reset to a simple password", step, http.StatusOK, "not complex enough")
	wantResponse(t, "a reset", s.enterNewPassword(step, "Third-Horse-9"), http.StatusOK, "tokenId")

	const temporary = `{"userpassword":"Fourth-Horse-10","pwdReset":["TRUE"]}`
	wantResponse(t, "a temporary password", s.putUser("ann", temporary), http.StatusOK, "")
	wantResponse(t, "a temporary password that would last", s.putUser("bob", temporary), http.StatusConflict, "never expires")
	if ann, bob := dc.Bind("ann", "Fourth-Horse-10"), dc.Bind("bob", "Fourth-Horse-10"); ann != "773" || bob != "52e" {
		t.Errorf("binds with the temporary password give %q and %q", ann, bob)
	}
}

func TestActiveDirectoryReadOnly(t *testing.T) {
	dc := sambatest.Start(t)
	dc.AddUser("ann", sambatest.Attributes{"pwdLastSet": {"0"}})
	dc.AddUser("bob", nil)
	s := newDomainSite(t, dc)
	wantResponse(t, "an expired password", s.loginAs("Store", "ann", firstPassword), http.StatusUnauthorized, "expired")
	wantResponse(t, "a reset", s.loginAs("Reset", "bob", firstPassword), http.StatusUnauthorized, "managed")
	token := s.loginAs("Store", "bob@corp.example.com", firstPassword).field(t, "tokenId")
	wantResponse(t, "the profile", s.do(http.MethodGet, alphaPath+"/users/bob", "", "iPlanetDirectoryPro", token), http.StatusOK, `"_passwordReadOnly":true`)
	change := `{"currentpassword":"` + firstPassword + `","userpassword":"` + secondPassword + `"}`
	wantResponse(t, "a change", s.do(http.MethodPost, alphaPath+"/users/bob?_action=changePassword", change, "iPlanetDirectoryPro", token), http.StatusForbidden, "managed")
	dc.Lock("bob")
	wantResponse(t, "an unlock", s.putUser("bob", `{"inetUserStatus":"Active"}`), http.StatusConflict, "lockoutTime")
}
