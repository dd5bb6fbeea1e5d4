package daemon

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"sojourn/http/logbook"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

const failure = "e301438c-0bd0-429c-ab0c-66126501069a"

// latestLogin returns the most recent login in the login history.
func (s *testServer) latestLogin() logbook.Login {
	s.t.Helper()
	a := s.do(http.MethodGet, "/global-config/sojourn/logins?limit=1", "", s.operatorHeader()...)
	var page struct{ Result []logbook.Login }
	if err := json.Unmarshal([]byte(a.text), &page); err != nil || len(page.Result) != 1 {
		s.t.Fatalf("%d %s: %v", a.status, a.text, err)
	}
	return page.Result[0]
}

// addUsernameThenNode adds a journey that asks for a username and then runs one node of the given type.
func (s *testServer) addUsernameThenNode(tree, kind, title, config, connections string) {
	s.t.Helper()
	s.putNode(usernameNodeID, "UsernameCollectorNode", "{}")
	s.putNode(extraNodeID, kind, config)
	s.putJourney(tree, `{"entryNodeId":"`+usernameNodeID+`","nodes":{
		"`+usernameNodeID+`":{"nodeType":"UsernameCollectorNode","displayName":"Name","connections":{"outcome":"`+extraNodeID+`"}},
		"`+extraNodeID+`":{"nodeType":"`+kind+`","displayName":"`+title+`","connections":{`+connections+`}}}}`)
}

