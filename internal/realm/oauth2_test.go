package realm

import (
	"strings"
	"testing"
	"time"
)

func TestAllowsRedirectURI(t *testing.T) {
	c := Client{RedirectURIs: []string{"https://a.example/cb", "com.example.app:/back", "http://127.0.0.1:8000/cb?x=1", "http://[::1]/cb", "http://localhost/cb", ""}}
	tests := []struct {
		to              string
		exact, anyPorts bool
	}{
		{"https://a.example/cb", true, true},
		{"com.example.app:/back", true, true},
		{"http://127.0.0.1:8000/cb?x=1", true, true},
		{"", false, false},
		{"https://a.example/cb/", false, false},
		{"https://a.example/cb?a=b", false, false},
		{"https://a.example/CB", false, false},
		{"https://A.example/cb", false, false},
		{"https://a.example:443/cb", false, false},
		{"https://a.example@evil.example/cb", false, false},
		{"https://a.example/cb#", false, false},
		{"http://127.0.0.1:49152/cb?x=1", false, true},
		{"http://127.0.0.1/cb?x=1", false, true},
		{"http://[::1]:49152/cb", false, true},
		{"http://127.0.0.1:49152/cb", false, false},
		{"http://127.0.0.1:49152/cb?x=1#", false, false},
		{"http://127.0.0.2:49152/cb?x=1", false, false},
		{"http://u@127.0.0.1:49152/cb?x=1", false, false},
		{"https://127.0.0.1:49152/cb?x=1", false, false},
		{"http://localhost:49152/cb", false, false}, // localhost may resolve to another host
		{"http://127.0.0.1:49152@evil.example/cb?x=1", false, false},
	}
	for _, tt := range tests {
		for _, anyPorts := range []bool{false, true} {
			c.AnyLoopbackPort = anyPorts
			want := tt.exact && !anyPorts || tt.anyPorts && anyPorts
			if got := c.AllowsRedirectURI(tt.to); got != want {
				t.Errorf("%q with any port %t: %t", tt.to, anyPorts, got)
			}
		}
	}
}

func TestCheckRedirectURI(t *testing.T) {
	for text, want := range map[string]string{
		"https://a.example/cb?x=1":       "",
		"http://localhost:3000/":         "",
		"com.example.app:/back":          "",
		"myapp://back":                   "",
		"urn:ietf:wg:oauth:2.0:oob":      "",
		"":                               "",
		"https://a.example/#/cb":         "has a fragment",
		"/cb":                            "not an absolute URI",
		"a.example/cb":                   "not an absolute URI",
		"a.example:8080/cb":              "not an absolute URI",
		"localhost:8080":                 "not an absolute URI",
		"//a.example/cb":                 "not an absolute URI",
		"https:///cb":                    "has no host",
		"https:cb":                       "has no host",
		"javascript:alert(1)":            "not allowed in a redirect URI",
		"JavaScript:alert(1)":            "not allowed in a redirect URI",
		"https://a.example/a b":          "not a URL",
		"https://a.example/\ncb":         "not a URL",
		"https://a.example/\"x":          "not a URL",
		"https://" + longHost():          "not a URL of at most",
		"https://a.example/cb,https://b": "",
	} {
		err := CheckRedirectURI(text)
		if (want == "") != (err == nil) || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q: %v, want %q", text, err, want)
		}
	}
	if err := CheckPostLogoutRedirectURI("https://a.example/#/bye"); err != nil { // a fragment is allowed here
		t.Error(err)
	}
}

func longHost() string { return strings.Repeat("a", MaxURLBytes) }

func TestClientSecrets(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	hash := func(secret string) SecretHash {
		h, err := HashClientSecret(secret, [16]byte{1, 2, 3})
		if err != nil {
			t.Fatal(err)
		}
		return h
	}
	const long, short = "yOsZ4mDtkPbiCTsFV3tDrgWJ", "forgerock"
	c := Client{Secret: hash(long), OldSecret: hash(short), OldSecretExpiry: now.Add(time.Hour)}
	tests := []struct {
		name, secret string
		at           time.Time
		want         bool
	}{
		{"the present one", long, now, true},
		{"the old one", short, now, true},
		{"the old one, too late", short, now.Add(time.Hour), false},
		{"none", "", now, false},
		{"the hash itself", string(c.Secret), now, false},
		{"another case", strings.ToLower(long), now, false},
	}
	for _, tt := range tests {
		if got := c.VerifySecret(tt.secret, tt.at); got != tt.want {
			t.Errorf("%s: %t", tt.name, got)
		}
	}
	if !strings.HasPrefix(string(c.OldSecret), "20000$") || !strings.HasPrefix(string(c.Secret), "0$") {
		t.Error("want 20000 hash iterations for a short secret, and none for a long one")
	}
	c.Public = true
	if c.VerifySecret(long, now) {
		t.Error("a public client authenticated with a secret")
	}
	if (&Client{}).VerifySecret("", now) {
		t.Error("a client without a secret authenticated with an empty secret")
	}
	for _, h := range []SecretHash{"", "1$$", "1$a$b", "x$AAAA$AAAA", "999999999$AAAA$" + SecretHash(strings.Repeat("A", 43))} {
		if h.Verify(long) {
			t.Errorf("the invalid hash %q matched a secret", string(h))
		}
	}
}

func BenchmarkProves(b *testing.B) {
	h, err := HashClientSecret("yOsZ4mDtkPbiCTsFV3tDrgWJ", [16]byte{1})
	if err != nil {
		b.Fatal(err)
	}
	c := Client{Secret: h}
	for b.Loop() {
		if !c.VerifySecret("yOsZ4mDtkPbiCTsFV3tDrgWJ", time.Time{}) {
			b.Fatal("the correct secret was rejected")
		}
	}
}

func TestProviderForAClient(t *testing.T) {
	p := DefaultProvider()
	own := p.ForClient(&Client{AccessTokenLifetime: time.Minute, RefreshGracePeriod: time.Second})
	if own.AccessTokenLifetime != time.Minute || own.RefreshGracePeriod != time.Second || own.CodeLifetime != p.CodeLifetime || !own.IssueRefreshTokens || own.ClaimsScript != DefaultClaimsScriptID {
		t.Errorf("got %+v", own)
	}
	own = p.ForClient(&Client{Overrides: &ProviderOverrides{AllowSkipConsent: true}})
	if !own.AllowSkipConsent || own.IssueRefreshTokens || own.ClaimsScript != DefaultClaimsScriptID {
		t.Errorf("overridden: %+v", own)
	}
}

func TestLocalhostMatchesAnyPortForPublicClient(t *testing.T) {
	c := Client{Public: true, RedirectURIs: []string{"http://localhost/cb", "http://localhost:3000/fixed"}}
	for uri, want := range map[string]bool{
		"http://localhost:49152/cb":              true,
		"http://localhost:3000/fixed":            true,
		"http://localhost:49152/fixed":           false,
		"http://localhost:49152/cb#":             false,
		"https://localhost:49152/cb":             false,
		"http://localhost.evil.example:49152/cb": false,
		"http://localhost:49152@evil.example/cb": false,
		"http://user@localhost:49152/cb":         false,
	} {
		if got := c.AllowsRedirectURI(uri); got != want {
			t.Errorf("%s: got %t", uri, got)
		}
	}
}
