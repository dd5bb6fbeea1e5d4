package userstore

import (
	"context"
	"errors"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// recordRetention is how long an LDAP user's local record is retained after its LDAP entry has
// disappeared. It equals Active Directory's default period for restoring a deleted entry. It is long
// because a wrong filter or baseDN also hides entries, whose users would return without their second
// factors.
const recordRetention = 180 * 24 * time.Hour

const recordPageSize = 500

// Records lists and deletes stored records. The replicated store implements it.
type Records interface {
	// Identities returns up to limit records of a realm whose names sort after the given one.
	Identities(ctx context.Context, r realm.Name, after string, limit int) ([]identity.Identity, error)
	DeleteIdentity(ctx context.Context, r realm.Name, name string) error
}

// eachRecord calls visit for the local record of each LDAP user of a realm, until visit returns an
// error.
func eachRecord(ctx context.Context, store Records, r realm.Name, visit func(identity.Identity) error) error {
	for after := ""; ; {
		page, err := store.Identities(ctx, identity.DirectoryRecords(r), after, recordPageSize)
		if err != nil || len(page) == 0 {
			return err
		}
		for _, record := range page {
			if err := visit(record); err != nil {
				return err
			}
			after = record.Name
		}
	}
}

// PruneRecords deletes the local records of a realm's LDAP users whose entries have been missing from
// the LDAP directory for recordRetention. In the other records, it notes new usernames and missing
// entries. It returns the last known usernames of the deleted records, even if it fails.
func (d Directory) PruneRecords(ctx context.Context, store Records, r realm.Name) (deleted []string, err error) {
	err = eachRecord(ctx, store, r, func(record identity.Identity) error {
		entry, err := d.LDAP.Search(ctx, r, identity.AttributeID, record.Name)
		if err != nil && !isMissing(err) {
			return err
		}
		since, parseErr := time.Parse(time.RFC3339, record.FirstValue(identity.RecordMissingSince))
		isMarked := parseErr == nil
		var change map[string][]string
		switch {
		case err == nil && (isMarked || entry.Name != record.FirstValue(identity.RecordUsername)):
			change = map[string][]string{identity.RecordMissingSince: nil, identity.RecordUsername: {entry.Name}}
		case !errors.Is(err, identity.ErrNotFound), isMarked && d.Local.now().Sub(since) < recordRetention:
			return nil
		case isMarked:
			if err := store.DeleteIdentity(ctx, record.Realm, record.Name); err != nil {
				return err
			}
			deleted = append(deleted, record.FirstValue(identity.RecordUsername))
			return nil
		default:
			change = map[string][]string{identity.RecordMissingSince: {d.Local.now().UTC().Format(time.RFC3339)}}
		}
		_, err = d.Local.users.UpdateIdentity(ctx, record.Realm, record.Name, identity.SetAttributes{Attributes: change})
		return err
	})
	return deleted, err
}
