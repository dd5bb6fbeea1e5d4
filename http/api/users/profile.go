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

// maxUpdateAttempts limits the compare-and-set attempts when a user is being changed concurrently.
const maxUpdateAttempts = 50

// editAttributes updates attributes of the user in the request path. The callback change receives
// the stored user and returns the attributes to set. Callers who edit another user must have the
// given role. The write is a compare-and-set that is retried on conflict, so concurrent changes are
// not lost.
func (c Config) editAttributes(r *api.Request, required realm.Role, change func(identity.Identity) (map[string][]string, error)) error {
	name, role, err := authorizeTargetUser(r, required)
	if err != nil {
		return err
	}
	for attempt := range maxUpdateAttempts {
		if attempt == maxUpdateAttempts/2 && role > realm.User && r.RevokesSessions() { // one of them may be causing the conflicts
			if err := c.revokeSessions(r, name); err != nil {
				return err
			}
		}
		user, err := c.Service.Identity(r.Context(), r.Realm, name)
		if err != nil {
			return err
		}
		if role == realm.Support {
			if err := authorizeSupportChange(r, user, wire.User{}); err != nil {
				return err
			}
		}
		attributes, err := change(user)
		if err != nil || len(attributes) == 0 {
			return err
		}
		_, err = c.applyEdit(r, user.Name, account.Edit{Change: identity.CompareAndSet{Fingerprint: user.Fingerprint(r.Now), At: r.Now, Attributes: attributes}, Revoke: r.RevokesSessions()})
		if !errors.Is(err, realm.ErrConflict) {
			return redactEmailConflict(redactConflict(err, role), role)
		}
	}
	return realm.ErrConflict
}

// readUser responds with the user in the request path, redacted for the caller's role. Callers
// without a role can read only their own profile.
func (c Config) readUser(r *api.Request) error {
	name, role, err := authorizeTargetUser(r, realm.Reader)
	if err != nil {
		return err
	}
	if role > realm.User {
		stored, err := c.Service.Identity(r.Context(), r.Realm, name)
		if err != nil {
			return err
		}
		return c.writeUserWithLocks(r, stored, role)
	}
	stored, err := c.Service.Identity(r.Context(), r.Realm, name)
	if err != nil {
		return err
	}
	if err := r.RequireLogin(stored, account.Requirement{}); err != nil { // an LDAP entry may have been replaced
		return err
	}
	u := toWireUser(r, redactOwnProfile(r, stored))
	u.NoPassword, u.PasswordReadOnly = !stored.HasPassword(), stored.Directory.PasswordReadOnly
	u.Account = describeAccount(r, stored)
	return api.WriteSaved(r, api.AppendSelectedFields(r, nil, wire.AppendUser(nil, u)), u.Rev, false, "")
}

// redactOwnProfile returns a copy of user without credential attributes, so that a stolen session
// does not reveal the user's credentials.
func redactOwnProfile(r *api.Request, user identity.Identity) identity.Identity {
	user.Realm, user.Attributes = r.Realm, maps.Clone(user.Attributes)
	maps.DeleteFunc(user.Attributes, func(name string, _ []string) bool { return realm.IsCredentialAttribute(name) })
	return user
}

// Limits on the attributes that users change through self-service.
const (
	maxProfileValues     = 20   // values per attribute
	maxProfileValueChars = 4000 // characters per value
)

// updateOwnProfile applies the update that buildUpdate returns to the caller's own profile, if the
// realm's self-service settings allow it. Clients send the whole profile back, so unchanged
// attributes are ignored.
func (c Config) updateOwnProfile(r *api.Request, buildUpdate func(current identity.Identity) (wire.User, error)) error {
	precondition, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	var after identity.Identity
	err = c.editAttributes(r, realm.Administrator, func(user identity.Identity) (map[string][]string, error) {
		after = redactOwnProfile(r, user)
		if !api.MatchesRevision(precondition, toWireUser(r, after).Rev) {
			return nil, realm.ErrConflict
		}
		u, err := buildUpdate(after)
		if err != nil {
			return nil, err
		}
		changed := maps.Clone(u.Attributes)
		maps.DeleteFunc(changed, func(name string, values []string) bool { return slices.Equal(values, after.Attributes[name]) })
		if err := authorizeProfileChange(r, after, u, changed); err != nil {
			return nil, err
		}
		after = identity.Apply(after, identity.SetAttributes{Attributes: changed})
		return changed, nil
	})
	if err != nil {
		return err
	}
	return writeUser(r, after, false, "")
}

// authorizeProfileChange returns an error unless users may make these changes to their own profile.
func authorizeProfileChange(r *api.Request, current identity.Identity, u wire.User, changed map[string][]string) error {
	shown := toWireUser(r, current)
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
		if len(changed[name]) > maxProfileValues || slices.ContainsFunc(changed[name], func(value string) bool { return utf8.RuneCountInString(value) > maxProfileValueChars }) {
			return api.InvalidAttribute(name, fmt.Sprintf("at most %d values of %d characters are allowed", maxProfileValues, maxProfileValueChars))
		}
	}
	return nil
}

// redactConflict replaces an *api.ConflictError with identity.ErrReadOnly unless role is
// administrator, because the message can name the user's LDAP directory.
func redactConflict(err error, role realm.Role) error {
	if _, isConflict := errors.AsType[*api.ConflictError](err); (isConflict || errors.Is(err, realm.ErrTaken)) && role < realm.Administrator {
		return identity.ErrReadOnly
	}
	return err
}
