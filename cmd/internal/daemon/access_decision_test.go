package daemon

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap/ldaptest"
)

// The callers of the access decision, in the groups for which an accessState can differ.
const (
	authorizationCallers = "authorization,device approval,"
	tokenCallers         = "code exchange,device poll,refresh,userinfo,tokeninfo,introspection,refresh introspection,"
	proxyCallers         = "forward auth,"
	bareProxyCallers     = "forward auth without a rule,"
	roleCallers          = "console,API,"
	allCallers           = bareProxyCallers + proxyCallers + authorizationCallers + tokenCallers + roleCallers
)

// accessState is a change after a user of the group staff has logged in and received tokens. That
// group has the reader role, and is the only one that the client and the proxy allow.
type accessState struct {
	name       string
	onlyLDAP   bool
	twoFactors bool // the login uses an authenticator app
	change     func(u *accessUser)
	// The callers that are in neither list must refuse.
	allowed, unavailable string
}

func accessStates() []accessState {
	setInLDAP := func(attribute, value string) func(*accessUser) {
		return func(u *accessUser) { u.directory.Set(entryDN(u.name), attribute, value) }
	}
	setPolicy := func(policy string) func(*accessUser) {
		return func(u *accessUser) { u.setPolicy(policy) }
	}
	now := time.Now().UTC().Format("20060102150405Z")
	return []accessState{
		{name: "unchanged", change: func(*accessUser) {}, allowed: allCallers},
		{name: "disabled", change: func(u *accessUser) { u.edit(`{"inetUserStatus":"Inactive"}`, "inetUserStatus", "Inactive") }},
		{name: "deleted", change: (*accessUser).remove},
		{name: "replaced by a namesake", change: func(u *accessUser) {
			u.remove()
			u.create()
			u.edit(`{}`, "entryUUID", "0c1e3a52-7c1b-4a58-9d0e-2b6f4a1c9e77")
		}},
		{name: "password reset", change: func(u *accessUser) { u.edit(`{"userPassword":"`+secondPassword+`"}`, "pwdChangedTime", now) }},
		{name: "logged out", change: func(u *accessUser) { u.requireOK(u.sessionAction("logout", u.session)) }},
		{name: "all sessions revoked", change: func(u *accessUser) {
			u.requireOK(u.do(http.MethodPost, alphaPath+"/sessions?_action=logoutByUser", `{"username":"`+u.name+`"}`, u.operatorHeader()...))
		}},
		{name: "must change the password", onlyLDAP: true, change: setInLDAP("pwdReset", "TRUE")},
		{name: "MFA for the realm", change: setPolicy(`"mfa":{"mode":"always"}`)},
		{name: "MFA for the group", change: setPolicy(`"mfa":{"groups":["staff"]}`)},
		{name: "MFA for the role", change: setPolicy(`"mfa":{"role":"reader"}`)},
		{name: "MFA for another group", change: setPolicy(`"mfa":{"groups":["finance"]}`), allowed: allCallers},
		{name: "MFA with two factors", twoFactors: true, change: setPolicy(`"mfa":{"mode":"always"}`), allowed: allCallers},
		{name: "MFA with a removed app", twoFactors: true, change: func(u *accessUser) {
			u.setPolicy(`"mfa":{"mode":"always"}`)
			u.setApps()
		}},
		{name: "enrolled mode without an app", change: setPolicy(`"mfa":{"mode":"enrolled"}`), allowed: allCallers},
		{name: "enrolled mode with an unused app", change: func(u *accessUser) {
			u.setPolicy(`"mfa":{"mode":"enrolled"}`)
			u.setApps(authenticatorApp)
		}},

		// In these states, the callers have different rules.
		{name: "left the group", change: func(u *accessUser) { u.edit(`{"isMemberOf":["guests"]}`, "memberOf", "guests") }, allowed: bareProxyCallers},
		{
			name: "only a role needs an unused app", change: func(u *accessUser) { u.setApps(authenticatorApp) },
			allowed: bareProxyCallers + proxyCallers + authorizationCallers + tokenCallers,
		},
		{name: "MFA for the applications", allowed: bareProxyCallers + roleCallers, change: func(u *accessUser) {
			u.patchClient(`{"sojournConfig":{"requireMfa":true}}`)
			u.proxyRule += "&requireMfa=true"
		}},
		{name: "another journey, which tokens do not record", allowed: bareProxyCallers + tokenCallers, change: func(u *accessUser) {
			u.setPolicy(`"administrators":{"journey":"Login"}`)
			u.patchClient(`{"advancedOAuth2ClientConfig":{"treeName":"Login"}}`)
			u.proxyRule += "&acr=Login"
		}},
		{name: "a lock does not log users out", onlyLDAP: true, change: setInLDAP("pwdAccountLockedTime", now), allowed: bareProxyCallers + proxyCallers + roleCallers},

		// The outage lasts, so it must be the last state.
		{name: "LDAP is down", onlyLDAP: true, change: func(u *accessUser) { u.directory.SetDown(true) }, unavailable: allCallers},
	}
}

