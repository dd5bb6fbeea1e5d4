package identity

import (
	"strings"
	"testing"
)

func TestSearchFindsAnyName(t *testing.T) {
	user := Identity{Name: "svc-Ann", Attributes: map[string][]string{
		"givenName": {"Anna-Léna"}, "SN": {"Müller"}, "displayName": {"Dr. Straße"}, "mail": {"A.M@example.com"}, "title": {"Chief"},
	}}
	for text, want := range map[string]bool{
		"SVC-a": true, "anna": true, "lena": true, "Anna-Lena Mu": true, "MÜLLER, Anna": true, "mu\u0308l": true, "strasse": true, " a.m@ex ": true,
		"ller": false, "chief": false, "example.com": false, "anna x": false,
	} {
		if _, found := user.FirstSearchTerm(SearchKey(text)); found != want {
			t.Errorf("%q: found is %t in %q", text, found, user.SearchTerms())
		}
	}
}

func FuzzSearchTerms(f *testing.F) {
	f.Add("Ann Lee")
	f.Add("a\x00b\x01c")
	f.Add(strings.Repeat("é ", 200))
	f.Fuzz(func(t *testing.T, name string) {
		user := Identity{Name: "x", Attributes: map[string][]string{"mail": {name}, "cn": {name}}}
		for _, term := range user.SearchTerms() {
			if len(term) > 3*maxSearchTermBytes || strings.ContainsAny(term, "\x00\x01") {
				t.Errorf("the search term %q is too long or contains a separator byte", term)
			}
		}
		if _, found := user.FirstSearchTerm(SearchKey(name)); !found {
			t.Errorf("%q does not find the user", name)
		}
	})
}
