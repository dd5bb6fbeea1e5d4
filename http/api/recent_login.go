package api

import (
	"errors"

	"sojourn/actors/account"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// RequireRecentLogin guards the administrative operations whose effect outlasts a stolen session: exporting
// secrets, granting roles and changing credentials. It returns a 403 error if the caller's login, including
// any enrolled second factor, is older than the setting administrators.freshLogin of the caller's own realm
// allows. The request must have been authorized.
func (r *Request) RequireRecentLogin() error {
	if r.IsAutomated() {
		return nil
	}
	caller, err := r.CallerSession()
	if err != nil {
		return err
	}
	home, err := r.RealmSettings(caller.Principal.Realm)
	if err != nil || home.Administrators.MaxAuthAge == 0 {
		return err
	}
	user, err := r.handler.cfg.User(r.Context(), caller.Principal.Realm, caller.Principal.Username)
	if err != nil && !errors.Is(err, identity.ErrNotFound) {
		return err
	}
	return r.RequireLogin(user, account.Requirement{Enrolled: true, Since: r.Now.Add(-home.Administrators.MaxAuthAge)})
}

// WithRecentLogin returns an operation that calls RequireRecentLogin, and then run.
func WithRecentLogin(run func(*Request) error) func(*Request) error {
	return func(r *Request) error {
		if err := r.RequireRecentLogin(); err != nil {
			return err
		}
		return run(r)
	}
}

// authorizeAdministrativeChange is the account.Actor.Authorize of a caller who acts in a role. It checks the
// caller again, who may have lost the session or the role since the request began.
func (r *Request) authorizeAdministrativeChange(_ identity.Identity, changes account.Changes) error {
	if err := r.Reauthorize(); err != nil || r.IsAutomated() {
		return err
	}
	caller, err := r.CallerSession()
	grantsRole := changes.GrantsRole(r.Settings.Roles)
	if err == nil && grantsRole {
		err = r.requireRole(caller, realm.Administrator, r.Realm)
	}
	if err != nil {
		return err
	}
	if changes.NeedRecentLogin() || changes.EmailVerified || grantsRole {
		return r.RequireRecentLogin()
	}
	return nil
}
