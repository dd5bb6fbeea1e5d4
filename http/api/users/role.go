package users

import (
	"errors"
	"maps"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// authorizeTargetUser checks that the caller is the user in the request path or has the required
// role. It returns that user's name and the role in which the caller acts, which is realm.User for
// self-service.
func authorizeTargetUser(r *api.Request, required realm.Role) (name string, role realm.Role, err error) {
	name = r.Path[0]
	if username, realmDN, ok := realm.ParseUniversalID(name); ok && len(r.Path) > 1 && r.Path[1] == "devices" { // Ping's SDKs send the userId of a device binding callback
		if home, ok := realm.ParseDN(realmDN); ok && home.Key() == r.Realm.Key() {
			name = username
		}
	}
	role, err = r.AuthorizeOnUser(session.Principal{Realm: r.Realm, Username: name}, required)
	if err != nil || role != realm.User {
		return name, role, err
	}
	sess, err := r.CallerSession()
	return sess.Principal.Username, role, err
}

// redactForRole returns user without the attributes that role may not see. Only administrators see
// credentials, device profiles and attributes whose names suggest a secret, since scripts can store
// anything in a profile.
func redactForRole(user identity.Identity, role realm.Role) identity.Identity {
	if role == realm.Administrator {
		return user
	}
	user.Attributes = maps.Clone(user.Attributes)
	maps.DeleteFunc(user.Attributes, func(name string, _ []string) bool {
		return realm.IsCredentialAttribute(name) || strings.EqualFold(name, string(factor.Profiles)) || wire.SuggestsSecret(name)
	})
	return user
}

// roleRequiredForUpdate returns the role needed to apply u to another user. The support role is
// enough to unlock an account or to set a password that must be changed. Any other change, or the
// parameter keepSessions=true, needs an administrator.
func roleRequiredForUpdate(r *api.Request, u wire.User) realm.Role {
	unprivileged := u.Hash == "" && u.Admin == nil && (u.Status == "" || u.Status == string(identity.Active)) && r.Query.Get("keepSessions") != "true"
	unlocks := u.Password == "" && len(u.Attributes) == 0
	resets := u.Password != "" && len(u.Attributes) == 1 && identity.Identity{Attributes: u.Attributes}.MustChangePassword()
	if unprivileged && (unlocks || resets) {
		return realm.Support
	}
	return realm.Administrator
}

// updateAsSupport lets a caller with the support role unlock the named account or give it a temporary password.
// The write is conditional, so the authorization check is repeated if that account changes concurrently.
func (c Config) updateAsSupport(r *api.Request, name string, u wire.User, precondition realm.Precondition) error {
	if u.Password != "" {
		if err := identity.CheckNewPassword(identity.Secret(u.Password), name, r.Settings.Passwords); err != nil {
			return err
		}
	}
	for range maxUpdateAttempts {
		stored, err := c.Service.Identity(r.Context(), r.Realm, name)
		if err != nil {
			return err
		}
		if err := authorizeSupportChange(r, stored, u); err != nil {
			return err
		}
		if !api.MatchesRevision(precondition, toWireUser(r, redactForRole(stored, realm.Support)).Rev) {
			return realm.ErrConflict
		}
		if u.Password != "" && !stored.InDirectory {
			u.Attributes[identity.AttributeSupportReset] = []string{r.Now.Add(account.DefaultInvitationLifetime).UTC().Format(time.RFC3339Nano)}
		}
		if stored, err = c.updateUser(r, stored, u, relianceOf(precondition, users.OnAuthority)); err == nil {
			return writeUser(r, redactForRole(stored, realm.Support), false, "")
		}
		if !errors.Is(err, realm.ErrConflict) {
			return redactConflict(err, realm.Support)
		}
	}
	return realm.ErrConflict
}

// authorizeSupportChange returns an error if the support role may not apply u to user. Support
// cannot change users who have a role or accounts of applications, and cannot enable an account
// that an administrator has disabled.
func authorizeSupportChange(r *api.Request, user identity.Identity, u wire.User) error {
	switch {
	case user.Role(r.Settings.Roles) > realm.User:
		return api.SupportNotAllowed(r.Realm)
	case len(user.Attributes[identity.AttributeAgent]) > 0:
		e := api.MissingRole(realm.Administrator, r.Realm)
		e.Message = "This account belongs to an application. " + e.Message
		return e
	case u.Status != "" && user.Status == identity.Inactive && !user.LockedOut(r.Settings.Lockout):
		e := api.MissingRole(realm.Administrator, r.Realm)
		e.Message = "This account is disabled, not locked. " + e.Message
		return e
	}
	return nil
}
