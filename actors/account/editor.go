package account

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Users is the part of identity.Repository that an Editor needs.
type Users interface {
	Lookup(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	Authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error)
	Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error)
}

// Sessions ends a user's sessions, remember-me cookies and OAuth grants.
type Sessions interface {
	// EndStored ends the user's server-side sessions, except one.
	EndServerSide(ctx context.Context, why session.Cause, r realm.Name, username string, except session.ID) error
	// EndAllOf ends everything, except one server-side session. Later logins are not affected.
	EndAllForUser(ctx context.Context, why session.Cause, r realm.Name, username string, except session.ID) error
	// EndedSince reports whether a call of EndAllOf or Close for the user has completed since a time.
	AllEndedSince(ctx context.Context, r realm.Name, username string, since time.Time) (bool, error)
	// Close ends everything of a user whose account was disabled.
	EndForDisabledAccount(ctx context.Context, why session.Cause, r realm.Name, username string) error
}

// Editor changes existing accounts. It is safe for concurrent use.
type Editor struct {
	Users Users
	// Hash hashes the new password of a user in the embedded store.
	Hash func(ctx context.Context, who identity.Identity, password identity.Secret) (identity.SetPassword, error)
	// Directory writes the passwords of LDAP users. It may be nil if there are none.
	Directory identity.DirectoryPasswords
	// MoveDirectoryMarker stores the revocation marker of an LDAP user without asking the directory. It
	// may be nil if there are no LDAP users.
	MoveDirectoryMarker func(ctx context.Context, r realm.Name, name string, to identity.Revocation) error
	// Sessions may be nil if there are none to end.
	Sessions Sessions
	// Changed is called once for each edit that was stored. It may be nil, and must not block.
	Changed func(ctx context.Context, e Event)
	Now     func() time.Time
}

// Edit is a requested change of an account.
type Edit struct {
	// Change holds the new attributes, status, administrator flag and precomputed hash. If its Seen is
	// set and the account no longer matches it, Apply returns realm.ErrConflict.
	Change identity.CompareAndSet
	// Password is a new password in clear text. The caller has checked it against the password policy.
	Password identity.Secret
	// Current, if set, is verified before Password is stored.
	Current *CurrentPassword
	// Revoke ends the user's sessions and moves the revocation marker, even if nothing else changes.
	Revoke bool
	// Lock specifies that the status Inactive is a lockout, which revokes nothing: otherwise anybody
	// could log a user out by guessing passwords.
	Lock bool
}

// CurrentPassword is the password that a user enters in order to replace it.
type CurrentPassword struct {
	Password identity.Secret
	Guess    identity.Guess
}

// Actor describes who requests an edit, and under which rules.
type Actor struct {
	// Cause is recorded for the sessions that the edit ends. Cause.By names the actor in the audit log.
	Cause session.Cause
	// Login identifies the login in progress that makes the edit, if one does. Tracking is its audit ID.
	Login    identity.Digest
	Tracking string
	// Step identifies the edit within that login. It is the same when the login repeats its step.
	Step identity.Digest
	// Transaction is the request's transaction ID.
	Transaction string
	// Session is the actor's own session, which the edit does not end.
	Session session.ID
	// KeepSessions makes a password change leave sessions, remember-me cookies and grants valid.
	KeepSessions bool
	// Bulk marks an import or restore. It ends sessions itself, and users get no notifications.
	Bulk bool
	// SelfService marks an edit by the user or by a journey. The email addresses that it adds are
	// unverified, except for VerifiedEmail.
	SelfService   bool
	VerifiedEmail string
	// Lockout is the realm's policy, which distinguishes a locked account from a disabled one.
	Lockout realm.Lockout
	// Authorize may refuse the edit. In the embedded store, the edit is written only if the account is
	// still in the state that Authorize saw. Nil allows everything.
	Authorize func(before identity.Identity, changes Changes) error
}

// Event reports a stored edit. Before has no name if the account is new.
type Event struct {
	Before, After identity.Identity
	Changes       Changes
	Actor         Actor
}

// PasswordError reports that the current password of an Edit was not accepted.
type PasswordError struct{ Verdict identity.Verdict }

func (*PasswordError) Error() string { return "the current password was not accepted" }

