package users

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"sojourn/http/api"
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

// uniquenessChecker prevents a request from giving two users of a realm the same ID or the same
// identity provider link. It is safe for concurrent use.
type uniquenessChecker struct {
	store Store
	realm realm.Name
	// derivedIDs returns a map from user ID to username for the users whose ID is computed instead
	// of stored, so that no other user is assigned such an ID. The result is cached, so that a
	// request scans the realm at most once.
	derivedIDs func() (map[string]string, error)

	mu sync.Mutex
	// claimed detects duplicates among the users of one request, who may not be stored yet. It maps
	// each value that must be unique, as a pair such as {"ID", value}, to the name of the user who
	// gets it.
	claimed map[[2]string]string
}

// newUniquenessChecker returns a checker, for one request, that prevents two users of the realm
// from having the same ID or the same link to an identity provider.
func (c Config) newUniquenessChecker(r *api.Request) *uniquenessChecker {
	return &uniquenessChecker{
		store: c.Store, realm: r.Realm, claimed: map[[2]string]string{},
		derivedIDs: sync.OnceValues(func() (map[string]string, error) { return readDerivedIDs(r.Context(), c.Store, r.Realm) }),
	}
}

// readDerivedIDs scans the realm for users who have no stored ID, such as those created by release
// 0.1.0. It returns a map from the ID that is computed for each of them to the username.
func readDerivedIDs(ctx context.Context, store Store, r realm.Name) (map[string]string, error) {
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
			return errTaken("ID", id, "user "+names[id])
		}
	}
	if err := uc.checkID(ctx, user); err != nil {
		return err
	}
	return uc.checkLinks(ctx, identity.Identity{Name: user.Name}, user.Attributes)
}

// checkID returns a conflict error if the user has an ID attribute whose value already belongs to
// another user.
func (uc *uniquenessChecker) checkID(ctx context.Context, user identity.Identity) error {
	if user.AccountID() == "" { // the store will generate a unique ID
		return nil
	}
	return uc.claim(ctx, user.Name, "ID", user.AccountID(), identity.AttributeID)
}

// checkLinks returns a conflict error if attributes would give user an identity provider link that
// belongs to another user.
func (uc *uniquenessChecker) checkLinks(ctx context.Context, user identity.Identity, attributes map[string][]string) error {
	existing := user.Links()
	for _, link := range (identity.Identity{Attributes: attributes}).Links() {
		if slices.Contains(existing, link) {
			continue
		}
		if err := uc.claim(ctx, user.Name, "identity provider link", link, identity.LinkAttributes()...); err != nil {
			return err
		}
	}
	return nil
}

// claim reserves a value that must be unique, such as an ID, for the named user; kind says what the
// value is. It returns a conflict error if another user has the value in one of the given
// attributes, or has reserved it during this request.
func (uc *uniquenessChecker) claim(ctx context.Context, name, kind, value string, attributes ...string) error {
	for _, attribute := range attributes {
		other, err := uc.store.Search(ctx, uc.realm, attribute, value)
		switch {
		case errors.Is(err, identity.ErrAmbiguous):
			return errTaken(kind, value, "another user")
		case err == nil && !identity.SameName(other.Name, name):
			return errTaken(kind, value, "user "+other.Name)
		case err != nil && !errors.Is(err, identity.ErrNotFound):
			return err
		}
	}
	uc.mu.Lock()
	defer uc.mu.Unlock()
	key := [2]string{kind, identity.Key(value)}
	if other, taken := uc.claimed[key]; taken && !identity.SameName(other, name) {
		return errTaken(kind, value, "user "+other)
	}
	uc.claimed[key] = name
	return nil
}

func errTaken(kind, value, holder string) error {
	return &api.ConflictError{Reason: fmt.Sprintf("The %s %s already belongs to %s", kind, api.Shorten(value), holder)}
}

// create stores a new user after checking that the ID and identity provider links are unique. It
// returns false if the name is taken. A client-supplied ID is checked again once the write is
// visible on all members, so that at least one of two concurrent requests detects a duplicate and
// deletes its user.
func (uc *uniquenessChecker) create(ctx context.Context, user identity.Identity) (bool, error) {
	if err := uc.checkNew(ctx, user); err != nil {
		return false, err
	}
	created, err := uc.store.PutIdentity(ctx, user, true)
	if err != nil || !created {
		return false, err
	}
	if err := uc.checkID(ctx, user); err != nil {
		return false, errors.Join(err, uc.store.DeleteIdentity(context.WithoutCancel(ctx), user.Realm, user.Name))
	}
	return true, nil
}
