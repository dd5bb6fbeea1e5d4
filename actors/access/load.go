package access

import (
	"context"
	"errors"
	"sync"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/grant"
	"sojourn/internal/cache"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Lookup finds an account by name, as identity.Repository does.
type Lookup func(ctx context.Context, r realm.Name, name string) (identity.Identity, error)

// Find returns the account with a name, or the zero value if there is none or several.
func (lookup Lookup) Find(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	user, err := lookup(ctx, r, name)
	if errors.Is(err, identity.ErrNotFound) || errors.Is(err, identity.ErrAmbiguous) {
		return identity.Identity{}, nil
	}
	return user, err
}

type accountKey struct {
	realm realm.Name
	name  string
}

func (req *Request) accountKey() accountKey {
	if req.Session == nil {
		return accountKey{realm: req.Grant.Realm, name: req.Grant.Username}
	}
	return accountKey{realm: req.Session.Principal.Realm, name: req.Session.Principal.Username}
}

// Check decides a request by the current state of its account, which it also returns.
func Check(ctx context.Context, lookup Lookup, req *Request) (Decision, identity.Identity, error) {
	key := req.accountKey()
	user, err := lookup.Find(ctx, key.realm, key.name)
	if err != nil {
		return Decision{}, user, err
	}
	return Decide(req, &user), user, nil
}

// The limits of a Cache.
const (
	maxCacheAge       = time.Minute
	maxCachedAccounts = 10_000
)

// Cache remembers the accounts of LDAP users for a minute. It is only for forward auth and token
// introspection, which would otherwise search the LDAP directory at each request of an application. It
// is safe for concurrent use.
type Cache struct {
	Lookup Lookup
	// Revocation returns a user's revocation marker without a request to the LDAP directory.
	Revocation func(ctx context.Context, r realm.Name, name string) (id string, marker identity.Revocation, err error)

	mu       sync.RWMutex
	accounts cache.Map[accountKey, *cachedAccount]
}

type cachedAccount struct {
	user   identity.Identity
	readAt int64 // Unix nanoseconds, because storing Request.Now would move each request's session to the heap
}

// Check is like the function Check, but may allow access by a cached account, which the caller must
// not modify. It never refuses by one, so a user who has just enrolled or joined a group need not wait.
func (c *Cache) Check(ctx context.Context, req *Request) (Decision, identity.Identity, error) {
	key := req.accountKey()
	c.mu.RLock()
	cached := c.accounts[key]
	c.mu.RUnlock()
	if cached != nil && req.Now.Sub(time.Unix(0, cached.readAt)).Abs() < maxCacheAge {
		if revoked, err := c.isRevokedLocally(ctx, req.Grant); err != nil || revoked {
			return Decision{Outcome: Revoked}, identity.Identity{}, err
		}
		if d := Decide(req, &cached.user); d.Outcome == Allowed {
			return d, cached.user, nil
		}
	}
	d, user, err := Check(ctx, c.Lookup, req)
	if err == nil && (user.InDirectory || cached != nil) {
		c.mu.Lock()
		c.accounts.Put(key, &cachedAccount{user: user, readAt: req.Now.UnixNano()}, maxCachedAccounts)
		c.mu.Unlock()
	}
	return d, user, err
}

// isRevokedLocally reports whether Sojourn itself has revoked an LDAP user's grant, which must take
// effect at once. g is nil for a session, whose lookup has already applied such a revocation.
func (c *Cache) isRevokedLocally(ctx context.Context, g *grant.Grant) (bool, error) {
	if g == nil {
		return false, nil
	}
	id, marker, err := c.Revocation(ctx, g.Realm, g.Username)
	return g.RevokedBy(id, marker), err
}

// Decide is like Check, but reads the account only if the decision depends on it.
func (c *Cache) Decide(ctx context.Context, req *Request) (Decision, error) {
	if !req.dependsOnAccount() {
		return req.checkLogin(account.Requirement{}), nil
	}
	d, _, err := c.Check(ctx, req)
	return d, err
}