// maxAttempts limits how often an edit is retried while other edits of the same account win.
const maxAttempts = 50

// Apply makes an edit and returns the stored account. When it returns without an error, no member
// accepts anything that the edit revokes.
func (e *Editor) Apply(ctx context.Context, r realm.Name, name string, edit Edit, by Actor) (identity.Identity, error) {
	before, err := e.Users.Lookup(ctx, r, name)
	if err != nil {
		return identity.Identity{}, err
	}
	edit.Change.Attributes = maps.Clone(edit.Change.Attributes)
	maps.DeleteFunc(edit.Change.Attributes, func(name string, _ []string) bool { return identity.IsSystemAttribute(name) })
	if edit.Current != nil && edit.Password == "" {
		return identity.Identity{}, fmt.Errorf("%w: the password is empty", identity.ErrPassword)
	}
	op := operation{Editor: e, realm: r, edit: edit, by: by}
	for range maxAttempts {
		op.edit.Change.Attributes = by.TrackUnverifiedEmail(before, edit.Change.Attributes)
		after, err := op.attempt(ctx, before)
		if !errors.Is(err, realm.ErrConflict) || edit.Change.Seen != (identity.Digest{}) {
			return after, err
		}
		if before, err = e.Users.Lookup(ctx, r, name); err != nil {
			return identity.Identity{}, err
		}
	}
	return identity.Identity{}, realm.ErrConflict
}

// operation is one call of Apply.
type operation struct {
	*Editor
	realm realm.Name
	edit  Edit
	by    Actor
	// hashed is the new password's hash, once it is computed. verified is the hash that the current
	// password was checked against.
	hashed   identity.SetPassword
	verified identity.Hash
}

// attempt makes the edit if the account is still in the state before.
func (op *operation) attempt(ctx context.Context, before identity.Identity) (identity.Identity, error) {
	change := op.edit.Change
	if change.Seen != (identity.Digest{}) && !change.Matches(before) {
		return identity.Identity{}, realm.ErrConflict
	}
	changes := Diff(before, identity.Apply(before, change))
	changes.Password = changes.Password || op.edit.Password != ""
	if op.by.Authorize != nil {
		if err := op.by.Authorize(before, changes); err != nil {
			return identity.Identity{}, err
		}
	}
	if done, err := op.completedEarlier(ctx, before); done || err != nil {
		return before, err
	}
	write := op.writeEmbedded
	if before.InDirectory {
		write = op.writeDirectory
	}
	revoked := op.revocationOf(before, changes)
	after, err := write(ctx, before, changes, revoked)
	if err != nil {
		return identity.Identity{}, err
	}
	return after, op.finish(ctx, before, after, changes, revoked)
}

// completedEarlier reports whether an earlier run of the login's step has stored this edit and ended the
// user's sessions. That run may have created the login's session since, which must not be ended.
func (op *operation) completedEarlier(ctx context.Context, who identity.Identity) (bool, error) {
	marker := who.Revocation()
	if op.Sessions == nil || op.by.Step == (identity.Digest{}) || marker.Step != op.by.Step {
		return false, nil
	}
	return op.Sessions.AllEndedSince(ctx, op.realm, who.Name, marker.Logins)
}

// finish reports a stored edit, and ends the sessions that it revokes.
func (op *operation) finish(ctx context.Context, before, after identity.Identity, changes Changes, revoked revocation) error {
	if op.Changed != nil {
		op.Changed(ctx, Event{Before: before, After: after, Changes: changes, Actor: op.by})
	}
	return op.endSessions(ctx, after.Name, revoked)
}

// revocation specifies what an edit revokes. Each value includes the ones before it.
type revocation int

const (
	revokeNothing  revocation = iota
	revokeLogins              // logins in progress and emailed links
	revokeTokens              // remember-me cookies and OAuth grants
	revokeSessions            // all sessions but the actor's
	revokeAccount             // the actor's session too
)

func (op *operation) revocationOf(before identity.Identity, changes Changes) revocation {
	switch {
	case op.edit.Change.Status == identity.Inactive && !op.edit.Lock:
		return revokeAccount
	case op.edit.Revoke, changes.Password && !op.by.KeepSessions:
		return revokeSessions
	case changes.Email && len(before.Values(identity.AttributeEmail)) > 0:
		return revokeTokens
	case changes.Password:
		return revokeLogins
	}
	return revokeNothing
}

