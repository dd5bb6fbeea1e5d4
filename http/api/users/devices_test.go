package users_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

const devicesPath = "/realms/root/realms/alpha/users/bjensen/devices/"

// newDevicesFixture returns a fixture with a user who has passkeys, an authenticator app, a bound device and a device
// profile.
func newDevicesFixture(t *testing.T, edit ...func(*apitest.Config)) *apitest.Fixture {
	t.Helper()
	r := apitest.New(t, edit...)
	who := identity.Identity{Realm: "/alpha", Name: "bjensen", Status: identity.Active, Attributes: map[string][]string{
		"webauthnDeviceProfiles": {
			"sealed by AM", `{"uuid":"w1","deviceName":"Phone","createdDate":1000,"credentialId":"AQ","key":{"kty":"EC","alg":"ES256","x":"secret"},"signCount":3,"recoveryCodes":["hash1","used hash2","code hash3"],"later":[1]}`,
			`{"uuid":"w2","deviceName":"Key"}`,
		},
		"oathDeviceProfiles": {`{"uuid":"o1","sharedSecret":"secret","deviceName":"App","lastAccessDate":2000}`},
		"boundDevices":       {`{"uuid":"b1","deviceId":"d","deviceName":"Tablet","key":{"n":"secret"}}`},
		"deviceProfiles":     {`{"identifier":"p1","alias":"Laptop","metadata":{"platform":"Linux"},"lastSelectedDate":3000,"secret":"secret"}`},
		"oath2faEnabled":     {"1"},
	}}
	if _, err := r.Users.PutIdentity(t.Context(), who, true); err != nil {
		t.Fatal(err)
	}
	return r
}

func listOf(devices ...string) string {
	return fmt.Sprintf(`{"result":[%s],"resultCount":%d%s`, strings.Join(devices, ","), len(devices), apitest.PageEnd)
}

