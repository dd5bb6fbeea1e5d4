package users_test

import (
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/users/identity"
)

const alpha = "/realms/root/realms/alpha/users/"

// newSupportFixture returns a fixture with the user ann, and the session token of a user with the support role.
func newSupportFixture(t *testing.T, ann identity.Identity) (*apitest.Fixture, session.TokenID) {
	t.Helper()
	r := apitest.New(t)
	ann.Realm, ann.Name = "/alpha", "ann"
	for _, who := range []identity.Identity{
		ann, {Realm: "/alpha", Name: "sam", Attributes: map[string][]string{identity.AttributeRole: {"support"}}},
	} {
		if _, err := r.Users.PutIdentity(t.Context(), who, true); err != nil {
			t.Fatal(err)
		}
	}
	token, _ := r.Login("/alpha", "sam")
	return r, token
}

// The support role can set a temporary password and unlock an account. It can change nothing else, however the
// request spells the attributes.
func TestSupportRolePermissions(t *testing.T) {
	for body, want := range map[string]int{
		`{"username":"ann","userpassword":"Spring-Horse-8","pwdReset":["TRUE"]}`:       200,
		`{"Password":"Spring-Horse-8","pwdReset":"true"}`:                              200,
		`{"INETUSERSTATUS":["Active"]}`:                                                200,
		`{"userpassword":"short","pwdReset":"TRUE"}`:                                   400,
		`{"userpassword":"Spring-Horse-8"}`:                                            403,
		`{"userpassword":"Spring-Horse-8","pwdReset":"FALSE"}`:                         403,
		`{"userpassword":"Spring-Horse-8","pwdReset":[]}`:                              403,
		`{"userpassword":"Spring-Horse-8","pwdReset":["TRUE","FALSE"]}`:                400,
		`{"userpassword":"Spring-Horse-8","PWDRESET":"TRUE"}`:                          403,
		`{"userpassword":"Spring-Horse-8","pwdReset":"TRUE","mail":"sam@example.com"}`: 403,
		`{"userpassword":"Spring-Horse-8","pwdReset":"TRUE","_admin":false}`:           403,

		`{"pwdReset":"TRUE"}`:                       403,
		`{"_hash":"$2b$04$x","pwdReset":"TRUE"}`:    403,
		`{"inetuserstatus":"Inactive"}`:             403,
		`{"inetUserStatus":"Active","mail":null}`:   403,
		`{"inetUserStatus":"Active","sn":[]}`:       403,
		`{"sojournRole":"support"}`:                 403,
		`{"SojournRole":"support"}`:                 403,
		`{"oathDeviceProfiles":[]}`:                 403,
		`{"userpassword":"a","password":"Other-1"}`: 403,
	} {
		r, token := newSupportFixture(t, identity.Identity{Hash: "hash of old", Attributes: map[string][]string{"mail": {"ann@example.com"}, "sn": {"A"}}})
		theirs, _ := r.Login("/alpha", "ann")
		a := r.Do(apitest.Request{Method: "PUT", Path: alpha + "ann", Body: body, Cookie: token, Header: map[string]string{"If-Match": "*"}})
		if a.Code != want {
			t.Errorf("%s: %d %s", body, a.Code, a.Body)
		}
		now, gives := r.Users.All["/alpha"]["ann"], want == 200 && strings.Contains(strings.ToLower(body), "password")
		if now.MustChangePassword() != gives || (now.Hash == "hash of Spring-Horse-8") != gives || len(now.Attributes["mail"]) != 1 || len(now.Attributes["sn"]) != 1 {
			t.Errorf("%s: unexpected stored user %+v", body, now)
		}
		if _, err := r.Store.Session(t.Context(), theirs); (err != nil) != gives {
			t.Errorf("%s: looking up ann's session gives %v; only a new password should end it", body, err)
		}
	}
}

// The support role cannot reset an agent's password, because applications depend on it.
func TestSupportCannotResetAgentPassword(t *testing.T) {
	r, token := newSupportFixture(t, identity.Identity{Hash: "hash of old", Attributes: map[string][]string{"agentType": {"WebAgent"}}})
	a := r.Do(apitest.Request{Method: "PUT", Path: alpha + "ann", Body: `{"userpassword":"Spring-Horse-8","pwdReset":"TRUE"}`, Cookie: token})
	if now := r.Users.All["/alpha"]["ann"]; a.Code != 403 || now.Hash != "hash of old" || now.MustChangePassword() {
		t.Errorf("got %d %s and the stored agent %+v, want 403 and no change", a.Code, a.Body, now)
	}
}

// The realm's settings, not the support user's request, decide whether sessions survive a password reset.
func TestSessionsAfterSupportPasswordReset(t *testing.T) {
	const body = `{"userpassword":"Spring-Horse-8","pwdReset":"TRUE"}`
	r, token := newSupportFixture(t, identity.Identity{})
	theirs, _ := r.Login("/alpha", "ann")
	r.Expect("asked to keep them", apitest.Request{Method: "PUT", Path: alpha + "ann?keepSessions=true", Body: body, Cookie: token}, 403, apitest.MissingRoleBody("administrator", "in the realm /alpha"))
	r.Realms["/alpha"].Passwords.KeepSessions = true
	if w := r.Do(apitest.Request{Method: "PUT", Path: alpha + "ann", Body: body, Cookie: token}); w.Code != 200 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if _, err := r.Store.Session(t.Context(), theirs); err != nil {
		t.Errorf("the session did not survive although the realm keeps sessions: %v", err)
	}
}

