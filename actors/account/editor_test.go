package account_test

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func changePassword(old identity.Secret) account.Edit {
	return account.Edit{Password: "new", Current: &account.CurrentPassword{Password: old}}
}

// revokedBy returns what an account's marker revokes.
func revokedBy(who identity.Identity) string {
	switch marker := who.Revocation(); {
	case marker.RevokesToken(time.Time{}):
		return "tokens"
	case marker.RevokesLogin(identity.Digest{}, time.Time{}):
		return "logins"
	}
	return "nothing"
}

// In the embedded store, an edit, its revocation marker and its cutoff are one write.
func TestEditorRevokes(t *testing.T) {
	own, inactive := account.Actor{Session: session.ID{1}}, identity.CompareAndSet{Status: identity.Inactive}
	for name, tc := range map[string]struct {
		edit           account.Edit
		by             account.Actor
		calls, revokes string
	}{
		"a profile attribute": {account.Edit{Change: setAttributes("sn", "D")}, own, "write sn", "nothing"},
		"an authenticator":    {account.Edit{Change: setAttributes("oathDeviceProfiles", app)}, own, "write oathDeviceProfiles", "nothing"},
		"the email address":   {account.Edit{Change: setAttributes("mail", "new@example.com")}, own, "write mail+marker", "tokens"},
		"the same address":    {account.Edit{Change: setAttributes("mail", "old@example.com")}, own, "write mail", "nothing"},
		"a password reset":    {account.Edit{Password: "new"}, account.Actor{}, "hash, write hash+marker+status and end all", "tokens"},
		"a password change":   {changePassword("old"), own, "verify, hash, write hash+marker+status and end all but one", "tokens"},
		"keeping sessions":    {account.Edit{Password: "new"}, account.Actor{KeepSessions: true}, "hash, write hash+marker+status", "logins"},
		"an imported hash":    {account.Edit{Change: identity.CompareAndSet{Hash: "other"}}, account.Actor{Bulk: true}, "write hash+marker and end all", "tokens"},
		"disabling":           {account.Edit{Change: inactive}, own, "write marker+status and close", "tokens"},
		"a lockout":           {account.Edit{Change: inactive, Lock: true}, own, "write status", "nothing"},
		"ending all sessions": {account.Edit{Revoke: true}, own, "write marker and end all but one", "tokens"},
		"a forged marker":     {account.Edit{Change: setAttributes("sn", "D", identity.AttributeRevocation, "1 1 "+identity.Digest{}.String())}, own, "write sn", "nothing"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newEmbeddedFixture()
			if err := w.apply(t, tc.edit, tc.by); err != nil {
				t.Fatal(err)
			}
			w.wantCalls(t, tc.calls)
			if got := revokedBy(w.user); got != tc.revokes || len(w.events) != 1 {
				t.Errorf("revokes %s with %d events, want %s with one", got, len(w.events), tc.revokes)
			}
		})
	}
}

func TestEditorDoesNotRevokeTheEditingLogin(t *testing.T) {
	w, login := newEmbeddedFixture(), identity.Digest{1}
	if err := w.apply(t, account.Edit{Password: "new"}, account.Actor{Login: login}); err != nil {
		t.Fatal(err)
	}
	if marker := w.user.Revocation(); marker.RevokesLogin(login, time.Time{}) || !marker.RevokesLogin(identity.Digest{2}, time.Time{}) {
		t.Errorf("the marker %+v must revoke every login except the one that made the edit", marker)
	}
	if e := w.events[0]; e.Before.Hash != "hash of old" || e.After.Hash != "hash of new" || !e.Changes.Password || e.Actor.Login != login {
		t.Errorf("event %+v", e)
	}
}

// The first run of a step may have created the login's session, so a repeated step ends sessions only if the first
// run did not end them.
func TestRepeatedStepEndsSessionsOnce(t *testing.T) {
	const whole = "hash, write hash+marker+status and end all"
	edit, by := account.Edit{Password: "new"}, account.Actor{Login: identity.Digest{1}, Step: identity.Digest{2}}
	for name, tc := range map[string]struct {
		firstFailure error
		secondStep   identity.Digest
		calls        string
	}{
		"completed":    {nil, by.Step, ""},
		"interrupted":  {errInjected, by.Step, whole},
		"a later step": {nil, identity.Digest{3}, whole},
	} {
		t.Run(name, func(t *testing.T) {
			w := newEmbeddedFixture()
			w.beforeFirstCall("write", func() error { return tc.firstFailure })
			if err := w.apply(t, edit, by); !errors.Is(err, tc.firstFailure) {
				t.Fatal(err)
			}
			w.calls = nil
			if err := w.apply(t, edit, account.Actor{Login: by.Login, Step: tc.secondStep}); err != nil {
				t.Fatal(err)
			}
			w.wantCalls(t, tc.calls)
		})
	}
}

