package daemon

import (
	"encoding/base64"
	"net/http"
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

// ConfigProviderNode configures a journey's node with a script that is stored in the realm.
func TestConfigProvider(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	const script = "5e771265-0000-4000-8000-000000000021"
	s := newTestServer(t)
	text := base64.StdEncoding.EncodeToString([]byte(`config = {message: {en: "In " + realm}, messageYes: {en: "Go"}}`))
	a := s.do(http.MethodPut, alphaPath+"/scripts/"+script, `{"name":"Words","language":"JAVASCRIPT","context":"CONFIG_PROVIDER_NODE","script":"`+text+`"}`,
		append(s.operatorHeader(), "Accept-API-Version", "protocol=2.0,resource=1.1")...)
	if a.status != http.StatusCreated {
		t.Fatalf("script: %d %s", a.status, a.text)
	}
	s.putNode(extraNodeID, "ConfigProviderNode", `{"nodeType":"MessageNode","script":"`+script+`","scriptInputs":["*"]}`)
	s.putNode(usernameNodeID, "UsernameCollectorNode", "{}")
	s.putJourney("Configured", `{"entryNodeId":"`+usernameNodeID+`","nodes":{
		"`+usernameNodeID+`":{"nodeType":"UsernameCollectorNode","displayName":"Name","connections":{"outcome":"`+extraNodeID+`"}},
		"`+extraNodeID+`":{"nodeType":"ConfigProviderNode","displayName":"Ask","connections":{"true":"`+success+`","false":"`+failure+`","CONFIGURATION_FAILED":"`+failure+`"}}}}`)
	for answer, want := range map[string]int{"0": http.StatusOK, "1": http.StatusUnauthorized} {
		a := s.reply(s.begin("Configured"), s.demo.User)
		if !strings.Contains(a.text, "In /alpha") || !strings.Contains(a.text, `"Go","No"`) {
			t.Fatalf("the configured page: %d %s", a.status, a.text)
		}
		if a = s.reply(a, answer); a.status != want {
			t.Errorf("answered %s: %d %s", answer, a.status, a.text)
		}
	}
}
