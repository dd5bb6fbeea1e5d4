package page_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

const account = "/am/XUI/account"

// newGalleryWithUser returns a gallery and the session token of a user who has devices.
func newGalleryWithUser(t *testing.T, edit ...func(*apitest.Config)) (*gallery, session.TokenID) {
	t.Helper()
	g := newGallery(t, edit...)
	if _, err := g.fixture.Users.PutIdentity(t.Context(), identity.Identity{
		Realm: "/alpha", Name: "bjensen", Hash: "hash of Old-Horse-9", Status: identity.Active,
		Attributes: map[string][]string{
			"givenName": {"Babs"}, "sn": {"Jensen"}, "mail": {"b@example.com"},
			"webauthnDeviceProfiles": {`{"uuid":"w1","deviceName":"Blue <key>","createdDate":1000,"credentialId":"AQ","recoveryCodes":["x","y"]}`},
			"oathDeviceProfiles":     {`{"uuid":"o1","sharedSecret":"JBSWY3DP","recoveryCodes":[]}`},
			"deviceProfiles":         {`{"identifier":"d/1 %","alias":"Desk","lastSelectedDate":2000,"metadata":{}}`},
		},
	}, false); err != nil {
		t.Fatal(err)
	}
	token, _ := g.fixture.Login("/alpha", "bjensen", apitest.WithSecondFactor)
	return g, token
}

// The account page shows the user's profile and sign-in methods, with links to change them and to the realm's
// account journeys.
func TestAccount(t *testing.T) {
	g, token := newGalleryWithUser(t)
	g.links = &realm.TreeLinks{Account: []realm.TreeLink{{Tree: "AddPasskey", Texts: map[string]string{"en": "Add a passkey"}}}}
	page := parse(t, g.get(account, withSession(token)).Body.String())
	for _, want := range []string{
		"Babs Jensen", "b@example.com", "Blue &lt;key&gt;", "Recovery codes left: 2", "Authenticator app", "Desk", "Remembered devices", "Add a passkey",
		`href="/am/XUI/?goto=%2Fam%2FXUI%2Faccount%3Fsaved%3Dpasskey&amp;realm=%2Falpha&amp;service=AddPasskey"`, `datetime="1970-01-01T00:00:01Z"`, `href="/am/XUI/sessions"`,
	} {
		if !strings.Contains(page.text, want) {
			t.Errorf("the page has no %s:\n%s", want, textContent(page.all("main")[0]))
		}
	}
	if strings.Contains(page.text, "JBSWY3DP") {
		t.Error("the page contains the authenticator app's secret")
	}
	if again := g.get(account+"?saved=1", withSession(token)).Body.String(); !strings.Contains(again, `data-address="/am/XUI/account"`) {
		t.Error("the page does not remove saved=1 from its URL, so a reload would repeat the confirmation")
	}
	if at := g.get(account).Header().Get("Location"); at != "/am/XUI/?goto=%2Fam%2FXUI%2Faccount&realm=%2F" {
		t.Errorf("a visitor without a session is redirected to %q, want the login page", at)
	}
}

// A user without a password gets no link to the form that asks for the old password.
func TestAccountWithoutPassword(t *testing.T) {
	g, with := newGalleryWithUser(t)
	if _, err := g.fixture.Users.PutIdentity(t.Context(), identity.Identity{Realm: "/alpha", Name: "dora", Status: identity.Active}, false); err != nil {
		t.Fatal(err)
	}
	without, _ := g.fixture.Login("/alpha", "dora")
	for token, want := range map[session.TokenID]bool{with: true, without: false} {
		if page := g.get(account, withSession(token)).Body.String(); strings.Contains(page, account+"/password") != want || !strings.Contains(page, "/XUI/sessions") {
			t.Errorf("with a password: %t\n%s", want, page)
		}
	}
}

// The account page lists the applications that have access and their scopes, and the user can revoke access.
func TestAccountPageListsAuthorizedApplications(t *testing.T) {
	g, token := newGalleryWithUser(t)
	g.fixture.Realms["/alpha"].Provider = &realm.Provider{Scopes: map[string]map[string]string{"openid": {"": ""}}}
	g.fixture.Grants.Clients = map[string]*realm.Client{"plans/1": {ID: "plans/1", Name: map[string]string{"": "Plans <1>"}}}
	for i, client := range []string{"plans/1", "mail"} {
		g.fixture.Grants.All = append(g.fixture.Grants.All, grant.Grant{
			ID: [16]byte{byte(i)}, Realm: "/alpha", Client: client, Username: "bjensen", Scopes: []string{"openid", "email"}, GrantedAt: time.Unix(1000, 0),
		})
	}
	page := parse(t, g.get(account, withSession(token)).Body.String())
	for _, want := range []string{"Applications with access", "Plans &lt;1&gt;", "Your email address", `datetime="1970-01-01T00:16:40Z"`, `aria-label="Revoke access: mail"`} {
		if !strings.Contains(page.text, want) {
			t.Errorf("the page has no %s:\n%s", want, textContent(page.all("main")[0]))
		}
	}
	answer := g.do(http.MethodPost, account, page.submit(t, 0, "Revoke access", nil).Encode(), withSession(token))
	if to := answer.Header().Get("Location"); to != account+"?saved=1" || len(g.fixture.Grants.All) != 1 || g.fixture.Grants.All[0].Client != "mail" {
		t.Errorf("%d %s, the remaining grants are %v", answer.Code, to, g.fixture.Grants.All)
	}
	if answer := g.do(http.MethodPost, account, "", withSession(token)); answer.Code != http.StatusBadRequest || len(g.fixture.Grants.All) != 1 {
		t.Errorf("a form without an application: got %d, want 400 and no revocation", answer.Code)
	}
}

