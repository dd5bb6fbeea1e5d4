package users

import (
	"context"
	"errors"
	"maps"
	"strings"
	"sync"

	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// extractID returns the user ID in u's attributes, or "" if there is none. It also removes from u
// the attributes that only the server may write, such as the ID and the creation time.
func extractID(u *wire.User) (string, error) {
	var ids []string
	u.Attributes = maps.Clone(u.Attributes)
	for name, values := range u.Attributes {
		if strings.EqualFold(name, identity.AttributeID) {
			ids = append(ids, values...)
		}
		if identity.IsSystemAttribute(name) {
			delete(u.Attributes, name)
		}
	}
	switch {
	case len(ids) == 0:
		return "", nil
	case len(ids) > 1:
		return "", api.InvalidAttribute(identity.AttributeID, "a user must have exactly one ID")
	}
	return ids[0], nil
}

var errIDChange = api.InvalidAttribute(identity.AttributeID, "a user's ID cannot be changed")

// uniquenessChecker finds a duplicate ID or identity provider link before a write. The store makes the
// same check atomically, but does not know the users of an LDAP directory or computed IDs. It is safe
// for concurrent use.
type uniquenessChecker struct {
	store *users.Service
	realm realm.Name
	// derivedIDs returns a map from user ID to username for the users whose ID is computed instead
	// of stored, so that no other user is assigned such an ID. The result is cached, so that a
	// request scans the realm at most once.
	derivedIDs func() (map[string]string, error)
}

// newUniquenessChecker returns a checker, for one request, that prevents two users of the realm
// from having the same ID or the same link to an identity provider.
func (c Config) newUniquenessChecker(r *api.Request) *uniquenessChecker {
	return &uniquenessChecker{
		store: c.Service, realm: r.Realm,
		derivedIDs: sync.OnceValues(func() (map[string]string, error) { return readDerivedIDs(r.Context(), c.Service, r.Realm) }),
	}
}

// readDerivedIDs scans the realm for users who have no stored ID, such as those created by release
// 0.1.0. It returns a map from the ID that is computed for each of them to the username.
func readDerivedIDs(ctx context.Context, store *users.Service, r realm.Name) (map[string]string, error) {
	names := map[string]string{}
	for after := ""; ; {
		page, err := store.Candidates(ctx, r, filter.Constant(true), after, maxExportPageSize)
		if err != nil || len(page) == 0 {
			return names, err
		}
		for _, user := range page {
			if user.AccountID() == "" {
				names[user.StableID()] = user.Name
			}
		}
		after = page[len(page)-1].Name
	}
}

// checkNew returns a conflict error if the ID or an identity provider link of a new user already
// belongs to another user.
func (uc *uniquenessChecker) checkNew(ctx context.Context, user identity.Identity) error {
	id := strings.ToLower(user.AccountID())
	if identity.MayBeDerived(id) && id != user.DerivedID() { // derived IDs are not stored, so an attribute search would miss them
		names, err := uc.derivedIDs()
		if err != nil {
			return err
		}
		if names[id] != "" {
			return realm.Taken("ID", id, "user "+names[id])
		}
	}
	return uc.check(ctx, identity.Identity{Name: user.Name}, user)
}

// check returns realm.ErrTaken if another user has an ID or a link that after has and before lacks.
func (uc *uniquenessChecker) check(ctx context.Context, before, after identity.Identity) error {
	for _, claim := range identity.NewClaims(before, after, 0) {
		err := claim.Check(before.Name, func(attribute, value string) (identity.Identity, error) {
			return uc.store.Users.Search(ctx, uc.realm, attribute, value)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// create stores a new user, and returns false if the name is taken.
func (uc *uniquenessChecker) create(ctx context.Context, user identity.Identity, actor account.Actor) (bool, error) {
	if err := uc.checkNew(ctx, user); err != nil {
		return false, err
	}
	_, err := uc.store.Commit(ctx, account.Creation(user, actor))
	if errors.Is(err, identity.ErrNameTaken) {
		return false, nil
	}
	return err == nil, err
}
