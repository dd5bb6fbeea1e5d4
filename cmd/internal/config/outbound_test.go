package config

import "testing"

func TestOutboundSettings(t *testing.T) {
	microsoft := Mail{User: "a@example.com", OAuthTenant: "t", OAuthClientID: "c", OAuthClientSecretFile: "f"}
	with := func(change func(*Mail)) func(*validator) {
		m := microsoft
		change(&m)
		return m.validateCredentials
	}
	for i, tc := range []struct {
		validate func(*validator)
		wantKey  string
	}{
		{OutboundProxy{URL: "https://proxy.example:3128/", User: "u", PasswordFile: "f"}.validate, ""},
		{OutboundProxy{FromEnvironment: true, NoProxy: []string{".example"}}.validate, ""},
		{OutboundProxy{URL: "proxy.example:3128"}.validate, "outboundProxy.url"},
		{OutboundProxy{URL: "http://u:p@proxy.example"}.validate, "outboundProxy.url"},
		{OutboundProxy{URL: "http://proxy.example", FromEnvironment: true}.validate, "outboundProxy.url"},
		{OutboundProxy{URL: "http://proxy.example", User: "u"}.validate, "outboundProxy.user"},
		{microsoft.validateCredentials, ""},
		{with(func(m *Mail) { m.PasswordFile = "f" }), "mail.passwordFile"},
		{with(func(m *Mail) { m.User = "" }), "mail.user"},
		{with(func(m *Mail) { m.OAuthTenant = "" }), "mail.oauthTenant"},
		{with(func(m *Mail) { m.OAuthTokenURL = "http://login.example/token" }), "mail.oauthTokenURL"},
	} {
		v, got := new(validator), ""
		if tc.validate(v); len(v.problems) > 0 {
			got = v.problems[0].Key
		}
		if got != tc.wantKey {
			t.Errorf("case %d: the problem is with %q, want %q", i, got, tc.wantKey)
		}
	}
}
