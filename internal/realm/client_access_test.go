package realm_test

import (
	"testing"

	"sojourn/internal/realm"
)

func TestAllowedGroups(t *testing.T) {
	for _, tt := range []struct {
		rule   realm.AllowedGroups
		groups []string
		want   bool
	}{
		{nil, nil, true},
		{realm.AllowedGroups{"staff"}, nil, false},
		{realm.AllowedGroups{"ops", "Staff"}, []string{"dev", "STAFF"}, true},
		{realm.AllowedGroups{"staff"}, []string{"staff2", "/staff", "cn=staff,ou=other"}, false},
		{realm.AllowedGroups{""}, []string{""}, false},
	} {
		if got := tt.rule.Allows(tt.groups); got != tt.want {
			t.Errorf("rule %q, groups %q: %t", tt.rule, tt.groups, got)
		}
	}
}

func TestLaunchURL(t *testing.T) {
	for _, tt := range []struct{ home, redirect, want string }{
		{"", "https://app.example:8443/callback?a=1", "https://app.example:8443/"},
		{"https://app.example/start", "app:/callback", "https://app.example/start"},
		{"javascript://app.example/%0Aalert(1)", "https://app.example/callback", "https://app.example/"},
		{"", "app:/callback", ""},
		{"", "http://127.0.0.1/callback", ""},
		{"", "http://localhost/callback", ""},
	} {
		c := realm.DefaultClient("app")
		c.RedirectURIs, c.AnyLoopbackPort = []string{tt.redirect}, true
		if got := c.LaunchURL(tt.home); got != tt.want {
			t.Errorf("%+v: %q", tt, got)
		}
		if c.GrantTypes = []string{"client_credentials"}; c.LaunchURL(tt.home) != "" {
			t.Errorf("%+v: a client without users has a URL", tt)
		}
	}
}

func TestLaunchURLOfPublicClientOnLocalhost(t *testing.T) {
	for redirect, want := range map[string]string{"http://localhost": "", "http://localhost/callback": "", "http://localhost:3000/": "http://localhost:3000/"} {
		c := realm.DefaultClient("app")
		c.Public, c.RedirectURIs = true, []string{redirect}
		if got := c.LaunchURL(""); got != want {
			t.Errorf("%s: got %q, want %q", redirect, got, want)
		}
	}
}
