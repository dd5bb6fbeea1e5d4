package account_test

import (
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/internal/users/identity"
)

func TestDirectoryState(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		change           func(*identity.Identity)
		blocked, revoked bool
	}{
		"unchanged":            {func(*identity.Identity) {}, false, false},
		"disabled or expired":  {func(u *identity.Identity) { u.Status = identity.Inactive }, true, true},
		"locked":               {func(u *identity.Identity) { u.Failures.Until = now.Add(time.Minute) }, true, false},
		"lock has expired":     {func(u *identity.Identity) { u.Failures.Until = now }, false, false},
		"locked, not in LDAP":  {func(u *identity.Identity) { u.Failures.Until, u.InDirectory = now.Add(time.Minute), false }, false, false},
		"password changed":     {func(u *identity.Identity) { u.Directory.SessionsRevoked = now }, false, true},
		"password too old":     {func(u *identity.Identity) { u.Directory.PasswordExpired = true }, false, false},
		"change at next logon": {func(u *identity.Identity) { u.Directory = identity.DirectoryState{PasswordExpired: true} }, true, true},
		"entry replaced":       {func(u *identity.Identity) { *u = u.WithID("id-2", now) }, false, true},
	} {
		user := identity.Identity{Name: "ann", InDirectory: true, Directory: identity.DirectoryState{PasswordChanged: now.Add(-time.Hour)}}.WithID("id-1", now)
		properties := map[string]string{}
		account.BindSession(user, properties)
		c.change(&user)
		if blocked, revoked := account.IsBlocked(user, now), account.IsSessionRevoked(user, properties); blocked != c.blocked || revoked != c.revoked {
			t.Errorf("%s: blocked %t, session revoked %t, want %t, %t", name, blocked, revoked, c.blocked, c.revoked)
		}
	}
}
