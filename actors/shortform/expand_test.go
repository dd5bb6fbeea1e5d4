package shortform

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/internal/textfile"
)

const gateYAML = `journeys:
  Gate:
    description: A password, then a script.
    maximumSessionTime: 30
    loginLink: {en: Through the gate, no: Gjennom porten}
    nodes:
      Sign in:
        type: PageNode
        pageHeader: {en: Sign in, no: Logg inn}
        nodes: [UsernameCollectorNode, PasswordCollectorNode, {type: ChoiceCollectorNode, choices: [yes, no], defaultChoice: no}]
        then: {yes: Check, no: failure}
      Check:
        type: DataStoreDecisionNode
        then: {true: Risk, false: failure}
      Risk:
        type: ScriptedDecisionNode
        outcomes: [low, high, higher]
        script: |
          action.goTo("low");
        then: {low: Tell, else: failure}
      Tell:
        type: EmailTemplateNode
        emailTemplateName: gate
        then: {else: success}
emailTemplates:
  gate:
    subject: {en: The gate}
    message: {en: It is open.}
`

// read expands a text and reads the journeys that come of it.
func read(t *testing.T, text string) tree.Export {
	t.Helper()
	raw, is, err := Expand([]byte(text))
	if err != nil || !is {
		t.Fatalf("expand: %v, %v", is, err)
	}
	export, err := tree.DecodeExport(raw)
	if err != nil || export.Err() != nil || len(export.Ignored) > 0 {
		t.Fatalf("%v, %v, ignored %q, of %s", err, export.Err(), export.Ignored, raw)
	}
	return export
}

func TestExpand(t *testing.T) {
	export := read(t, gateYAML)
	for _, j := range tree.ValidateImport(&tree.Set{}, export, nodes.Builtin()) {
		if len(j.Report) > 0 {
			t.Errorf("%v", j.Report)
		}
	}
	j := export.Journeys[0]
	if j.Tree.MaxSession.Minutes() != 30 || string(j.Tree.Extra["uiConfig"]) != `{"loginLink":"{\"en\":\"Through the gate\",\"no\":\"Gjennom porten\"}"}` {
		t.Errorf("a session of %s, %s", j.Tree.MaxSession, j.Tree.Extra["uiConfig"])
	}
	names := map[tree.NodeID]string{tree.Success: "success", tree.Failure: "failure"}
	for id, v := range j.Tree.Nodes {
		names[id] = v.DisplayName
	}
	got := map[string]string{}
	for _, v := range j.Tree.Nodes {
		for outcome, to := range v.Connections {
			got[v.DisplayName+" "+string(outcome)] = names[to]
		}
	}
	want := map[string]string{
		"Sign in yes": "Check", "Sign in no": "failure", "Check true": "Risk", "Check false": "failure",
		"Risk low": "Tell", "Risk high": "failure", "Risk higher": "failure", "Tell EMAIL_SENT": "success", "Tell EMAIL_NOT_SENT": "success",
	}
	if !reflect.DeepEqual(got, want) || names[j.Tree.Entry] != "Sign in" {
		t.Errorf("from %q: %v", names[j.Tree.Entry], got)
	}
	if ids := j.ScriptIDs(); len(ids) != 1 || j.Scripts[ids[0]].Text != "action.goTo(\"low\");\n" || string(j.Scripts[ids[0]].Attributes["evaluatorVersion"]) != `"2.0"` {
		t.Errorf("scripts %v", j.Scripts)
	}
	if len(j.EmailTemplates) != 1 {
		t.Errorf("templates %v", j.EmailTemplates)
	}
}

// The same names are the same journey, whatever else has changed: a login keeps its way.
func TestNodeIDsAreStable(t *testing.T) {
	before, after := read(t, gateYAML), read(t, strings.ReplaceAll(gateYAML, "A password", "Passwords"))
	if a, b := before.Journeys[0], after.Journeys[0]; !reflect.DeepEqual(a.Tree.Nodes, b.Tree.Nodes) || !reflect.DeepEqual(a.Nodes, b.Nodes) {
		t.Errorf("%v became %v", a.Tree.Nodes, b.Tree.Nodes)
	}
	other := read(t, strings.ReplaceAll(gateYAML, "Gate:", "Door:"))
	for id := range other.Journeys[0].Nodes {
		if _, shared := before.Journeys[0].Nodes[id]; shared {
			t.Errorf("two journeys share node %s", id)
		}
	}
}

