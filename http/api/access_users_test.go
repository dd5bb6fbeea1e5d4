package api_test

import (
	"slices"
	"strings"
	"testing"

	"sojourn/http/api"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// toWhom lists the target users that each role in the realm /alpha may act on, for the routes where access depends
// on the target. Each letter is an allowed target:
//
//	o  oneself
//	u  a user of the same realm      U  one who has a role
//	b  a user of the realm below it  B  one who has a role
//
// Users of the parent realm (a) and of a sibling realm (s) are never allowed, so they appear in no row.
const toWhom = `
                                                                                   | user | reader    | support   | administrator
GET users/{id}                                                                     | o    | o u U b B | o u U b B | o u U b B
PUT users/{id} {"inetUserStatus":"Active"}                                         | o    | o         | o u b     | o u U b B
PUT users/{id} {"userpassword":"Spring-Horse-8","pwdReset":"TRUE"}                 |      |           | u b       | o u U b B
PUT users/{id} {"userpassword":"Spring-Horse-8"}                                   |      |           |           | o u U b B
PUT users/{id} {"inetUserStatus":"Inactive"}                                       |      |           |           | o u U b B
PUT users/{id} {"sn":"Smith"}                                                      | o    | o         | o         | o u U b B
PUT users/{id} {"mail":"x@example.com"}                                            |      |           |           | o u U b B
PUT users/{id} {"sojournRole":"reader"}                                            |      |           |           | o u U b B
PUT users/{id} {"isMemberOf":"chiefs"}                                             |      |           |           | o u U b B
PUT users/{id} {"_admin":true}                                                     |      |           |           | o u U b B
PATCH users/{id} [{"operation":"replace","field":"/pwdReset","value":"TRUE"}]      |      |           |           | o u U b B
DELETE users/{id}                                                                  |      |           |           | o u U b B
POST users/{id}?changePassword {"currentpassword":"x","userpassword":"Good-Horse"} | o    | o         | o         | o u U b B
POST users/{id}?logoutOthers                                                       | o    | o         | o         | o u U b B
POST users/{id}?invite                                                             |      |           | u b       | o u U b B
GET users/{id}/invitation                                                          |      |           | u b       | o u U b B
DELETE users/{id}/invitation                                                       |      |           | u b       | o u U b B
GET users/{id}/oauth2/applications                                                 | o    | o         | o         | o u U b B
DELETE users/{id}/oauth2/applications/{client}                                     | o    | o         | o         | o u U b B
GET users/{id}/devices/2fa/{kind}                                                  | o    | o u U b B | o u U b B | o u U b B
GET users/{id}/devices/2fa/{kind}/{uuid}                                           | o    | o u U b B | o u U b B | o u U b B
PUT users/{id}/devices/2fa/{kind}/{uuid} {"deviceName":"Mine"}                     | o    | o         | o         | o u U b B
DELETE users/{id}/devices/2fa/{kind}/{uuid}                                        | o    | o         | o u b     | o u U b B
POST users/{id}/devices/2fa/{kind}/{uuid}?recoveryCodes                            | o    | o         | o         | o u U b B
POST users/{id}/devices/2fa/{kind}?check                                           | o    | o         | o         | o u U b B
POST users/{id}/devices/2fa/{kind}?skip {"value":true}                             | o    | o         | o         | o u U b B
POST users/{id}/devices/2fa/{kind}?reset                                           | o    | o         | o         | o u U b B
GET users/{id}/groups                                                              | o    | o u U b B | o u U b B | o u U b B
GET users/{id}/providers                                                           | o    | o u U b B | o u U b B | o u U b B
DELETE users/{id}/providers/{name}                                                 | o    | o         | o u b     | o u U b B
GET users/{id}/devices/profile                                                     | o    | o u U b B | o u U b B | o u U b B
GET users/{id}/devices/profile/{identifier}                                        | o    | o u U b B | o u U b B | o u U b B
PUT users/{id}/devices/profile/{identifier} {"alias":"Mine"}                       | o    | o         | o         | o u U b B
DELETE users/{id}/devices/profile/{identifier}                                     | o    | o         | o u b     | o u U b B
GET sessions                                                                       | o    | o u U b B | o u U b B | o u U b B
POST sessions?logoutByUser {"username":"{id}"}                                     | o    | o         | o u b     | o u U b B
POST sessions?logoutByHandle {"sessionHandles":["{handle}"]}                       | o    | o         | o u b     | o u U b B
`

// open lists the routes for any session that have no target user. Of these, only notifications reports on other
// users, and only to callers who may list them.
const open = "GET serverinfo/version, POST users?idFromSession, POST users?validateGoto, GET sessions/notifications"

// others returns the target users, keyed by their letters in toWhom.
func others() map[string]identity.Identity {
	all := map[string]identity.Identity{}
	for letter, in := range map[string]realm.Name{"u": "/alpha", "b": "/alpha/sub", "a": "/", "s": "/beta"} {
		all[letter] = identity.Identity{Realm: in, Name: "ann", Status: identity.Active}
		all[strings.ToUpper(letter)] = identity.Identity{
			Realm: in, Name: "rex", Status: identity.Active, Attributes: map[string][]string{identity.AttributeRole: {"reader"}},
		}
	}
	return all
}

// allowed returns the letters of the users on whom caller may perform the request that what describes.
func allowed(t *testing.T, r *apitest.Fixture, caller identity.Identity, what string) string {
	t.Helper()
	all := others()
	all["o"] = caller
	var may []string
	for letter := range strings.SplitSeq("o u U b B a A s S", " ") {
		r.Users.All = map[realm.Name]map[string]identity.Identity{}
		for _, who := range append([]identity.Identity{caller}, all[letter]) {
			who.Attributes = map[string][]string{identity.AttributeRole: who.Attributes[identity.AttributeRole]}
			who.Hash = "hash of x"
			who.Attributes["webauthnDeviceProfiles"] = []string{`{"uuid":"uuid"}`}
			who.Attributes["deviceProfiles"] = []string{`{"identifier":"identifier"}`}
			if _, err := r.Users.PutIdentity(t.Context(), who, false); err != nil {
				t.Fatal(err)
			}
		}
		clear(r.Store.All)
		token, _ := r.Login(caller.Realm, caller.Name, apitest.WithSecondFactor)
		_, theirs := r.Login(all[letter].Realm, all[letter].Name)
		method, path, _ := strings.Cut(what, " ")
		path, body, _ := strings.Cut(path, " ")
		names := strings.NewReplacer("{id}", all[letter].Name, "{handle}", string(theirs.Handle()), "{kind}", "webauthn", "{", "", "}", "")
		path, action, acts := strings.Cut(names.Replace(path), "?")
		switch {
		case acts:
			path += "?_action=" + action
		case path == "sessions":
			path += `?_queryFilter=username+eq+"` + all[letter].Name + `"`
		}
		body = strings.NewReplacer("{id}", all[letter].Name, "{handle}", string(theirs.Handle())).Replace(body)
		if w := r.Do(apitest.Request{Method: method, Path: realmPrefix(all[letter].Realm) + "/" + path, Body: body, Cookie: token}); w.Code != 403 {
			if w.Code >= 500 || w.Code == 404 && !strings.Contains(path, "applications") && !strings.Contains(path, "providers/") && !strings.HasSuffix(path, "/invitation") {
				t.Errorf("%s of %s by %s: %d %s", what, letter, caller.Name, w.Code, w.Body)
			}
			may = append(may, letter)
		}
	}
	return strings.Join(may, " ")
}

func TestRolePermissionsOnUsers(t *testing.T) {
	r, all := mountAllModules(t)
	r.Realms["/beta"], r.Realms["/alpha/sub"] = r.Realms["/alpha"], r.Realms["/alpha"]
	tried := map[string]bool{}
	for line := range strings.Lines(toWhom) {
		what, cells, ok := strings.Cut(strings.TrimSpace(line), "|")
		if what = strings.TrimSpace(what); !ok || what == "" {
			continue
		}
		tried[strings.Join(strings.SplitN(what, " ", 3)[:2], " ")] = true
		t.Run(what, func(t *testing.T) {
			r.T = t
			var got []string
			for _, caller := range everyRole("/alpha") {
				got = append(got, allowed(t, r, caller, what))
			}
			var want []string
			for cell := range strings.SplitSeq(cells, "|") {
				want = append(want, strings.TrimSpace(cell))
			}
			if !slices.Equal(got, want) {
				t.Errorf("the allowed targets differ from toWhom: got | %s", strings.Join(got, " | "))
			}
		})
	}
	for _, e := range all {
		for _, o := range e.Operations {
			if what := route(e.Name, o); o.Access == api.AnySession && !tried[what] && !slices.Contains(strings.Split(open, ", "), what) {
				t.Errorf("%s has no row in toWhom and is not listed in open", what)
			}
		}
	}
}
