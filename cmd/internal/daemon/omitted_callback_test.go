package daemon

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"testing"
)

// Ping's Android SDK leaves browser scripts out of its answer, and PingAM passes a script only what it has got.
func TestScriptSeesOnlyTheReturnedCallbacks(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	const id = "00000003-0000-4000-8000-000000000001"
	source := base64.StdEncoding.EncodeToString([]byte(`
		var fr = JavaImporter(org.forgerock.openam.auth.node.api.Action, com.sun.identity.authentication.callbacks, javax.security.auth.callback);
		if (callbacks.isEmpty()) {
			action = fr.Action.send(new fr.ScriptTextOutputCallback("void 0"), new fr.NameCallback("Name")).build();
		} else {
			outcome = String(callbacks.size() == 1 && callbacks.get(0).getName() == "ann");
		}`))
	s.changeAs(http.MethodPut, alphaPath+"/scripts/"+id, `{"name":"Styled","language":"JAVASCRIPT","context":"AUTHENTICATION_TREE_DECISION_NODE","script":"`+source+`"}`)
	s.defineGraph("Styled", 1,
		[3]string{"ScriptedDecisionNode", `{"script":"` + id + `","outcomes":["true","false"]}`, "true=1 false=failure"},
		[3]string{"PasswordCollectorNode", `{}`, "outcome=failure"})
	answer := func(callbacks string) apiResponse {
		return s.do(http.MethodPost, alphaPath+"/authenticate", fmt.Sprintf(`{"authId":%q,"callbacks":[%s]}`, s.begin("Styled").field(t, "authId"), callbacks))
	}
	s.expect(answer(`{"type":"NameCallback","input":[{"name":"IDToken2","value":"ann"}]}`), http.StatusOK, "PasswordCallback")
	s.expect(answer(`{"type":"TextOutputCallback"}`), http.StatusBadRequest, "Incorrect number of callbacks")
}
