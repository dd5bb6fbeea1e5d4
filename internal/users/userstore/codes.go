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

// Each authenticator of an account, other than the password, has its permits and failures in a record of
// its own in the realm identity.Strangers. That works the same for LDAP users, whose directory counts
// only passwords.

// counterName returns the name of the record that counts the failures of an authenticator.
func (e *Embedded) counterName(r realm.Name, name string, a identity.Authenticator) string {
	purpose := string(a)
	if a == identity.TOTPAuthenticator {
		purpose = "elsewhere" // where release 0.3.0 counts the codes of LDAP users
	}
	sum := hmac.New(sha256.New, e.names)
	sum.Write([]byte(purpose + "\x00" + string(r.Key()) + "\x00" + identity.Key(name)))
	return hex.EncodeToString(sum.Sum(nil)[:16])
}

// Prove implements identity.Repository.
func (e *Embedded) Prove(ctx context.Context, r realm.Name, name string, g identity.Guess, check identity.Check) (identity.Verdict, identity.Identity, error) {
	return e.proveCode(ctx, e.Lookup, r, name, g, check)
}

type lookupFunc func(ctx context.Context, r realm.Name, name string) (identity.Identity, error)

// proveCode verifies a one-time code within the limit of its authenticator. The verdict Locked means
// that the authenticator is locked. A correct code clears the failures of that authenticator only.
func (e *Embedded) proveCode(ctx context.Context, lookup lookupFunc, r realm.Name, name string, g identity.Guess, check identity.Check) (identity.Verdict, identity.Identity, error) {
	g.Policy, g.Place, g.Defer = identity.CodePolicy(g.Policy), "", nil
	who, err := lookup(ctx, r, name)
	if errors.Is(err, identity.ErrNotFound) || errors.Is(err, identity.ErrAmbiguous) {
		return e.proveCodeOfUnknown(ctx, r, name, g, check)
	}
	if err != nil {
		return identity.Mismatch, identity.Identity{}, err
	}
	counter := identity.Identity{Name: e.counterName(r, who.Name, g.Authenticator)}
	verdict, counted, err := e.guarded(ctx, identity.Strangers, counter, func(ctx context.Context, counter identity.Identity) (bool, error) {
		if counter.Name == "" {
			return false, nil
		}
		if who, err = lookup(ctx, r, who.Name); err != nil { // the wait for the permit may have been long
			return false, err
		}
		return check(ctx, who)
	}, g)
	switch {
	case err != nil:
		return identity.Mismatch, identity.Identity{}, err
	case verdict == identity.Locked:
		return identity.Locked, who, nil
	case verdict != identity.Match && verdict != identity.Barred:
		return identity.Mismatch, who, nil
	case counted.Failures != (identity.Failures{}):
		if _, err := e.users.UpdateIdentity(ctx, identity.Strangers, counter.Name, identity.ClearFailures{}); err != nil {
			return identity.Mismatch, identity.Identity{}, err
		}
	}
	if who.Locked(time.Now()) {
		return identity.Barred, who, nil
	}
	return identity.Match, who, nil
}

// proveCodeOfUnknown makes the same writes for a name without an account as for a user, so that the
// response time does not reveal which it is.
func (e *Embedded) proveCodeOfUnknown(ctx context.Context, r realm.Name, name string, g identity.Guess, check identity.Check) (identity.Verdict, identity.Identity, error) {
	verdict, _, err := e.guardStranger(ctx, r, string(g.Authenticator)+"\x00"+name, func(ctx context.Context, _ identity.Identity) (bool, error) {
		_, err := check(ctx, identity.Identity{})
		return false, err
	}, g)
	return verdict, identity.Identity{}, err
}

// CodeLocks returns the authenticators of a user that are locked at now, each with the end of its lock.
func (e *Embedded) CodeLocks(ctx context.Context, r realm.Name, name string, now time.Time) (map[identity.Authenticator]time.Time, error) {
	locks := map[identity.Authenticator]time.Time{}
	for _, a := range identity.CodeAuthenticators() {
		counter, err := e.users.Identity(ctx, identity.Strangers, e.counterName(r, name, a))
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
		counter, err := e.users.Identity(ctx, identity.Strangers, e.counterName(r, name, a))
		if err == nil && counter.Failures != (identity.Failures{}) {
			_, err = e.users.UpdateIdentity(ctx, identity.Strangers, counter.Name, identity.ClearFailures{})
		}
		if err != nil && !errors.Is(err, identity.ErrNotFound) {
			return err
		}
	}
	return nil
}
