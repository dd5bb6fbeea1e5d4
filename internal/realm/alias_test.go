package realm_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

func realmDocument(name, aliases string) realm.Document {
	return realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: name, Body: fmt.Appendf(nil, `{"aliases":%s}`, aliases)}
}

func TestAliases(t *testing.T) {
	all, claimed := realm.NewAliases([]realm.Document{
		realmDocument("/alpha", `["Customers","login.example.com","münchen.example","both.example","gamma","alpha"]`),
		realmDocument("/beta", `["partners","BOTH.example.","root","/"]`),
		realmDocument("/Gamma", `null`),
		{Kind: realm.KindRealm, ID: "/broken", Body: []byte(`{"aliases":7}`)},
	})
	if !slices.Equal(claimed, []string{"both.example"}) {
		t.Errorf("got the conflicting aliases %q, want only both.example", claimed)
	}
	for text, want := range map[string]realm.Name{
		"customers": "/alpha", "CUSTOMERS": "/alpha", "partners": "/beta",
		"login.example.com": "/alpha", "login.example.com:8443": "/alpha", "Login.Example.com.": "/alpha", "login.example.com.:80": "/alpha",
		"xn--mnchen-3ya.example": "/alpha", "MÜNCHEN.example:443": "/alpha",
		"both.example": "", "gamma": "", "alpha": "", "root": "", "/": "", "": "", "[::1]:8080": "", "login.example.com:x": "", "example.com": "",
	} {
		if got, ok := all.Resolve(text); got != want || ok != (want != "") {
			t.Errorf("%q: %q, %t, want %q", text, got, ok, want)
		}
	}
	for _, text := range []string{strings.Repeat("ü", 1<<20), strings.Repeat("a", 1<<20)} {
		if got, ok := all.Resolve(text); ok {
			t.Errorf("a string of %d bytes resolved to the realm %s", len(text), got)
		}
	}
	if _, ok := (realm.Aliases{}).Resolve("x"); ok {
		t.Error("an empty Aliases resolved a name")
	}
}

func TestFindAliasConflict(t *testing.T) {
	others := []realm.Document{realmDocument("/alpha", `["login.example.com"]`), realmDocument("/beta", `["partners"]`)}
	for _, c := range []struct {
		by    realm.Name
		names []string
		name  string
		other realm.Name
	}{
		{"/gamma", []string{"x", "Partners"}, "Partners", "/beta"},
		{"/gamma", []string{"LOGIN.example.com:443"}, "LOGIN.example.com:443", "/alpha"},
		{"/beta", []string{"partners"}, "", ""},
		{"/gamma", nil, "", ""},
	} {
		if name, other := realm.FindAliasConflict(c.by, c.names, others); name != c.name || other != c.other {
			t.Errorf("realm %s with the aliases %q: got the conflict %q with the realm %q", c.by, c.names, name, other)
		}
	}
}

func TestCheckAlias(t *testing.T) {
	for alias, taken := range map[string]bool{
		"customers": true, "login.example.com": true, "münchen.example": true, "Our Customers": true, strings.Repeat("a", 255): true,
		"": false, ".": false, ":80": false, "a/b": false, "a\nb": false, strings.Repeat("a", 256): false,
	} {
		if err := realm.CheckAlias(alias); (err == nil) != taken {
			t.Errorf("%q: %v", alias, err)
		}
	}
}
