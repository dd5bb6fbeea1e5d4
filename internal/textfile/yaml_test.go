package textfile

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestYAMLToJSON(t *testing.T) {
	tests := map[string]string{
		"{true: no, on: yes}":                `{"on":"yes","true":"no"}`,
		"[true, False, null, ~, '', text]":   `[true,false,null,null,"","text"]`,
		"[1, 1.50, -3, 1e3, 0x10, .5]":       `[1,1.50,-3,1e3,16,0.5]`,
		"[2026-01-01, 12:30, '0123', 1.2.3]": `["2026-01-01","12:30","0123","1.2.3"]`,
		"{a: &x {b: 1}, c: *x}":              `{"a":{"b":1},"c":{"b":1}}`,
		"{\n\t\"a\": \"json\"\n}":            `{"a":"json"}`,
		"a: 0123":                            "line 1: 0123 is an ambiguous number",
		"a: .inf":                            "line 1: .inf is an ambiguous number",
		"a: 1\nb: 2\na: 3":                   `line 3: mapping key "a" already defined at line 1`,
		"? [a]\n: b":                         "line 1: a key must be a string, not a list",
		"a: &x [*x]":                         "nesting is deeper than 50",
		"a:\n\tb: 1":                         "indent YAML with spaces",
		"a: 1\n---\nb: 1":                    "the file contains more than one YAML document: remove the --- separator",
		"a: &a [1,1,1,1,1,1,1,1]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a]\nc: &c [*b,*b,*b,*b,*b,*b,*b,*b]\n" +
			"d: &d [*c,*c,*c,*c,*c,*c,*c,*c]\ne: &e [*d,*d,*d,*d,*d,*d,*d,*d]\nf: &f [*e,*e,*e,*e,*e,*e,*e,*e]\ng: [*f,*f,*f,*f,*f,*f,*f,*f]": "more than 1048576 values",
	}
	for text, want := range tests {
		got := ""
		n, err := ParseYAML([]byte(text))
		if err == nil {
			var value any
			if value, err = ToJSONValue(n); err == nil {
				var raw []byte
				raw, err = json.Marshal(value)
				got = string(raw)
			}
		}
		if err != nil {
			got = err.Error()
		}
		if got != want && (err == nil || !strings.Contains(got, want)) {
			t.Errorf("%s\ngot %s, want %s", text, got, want)
		}
	}
}

func TestDidYouMean(t *testing.T) {
	known := map[string]bool{"registration": true, "passkey": true}
	for name, want := range map[string]string{"registratoin": "; did you mean registration?", "PassKeys": "; did you mean passkey?", "x": ""} {
		if got := DidYouMean(name, known); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}
