package userstore

import (
	"errors"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

const (
	apps     = string(factor.OATH)
	passkeys = string(factor.WebAuthn)
)

func TestDirectoryRecordFollowsTheEntry(t *testing.T) {
	f := newDirectoryFixture(t, nil)
	f.set("ann", passkeys, encodeDevice("a", 0))
	f.set("ann", "ALIASLIST", "google-1")
	f.set("ann", identity.AttributeUnverifiedEmail, "ann@example.org")
	f.revokeNow("ann", false)
	if _, err := f.Update(t.Context(), corp, "ann", identity.Once{Change: identity.CountLogin{}}); err != nil {
		t.Fatal(err)
	}

	f.ldap.entries[0].Name = "anna"
	f.addEntry("ann", "id-2")
	f.requireValues("anna", passkeys, encodeDevice("a", 0))
	f.set("anna", passkeys, encodeDevice("a", 1))
	if anna := f.lookup("anna"); factor.RegisteredName(anna, "credential-a") != "ann" || !anna.Revocation().RevokesToken(time.Time{}) || anna.EmailVerified("ann@example.org") || anna.LoginCount != 1 {
		t.Errorf("the renamed user has lost state: %+v", anna)
	}
	if ann := f.lookup("ann"); len(ann.Attributes[passkeys]) > 0 || len(ann.Links()) > 0 || !ann.EmailVerified("ann@example.org") || ann.LoginCount != 0 {
		t.Errorf("the new entry has inherited state: %+v", ann)
	}
	for attribute, value := range map[string]string{identity.AttributeLinks: "google-1", factor.AttributeFormerNames: factor.FormerNameValue("credential-a", "ann")} {
		if found, err := f.Search(t.Context(), corp, attribute, value); err != nil || found.Name != "anna" {
			t.Errorf("search by %s: got %q, %v", attribute, found.Name, err)
		}
	}
}

func TestDirectoryCodeLockFollowsTheEntry(t *testing.T) {
	f := newDirectoryFixture(t, nil)
	users := ByRealm{Default: f.Local, FindDirectory: func(r realm.Name) (Directory, bool) { return f.Directory, r.Key() == corp }}
	guess := identity.Guess{Journey: identity.Digest{1}, Authenticator: identity.TOTPAuthenticator, Policy: realm.Lockout{Enabled: true, Failures: 1, Duration: time.Hour}}
	if _, _, err := users.AuthenticateFactor(t.Context(), corp, "ann", guess, rejectCode); err != nil {
		t.Fatal(err)
	}
	f.ldap.entries[0].Name = "anna"
	f.addEntry("ann", "id-2")
	for name, want := range map[string]int{"anna": 1, "ann": 0} {
		if locks, err := users.CodeLocks(t.Context(), corp, name, f.now); err != nil || len(locks) != want {
			t.Errorf("%s: got locks %v, %v, want %d", name, locks, err, want)
		}
	}
}

func TestDeviceInReadOnlyDirectory(t *testing.T) {
	f := newDirectoryFixture(t, attributes{apps: {encodeDevice("a", 0), encodeDevice("b", 0)}})
	use, err := factor.Device{UUID: "a", CredentialID: "credential-a", LastAccess: 1}.StoreChange(f.lookup("ann"), factor.OATH, f.now)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []error{nil, realm.ErrConflict} { // the second is a replay
		if _, err := f.Update(t.Context(), corp, "ann", use); !errors.Is(err, want) {
			t.Fatalf("record the use of a code: got %v, want %v", err, want)
		}
	}
	f.requireValues("ann", apps, encodeDevice("b", 0), encodeDevice("a", 1))

	f.set("ann", apps, encodeDevice("a", 1))
	f.setInEntry(attributes{apps: {encodeDevice("a", 7), encodeDevice("b", 7)}}) // another server uses both devices
	f.requireValues("ann", apps, encodeDevice("a", 1))
	f.setInEntry(attributes{apps: nil})
	f.requireValues("ann", apps)
}

// Two members record the same code at the same time, before and after the record exists.
func TestConcurrentUsesOfOneCodeConflict(t *testing.T) {
	f := newDirectoryFixture(t, attributes{apps: {encodeDevice("a", 0)}})
	for lastUse := range int64(2) {
		use := identity.CompareAndSet{Fingerprint: f.lookup("ann").Fingerprint(f.now), At: f.now, Attributes: attributes{apps: {encodeDevice("a", lastUse+1)}}}
		var first error
		f.store.BeforeWrite = func() {
			f.store.BeforeWrite = nil
			_, first = f.Update(t.Context(), corp, "ann", use)
		}
		if _, second := f.Update(t.Context(), corp, "ann", use); first != nil || !errors.Is(second, realm.ErrConflict) {
			t.Errorf("use %d: got %v and %v, want one success and one conflict", lastUse, first, second)
		}
	}
}

func TestWritableAttributeStaysInTheDirectory(t *testing.T) {
	f := newDirectoryFixture(t, nil)
	f.ldap.writable = []string{apps}
	f.set("ann", apps, encodeDevice("a", 0))
	if len(f.ldap.entries[0].Attributes[apps]) != 1 || len(f.store.names) > 0 {
		t.Errorf("entry %v, records %v", f.ldap.entries[0].Attributes, f.store.names)
	}
}

func TestRejectedProfileChangeStoresNoDevice(t *testing.T) {
	f := newDirectoryFixture(t, nil)
	change := identity.SetAttributes{Attributes: attributes{apps: {encodeDevice("a", 0)}, "sn": {"Other"}}}
	if _, err := f.Update(t.Context(), corp, "ann", change); !errors.Is(err, identity.ErrReadOnly) {
		t.Errorf("got %v, want ErrReadOnly", err)
	}
	f.requireValues("ann", apps)
}

func TestUnreadableDevicesCannotBeReplaced(t *testing.T) {
	f := newDirectoryFixture(t, attributes{apps: {identity.UnreadableValue}})
	if err := f.trySet("ann", apps); !errors.Is(err, errUnreadable) {
		t.Errorf("got %v, want errUnreadable", err)
	}
}

func TestEntryWithoutStableID(t *testing.T) {
	f := newDirectoryFixture(t, nil)
	f.set("ann", passkeys, encodeDevice("a", 0))
	f.setInEntry(attributes{identity.AttributeID: nil})
	f.requireValues("ann", apps, identity.UnreadableValue) // the password alone must not be enough

	f.ldap.entries[0].Name = "bob"
	f.requireValues("bob", apps)
	if err := f.trySet("bob", apps, encodeDevice("b", 0)); !errors.Is(err, errNoStableID) {
		t.Errorf("got %v, want errNoStableID", err)
	}
}

func TestSearchByLink(t *testing.T) {
	const links = identity.AttributeLinks
	f := newDirectoryFixture(t, attributes{links: {"google-1"}})
	search := func(link, wantName string, wantErr error) {
		t.Helper()
		if found, err := f.Search(t.Context(), corp, links, link); found.Name != wantName || !errors.Is(err, wantErr) {
			t.Fatalf("search for %s: got %q, %v, want %q, %v", link, found.Name, err, wantName, wantErr)
		}
	}
	search("google-1", "ann", nil)
	f.addEntry("bob", "id-2")
	f.set("bob", links, "google-1")
	search("google-1", "", identity.ErrAmbiguous)
	f.set("ann", links, "google-2")
	search("google-1", "bob", nil)

	f.ldap.entries = f.ldap.entries[1:]
	search("google-2", "", identity.ErrNotFound)
	f.set("bob", links, "google-2")
	if record, _ := f.readRecord(t.Context(), corp, "id-1"); len(record.Links()) > 0 {
		t.Errorf("the record of the deleted entry still has %q", record.Links())
	}
	f.ldap.err = identity.ErrUnavailable
	search("google-2", "", identity.ErrUnavailable)
}

func TestOverlayYieldsTheWantedValues(t *testing.T) {
	devices := rapid.Custom(func(t *rapid.T) (values []string) {
		for _, id := range rapid.SliceOfDistinct(rapid.SampledFrom([]string{"a", "b", "c", "d"}), rapid.ID).Draw(t, "ids") {
			values = append(values, encodeDevice(id, rapid.Int64Range(0, 2).Draw(t, "last use")))
		}
		return values
	})
	rapid.Check(t, func(t *rapid.T) {
		var o overlay
		for range 4 {
			inEntry, wanted := devices.Draw(t, "in the entry"), devices.Draw(t, "wanted")
			o = o.update(inEntry, wanted)
			if got := o.apply(inEntry); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(wanted))) {
				t.Fatalf("got %q, want %q", got, wanted)
			}
		}
	})
}