func TestAccessDecisionOfEveryCaller(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	for _, store := range []string{"local", "LDAP"} {
		for _, clientSide := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s,clientSide=%t", store, clientSide), func(t *testing.T) {
				t.Parallel()
				var directory *ldaptest.Server
				s := newTestServer(t, func(c *config.Config) {
					if store == "LDAP" {
						directory = startDirectory(t, c)
					}
				})
				s.set(realm.DocumentAuthentication, fmt.Sprintf(`{"general":{"statelessSessionsEnabled":%t}}`, clientSide))
				s.configureProvider(`{` + skipConsentSetting + `}`)
				s.addPasswordJourney("PasswordOnly")
				for n, state := range accessStates() {
					if state.onlyLDAP && directory == nil {
						continue
					}
					t.Run(state.name, func(t *testing.T) {
						u := &accessUser{testServer: &testServer{member: s.member, t: t}, directory: directory, name: fmt.Sprint("user", n)}
						u.logIn(state.twoFactors)
						if u.storedSession(u.session).ClientSide != clientSide {
							t.Fatal("the session is of the wrong kind")
						}
						callers := u.prepareCallers()
						state.change(u)
						state.check(t, callers)
					})
				}
			})
		}
	}
}

func (state accessState) check(t *testing.T, callers map[string]func() apiResponse) {
	for name := range strings.SplitSeq(strings.TrimSuffix(allCallers, ","), ",") {
		want := "refused"
		switch {
		case strings.Contains(","+state.allowed, ","+name+","):
			want = "allowed"
		case strings.Contains(","+state.unavailable, ","+name+","):
			want = "unavailable"
		}
		if a := callers[name](); a.accessOutcome() != want {
			t.Errorf("%s: %s, want %s: %d %.100q", name, a.accessOutcome(), want, a.status, a.header.Get("Location")+a.text)
		}
	}
}

func (a apiResponse) accessOutcome() string {
	switch {
	case a.status == http.StatusServiceUnavailable:
		return "unavailable"
	case a.status > http.StatusForbidden:
		return "failed"
	case a.status == http.StatusOK && a.text != `{"active":false}`, strings.HasPrefix(a.header.Get("Location"), appRedirectURI+"?client_id=app&code="):
		return "allowed"
	}
	return "refused"
}

// accessUser is the user of one accessState.
type accessUser struct {
	*testServer
	directory                *ldaptest.Server // nil for a local user
	name, session, proxyRule string
}

const authenticatorApp = `{"uuid":"1","sharedSecret":"` + totpSecret + `"}`

func (u *accessUser) create() {
	if u.directory == nil {
		u.requireOK(u.putUser(u.name, `{"userPassword":"`+firstPassword+`","isMemberOf":["staff"]}`))
		return
	}
	u.directory.Add(u.t, staffEntry(u.name))
}

func (u *accessUser) remove() {
	if u.directory == nil {
		u.requireOK(u.do(http.MethodDelete, alphaPath+"/users/"+u.name, "", u.operatorHeader()...))
		return
	}
	u.directory.Delete(entryDN(u.name))
}

// edit sends body for a local user, and sets the attribute for an LDAP user.
func (u *accessUser) edit(body, attribute, value string) {
	if u.directory == nil {
		u.requireOK(u.putUser(u.name, body))
		return
	}
	u.directory.Set(entryDN(u.name), attribute, value)
}

// setApps replaces the authenticator apps without revoking anything.
func (u *accessUser) setApps(apps ...string) {
	if u.directory != nil {
		u.directory.Set(entryDN(u.name), string(factor.OATH), apps...)
		return
	}
	if _, err := u.store.UpdateIdentity(u.context(), alphaRealm, u.name, identity.SetAttributes{Attributes: map[string][]string{string(factor.OATH): apps}}); err != nil {
		u.t.Fatal(err)
	}
}

func (u *accessUser) setPolicy(policy string) {
	u.set(realm.DocumentSojourn, `{"roles":{"readers":["staff"]},`+policy+`}`)
}

func (u *accessUser) patchClient(body string) {
	u.requireOK(u.do(http.MethodPatch, alphaPath+"/realm-config/agents/OAuth2Client/app", body, u.operatorHeader()...))
}

// logIn creates the user and a session.
func (u *accessUser) logIn(twoFactors bool) {
	u.create()
	u.setPolicy(`"mfa":{"mode":"enrolled"}`)
	if twoFactors {
		u.setApps(authenticatorApp)
	}
	step := u.reply(u.begin("PasswordOnly"), u.name, firstPassword)
	if twoFactors {
		step = u.fill(step, []string{currentCode()})
	}
	u.session = u.requireOK(step).field(u.t, "tokenId")
	u.setPolicy(`"mfa":{"mode":"builtIn"}`)
}

