package account_test

import (
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func TestDescribe(t *testing.T) {
	before := identity.Identity{Name: "ann", Hash: "old", Status: identity.Active, Attributes: attributes("oathDeviceProfiles", app)}
	before.Attributes[identity.AttributeLinks] = []string{"work-2"}
	fail := func(lock time.Duration) identity.Change {
		return identity.CountFailure{At: noon(), Policy: realm.Lockout{Enabled: true, Failures: 1, Duration: lock}}
	}
	revoke := identity.SetAttributes{Attributes: map[string][]string{identity.AttributeRevocation: identity.Revocation{}.Next(noon(), identity.Digest{}, false).Values()}}
	for name, c := range map[string]struct {
		change  identity.Change
		inLogin bool
		want    string
	}{
		"a reset":             {change: identity.CompareAndSet{Hash: "new", Attributes: attributes(identity.AttributeReset, "TRUE")}, want: "temporary password set"},
		"a new password":      {change: identity.SetPassword{Hash: "new"}, inLogin: true, want: "password changed"},
		"a lost phone":        {change: identity.SetAttributes{Attributes: map[string][]string{"oathDeviceProfiles": nil}}, want: "authenticator app removed"},
		"a passkey":           {change: setAttributes("webauthnDeviceProfiles", passkey), want: "passkey added"},
		"a provider":          {change: identity.SetAttributes{Attributes: map[string][]string{identity.AttributeLinks: {"work-2", "office-7"}}}, want: "identity provider linked"},
		"another provider":    {change: setAttributes(identity.AttributeLinks, "home-1"), want: "identity provider unlinked; identity provider linked"},
		"an address":          {change: setAttributes("mail", "private@example.com"), want: "profile changed: mail"},
		"a role":              {change: identity.CompareAndSet{Admin: new(true)}, want: "role set to administrator"},
		"a rename":            {change: identity.CompareAndSet{Name: "anna"}, want: "renamed from ann to anna"},
		"a lock":              {change: fail(time.Hour), inLogin: true, want: "locked"},
		"a lock without end":  {change: fail(0), inLogin: true, want: "locked"},
		"a revocation":        {change: revoke, want: "all sessions revoked"},
		"what a login writes": {change: identity.CountLogin{}, inLogin: true},
	} {
		e := account.Event{Before: before, After: identity.Apply(before, c.change)}
		e.Changes = account.Diff(e.Before, e.After)
		if c.inLogin {
			e.Actor.Tracking = "1"
		}
		if got := strings.Join(e.Describe(), "; "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
