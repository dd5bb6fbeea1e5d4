package daemon

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"sojourn/actors/account"
	"sojourn/cluster/placement"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/secret"
	"sojourn/cmd/internal/textfile"
	"sojourn/internal/realm"
	"sojourn/internal/users/ldap"
	"sojourn/internal/users/userstore"
)

// openUsers opens the repositories that hold the realms' users: the embedded
// one, but for realms whose users stand in a directory.
func (d *Daemon) openUsers() (userstore.ByRealm, error) {
	embedded, err := userstore.NewEmbedded(userstore.EmbeddedConfig{
		Users: people{d.store}, HashPool: d.hashing, Rand: rand.Reader,
		NameKey: d.marks(), Rehash: !d.config.Argon2.KeepImported, DigestImportedHash: d.marks().of,
	})
	if err != nil {
		return userstore.ByRealm{}, fmt.Errorf("open the embedded identity store: %w", err)
	}
	d.atEnd(surely(embedded.Close))
	d.passwords = embedded
	users := userstore.ByRealm{Default: embedded, Realms: map[realm.Name]userstore.Directory{}}
	for _, c := range d.config.LDAP {
		name, err := realm.Parse(c.Realm)
		if err != nil {
			return userstore.ByRealm{}, fmt.Errorf("ldap: %w", err)
		}
		opened, err := openDirectory(c, d.trust(), d.config.Log)
		if err != nil {
			return userstore.ByRealm{}, fmt.Errorf("ldap for realm %s: %w", name, err)
		}
		d.atEnd(surely(opened.Close))
		users.Realms[name.Key()] = userstore.Directory{LDAP: opened, Local: embedded, IsMixedCluster: d.mixedCluster}
		d.directories[name.Key()] = directory{opened, name, c.Servers}
	}
	return users, nil
}

// mixedCluster reports whether any member, running or not, is of release 0.3.0 or earlier.
func (d *Daemon) mixedCluster() bool {
	if !d.store.AllSupportProtocol(placement.ProtocolAccountSecurity) {
		return true
	}
	// The store notices an older member with a delay. The view lists a killed process for some seconds.
	view := d.links.View()
	return !view.AllSupport(placement.ProtocolAccountSecurity) && slices.ContainsFunc(view.Members(), func(m placement.Member) bool {
		return m.Protocol < placement.ProtocolAccountSecurity && !d.registry.Dead(m.ID)
	})
}

// newEditor returns the editor through which journeys and the REST API change accounts.
func (d *Daemon) newEditor(users userstore.ByRealm) *account.Editor {
	return &account.Editor{
		Users: users, Hash: users.Default.HashPassword, Directory: users, SetDirectoryMarker: users.MoveDirectoryMarker, Sessions: d.sessions, Now: time.Now,
		OnChange: func(_ context.Context, e account.Event) {
			auditAccountChange(d.audit, d.config.UserSuffix, e)
			if d.notifier != nil {
				d.notifier.Notify(e)
			}
		},
	}
}

// openDirectory trusts those who are known, but where the directory has authorities of its own.
func openDirectory(c config.LDAP, known *tls.Config, log *slog.Logger) (*ldap.Repository, error) {
	settings := ldap.Config{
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
		TLS:               known,
		Log:               log,
	}
	if c.CAFile != "" {
		roots, err := textfile.ReadAuthorities(c.CAFile)
		if err != nil {
			return nil, fmt.Errorf("read caFile: %w", err)
		}
		settings.TLS = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	}
	return ldap.New(settings)
}

func (d *Daemon) marks() marks { return d.config.Secret.First().Derive(secret.UserMark) }
