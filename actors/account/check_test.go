package account_test

import (
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Stored devices.
const (
	app     = `{"uuid":"a","sharedSecret":"00","recoveryCodes":["x","y"]}`
	passkey = `{"uuid":"p","credentialId":"AQ"}`
	phone   = `{"uuid":"h","sharedSecret":"01"}`
)

// user returns an account with a password and attributes.
func user(pairs ...string) identity.Identity {
	return identity.Identity{Name: "demo", Hash: "hash", Attributes: attributes(pairs...)}
}

func TestCheck(t *testing.T) {
	var (
		plain, withApp, withPasskey = user(), user("oathDeviceProfiles", app), user("webauthnDeviceProfiles", passkey)
		passwordless                = identity.Identity{Attributes: withPasskey.Attributes}
		enrolled, mfa               = account.Requirement{Enrolled: true}, account.Requirement{MFA: true}
		strongest                   = account.Requirement{Strongest: true}
		since, long                 = noon().Add(-15 * time.Minute), noon().Add(-time.Hour)
		recent                      = account.Requirement{Strongest: true, Since: since}
	)
	by := func(methods ...account.Method) account.Methods {
		return methodsUsedAt(noon(), methods...)
	}
	for name, tc := range map[string]struct {
		who   identity.Identity
		proof account.Methods
		need  account.Requirement
		want  account.Gap
	}{
		"no requirement":                      {withApp, account.Methods{}, account.Requirement{}, account.Satisfied},
		"nothing is enrolled":                 {plain, by(account.Password), enrolled, account.Satisfied},
		"an app is skipped":                   {withApp, by(account.Password, account.EmailCode), enrolled, account.NeedsSecondFactor},
		"an app is used":                      {withApp, by(account.TOTP), enrolled, account.Satisfied},
		"a phone is skipped":                  {user("pushDeviceProfiles", phone), by(account.Password), enrolled, account.NeedsSecondFactor},
		"a phone is used":                     {user("pushDeviceProfiles", phone), by(account.Push), enrolled, account.Satisfied},
		"a recovery code":                     {withPasskey, by(account.Password, account.RecoveryCode), strongest, account.Satisfied},
		"a kind that was removed since":       {withPasskey, by(account.Password, account.TOTP), enrolled, account.NeedsSecondFactor},
		"an unreadable app":                   {user("oathDeviceProfiles", "encrypted"), by(account.Password), enrolled, account.NeedsSecondFactor},
		"an attribute in another case":        {user("OATHDEVICEPROFILES", app), by(account.Password), enrolled, account.NeedsSecondFactor},
		"an attribute without values":         {identity.Identity{Attributes: map[string][]string{"oathDeviceProfiles": {}}}, by(), enrolled, account.Satisfied},
		"only a device key is enrolled":       {user("boundDevices", passkey), by(account.Password, account.DeviceKey), mfa, account.NeedsEnrollment},
		"a device key next to an app":         {user("boundDevices", passkey, "oathDeviceProfiles", app), by(account.Password, account.DeviceKey), mfa, account.Satisfied},
		"a device key that is not bound":      {withApp, by(account.Password, account.DeviceKey), mfa, account.NeedsSecondFactor},
		"an old cookie signs in":              {withApp, by(account.RememberMe, account.Unrecorded), enrolled, account.Satisfied},
		"an old cookie is not MFA":            {withApp, by(account.RememberMe, account.Unrecorded), mfa, account.NeedsSecondFactor},
		"an old cookie changes nothing":       {withApp, by(account.RememberMe, account.Unrecorded), strongest, account.NeedsSecondFactor},
		"MFA without an authenticator":        {plain, by(account.Password), mfa, account.NeedsEnrollment},
		"enrollment needs a first factor":     {plain, by(), mfa, account.NeedsPassword},
		"MFA by an app without a password":    {withApp, by(account.TOTP), mfa, account.NeedsPassword},
		"MFA by a passkey":                    {withPasskey, by(account.Passkey), mfa, account.Satisfied},
		"MFA by a security key":               {passwordless, by(account.SecurityKey), mfa, account.NeedsPassword},
		"the key of a password user":          {withPasskey, by(account.SecurityKey), strongest, account.NeedsPassword},
		"the key of a passwordless user":      {passwordless, by(account.SecurityKey), strongest, account.Satisfied},
		"a password reset":                    {withApp, by(account.EmailLink), recent, account.NeedsSecondFactor},
		"a password reset with a code":        {withApp, by(account.EmailLink, account.TOTP), recent, account.Satisfied},
		"a recent code":                       {withApp, methodsUsedAt(long, account.Password).With(account.TOTP, noon()), recent, account.Satisfied},
		"an old code, a recent password":      {withApp, methodsUsedAt(since, account.TOTP).With(account.Password, noon()), recent, account.NeedsSecondFactor},
		"no method":                           {plain, by(), recent, account.NeedsPassword},
		"the last passkey, which was removed": {plain, by(account.Passkey), recent, account.NeedsPassword},
		"no method, at any time":              {plain, by(), account.Requirement{AnyMethod: true}, account.NeedsPassword},
		"a declared check by a script":        {plain, by(account.External), recent, account.Satisfied},
		"an old login":                        {plain, methodsUsedAt(since, account.Password), recent, account.NeedsPassword},
	} {
		if got := account.Check(tc.who, tc.proof, tc.need); got != tc.want {
			t.Errorf("%s: gap %d, want %d", name, got, tc.want)
		}
	}
}

func TestSessionMethods(t *testing.T) {
	x := session.Session{Created: noon(), Properties: map[string]string{session.PropertyMethods: "totp=5", session.PropertyAuthTime: "2026-03-01T11:00:00Z"}}
	if p := account.SessionMethods(x); p.String() != "totp=5" || p.Latest().Unix() != 5 {
		t.Errorf("got the proof %+v, want the session's methods and the time of the latest", p)
	}
}

func TestPolicyRequiresMFA(t *testing.T) {
	s := realm.DefaultSettings()
	s.MFA, s.Roles.Support = realm.MFA{Groups: []string{"finance"}, Role: realm.Support}, []string{"helpdesk"}
	for name, tc := range map[string]struct {
		who  identity.Identity
		want bool
	}{
		"another group":     {user("isMemberOf", "sales"), false},
		"isMemberOf":        {user("isMemberOf", "finance"), true},
		"memberOf":          {user("memberof", "cn=finance,dc=example"), true},
		"a role":            {user(identity.AttributeRole, "support"), true},
		"a role by a group": {user("isMemberOf", "helpdesk"), true},
		"an agent":          {user("isMemberOf", "finance", identity.AttributeAgent, "WebAgent"), false},
		"an IoT device":     {user("isMemberOf", "finance", identity.AttributeThing, "device"), false},
	} {
		if got := account.PolicyRequiresMFA(&s, tc.who); got != tc.want {
			t.Errorf("%s: PolicyRequiresMFA returned %t, want the opposite", name, got)
		}
	}
}

func TestChangeRequirement(t *testing.T) {
	s := realm.DefaultSettings()
	if got := account.ChangeRequirement(&s, identity.Identity{}, noon()); got != (account.Requirement{AnyMethod: true, Strongest: true, Since: noon().Add(-15 * time.Minute)}) {
		t.Errorf("by default: %+v", got)
	}
	s.Account.StrongestLogin, s.Account.MaxAuthAge = false, 0
	if got := account.ChangeRequirement(&s, identity.Identity{}, noon()); got != (account.Requirement{AnyMethod: true}) {
		t.Errorf("switched off: %+v", got)
	}
	if got := account.ChangeRequirement(&s, identity.Identity{Admin: true}, noon()); !got.Strongest {
		t.Errorf("switched off, for an administrator: %+v", got)
	}
	s.Administrators.MaxAuthAge = 5 * time.Minute
	for _, s.Account.MaxAuthAge = range []time.Duration{0, time.Hour} {
		if got := account.ChangeRequirement(&s, identity.Identity{Admin: true}, noon()); !got.Since.Equal(noon().Add(-5 * time.Minute)) {
			t.Errorf("a shorter time for administrators than %s: %+v", s.Account.MaxAuthAge, got)
		}
	}
}
