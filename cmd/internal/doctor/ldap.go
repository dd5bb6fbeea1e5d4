package doctor

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap"
)

// nonexistentUser is the username for a test search that is not expected to find any entry.
const nonexistentUser = "nobody@sojourn.invalid"

// LDAP runs the checks of an LDAP directory, whether the configuration file or the cluster has it.
type LDAP struct {
	Settings ldap.Settings
	// Load returns the configuration for Settings, with the password and the CA certificates.
	Load func() (ldap.Config, error)
}

// Examine checks each server. If one responds, it describes the directory and the user, unless user is empty.
func (l LDAP) Examine(ctx context.Context, user string) (findings []Finding, responds bool) {
	servers := l.Settings.Servers
	byServer := make([][]Finding, len(servers))
	var wg sync.WaitGroup
	for i, server := range servers {
		wg.Go(func() { byServer[i] = l.CheckServer(ctx, server) })
	}
	wg.Wait()
	findings = slices.Concat(byServer...)
	working := slices.IndexFunc(byServer, func(checked []Finding) bool { return checked[0].Severity == OK })
	if working < 0 {
		return findings, false
	}
	var about ldap.Description
	if err := l.withServer(servers[working], func(directory *ldap.Repository, r realm.Name) (err error) {
		about, err = directory.Describe(ctx, r, user)
		return err
	}); err != nil {
		return append(findings, CheckDirectory(l.Settings.Realm, servers[working], err)), true
	}
	findings = append(findings, DescribeDirectory(l.Settings, about)...)
	if user != "" {
		findings = append(findings, DescribeDirectoryUser(time.Now(), l.Settings, user, about)...)
	}
	return findings, true
}

// CheckServer connects to one server, binds and searches as a login would, and then examines the bind account's access
// to users' authenticators. The first finding reports whether the server responds.
func (l LDAP) CheckServer(ctx context.Context, server string) []Finding {
	var access ldap.Access
	err := l.withServer(server, func(directory *ldap.Repository, r realm.Name) (err error) {
		if _, err = directory.Lookup(ctx, r, nonexistentUser); err == nil || errors.Is(err, identity.ErrNotFound) {
			access, err = directory.CheckAccess(ctx, r)
		}
		return err
	})
	findings := []Finding{CheckDirectory(l.Settings.Realm, server, err)}
	if err != nil {
		return findings
	}
	return append(findings, CheckDirectoryAccess(l.Settings.Realm, server, access)...)
}

// withServer calls use with a client for one server, without failover to the others.
func (l LDAP) withServer(server string, use func(*ldap.Repository, realm.Name) error) error {
	c, err := l.Load()
	if err != nil {
		return err
	}
	c.Servers = []string{server}
	directory, err := ldap.New(c)
	if err != nil {
		return err
	}
	defer directory.Close()
	return use(directory, realm.Name(l.Settings.Realm))
}
