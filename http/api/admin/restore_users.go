package admin

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

const (
	pageSize = 500
	// maxConcurrentUserWrites is how many users are deleted or restored in parallel, so that the
	// store can commit the writes together.
	maxConcurrentUserWrites = 32
)

// restoreUsers makes the stored users match the backup. It pairs them by account ID, and orders the writes
// so that an account releases a unique key before another takes it.
func (rr *realmRestorer) restoreUsers() error {
	hasRecord, err := rr.restoreDirectoryRecords()
	if err != nil {
		return err
	}
	ctx := rr.r.AuditContext(rr.r.Context())
	if rr.userKey != "" {
		return rr.restoreSelectedUser(ctx, hasRecord)
	}
	index := accountIndex{}
	for name := range rr.backupRealms {
		if err := rr.eachUserBatch(name, index.add); err != nil {
			return err
		}
	}
	delayed, err := rr.restoreIndependentUsers(ctx, index)
	if err != nil {
		return err
	}
	for _, w := range delayed {
		if namesake := index[nameKey(w.saved)]; w.current == nil && namesake != nil && !namesake.isKept {
			namesake.isKept = true
			if w.current, err = rr.findUser(ctx, w.saved.Realm, namesake.name); err != nil {
				return err
			} else if w.current != nil {
				namesake.delayed = w
			}
		}
		rr.countUserChange(w.current, w.saved)
	}
	if err := rr.deleteExtraUsers(ctx, index); err != nil || !rr.commit {
		return err
	}
	return rr.restoreDelayedUsers(ctx, delayed)
}

// eachSavedUser calls visit for each user of the restored realms in the backup.
func (rr *realmRestorer) eachSavedUser(ctx context.Context, visit func(identity.Identity) error) error {
	return rr.backup.Each(func(realm.Document) error { return nil }, func(saved identity.Identity) error {
		if _, inScope := rr.backupRealms[saved.Realm]; !inScope || ctx.Err() != nil {
			return ctx.Err()
		}
		return visit(saved)
	})
}

// restoreIndependentUsers restores the users who need no key of another account, and returns the others.
func (rr *realmRestorer) restoreIndependentUsers(ctx context.Context, index accountIndex) ([]*userWrite, error) {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentUserWrites)
	var delayed []*userWrite
	err := rr.eachSavedUser(ctx, func(saved identity.Identity) (err error) {
		w := &userWrite{saved: saved}
		stored := index.match(saved)
		if stored != nil {
			if w.current, err = rr.findAccount(ctx, saved, stored.name); err != nil {
				return err
			}
		}
		if w.blockers = index.findBlockers(w.current, saved); len(w.blockers) > 0 {
			delayed = append(delayed, w)
			if w.current != nil {
				stored.delayed = w
			}
		} else if rr.countUserChange(w.current, saved) && rr.commit {
			group.Go(func() error { return rr.restoreTogether(ctx, w) })
		}
		return nil
	})
	return delayed, cmp.Or(group.Wait(), err) // a failed write cancels ctx, so report it instead of the resulting err
}

// restoreDelayedUsers makes the writes that are no longer blocked concurrently, and then the rest in order.
func (rr *realmRestorer) restoreDelayedUsers(ctx context.Context, delayed []*userWrite) error {
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentUserWrites)
	for _, w := range delayed {
		if !w.isBlocked() && groupCtx.Err() == nil {
			w.isDone = true
			group.Go(func() error { return rr.restoreTogether(groupCtx, w) })
		}
	}
	if err := group.Wait(); err != nil {
		return err
	}
	var order writeOrder
	for _, w := range delayed {
		order.add(w)
	}
	for _, writes := range order.groups {
		if err := rr.restoreTogether(ctx, writes...); err != nil {
			return err
		}
	}
	return nil
}

// restoreSelectedUser restores the one user that the request names. hasRecord is true if the backup has an
// LDAP user of that name.
func (rr *realmRestorer) restoreSelectedUser(ctx context.Context, hasRecord bool) error {
	inBackup := hasRecord
	err := rr.eachSavedUser(ctx, func(saved identity.Identity) error {
		if saved.Realm != rr.rootRealm || identity.Key(saved.Name) != rr.userKey {
			return nil
		}
		inBackup = true
		if err := rr.checkNotRenamed(ctx, saved); err != nil {
			return err
		}
		current, err := rr.findUser(ctx, saved.Realm, saved.Name)
		if err != nil || !rr.countUserChange(current, saved) || !rr.commit {
			return err
		}
		return rr.restoreTogether(ctx, &userWrite{current: current, saved: saved})
	})
	if err == nil && !inBackup {
		return &api.ConflictError{Reason: "The backup has no user " + rr.report.User + " in realm " + string(rr.rootRealm)}
	}
	return err
}

