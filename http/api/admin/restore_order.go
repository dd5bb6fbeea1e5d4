package admin

import (
	"math"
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
	current  *identity.Identity // nil if the account no longer exists
	saved    identity.Identity
	blockers []*storedAccount
	// depth is the write's position in writeOrder.open, counted from 1, or 0 if the search has not reached it.
	depth  int
	isDone bool
}

// isBlocked reports whether w depends on another delayed write.
func (w *userWrite) isBlocked() bool {
	return slices.ContainsFunc(w.blockers, func(b *storedAccount) bool { return b.delayed != nil && b.delayed != w })
}

// writeOrder sorts delayed writes so that each comes after those that it depends on. Writes that depend on each
// other, as when two users have swapped names, form one group (Tarjan's strongly connected components).
type writeOrder struct {
	open   []*userWrite // reached, but not in a group yet
	groups [][]*userWrite
}

// add sorts w and the writes that it depends on. It returns the lowest depth of an open write that w depends on.
func (o *writeOrder) add(w *userWrite) int {
	switch {
	case w.isDone:
		return math.MaxInt
	case w.depth > 0:
		return w.depth
	}
	o.open = append(o.open, w)
	w.depth = len(o.open)
	lowest := w.depth
	for _, blocker := range w.blockers {
		if blocker.delayed != nil {
			lowest = min(lowest, o.add(blocker.delayed))
		}
	}
	if lowest == w.depth {
		group := slices.Clone(o.open[w.depth-1:])
		for _, member := range group {
			member.isDone = true
		}
		o.open = o.open[:w.depth-1]
		o.groups = append(o.groups, splitLongCycle(group)...)
	}
	return lowest
}

// maxUsersTogether limits a transaction, which delays the logins of other users while it holds its locks.
const maxUsersTogether = 200

// splitLongCycle divides a large group, such as the result of an import with a shifted column. Two accounts then
// share an address or link for a moment. They cannot share a name, so a group with a rename stays whole.
func splitLongCycle(group []*userWrite) [][]*userWrite {
	if slices.ContainsFunc(group, func(w *userWrite) bool { return w.current == nil || nameKey(*w.current) != nameKey(w.saved) }) {
		return [][]*userWrite{group}
	}
	return slices.Collect(slices.Chunk(group, maxUsersTogether))
}
