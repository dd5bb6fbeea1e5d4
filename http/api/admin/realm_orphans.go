package admin

import (
	"cmp"
	"errors"
	"fmt"

	"sojourn/http/api"
	"sojourn/internal/realm"
)

// hasOrphanedUsers reports whether a realm is missing although it has users. Release 0.4.0 left those that were
// added during a realm's deletion, and removing a realm's files leaves all of them.
func (c Config) hasOrphanedUsers(r *api.Request, name realm.Name) (bool, error) {
	if _, err := c.Service.Document(r.Context(), realm.KindRealm, realm.Root, string(name)); !errors.Is(err, realm.ErrNoDocument) {
		return false, err
	}
	users, err := c.Users.Identities(r.Context(), name, "", 1)
	return len(users) > 0, err
}

// checkNoOrphanedUsers returns a conflict if a new realm would admit the users of an earlier one.
func (c Config) checkNoOrphanedUsers(r *api.Request, name realm.Name) error {
	if found, err := c.hasOrphanedUsers(r, name); err != nil || !found {
		return err
	}
	return &api.ConflictError{Reason: fmt.Sprintf(
		`The realm was not created, because users of an earlier realm %s remain: delete them with "sojourn realms delete %[1]s --yes"`, name)}
}

// findRealmToDelete is like findRealmDocument, but returns a document without a revision for a realm of which
// only users remain.
func (c Config) findRealmToDelete(r *api.Request) (realm.Document, error) {
	d, missing := c.findRealmDocument(r)
	if !errors.Is(missing, realm.ErrNoDocument) {
		return d, missing
	}
	name, err := realmFromURL(r)
	if err != nil {
		return d, err
	}
	if found, err := c.hasOrphanedUsers(r, name); err != nil || !found {
		return d, cmp.Or(err, missing)
	}
	return realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: string(name), Body: []byte("{}")}, nil
}