// The support role can lift temporary and permanent lockouts, but cannot enable an account that an administrator
// disabled.
func TestSupportUnlocksButCannotEnableAccounts(t *testing.T) {
	for name, tt := range map[string]struct {
		ann  identity.Identity
		want int
	}{
		"a lock that ends":   {identity.Identity{Failures: identity.Failures{Until: apitest.Noon.Add(time.Hour), Locks: 1}}, 200},
		"AM's duration 0":    {identity.Identity{Status: identity.Inactive, Failures: identity.Failures{Count: 5, Locks: 1}}, 200},
		"an administrator":   {identity.Identity{Status: identity.Inactive, Failures: identity.Failures{Count: 4, Locks: 1}}, 403},
		"one who has a role": {identity.Identity{Attributes: map[string][]string{identity.AttributeRole: {"reader"}}}, 403},
	} {
		r, token := newSupportFixture(t, tt.ann)
		w := r.Do(apitest.Request{Method: "PUT", Path: alpha + "ann", Body: `{"inetUserStatus":"Active"}`, Cookie: token})
		if now := r.Users.All["/alpha"]["ann"]; w.Code != tt.want || now.Locked(r.Now) != (tt.want == 403 && tt.ann.Locked(r.Now)) {
			t.Errorf("%s: %d %s, the stored user is %+v", name, w.Code, w.Body, now)
		}
	}
	r, token := newSupportFixture(t, identity.Identity{Status: identity.Inactive, Failures: identity.Failures{Count: 5, Locks: 1}})
	if w := r.Do(apitest.Request{Method: "PUT", Path: alpha + "ann", Body: `{"inetUserStatus":"Inactive"}`, Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 200 {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	if w := r.Do(apitest.Request{Method: "PUT", Path: alpha + "ann", Body: `{"inetUserStatus":"Active"}`, Cookie: token}); w.Code != 403 || !strings.Contains(w.Body.String(), "disabled, not locked") {
		t.Errorf("locked, and then disabled: %d %s", w.Code, w.Body)
	}
}

// The reader and support roles see profiles without credentials, attributes that may be secret, or device
// locations. A query filter does not match on these values either.
func TestReadersSeeNoSensitiveAttributes(t *testing.T) {
	ann := identity.Identity{Attributes: map[string][]string{
		"mail": {"ann@example.com"}, "kbaInfo": {"blue"}, "resetToken": {"tok-1"}, "apiKey": {"tok-1"}, "webauthnDeviceProfiles": {`{"uuid":"1","key":"k"}`},
		"oathDeviceProfiles": {`{"uuid":"2","sharedSecret":"s","recoveryCodes":["r"]}`},
		"deviceProfiles":     {`{"identifier":"d","alias":"Phone","location":{"latitude":51},"metadata":{"platform":{"locale":"en"}},"lastSelectedDate":1}`},
	}}
	r, support := newSupportFixture(t, ann)
	r.Expect("a user", apitest.Request{Method: "GET", Path: alpha + "ann", Cookie: support}, 200,
		`{"_id":"ann","_rev":"#","realm":"/alpha","username":"ann","mail":["ann@example.com"],"inetUserStatus":["Active"]}`)
	find := func(filter string) string {
		return r.Do(apitest.Request{Method: "GET", Path: strings.TrimSuffix(alpha, "/") + "?_queryFilter=" + filter, Cookie: support}).Body.String()
	}
	if got := find("mail+sw+%22ann%22"); !strings.Contains(got, "ann@example.com") || strings.Contains(got, "tok-1") || strings.Contains(got, "DeviceProfiles") {
		t.Errorf("listed: %s", got)
	}
	for _, filter := range []string{"kbaInfo+co+%22bl%22", "resetToken+pr", "deviceProfiles+co+%2251%22"} {
		if got := find(filter); strings.Contains(got, "ann") {
			t.Errorf("the filter %s matched a hidden attribute: %s", filter, got)
		}
	}
	r.Expect("where a device was", apitest.Request{Method: "GET", Path: alpha + "ann/devices/profile/d", Cookie: support}, 200,
		`{"_id":"d","_rev":"#","alias":"Phone","identifier":"d","lastSelectedDate":1}`)
}

// If the caller's role cannot be looked up, the response is 503. The caller is not treated as a user without a
// role.
func TestFailedRoleLookupReturns503(t *testing.T) {
	r, token := newSupportFixture(t, identity.Identity{})
	r.Users.Fail = identity.ErrUnavailable
	for _, a := range []apitest.Request{
		{Method: "GET", Path: alpha + "ann"},
		{Method: "PUT", Path: alpha + "ann", Body: `{"inetUserStatus":"Active"}`},
		{Method: "GET", Path: strings.TrimSuffix(alpha, "/") + "?_queryFilter=true"},
		{Method: "GET", Path: `/realms/root/realms/alpha/sessions?_queryFilter=username+eq+"ann"`},
		{Path: "/realms/root/realms/alpha/sessions?_action=logoutByUser", Body: `{"username":"ann"}`},
	} {
		a.Cookie = token
		r.Expect(a.Path, a, 503, apitest.Unavailable)
	}
}
