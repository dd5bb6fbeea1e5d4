package users

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"unicode/utf8"

	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// maxTries is how often a change is tried while others change the same user.
const maxTries = 50

// edit changes attributes of the user whom a request names, to what change makes of what is
// stored: of another one than the caller, for who has a role. When somebody was faster it looks
// again, so that the changes of both are kept.
func (c Config) edit(r *api.Request, needs realm.Role, change func(identity.Identity) (map[string][]string, error)) error {
	name, as, err := subject(r, needs)
	if err != nil {
		return err
	}
	for range maxTries {
		who, err := c.Store.Identity(r.Context(), r.Realm, name)
		if err != nil {
			return err
		}
		if as == realm.Support {
			if err := mayHelp(r, who, wire.User{}); err != nil {
				return err
			}
		}
		attributes, err := change(who)
		if err != nil || len(attributes) == 0 {
			return err
		}
		_, err = c.apply(r, who.Name, account.Edit{Change: identity.CompareAndSet{Seen: who.Fingerprint(r.Now), At: r.Now, Attributes: attributes}})
		if !errors.Is(err, realm.ErrConflict) {
			return told(err, as)
		}
	}
	return realm.ErrConflict
}

// read shows a user to who has a role, and everybody the own profile.
func (c Config) read(r *api.Request) error {
	name, as, err := subject(r, realm.Reader)
	if err != nil {
		return err
	}
	if as > realm.User {
		found, err := c.Store.Identity(r.Context(), r.Realm, name)
		if err != nil {
			return err
		}
		return c.answerUserWithLocks(r, seen(found, as))
	}
	found, err := c.Store.Identity(r.Context(), r.Realm, name)
	if err != nil {
		return err
	}
	u := showUser(r, own(r, found))
	u.NoPassword = !found.HasPassword()
	return api.WriteSaved(r, api.AppendSelectedFields(r, nil, wire.AppendUser(nil, u)), u.Rev, false, "")
}

// own is a user as that one sees the own profile: a session that was stolen must not tell by
// what its user logs in.
func own(r *api.Request, who identity.Identity) identity.Identity {
	who.Realm, who.Attributes = r.Realm, maps.Clone(who.Attributes)
	maps.DeleteFunc(who.Attributes, func(name string, _ []string) bool { return realm.IsCredentialAttribute(name) })
	return who
}

// Limits of what people write into their own profiles.
const (
	maxOwnValues = 20   // of an attribute
	maxOwnValue  = 4000 // characters of one
)

// changeOwn changes the own profile, as far as the realm lets its users do that. Clients send a
// whole profile back, so what is as it was is no change.
func (c Config) changeOwn(r *api.Request, wanted func(now identity.Identity) (wire.User, error)) error {
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	var after identity.Identity
	err = c.edit(r, realm.Administrator, func(who identity.Identity) (map[string][]string, error) {
		after = own(r, who)
		if !api.MatchesRevision(p, showUser(r, after).Rev) {
			return nil, realm.ErrConflict
		}
		u, err := wanted(after)
		if err != nil {
			return nil, err
		}
		changed := maps.Clone(u.Attributes)
		maps.DeleteFunc(changed, func(name string, values []string) bool { return slices.Equal(values, after.Attributes[name]) })
		if err := mayChange(r, after, u, changed); err != nil {
			return nil, err
		}
		after = identity.Apply(after, identity.SetAttributes{Attributes: changed})
		return changed, nil
	})
	if err != nil {
		return err
	}
	return answerUser(r, after, false, "")
}

// mayChange judges what somebody wants to be of the own account.
func mayChange(r *api.Request, now identity.Identity, u wire.User, changed map[string][]string) error {
	shown := showUser(r, now)
	switch {
	case u.Password != "" || u.Hash != "":
		return api.Error{Status: http.StatusForbidden, Message: "Use _action=changePassword to change your own password"}
	case u.Status != "" && u.Status != shown.Status, u.Admin != nil && *u.Admin != *shown.Admin:
		return api.MissingRole(realm.Administrator, r.Realm)
	}
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		if !r.Settings.Account.AllowsEdit(name) {
			return api.Error{Status: http.StatusForbidden, Message: "Only an administrator can change " + api.Shorten(name)}
		}
		if len(changed[name]) > maxOwnValues || slices.ContainsFunc(changed[name], func(value string) bool { return utf8.RuneCountInString(value) > maxOwnValue }) {
			return api.InvalidAttribute(name, fmt.Sprintf("at most %d values of %d characters are allowed", maxOwnValues, maxOwnValue))
		}
		if realm.IsContactAttribute(name) {
			if err := requireRecentLogin(r); err != nil {
				return err
			}
		}
	}
	return nil
}

// told is an error as the owner of an account is told of it: administrators alone learn in which
// directory their users stand.
func told(err error, as realm.Role) error {
	if _, names := errors.AsType[*api.ConflictError](err); names && as < realm.Administrator {
		return identity.ErrReadOnly
	}
	return err
}
