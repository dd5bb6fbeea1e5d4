package daemon

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/http/server"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap/ldaptest"
)

// startDirectory puts the users of the realm /alpha in a new LDAP server.
func startDirectory(t testing.TB, c *config.Config) *ldaptest.Server {
	directory := ldaptest.Start(t)
	c.LDAP = []config.LDAP{{
		Realm: string(alphaRealm), Servers: []string{"ldap://" + directory.Addr}, Plaintext: true, BaseDN: "dc=example",
		UserAttribute: "uid", Filter: "(objectClass=person)", Connections: 2, Timeout: time.Minute,
	}}
	return directory
}

func entryDN(name string) string { return "uid=" + name + ",dc=example" }

// staffEntry returns the LDIF of a user in the group staff, who has firstPassword.
func staffEntry(name string) string {
	return fmt.Sprintf("dn: %s\nobjectClass: person\nuid: %s\nentryUUID: %s\nmemberOf: staff\nuserPassword: %s\n",
		entryDN(name), name, identity.Identity{Name: name}.DerivedID(), firstPassword)
}

// BenchmarkAccess measures the handlers of forward auth and introspection on a real store, without
// the HTTP server.
func BenchmarkAccess(b *testing.B) {
	for _, store := range []string{"local", "LDAP"} {
		c := testConfig(b, nil)
		c.Log = slog.New(slog.DiscardHandler)
		if store == "LDAP" {
			startDirectory(b, &c.Config).Add(b, staffEntry("kim"))
		}
		m := start(b, c, nil)
		if store == "local" {
			m.mustOperate(b, http.MethodPut, "/json"+alphaPath+"/users/kim", `{"userPassword":"`+firstPassword+`","isMemberOf":["staff"]}`, http.StatusCreated)
		}
		benchmarkAccess(b, m, store)
	}
}

func benchmarkAccess(b *testing.B, m *member, store string) {
	configure := func(path, body string) {
		if status, text := m.request(b, http.MethodPut, "/json"+alphaPath+"/realm-config/"+path, strings.NewReader(body), m.operatorHeader()...); status > http.StatusCreated {
			b.Fatal(text)
		}
	}
	configure("services/oauth-oidc", `{`+skipConsentSetting+`}`)
	configure("agents/OAuth2Client/app", `{"coreOAuth2ClientConfig":{"userpassword":"`+appSecret+`","redirectionUris":["`+appRedirectURI+`"],"scopes":["openid","profile"]},`+
		`"advancedOAuth2ClientConfig":{"isConsentImplied":true}}`)
	configure("forwardAuthApps/app", `{"url":"http://app.example.com","rules":[{"path":"/items","allowedGroups":["staff"]}]}`)
	m.mustOperate(b, http.MethodPut, "/json"+alphaPath+"/policies/items",
		`{"active":true,"resources":["http://app.example.com/items/*?*"],"actionValues":{"GET":true},`+inStaff+`}`, http.StatusCreated)
	var tokens struct {
		Session string `json:"tokenId"`
		Access  string `json:"access_token"`
	}
	_, text := m.request(b, http.MethodPost, "/json"+alphaPath+"/authenticate", nil, "X-OpenAM-Username", "kim", "X-OpenAM-Password", firstPassword)
	json.Unmarshal([]byte(text), &tokens)

	// prepare returns a function that sends a request, as a POST if it has a form.
	prepare := func(path, form string) func() *httptest.ResponseRecorder {
		mounts := m.server.Mounts()
		handler := mounts[slices.IndexFunc(mounts, func(mount server.Mount) bool { return strings.HasPrefix(path, mount.Path) })].Handler
		body := strings.NewReader(form)
		r := httptest.NewRequestWithContext(b.Context(), http.MethodGet, m.base+path, body)
		r.Header.Set("Cookie", "iPlanetDirectoryPro="+tokens.Session)
		r.Header.Set("X-Forwarded-Host", "app.example.com")
		r.Header.Set("X-Forwarded-Method", http.MethodGet)
		r.Header.Set("X-Forwarded-Uri", "/items/1?tab=2")
		if form != "" {
			r.Method = http.MethodPost
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
			r.SetBasicAuth("app", url.QueryEscape(appSecret))
		}
		return func() *httptest.ResponseRecorder {
			body.Reset(form)
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, r)
			return w
		}
	}
	back, _ := url.Parse(prepare(authorizeURL(), "")().Header().Get("Location"))
	exchange := url.Values{"grant_type": {"authorization_code"}, "redirect_uri": {appRedirectURI}, "code": back.Query()["code"]}
	json.Unmarshal(prepare("/oauth2/alpha/access_token", exchange.Encode())().Body.Bytes(), &tokens)

	for _, mode := range []string{"builtIn", "enrolled"} {
		configure("services/sojourn", `{"mfa":{"mode":"`+mode+`"}}`)
		for _, request := range []struct{ name, path, form string }{
			{name: "forward-auth", path: "/forward-auth?realm=/alpha"},
			{name: "forward-auth-group", path: "/forward-auth?realm=/alpha&group=staff"},
			{name: "forward-auth-rule", path: "/forward-auth?realm=/alpha&application=app"},
			{name: "forward-auth-policy", path: "/forward-auth?realm=/alpha" + stockSetQuery},
			{name: "introspect", path: "/oauth2/alpha/introspect", form: "token=" + tokens.Access},
		} {
			b.Run(store+"/"+mode+"/"+request.name, func(b *testing.B) {
				send := prepare(request.path, request.form)
				if w := send(); w.Code != http.StatusOK || w.Body.String() == `{"active":false}` {
					b.Fatalf("%d %s", w.Code, w.Body)
				}
				b.ReportAllocs()
				for b.Loop() {
					send()
				}
			})
		}
	}
}
