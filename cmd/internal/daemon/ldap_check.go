package daemon

import (
	"context"
	"errors"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/ldap"
)

// nobody is a name that no user has.
const nobody = "nobody@sojourn.invalid"

// TryDirectory connects to an LDAP directory, binds and searches as a login would, and then
// examines the bind account's access to users' authenticators. ca is the setting of that name.
func TryDirectory(ctx context.Context, c config.LDAP, ca string) (ldap.Access, error) {
	known, err := authorities(ca)
	if err != nil {
		return ldap.Access{}, err
	}
	directory, err := openDirectory(c, trusting(known), nil)
	if err != nil {
		return ldap.Access{}, err
	}
	defer directory.Close()
	if _, err := directory.Lookup(ctx, realm.Name(c.Realm), nobody); err != nil && !errors.Is(err, identity.ErrNotFound) {
		return ldap.Access{}, err
	}
	return directory.CheckAccess(ctx, realm.Name(c.Realm))
}
