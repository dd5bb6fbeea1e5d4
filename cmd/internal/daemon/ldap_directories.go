package daemon

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"log/slog"
	"maps"
	"sync"

	"sojourn/cmd/internal/config"
	configuration "sojourn/http/service/config"
	userservice "sojourn/http/service/users"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
	"sojourn/internal/users/ldap"
	"sojourn/internal/users/userstore"
)

// ldapDirectories holds the open LDAP directories: those of the configuration file, and the stored ones of the other
// realms. It follows this member's copy of the documents. That is safe although the copy can be outdated, because
// reading any user also reads the store, which a member can do only while it is up to date.
type ldapDirectories struct {
	fromFile   directorySet
	current    derived[directorySet]
	local      *userstore.Embedded
	defaultTLS *tls.Config
	log        *slog.Logger
	closing    sync.WaitGroup // of the directories that were replaced
}

// directorySet is indexed by realm.Name.Key, and never changed.
type directorySet map[realm.Name]openedDirectory

type openedDirectory struct {
	userservice.Directory

	stored []byte // nil for a directory of the configuration file
}

func (d *Daemon) openDirectories() (*ldapDirectories, error) {
	all := &ldapDirectories{fromFile: directorySet{}, local: d.passwords, defaultTLS: d.clientTLSConfig(), log: d.config.Log}
	all.current.hosts = d.hosts
	all.current.compute = all.load
	for _, c := range d.config.LDAP {
		name, err := realm.Parse(c.Realm)
		if err != nil {
			return nil, fmt.Errorf("ldap: %w", err)
		}
		opened, err := openDirectory(c, all.defaultTLS, all.log)
		if err != nil {
			return nil, fmt.Errorf("ldap for realm %s: %w", name, err)
		}
		all.fromFile[name.Key()] = openedDirectory{Directory: all.newDirectory(name, c.Servers, opened)}
	}
	return all, nil
}

func (l *ldapDirectories) newDirectory(name realm.Name, servers []string, repository *ldap.Repository) userservice.Directory {
	overlay := userstore.Directory{LDAP: repository, Local: l.local, Log: l.log}
	return userservice.Directory{Repository: repository, Realm: name, Servers: servers, Overlay: overlay}
}

// load opens the stored directories that are new or have changed, and closes those that they replace.
func (l *ldapDirectories) load(previous directorySet) (directorySet, error) {
	documents, err := l.current.hosts.read(realm.KindLDAPDirectory)
	if err != nil {
		return nil, err
	}
	next := maps.Clone(l.fromFile)
	for _, d := range documents {
		key := d.Realm.Key()
		switch _, isInFile := l.fromFile[key]; {
		case isInFile:
		case bytes.Equal(d.Body, previous[key].stored):
			next[key] = previous[key]
		default:
			next[key] = openedDirectory{Directory: l.openStored(d), stored: d.Body}
		}
	}
	for key, old := range previous {
		if next[key].Repository != old.Repository {
			l.closing.Go(old.Close)
		}
	}
	return next, nil
}

func (l *ldapDirectories) openStored(d realm.Document) userservice.Directory {
	settings, c, err := configuration.DecodeLDAPDirectory(d.Realm, d.Body, l.defaultTLS)
	var repository *ldap.Repository
	if err == nil {
		c.Log = l.log
		repository, err = ldap.New(c)
	}
	if err != nil {
		l.log.Error("the stored LDAP directory is invalid, so its users cannot sign in: correct or remove it", "realm", d.Realm, "err", err)
		repository = ldap.Unavailable()
	}
	return l.newDirectory(d.Realm, settings.Servers, repository)
}

// find returns a realm's directory. If it is unknown whether there is one, it returns one that is unavailable, so that
// nobody signs in with an account of the embedded store instead.
func (l *ldapDirectories) find(r realm.Name) (_ userservice.Directory, found bool) {
	all, err := l.current.get()
	if err != nil {
		return l.newDirectory(r, nil, ldap.Unavailable()), true
	}
	if len(all) == 0 { // spares most logins the conversion of the name
		return userservice.Directory{}, false
	}
	directory, found := all[r.Key()]
	return directory.Directory, found
}

// all returns the directories as far as they are known.
func (l *ldapDirectories) all() directorySet {
	all, _ := l.current.get()
	return all
}

func (l *ldapDirectories) close() {
	for _, directory := range l.all() {
		directory.Close()
	}
	l.closing.Wait()
}

// openDirectory creates the client for an LDAP directory of the configuration file.
func openDirectory(c config.LDAP, defaultTLS *tls.Config, log *slog.Logger) (*ldap.Repository, error) {
	settings, err := loadLDAPConfig(c, defaultTLS)
	if err != nil {
		return nil, err
	}
	settings.Log = log
	return ldap.New(settings)
}

// loadLDAPConfig uses defaultTLS unless the directory names a CA file.
func loadLDAPConfig(c config.LDAP, defaultTLS *tls.Config) (ldap.Config, error) {
	settings := c.Config(func() (string, error) { return textfile.ReadPassword(c.PasswordFile) }, defaultTLS)
	if c.CAFile != "" {
		roots, err := textfile.ReadCAFile(c.CAFile)
		if err != nil {
			return settings, fmt.Errorf("read caFile: %w", err)
		}
		settings.TLS = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	}
	return settings, nil
}
