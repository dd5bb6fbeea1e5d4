package account

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// Users is the part of identity.Repository that an Editor needs.
type Users interface {
	Finder
	Authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error)
	Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error)
}

// Editor changes existing accounts. It is safe for concurrent use.
type Editor struct {
	Users Users
	// Hash hashes a new password for a user who is stored in the server's own user store, not in an
	// LDAP directory.
	Hash func(ctx context.Context, user identity.Identity, password identity.Secret) (identity.SetPassword, error)
	// Directory changes the passwords of users in an LDAP directory. It may be nil if there are no
	// LDAP users.
	Directory identity.DirectoryPasswords
	// SetDirectoryMarker stores the timestamp that revokes an LDAP user's earlier logins and
	// tokens, without contacting the LDAP directory. It may be nil if there are no LDAP users.
	SetDirectoryMarker func(ctx context.Context, r realm.Name, name string, to identity.Revocation) error
	// Store commits each edit with its revocations. If it is nil, as in a sandbox, edits go to Users and
	// nothing follows from them.
	Store Store
	// Recipients returns the attributes that are protected like an email address or phone number. It may be nil.
	Recipients func(context.Context, realm.Name) (Recipients, error)
	// OnChange is called once for each edit that was stored. It may be nil, and must not block.
	OnChange func(ctx context.Context, e Event)
	Now      func() time.Time
}

// Edit is a requested change of an account.
type Edit struct {
	// Change holds the new attributes, status, administrator flag, name and precomputed password hash.
	// If it has a precondition that the account no longer meets, Apply returns realm.ErrConflict.
	Change identity.CompareAndSet
	// Password is a new password in clear text. The caller has checked it against the password policy.
	Password identity.Secret
	// Current, if set, is the user's current password, which is verified before the new Password is
	// stored.
	Current *CurrentPassword
	// Revoke, if true, makes the edit revoke the user's sessions and logins in progress, even if it
	// changes nothing else.
	Revoke bool
	// Lock is true if the edit sets the status Inactive because of too many failed logins. Unlike
	// disabling the account, such a lockout revokes no sessions, because an attacker could
	// otherwise log a user out by guessing passwords.
	Lock bool
	// Invitation, if not nil, replaces the account's invitation. The zero value removes it. Apply returns
	// a *NotInvitableError if the account cannot be invited.
	Invitation *Invitation
	// NameFollowsEmail renames an account whose username is its email address when that address is replaced by a
	// verified one. See identity.NameAfterEmailChange.
	NameFollowsEmail bool
	// PrepareJob, if set, returns a job for the edited account, which is queued together with the edit.
	PrepareJob func(identity.Identity) (token.Put, error)
}

// CurrentPassword is the password that a user enters in order to replace it.
type CurrentPassword struct {
	Password identity.Secret
	Guess    identity.Guess
}

