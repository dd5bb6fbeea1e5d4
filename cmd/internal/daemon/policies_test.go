package daemon

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
	"sojourn/internal/users/ldap/ldaptest"
)

const (
	policySite    = "https://wiki.example.com"
	inStaff       = `"subject":{"type":"Identity","subjectValues":["id=staff,ou=group,o=alpha,ou=services,dc=am"]}`
	notInStaff    = `"subject":{"type":"AND","subjects":[{"type":"AuthenticatedUsers"},{"type":"NOT",` + inStaff + `}]}`
	stockSetQuery = "&policySet=iPlanetAMWebAgentService"
)

// newPolicyServer returns a member with the user kim, and her session.
func newPolicyServer(t *testing.T) (s *testServer, token string) {
	t.Helper()
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s = newTestServer(t)
	s.addUser("kim", firstPassword)
	return s, s.tokenOf("", "kim", firstPassword)
}

// putPolicy stores a policy that allows GET and HEAD below a path to all users, unless fields says otherwise.
func (s *testServer) putPolicy(name, path, fields string) apiResponse {
	s.t.Helper()
	const body = `{"active":true,"resources":["%[1]s*","%[1]s*?*"],"actionValues":{"GET":true,"HEAD":true},"subject":{"type":"AuthenticatedUsers"},%s}`
	return s.requireOK(s.asOperator(http.MethodPut, alphaPath+"/policies/"+name, fmt.Sprintf(body, policySite+path, fields)))
}

func (s *testServer) evaluate(token, path, transaction string) apiResponse {
	const body = `{"resources":[%q],"subject":{"ssoToken":%q},"environment":{"TxId":[%q]}}`
	return s.asOperator(http.MethodPost, alphaPath+"/policies?_action=evaluate", fmt.Sprintf(body, policySite+path, token, transaction))
}

// forward asks forward auth about a request such as "GET /x". query follows the realm in the proxy's URL.
func (s *testServer) forward(token, query, request string, headers ...string) apiResponse {
	method, target, _ := strings.Cut(request, " ")
	return s.getPath("/forward-auth?realm=/alpha"+query, append([]string{
		"Cookie", "iPlanetDirectoryPro=" + token, "X-Forwarded-Proto", "https", "X-Forwarded-Host", "wiki.example.com", "X-Forwarded-Method", method, "X-Forwarded-Uri", target,
	}, headers...)...)
}

// wantForward checks the status of a forward auth response, and that its login URL contains the text.
func (s *testServer) wantForward(a apiResponse, status int, text string) {
	s.t.Helper()
	if location, _ := url.QueryUnescape(a.header.Get("Location")); a.status != status || !strings.Contains(location, text) {
		s.t.Errorf("got %d to %s, want %d with %q", a.status, location, status, text)
	}
}

func (s *testServer) checkAccess(query string) apiResponse {
	return s.asOperator(http.MethodGet, alphaPath+"/users/kim/access?application="+policySite+query, "")
}

