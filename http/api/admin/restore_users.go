package admin

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// restoreUsers makes the stored users match the backup. It merge-joins the two lists, which are
// sorted in the same order, and writes the differences concurrently.
func (rr *realmRestorer) restoreUsers() error {
	hasRecord, err := rr.restoreDirectoryRecords()
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(rr.r.Context())
	group.SetLimit(maxConcurrentUserWrites)
	var cursor *userCursor
	pendingRealms := maps.Clone(rr.backupRealms) // realms for which the backup has had no users so far
	err = rr.backup.Each(func(realm.Document) error { return nil }, func(saved identity.Identity) error {
		if _, inScope := rr.backupRealms[saved.Realm]; !inScope || rr.userKey != "" && (identity.Key(saved.Name) != rr.userKey || saved.Realm != rr.rootRealm) {
			return ctx.Err()
		}
		if cursor == nil || cursor.realm != saved.Realm {
			if err := rr.deleteRemainingUsers(ctx, cursor); err != nil {
				return err
			}
			cursor = &userCursor{realm: saved.Realm}
			delete(pendingRealms, saved.Realm)
		}
		current, err := rr.advanceTo(ctx, cursor, saved)
		if err != nil {
			return err
		}
		if rr.countUserChange(current, saved) && rr.commit {
			group.Go(func() error { return rr.restoreUser(ctx, current, saved) })
		}
		return ctx.Err()
	})
	if err == nil {
		err = rr.deleteRemainingUsers(ctx, cursor)
	}
	for name := range pendingRealms {
		if err == nil && rr.userKey == "" {
			err = rr.deleteRemainingUsers(ctx, &userCursor{realm: name})
		}
	}
	if writeErr := group.Wait(); writeErr != nil { // a failed write cancels ctx, so report it instead of the resulting err
		return writeErr
	}
	if rr.userKey != "" && cursor == nil && !hasRecord && err == nil {
		return &api.ConflictError{Reason: "The backup has no user " + rr.report.User + " in realm " + string(rr.rootRealm)}
	}
	return err
}

// userCursor iterates over the currently stored users of a realm, one page at a time.
type userCursor struct {
	realm realm.Name
	batch []identity.Identity
	after string // name of the last user fetched from the store
	done  bool
}

// peekUser returns the cursor's next user without consuming it, and fetches another page if
// necessary. It returns nil at the end.
func (rr *realmRestorer) peekUser(ctx context.Context, cursor *userCursor) (*identity.Identity, error) {
	if len(cursor.batch) == 0 && !cursor.done {
		var err error
		if cursor.batch, err = rr.Users.Identities(ctx, cursor.realm, cursor.after, pageSize); err != nil {
			return nil, err
		}
		if cursor.done = len(cursor.batch) == 0; !cursor.done {
			cursor.after = cursor.batch[len(cursor.batch)-1].Name
		}
	}
	if cursor.done {
		return nil, nil //nolint:nilnil // nil means that no users remain
	}
	return &cursor.batch[0], nil
}

// advanceTo moves the cursor over the stored users up to the name of saved, a user from the backup.
// It returns the stored user with that name, or nil if there is none. It deletes the stored users
// that it skips, because they are not in the backup.
func (rr *realmRestorer) advanceTo(ctx context.Context, cursor *userCursor, saved identity.Identity) (*identity.Identity, error) {
	if rr.userKey != "" {
		found, err := rr.Users.Identity(ctx, saved.Realm, saved.Name)
		if errors.Is(err, identity.ErrNotFound) {
			return nil, nil //nolint:nilnil // nil means that the user is not in the store
		}
		return &found, err
	}
	var extra []identity.Identity
	for {
		first, err := rr.peekUser(ctx, cursor)
		if err != nil {
			return nil, err
		}
		if first == nil || identity.Key(first.Name) >= identity.Key(saved.Name) {
			if err := rr.deleteExtraUsers(ctx, cursor.realm, extra); err != nil {
				return nil, err
			}
			if first == nil || identity.Key(first.Name) > identity.Key(saved.Name) {
				return nil, nil //nolint:nilnil // nil means that the user is not in the store
			}
			cursor.batch = cursor.batch[1:]
			return first, nil
		}
		if extra = append(extra, *first); len(extra) == pageSize {
			if err := rr.deleteExtraUsers(ctx, cursor.realm, extra); err != nil {
				return nil, err
			}
			extra = nil
		}
		cursor.batch = cursor.batch[1:]
	}
}