// withMarker returns attributes plus the account's next revocation marker.
func (op *operation) withMarker(attributes map[string][]string, who identity.Identity, revoked revocation) map[string][]string {
	next := who.Revocation().Next(op.Now(), op.by.Login, revoked < revokeTokens)
	if !who.InDirectory { // there, the marker does not show that the edit was stored
		next.Step = op.by.Step
	}
	all := map[string][]string{}
	maps.Copy(all, attributes)
	all[identity.AttributeRevocation] = next.Values()
	return all
}

// writeEmbedded stores the edit and the revocation marker in one compare-and-set.
func (op *operation) writeEmbedded(ctx context.Context, before identity.Identity, changes Changes, revoked revocation) (identity.Identity, error) {
	change := op.edit.Change
	if revoked == revokeNothing && !changes.NeedStrongestLogin() && change.Seen == (identity.Digest{}) && change.Admin == nil {
		return op.writeUnconditionally(ctx, before, change)
	}
	if op.edit.Password != "" {
		if err := op.preparePassword(ctx, before); err != nil {
			return identity.Identity{}, err
		}
		change.Hash, change.Imported = op.hashed.Hash, op.hashed.Imported
	}
	if change.Hash != "" && change.Status == "" && !op.by.Bulk && !before.Disabled(op.by.Lockout) {
		change.Status = identity.Active // ends a lockout: the wrong guesses were at the old password
	}
	if revoked != revokeNothing {
		change.Attributes = op.withMarker(change.Attributes, before, revoked)
	}
	// Sessions also end before the write. If this member failed right after it, nobody could repeat the
	// request with the old password, and they would stay.
	if changes.Password && revoked == revokeSessions && op.Sessions != nil && !op.by.Bulk {
		if err := op.Sessions.EndServerSide(ctx, op.by.Cause, op.realm, before.Name, op.by.Session); err != nil {
			return identity.Identity{}, err
		}
	}
	change.At = op.Now()
	change.Seen = before.Fingerprint(change.At)
	after, err := op.Users.Update(ctx, op.realm, before.Name, change)
	if err == nil && change.Hash != "" && after.MustChangePassword() && !identity.Apply(before, change).MustChangePassword() {
		// A leader of release 0.2.0 does not clear the flag with the old password.
		return op.Users.Update(ctx, op.realm, before.Name, identity.SetAttributes{Attributes: map[string][]string{identity.AttributeReset: nil}})
	}
	return after, err
}

// writeUnconditionally stores the parts of a change one after the other, so that concurrent edits of
// a profile do not conflict.
func (op *operation) writeUnconditionally(ctx context.Context, who identity.Identity, change identity.CompareAndSet) (identity.Identity, error) {
	var err error
	for _, part := range change.Changes() {
		if who, err = op.Users.Update(ctx, op.realm, who.Name, part); err != nil {
			return identity.Identity{}, err
		}
	}
	return who, nil
}

// preparePassword verifies the current password and hashes the new one, each once for all attempts.
func (op *operation) preparePassword(ctx context.Context, who identity.Identity) (err error) {
	if op.hashed.Hash != "" {
		if op.edit.Current != nil && who.Hash != op.verified { // another password change has won
			return &PasswordError{identity.Mismatch}
		}
		return nil
	}
	if current := op.edit.Current; current != nil {
		verdict, checked, err := op.Users.Authenticate(ctx, op.realm, who.Name, current.Password, current.Guess)
		switch {
		case err != nil:
			return err
		case verdict != identity.Match && verdict != identity.Expired:
			return &PasswordError{verdict}
		case verdict == identity.Expired && op.edit.Password == current.Password:
			return fmt.Errorf("%w: the new password must differ from the current one", identity.ErrPassword)
		}
		op.verified = checked.Hash
	}
	op.hashed, err = op.Hash(ctx, who, op.edit.Password)
	return err
}