func TestPasswordChangeInTheDirectoryRevokes(t *testing.T) {
	for name, skew := range map[string]time.Duration{"same clock": 0, "directory behind": -4 * time.Minute, "directory ahead": 4 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			f := newDirectoryFixture(t, nil)
			for _, withRecord := range []bool{false, true} {
				if withRecord {
					f.revokeNow("ann", false)
				}
				before := f.lookup("ann")
				f.now = f.now.Add(time.Second)
				f.ldap.entries[0].Directory.PasswordChanged = f.now.Add(skew)
				after := f.lookup("ann")
				if !after.Revocation().RevokesToken(before.Revocation().Logins) || !after.Directory.SessionsRevoked.After(before.Directory.SessionsRevoked) {
					t.Errorf("with record %t: earlier tokens or sessions stay valid", withRecord)
				}
				f.revokeNow("ann", true)
				if later := f.lookup("ann"); later.Revocation().RevokesToken(after.Revocation().Logins) || !later.Directory.SessionsRevoked.Equal(after.Directory.SessionsRevoked) {
					t.Errorf("with record %t: later tokens or sessions are revoked", withRecord)
				}
			}
		})
	}
}

// account.Editor decides what a password change through Sojourn revokes, unless it follows a reset.
func TestOwnPasswordChange(t *testing.T) {
	for _, afterReset := range []bool{false, true} {
		f := newDirectoryFixture(t, nil)
		f.ldap.entries[0].Directory.PasswordChanged = f.now.Add(-time.Hour)
		before := f.lookup("ann")
		if afterReset {
			f.ldap.entries[0].Directory = identity.DirectoryState{PasswordExpired: true}
		}
		after, err := f.ResetPassword(t.Context(), corp, "ann", "new password")
		tokens, sessions := after.Revocation().RevokesToken(before.Revocation().Logins), after.Directory.SessionsRevoked.After(before.Directory.SessionsRevoked)
		if err != nil || tokens != afterReset || sessions != afterReset {
			t.Errorf("after a reset %t: revokes tokens %t and sessions %t, %v", afterReset, tokens, sessions, err)
		}
	}
}