// Each account form makes its change, and changes nothing if its input is invalid.
func TestAccountForms(t *testing.T) {
	stored := func(g *gallery) identity.Identity { return g.fixture.Users.All["/alpha"]["bjensen"] }
	for name, tc := range map[string]struct {
		path   string
		button string
		fill   url.Values
		alert  string // empty if the form is accepted
		want   func(identity.Identity) bool
	}{
		"name": {"/profile", "", url.Values{"givenName": {"Barbara"}}, "", func(i identity.Identity) bool {
			return slices.Equal(i.Attributes["givenName"], []string{"Barbara"}) && len(i.Attributes["mail"]) == 1
		}},
		"no name": {"/profile", "", url.Values{"givenName": {""}}, "", func(i identity.Identity) bool { return len(i.Attributes["givenName"]) == 0 }},
		"new device name": {"/device?kind=webauthn&id=w1", "", url.Values{"name": {"Green"}}, "", func(i identity.Identity) bool {
			return strings.Contains(i.Attributes["webauthnDeviceProfiles"][0], `"deviceName":"Green"`)
		}},
		"no device":            {"/device?kind=webauthn&id=w1", "Remove", nil, "", func(i identity.Identity) bool { return len(i.Attributes["webauthnDeviceProfiles"]) == 0 }},
		"no remembered device": {"/device?kind=profile&id=d%2F1+%25", "Remove", nil, "", func(i identity.Identity) bool { return len(i.Attributes["deviceProfiles"]) == 0 }},
		"not me":               {"/delete", "", url.Values{"name": {"b"}}, "That is not correct.Check what you entered and try again.", func(i identity.Identity) bool { return i.Name != "" }},
		"me":                   {"/delete", "", url.Values{"name": {"bjensen"}}, "Your account has been deleted.You can close this page.", func(i identity.Identity) bool { return i.Name == "" }},
		"differ":               {"/password", "", url.Values{"old": {"Old-Horse-9"}, "new": {"New-Horse-9"}, "repeat": {"x"}}, "The passwords do not match.", func(i identity.Identity) bool { return i.Hash == "hash of Old-Horse-9" }},
		"too simple":           {"/password", "", url.Values{"old": {"Old-Horse-9"}, "new": {"password"}, "repeat": {"password"}}, "This password cannot be used.Choose a longer password that is hard to guess.", func(i identity.Identity) bool { return i.Hash == "hash of Old-Horse-9" }},
	} {
		t.Run(name, func(t *testing.T) {
			g, token := newGalleryWithUser(t)
			g.fixture.Realms["/alpha"].Account.Deletable = true
			page := parse(t, g.get(account+tc.path, withSession(token)).Body.String())
			at := 0
			for i, f := range page.all("form") {
				for _, b := range findElements(f, "button") {
					if tc.button != "" && textContent(b) == tc.button {
						at = i
					}
				}
			}
			answer := g.do(http.MethodPost, account+tc.path, page.submit(t, at, tc.button, tc.fill).Encode(), withSession(token))
			saved := account + "?saved=1"
			if name == "no device" {
				saved = account + "?saved=removed"
			}
			if to := answer.Header().Get("Location"); tc.alert == "" && to != saved || tc.alert != "" && parse(t, answer.Body.String()).alert() != tc.alert {
				t.Errorf("%d %s\n%s", answer.Code, to, textContent(parse(t, answer.Body.String()).all("main")[0]))
			}
			if !tc.want(stored(g)) {
				t.Errorf("unexpected stored user %+v", stored(g))
			}
		})
	}
}

// A user whose login is old must sign in again before a sensitive change, and then returns to the same page.
func TestSensitiveChangeRequiresRecentLogin(t *testing.T) {
	g, _ := newGalleryWithUser(t)
	token, _ := g.fixture.Login("/alpha", "bjensen", func(s *session.Session) { s.Created = s.Created.Add(-time.Hour) }, apitest.WithSecondFactor)
	const path = account + "/device?id=w1&kind=webauthn"
	for _, answer := range []*httptest.ResponseRecorder{g.get(path, withSession(token)), g.do(http.MethodPost, path, "remove=1", withSession(token))} {
		if at := answer.Header().Get("Location"); at != "/am/XUI/?ForceAuth=true&goto="+url.QueryEscape(path)+"&realm=%2Falpha&requireMfa=enrolled" {
			t.Errorf("%d %q", answer.Code, at)
		}
	}
}

// The password form tells a locked-out user that the account is locked, not that the password is wrong.
func TestLockedOutOfAccount(t *testing.T) {
	g, token := newGalleryWithUser(t)
	who := g.fixture.Users.All["/alpha"]["bjensen"]
	who.Status = identity.Inactive
	g.fixture.Users.All["/alpha"]["bjensen"] = who
	answer := g.do(http.MethodPost, account+"/password", url.Values{"old": {"Old-Horse-9"}, "new": {"New-Horse-9"}, "repeat": {"New-Horse-9"}}.Encode(), withSession(token))
	if said := parse(t, answer.Body.String()).alert(); said != "This account is locked.Try again in 10 min." {
		t.Errorf("%d %q", answer.Code, said)
	}
}

// A browser or proxy may send the form that removes a device twice. Both responses confirm the removal.
func TestRepeatedDeviceRemoval(t *testing.T) {
	g, token := newGalleryWithUser(t)
	for attempt := range 2 {
		response := g.do(http.MethodPost, account+"/device?kind=webauthn&id=w1", "remove=1", withSession(token))
		if to := response.Header().Get("Location"); to != account+"?saved=removed" {
			t.Errorf("attempt %d: status %d, redirect to %q", attempt, response.Code, to)
		}
	}
}
