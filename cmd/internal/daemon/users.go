package daemon

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"log/slog"

	"sojourn/actors/access"
	"sojourn/actors/account"
	"sojourn/actors/catalog"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/secret"
	userservice "sojourn/http/service/users"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap"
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
	users := userstore.ByRealm{Default: embedded, Realms: map[realm.Name]userstore.Directory{}}
	for _, c := range d.config.LDAP {
		name, err := realm.Parse(c.Realm)
		if err != nil {
			return userstore.ByRealm{}, fmt.Errorf("ldap: %w", err)
		}
		opened, err := openDirectory(c, d.clientTLSConfig(), d.config.Log)
		if err != nil {
			return userstore.ByRealm{}, fmt.Errorf("ldap for realm %s: %w", name, err)
		}
		d.addCleanup(withNilError(opened.Close))
		users.Realms[name.Key()] = userstore.Directory{LDAP: opened, Local: embedded, Log: d.config.Log}
		d.directories[name.Key()] = userservice.Directory{Repository: opened, Realm: name, Servers: c.Servers, Overlay: users.Realms[name.Key()]}
	}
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
		Store: store, Writer: writer, Editor: editor, Users: users, Directories: d.directories,
		Hash: d.hashing.Hash, Hashing: d.hashing, KeepImported: d.config.Argon2.KeepImported, Fingerprints: d.userHMACKey(),
	}, writer
}

// reportAccountChange passes a stored edit to the audit log and to its user's timeline.
func (d *Daemon) reportAccountChange(e account.Event) {
	auditAccountChange(d.audit, d.config.UserSuffix, e)
	d.recordAccountChange(e)
}

// openDirectory creates the client for an LDAP directory. It uses defaultTLS unless the directory's
// configuration names a CA file.
func openDirectory(c config.LDAP, defaultTLS *tls.Config, log *slog.Logger) (*ldap.Repository, error) {
	settings := ldap.Config{
		ActiveDirectory:   c.Type == config.LDAPActiveDirectory,
		LoginAttributes:   c.LoginAttributes,
		NestedGroups:      map[string]ldap.Nesting{"true": ldap.NestedAlways, "false": ldap.NestedNever}[c.NestedGroups],
		ShortGroupNames:   c.GroupNames == config.GroupNamesShort,
		GroupBaseDN:       c.GroupBaseDN,
		LockoutDuration:   c.LockoutDuration,
		Servers:           c.Servers,
		StartTLS:          c.StartTLS,
		Plaintext:         c.Plaintext,
		BindDN:            c.BindDN,
		BindPassword:      func() (string, error) { return textfile.ReadPassword(c.PasswordFile) },
		BaseDN:            c.BaseDN,
		Filter:            c.Filter,
		NameAttribute:     c.UserAttribute,
		Attributes:        c.Attributes,
		IgnoredAttributes: c.IgnoredAttributes,
		Writable:          c.Writable,
		Connections:       c.Connections,
		ConnectTimeout:    c.Timeout,
		Timeout:           c.Timeout,
		TLS:               defaultTLS,
		Log:               log,
	}
	if c.CAFile != "" {
		roots, err := textfile.ReadCAFile(c.CAFile)
		if err != nil {
			return nil, fmt.Errorf("read caFile: %w", err)
		}
		settings.TLS = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	}
	return ldap.New(settings)
}

func (d *Daemon) userHMACKey() userservice.FingerprintKey {
	return d.config.Secret.Original().Derive(secret.UserMark)
}