func TestPathRules(t *testing.T) {
	s, token := newPolicyServer(t)
	const app = "&application=wiki"
	put := func(more string) apiResponse {
		return s.asOperator(http.MethodPut, alphaPath+"/realm-config/forwardAuthApps/wiki", `{"url":"`+policySite+`",`+more+`}`)
	}
	for _, rule := range []string{`{"path":"/a"}`, `{"path":"a","deny":true}`, `{"path":"/a","deny":true,"method":["GET"]}`, `{"path":"/a","deny":true,"methods":["get"]}`} {
		s.expect(put(`"rules":[`+rule+`]`), http.StatusBadRequest)
	}
	const rules = `"rules":[{"path":"/admin/keys","requireMfa":true},{"path":"/admin/*","allowedGroups":["staff"]},{"path":"/old","methods":["GET","DELETE"],"deny":true}]`
	s.requireOK(put(rules))
	for request, status := range map[string]int{
		"GET /": 200, "GET /admin": 403, "GET /admin/keys": 403, "HEAD /old": 403, "POST /old": 200, "delete /old": 403, "PURGE /old": 403,
		"POST /old?_method=delete": 403, "GET /a;b": 403, "GET ": 403, " /": 403,
	} {
		if a := s.forward(token, app, request); a.status != status {
			t.Errorf("%s: got %d, want %d", request, a.status, status)
		}
	}
	s.wantForward(s.forward(token, app, "POST /old", "X_HTTP_Method_Override", "DELETE"), http.StatusForbidden, "")
	s.wantForward(s.forward(token, app, "GET /", "X-Rewrite-URL", "/admin"), http.StatusForbidden, "")
	s.expect(s.checkAccess("/admin/keys"), http.StatusOK, `"allowed":false`, "the rule for /admin/*")
	if timeline := s.readTimeline(alphaPath, "kim"); !slices.Contains(timeline, "refusal wiki.example.com the rule for GET, DELETE /old refuses everybody") {
		t.Errorf("the timeline is %q", timeline)
	}

	s.requireOK(put(rules + `,"allowAmbiguousPaths":true`))
	s.wantForward(s.forward(token, app, "GET /a;b"), http.StatusOK, "")
	s.wantForward(s.forward(token, app, "GET /admin;b"), http.StatusForbidden, "")

	s.requireOK(s.asOperator(http.MethodPut, alphaPath+"/groups/staff", `{"uniquemember":["kim"]}`))
	s.requireOK(s.asOperator(http.MethodPost, alphaPath+"/groups/staff?_action=rename", `{"name":"team"}`))
	s.wantForward(s.forward(token, app, "GET /admin"), http.StatusOK, "")
	s.wantForward(s.forward(token, app, "GET /admin/keys/1"), http.StatusUnauthorized, "requireMfa=true")
	s.expect(s.checkAccess("/admin/keys"), http.StatusOK, `"allowed":true`, "requires a second factor")
}

func TestForwardAuthWithAPolicySet(t *testing.T) {
	s, token := newPolicyServer(t)
	s.addPasswordJourney("Strong")
	s.set("sojourn", `{"forwardAuth":{"headers":["tier|Remote-Tier"]}}`)
	s.putPolicy("all", "/", `"resourceAttributes":[{"type":"Static","propertyName":"tier","propertyValues":["gold"]}]`)
	s.putPolicy("archive", "/archive", `"actionValues":{"GET":false}`)
	s.putPolicy("pay", "/pay", `"condition":{"type":"AuthenticateToService","authenticateToService":"Strong"}`)
	s.putPolicy("high", "/high", `"condition":{"type":"AuthLevel","authLevel":99}`)
	s.putPolicy("abroad", "/office", `"actionValues":{"GET":false},"condition":{"type":"NOT","condition":{"type":"IPv4","startIp":"127.0.0.1"}}`)
	s.putPolicy("fresh", "/fresh", `"condition":{"type":"Session","maxSessionTime":0,"terminateSession":true}`)

	if a := s.forward(token, stockSetQuery, "GET /x?y"); a.status != http.StatusOK || a.header.Get("Remote-Tier") != "gold" {
		t.Errorf("got %d %v", a.status, a.header)
	}
	s.wantForward(s.forward(token, stockSetQuery, "GET /office"), http.StatusOK, "")
	s.wantForward(s.forward(token, stockSetQuery, "POST /x"), http.StatusForbidden, "")
	s.wantForward(s.forward(token, stockSetQuery, "HEAD /archive"), http.StatusForbidden, "")
	s.wantForward(s.forward(token, stockSetQuery, "GET /high"), http.StatusForbidden, "")
	s.wantForward(s.forward(token, stockSetQuery, "GET /pay"), http.StatusUnauthorized, "<Value>/alpha:Strong</Value>")
	s.wantForward(s.forward(token, "&policySet=missing", "GET /x"), http.StatusForbidden, "")
	for original, status := range map[string]int{"GET /x": http.StatusOK, " /x": http.StatusForbidden, "GET ?/archive": http.StatusForbidden} { // the last has "?" in its Host header
		method, rest, _ := strings.Cut(original, " ")
		s.wantForward(s.getPath("/forward-auth/nginx?realm=/alpha"+stockSetQuery, "iPlanetDirectoryPro", token, "X-Original-Method", method, "X-Original-URL", policySite+rest), status, "")
	}
	s.expect(s.checkAccess("/pay"+stockSetQuery), http.StatusOK, `"allowed":true`, "requires the journey /alpha:Strong", `\"pay\" allows GET`)
	s.expect(s.checkAccess("/archive"+stockSetQuery), http.StatusOK, `"allowed":false`, `\"archive\" denies GET`)

	s.requireOK(s.asOperator(http.MethodPut, alphaPath+"/realm-config/forwardAuthApps/other", `{"url":"https://other.example.com","policySet":"iPlanetAMWebAgentService"}`))
	s.wantForward(s.forward(token, "&application=other", "GET /x"), http.StatusForbidden, "") // the Host header names the wiki

	s.expect(s.evaluate(s.tokenOf("", "kim", firstPassword), "/fresh", ""), http.StatusOK, `"actions":{}`, `"SessionConditionAdvice":["deny"`)
	s.wantForward(s.forward(token, stockSetQuery, "GET /fresh"), http.StatusForbidden, "") // no login is recent enough
	if s.valid(token) {
		t.Error("terminateSession has left the session valid")
	}
}

