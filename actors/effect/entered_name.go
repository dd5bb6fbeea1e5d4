package effect

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// directoryRealms reports which realms store their users in an LDAP directory. userstore.ByRealm
// implements it.
type directoryRealms interface{ HasDirectory(r realm.Name) bool }

// hasDirectory reports whether the realm's users are in an LDAP directory. An LDAP lookup by name
// already accepts email addresses, unless the operator has turned that off.
func (e *Runner) hasDirectory(r realm.Name) bool {
	users, ok := e.config.Users.(directoryRealms)
	return ok && users.HasDirectory(r)
}

// findByEmail returns the account whose email address the user has typed (the argument entered). It
// returns the zero Identity if that text is a username or identifies no account.
func (e *Runner) findByEmail(ctx context.Context, r realm.Name, entered string) (identity.Identity, error) {
	if !identity.MayBeEmail(entered) || e.hasDirectory(r) {
		return identity.Identity{}, nil
	}
	user, byEmail, err := account.Resolve(ctx, e.config.Users, r, entered)
	switch {
	case byEmail:
		return user, nil
	case errors.Is(err, identity.ErrNotFound), errors.Is(err, identity.ErrAmbiguous):
		return identity.Identity{}, nil
	}
	return identity.Identity{}, err
}

// resolveAuthenticate returns the password check for the account that the user named by its email
// address. If the journey does not allow login by email address, the check fails like one with a wrong
// password. It still counts against the account, because two separate counters would reveal that the
// address exists.
func (e *Runner) resolveAuthenticate(ctx context.Context, inv Invocation, r realm.Name, a node.Authenticate) (node.Authenticate, error) {
	user, err := e.findByEmail(ctx, r, a.User)
	switch {
	case user.Name == "":
	case a.AllowEmail || identity.CheckPassword(a.Password) != nil:
		a.User = user.Name
	default:
		a.User, a.Password = user.Name, identity.Secret(inv.idempotencyKey("wrong password").String())
	}
	return a, err
}

// resolveUpdate applies a failure count or a lockout to the right account if the user has entered an
// email address instead of a username. Otherwise an attacker could use the email address to bypass a
// journey's own lockout.
func (e *Runner) resolveUpdate(ctx context.Context, r realm.Name, u node.Update) (node.Update, error) {
	switch u.Change.(type) {
	case identity.CountFailure, identity.CountRetry:
	default:
		if status, ok := u.Change.(identity.SetStatus); !ok || status.Status != identity.Inactive {
			return u, nil
		}
	}
	user, err := e.findByEmail(ctx, r, u.User)
	if user.Name != "" {
		u.User = user.Name
	}
	return u, err
}

// findUser returns the account that a lookup selects.
func (e *Runner) findUser(ctx context.Context, r realm.Name, l node.Lookup) (user identity.Identity, err error) {
	switch {
	case l.Attribute == "" && l.Entered && !e.hasDirectory(r):
		user, _, err = account.Resolve(ctx, e.config.Users, r, l.User)
		return user, err
	case l.Attribute == "":
		return e.config.Users.Lookup(ctx, r, l.User)
	case !strings.EqualFold(l.Attribute, identity.AttributeEmail) || !l.Entered && !l.VerifiedOnly:
		return e.searchUser(ctx, r, l)
	}
	user, byEmail, err := account.Resolve(ctx, e.config.Users, r, l.Value)
	has, verified := user.HasEmail(identity.StripInvisible(l.Value))
	if err == nil && (!byEmail && !has || byEmail && l.VerifiedOnly && !verified) {
		return identity.Identity{}, identity.ErrNotFound
	}
	return user, err
}

// searchUser finds the user whose attribute has a value. See node.Lookup.IsUsername.
func (e *Runner) searchUser(ctx context.Context, r realm.Name, l node.Lookup) (identity.Identity, error) {
	user, err := e.config.Users.Search(ctx, r, l.Attribute, l.Value)
	if err != nil || !l.IsUsername || identity.SameName(user.Name, l.Value) {
		return user, err
	}
	named, err := e.findUser(ctx, r, node.Lookup{User: l.Value, Entered: true})
	if errors.Is(err, identity.ErrNotFound) || err == nil && identity.SameName(named.Name, user.Name) {
		return user, nil
	}
	return identity.Identity{}, cmp.Or(err, identity.ErrNotFound)
}
