package account

import (
	"context"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Store commits the changes of accounts.
type Store interface {
	// Commit stores w.User, revokes w.Cutoff, and records w.Event in the change history and in security
	// notifications, all in one transaction. It returns the stored account, or w.After if w stores none.
	Commit(ctx context.Context, w Write) (identity.Identity, error)
	// AllEndedSince reports whether a cutoff of the user has been stored since the given time.
	AllEndedSince(ctx context.Context, r realm.Name, username string, since time.Time) (bool, error)
}

// Write is one change of an account, with everything that follows from it.
type Write struct {
	// Event describes the change. After has no name if the account is deleted.
	Event
	// User is nil if the change is stored already, as in an LDAP directory.
	User *identity.Write
	// OldName, if not nil, deletes the account under its former name, because User stores it under another.
	OldName *identity.Write
	// Cutoff is nil if the user's sessions stay valid.
	Cutoff *session.Cutoff
	// Jobs are queued in addition to the security notifications.
	Jobs []token.Put
	// CreateGroups also creates the missing groups of a new account.
	CreateGroups bool
	// With holds the replacements of other accounts that belong to the same transaction. See Exchange.
	With []Write
}

// All returns w and the writes that commit with it.
func (w Write) All() []Write { return append([]Write{w}, w.With...) }

// Exchange combines the replacements of accounts that take each other's names, links or email addresses
// into one write. They must be exempt from the checks of unique values, which look only at stored accounts.
func Exchange(writes []Write) Write {
	released := map[string]*Write{}
	for i, w := range writes {
		if w.OldName != nil {
			released[identity.Key(w.OldName.Name)] = &writes[i]
		}
	}
	for _, w := range writes {
		if former := released[identity.Key(w.User.Name)]; former != nil && w.User.IfAbsent {
			w.User.IfAbsent = false
			w.User.IfUnchanged = former.OldName.IfUnchanged
			former.OldName = nil
		}
	}
	first := writes[0]
	first.With = writes[1:]
	return first
}

// Deletion returns the write that deletes an account and ends its sessions. It fails with
// realm.ErrConflict if the account has changed since it was read, at the time now.
func Deletion(stored identity.Identity, actor Actor, now time.Time) Write {
	return Write{
		Event:  Event{Before: stored, Actor: actor},
		User:   &identity.Write{Realm: stored.Realm, Name: stored.Name, IfUnchanged: unchanged(stored, now)},
		Cutoff: &session.Cutoff{Realm: stored.Realm, Username: stored.Name, Account: session.AccountDeleted, Cause: actor.Cause},
	}
}

// Replacement returns the write that stores next in place of an account, as an import or a restore
// does. It ends the account's sessions if next has another name, ID or password, is disabled, or is no longer
// an administrator. It fails with realm.ErrConflict if the account has changed since it was read, at
// the time now.
func Replacement(stored, next identity.Identity, actor Actor, now time.Time) Write {
	w := Write{
		Event: Event{Before: stored, After: next, Changes: Diff(stored, next), Actor: actor},
		User:  &identity.Write{Realm: next.Realm, Name: next.Name, IfUnchanged: unchanged(stored, now)},
	}
	isRenamed := !identity.SameName(stored.Name, next.Name)
	if isRenamed {
		w.User = Creation(next, actor).User
		w.OldName = Deletion(stored, actor, now).User
	}
	isDisabled := next.Status == identity.Inactive && stored.Status != identity.Inactive
	if isRenamed || isDisabled || stored.Hash != next.Hash || stored.AccountID() != next.AccountID() || stored.IsAdmin() && !next.IsAdmin() {
		w.Cutoff = &session.Cutoff{Realm: stored.Realm, Username: stored.Name, Cause: actor.Cause}
	}
	if isDisabled {
		w.Cutoff.Account = session.AccountDisabled
	}
	marker := stored.Revocation() // so that revoked tokens stay revoked
	if w.Cutoff != nil || w.Changes.Email {
		marker = marker.Next(now, identity.Digest{}, false)
	}
	if marker != (identity.Revocation{}) {
		next = identity.Apply(next, identity.SetAttributes{Attributes: map[string][]string{identity.AttributeRevocation: marker.Values()}})
	}
	w.User.Record = &next
	return w
}

// Creation returns the write that stores a new account. It fails with identity.ErrNameTaken if the
// name is in use.
func Creation(user identity.Identity, actor Actor) Write {
	return Write{
		Event: Event{After: user, Actor: actor},
		User:  &identity.Write{Realm: user.Realm, Name: user.Name, Record: &user, IfAbsent: true},
	}
}

// Regrouping returns the write that gives an account the group memberships of next, which revokes nothing.
// It fails with realm.ErrConflict if the account has changed since it was read, at the time now. The error
// is that of actor.Authorize.
func Regrouping(stored, next identity.Identity, actor Actor, now time.Time) (Write, error) {
	change := identity.CompareAndSet{Fingerprint: stored.Fingerprint(now), At: now, Attributes: stored.ChangedAttributes(next)}
	w := Write{
		Event: Event{Before: stored, After: next, Changes: Diff(stored, next), Actor: actor},
		User:  &identity.Write{Realm: stored.Realm, Name: stored.Name, Change: change},
	}
	if actor.Authorize == nil {
		return w, nil
	}
	return w, actor.Authorize(stored, w.Changes)
}

func unchanged(read identity.Identity, now time.Time) *identity.CompareAndSet {
	return new(identity.CompareAndSet{}.IfUnchanged(read, now))
}