// For each way in which a login can fail, the login history gives the operator the reason.
func TestWhyLoginsFail(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	const trueFalse = `"true":"` + success + `","false":"` + failure + `"`
	for name, tt := range map[string]struct {
		fail func(s *testServer) apiResponse
		why  string
	}{
		"wrong password": {func(s *testServer) apiResponse { return s.login("X-OpenAM-Password", "wrong") }, "wrong password"},
		"no password": {func(s *testServer) apiResponse {
			s.user(func(who *identity.Identity) { who.Hash = "" })
			return s.login()
		}, "the user has no password"},
		"unknown user, locked": {func(s *testServer) apiResponse {
			s.set(realm.DocumentAuthentication, `{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":1}}`)
			s.login("X-OpenAM-Username", "never")
			return s.login("X-OpenAM-Username", "never")
		}, "no such user"},
		"unknown user": {func(s *testServer) apiResponse { return s.login("X-OpenAM-Username", "nobody") }, "no such user"},
		"inactive account": {func(s *testServer) apiResponse {
			s.user(func(who *identity.Identity) { who.Status = identity.Inactive })
			return s.login()
		}, "the account is inactive"},
		"locked out": {func(s *testServer) apiResponse {
			s.user(func(*identity.Identity) {})
			s.set(realm.DocumentAuthentication, `{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":1}}`)
			s.login("X-OpenAM-Password", "wrong")
			return s.login("X-OpenAM-Password", "wrong")
		}, "the account is locked"},
		"no profile": {func(s *testServer) apiResponse {
			s.addUsernameOnlyJourney()
			return s.reply(s.begin("Believing"), "stranger")
		}, "the user has no profile"},
		"too many sessions": {func(s *testServer) apiResponse {
			s.set(realm.DocumentSession, `{"dynamic":{"quotaLimit":1},"quotas":{"iplanet-am-session-enable-session-constraint":"ON",`+
				`"behaviourWhenQuotaExhausted":"org.forgerock.openam.session.service.DenyAccessAction"}}`)
			s.login()
			return s.login()
		}, "the user has reached the session limit"},
		"a script that throws": {func(s *testServer) apiResponse {
			const id = "5e771265-0000-4000-8000-000000000031"
			text := base64.StdEncoding.EncodeToString([]byte("var a = 1;\nthrow new Error('out of order');"))
			if a := s.do(http.MethodPut, alphaPath+"/scripts/"+id, `{"name":"Risk","language":"JAVASCRIPT","context":"AUTHENTICATION_TREE_DECISION_NODE","script":"`+text+`"}`,
				append(s.operatorHeader(), "Accept-API-Version", "protocol=2.0,resource=1.1")...); a.status/100 != 2 {
				s.t.Fatalf("%d %s", a.status, a.text)
			}
			s.addUsernameThenNode("Scripted", "ScriptedDecisionNode", "Risk", `{"script":"`+id+`","outcomes":["true","false"],"inputs":["*"],"outputs":["*"]}`, trueFalse)
			return s.reply(s.begin("Scripted"), "demo")
		}, `script "Risk", line 2: Error: out of order`},
		"a refused message": {func(s *testServer) apiResponse {
			s.addUsernameThenNode("Asking", "MessageNode", "Accept the rules", `{"message":{"en":"Agreed?"},"messageYes":{"en":"Yes"},"messageNo":{"en":"No"}}`, trueFalse)
			return s.reply(s.reply(s.begin("Asking"), "demo"), "1")
		}, `Accept the rules had the outcome "false"`},
		"nobody identified": {func(s *testServer) apiResponse {
			s.putNode(extraNodeID, "MessageNode", `{"message":{"en":"Hello"}}`)
			s.putJourney("Blind", `{"entryNodeId":"`+extraNodeID+`","nodes":{"`+extraNodeID+`":{"nodeType":"MessageNode","displayName":"Hello","connections":{`+trueFalse+`}}}}`)
			return s.reply(s.begin("Blind"), "0")
		}, "the journey reached Success without identifying a user"},
		"no such journey": {func(s *testServer) apiResponse { return s.begin("Nope") }, `/alpha has no journey "Nope"`},
		"a journey switched off": {func(s *testServer) apiResponse {
			s.putNode(usernameNodeID, "UsernameCollectorNode", "{}")
			s.putJourney("Off", strings.Replace(usernameOnlyTree, "{", `{"enabled":false,`, 1))
			return s.begin("Off")
		}, `journey "Off" is disabled`},
		"a link used twice": {func(s *testServer) apiResponse {
			link, _ := s.suspend()
			s.resume(link)
			return s.resume(link)
		}, "the link was already used, has expired, or was opened in another browser"},
		"a form behind a proxy that changes the name": {func(s *testServer) apiResponse {
			r, err := http.NewRequestWithContext(s.context(), http.MethodPost, s.base+"/XUI/", http.NoBody)
			if err != nil {
				s.t.Fatal(err)
			}
			r.Header.Set("Origin", "http://login.example.com")
			return s.send(r)
		}, "Host header"},
		"an answer that does not fit": {func(s *testServer) apiResponse {
			a := s.begin("")
			return s.do(http.MethodPost, alphaPath+"/authenticate", `{"authId":"`+a.field(s.t, "authId")+`","callbacks":[]}`)
		}, "callback"},
	} {
		t.Run(name, func(t *testing.T) {
			at := &testServer{s.member, t, s.emails}
			a := tt.fail(at)
			if a.status < 400 {
				t.Fatalf("the login did not fail: %d %s", a.status, a.text)
			}
			l := at.latestLogin()
			if !strings.Contains(l.Reason, tt.why) || l.Outcome != logbook.Failed && l.Outcome != logbook.Refused {
				t.Errorf("%s, %q; want %q", l.Outcome, l.Reason, tt.why)
			}
			if request := a.header.Get("X-ForgeRock-TransactionId"); request != "" && l.Steps[len(l.Steps)-1].Request != request {
				t.Errorf("the login history has the request ID %q, but the response had %q", l.Steps[len(l.Steps)-1].Request, request)
			}
		})
	}
}

// Every member lists the logins of all members. Each login has its request ID, even if the step was forwarded to
// another member.
func TestLoginsOfAllMembers(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts three members on real sockets")
	t.Parallel()
	sites := startThreeServers(t)
	first := sites[0].begin("")
	for i, s := range sites { // the login's leader runs a step, and the other members forward it
		a := s.reply(s.begin(""), s.demo.User, "wrong")
		if a.status != http.StatusUnauthorized {
			t.Fatalf("member %d: %d %s", i, a.status, a.text)
		}
	}
	if a := sites[1].reply(first, sites[0].demo.User, "worse"); a.status != http.StatusUnauthorized {
		t.Fatalf("%d %s", a.status, a.text)
	}
	for i, s := range sites {
		a := s.do(http.MethodGet, "/global-config/sojourn/logins?failed=true", "", s.operatorHeader()...)
		var page struct{ Result []logbook.Login }
		if err := json.Unmarshal([]byte(a.text), &page); err != nil || len(page.Result) != 4 {
			t.Fatalf("member %d returned %d %s, %v; want 4 logins", i, a.status, a.text, err)
		}
		for _, l := range page.Result {
			if l.Reason != "wrong password" || l.Steps[0].Request == "" || l.Steps[0].Client == "" {
				t.Errorf("member %d: %+v", i, l)
			}
		}
	}
}

