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

// takeID removes the system attributes from a request's user, and returns the ID among them, if any.
func takeID(u *wire.User) (string, error) {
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

// uniqueness keeps one request from giving two users of a realm the same ID or the same identity
// provider link. It is safe for concurrent use.
type uniqueness struct {
	store Store
	realm realm.Name
	// derived maps the derived IDs of the realm's users to their names. It reads the realm at most once.
	derived func() (map[string]string, error)

	mu sync.Mutex
	// claimed maps a kind and a value to the user who gets it in this request, who may not be stored yet.
	claimed map[[2]string]string
}

func (c Config) newUniqueness(r *api.Request) *uniqueness {
	return &uniqueness{
		store: c.Store, realm: r.Realm, claimed: map[[2]string]string{},
		derived: sync.OnceValues(func() (map[string]string, error) { return readDerivedIDs(r.Context(), c.Store, r.Realm) }),
	}
}

func readDerivedIDs(ctx context.Context, store Store, r realm.Name) (map[string]string, error) {
	names := map[string]string{}
	for after := ""; ; {
		page, err := store.Candidates(ctx, r, filter.Constant(true), after, maxExportPage)
		if err != nil || len(page) == 0 {
			return names, err
		}
		for _, who := range page {
			if who.AccountID() == "" {
				names[who.StableID()] = who.Name
			}
		}
		after = page[len(page)-1].Name
	}
}

// checkNew returns a conflict if another user has the ID or a link of a new account.
func (q *uniqueness) checkNew(ctx context.Context, who identity.Identity) error {
	id := strings.ToLower(who.AccountID())
	if identity.MayBeDerived(id) && id != who.DerivedID() { // a search does not find an ID that is not stored
		names, err := q.derived()
		if err != nil {
			return err
		}
		if names[id] != "" {
			return errTaken("ID", id, "user "+names[id])
		}
	}
	if err := q.checkID(ctx, who); err != nil {
		return err
	}
	return q.checkLinks(ctx, identity.Identity{Name: who.Name}, who.Attributes)
}

func (q *uniqueness) checkID(ctx context.Context, who identity.Identity) error {
	if who.AccountID() == "" { // the store generates one
		return nil
	}
	return q.claim(ctx, who.Name, "ID", who.AccountID(), identity.AttributeID)
}

// checkLinks returns a conflict if attributes add a link to a user that another user has.
func (q *uniqueness) checkLinks(ctx context.Context, who identity.Identity, attributes map[string][]string) error {
	had := who.Links()
	for _, link := range (identity.Identity{Attributes: attributes}).Links() {
		if slices.Contains(had, link) {
			continue
		}
		if err := q.claim(ctx, who.Name, "identity provider link", link, identity.LinkAttributes()...); err != nil {
			return err
		}
	}
	return nil
}

// claim reserves a value for the named user, unless another user has it in one of the attributes.
func (q *uniqueness) claim(ctx context.Context, name, kind, value string, attributes ...string) error {
	for _, attribute := range attributes {
		other, err := q.store.Search(ctx, q.realm, attribute, value)
		switch {
		case errors.Is(err, identity.ErrAmbiguous):
			return errTaken(kind, value, "another user")
		case err == nil && !identity.SameName(other.Name, name):
			return errTaken(kind, value, "user "+other.Name)
		case err != nil && !errors.Is(err, identity.ErrNotFound):
			return err
		}
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	key := [2]string{kind, identity.Key(value)}
	if other, taken := q.claimed[key]; taken && !identity.SameName(other, name) {
		return errTaken(kind, value, "user "+other)
	}
	q.claimed[key] = name
	return nil
}

func errTaken(kind, value, holder string) error {
	return &api.ConflictError{Reason: fmt.Sprintf("The %s %s already belongs to %s", kind, api.Shorten(value), holder)}
}

// create stores a new account, and reports false if its name is taken. An account that brings its ID is
// checked again when all members can read it: of two concurrent requests, at least one sees the other.
func (q *uniqueness) create(ctx context.Context, who identity.Identity) (bool, error) {
	if err := q.checkNew(ctx, who); err != nil {
		return false, err
	}
	created, err := q.store.PutIdentity(ctx, who, true)
	if err != nil || !created {
		return false, err
	}
	if err := q.checkID(ctx, who); err != nil {
		return false, errors.Join(err, q.store.DeleteIdentity(context.WithoutCancel(ctx), who.Realm, who.Name))
	}
	return true, nil
}
