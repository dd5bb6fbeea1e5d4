package journeytest

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"sojourn/actors/tree"
)

// part is one node of a chain: a script, or another node type with its attributes.
type part struct {
	script string
	next   bool // whether the script is next-generation (evaluator version 2.0)
	inputs string

	typ, attributes string
}

// chain returns a journey whose nodes are connected in order by the outcomes "true" and "outcome". The outcomes
// "false" and "Script Error" lead to failure.
func chain(t *testing.T, parts []part) tree.Export {
	t.Helper()
	nodes, vertices, scripts := []string{}, []string{}, []string{}
	id := func(i int) string { return fmt.Sprintf("%08d-0000-4000-8000-000000000000", i) }
	for i, p := range parts {
		to := id(i + 1)
		if i == len(parts)-1 {
			to = string(tree.Success)
		}
		if p.typ == "" {
			p.typ = "ScriptedDecisionNode"
			p.attributes = fmt.Sprintf(`,"script":"%08d-0000-4000-9000-000000000000","outcomes":["true","false"]`, i)
			if p.inputs != "" {
				p.attributes += `,"inputs":` + p.inputs
			}
			text, err := json.Marshal(p.script)
			if err != nil {
				t.Fatal(err)
			}
			scripts = append(scripts, fmt.Sprintf(`"%08d-0000-4000-9000-000000000000":{"name":"S%d","language":"JAVASCRIPT","evaluatorVersion":"%s","script":[%s]}`,
				i, i, map[bool]string{true: "2.0", false: "1.0"}[p.next], text))
		}
		nodes = append(nodes, fmt.Sprintf(`%q:{"_type":{"_id":%q}%s}`, id(i), p.typ, p.attributes))
		vertices = append(vertices, fmt.Sprintf(`%q:{"nodeType":%q,"connections":{"true":%q,"outcome":%q,"false":%q,"Script Error":%q}}`, id(i), p.typ, to, to, tree.Failure, tree.Failure))
	}
	export, err := tree.DecodeExport(fmt.Appendf(nil, `{"trees":{"Chain":{"tree":{"_id":"Chain","entryNodeId":%q,"nodes":{%s}},"nodes":{%s},"scripts":{%s}}}}`,
		id(0), strings.Join(vertices, ","), strings.Join(nodes, ","), strings.Join(scripts, ",")))
	if err != nil {
		t.Fatal(err)
	}
	return export
}

// Scripts can read and change the state, session and flow of the login that runs them.
func TestScriptsInJourneys(t *testing.T) {
	ask := part{typ: "UsernameCollectorNode"}
	for name, tt := range map[string]struct {
		parts []part
		rest  string // the YAML of the case after its name
	}{
		"state that a second script reads": {
			[]part{{script: `sharedState.put("a", {b: 1}); outcome = "true"`}, {script: `sharedState.put("username", "bj"); outcome = String(sharedState.get("a").get("b") === 1)`}}, "  state: {username: bj}",
		},
		"a password that a script sets": {
			[]part{{script: `sharedState.put("username", "bj"); transientState.put("password", "Secret1!"); outcome = "true"`}, {typ: "DataStoreDecisionNode"}}, "",
		},
		"a transient value is gone with the reply": {
			[]part{{script: `transientState.put("a", "1"); outcome = "true"`}, ask, {script: `outcome = String(transientState.get("a") === null)`}}, "  steps: [[bj]]",
		},
		"a transient value that a later node names": {
			[]part{{script: `transientState.put("a", "1"); outcome = "true"`}, ask, {inputs: `["a"]`, script: `outcome = String(nodeState.get("a").asString() === "1")`}}, "  steps: [[bj]]",
		},
		"a session property, and none of before": {
			[]part{ask, {next: true, script: `action.goTo(String(typeof existingSession === "undefined")).putSessionProperty("via", "script")`}}, "  steps: [[bj]]\n  session: {via: script}",
		},
		"an error message": {
			[]part{ask, {next: true, script: `action.goTo("false").withErrorMessage("Not today")`}}, "  steps: [[bj]]\n  end: {failure: Not today}",
		},
		"an identified user": {
			[]part{{next: true, script: `action.goTo("true").withIdentifiedUser("bj")`}}, "",
		},
		"a suspension": {
			[]part{{next: true, script: `if (resumedFromSuspend) { nodeState.putShared("username", "bj"); action.goTo("true") } else action.suspend("Look at {0}", function (uri) { nodeState.putShared("sent", uri.length > 20) })`}},
			"  steps: [resume]\n  state: {sent: true}",
		},
		"a type of the Node Designer": {
			[]part{{typ: "designer-5a", attributes: `,"a":"yes","_nodeType":{"outcomes":["true"],"script":"nodeState.putShared('username', 'bj'); action.goTo(String(properties.a === 'yes'))"}`}}, "",
		},
		"an audit entry": {
			[]part{ask, {next: true, script: `auditEntryDetail = {why: "test"}; action.goTo("true")`}}, "  steps: [[bj]]",
		},
		"an audit entry that is none": {
			[]part{ask, {next: true, script: `auditEntryDetail = 5; action.goTo("true")`}}, "  steps: [[bj]]\n  end: error",
		},
		"an answer that no catch sees coming": {
			[]part{ask, {next: true, script: `var seen = ""; try { var r = httpClient.send("https://a/").get(); seen += r.status } catch (e) { seen += "caught" } finally { seen += "!" } action.goTo(String(seen === "200!"))`}},
			"  steps: [[bj]]\n  calls: [GET https://a/: {body: {}}]",
		},
		"a script that asks, and goes on with the answers": {
			[]part{{next: true, script: `if (callbacks.isEmpty()) { callbacksBuilder.confirmationCallback("Sure?", 0, ["Yes", "No"], 1); callbacksBuilder.confirmationCallback(0, 0, 1); callbacksBuilder.nameCallback("Name") }
				else { nodeState.putShared("username", callbacks.getNameCallbacks()[0]); action.goTo(String(callbacks.getConfirmationCallbacks()[0] === 0 && callbacks.getConfirmationCallbacks()[1] === 1)) }`}},
			"  steps: [{ask: [ConfirmationCallback, ConfirmationCallback, NameCallback], answer: [\"Yes\", \"No\", bj]}]",
		},
		"a question of Java's, whose options have other numbers": {
			[]part{ask, {next: true, script: `if (callbacks.isEmpty()) callbacksBuilder.confirmationCallback("Sure?", 0, 2, 2); else action.goTo(String(callbacks.getConfirmationCallbacks()[0] === 3))`}},
			"  steps: [[bj], [OK]]",
		},
		"a script that asks where it is": {
			[]part{ask, {next: true, script: `action.goTo(String(journey.name() === "Chain" && journey.identityResource() === "managed/user" && !journey.innerJourney()))`}}, "  steps: [[bj]]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			passes(t, tt.parts, tt.rest)
		})
	}
}