func TestResetThatHidesItsTimeRevokesLogins(t *testing.T) {
	f := newDirectoryFixture(t, nil)
	f.revokeNow("ann", false)
	seen := f.lookup("ann").Revocation().Logins
	f.ldap.entries[0].Directory.PasswordExpired = true
	if !f.lookup("ann").Revocation().RevokesLogin(identity.Digest{1}, seen) {
		t.Error("a login from before the reset stays valid")
	}
}

func TestRevocationDuringTheBind(t *testing.T) {
	f := newDirectoryFixture(t, nil)
	f.ldap.duringBind = func() { f.revokeNow("ann", false) }
	_, user, err := f.Authenticate(t.Context(), corp, "ann", "old password", identity.Guess{})
	if err != nil || !f.lookup("ann").Revocation().RevokesLogin(identity.Digest{1}, user.Revocation().Logins) {
		t.Errorf("the login by name is not revoked: %v", err)
	}

	boundAgain := false
	f.ldap.duringBind = func() {
		f.revokeNow("ann", false)
		f.ldap.duringBind = func() { boundAgain = true }
	}
	if _, _, err := f.Authenticate(t.Context(), corp, "ann@example.com", "old password", identity.Guess{}); err != nil || !boundAgain {
		t.Errorf("the password of a login by email address is not verified again: %v", err)
	}
}

func TestPruneRecords(t *testing.T) {
	f := newDirectoryFixture(t, nil)
	f.set("ann", apps, encodeDevice("a", 0))
	f.ldap.entries[0].Name = "anna"
	entries := f.ldap.entries
	for i, step := range []struct {
		wait    time.Duration
		entries []identity.Identity
		err     error
		want    []string
	}{
		{0, nil, nil, nil},
		{recordRetention - time.Hour, nil, nil, nil},
		{2 * time.Hour, nil, identity.ErrUnavailable, nil},
		{0, entries, nil, nil}, // the entry is restored, so the period starts again
		{0, nil, nil, nil},
		{recordRetention, nil, nil, []string{"anna"}},
	} {
		f.now, f.ldap.entries, f.ldap.err = f.now.Add(step.wait), step.entries, step.err
		if deleted, err := f.PruneRecords(t.Context(), f.store, corp); !slices.Equal(deleted, step.want) || !errors.Is(err, step.err) {
			t.Fatalf("step %d: deleted %q, %v", i, deleted, err)
		}
	}
}
