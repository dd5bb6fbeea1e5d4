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
	// maxUnknownUserRecords limits the failure counters stored for unknown usernames. Names are
	// hashed to the counters with a secret key, so an attacker cannot predict which names share
	// one.
	maxUnknownUserRecords = 1 << 14
	// unknownUserLockDuration replaces a permanent lockout for unknown usernames. Otherwise all
	// their shared counters would eventually be locked, which would reveal that a name does not
	// exist.
	unknownUserLockDuration = 24 * time.Hour
)

// unknownUserRecordName returns the name of the record in identity.PseudoRealm that counts the
// failures for an unknown username.
func (e *Embedded) unknownUserRecordName(r realm.Name, name string) string {
	mac := hmac.New(sha256.New, e.nameKey)
	mac.Write([]byte("unknown\x00" + string(r.Key()) + "\x00" + identity.Key(name)))
	return strconv.Itoa(int(binary.BigEndian.Uint16(mac.Sum(nil)) % maxUnknownUserRecords))
}

// unknownUserPolicy returns the lockout policy for unknown usernames, which replaces a permanent
// lockout with a temporary one.
func unknownUserPolicy(p realm.Lockout) realm.Lockout {
	if p.Duration == 0 {
		p.Duration = unknownUserLockDuration
	}
	return p
}

// disguiseAsUser converts the failure counter of an unknown username to a nameless identity with
// the lockout state that a real user would have under the policy.
func disguiseAsUser(record identity.Identity, p realm.Lockout) identity.Identity {
	user := identity.Identity{Status: identity.Active, Failures: record.Failures}
	if p.Duration == 0 && record.Locked(time.Now()) {
		user.Status = identity.Inactive
	}
	return user
}

// checkUnknownUser applies account lockout to an unknown username as checkWithPermit does for a
// real user. Neither the response nor its timing then reveals whether the user exists.
func (e *Embedded) checkUnknownUser(ctx context.Context, r realm.Name, name string, check identity.CheckFunc, guess identity.Guess) (identity.Verdict, identity.Identity, error) {
	policy := guess.Policy
	guess.Policy, guess.ClientAddress = unknownUserPolicy(policy), ""
	verdict, current, err := e.checkWithPermit(ctx, identity.PseudoRealm, identity.Identity{Name: e.unknownUserRecordName(r, name)}, check, guess)
	switch {
	case err != nil:
		return identity.Unknown, identity.Identity{}, err
	case verdict != identity.Locked:
		verdict = identity.Unknown
	}
	return verdict, disguiseAsUser(current, policy), nil
}

// countUnknownUserFailure applies an identity.CountFailure change to the failure counter of an
// unknown username. It returns identity.ErrNotFound for any other change.
func (e *Embedded) countUnknownUserFailure(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	once, keyed := c.(identity.Once)
	if keyed {
		c = once.Change
	}
	count, ok := c.(identity.CountFailure)
	if !ok {
		return identity.Identity{}, identity.ErrNotFound
	}
	policy := count.Policy
	count.Policy = unknownUserPolicy(policy)
	if c = count; keyed {
		once.Change = count
		c = once
	}
	current, err := e.users.UpdateIdentity(ctx, identity.PseudoRealm, e.unknownUserRecordName(r, name), c)
	return disguiseAsUser(current, policy), err
}
