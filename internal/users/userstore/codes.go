package userstore

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Each authenticator of an account, other than the password, has a separate record for its permits
// and failures in identity.PseudoRealm. This also works for LDAP users, whose directory counts only
// password failures.

// counterName returns the name of the record that counts the failures of an authenticator.
func (e *Embedded) counterName(r realm.Name, name string, a identity.Authenticator) string {
	purpose := string(a)
	if a == identity.TOTPAuthenticator {
		purpose = "elsewhere" // release 0.3.0 counts the codes of LDAP users under this name
	}
	mac := hmac.New(sha256.New, e.nameKey)
	mac.Write([]byte(purpose + "\x00" + string(r.Key()) + "\x00" + identity.Key(name)))
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

// AuthenticateFactor verifies a credential other than the password, such as a one-time code, with
// check. It enforces the lockout policy of g.Authenticator.
func (e *Embedded) AuthenticateFactor(ctx context.Context, r realm.Name, name string, g identity.Guess, check identity.CheckFunc) (identity.Verdict, identity.Identity, error) {
	return e.verifyCode(ctx, e.Lookup, r, name, g, check)
}

type lookupFunc func(ctx context.Context, r realm.Name, name string) (identity.Identity, error)

// verifyCode verifies a one-time code and enforces the attempt limit of its authenticator. The
// verdict Locked means that the authenticator is locked. A correct code clears the failures of only
// that authenticator.
func (e *Embedded) verifyCode(ctx context.Context, lookup lookupFunc, r realm.Name, name string, g identity.Guess, check identity.CheckFunc) (identity.Verdict, identity.Identity, error) {
	g.Policy, g.ClientAddress, g.Defer = identity.CodePolicy(g.Policy), "", nil
	user, err := lookup(ctx, r, name)
	if errors.Is(err, identity.ErrNotFound) || errors.Is(err, identity.ErrAmbiguous) {
		return e.verifyCodeForUnknownUser(ctx, r, name, g, check)
	}
	if err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	counter := identity.Identity{Name: e.counterName(r, user.Name, g.Authenticator)}
	verdict, counted, err := e.checkWithPermit(ctx, identity.PseudoRealm, counter, func(ctx context.Context, counter identity.Identity) (bool, error) {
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
		if _, err := e.users.UpdateIdentity(ctx, identity.PseudoRealm, counter.Name, identity.ClearFailures{}); err != nil {
			return identity.Mismatch, identity.Identity{}, err
		}
	}
	if user.Locked(time.Now()) {
		return identity.MatchButLocked, user, nil
	}
	return identity.Match, user, nil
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

// CodeLocks returns the authenticators of a user that are locked at now, each with the end of its lock.
func (e *Embedded) CodeLocks(ctx context.Context, r realm.Name, name string, now time.Time) (map[identity.Authenticator]time.Time, error) {
	locks := map[identity.Authenticator]time.Time{}
	for _, a := range identity.CodeAuthenticators() {
		counter, err := e.users.Identity(ctx, identity.PseudoRealm, e.counterName(r, name, a))
		if err != nil && !errors.Is(err, identity.ErrNotFound) {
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
		counter, err := e.users.Identity(ctx, identity.PseudoRealm, e.counterName(r, name, a))
		if err == nil && counter.Failures != (identity.Failures{}) {
			_, err = e.users.UpdateIdentity(ctx, identity.PseudoRealm, counter.Name, identity.ClearFailures{})
		}
		if err != nil && !errors.Is(err, identity.ErrNotFound) {
			return err
		}
	}
	return nil
}
