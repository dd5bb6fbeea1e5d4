package daemon

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/actors/journey"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// installEcho stores the journey "Echo" in the realm at path. At every step its script sends
// back all headers, cookies and parameters that it can read.
func (s *testServer) installEcho(path string) {
	s.t.Helper()
	const id = "5e771265-0000-4000-8000-000000000031"
	source := base64.StdEncoding.EncodeToString([]byte(
		`callbacksBuilder.textOutputCallback(0, "seen: " + requestHeaders.toString() + requestParameters.toString() + JSON.stringify(requestCookies))`))
	trees := path + "/realm-config/authentication/authenticationtrees/"
	for _, put := range [][3]string{
		{path + "/scripts/" + id, "1.1", `{"name":"Echo","language":"JAVASCRIPT","context":"SCRIPTED_DECISION_NODE","evaluatorVersion":"2.0","script":"` + source + `"}`},
		{trees + "nodes/ScriptedDecisionNode/" + id, "1.0", `{"script":"` + id + `","outcomes":["true"]}`},
		{trees + "trees/Echo", "1.0", `{"entryNodeId":"` + id + `","nodes":{"` + id + `":{"nodeType":"ScriptedDecisionNode","displayName":"Echo","connections":{"true":"` + failure + `"}}}}`},
	} {
		if a := s.do(http.MethodPut, put[0], put[2], append(s.operatorHeader(), "Accept-API-Version", "protocol=1.0,resource="+put[1])...); a.status != http.StatusCreated {
			s.t.Fatalf("%s: %d %s", put[0], a.status, a.text)
		}
	}
}

// runEcho returns what the script of "Echo" in a realm reads at the first step, at a later
// step, and on the login page.
func (s *testServer) runEcho(in realm.Name, query string, headers ...string) map[string]string {
	s.t.Helper()
	query = "?realm=" + string(in) + "&authIndexType=service&authIndexValue=Echo" + query
	headers = append(headers, "X-Ordinary", "ordinary-header")
	plain := s.do(http.MethodPost, "/authenticate?realm="+string(in)+"&authIndexType=service&authIndexValue=Echo", "")
	all := map[string]string{
		"first step": s.do(http.MethodPost, "/authenticate"+query, "", headers...).text,
		"later step": s.do(http.MethodPost, "/authenticate"+query, plain.text, headers...).text,
		"login page": s.getPath("/XUI/"+query, headers...).text,
	}
	for way, text := range all {
		if !strings.Contains(text, "ordinary-header") {
			s.t.Fatalf("%s: the script did not read an ordinary header: %s", way, text)
		}
	}
	return all
}

// rememberMeCookie returns the value of a remember-me cookie of the demo user.
func (s *testServer) rememberMeCookie() string {
	s.t.Helper()
	s.putNode(usernameNodeID, "UsernameCollectorNode", "{}")
	s.putNode(extraNodeID, "SetPersistentCookieNode", "{}")
	s.putJourney("Remember", `{"entryNodeId":"`+usernameNodeID+`","nodes":{
		"`+usernameNodeID+`":{"nodeType":"UsernameCollectorNode","displayName":"Name","connections":{"outcome":"`+extraNodeID+`"}},
		"`+extraNodeID+`":{"nodeType":"SetPersistentCookieNode","displayName":"Cookie","connections":{"outcome":"`+success+`"}}}}`)
	cookie, err := http.ParseSetCookie(s.reply(s.begin("Remember"), s.demo.User).cookie("session-jwt="))
	if err != nil {
		s.t.Fatal(err)
	}
	return cookie.Value
}

