package scriptcheck_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"sojourn/actors/script/scriptcheck"
	"sojourn/actors/tree"
	"sojourn/internal/testenv"
)

var local = scriptcheck.NewInProcess()

func stored(name, text, evaluator, context string) tree.Script {
	return tree.Script{Name: name, Language: "JAVASCRIPT", Text: text, Attributes: map[string]json.RawMessage{
		"evaluatorVersion": json.RawMessage(`"` + evaluator + `"`), "context": json.RawMessage(`"` + context + `"`),
	}}
}

func TestScript(t *testing.T) {
	const older, newer = "1.0", "2.0"
	beside := []tree.Script{
		stored("good", "exports.a = 1", newer, "LIBRARY"),
		stored("bad", "exports.a = 1;\nexports.b = (;", newer, "LIBRARY"),
		stored("outer", `require("bad"); require("outer")`, newer, "LIBRARY"),
		stored("none", "", newer, "SCRIPTED_DECISION_NODE"),
	}
	for name, tt := range map[string]struct {
		evaluator, text string
		want            string // one error per line
	}{
		"right":                  {older, `sharedState.put("a", 1); outcome = "true"`, ""},
		"a mistake":              {older, "var a = 1;\nvar b = {c: (1 };", `script "s", line 2: SyntaxError: expecting ')'`},
		"no end of a function":   {older, "}); sharedState.put('a', 1); (function () {", `script "s", line 1: SyntaxError: unexpected token in expression: '}'`},
		"nothing":                {older, " \n\t", `script "s": the script is empty`},
		"UTF-16":                 {older, "a\n\x00b", `script "s", line 2: the script contains a zero byte and may be UTF-16: save it as UTF-8`},
		"base64 of Latin-1":      {older, base64.StdEncoding.EncodeToString([]byte("var who = 'Zo\xeb'")), `script "s", line 1: the script is base64 of data that is not UTF-8: save it as UTF-8, then encode it`},
		"lost letters":           {older, "// \ufffd\nvar who = 'Zo\ufffd'", "script \"s\", line 2: the script contains \ufffd, which replaced a character that was not UTF-8: save the original as UTF-8"},
		"lost letters, unread":   {older, "/* \ufffd */", ""},
		"a class":                {older, "\nnew com.acme.Thing()", `script "s", line 2: there is no class com.acme.Thing`},
		"a class, imported":      {older, `var fr = JavaImporter(com.acme.Thing, org.forgerock.openam.auth.node.api.Action); action = fr.Action.goTo("a").build()`, ""},
		"a class, used":          {older, "var fr = new JavaImporter(com.acme.Thing);\nnew fr.Thing()", `script "s", line 2: there is no class Thing in the packages of fr`},
		"a class, used in with":  {older, "var fr = JavaImporter(com.acme.Thing);\nwith (fr) { new Thing() }", `script "s", line 2: there is no class Thing in the packages of fr`},
		"a class in a comment":   {older, "// com.acme.Thing\n'com.acme.Thing'", ""},
		"lines of a Mac":         {older, "// one\rnew com.acme.Thing()\r", `script "s", line 2: there is no class com.acme.Thing`},
		"of the newer":           {older, "\n\naction.goTo('true')", `script "s", line 3: there is no binding action in version 1.0 scripts, only in version 2.0: check the script's evaluatorVersion`},
		"of the older":           {newer, "sharedState.get('a')", `script "s", line 1: there is no binding sharedState in version 2.0 scripts, only in version 1.0: check the script's evaluatorVersion`},
		"for both":               {newer, "typeof sharedState === 'undefined' ? nodeState.get('a') : sharedState.get('a')", ""},
		"a parameter":            {newer, "function f(a, sharedState) { return sharedState }\n(transientState) => transientState", ""},
		"a library":              {newer, `require("good")`, ""},
		"no library":             {newer, "// require('old')\nrequire('none')", `script "s", line 2: library "none" not found: add a script with that name and the context LIBRARY`},
		"a mistake in a library": {newer, "require('outer')", `script "bad", line 2: SyntaxError: unexpected token in expression: ';'`},
	} {
		t.Run(name, func(t *testing.T) {
			faults, err := local.Check(t.Context(), stored("s", tt.text, tt.evaluator, "AUTHENTICATION_TREE_DECISION_NODE"), beside)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, fault := range faults {
				got = append(got, fault.Error())
			}
			if strings.Join(got, "\n") != tt.want {
				t.Errorf("got  %q\nwant %q", got, tt.want)
			}
		})
	}
}

// A claims script is checked against different bindings than a journey script.
func TestClaimsScriptBindings(t *testing.T) {
	for text, want := range map[string]string{
		`new org.forgerock.oauth2.core.UserInfoClaims(claims, null)`: "",
		`sharedState.get("a")`:                                       "there is no binding sharedState",
		`new org.forgerock.oauth2.core.Nothing()`:                    "there is no class org.forgerock.oauth2.core.Nothing",
		`(function () { return new fr.Claim("a") }`:                  "SyntaxError",
		`httpClient.send(new org.forgerock.http.protocol.Request())`: "",
	} {
		faults, err := local.Check(t.Context(), stored("s", text, "1.0", "OIDC_CLAIMS"), nil)
		if err != nil || (len(faults) > 0) != (want != "") || want != "" && !strings.Contains(faults[0].Text, want) {
			t.Errorf("%s: %v, %v, want %q", text, faults, err, want)
		}
	}
}

// A script that refers to thousands of missing classes produces a bounded number of errors.
func TestErrorCountIsBounded(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	var text strings.Builder
	for i := range 5000 {
		fmt.Fprintf(&text, "var a%d = JavaImporter(com.acme.B); new a%d.B(); new com.acme.C%d();\n", i, i, i)
	}
	faults, err := local.Check(t.Context(), stored("s", text.String(), "1.0", ""), nil)
	if err != nil || len(faults) == 0 || len(faults) > 1000 {
		t.Errorf("got %d errors, %v; want 1 to 1000", len(faults), err)
	}
}

// A draft may not specify its generation, so it is accepted if it is valid in either one.
func TestDraft(t *testing.T) {
	for text, right := range map[string]bool{"sharedState.get('a')": true, "action.goTo('a')": true, "action.goTo(sharedState.get('a'))": false} {
		if faults, err := local.CheckDraft(t.Context(), tree.Script{Name: "s", Text: text}, nil); err != nil || right != (len(faults) == 0) {
			t.Errorf("%s, checked against both generations: got %v, %v", text, faults, err)
		}
	}
	groovy := tree.Script{Name: "s", Language: "GROOVY", Text: "def a = 1"}
	if faults, err := local.Check(t.Context(), groovy, nil); err != nil || len(faults) != 1 || !strings.Contains(faults[0].Text, "GROOVY") {
		t.Errorf("Groovy: %+v, %v", faults, err)
	}
}

func BenchmarkScript(b *testing.B) {
	s := stored("s", `var fr = JavaImporter(org.forgerock.openam.auth.node.api.Action); sharedState.get("a"); action = fr.Action.goTo("a").build()`, "1.0", "")
	for b.Loop() {
		if _, err := local.Check(b.Context(), s, nil); err != nil {
			b.Fatal(err)
		}
	}
}
