package admin

import (
	"context"
	"errors"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"sojourn/actors/account"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// eachDirectoryRecord calls visit for every record that holds the second factors and links of one
// of the realm's LDAP users.
func (c Config) eachDirectoryRecord(ctx context.Context, realmName realm.Name, visit func(identity.Identity)) error {
	for after := ""; ; {
		batch, err := c.Users.Identities(ctx, identity.DirectoryRecords(realmName), after, pageSize)
		if err != nil || len(batch) == 0 {
			return err
		}
		for _, record := range batch {
			visit(record)
			after = record.Name
		}
	}
}

// recordKey identifies the local record (directory record) of an LDAP user.
type recordKey struct {
	realm realm.Name
	id    string
}

// restoreDirectoryRecords makes the local records of LDAP users match the backup, and counts each
// record that differs as a changed user. It reports whether the backup has a record in scope.
func (rr *realmRestorer) restoreDirectoryRecords() (found bool, err error) {
	group, ctx := errgroup.WithContext(rr.r.Context())
	group.SetLimit(maxConcurrentUserWrites)
	restore := func(current, saved identity.Identity) {
		if current.Name != "" {
			saved = identity.RestoreRecord(current, saved)
		}
		if !maps.EqualFunc(current.Attributes, saved.Attributes, slices.Equal) {
			if rr.report.Users.Changed++; rr.commit {
				group.Go(func() error { return rr.restoreRecord(ctx, current, saved) })
			}
		}
	}
	inBackup, err := rr.eachSavedRecord(ctx, restore)
	for name := range rr.backupRealms {
		if err != nil || rr.userKey != "" {
			break
		}
		err = rr.eachDirectoryRecord(ctx, name, func(current identity.Identity) {
			if !inBackup[recordKey{current.Realm, current.Name}] { // empty the record instead of deleting it, to retain its revocation marker
				username := map[string][]string{identity.RecordUsername: current.Attributes[identity.RecordUsername]}
				restore(current, identity.Identity{Realm: current.Realm, Name: current.Name, Attributes: username})
			}
		})
	}
	if writeErr := group.Wait(); writeErr != nil {
		return false, writeErr
	}
	return len(inBackup) > 0, err
}

// restoreRecord stores saved in place of current, an LDAP user's local record that has no name if it
// is missing.
func (rr *realmRestorer) restoreRecord(ctx context.Context, current, saved identity.Identity) error {
	_, err := rr.Users.Commit(ctx, account.Write{
		Event: account.Event{Before: current, After: saved, Actor: rr.actor},
		User:  &identity.Write{Realm: saved.Realm, Name: saved.Name, Record: &saved, Exempt: identity.UniqueEmail},
	})
	return err
}

// eachSavedRecord calls visit for each LDAP user's local record in the backup that the restore covers.
// It also passes the currently stored record, whose Name is empty if there is none. It returns the keys
// of the visited records.
func (rr *realmRestorer) eachSavedRecord(ctx context.Context, visit func(current, saved identity.Identity)) (map[recordKey]bool, error) {
	inScope, visited := map[realm.Name]bool{}, map[recordKey]bool{}
	for name := range rr.backupRealms {
		inScope[identity.DirectoryRecords(name)] = rr.userKey == "" || name == rr.rootRealm
	}
	isSelectedUser := func(name string) bool { return identity.Key(name) == rr.userKey }
	return visited, rr.backup.Each(func(realm.Document) error { return nil }, func(saved identity.Identity) error {
		if !inScope[saved.Realm] || rr.userKey != "" && !slices.ContainsFunc(saved.Attributes[identity.RecordUsername], isSelectedUser) {
			return ctx.Err()
		}
		current, err := rr.Users.Identity(ctx, saved.Realm, saved.Name)
		if err != nil && !errors.Is(err, identity.ErrNotFound) {
			return err
		}
		visited[recordKey{saved.Realm, saved.Name}] = true
		visit(current, saved)
		return nil
	})
}
