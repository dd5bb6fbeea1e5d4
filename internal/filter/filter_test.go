package filter

import (
	"strings"
	"testing"
)

type record map[string][]string

func (r record) Values(attribute string) []string { return r[attribute] }
func (r record) Has(attribute string) bool        { return len(r[attribute]) > 0 }

// Quoted strings follow JSON, but also allow single quotes and unknown escapes, because people write filters by
// hand.
func TestQuoted(t *testing.T) {
	for text, want := range map[string]string{
		`"N"`: "N", `'it\'s "x"'`: `it's "x"`, `"it's \"x\""`: `it's "x"`, `""`: "", `"m\u00fcller"`: "müller", `"\ud83d\ude00\u00FC1234567"`: "😀ü1234567",
		`"\ux"`: "ux", `"\u12"`: "u12", `"a\\b\/c\d"`: `a\b/cd`,
	} {
		f, err := Parse("a eq " + text)
		if c, ok := f.(*Comparison); err != nil || !ok || c.Value != want {
			t.Errorf("%s: %+v, %v", text, f, err)
		}
	}
}

// frodo writes AND in upper case.
func TestAndOrIgnoreCase(t *testing.T) {
	for text, want := range map[string]bool{`a pr AND true`: true, `a pr AND b pr`: false, `b pr Or a pr`: true} {
		if f, err := Parse(text); err != nil || f.Matches(record{"a": {"1"}}) != want {
			t.Errorf("%s: %v, want %t", text, err, want)
		}
	}
}

func TestSyntaxErrors(t *testing.T) {
	for filter, want := range map[string]string{
		``: "at byte 0: expected an attribute name", `()`: "an attribute", `(true`: "parenthesis", `true)`: "at byte 4",
		`true false`: `expected "and" or "or"`, `mail`: `"" is not a comparison operator`, `mail eq`: "expected a value", `mail eq x`: "a value",
		`mail eq null`: "a value", `mail eq [1]`: "a value", `mail like "x"`: `"like" is not a comparison operator`, `mail eq "x`: "missing closing quote",
		"mail eq \"a\nb\"": "JSON", `mail eq "\ud8"x`: `expected "and" or "or"`, "mail eq \"\xff\"": "UTF-8", `true and`: "an attribute", `!`: "an attribute",
		strings.Repeat("(", 5000): "nested deeper", strings.Repeat("!", 5000) + "true": "nested deeper",
		strings.Repeat(" ", maxFilterBytes) + "true": "the maximum is",
	} {
		if _, err := Parse(filter); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: %v, want %s", filter, err, want)
		}
	}
}

// FuzzFilter checks that any filter that parses can be evaluated, and that its negation gives the opposite result.
func FuzzFilter(f *testing.F) {
	for _, seed := range []string{`!(/preferences pr) or a eq false`, `(x co "o\u00e4" and y ge -1.5e3)`, `a sw 'b\'"'`, `true or`, `((`} {
		f.Add(seed)
	}
	who := record{"a": {"b", "1"}, "x": {""}}
	f.Fuzz(func(t *testing.T, text string) {
		filter, err := Parse(text)
		if err != nil {
			return
		}
		opposite, err := Parse("!(" + text + ")")
		if err != nil && !strings.Contains(err.Error(), "the maximum is") && !strings.Contains(err.Error(), "nested deeper") {
			t.Fatal(err)
		}
		if err == nil && opposite.Matches(who) == filter.Matches(who) {
			t.Errorf("%q and its negation are both %v", text, filter.Matches(who))
		}
	})
}
