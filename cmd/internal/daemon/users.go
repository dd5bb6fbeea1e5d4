package daemon

import (
	"context"
	"crypto/rand"
	"fmt"

	"sojourn/actors/access"
	"sojourn/actors/account"
	"sojourn/actors/catalog"
	"sojourn/cmd/internal/secret"
	userservice "sojourn/http/service/users"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore"
)

// openUsers opens the user repositories: an LDAP directory for each realm that has one configured,
// and the embedded store for all other realms.
func (d *Daemon) openUsers() (userstore.ByRealm, error) {
	embedded, err := userstore.NewEmbedded(userstore.EmbeddedConfig{
		Users: userservice.Normalize(d.store), HashPool: d.hashing, Rand: rand.Reader, Now: d.clock.Now,
		NameKey: d.userHMACKey(), Rehash: !d.config.Argon2.KeepImported, DigestImportedHash: d.userHMACKey().Fingerprint,
	})
	if err != nil {
		return userstore.ByRealm{}, fmt.Errorf("open the embedded identity store: %w", err)
	}
	d.addCleanup(withNilError(embedded.Close))
	d.passwords = embedded
	if d.directories, err = d.openDirectories(); err != nil {
		return userstore.ByRealm{}, err
	}
	d.addCleanup(withNilError(d.directories.close))
	users := userstore.ByRealm{Default: embedded, FindDirectory: func(r realm.Name) (userstore.Directory, bool) {
		directory, found := d.directories.find(r)
		return directory.Overlay, found
	}}
	d.access = &access.Cache{Lookup: users.Lookup, Revocation: users.Revocation}
	return users, nil
}

// newUserService returns the service for administering users, and its writer. Journeys use its editor too.
func (d *Daemon) newUserService(users userstore.ByRealm, catalog *catalog.Catalog) (*userservice.Service, *userservice.Writer) {
	store := userservice.Normalize(d.store)
	writer := &userservice.Writer{
		Store: store, Sessions: d.sessions, Groups: d.groups, Passwords: d.passwords, Describe: d.changes.accountEntries, Notify: d.notifier.Prepare,
		OnRecordWrite: func(before, after identity.Identity, by account.Actor) {
			auditRecordWrite(d.audit, d.config.UserSuffix, before, after, requestTrace{By: by.Cause.By, Transaction: by.Transaction})
			d.recordAccountChange(account.Event{Before: before, After: after, Changes: account.Diff(before, after), Actor: by})
		},
	}
	editor := &account.Editor{
		Users: users, Hash: users.Default.HashPassword, Directory: users, SetDirectoryMarker: users.MoveDirectoryMarker, Store: writer, Now: d.clock.Now,
		Recipients: catalog.Recipients,
		OnChange:   func(_ context.Context, e account.Event) { d.reportAccountChange(e) },
	}
	return &userservice.Service{
		Store: store, Writer: writer, Editor: editor, Users: users, FindDirectory: d.directories.find,
		Hash: d.hashing.Hash, Hashing: d.hashing, KeepImported: d.config.Argon2.KeepImported, Fingerprints: d.userHMACKey(),
	}, writer
}

// reportAccountChange passes a stored edit to the audit log and to its user's timeline.
func (d *Daemon) reportAccountChange(e account.Event) {
	auditAccountChange(d.audit, d.config.UserSuffix, e)
	d.recordAccountChange(e)
}

func (d *Daemon) userHMACKey() userservice.FingerprintKey {
	return d.config.Secret.Original().Derive(secret.UserMark)
}