// deleteRemainingUsers deletes all stored users that the cursor has not reached, because they are
// not in the backup. It does nothing when a single user is restored.
func (rr *realmRestorer) deleteRemainingUsers(ctx context.Context, cursor *userCursor) error {
	if cursor == nil || rr.userKey != "" {
		return nil
	}
	for {
		first, err := rr.peekUser(ctx, cursor)
		if err != nil || first == nil {
			return err
		}
		if err := rr.deleteExtraUsers(ctx, cursor.realm, cursor.batch); err != nil {
			return err
		}
		cursor.batch = nil
	}
}

// deleteExtraUsers deletes the given users, who are not in the backup, and counts them in the
// restore report. In a dry run it only counts them.
func (rr *realmRestorer) deleteExtraUsers(ctx context.Context, realmName realm.Name, users []identity.Identity) error {
	rr.report.Users.Gone += len(users)
	if !rr.commit || len(users) == 0 {
		return nil
	}
	return rr.deleteUsers(ctx, rr.r, realmName, users)
}

// countUserChange compares a stored user with the version in the backup, updates the report, and
// returns true if the user must be written. current is nil if the user no longer exists.
func (rr *realmRestorer) countUserChange(current *identity.Identity, saved identity.Identity) bool {
	switch {
	case current == nil:
		rr.report.Users.Back++
	case !sameUser(*current, saved):
		rr.report.Users.Changed++
	default:
		return false
	}
	return true
}

// sameUser reports whether two versions of a user are equal, ignoring fields that logins update,
// such as failure counters.
func sameUser(a, b identity.Identity) bool {
	return a.Name == b.Name && a.Hash == b.Hash && cmp.Or(a.Status, identity.Active) == cmp.Or(b.Status, identity.Active) &&
		a.IsAdmin() == b.IsAdmin() && a.AccountID() == b.AccountID() && maps.EqualFunc(a.Profile(), b.Profile(), slices.Equal)
}

// restoreUser replaces a stored user with the version from the backup. It first revokes the user's
// sessions and remember-me cookies if the restore changes the password or account ID, removes
// administrator rights or disables the account. Meanwhile the account is disabled, so that no login
// succeeds, and has the attribute sojournRestoring, so that a retry after an interruption still
// sees that it differs from the backup.
func (rr *realmRestorer) restoreUser(ctx context.Context, current *identity.Identity, saved identity.Identity) error {
	saved.Failures, saved.Permits = identity.Failures{}, nil // do not restore outdated login failures and reserved password attempts
	mustRevoke := current != nil && (current.Hash != saved.Hash || current.AccountID() != saved.AccountID() || current.IsAdmin() && !saved.IsAdmin() || saved.Status == identity.Inactive && current.Status != identity.Inactive)
	if current != nil { // keep the current revocation marker, so that revoked tokens stay revoked
		marker := current.Revocation()
		if mustRevoke || account.Diff(*current, saved).Email {
			marker = marker.Next(rr.r.Now, identity.Digest{}, false)
		}
		if marker != (identity.Revocation{}) {
			saved = identity.Apply(saved, identity.SetAttributes{Attributes: map[string][]string{identity.AttributeRevocation: marker.Values()}})
		}
	}
	if mustRevoke {
		disabled := saved
		disabled.Hash, disabled.Status, disabled.Attributes = "", identity.Inactive, maps.Clone(saved.Attributes)
		if disabled.Attributes == nil {
			disabled.Attributes = map[string][]string{}
		}
		disabled.Attributes["sojournRestoring"] = []string{"TRUE"}
		if err := rr.Users.RestoreIdentity(ctx, disabled); err != nil {
			return err
		}
		if err := rr.Sessions.EndAllForUser(rr.r.AuditContext(ctx), session.Cause{Reason: session.Destroyed, By: rr.r.CallerID}, saved.Realm, saved.Name, session.ID{}); err != nil {
			return err
		}
	}
	return rr.Users.RestoreIdentity(ctx, saved)
}