// Users can list, rename and remove their devices. Responses omit the devices' keys and secrets.
func TestDevices(t *testing.T) {
	const (
		phone  = `{"_id":"w1","_rev":"#","createdDate":1000,"credentialId":"AQ","deviceName":"Phone","lastAccessDate":0,"recoveryCodesLeft":1,"uuid":"w1"}`
		key    = `{"_id":"w2","_rev":"#","createdDate":0,"credentialId":"","deviceName":"Key","lastAccessDate":0,"recoveryCodesLeft":0,"uuid":"w2"}`
		app    = `{"_id":"o1","_rev":"#","createdDate":0,"deviceName":"App","lastAccessDate":2000,"recoveryCodesLeft":0,"uuid":"o1"}`
		tablet = `{"_id":"b1","_rev":"#","createdDate":0,"deviceId":"d","deviceName":"Tablet","lastAccessDate":0,"uuid":"b1"}`
		laptop = `{"_id":"p1","_rev":"#","alias":"Laptop","identifier":"p1","lastSelectedDate":3000,"metadata":{"platform":"Linux"}}`
	)
	r := newDevicesFixture(t)
	token, _ := r.Login("/alpha", "bjensen", apitest.WithSecondFactor)
	for _, s := range []struct {
		name, method, path, body string
		status                   int
		want                     string
	}{
		{"passkeys", "GET", "2fa/webauthn?_queryFilter=true", "", 200, listOf(phone, key)},
		{"authenticator apps", "GET", "2fa/oath?_queryFilter=true", "", 200, listOf(app)},
		{"none", "GET", "2fa/push?_queryFilter=true", "", 200, listOf()},
		{"bound devices", "GET", "2fa/binding?_queryFilter=true", "", 200, listOf(tablet)},
		{"remembered devices", "GET", "profile?_queryFilter=true", "", 200, listOf(laptop)},
		{"one", "GET", "2fa/webauthn/w1", "", 200, phone},
		{"nobody's", "GET", "2fa/webauthn/w3", "", 404, apitest.NotFound},
		{"a kind that is none", "GET", "2fa/pager?_queryFilter=true", "", 404, `{"code":404,"reason":"Not Found","message":"Resource 'bjensen/devices/2fa/pager' not found"}`},
		{"rename", "PUT", "2fa/webauthn/w1", `{"deviceName":" Old\n phone ","key":null,"uuid":"w9","recoveryCodes":["mine"]}`, 200, strings.Replace(phone, "Phone", "Old phone", 1)},
		{"rename a profile", "PUT", "profile/p1", `{"alias":"Work"}`, 200, strings.Replace(laptop, "Laptop", "Work", 1)},
		{"rename to nothing", "PUT", "2fa/webauthn/w1", `{"deviceName":" "}`, 400, `{"code":400,"reason":"Bad Request","message":"deviceName is required"}`},
		{"opted out", "POST", "2fa/oath?_action=check", "", 200, `{"result":true}`},
		{"not of this", "POST", "2fa/push?_action=check", "", 200, `{"result":false}`},
		{"opt out", "POST", "2fa/push?_action=skip", `{"value":true}`, 200, `{}`},
		{"opted out", "POST", "2fa/push?_action=check", "", 200, `{"result":true}`},
		{"opt in", "POST", "2fa/push?_action=skip", `{"value":false}`, 200, `{}`},
		{"in again", "POST", "2fa/push?_action=check", "", 200, `{"result":false}`},
		{"opt out of bound devices", "POST", "2fa/binding?_action=skip", `{"value":true}`, 501, `{"code":501,"reason":"Not Implemented","message":"Users cannot opt out of this type of device"}`},
		{"codes for a bound device", "POST", "2fa/binding/b1?_action=recoveryCodes", "", 501, `{"code":501,"reason":"Not Implemented","message":"These devices have no recovery codes"}`},
		{"remove", "DELETE", "2fa/webauthn/w2", "{}", 200, key},
		{"again", "DELETE", "2fa/webauthn/w2", "", 404, apitest.NotFound},
		{"one is left", "GET", "2fa/webauthn?_queryFilter=true", "", 200, listOf(strings.Replace(phone, "Phone", "Old phone", 1))},
		{"remove all", "POST", "2fa/oath?_action=reset", "{}", 200, `{"result":true}`},
		{"all gone", "GET", "2fa/oath?_queryFilter=true", "", 200, listOf()},
		{"and in again", "POST", "2fa/oath?_action=check", "", 200, `{"result":false}`},
		{"forget a device", "DELETE", "profile/p1", "", 200, strings.Replace(laptop, "Laptop", "Work", 1)},
	} {
		r.Expect(s.name, apitest.Request{Method: s.method, Path: devicesPath + s.path, Body: s.body, Version: "1.0", Cookie: token}, s.status, s.want)
	}
	const kept = `{"createdDate":1000,"credentialId":"AQ","deviceName":"Old phone","key":{"kty":"EC","alg":"ES256","x":"secret"},"later":[1],"recoveryCodes":["hash1","used hash2","code hash3"],"signCount":3,"uuid":"w1"}`
	if got := r.Users.All["/alpha"]["bjensen"].Attributes["webauthnDeviceProfiles"]; len(got) != 2 || got[0] != "sealed by AM" || got[1] != kept {
		t.Errorf("unexpected stored passkeys: %q", got)
	}
	other, _ := r.Login("/alpha", "scarter")
	r.Expect("somebody else's", apitest.Request{Method: "GET", Path: devicesPath + "2fa/webauthn?_queryFilter=true", Cookie: other}, 403, apitest.MissingRoleBody("reader", "in the realm /alpha"))
	r.Expect("a stranger", apitest.Request{Method: "DELETE", Path: devicesPath + "2fa/webauthn/w1"}, 401, apitest.AccessDenied)
	if w := r.Do(apitest.Request{Method: "DELETE", Path: devicesPath + "2fa/webauthn/w1", Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 200 || w.Header().Get("Cache-Control") != "no-store" {
		t.Errorf("by the operator: %d %s", w.Code, w.Header())
	}
}

// New recovery codes are shown once. They replace those of all devices.
func TestRecoveryCodes(t *testing.T) {
	r := newDevicesFixture(t)
	token, _ := r.Login("/alpha", "bjensen", apitest.WithSecondFactor)
	w := r.Do(apitest.Request{Path: devicesPath + "2fa/webauthn/w1?_action=recoveryCodes", Cookie: token})
	var answer wire.RecoveryCodes
	if err := json.Unmarshal(w.Body.Bytes(), &answer); err != nil || w.Code != 200 || len(answer.Codes) != 10 {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	stored := r.Users.All["/alpha"]["bjensen"]
	for _, other := range slices.Concat(factor.Devices(stored, factor.WebAuthn), factor.Devices(stored, factor.OATH)) {
		if used, _ := other.UseRecoveryCode(answer.Codes[0], "a"); !used || len(other.RecoveryCodes) != 10 {
			t.Errorf("device %s does not have exactly the new codes: %q", other.UUID, other.RecoveryCodes)
		}
	}
	device := factor.Devices(stored, factor.WebAuthn)[0]
	if used, _ := device.UseRecoveryCode(answer.Codes[3], "a"); !used || device.Key == nil || device.SignCount != 3 {
		t.Errorf("device %+v rejected a recovery code, or lost its key or counter", device)
	}
	change, err := device.StoreChange(r.Users.All["/alpha"]["bjensen"], factor.WebAuthn, r.Now)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Users.UpdateIdentity(t.Context(), "/alpha", "bjensen", change); err != nil {
		t.Fatal(err)
	}
	w = r.Do(apitest.Request{Method: "GET", Path: devicesPath + "2fa/webauthn/w1", Cookie: token})
	if !strings.Contains(w.Body.String(), `"recoveryCodesLeft":9`) || strings.Contains(w.Body.String(), answer.Codes[4]) {
		t.Errorf("after one was used: %s", w.Body)
	}
}

// contendedStore is a store that simulates concurrent writers: it applies the next change from first before each update.
type contendedStore struct {
	*users.Writer

	first []identity.Change
}

func (b *contendedStore) Commit(ctx context.Context, w account.Write) (identity.Identity, error) {
	if len(b.first) > 0 {
		faster := b.first[0]
		b.first = b.first[1:]
		if _, err := b.UpdateIdentity(ctx, w.User.Realm, w.User.Name, faster); err != nil {
			return identity.Identity{}, err
		}
	}
	return b.Writer.Commit(ctx, w)
}

// Concurrent changes to a user's devices do not overwrite each other.
func TestConcurrentDeviceChanges(t *testing.T) {
	var store contendedStore
	r := newDevicesFixture(t, func(c *apitest.Config) {
		store.Writer, _ = c.Users.Service.Writer.(*users.Writer)
		c.Users.Service.Editor.Store = &store
	})
	added, err := factor.Device{UUID: "w3"}.StoreChange(r.Users.All["/alpha"]["bjensen"], factor.WebAuthn, r.Now)
	if err != nil {
		t.Fatal(err)
	}
	store.first = []identity.Change{added, identity.SetAttributes{Attributes: map[string][]string{"sn": {"J"}}}}
	token, _ := r.Login("/alpha", "bjensen", apitest.WithSecondFactor)
	if w := r.Do(apitest.Request{Method: "DELETE", Path: devicesPath + "2fa/webauthn/w1", Cookie: token}); w.Code != 200 {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	who := r.Users.All["/alpha"]["bjensen"]
	if left := factor.Devices(who, factor.WebAuthn); len(left) != 2 || left[0].UUID != "w2" || left[1].UUID != "w3" || len(who.Attributes["sn"]) != 1 {
		t.Errorf("a concurrent change was lost: the stored attributes are %+v", who.Attributes)
	}
}

const staleLogin = `{"code":403,"reason":"Forbidden","message":"This operation requires a login within the last 15 minutes: log in again with ForceAuth=true",` +
	`"detail":{"freshLogin":true}}`

const weakLogin = `{"code":403,"reason":"Forbidden","message":"This operation requires a login within the last 15 minutes with a second factor: ` +
	`log in again with ForceAuth=true&requireMfa=enrolled","detail":{"freshLogin":true,"secondFactor":true}}`

// Users need a recent login with their second factor to change their own authenticators.
func TestDeviceChangesRequireRecentLogin(t *testing.T) {
	r := newDevicesFixture(t)
	token, own := r.Login("/alpha", "bjensen", apitest.WithSecondFactor)
	byCookie := func(s *session.Session) {
		s.Properties[session.PropertyAuthTime] = r.Now.Add(-time.Hour).Format(time.RFC3339)
		s.Properties[session.PropertyMethods] = "password=1 rememberMe=1 securityKey=1"
	}
	remembered, _ := r.Login("/alpha", "bjensen", byCookie)
	byPassword, _ := r.Login("/alpha", "bjensen", apitest.WithPassword)
	unrecorded, _ := r.Login("/alpha", "bjensen")
	matters := []apitest.Request{
		{Path: devicesPath + "2fa/webauthn/w1?_action=recoveryCodes"},
		{Path: devicesPath + "2fa/oath?_action=skip", Body: `{"value":true}`},
		{Method: "DELETE", Path: devicesPath + "2fa/webauthn/w1"},
		{Path: devicesPath + "2fa/webauthn?_action=reset"},
	}
	ask := func(name string, with session.TokenID, status int, body string) {
		t.Helper()
		for _, a := range matters {
			a.Cookie = with
			if w := r.Do(a); w.Code != status || body != "" && w.Body.String() != body {
				t.Errorf("%s, %s %s: %d %s", name, a.Method, a.Path, w.Code, w.Body)
			}
		}
	}
	ask("remembered", remembered, http.StatusForbidden, weakLogin)
	ask("with only the password", byPassword, http.StatusForbidden, weakLogin)
	ask("in a session of release 0.3.0", unrecorded, http.StatusForbidden, weakLogin)
	r.Now = own.Created.Add(15 * time.Minute)
	ask("a quarter of an hour later", token, http.StatusForbidden, weakLogin)
	r.Expect("a new name", apitest.Request{Method: "PUT", Path: devicesPath + "2fa/webauthn/w1", Body: `{"deviceName":"Phone"}`, Cookie: token}, 200,
		`{"_id":"w1","_rev":"#","createdDate":1000,"credentialId":"AQ","deviceName":"Phone","lastAccessDate":0,"recoveryCodesLeft":1,"uuid":"w1"}`)
	r.Now = own.Created.Add(15*time.Minute - time.Second)
	ask("in time", token, http.StatusOK, "")
	r = newDevicesFixture(t, func(c *apitest.Config) {
		settings := realm.DefaultSettings()
		settings.Account.MaxAuthAge = 0
		c.API.Realms = apitest.Realms{"/": &settings, "/alpha": &settings}
	})
	token, own = r.Login("/alpha", "bjensen", apitest.WithSecondFactor)
	r.Now = own.Created.Add(20 * time.Minute)
	ask("where no fresh login is asked for", token, http.StatusOK, "")
	r = newDevicesFixture(t)
	r.Realms["/alpha"].Account.StrongestLogin = false
	remembered, _ = r.Login("/alpha", "bjensen", byCookie)
	ask("remembered, where any login is strong enough", remembered, http.StatusForbidden, staleLogin)
	token, own = r.Login("/alpha", "bjensen", apitest.WithPassword)
	r.Now = own.Created.Add(15 * time.Minute)
	ask("too late, where any login is strong enough", token, http.StatusForbidden, staleLogin)
	r.Now = own.Created
	ask("where any login is strong enough", token, http.StatusOK, "")
	r = newDevicesFixture(t)
	admin, own := r.Login("/", "amadmin", apitest.AsAdmin)
	r.Now = own.Created.Add(20 * time.Minute)
	ask("by an administrator", admin, http.StatusOK, "")
}

// The shared secret of an authenticator app is never returned, and is preserved when an administrator writes a
// profile back without it.
func TestTOTPSecretIsHiddenAndPreserved(t *testing.T) {
	r := newDevicesFixture(t)
	ask := func(method, path, body string) string {
		t.Helper()
		w := r.Do(apitest.Request{Method: method, Path: "/realms/root/realms/alpha/users" + path, Body: body, Version: "4.0", Header: apitest.Bearer(apitest.OperatorToken)})
		if w.Code != http.StatusOK {
			t.Fatalf("%s %s: %d %s", method, path, w.Code, w.Body)
		}
		return w.Body.String()
	}
	profile := ask("GET", "/bjensen", "")
	if strings.Contains(profile, "sharedSecret") || !strings.Contains(profile, "oath2faEnabled") {
		t.Errorf("an administrator sees %s", profile)
	}
	ask("PUT", "/bjensen", profile)
	if kept := r.Users.All["/alpha"]["bjensen"].Attributes["oathDeviceProfiles"]; len(kept) != 1 {
		t.Errorf("the stored authenticator apps are %q, want 1", kept)
	}
	for filter, found := range map[string]bool{`oathDeviceProfiles+pr`: true, `oathDeviceProfiles+co+"sharedSecret"`: false} {
		if list := ask("GET", "?_queryFilter="+filter, ""); strings.Contains(list, `"bjensen"`) != found || strings.Contains(list, "sharedSecret") {
			t.Errorf("%s finds %s", filter, list)
		}
	}
}
