package userstore

import (
	"context"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// AuthenticateAgent verifies the password of an agent's profile. The verdict is Match, Mismatch or Locked.
//
// Like wrong codes, wrong passwords always lead to a temporary lock, and are counted in the embedded store even if the realm's
// users are in an LDAP directory. As for a user, the lock spares the IP addresses from which the agent has logged in. Each
// password has its own counter, so a new one lifts the lock.
func (b ByRealm) AuthenticateAgent(ctx context.Context, r realm.Name, hash realm.SecretHash, password identity.Secret, g identity.Guess) (identity.Verdict, error) {
	e := b.Default
	counter, err := e.readAuxiliary(ctx, e.authenticatorKey(r, string(hash), "agent"))
	if err != nil {
		return identity.Mismatch, err
	}
	g.Policy = identity.CodePolicy(g.Policy)
	check := func(context.Context, identity.Identity) (bool, error) { return hash.Verify(string(password)), nil }
	verdict, counted, err := e.checkWithLimits(ctx, identity.PseudoRealm, counter.Name, counter, false, check, g)
	switch {
	case err != nil, verdict == identity.Locked:
		return verdict, err
	case verdict != identity.Match && verdict != identity.MatchButLocked:
		return identity.Mismatch, nil
	case counted.Failures != (identity.Failures{}):
		_, err = e.updateAuxiliary(ctx, auxiliaryKey{name: counter.Name}, identity.ClearFailures{})
	}
	return identity.Match, err
}