func TestPolicyDecisionsWriteNothing(t *testing.T) {
	s, token := newPolicyServer(t)
	s.putPolicy("all", "/", notInStaff)
	const requests = 200
	before := s.store.Applied()
	for range requests {
		s.wantForward(s.forward(token, stockSetQuery, "GET /x"), http.StatusOK, "")
		s.wantForward(s.forward(token, stockSetQuery, "PUT /x"), http.StatusForbidden, "")
		s.expect(s.evaluate(token, "/x", ""), http.StatusOK, `"GET":true`)
	}
	if written := s.store.Applied() - before; written > requests/10 { // the member's own tasks write a few entries
		t.Errorf("%d rounds have written %d log entries", requests, written)
	}
}

func TestStoredPolicies(t *testing.T) {
	s, token := newPolicyServer(t)
	s.expect(s.asOperator(http.MethodGet, alphaPath+"/resourcetypes?_queryFilter="+url.QueryEscape(`name eq "URL" AND name eq "^(?!Delegation Service$).*"`), ""), http.StatusOK, `"resultCount":1`)
	first := s.putPolicy("others", "/", notInStaff)
	if again := s.putPolicy("others", "/", notInStaff+`,"lastModifiedBy":"someone"`); again.field(t, "lastModifiedDate") != first.field(t, "lastModifiedDate") || again.field(t, "lastModifiedBy") != "operator" {
		t.Errorf("the same policy changes from %s to %s", first.text, again.text)
	}
	s.expect(s.evaluate(token, "/x", ""), http.StatusOK, `"GET":true`)
	s.requireOK(s.asOperator(http.MethodPut, alphaPath+"/groups/staff", `{"uniquemember":["kim"]}`))
	s.requireOK(s.asOperator(http.MethodPost, alphaPath+"/groups/staff?_action=rename", `{"name":"a+b"}`))
	s.expect(s.evaluate(token, "/x", ""), http.StatusOK, `"actions":{}`)
	s.expect(s.asOperator(http.MethodGet, alphaPath+"/policies/others", ""), http.StatusOK, `["id=a\\+b,ou=group,o=alpha,ou=services,dc=am"]`)
}