func TestPasswordResetClearsOnlyALockout(t *testing.T) {
	for name, tc := range map[string]struct {
		duration time.Duration
		disabled bool
	}{"temporary lock": {duration: time.Hour}, "permanent lock": {}, "disabled": {disabled: true}} {
		w, policy := newEmbeddedFixture(), realm.Lockout{Enabled: true, Failures: 1, Duration: tc.duration}
		if w.user = identity.Apply(w.user, identity.CountFailure{At: noon(), Policy: policy}); !w.user.Locked(noon()) {
			t.Fatalf("%s: not locked", name)
		}
		if tc.disabled {
			w.user = identity.Apply(w.user, identity.SetStatus{Status: identity.Inactive})
		}
		if err := w.apply(t, account.Edit{Password: "new"}, account.Actor{Lockout: policy}); err != nil || w.user.Locked(noon()) != tc.disabled {
			t.Errorf("%s: after the reset, got %+v, %v; want only a disabled account to stay locked", name, w.user, err)
		}
	}
}

func TestRefusedEditChangesNothing(t *testing.T) {
	for _, newWorld := range []func() *editorFixture{newEmbeddedFixture, newLDAPFixture} {
		w := newWorld()
		refuse := account.Actor{Authorize: func(_ identity.Identity, c account.Changes) error {
			if !c.Password || !c.Email {
				t.Errorf("Authorize saw %+v", c)
			}
			return errInjected
		}}
		if err := w.apply(t, account.Edit{Password: "new", Change: setAttributes("mail", "new@example.com")}, refuse); !errors.Is(err, errInjected) {
			t.Errorf("refused by Authorize: %v", err)
		}
		w.wantCalls(t, "")
		if _, wrong := errors.AsType[*account.PasswordError](w.apply(t, changePassword("wrong"), account.Actor{})); !wrong {
			t.Error("a wrong current password is accepted")
		}
		if len(w.calls) != 1 || len(w.events) != 0 || revokedBy(w.user) != "nothing" {
			t.Errorf("after a wrong password: calls %q, %d events, revokes %s", w.calls, len(w.events), revokedBy(w.user))
		}
	}
}

func TestEditorConflicts(t *testing.T) {
	concurrently := func(w *editorFixture, c identity.Change) {
		w.beforeFirstCall("write", func() error { w.user = identity.Apply(w.user, c); return nil })
	}
	keep := account.Actor{KeepSessions: true}
	t.Run("both edits are stored, and the password is hashed once", func(t *testing.T) {
		w := newEmbeddedFixture()
		concurrently(w, setAttributes("mobile", "555"))
		if err := w.apply(t, changePassword("old"), keep); err != nil || w.user.Hash != "hash of new" || len(w.user.Attributes["mobile"]) != 1 || len(w.events) != 1 {
			t.Errorf("got %+v, %d events, %v; want both edits and one event", w.user, len(w.events), err)
		}
		w.wantCalls(t, "verify, hash, write hash+marker+status, write hash+marker+status")
	})
	t.Run("another password change wins", func(t *testing.T) {
		w := newEmbeddedFixture()
		concurrently(w, identity.SetPassword{Hash: "other"})
		if _, wrong := errors.AsType[*account.PasswordError](w.apply(t, changePassword("old"), keep)); !wrong || w.user.Hash != "other" {
			t.Errorf("stored %+v, want a PasswordError and the hash of the concurrent change", w.user)
		}
	})
	t.Run("the new state is authorized again", func(t *testing.T) {
		w := newEmbeddedFixture()
		concurrently(w, setAttributes("oathDeviceProfiles", app))
		err := w.apply(t, account.Edit{Change: setAttributes("webauthnDeviceProfiles", passkey)}, account.Actor{Authorize: func(before identity.Identity, _ account.Changes) error {
			if account.HasSecondFactor(before) {
				return errInjected
			}
			return nil
		}})
		if !errors.Is(err, errInjected) || len(w.user.Attributes["webauthnDeviceProfiles"]) != 0 {
			t.Errorf("got %+v, %v; want Authorize to reject the edit", w.user, err)
		}
	})
	t.Run("a conditional edit is not retried", func(t *testing.T) {
		w, change := newEmbeddedFixture(), setAttributes("sn", "E")
		change.Fingerprint, change.At = w.user.Fingerprint(noon()), noon()
		concurrently(w, setAttributes("sn", "D"))
		for range 2 { // the second attempt detects the conflict before it writes
			if err := w.apply(t, account.Edit{Change: change}, keep); !errors.Is(err, realm.ErrConflict) {
				t.Error(err)
			}
		}
		w.wantCalls(t, "write sn")
	})
	t.Run("retries end", func(t *testing.T) {
		w := newEmbeddedFixture()
		w.before = func(call string) error {
			if strings.HasPrefix(call, "write") {
				return realm.ErrConflict
			}
			return nil
		}
		if err := w.apply(t, account.Edit{Revoke: true}, keep); !errors.Is(err, realm.ErrConflict) || len(w.calls) < 2 {
			t.Errorf("got %v after %d writes, want ErrConflict after several", err, len(w.calls))
		}
	})
}