// A user with a role in a realm sees the logins of that realm and its sub-realms. The top-level realm sees all
// logins.
func TestLoginsOfARealm(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.login("X-OpenAM-Password", "wrong")
	s.do(http.MethodPost, "/authenticate", "", "X-OpenAM-Username", "nobody", "X-OpenAM-Password", "wrong") // at the top level
	s.user(func(who *identity.Identity) { who.RealmAdmin = true })
	token := s.login().field(t, "tokenId")
	ask := func(path string, headers ...string) (all []logbook.Count) {
		t.Helper()
		a := s.do(http.MethodGet, path, "", headers...)
		page := struct{ Result *[]logbook.Count }{&all}
		if err := json.Unmarshal([]byte(a.text), &page); err != nil || a.status != http.StatusOK {
			t.Fatalf("%s: %d %s, %v", path, a.status, a.text, err)
		}
		return all
	}
	alpha, top := logbook.Count{Realm: "/alpha", Name: "Login", Succeeded: 1, Failed: 1}, logbook.Count{Realm: "/", Name: "Login", Failed: 1}
	if got := ask(alphaPath+"/realm-config/sojourn/logins?count=journey", "iPlanetDirectoryPro", token); !slices.Equal(got, []logbook.Count{alpha}) {
		t.Errorf("the realm's administrator got %+v", got)
	}
	if got := ask("/global-config/sojourn/logins?count=journey", s.operatorHeader()...); !slices.Equal(got, []logbook.Count{alpha, top}) {
		t.Errorf("the operator got %+v", got)
	}
	for path, want := range map[string]int{
		"/global-config/sojourn/logins": http.StatusForbidden, "/global-config/sojourn/figures": http.StatusForbidden, "/realm-config/sojourn/logins": http.StatusForbidden,
		alphaPath + "/realm-config/sojourn/figures": http.StatusOK, alphaPath + "/realm-config/sojourn/logins?count=weather": http.StatusBadRequest,
	} {
		if a := s.do(http.MethodGet, path, "", "iPlanetDirectoryPro", token); a.status != want {
			t.Errorf("%s: %d %s", path, a.status, a.text)
		}
	}
	var f logbook.Figures
	if err := json.Unmarshal([]byte(s.do(http.MethodGet, alphaPath+"/realm-config/sojourn/figures", "", "iPlanetDirectoryPro", token).text), &f); err != nil || !slices.Equal(f.Journeys, []logbook.Count{alpha}) || f.Reasons["wrong password"] != 1 {
		t.Errorf("figures %+v, %v", f, err)
	}
}

func TestNewRealmHasNoLoginsOfItsPredecessor(t *testing.T) {
	t.Parallel()
	const realms, shop = "/global-config/realms", "/realms/root/realms/shop"
	s := newTestServer(t)
	for _, user := range []string{"former", "next"} {
		s.do(http.MethodDelete, realms+"/L3Nob3A", "", s.operatorHeader()...)
		s.requireOK(s.do(http.MethodPost, realms+"?_action=create", `{"name":"shop","parentPath":"/"}`, s.operatorHeader()...))
		s.do(http.MethodPost, shop+"/authenticate", "", "X-OpenAM-Username", user, "X-OpenAM-Password", "wrong")
	}
	for path, wantsFormer := range map[string]bool{
		shop + "/realm-config/sojourn/logins": false,
		"/realm-config/sojourn/logins":        true,
	} {
		got := s.requireOK(s.do(http.MethodGet, path, "", s.operatorHeader()...)).text
		if !strings.Contains(got, `"next"`) || strings.Contains(got, `"former"`) != wantsFormer {
			t.Errorf("%s: %s; want the former realm's user: %t", path, got, wantsFormer)
		}
	}
}