func TestExpandReportsErrors(t *testing.T) {
	for _, tt := range []struct{ was, is, want string }{
		{"description:", "descriptions:", `line 3: unknown key "descriptions"; did you mean description?`},
		{"maximumSessionTime: 30", "maximumSessionTime: long", "line 4: maximumSessionTime: "},
		{"pageHeader:", "pageHeadr:", `line 9: PageNode has no attribute "pageHeadr"; did you mean pageHeader?`},
		{"PasswordCollectorNode,", "PasswortCollectorNode,", `line 10: the node type "PasswortCollectorNode" is not supported: did you mean PasswordCollectorNode?`},
		{"PasswordCollectorNode,", "OathTokenVerifyerNode,", `"OathTokenVerifyerNode" is not supported: did you mean OathTokenVerifierNode?`},
		{"defaultChoice: no", "choices: no", `line 10: mapping key "choices" already defined at line 10`},
		{"true: Risk,", "true: Rusk,", `line 14: there is no node "Rusk"; did you mean Risk?`},
		{"true: Risk,", "treu: Risk,", `line 14: DataStoreDecisionNode has no outcome "treu"; did you mean true?; its outcomes are true, false`},
		{"{true: Risk, false: failure}", "success", "line 14: DataStoreDecisionNode has several outcomes: specify the next node for each of true, false"},
		{", else: failure", "", `line 20: outcome "high" is not connected`},
		{"        then: {else: success}\n", "", `line 21: node "Tell" needs "then"`},
		{"type: EmailTemplateNode", "typ: EmailTemplateNode", `line 22: node "Tell" needs a type`},
		{"      Tell:", "      success:", "line 21: the name success is reserved"},
		{"outcomes: [low, high, higher]", "outcomes: {low: 1}", "line 17: outcomes: "},
		{"emailTemplates:", "emailTemplate:", `line 25: unknown key "emailTemplate"; did you mean emailTemplates?`},
		{"    nodes:\n      Sign", "    nodes: []\n    x:\n      Sign", "expected a mapping (key: value), not a list"},
		{"[yes, no]", "[yes, no", "did not find expected ',' or ']': inside braces"},
		{gateYAML[strings.Index(gateYAML, "    nodes:"):strings.Index(gateYAML, "emailTemplates:")], "", `line 2: journey "Gate" has no nodes`},
		{"[yes, no]", "&a [yes, *a]", "line 10: nesting is deeper than 50 levels, or an alias refers to itself"},
	} {
		t.Run(tt.is, func(t *testing.T) {
			if !strings.Contains(gateYAML, tt.was) {
				t.Fatalf("%q is not in the journey", tt.was)
			}
			_, is, err := Expand([]byte(strings.Replace(gateYAML, tt.was, tt.is, 1)))
			if err == nil || !is || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("%v, %v, want %q", is, err, tt.want)
			}
		})
	}
}

// What belongs to others is left to them.
func TestExpandIgnoresOtherFormats(t *testing.T) {
	for _, text := range []string{
		"", "[]", "{", `{"trees":{"journeys":{}}}`, `{"journeys":`, "journeys: login.json\ncases: []\n", "services:\n  journeys:\n    image: x\n", "{{ .Values.journeys }}\n",
	} {
		if out, is, _ := Expand([]byte(text)); is || out != nil {
			t.Errorf("%q is taken for journeys", text)
		}
	}
}

// A node says by these keys what is no attribute of its type.
func TestReservedKeysAreNotNodeAttributes(t *testing.T) {
	for _, typ := range nodes.Builtin().Types() {
		schema, _ := nodes.Builtin().Schema(typ.Name)
		for _, p := range schema {
			if p.Name == keyType || p.Name == keyThen {
				t.Errorf("%s has an attribute %q, which cannot be written", typ.Name, p.Name)
			}
		}
	}
}

// Whatever is expanded can be read, and every mistake has a line.
func FuzzExpand(f *testing.F) {
	f.Add(gateYAML)
	ready, err := filepath.Glob("../../cmd/internal/builtin/journeys/*.yaml")
	if err != nil || len(ready) == 0 {
		f.Fatal(err)
	}
	for _, name := range ready {
		text, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(text))
	}
	f.Fuzz(func(t *testing.T, text string) {
		raw, is, err := Expand([]byte(text))
		if err != nil {
			if _, ok := errors.AsType[*textfile.YAMLError](err); !ok || raw != nil {
				t.Errorf("%v", err)
			}
			return
		}
		if !is {
			return
		}
		export, err := tree.DecodeExport(raw)
		if err == nil {
			err = export.Err()
		}
		if err != nil {
			t.Errorf("%v, of %s", err, raw)
		}
	})
}

// What takes the place of a type is found in any letter case, and is a type that there is.
func TestReplacementNodeTypesExist(t *testing.T) {
	if got := SuggestReplacement("product-pushregNode"); !strings.Contains(got, "PushRegistrationNode") {
		t.Errorf("advice for push registration: %q", got)
	}
	types := nodes.Builtin()
	for _, other := range replacementAdvice() {
		for _, name := range regexp.MustCompile(`\w+Node(V2)?`).FindAllString(other[1], -1) {
			if _, known := types.Describe(tree.Config{Type: name}); !known {
				t.Errorf("%s: there is no %s", other[0], name)
			}
		}
	}
}
