package userstore

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"strconv"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

const (
	// maxStrangers bounds what is kept of names that no user has. Names share a record now
	// and then, which a secret key keeps from being foreseen.
	maxStrangers = 1 << 14
	// strangersLock stands in for a lock without an end: else the records would all be
	// locked some day, and tell every name apart that no user has.
	strangersLock = 24 * time.Hour
)

// stranger is the name of the record (identity.Strangers) of a name that no user has.
func (e *Embedded) stranger(r realm.Name, name string) string {
	sum := hmac.New(sha256.New, e.names)
	sum.Write([]byte("unknown\x00" + string(r.Key()) + "\x00" + identity.Key(name)))
	return strconv.Itoa(int(binary.BigEndian.Uint16(sum.Sum(nil)) % maxStrangers))
}

func strangersPolicy(p realm.Lockout) realm.Lockout {
	if p.Duration == 0 {
		p.Duration = strangersLock
	}
	return p
}

// asUser is a stranger's record as that of a user would look under a policy, without a name.
func asUser(i identity.Identity, p realm.Lockout) identity.Identity {
	shown := identity.Identity{Status: identity.Active, Failures: i.Failures}
	if p.Duration == 0 && i.Locked(time.Now()) {
		shown.Status = identity.Inactive
	}
	return shown
}

// guardStranger does for a name that no user has what guarded does for a user, so that
// neither words nor time tell whether there is one.
func (e *Embedded) guardStranger(ctx context.Context, r realm.Name, name string, check identity.Check, guess identity.Guess) (identity.Verdict, identity.Identity, error) {
	policy := guess.Policy
	guess.Policy, guess.Place = strangersPolicy(policy), ""
	verdict, now, err := e.guarded(ctx, identity.Strangers, identity.Identity{Name: e.stranger(r, name)}, check, guess)
	switch {
	case err != nil:
		return identity.Unknown, identity.Identity{}, err
	case verdict != identity.Locked:
		verdict = identity.Unknown
	}
	return verdict, asUser(now, policy), nil
}

// countStranger counts a failure at a name that no user has; every other change finds nobody.
func (e *Embedded) countStranger(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	once, keyed := c.(identity.Once)
	if keyed {
		c = once.Change
	}
	count, is := c.(identity.CountFailure)
	if !is {
		return identity.Identity{}, identity.ErrNotFound
	}
	policy := count.Policy
	count.Policy = strangersPolicy(policy)
	if c = count; keyed {
		once.Change = count
		c = once
	}
	now, err := e.users.UpdateIdentity(ctx, identity.Strangers, e.stranger(r, name), c)
	return asUser(now, policy), err
}