// The revocation marker of an LDAP user is advanced before the write to the LDAP directory, and again after it.
func TestEditorOrdersDirectoryWrites(t *testing.T) {
	email := setAttributes("mail", "new@example.com")
	for name, tc := range map[string]struct {
		edit           account.Edit
		calls, revokes string
	}{
		"a profile attribute": {account.Edit{Change: setAttributes("sn", "D")}, "write sn", "nothing"},
		"the email address":   {account.Edit{Change: email}, "write marker, write mail, write marker", "tokens"},
		"a password reset":    {account.Edit{Password: "new", Change: email}, "write marker, write password, write mail, write marker, end all", "tokens"},
		"a password change":   {changePassword("old"), "write password, write marker, end all", "tokens"},
		"ending all sessions": {account.Edit{Revoke: true}, "write marker, end all", "tokens"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newLDAPFixture()
			if err := w.apply(t, tc.edit, account.Actor{}); err != nil {
				t.Fatal(err)
			}
			w.wantCalls(t, tc.calls)
			if got := revokedBy(w.user); got != tc.revokes || len(w.events) != 1 || w.events[0].Changes.Password != (tc.edit.Password != "") {
				t.Errorf("revokes %s, want %s; events %+v", got, tc.revokes, w.events)
			}
		})
	}
}

func TestDirectoryFailsBeforeThePasswordIsStored(t *testing.T) {
	for failing, want := range map[string]struct{ calls, revokes string }{
		"write marker":   {"write marker", "nothing"},
		"write password": {"write marker, write password", "logins"},
	} {
		w := newLDAPFixture()
		w.beforeFirstCall(failing, func() error { return errInjected })
		err := w.apply(t, account.Edit{Password: "new"}, account.Actor{})
		if !errors.Is(err, errInjected) || w.directoryPassword != "old" || revokedBy(w.user) != want.revokes || len(w.events) != 0 {
			t.Errorf("%s: %v; revokes %s with %d events", failing, err, revokedBy(w.user), len(w.events))
		}
		w.wantCalls(t, want.calls)
	}
}

func TestRevokeAllEndsSessionsInAnyCase(t *testing.T) {
	w := newEmbeddedFixture()
	if err := w.editor().RevokeAll(t.Context(), realm.Root, "no profile", account.Actor{}); err != nil {
		t.Error(err)
	}
	w.wantCalls(t, "end all")
	w = newEmbeddedFixture()
	w.beforeFirstCall("write", func() error { return errInjected })
	if err := w.editor().RevokeAll(t.Context(), realm.Root, "demo", account.Actor{}); !errors.Is(err, errInjected) {
		t.Errorf("storing the marker failed: got %v, want the injected error", err)
	}
	w.wantCalls(t, "write marker and end all, end all")
}

