package users

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// subject is the user whom a request names, and the role by which the caller does what needs one.
func subject(r *api.Request, needs realm.Role) (name string, as realm.Role, err error) {
	as, err = r.AuthorizeOnUser(session.Principal{Realm: r.Realm, Username: r.Path[0]}, needs)
	if err != nil || as != realm.User {
		return r.Path[0], as, err
	}
	own, err := r.CallerSession()
	return own.Principal.Username, as, err
}

// seen is a user as somebody with a role sees one. Whoever is no administrator learns nothing by
// which the user logs in, nor where the user's devices were, nor what may be a secret by its name:
// scripts keep what they like in a profile.
func seen(who identity.Identity, as realm.Role) identity.Identity {
	if as == realm.Administrator {
		return who
	}
	who.Attributes = maps.Clone(who.Attributes)
	maps.DeleteFunc(who.Attributes, func(name string, _ []string) bool {
		name = strings.ToLower(name)
		return realm.IsCredentialAttribute(name) || name == strings.ToLower(string(factor.Profiles)) ||
			slices.ContainsFunc([]string{"password", "secret", "key", "token", "credential"}, func(word string) bool { return strings.Contains(name, word) })
	})
	return who
}

// takes is the role that it takes to make of another user what u names. Support ends locks, and gives
// a password that has to be changed; only the realm says whether that leaves sessions.
func takes(r *api.Request, u wire.User) realm.Role {
	plain := u.Hash == "" && u.Admin == nil && (u.Status == "" || u.Status == string(identity.Active)) && r.Query.Get("keepSessions") != "true"
	unlocks := u.Password == "" && len(u.Attributes) == 0
	resets := u.Password != "" && len(u.Attributes) == 1 && identity.Identity{Attributes: u.Attributes}.MustChangePassword()
	if plain && (unlocks || resets) {
		return realm.Support
	}
	return realm.Administrator
}

// help makes of a user who has no role what u names, which support may. Nothing of it is done to
// somebody whom others change meanwhile.
func (c Config) help(r *api.Request, name string, u wire.User, p realm.Precondition) error {
	if u.Password != "" {
		if err := identity.CheckNewPassword(identity.Secret(u.Password), name, r.Settings.Passwords); err != nil {
			return err
		}
	}
	for range maxTries {
		found, err := c.Store.Identity(r.Context(), r.Realm, name)
		if err != nil {
			return err
		}
		if err := mayHelp(r, found, u); err != nil {
			return err
		}
		if !api.MatchesRevision(p, showUser(r, seen(found, realm.Support)).Rev) {
			return realm.ErrConflict
		}
		if u.Password != "" {
			// A directory may take the password and not this, and then it would last.
			reset := identity.CompareAndSet{Seen: found.Fingerprint(r.Now), At: r.Now, Attributes: u.Attributes}
			if found, err = c.apply(r, found.Name, account.Edit{Change: reset}); errors.Is(err, realm.ErrConflict) {
				continue
			}
			if err != nil {
				return told(err, realm.Support)
			}
		}
		if found, err = c.change(r, found, u, true); err == nil {
			return answerUser(r, seen(found, realm.Support), false, "")
		}
		if !errors.Is(err, realm.ErrConflict) {
			return told(err, realm.Support)
		}
	}
	return realm.ErrConflict
}

// mayHelp refuses to let support change somebody who has a role, or is an application, and open an
// account that an administrator has closed.
func mayHelp(r *api.Request, who identity.Identity, u wire.User) error {
	switch {
	case who.Role(r.Settings.Roles) > realm.User:
		return api.SupportNotAllowed(r.Realm)
	case len(who.Attributes[identity.AttributeAgent]) > 0:
		e := api.MissingRole(realm.Administrator, r.Realm)
		e.Message = "This account belongs to an application. " + e.Message
		return e
	case u.Status != "" && who.Status == identity.Inactive && !who.LockedOut(r.Settings.Lockout):
		e := api.MissingRole(realm.Administrator, r.Realm)
		e.Message = "This account is disabled, not locked. " + e.Message
		return e
	}
	return nil
}
