package realm_test

import (
	"fmt"
	"testing"

	"sojourn/internal/realm"
)

func TestConfigurationFileOverridesEachPartOfThePublicURL(t *testing.T) {
	for want, file := range map[string]realm.Deployment{
		"https://id.example.org true [example.org]":    {},
		"https://id.example.org false [example.org]":   {KeepsInsecureCookies: true},
		"https://id.example.org true [id.example.org]": {Cookies: realm.Cookies{Domains: []string{"id.example.org"}}},
		"http://sso.example.org false [example.org]":   {PublicOrigin: "http://sso.example.org"},
		"http://localhost:8080 false []":               {PublicOrigin: "http://localhost:8080"},
	} {
		d := file.WithPublicURL([]byte(`{"url":"https://id.example.org","cookieDomains":["example.org"]}`))
		if got := fmt.Sprintf("%s %v %v", d.PublicOrigin, d.Cookies.Secure, d.Cookies.Domains); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