// Once the LDAP directory has the new password, sessions and tokens from the old password must be revoked, even if
// a later write fails.
func TestDirectoryFailsAfterThePasswordIsStored(t *testing.T) {
	for name, edit := range map[string]account.Edit{"reset": {Password: "new"}, "change": changePassword("old")} {
		for _, failing := range []string{"write mail", "write marker"} {
			w := newLDAPFixture()
			w.beforeFirstCall("write password", func() error {
				w.beforeFirstCall(failing, func() error { return errInjected })
				return nil
			})
			edit.Change = setAttributes("mail", "new@example.com")
			err := w.apply(t, edit, account.Actor{})
			if !errors.Is(err, errInjected) || w.directoryPassword != "new" || revokedBy(w.user) != "tokens" || w.calls[len(w.calls)-1] != "end all" {
				t.Errorf("%s, %s fails: %v; revokes %s after %q", name, failing, err, revokedBy(w.user), w.calls)
			}
			if len(w.events) != 1 || !w.events[0].Changes.Password || w.events[0].Changes.Email != (failing == "write marker") {
				t.Errorf("%s, %s fails: events %+v", name, failing, w.events)
			}
		}
	}
}

// The marker of an LDAP user is not stored in the LDAP directory, so sessions can be revoked during an LDAP
// outage.
func TestRevokeAllWhileTheDirectoryIsDown(t *testing.T) {
	w := newLDAPFixture()
	w.beforeFirstCall("lookup", func() error { return identity.ErrUnavailable })
	editor := w.editor()
	var moved identity.Revocation
	editor.SetDirectoryMarker = func(_ context.Context, _ realm.Name, _ string, to identity.Revocation) error {
		moved = to
		return nil
	}
	if err := editor.RevokeAll(t.Context(), realm.Root, "demo", account.Actor{}); err != nil || !moved.RevokesToken(noon().Add(-time.Microsecond)) {
		t.Errorf("marker %+v, %v", moved, err)
	}
	w.wantCalls(t, "end all")
}

// An edit that was authorized for an ordinary user must not reach a user who has meanwhile become
// an administrator of the realm.
func TestEditConflictsWithPromotion(t *testing.T) {
	w := newEmbeddedFixture()
	w.beforeFirstCall("hash", func() error {
		w.user.RealmAdmin = true
		return nil
	})
	err := w.apply(t, account.Edit{Password: "new"}, account.Actor{Authorize: func(before identity.Identity, _ account.Changes) error {
		if before.IsAdmin() {
			return errInjected
		}
		return nil
	}})
	if !errors.Is(err, errInjected) || w.user.Hash != "hash of old" {
		t.Errorf("got %+v, %v; want the edit to be rejected and the password unchanged", w.user, err)
	}
}