// The scripts of a realm read its own credentials and never those of another realm, wherever
// the request carries them.
func TestScriptsSeeOnlyCredentialsOfTheirRealm(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries every kind of credential")
	t.Parallel()
	s := newTestServer(t)
	s.installEcho("/realms/root")
	s.installEcho(alphaPath)
	s.configureProvider(`{` + skipConsentSetting + `}`)
	oauth := s.tokens()
	credentials := map[string]string{
		"session":            s.token(),
		"remember-me cookie": s.rememberMeCookie(),
		"access token":       oauth.field(t, "access_token"),
		"refresh token":      oauth.field(t, "refresh_token"),
		"operator token":     strings.TrimPrefix(s.operatorHeader()[1], "Bearer "),
	}
	s.set(realm.DocumentAuthentication, `{"general":{"statelessSessionsEnabled":true}}`)
	credentials["client-side session"] = s.token()

	for kind, token := range credentials {
		escaped := url.QueryEscape(token)
		// The marker survives all escaping, and is secret in every kind of token.
		marker := token[len(token)-24:]
		if kind == "session" {
			marker = token[:24]
		}
		for place, tc := range map[string]struct {
			query   string
			headers []string
			session bool // only a session is passed on from here
		}{
			"session cookie":        {headers: []string{"Cookie", "a=b; iPlanetDirectoryPro=" + token}, session: true},
			"second session cookie": {headers: []string{"Cookie", `iPlanetDirectoryPro=old; IPLANETDIRECTORYPRO="` + escaped + `"`}, session: true},
			"session header":        {headers: []string{"iPlanetDirectoryPro", token}, session: true},
			"other cookie":          {headers: []string{"Cookie", "a=b, former =" + escaped}},
			"cookie without a name": {headers: []string{"Cookie", token}},
			"Authorization":         {headers: []string{"Authorization", "bearer " + token}},
			"header of a proxy":     {headers: []string{"X-Forwarded-Cookie", "a=b; c=" + token + "; d=e"}},
			"Referer":               {headers: []string{"Referer", "https://login.example.com/am/XUI/?goto=" + url.QueryEscape("/app?%zz&t="+escaped)}},
			"parameter":             {query: "&t=1&t=" + escaped},
			"name of a parameter":   {query: "&" + escaped},
			"goto":                  {query: "&goto=" + url.QueryEscape("/app?t="+escaped)},
		} {
			for way, text := range s.runEcho(realm.Root, tc.query, tc.headers...) {
				if strings.Contains(scriptOutput(text), marker) {
					t.Errorf("%s in %s, %s: a script of another realm reads it", kind, place, way)
				}
			}
			want := kind != "operator token" && (!tc.session || strings.HasSuffix(kind, "session"))
			if got := strings.Contains(s.runEcho(alphaRealm, tc.query, tc.headers...)["first step"], marker); got != want {
				t.Errorf("%s in %s: a script of its own realm reads it: %t, want %t", kind, place, got, want)
			}
		}
	}
}

// scriptOutput cuts the message of the script out of a response, whose links repeat the query.
func scriptOutput(response string) string {
	_, output, _ := strings.Cut(response, "seen: ")
	output, _, _ = strings.Cut(output, "</div>")
	return output
}

// Scripts cannot read what continues another login, but do read tokens of other servers.
func TestScriptsSeeNoOtherLogins(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.installEcho(alphaPath)
	const otherAM = "Zk3Zk3Zk3Zk3Zk3Zk3Zk3Zk3Zk3.*AAJTSQACMDIAAlNLABxBQUFBQUFBQUFBQUFBQUFBQUFB*"
	for way, text := range s.runEcho(alphaRealm, "",
		"Cookie", "reentry-abc=hidden; "+journey.SuspendedID("x").CookieName()+"=hidden; legacy="+otherAM,
		"Referer", "https://login.example.com/am/XUI/?realm=/&suspendedId=hidden",
	) {
		if text = scriptOutput(text); strings.Contains(text, "hidden") || !strings.Contains(text, otherAM) || !strings.Contains(text, "login.example.com/am/XUI/") {
			t.Errorf("%s: %s", way, text)
		}
	}
}

// A claims script cannot read the operator token in a header that a proxy has added.
func TestClaimsScriptsSeeNoForeignCredentials(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	const id = "5e771265-0000-4000-8000-000000000032"
	s := newTestServer(t)
	source := base64.StdEncoding.EncodeToString([]byte(`claims.seen = JSON.stringify(requestProperties); ({values: claims})`))
	if a := s.do(http.MethodPut, alphaPath+"/scripts/"+id, `{"name":"Echo","language":"JAVASCRIPT","context":"OIDC_CLAIMS","evaluatorVersion":"2.0","script":"`+source+`"}`,
		append(s.operatorHeader(), "Accept-API-Version", "protocol=2.0,resource=1.1")...); a.status != http.StatusCreated {
		t.Fatalf("%d %s", a.status, a.text)
	}
	s.configureProvider(`{` + skipConsentSetting + `,"pluginsConfig":{"oidcClaimsScript":"` + id + `"}}`)
	operator := strings.TrimPrefix(s.operatorHeader()[1], "Bearer ")
	a := s.getPath("/oauth2/alpha/userinfo?t="+operator, "Authorization", "Bearer "+s.tokens().field(t, "access_token"),
		"X-Original-Authorization", "Bearer "+operator, "X-Ordinary", "ordinary-header")
	if !strings.Contains(a.text, "ordinary-header") || strings.Contains(a.text, operator) {
		t.Errorf("%d %s", a.status, a.text)
	}
}