func TestPoliciesFollowTheirUsersAndGroups(t *testing.T) {
	s, _ := newPolicyServer(t)
	const lee = `{"type":"Identity","subjectValues":["id=lee,ou=user,o=alpha,ou=services,dc=am"]}`
	s.addUser("lee", firstPassword)
	s.requireOK(s.asOperator(http.MethodPut, alphaPath+"/groups/staff", `{"uniquemember":["kim"]}`))
	s.putPolicy("open", "/open", `"description":"for all"`)
	s.putPolicy("user", "/user", `"subject":`+lee)
	s.putPolicy("denied", "/open/denied", `"actionValues":{"GET":false},"subject":`+lee)
	s.putPolicy("exempt", "/open/exempt", `"actionValues":{"GET":false},"subject":{"type":"NOT","subject":`+lee+`}`)
	s.putPolicy("group", "/group", inStaff)
	s.putPolicy("outsiders", "/outsiders", notInStaff)
	wantAllowed := func(name, want string) {
		t.Helper()
		token := s.tokenOf("", name, firstPassword)
		allowed := slices.DeleteFunc([]string{"/user", "/open/denied", "/open/exempt", "/group", "/outsiders"}, func(path string) bool {
			return s.forward(token, stockSetQuery, "GET "+path).status != http.StatusOK
		})
		if got := strings.Join(allowed, " "); got != want {
			t.Errorf("%s may open %q, want %q", name, got, want)
		}
	}
	s.requireOK(s.asOperator(http.MethodPost, alphaPath+"/users/lee?_action=rename", `{"username":"leo"}`))
	wantAllowed("leo", "/user /open/exempt /outsiders")
	s.addUser("lee", firstPassword)
	wantAllowed("lee", "/open/denied /outsiders")

	s.requireOK(s.asOperator(http.MethodDelete, alphaPath+"/users/leo", ""))
	s.addUser("leo", firstPassword)
	wantAllowed("leo", "/outsiders")

	wantAllowed("kim", "/open/denied /group")
	s.requireOK(s.asOperator(http.MethodDelete, alphaPath+"/groups/staff", ""))
	s.requireOK(s.asOperator(http.MethodPut, alphaPath+"/groups/staff", `{"uniquemember":["kim"]}`))
	wantAllowed("kim", "/open/denied")
}

func TestPoliciesDuringADirectoryOutage(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts a whole member")
	t.Parallel()
	var directory *ldaptest.Server
	s := newTestServer(t, func(c *config.Config) { directory = startDirectory(t, c) })
	directory.Add(t, staffEntry("kim"))
	token := s.tokenOf("", "kim", firstPassword)
	s.putPolicy("others", "/", notInStaff)
	directory.SetDown(true)
	s.expect(s.evaluate(token, "/x", ""), http.StatusServiceUnavailable)
	s.wantForward(s.forward(token, stockSetQuery, "GET /x"), http.StatusServiceUnavailable, "")
}

func TestPolicyTransactions(t *testing.T) {
	s, token := newPolicyServer(t)
	s.addPasswordJourney("Approve")
	s.putPolicy("pay", "/pay", `"condition":{"type":"Transaction","authenticationStrategy":"AuthenticateToTreeConditionAdvice","strategySpecifier":"Approve"}`)
	start := func() string {
		var decisions []struct{ Advices map[string][]string }
		if a := s.evaluate(token, "/pay/1", ""); json.Unmarshal([]byte(a.text), &decisions) != nil || len(decisions[0].Advices) != 1 {
			t.Fatalf("got %d %s", a.status, a.text)
		}
		return decisions[0].Advices["TransactionConditionAdvice"][0]
	}
	approve := func(id string) apiResponse {
		return s.do(http.MethodPost, alphaPath+"/authenticate?authIndexType=transaction&authIndexValue="+id, "",
			"Cookie", "iPlanetDirectoryPro="+token, "X-OpenAM-Username", "kim", "X-OpenAM-Password", firstPassword)
	}
	id := start()
	s.expect(approve(id), http.StatusOK, "tokenId")
	s.expect(s.evaluate(token, "/pay/2", id), http.StatusOK, `"actions":{}`)
	s.expect(s.evaluate(s.tokenOf("", "kim", firstPassword), "/pay/1", id), http.StatusOK, `"actions":{}`)
	s.wantForward(s.forward(token, stockSetQuery, "GET /pay/1"), http.StatusForbidden, "")

	responses := make([]string, 16)
	var together sync.WaitGroup
	for i := range responses {
		together.Go(func() { responses[i] = s.evaluate(token, "/pay/1", id).text })
	}
	together.Wait()
	if all := strings.Join(responses, "\n"); strings.Count(all, `"GET":true`) != 1 || strings.Count(all, `"ttl":0`) != len(responses) {
		t.Errorf("one approval gives:\n%s", all)
	}

	id = start()
	s.expect(s.asOperator(http.MethodPost, alphaPath+"/authenticate/backchannel/info", `{"transaction":"`+id+`"}`), http.StatusOK, "CREATED")
	for range 400 { // enough to fill each of the session's lists
		start()
	}
	if a := approve(id); a.status == http.StatusOK {
		t.Errorf("a session has any number of open transactions: %s", a.text)
	}
}