func TestEditsInALoopBlockNoSecurityChange(t *testing.T) {
	owner := account.Actor{SelfService: true}
	login := account.Actor{SelfService: true, Login: identity.Digest{1}}
	disable := account.Edit{Change: identity.CompareAndSet{Status: identity.Inactive}}
	for name, c := range map[string]struct {
		looping string // the attribute that changes before each write
		edit    account.Edit
		actor   account.Actor
		want    error
	}{
		"the profile against the owner's password":     {looping: "sn", edit: changePassword("old"), actor: owner},
		"a device's name against the owner's password": {looping: "oathDeviceProfiles", edit: changePassword("old"), actor: owner},
		"the profile against a rename":                 {looping: "sn", edit: account.Edit{Change: identity.CompareAndSet{Name: "other"}}},
		"a credential against an operator":             {looping: "mobile", edit: disable},
		"a credential against the owner's password":    {looping: "mobile", edit: changePassword("old"), actor: owner},
		"a credential against a journey's password":    {looping: "mobile", edit: account.Edit{Password: "new"}, actor: login},
		"a credential against the owner's revocation":  {looping: "mobile", edit: account.Edit{Revoke: true}, actor: owner},
		"but a journey depends on revocations":         {looping: identity.AttributeRevocation, edit: changePassword("old"), actor: login, want: realm.ErrConflict},
		"on its invitation":                            {looping: identity.AttributeInvitation, edit: account.Edit{Password: "new"}, actor: login, want: realm.ErrConflict},
		"a new passkey on the other credentials":       {looping: "mobile", edit: account.Edit{Change: setAttributes("webauthnDeviceProfiles", passkey)}, actor: owner, want: realm.ErrConflict},
		"and an operator's authority on the groups":    {looping: "memberOf", edit: disable, want: realm.ErrConflict},
	} {
		t.Run(name, func(t *testing.T) {
			w := newEmbeddedFixture()
			w.before = func(string) error {
				w.user = identity.Apply(w.user, setAttributes(c.looping, strconv.Itoa(len(w.calls))))
				return nil
			}
			if err := w.apply(t, c.edit, c.actor); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}

// After many conflicts, an edit no longer depends on the whole account.
func TestEditAfterManyConflictsUndoesNoSecurityChange(t *testing.T) {
	applyDuring := func(t *testing.T, actor account.Actor, last identity.Change) (*editorFixture, error) {
		t.Helper()
		const phoneChanges = 25
		w := newEmbeddedFixture()
		writes := 0
		w.before = func(call string) error {
			if !strings.HasPrefix(call, "write") {
				return nil
			}
			if writes++; writes <= phoneChanges {
				w.user = identity.Apply(w.user, setAttributes("mobile", strconv.Itoa(writes)))
			} else if writes == phoneChanges+1 {
				w.user = identity.Apply(w.user, last)
			}
			return nil
		}
		return w, w.apply(t, changePassword("old"), actor)
	}
	t.Run("a new password", func(t *testing.T) {
		w, err := applyDuring(t, account.Actor{SelfService: true}, identity.SetPassword{Hash: "other"})
		if _, isWrong := errors.AsType[*account.PasswordError](err); !isWrong || w.user.Hash != "other" {
			t.Errorf("got the hash %q, %v; want the concurrent password", w.user.Hash, err)
		}
	})
	t.Run("a first second factor", func(t *testing.T) {
		refuseWithFactor := func(user identity.Identity, _ account.Changes) error {
			if account.HasSecondFactor(user) {
				return errInjected
			}
			return nil
		}
		if _, err := applyDuring(t, account.Actor{SelfService: true, Authorize: refuseWithFactor}, setAttributes("oathDeviceProfiles", app)); !errors.Is(err, errInjected) {
			t.Errorf("got %v, want the edit to be authorized again", err)
		}
	})
	t.Run("revoked tokens", func(t *testing.T) {
		marker := identity.Revocation{}.Next(noon().Add(time.Second), identity.Digest{}, false)
		revoke := identity.SetAttributes{Attributes: map[string][]string{identity.AttributeRevocation: marker.Values()}}
		for _, isOwner := range []bool{false, true} {
			w, err := applyDuring(t, account.Actor{SelfService: isOwner, KeepSessions: true}, revoke)
			if got := w.user.Revocation(); err != nil || got.Tokens.Before(marker.Tokens) || !got.Logins.After(marker.Logins) {
				t.Errorf("owner %t: got the marker %+v, %v; want one after %+v", isOwner, got, err, marker)
			}
		}
	})
}

// Both accounts have the status Inactive, but a new password ends only a lockout.
func TestResetOfALockedAccountDoesNotUndoItsDisabling(t *testing.T) {
	policy := realm.Lockout{Enabled: true, Failures: 1}
	w := newEmbeddedFixture()
	w.user = identity.Apply(w.user, identity.CountFailure{At: noon(), Policy: policy})
	reset := account.Edit{Password: "new", Change: identity.CompareAndSet{}.IfUnchangedIn(identity.AuthorityPart, w.user, noon())}
	w.beforeFirstCall("write", func() error {
		w.user = identity.Apply(w.user, identity.SetStatus{Status: identity.Inactive})
		return nil
	})
	if err := w.apply(t, reset, account.Actor{Lockout: policy}); !errors.Is(err, realm.ErrConflict) || !w.user.Disabled(policy) {
		t.Errorf("got the status %q, %v; want a conflict", w.user.Status, err)
	}
}

func TestOtherRecipientsAreTreatedLikeTheEmailAddress(t *testing.T) {
	for name, c := range map[string]struct {
		stored  map[string][]string
		revokes bool
	}{
		"a replaced address":                 {stored: attributes("description", "old@example.com"), revokes: true},
		"a first address":                    {},
		"the same value in a look-alike too": {stored: attributes("de\u017fcription", "new@example.com"), revokes: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := &editorFixture{user: identity.Identity{Name: "demo", Attributes: c.stored}}
			editor := w.editor()
			editor.Recipients = func(context.Context, realm.Name) (account.Recipients, error) {
				return account.Recipients{"description": account.ByEmail}, nil
			}
			_, err := editor.Apply(t.Context(), realm.Root, "demo", account.Edit{Change: setAttributes("description", "new@example.com")}, account.Actor{})
			if err != nil || !w.events[0].Changes.NeedStrongestLogin() || w.user.Revocation().Logins.IsZero() == c.revokes {
				t.Errorf("got %+v, the marker %+v, %v", w.events, w.user.Revocation(), err)
			}
		})
	}
}
