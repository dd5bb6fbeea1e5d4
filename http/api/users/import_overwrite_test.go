package users_test

import (
	"strings"
	"testing"

	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

const overwritePath = "/users?_action=import&overwrite=true"

// newFixtureWithRoles adds the administrator boss, who has an authenticator app, and sam, whose group has a role.
func newFixtureWithRoles(t *testing.T) *apitest.Fixture {
	r := newFixtureWithIDs(t)
	r.Realms[realm.Root].Roles.Support = []string{"desk"}
	all := r.Users.All[realm.Root]
	all["boss"] = identity.Identity{Realm: realm.Root, Name: "boss", Hash: "x", Attributes: map[string][]string{"oathDeviceProfiles": {`{"uuid":"app"}`}}}.WithAdmin(true)
	all["sam"] = identity.Identity{Realm: realm.Root, Name: "sam", Hash: "x", Attributes: map[string][]string{
		"memberOf": {"desk"}, "mail": {"sam@example.com"}, identity.AttributeUnverifiedEmail: {"sam@example.com"},
	}}
	return r
}

func TestImportTakesNoAccountByAccident(t *testing.T) {
	const anyID, anyRole = "&allowDifferentId=true", "&allowAdministrators=true"
	for _, tt := range []struct{ name, fields, needs string }{
		{"ann", `"userpassword":"Another-Horse-9"`, ""},
		{"ann", `"_stableId":"ID-ANN","sn":"Lee"`, ""},
		{"ann", `"entryUUID":"other"`, anyID},
		{"ann", `"_stableId":"other","sn":"Lee"`, anyID},
		{"boss", `"sn":"Lee"`, ""},
		{"boss", `"userpassword":"Another-Horse-9"`, anyRole},
		{"boss", `"oathDeviceProfiles":[]`, anyRole},
		{"boss", `"entryUUID":"other"`, anyID + anyRole},
		{"sam", `"mail":"eve@example.com"`, anyRole},
		{"sam", `"sojournUnverifiedMail":[]`, anyRole},
		{"sam", `"mobile":"+15550100"`, anyRole},
		{"sam", `"aliasList":"google-9"`, anyRole},
	} {
		for _, allowed := range []string{"", anyID, anyRole, anyID + anyRole} {
			r := newFixtureWithRoles(t)
			before := r.Users.All[realm.Root][tt.name].Fingerprint(r.Now)
			line := `{"username":"` + tt.name + `",` + tt.fields + `}`
			report := r.Do(apitest.Request{Path: overwritePath + allowed, Body: line, Header: apitest.Bearer(apitest.OperatorToken)}).Body.String()
			changed := r.Users.All[realm.Root][tt.name].Fingerprint(r.Now) != before
			if want := strings.Contains(allowed, tt.needs); changed != want || strings.Contains(report, `"failed":1`) == want {
				t.Errorf("%s with %q: changed %t, %s", line, allowed, changed, report)
			}
		}
	}
}

func TestImportOfOwnAccountRequiresTheSameLoginAsPut(t *testing.T) {
	for _, fields := range []string{`"oathDeviceProfiles":[]`, `"userpassword":"Another-Horse-9"`, `"entryUUID":"other"`} {
		r := newFixtureWithRoles(t)
		token, _ := r.Login(realm.Root, "boss", func(s *session.Session) {
			s.Admin = true
			s.Properties[session.PropertyMethods] = "password=1 totp=1"
		})
		before := r.Users.All[realm.Root]["boss"].Fingerprint(r.Now)
		w := r.Do(apitest.Request{Path: overwritePath + "&allowDifferentId=true&allowAdministrators=true", Body: `{"username":"BOSS",` + fields + `}`, Cookie: token})
		if w.Code != 403 || r.Users.All[realm.Root]["boss"].Fingerprint(r.Now) != before {
			t.Errorf("%s: %d %s", fields, w.Code, w.Body)
		}
	}
}
