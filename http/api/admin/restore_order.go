package admin

import (
	"context"
	"maps"
	"slices"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// uniqueKey is a normalized value that only one account of a realm should have.
type uniqueKey struct {
	realm realm.Name
	kind  identity.UniqueKeys // zero for the username
	value string
}

func nameKey(user identity.Identity) uniqueKey {
	return uniqueKey{realm: user.Realm, value: identity.Key(user.Name)}
}

func idKey(user identity.Identity) uniqueKey {
	return uniqueKey{realm: user.Realm, kind: identity.UniqueID, value: identity.Key(user.StableID())}
}

// uniqueKeys returns a user's name, ID, identity provider links and email addresses.
func uniqueKeys(user identity.Identity) []uniqueKey {
	keys := []uniqueKey{nameKey(user), idKey(user)}
	for _, link := range user.Links() {
		keys = append(keys, uniqueKey{realm: user.Realm, kind: identity.UniqueLinks, value: identity.Key(link)})
	}
	for _, address := range user.Values(identity.AttributeEmail) {
		keys = append(keys, uniqueKey{realm: user.Realm, kind: identity.UniqueEmail, value: identity.Key(address)})
	}
	return keys
}

// storedAccount is an account that existed when the restore began.
type storedAccount struct {
	name, id string
	isKept   bool       // a user from the backup takes its place
	delayed  *userWrite // its write, while that waits for other accounts
}

// accountIndex finds the stored accounts by their unique keys.
type accountIndex map[uniqueKey]*storedAccount

func (x accountIndex) add(users []identity.Identity) error {
	for _, user := range users {
		stored := &storedAccount{name: user.Name, id: user.StableID()}
		for _, key := range uniqueKeys(user) {
			x[key] = stored
		}
	}
	return nil
}

// match marks the account with the ID of saved as kept, and returns it. It returns nil if there is none. The
// name decides between accounts that share an ID, which earlier releases allowed.
func (x accountIndex) match(saved identity.Identity) *storedAccount {
	for _, stored := range []*storedAccount{x[nameKey(saved)], x[idKey(saved)]} {
		if stored != nil && !stored.isKept && stored.id == saved.StableID() {
			stored.isKept = true
			return stored
		}
	}
	return nil
}

// findBlockers returns the accounts that hold a key which saved has and current, which may be nil, lacks.
func (x accountIndex) findBlockers(current *identity.Identity, saved identity.Identity) (blockers []*storedAccount) {
	var held []uniqueKey
	if current != nil {
		held = uniqueKeys(*current)
	}
	for _, key := range uniqueKeys(saved) {
		if holder := x[key]; holder != nil && !slices.Contains(held, key) {
			blockers = append(blockers, holder)
		}
	}
	return blockers
}

// userWrite is the restore of a user who needs unique keys that other accounts must release first.
type userWrite struct {
	current           *identity.Identity // nil if the account no longer exists
	saved             identity.Identity
	blockers          []*storedAccount
	isStarted, isDone bool
}

// isBlocked reports whether w depends on another delayed write.
func (w *userWrite) isBlocked() bool {
	return slices.ContainsFunc(w.blockers, func(b *storedAccount) bool { return b.delayed != nil && b.delayed != w })
}

// restoreInOrder makes the writes that w depends on, depth first, and then w.
func (rr *realmRestorer) restoreInOrder(ctx context.Context, w *userWrite) error {
	switch {
	case w.isDone:
		return nil
	case w.isStarted:
		return rr.breakCycle(ctx, w)
	}
	w.isStarted = true
	for _, blocker := range w.blockers {
		if next := blocker.delayed; next != nil && next != w {
			if err := rr.restoreInOrder(ctx, next); err != nil {
				return err
			}
		}
	}
	w.isDone = true
	return rr.restoreUser(ctx, w.current, w.saved)
}

// breakCycle restores a user without the keys that the account does not have yet, which releases those that it
// loses. A swap cannot be one transaction, because a transaction revokes the sessions of only one user.
func (rr *realmRestorer) breakCycle(ctx context.Context, w *userWrite) error {
	interim := w.saved
	interim.Attributes = map[string][]string{}
	maps.Copy(interim.Attributes, w.saved.Attributes)
	if !identity.SameName(w.current.Name, w.saved.Name) {
		interim.Name = "restoring-" + w.saved.StableID()
		interim.Attributes[identity.AttributeID] = []string{w.saved.StableID()}
	}
	for name, values := range interim.Attributes {
		if !identity.IsLinkAttribute(name) && identity.Key(name) != identity.AttributeEmail {
			continue
		}
		isNew := func(value string) bool { return !slices.Contains(w.current.Values(name), value) }
		if interim.Attributes[name] = slices.DeleteFunc(slices.Clone(values), isNew); len(interim.Attributes[name]) == 0 {
			delete(interim.Attributes, name)
		}
	}
	err := rr.restoreUser(ctx, w.current, interim)
	if err == nil {
		w.current, err = rr.findUser(ctx, interim.Realm, interim.Name)
	}
	if err == nil && w.current == nil {
		return realm.ErrConflict
	}
	return err
}
