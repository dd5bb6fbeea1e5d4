package daemon

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

func TestBackchannel(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	m := start(t, testConfig(t, nil), nil)
	t.Run("access token", func(t *testing.T) { testBackchannelToken(t, &testServer{member: m, t: t}) })
	t.Run("nodes", func(t *testing.T) { testBackchannelNodes(t, &testServer{member: m, t: t}) })
}

func testBackchannelToken(t *testing.T, s *testServer) {
	const scope = "back_channel_authentication"
	initialize := func(realmPath, token string) int {
		return s.do(http.MethodPost, realmPath+"/authenticate/backchannel/initialize", `{"type":"service","value":"Login"}`, "Authorization", "Bearer "+token).status
	}
	s.set(realm.DocumentProvider, `{"consent":{"clientsCanSkipConsent":true}}`)
	s.do(http.MethodPut, alphaPath+"/realm-config/agents/OAuth2Client/app",
		`{"coreOAuth2ClientConfig":{"userpassword":"`+appSecret+`","redirectionUris":["`+appRedirectURI+`"],"scopes":["other","`+scope+`"]},`+
			`"advancedOAuth2ClientConfig":{"isConsentImplied":true,"grantTypes":["authorization_code","client_credentials"]}}`, s.operatorHeader()...)
	serviceToken := func(scope string) string {
		return s.exchange(url.Values{"grant_type": {"client_credentials"}, "scope": {scope}}).field(t, "access_token")
	}
	for name, tc := range map[string]struct {
		realmPath, token string
		want             int
	}{
		"the client's own token": {alphaPath, serviceToken(scope), http.StatusOK},
		"another scope":          {alphaPath, serviceToken("other"), http.StatusForbidden},
		"a user's token":         {alphaPath, s.tokens("scope", scope).field(t, "access_token"), http.StatusForbidden},
		"another realm":          {"/realms/root", serviceToken(scope), http.StatusUnauthorized},
		"not a token":            {alphaPath, "text", http.StatusUnauthorized},
	} {
		if got := initialize(tc.realmPath, tc.token); got != tc.want {
			t.Errorf("%s: status %d, want %d", name, got, tc.want)
		}
	}
}

// defineGraph stores a journey. Each node is its type, its configuration, and its connections as
// "outcome=target" words, where a target is a node's index, "success" or "failure".
func (s *testServer) defineGraph(name string, idPrefix int, nodes ...[3]string) {
	s.t.Helper()
	id := func(target string) string {
		if terminal := map[string]string{"success": success, "failure": failure}[target]; terminal != "" {
			return terminal
		}
		return fmt.Sprintf("%08d-0000-4000-8000-%012s", idPrefix, target)
	}
	var entries []string
	for i, n := range nodes {
		var connections []string
		for connection := range strings.FieldsSeq(n[2]) {
			outcome, target, _ := strings.Cut(connection, "=")
			connections = append(connections, fmt.Sprintf("%q:%q", outcome, id(target)))
		}
		s.putNode(id(fmt.Sprint(i)), n[0], n[1])
		entries = append(entries, fmt.Sprintf(`%q:{"nodeType":%q,"connections":{%s}}`, id(fmt.Sprint(i)), n[0], strings.Join(connections, ",")))
	}
	s.putJourney(name, `{"entryNodeId":"`+id("0")+`","nodes":{`+strings.Join(entries, ",")+`}}`)
}

func testBackchannelNodes(t *testing.T, s *testServer) {
	s.addUser("ann", firstPassword)
	s.addUser("bob", secondPassword)
	script := func(number int, source string) string {
		id := fmt.Sprintf("00000003-0000-4000-8000-%012d", number)
		encoded := base64.StdEncoding.EncodeToString([]byte(source))
		s.do(http.MethodPut, alphaPath+"/scripts/"+id, `{"name":"`+id+`","language":"JAVASCRIPT","context":"AUTHENTICATION_TREE_DECISION_NODE","script":"`+encoded+`"}`, s.operatorHeader()...)
		return `{"script":"` + id + `","outcomes":["done"]}`
	}
	prepare := script(1, `nodeState.putShared("data", {progress: {step: "opened"}}); outcome = "done";`)
	show := script(2, `
		var fr = org.forgerock.openam.auth.node.api, text = "id:" + sharedState.get("backchannel-transaction") + ": " + sharedState.get("backchannel-updates");
		action = (callbacks.isEmpty() ? fr.Action.send(new javax.security.auth.callback.TextOutputCallback(0, text)) : fr.Action.goTo("done")).build();`)
	s.defineGraph("Approve", 1,
		[3]string{"BackchannelNotificationNode", `{"dataKey":"progress"}`, "success=1 error=failure"},
		[3]string{"UsernameCollectorNode", `{}`, "outcome=2"},
		[3]string{"PasswordCollectorNode", `{}`, "outcome=3"},
		[3]string{"DataStoreDecisionNode", `{}`, "true=success false=failure"})
	s.defineGraph("Desk", 2,
		[3]string{"UsernameCollectorNode", `{}`, "outcome=1"},
		[3]string{"ScriptedDecisionNode", prepare, "done=2"},
		[3]string{"BackChannelInitNode", `{"tree":"Approve","dataKey":"data"}`, "created=3 unknown=failure error=failure"},
		[3]string{"BackChannelStatusNode", `{"recordTransactionData":true}`, "pending=4 inprogress=4 success=success failure=failure unknown=failure error=failure"},
		[3]string{"ScriptedDecisionNode", show, "done=3"})
	if a := s.reply(s.begin("Desk"), "nobody"); a.status != http.StatusUnauthorized {
		t.Errorf("for an unknown user: %d %s", a.status, a.text)
	}
	waiting := s.reply(s.begin("Desk"), "ann")
	_, rest, found := strings.Cut(waiting.text, `"id:`)
	if !found {
		t.Fatalf("no transaction: %d %s", waiting.status, waiting.text)
	}
	id, _, _ := strings.Cut(rest, ":")
	approve := func(name, password string) apiResponse {
		return s.reply(s.reply(s.do(http.MethodPost, alphaPath+"/authenticate?authIndexType=transaction&authIndexValue="+id, ""), name), password)
	}
	if a := approve("bob", secondPassword); a.status != http.StatusUnauthorized {
		t.Errorf("another user approved: %d %s", a.status, a.text)
	}
	if waiting = s.reply(waiting); !strings.Contains(waiting.text, "opened") {
		t.Fatalf("the waiting login lacks the notification: %d %s", waiting.status, waiting.text)
	}
	if a := approve("ann", firstPassword); a.status != http.StatusOK {
		t.Fatalf("the approval: %d %s", a.status, a.text)
	}
	if a := s.reply(waiting); !strings.Contains(a.text, "tokenId") {
		t.Errorf("after the approval: %d %s", a.status, a.text)
	}
}