// findUser returns the stored user with a name, or nil.
func (rr *realmRestorer) findUser(ctx context.Context, r realm.Name, name string) (*identity.Identity, error) {
	return optionalUser(rr.Users.Identity(ctx, r, name))
}

// findAccount returns the stored user with the ID of saved, or nil. It searches only if the user does not
// have likelyName.
func (rr *realmRestorer) findAccount(ctx context.Context, saved identity.Identity, likelyName string) (*identity.Identity, error) {
	found, err := rr.findUser(ctx, saved.Realm, likelyName)
	if err != nil || found != nil && found.StableID() == saved.StableID() {
		return found, err
	}
	return optionalUser(rr.Users.SearchIdentity(ctx, saved.Realm, identity.AttributeID, saved.StableID()))
}

func optionalUser(user identity.Identity, err error) (*identity.Identity, error) {
	if errors.Is(err, identity.ErrNotFound) || errors.Is(err, identity.ErrAmbiguous) {
		return nil, nil //nolint:nilnil // nil means that the user is not in the store
	}
	return &user, err
}

// checkNotRenamed returns a conflict if the account of saved, a user from the backup, now has another
// name. Restoring it would leave two accounts with one ID.
func (rr *realmRestorer) checkNotRenamed(ctx context.Context, saved identity.Identity) error {
	holder, err := rr.Users.SearchIdentity(ctx, saved.Realm, identity.AttributeID, saved.StableID())
	switch {
	case errors.Is(err, identity.ErrNotFound), errors.Is(err, identity.ErrAmbiguous):
		return nil
	case err != nil || identity.SameName(holder.Name, saved.Name):
		return err
	}
	return &api.ConflictError{Reason: "The user " + saved.Name + " in the backup has since been renamed to " + holder.Name + ": rename the user back first"}
}

// deleteExtraUsers deletes the accounts that are not in the backup, and counts them in the restore
// report. In a dry run it only counts them.
func (rr *realmRestorer) deleteExtraUsers(ctx context.Context, index accountIndex) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentUserWrites)
	for key, stored := range index {
		if key.kind != 0 || stored.isKept {
			continue
		}
		if rr.report.Users.Gone++; !rr.commit {
			continue
		}
		if err := ctx.Err(); err != nil {
			return cmp.Or(group.Wait(), err)
		}
		group.Go(func() error {
			user, err := rr.findUser(ctx, key.realm, stored.name)
			if err != nil || user == nil || user.StableID() != stored.id {
				return err
			}
			deletion := account.Deletion(*user, rr.actor, rr.r.Now)
			deletion.User.IfUnchanged = nil
			if _, err := rr.Users.Commit(ctx, deletion); !errors.Is(err, identity.ErrNotFound) {
				return err
			}
			return nil
		})
	}
	return group.Wait()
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

// restoreTogether stores users from the backup in one transaction, and retries if an account has changed.
func (rr *realmRestorer) restoreTogether(ctx context.Context, pending ...*userWrite) error {
	for attempt := 1; len(pending) > 0; attempt++ {
		writes := make([]account.Write, len(pending))
		for i, w := range pending {
			writes[i] = rr.planUser(w.current, w.saved)
		}
		_, err := rr.Users.Commit(ctx, account.Exchange(writes))
		hasChanged := errors.Is(err, realm.ErrConflict) || errors.Is(err, identity.ErrNameTaken) || errors.Is(err, identity.ErrNotFound)
		if !hasChanged || attempt == maxRestoreAttempts {
			return err
		}
		for _, w := range pending {
			if w.current, err = rr.findAccount(ctx, w.saved, w.saved.Name); err == nil && w.current == nil && len(pending) == 1 {
				w.current, err = rr.findUser(ctx, w.saved.Realm, w.saved.Name)
			}
			if err != nil {
				return err
			}
		}
		pending = slices.DeleteFunc(pending, func(w *userWrite) bool { return w.current != nil && sameUser(*w.current, w.saved) })
	}
	return nil
}

// planUser returns the write that stores a user from the backup in place of current, which is nil if the user no
// longer exists. Duplicate email addresses are allowed, because the backup may predate the rule against them.
// In a whole realm, IDs and links are not checked either, for the same reason.
func (rr *realmRestorer) planUser(current *identity.Identity, saved identity.Identity) account.Write {
	saved.Failures = identity.Failures{} // outdated, as are the reserved password attempts
	saved.Permits = nil
	w := account.Creation(saved, rr.actor)
	if current != nil {
		w = account.Replacement(*current, saved, rr.actor, rr.r.Now)
	}
	if w.User.Exempt = identity.UniqueEmail; rr.userKey == "" {
		w.User.Exempt |= identity.UniqueID | identity.UniqueLinks
	}
	return w
}

// maxRestoreAttempts limits the attempts to restore a user who is being changed concurrently.
const maxRestoreAttempts = 5
