package userstore

import (
	"context"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// unknownUserLockDuration replaces a permanent lockout for unknown usernames. Otherwise all their
// shared counters would eventually be locked, which would reveal that a name does not exist.
const unknownUserLockDuration = 24 * time.Hour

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
func disguiseAsUser(record identity.Identity, p realm.Lockout, now time.Time) identity.Identity {
	user := identity.Identity{Status: identity.Active, Failures: record.Failures}
	if p.Duration == 0 && record.Locked(now) {
		user.Status = identity.Inactive
	}
	return user
}

// checkUnknownUser handles a password attempt for a username that has no account. It counts the
// failure and locks the name just as for a real user, so that neither the response nor its timing
// reveals whether the user exists.
func (e *Embedded) checkUnknownUser(ctx context.Context, r realm.Name, name string, check identity.CheckFunc, guess identity.Guess) (identity.Verdict, identity.Identity, error) {
	policy := guess.Policy
	guess.Policy, guess.ClientAddress = unknownUserPolicy(policy), ""
	verdict, current, err := e.checkWithCounter(ctx, e.unknownUserKey(r, name), check, guess)
	switch {
	case err != nil:
		return identity.Unknown, identity.Identity{}, err
	case verdict != identity.Locked:
		verdict = identity.Unknown
	}
	return verdict, disguiseAsUser(current, policy, e.now()), nil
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
	current, err := e.updateAuxiliary(ctx, e.unknownUserKey(r, name), c)
	return disguiseAsUser(current, policy, e.now()), err
}
