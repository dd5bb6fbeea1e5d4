package userstore

import (
	"context"
	"errors"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// AuthenticateFactor verifies a credential other than the password, such as a one-time code, with
// check. It enforces the lockout policy of g.Authenticator.
func (e *Embedded) AuthenticateFactor(ctx context.Context, r realm.Name, name string, g identity.Guess, check identity.CheckFunc) (identity.Verdict, identity.Identity, error) {
	if g.Authenticator == identity.LDAPAuthenticator {
		return e.lookupAndCheck(ctx, r, name, g, check)
	}
	return e.verifyCode(ctx, e.Lookup, r, name, g, check)
}

type lookupFunc func(ctx context.Context, r realm.Name, name string) (identity.Identity, error)

// verifyCode verifies a one-time code with the function check, and enforces the attempt limit for
// that kind of code (g.Authenticator), such as TOTP or email codes. The verdict Locked means that
// this kind of code is locked for the user. A correct code clears only the failures of the same
// kind.
func (e *Embedded) verifyCode(ctx context.Context, lookup lookupFunc, r realm.Name, name string, g identity.Guess, check identity.CheckFunc) (identity.Verdict, identity.Identity, error) {
	g.Policy, g.ClientAddress, g.Defer = identity.CodePolicy(g.Policy), "", nil
	user, err := lookup(ctx, r, name)
	if errors.Is(err, identity.ErrNotFound) || errors.Is(err, identity.ErrAmbiguous) {
		return e.verifyCodeForUnknownUser(ctx, r, name, g, check)
	}
	if err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	key := e.authenticatorKey(r, counterName(user), g.Authenticator)
	verdict, counted, err := e.checkWithCounter(ctx, key, func(ctx context.Context, counter identity.Identity) (bool, error) {
		if counter.Name == "" {
			return false, nil
		}
		if user, err = lookup(ctx, r, user.Name); err != nil { // reload the user, who may have changed during the wait for a permit
			return false, err
		}
		return check(ctx, user)
	}, g)
	switch {
	case err != nil:
		return identity.Mismatch, identity.Identity{}, err
	case verdict == identity.Locked:
		return identity.Locked, user, nil
	case verdict != identity.Match && verdict != identity.MatchButLocked:
		return identity.Mismatch, user, nil
	case counted.Failures != (identity.Failures{}):
		if _, err := e.updateAuxiliary(ctx, key, identity.ClearFailures{}); err != nil {
			return identity.Mismatch, identity.Identity{}, err
		}
	}
	if user.Locked(e.now()) {
		return identity.MatchButLocked, user, nil
	}
	return identity.Match, user, nil
}

// counterName returns the name under which a user's wrong codes are counted. For an LDAP user it
// contains the stable ID, so that the counters follow a renamed entry. No username contains a NUL.
func counterName(user identity.Identity) string {
	if user.InDirectory && user.AccountID() != "" {
		return "id\x00" + user.AccountID()
	}
	return user.Name
}

// verifyCodeForUnknownUser rejects a code for a username that has no account. It does the same
// store writes as for a real user, so that the response time does not reveal whether the account
// exists.
func (e *Embedded) verifyCodeForUnknownUser(ctx context.Context, r realm.Name, name string, g identity.Guess, check identity.CheckFunc) (identity.Verdict, identity.Identity, error) {
	verdict, _, err := e.checkUnknownUser(ctx, r, string(g.Authenticator)+"\x00"+name, func(ctx context.Context, _ identity.Identity) (bool, error) {
		_, err := check(ctx, identity.Identity{})
		return false, err
	}, g)
	return verdict, identity.Identity{}, err
}

// CodeLocks returns the kinds of credentials other than the password, such as TOTP codes, that are
// locked for a user at the time now after too many failures. Each kind maps to the time when its
// lock expires.
func (e *Embedded) CodeLocks(ctx context.Context, r realm.Name, name string, now time.Time) (map[identity.Authenticator]time.Time, error) {
	locks := map[identity.Authenticator]time.Time{}
	for _, a := range identity.CodeAuthenticators() {
		counter, err := e.readAuxiliary(ctx, e.authenticatorKey(r, name, a))
		if err != nil {
			return nil, err
		}
		if counter.Locked(now) {
			locks[a] = counter.Failures.Until
		}
	}
	return locks, nil
}

// UnlockCodes clears the failures of all of a user's authenticators other than the password.
func (e *Embedded) UnlockCodes(ctx context.Context, r realm.Name, name string) error {
	for _, a := range identity.CodeAuthenticators() {
		key := e.authenticatorKey(r, name, a)
		counter, err := e.readAuxiliary(ctx, key)
		if err == nil && counter.Failures != (identity.Failures{}) {
			_, err = e.updateAuxiliary(ctx, key, identity.ClearFailures{})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// MoveCodeFailures moves the failure counters of a renamed user's codes to the new name. It ignores
// errors, because the rename is already stored. A counter that stays behind only expires.
func (e *Embedded) MoveCodeFailures(ctx context.Context, r realm.Name, from, to string) {
	for _, a := range identity.CodeAuthenticators() {
		_ = e.moveFailures(ctx, e.authenticatorKey(r, from, a), e.authenticatorKey(r, to, a))
	}
}