// passes runs one case against the chain of parts, and fails the test unless it passes. rest is the YAML of the
// case after its name.
func passes(t *testing.T, parts []part, rest string) {
	t.Helper()
	f, err := ParseFile([]byte("journeys: x\njourney: Chain\nusers: {bj: {password: Secret1!, mail: bj@example.com}}\ncases:\n- name: n\n" + rest))
	if err != nil {
		t.Fatal(err)
	}
	s, err := New(f, chain(t, parts))
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Run(t.Context(), &f.Cases[0])
	if err != nil || len(r.Failures) > 0 {
		t.Errorf("%v\n%s", err, strings.Join(r.Failures, "\n"))
	}
}

// A node can continue with an error outcome when its script fails. The error is logged, because the node path does
// not show it.
func TestScriptErrorOutcomeIsLogged(t *testing.T) {
	f, err := ParseFile([]byte("journeys: x\njourney: Chain\ncases:\n- name: n\n  end: failure"))
	if err != nil {
		t.Fatal(err)
	}
	const breaks = `,"_nodeType":{"displayName":"Greeting","outcomes":["true"],"errorOutcome":true,"script":"var a;\na.b"}`
	s, err := New(f, chain(t, []part{{typ: "designer-5a", attributes: breaks}}))
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Run(t.Context(), &f.Cases[0])
	if log := strings.Join(r.Log, "\n"); err != nil || !strings.Contains(log, `script "Greeting", line 2: TypeError`) {
		t.Errorf("want the script's TypeError in the log: error %v, failures %q, log %q", err, r.Failures, log)
	}
}

// The two journey scripts in docs/guides/scripts.md behave as the guide says. TestScriptedClaims runs its claims
// script, and TestDocumentedCommands stores its library.
func TestScriptsGuideExamples(t *testing.T) {
	page, err := os.ReadFile("../../docs/guides/scripts.md")
	if err != nil {
		t.Fatal(err)
	}
	shown := regexp.MustCompile("(?s) script \\((\\S+)\\)\n\n```js\n(.*?)```").FindAllSubmatch(page, -1)
	if len(shown) != 2 || strings.Count(string(page), "```js\n") != 4 {
		t.Fatalf("the guide shows %d scripts with an evaluator version, want 2 of them and 4 scripts in total", len(shown))
	}
	const calls = "  steps: [{ask: {NameCallback: User name}, answer: [bj]}]\n  calls:\n    - POST https://api.example.com/risk: {sent: {mail: bj@example.com}, "
	for _, s := range shown {
		for name, rest := range map[string]string{
			"low":  calls + "body: {risk: low}}\n  stored: {bj: {description: low}}",
			"high": calls + "body: {risk: high}}\n  stored: {bj: {description: high}}\n  end: failure",
			"down": calls + "status: 500}\n  stored: {bj: {description: unknown}}\n  end: failure",
		} {
			t.Run(string(s[1])+" "+name, func(t *testing.T) {
				passes(t, []part{{script: string(s[2]), next: string(s[1]) == "2.0"}}, rest)
			})
		}
	}
}
