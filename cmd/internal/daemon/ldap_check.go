package daemon

import (
	"context"
	"errors"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap"
)

// nonexistentUser is the username for a test search that is not expected to find any entry.
const nonexistentUser = "nobody@sojourn.invalid"

// CheckLDAP connects to an LDAP directory, binds and searches as a login would, and then examines
// the bind account's access to users' authenticators. caFile is the "ca" setting, which names
// additional trusted CAs.
func CheckLDAP(ctx context.Context, c config.LDAP, caFile string) (ldap.Access, error) {
	directory, err := openDirectoryForCheck(c, caFile)
	if err != nil {
		return ldap.Access{}, err
	}
	defer directory.Close()
	if _, err := directory.Lookup(ctx, realm.Name(c.Realm), nonexistentUser); err != nil && !errors.Is(err, identity.ErrNotFound) {
		return ldap.Access{}, err
	}
	return directory.CheckAccess(ctx, realm.Name(c.Realm))
}

// DescribeLDAP connects to an LDAP directory, and explains how Sojourn interprets it and the user
// with the given name, which may be empty. caFile is as for CheckLDAP.
func DescribeLDAP(ctx context.Context, c config.LDAP, caFile, name string) (ldap.Description, error) {
	directory, err := openDirectoryForCheck(c, caFile)
	if err != nil {
		return ldap.Description{}, err
	}
	defer directory.Close()
	return directory.Describe(ctx, realm.Name(c.Realm), name)
}

// openDirectoryForCheck creates the client for an LDAP directory outside a running server.
func openDirectoryForCheck(c config.LDAP, caFile string) (*ldap.Repository, error) {
	rootCAs, err := loadRootCAs(caFile)
	if err != nil {
		return nil, err
	}
	return openDirectory(c, newClientTLSConfig(rootCAs), nil)
}
