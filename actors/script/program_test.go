package script

import (
	"encoding/base64"
	"maps"
	"slices"
	"strings"
	"testing"
)

// A stored script runs as the generation that its document specifies, whether its text is plain or base64.
func TestNewProgram(t *testing.T) {
	const text = `outcome = "true";`
	for name, tt := range map[string]struct {
		stored Definition
		next   bool
		refuse string
	}{
		"older":               {Definition{Language: "JAVASCRIPT", Text: text, Evaluator: "1.0"}, false, ""},
		"before there were 2": {Definition{Text: text}, false, ""},
		"newer":               {Definition{Language: "JavaScript", Text: text, Evaluator: "2.0"}, true, ""},
		"newer, in files":     {Definition{Text: text, Evaluator: "V2_0"}, true, ""},
		"newer by context":    {Definition{Text: text, Context: "SCRIPTED_DECISION_NODE"}, true, ""},
		"base64":              {Definition{Text: base64.StdEncoding.EncodeToString([]byte(text)) + "\n"}, false, ""},
		"Groovy":              {Definition{Language: "GROOVY", Text: text}, false, "written in GROOVY"},
	} {
		p, err := NewProgram(tt.stored, nil)
		if tt.refuse != "" {
			if err == nil || !strings.Contains(err.Error(), tt.refuse) {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}
		if err != nil || p.Text != text || p.Next != tt.next {
			t.Errorf("%s: %+v, %v", name, p, err)
		}
	}
}

// A script gets the libraries that it requires, directly or indirectly, and no others.
func TestLibraries(t *testing.T) {
	all := map[string]string{"a": `require("b")`, "b": `require("a")`, "other": ""}
	p, err := NewProgram(Definition{Text: `var l = "a"; require(l)`, Evaluator: "2.0"}, all)
	if err != nil || !slices.Equal(slices.Sorted(maps.Keys(p.Libraries)), []string{"a", "b"}) {
		t.Errorf("got %+v, %v; want the libraries a and b", p, err)
	}
	if p, err = NewProgram(Definition{Text: `require("a")`}, all); err != nil || p.Libraries != nil {
		t.Errorf("first-generation script: got %+v, %v; want no libraries", p, err)
	}
}