// Actor describes who requests an edit, and under which rules.
type Actor struct {
	// Cause says who makes the edit and why. It appears in the audit log, and is recorded for the
	// sessions that the edit revokes.
	Cause session.Cause
	// Login identifies the login in progress that makes the edit, if any. Tracking is that login's
	// audit ID.
	Login    identity.Digest
	Tracking string
	// Step is the edit's idempotency key within the login. It stays the same when the login's
	// request is retried.
	Step identity.Digest
	// Transaction is the ID that correlates the log entries of the HTTP request that makes the
	// edit.
	Transaction string
	// Session is the session of the user or administrator who makes the edit. It stays valid when
	// the edit revokes other sessions.
	Session session.ID
	// IsOwner is true if a session of the account authorizes the edit, even if it acts in a role.
	IsOwner bool
	// KeepSessions makes a password change leave sessions, remember-me cookies and grants valid.
	KeepSessions bool
	// Bulk marks an edit by an import or restore, of which users get no notifications.
	Bulk bool
	// SelfService is true if the user or a journey makes the edit. Email addresses that such an
	// edit adds count as unverified, except for the address in the field VerifiedEmail.
	SelfService   bool
	VerifiedEmail string
	// Lockout is the realm's lockout policy, which is needed to distinguish a locked account from a
	// disabled one.
	Lockout realm.Lockout
	// Authorize, if not nil, is called with the account and the planned changes, and rejects the
	// edit by returning an error. For users who are not in an LDAP directory, a security-relevant edit is
	// written only if what the decision depends on has not changed since that call.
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

// maxAttempts limits how often an edit is retried after conflicts with concurrent edits of the same
// account.
const maxAttempts = 50

// Apply authorizes and stores an edit of the named account, retrying after conflicts, and returns
// the stored account. Once it returns without an error, no cluster member accepts a session or
// token that the edit revokes.
func (e *Editor) Apply(ctx context.Context, r realm.Name, name string, edit Edit, actor Actor) (identity.Identity, error) {
	before, err := e.Users.Lookup(ctx, r, name)
	if err != nil {
		return identity.Identity{}, err
	}
	edit.Change.Attributes = maps.Clone(edit.Change.Attributes)
	maps.DeleteFunc(edit.Change.Attributes, func(name string, _ []string) bool { return identity.IsSystemAttribute(name) })
	if edit.Current != nil && edit.Password == "" {
		return identity.Identity{}, fmt.Errorf("%w: the password is empty", identity.ErrPassword)
	}
	op := editOperation{Editor: e, realm: r, edit: edit, actor: actor, dependsOn: identity.SecurityPart}
	if e.Recipients != nil && len(edit.Change.Attributes) > 0 {
		if op.recipients, err = e.Recipients(ctx, r); err != nil {
			return identity.Identity{}, err
		}
	}
	for attempt := range maxAttempts {
		if attempt == maxAttempts/2 {
			op.dependsOn = op.leastDependency()
		}
		op.edit.Change.Attributes = withdrawUnlinkedGroups(before, actor.TrackUnverifiedEmail(before, edit.Change.Attributes))
		after, err := op.tryApply(ctx, before)
		if !errors.Is(err, realm.ErrConflict) || edit.Change.IsConditional() {
			return after, err
		}
		if before, err = e.Users.Lookup(ctx, r, name); err != nil {
			return identity.Identity{}, err
		}
	}
	return identity.Identity{}, realm.ErrConflict
}

// editOperation holds the state of one call of Editor.Apply, across its retries.
type editOperation struct {
	*Editor
	realm realm.Name
	edit  Edit
	actor Actor
	// change is the edit's change as the current attempt writes it, including any new name.
	change     identity.CompareAndSet
	dependsOn  identity.Part // what must not change concurrently, unless the edit has its own condition
	recipients Recipients
	// newHash caches the hash of the new password, so that a retry of the edit does not compute it
	// again. verifiedHash is the account's stored hash against which the user's current password
	// was verified.
	newHash      identity.SetPassword
	verifiedHash identity.Hash
}

// leastDependency returns the smallest part of the account on which the edit's authorization rests. Without it, a
// stolen session could block operators and the account's owner by changing a credential in a loop.
func (op *editOperation) leastDependency() identity.Part {
	edit := op.edit
	onlyRevokes := edit.Revoke && edit.Password == "" && len(edit.Change.Changes()) == 0
	switch {
	case onlyRevokes, !op.actor.SelfService && !op.actor.IsOwner:
		return identity.AuthorityPart
	case edit.Password == "":
		return identity.SecurityPart
	case edit.Current != nil && op.actor.Login == identity.Digest{}:
		return identity.PasswordPart
	}
	return identity.LoginPart
}

// tryApply makes one attempt to authorize and store the edit, and returns the stored account. The
// parameter before is the account as it was last read. tryApply returns realm.ErrConflict if the
// account has changed concurrently.
func (op *editOperation) tryApply(ctx context.Context, before identity.Identity) (identity.Identity, error) {
	change := op.edit.Change
	if !change.Matches(before) {
		return identity.Identity{}, realm.ErrConflict
	}
	change, err := op.planRename(ctx, before, change)
	if err != nil {
		return identity.Identity{}, err
	}
	op.change = change
	changes := Diff(before, identity.Apply(before, change))
	changes.compareRecipients(op.recipients, before, change.Attributes)
	changes.Password = changes.Password || op.edit.Password != ""
	if op.actor.Authorize != nil {
		if err := op.actor.Authorize(before, changes); err != nil {
			return identity.Identity{}, err
		}
	}
	if err := op.checkInvitation(before); err != nil {
		return identity.Identity{}, err
	}
	if done, err := op.completedEarlier(ctx, before); done || err != nil {
		return before, err
	}
	write := op.writeEmbedded
	if before.InDirectory {
		write = op.writeDirectory
	}
	return write(ctx, before, changes, op.revocationScopeFor(before, changes))
}

// completedEarlier reports whether an earlier attempt of the same login request has already stored
// this edit and revoked the user's sessions. That attempt may since have created the login's
// session, which a retry must not revoke.
func (op *editOperation) completedEarlier(ctx context.Context, user identity.Identity) (bool, error) {
	marker := user.Revocation()
	if op.Store == nil || op.actor.Step == (identity.Digest{}) || marker.Step != op.actor.Step {
		return false, nil
	}
	return op.Store.AllEndedSince(ctx, op.realm, user.Name, marker.Logins)
}

// commit stores the edit of the account before with the revocation of its sessions, and returns the
// stored account. user is nil if an LDAP directory has stored the edit.
func (op *editOperation) commit(ctx context.Context, user *identity.Write, before, after identity.Identity, changes Changes, revoked revocationScope) (identity.Identity, error) {
	w := Write{Event: Event{Before: before, After: after, Changes: changes, Actor: op.actor}, User: user}
	if op.edit.PrepareJob != nil {
		put, err := op.edit.PrepareJob(after)
		if err != nil {
			return identity.Identity{}, err
		}
		w.Jobs = append(w.Jobs, put)
	}
	cutoff := session.Cutoff{Realm: op.realm, Username: before.Name, Cause: op.actor.Cause}
	switch revoked {
	case revokeSessions:
		cutoff.Keep = op.actor.Session
		w.Cutoff = &cutoff
	case revokeAccount:
		cutoff.Account = session.AccountDisabled
		w.Cutoff = &cutoff
	case revokeNothing, revokeLogins, revokeTokens:
	}
	return op.Editor.commit(ctx, w)
}

// commit stores w, and reports it to OnChange.
func (e *Editor) commit(ctx context.Context, w Write) (_ identity.Identity, err error) {
	stored := w.After
	switch {
	case e.Store != nil:
		stored, err = e.Store.Commit(ctx, w)
	case w.User != nil:
		stored, err = e.Users.Update(ctx, w.User.Realm, w.User.Name, w.User.Change)
	}
	if err == nil {
		w.After = stored
	}
	if e.OnChange != nil && (err == nil || w.User == nil) {
		e.OnChange(ctx, w.Event)
	}
	return stored, err
}

// Report records a change that was stored without the Editor, such as a new account or a lockout.
func (e *Editor) Report(ctx context.Context, event Event) error {
	_, err := e.commit(ctx, Write{Event: event})
	return err
}

// revocationScope specifies what an edit revokes. Each value includes the ones before it.
type revocationScope int

const (
	revokeNothing  revocationScope = iota
	revokeLogins                   // revokes logins in progress and emailed links
	revokeTokens                   // also revokes remember-me cookies and OAuth grants
	revokeSessions                 // also revokes all sessions except the actor's
	revokeAccount                  // also revokes the actor's session
)

// revocationScopeFor returns which logins, tokens and sessions the edit must revoke.
func (op *editOperation) revocationScopeFor(before identity.Identity, changes Changes) revocationScope {
	switch {
	case op.edit.Change.Status == identity.Inactive && !op.edit.Lock, op.change.Name != "": // sessions and tokens carry the name
		return revokeAccount
	case op.edit.Revoke, changes.Password && !op.actor.KeepSessions:
		return revokeSessions
	case changes.Email && len(before.Values(identity.AttributeEmail))+len(changes.FormerRecipients) > 0:
		return revokeTokens
	case changes.Password:
		return revokeLogins
	}
	return revokeNothing
}

// withNextMarker returns a copy of attributes with a new revocation marker, the timestamp that
// invalidates the account's earlier logins. If the scope revoked includes tokens, the marker also
// invalidates earlier remember-me cookies and OAuth grants.
func (op *editOperation) withNextMarker(attributes map[string][]string, user identity.Identity, revoked revocationScope) map[string][]string {
	next := user.Revocation().Next(op.Now(), op.actor.Login, revoked < revokeTokens)
	if !user.InDirectory { // an LDAP user's marker is written separately, so it cannot prove that the edit was stored
		next.Step = op.actor.Step
	}
	if revoked == revokeSessions && next.By != (identity.Digest{}) {
		next.Session = identity.Digest(op.actor.Session)
	}
	merged := map[string][]string{}
	maps.Copy(merged, attributes)
	merged[identity.AttributeRevocation] = next.Values()
	return merged
}

// writeEmbedded stores the edit of a user in the server's own user store, as opposed to LDAP. An edit
// of only the profile has no condition, so that concurrent ones do not conflict.
func (op *editOperation) writeEmbedded(ctx context.Context, before identity.Identity, changes Changes, revoked revocationScope) (identity.Identity, error) {
	change := op.change
	if revoked != revokeNothing || changes.NeedStrongestLogin() || change.IsConditional() || affectsAccess(change) || op.edit.Invitation != nil {
		var err error
		if change, err = op.prepareConditional(ctx, before, changes, revoked); err != nil {
			return identity.Identity{}, err
		}
	} else if len(change.Changes()) == 0 {
		return op.commit(ctx, nil, before, before, changes, revoked)
	}
	user := &identity.Write{Realm: op.realm, Name: before.Name, Change: change}
	return op.commit(ctx, user, before, identity.Apply(before, change), changes, revoked)
}

// affectsAccess reports whether a change could undo a concurrent revocation, even if it repeats the stored values.
func affectsAccess(c identity.CompareAndSet) bool {
	return c.Admin != nil || c.Status == identity.Active || slices.ContainsFunc(slices.Collect(maps.Keys(c.Attributes)), identity.SecurityPart.Includes)
}

// prepareConditional returns the change that stores the edit if the account is still as before. It
// includes the new password hash, and the timestamp that invalidates the logins that the edit revokes.
func (op *editOperation) prepareConditional(ctx context.Context, before identity.Identity, changes Changes, revoked revocationScope) (_ identity.CompareAndSet, err error) {
	change := op.change
	if change.Attributes, err = op.withInvitation(change.Attributes, before, changes); err != nil {
		return change, err
	}
	change.Attributes = op.withNoResetMark(change.Attributes, before, changes)
	change.Attributes = withoutSupportMark(change.Attributes, before, changes)
	if op.edit.Password != "" {
		if err := op.preparePassword(ctx, before); err != nil {
			return change, err
		}
		change.Hash = op.newHash.Hash
		change.Imported = op.newHash.Imported
	}
	if change.Hash != "" && change.Status == "" && !op.actor.Bulk && !before.Disabled(op.actor.Lockout) {
		change.Status = identity.Active // unlock the account, because the failed attempts concerned the old password
	}
	if revoked != revokeNothing {
		change.Attributes = op.withNextMarker(change.Attributes, before, revoked)
	}
	if change.IsConditional() {
		return change.IfUnchanged(before, op.Now()), nil
	}
	return change.IfUnchangedIn(op.dependsOn, before, op.Now()), nil
}

// preparePassword verifies the current password and hashes the new one. Retries of the edit reuse
// the results.
func (op *editOperation) preparePassword(ctx context.Context, user identity.Identity) (err error) {
	if op.newHash.Hash != "" {
		if op.edit.Current != nil && user.Hash != op.verifiedHash { // a concurrent request changed the password after it was verified
			return &PasswordError{identity.Mismatch}
		}
		return nil
	}
	if current := op.edit.Current; current != nil {
		verdict, checked, err := op.Users.Authenticate(ctx, op.realm, user.Name, current.Password, current.Guess)
		switch {
		case err != nil:
			return err
		case verdict != identity.Match && verdict != identity.Expired:
			return &PasswordError{verdict}
		case verdict == identity.Expired && op.edit.Password == current.Password:
			return fmt.Errorf("%w: the new password must differ from the current one", identity.ErrPassword)
		}
		op.verifiedHash = checked.Hash
	}
	op.newHash, err = op.Hash(ctx, user, op.edit.Password)
	return err
}

// RevokeAll revokes a user's sessions, tokens and logins in progress. The user need not have an
// account, because a realm can allow logins without a profile. Sessions are revoked even if the
// account cannot be read.
func (e *Editor) RevokeAll(ctx context.Context, r realm.Name, name string, actor Actor) error {
	_, err := e.Apply(ctx, r, name, Edit{Revoke: true}, actor)
	if _, commitFailed := errors.AsType[*unavailable.Error](err); err == nil || commitFailed && !errors.Is(err, identity.ErrUnavailable) {
		return err // a cutoff alone would leave the logins in progress
	}
	if errors.Is(err, identity.ErrUnavailable) && e.SetDirectoryMarker != nil {
		err = e.SetDirectoryMarker(ctx, r, name, identity.Revocation{}.Next(e.Now(), actor.Login, false))
	}
	if e.Store == nil {
		return ignoreMissingAccount(err)
	}
	_, cutoffErr := e.Store.Commit(ctx, Write{Cutoff: &session.Cutoff{Realm: r, Username: name, Keep: actor.Session, Cause: actor.Cause}})
	return errors.Join(ignoreMissingAccount(err), cutoffErr)
}

// ignoreMissingAccount returns nil if err means that no account, or no unique account, was found.
// Otherwise it returns err.
func ignoreMissingAccount(err error) error {
	if slices.ContainsFunc([]error{identity.ErrNotFound, identity.ErrAmbiguous}, func(missing error) bool { return errors.Is(err, missing) }) {
		return nil
	}
	return err
}