// prepareCallers obtains the user's codes and tokens, and returns a request for each caller.
func (u *accessUser) prepareCallers() map[string]func() apiResponse {
	u.proxyRule = "&group=staff"
	u.patchClient(`{"sojournConfig":{"allowedGroups":["staff"],"requireMfa":false},` +
		`"advancedOAuth2ClientConfig":{"treeName":"PasswordOnly","grantTypes":["authorization_code","refresh_token","` + realm.GrantTypeDeviceCode + `"]}}`)
	cookie := []string{"Cookie", "iPlanetDirectoryPro=" + u.session}
	get := func(path string, headers ...string) func() apiResponse {
		return func() apiResponse { return u.getPath(path, headers...) }
	}
	post := func(endpoint string, form url.Values, headers ...string) func() apiResponse {
		form.Set("client_id", "app")
		form.Set("client_secret", appSecret)
		return func() apiResponse {
			return u.postOAuth(endpoint, "application/x-www-form-urlencoded", form.Encode(), headers...)
		}
	}
	newExchange := func() func() apiResponse {
		return post("access_token", url.Values{"grant_type": {"authorization_code"}, "code": u.authorize(u.session).Query()["code"], "redirect_uri": {appRedirectURI}})
	}
	newToken := func(kind string) string { return u.requireOK(newExchange()()).field(u.t, kind) }
	newDevice := func() (approve, poll func() apiResponse) {
		codes := u.requireOK(post("device/code", url.Values{"scope": {"openid"}})())
		return post("device/user", url.Values{"user_code": {codes.field(u.t, "user_code")}, "decision": {"allow"}, "csrf": {u.session}}, cookie...),
			post("access_token", url.Values{"grant_type": {realm.GrantTypeDeviceCode}, "device_code": {codes.field(u.t, "device_code")}})
	}
	approve, poll := newDevice()
	u.requireOK(approve())
	approve, _ = newDevice()
	accessToken := newToken("access_token")
	return map[string]func() apiResponse{
		"authorization":               get(authorizeURL(), cookie...),
		"device approval":             approve,
		"device poll":                 poll,
		"code exchange":               newExchange(),
		"refresh":                     post("access_token", url.Values{"grant_type": {"refresh_token"}, "refresh_token": {newToken("refresh_token")}}),
		"userinfo":                    get("/oauth2/alpha/userinfo", "Authorization", "Bearer "+accessToken),
		"tokeninfo":                   get("/oauth2/alpha/tokeninfo", "Authorization", "Bearer "+accessToken),
		"introspection":               post("introspect", url.Values{"token": {accessToken}}),
		"refresh introspection":       post("introspect", url.Values{"token": {newToken("refresh_token")}}),
		"forward auth":                func() apiResponse { return u.getPath("/forward-auth?realm=/alpha"+u.proxyRule, cookie...) },
		"forward auth without a rule": get("/forward-auth", cookie...),
		"console":                     get("/operate", cookie...),
		"API": func() apiResponse {
			return u.do(http.MethodGet, alphaPath+"/realm-config/sojourn/logins", "", "iPlanetDirectoryPro", u.session)
		},
	}
}

func TestConsoleAsksForEnrolledSecondFactor(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	u := &accessUser{testServer: newTestServer(t), name: "kim"}
	u.addPasswordJourney("PasswordOnly")
	u.logIn(false)
	u.setApps(authenticatorApp)
	weak := []string{"iPlanetDirectoryPro", u.session}
	if a := u.do(http.MethodGet, alphaPath+"/users?_queryFilter=true", "", weak...); a.status != http.StatusForbidden || a.field(t, "detail", "secondFactor") != "true" {
		t.Errorf("the API responds with %d %.200s", a.status, a.text)
	}
	query, found := strings.CutPrefix(u.consolePage("/users", u.session).header.Get("Location"), "/am/XUI/?")
	if !found {
		t.Fatal("the console does not redirect to the login page")
	}
	done := u.requireOK(u.fill(u.do(http.MethodPost, "/authenticate?"+query, "", weak...), []string{currentCode()}, weak...))
	if back := done.field(t, "successUrl"); back != "/am/operate/users" {
		t.Fatalf("the step-up leads to %q: %s", back, done.text)
	}
	u.requireOK(u.consolePage("/users", done.field(t, "tokenId")))
}

func TestSessionCannotReadTheProfileOfANamesakeInLDAP(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	u := &accessUser{name: "kim"}
	u.testServer = newTestServer(t, func(c *config.Config) { u.directory = startDirectory(t, c) })
	u.addPasswordJourney("PasswordOnly")
	u.logIn(false)
	readProfile := func() apiResponse {
		return u.do(http.MethodGet, alphaPath+"/users/kim", "", "iPlanetDirectoryPro", u.session)
	}
	u.requireOK(readProfile())
	u.edit(`{}`, "entryUUID", "0c1e3a52-7c1b-4a58-9d0e-2b6f4a1c9e77")
	if a := readProfile(); a.accessOutcome() != "refused" {
		t.Errorf("the old entry's session gets %d %.200s", a.status, a.text)
	}
}