// writeDirectory stores the edit of an LDAP user, whose revocation marker is in the embedded store.
// The two writes cannot be atomic, so the marker moves twice: first, so that a failure in between
// revokes too much and not too little; and last, for logins that used the old password meanwhile. An
// edit with a current password skips the first move, because a wrong guess must revoke nothing.
func (op *operation) writeDirectory(ctx context.Context, before identity.Identity, _ Changes, revoked revocation) (identity.Identity, error) {
	change, who := op.edit.Change, before
	var err error
	if revoked != revokeNothing && (op.edit.Password != "" || len(change.Changes()) > 0) && op.edit.Current == nil {
		// Cookies and grants stay valid until the directory has accepted the edit.
		if who, err = op.moveMarker(ctx, who, revokeLogins); err != nil {
			return identity.Identity{}, err
		}
	}
	if op.edit.Password != "" {
		if who, err = op.writeDirectoryPassword(ctx, who); err != nil {
			return identity.Identity{}, err
		}
		change.Seen = identity.Digest{} // the directory changes attributes with the password
	}
	var after identity.Identity
	if change.Seen != (identity.Digest{}) {
		change.Seen = who.Fingerprint(change.At)
		after, err = op.Users.Update(ctx, op.realm, who.Name, change)
	} else {
		after, err = op.writeUnconditionally(ctx, who, change)
	}
	if err == nil && revoked != revokeNothing {
		who = after
		after, err = op.moveMarker(ctx, who, revoked)
	}
	if err != nil && op.edit.Password != "" {
		err = errors.Join(err, op.finishPartialEdit(ctx, before, who, min(revoked, revokeSessions)))
	}
	return after, err
}

// finishPartialEdit revokes what the old password has opened, if a step failed after the directory had
// stored the new one.
func (op *operation) finishPartialEdit(ctx context.Context, before, stored identity.Identity, revoked revocation) error {
	changes := Diff(before, stored)
	changes.Password = true
	_, err := op.moveMarker(ctx, stored, revoked)
	return errors.Join(err, op.finish(ctx, before, stored, changes, revoked))
}

// moveMarker moves the revocation marker of an LDAP user.
func (op *operation) moveMarker(ctx context.Context, who identity.Identity, revoked revocation) (identity.Identity, error) {
	return op.Users.Update(ctx, op.realm, who.Name, identity.SetAttributes{Attributes: op.withMarker(nil, who, revoked)})
}

func (op *operation) writeDirectoryPassword(ctx context.Context, who identity.Identity) (identity.Identity, error) {
	current := op.edit.Current
	if current == nil {
		return op.Directory.ResetPassword(ctx, op.realm, who.Name, op.edit.Password)
	}
	verdict, after, err := op.Directory.ChangePassword(ctx, op.realm, who.Name, current.Password, op.edit.Password, current.Guess)
	if err == nil && verdict != identity.Match {
		err = &PasswordError{verdict}
	}
	return after, err
}

func (op *operation) endSessions(ctx context.Context, name string, revoked revocation) error {
	switch {
	case op.Sessions == nil || op.by.Bulk || revoked < revokeSessions:
		return nil
	case revoked == revokeAccount:
		return op.Sessions.EndForDisabledAccount(ctx, op.by.Cause, op.realm, name)
	}
	return op.Sessions.EndAllForUser(ctx, op.by.Cause, op.realm, name, op.by.Session)
}

// RevokeAll ends a user's sessions and moves the revocation marker. The user need not have an account:
// a realm can allow logins without a profile. Sessions end even if the account cannot be read.
func (e *Editor) RevokeAll(ctx context.Context, r realm.Name, name string, by Actor) error {
	_, err := e.Apply(ctx, r, name, Edit{Revoke: true}, by)
	if err == nil {
		return nil
	}
	if errors.Is(err, identity.ErrUnavailable) && e.MoveDirectoryMarker != nil {
		err = e.MoveDirectoryMarker(ctx, r, name, identity.Revocation{}.Next(e.Now(), by.Login, false))
	}
	if e.Sessions == nil {
		return withoutMissingAccount(err)
	}
	return errors.Join(withoutMissingAccount(err), e.Sessions.EndAllForUser(ctx, by.Cause, r, name, by.Session))
}

func withoutMissingAccount(err error) error {
	if slices.ContainsFunc([]error{identity.ErrNotFound, identity.ErrAmbiguous}, func(missing error) bool { return errors.Is(err, missing) }) {
		return nil
	}
	return err
}
