package api

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// KeepsSessions reports whether a password change by this request leaves the user's sessions valid.
func (r *Request) KeepsSessions() bool {
	return r.Settings.Passwords.KeepSessions || r.Query.Get("keepSessions") == "true"
}

// ChangeRequirement returns how recent and how strong a login must be for callers to change their
// own account's security settings.
func (r *Request) ChangeRequirement() account.Requirement {
	return account.ChangeRequirement(r.Settings, r.Now)
}

// Actor returns the caller's identity and authorization check, which account.Editor needs in order
// to change the named user's account. Callers who change their own security settings must have
// logged in with their strongest authenticator. So must administrators, because otherwise a stolen
// password could replace their second factor.
func (r *Request) Actor(name string) (account.Actor, error) {
	actor := account.Actor{
		Cause: session.Cause{Reason: session.Destroyed, By: r.CallerID}, Transaction: r.TransactionID(),
		KeepSessions: r.KeepsSessions(), Lockout: r.Settings.Lockout,
	}
	if r.CallerID == OperatorID {
		return actor, nil
	}
	caller, err := r.CallerSession()
	if err != nil || !IsSessionOf(caller, session.Principal{Realm: r.Realm, Username: name}) {
		return actor, err
	}
	actor.Session = caller.ID
	actor.Authorize = func(user identity.Identity, changes account.Changes) error {
		if !changes.NeedStrongestLogin() {
			return nil
		}
		required := r.ChangeRequirement()
		if isAdmin, err := r.HasRole(caller, realm.Administrator, r.Realm); err != nil {
			return err
		} else if isAdmin && (!required.Strongest || !account.HasSecondFactor(user)) {
			required.Since = time.Time{} // administrators need no recent login, so that scripts can keep using one session
		}
		return r.RequireLogin(user, required)
	}
	return actor, nil
}

// RequireLogin returns a 403 error unless the caller's login is as recent and as strong as the
// given requirement demands for the user's account. The error's detail indicates whether clients
// need a fresh login or one with a second factor.
func (r *Request) RequireLogin(user identity.Identity, required account.Requirement) error {
	caller, err := r.CallerSession()
	if err != nil {
		return err
	}
	if account.IsSessionRevoked(user, caller.Properties) {
		return ErrUnauthorized
	}
	gap := account.Check(user, account.SessionProof(caller), required)
	if gap == account.Satisfied {
		return nil
	}
	within := ""
	if !required.Since.IsZero() {
		within = fmt.Sprintf(" within the last %d minutes", r.Now.Sub(required.Since)/time.Minute)
	}
	apiErr := Error{
		Status: http.StatusForbidden, Message: "This operation requires a login" + within + ": log in again with ForceAuth=true",
		Detail: []callback.Entry{{Name: "freshLogin", Value: true}},
	}
	if gap == account.NeedsSecondFactor {
		apiErr.Message = "This operation requires a login" + within + " with a second factor: log in again with ForceAuth=true&requireMfa=enrolled"
		apiErr.Detail = append(apiErr.Detail, callback.Entry{Name: "secondFactor", Value: true})
	}
	return apiErr
}

// checkDirectorySession returns a 403 error if a change in the LDAP directory, such as a password
// reset, has invalidated a session. The leader ends such a session only later, and never ends a
// client-side one.
func (r *Request) checkDirectorySession(sess session.Session) error {
	if sess.Properties[session.PropertyPasswordChange] == "" { // only sessions of LDAP users have this property
		return nil
	}
	user, err := r.handler.cfg.User(r.Context(), sess.Principal.Realm, sess.Principal.Username)
	if errors.Is(err, identity.ErrNotFound) || err == nil && account.IsSessionRevoked(user, sess.Properties) {
		return Error{Status: http.StatusForbidden, Message: "Your password or account has changed in the LDAP directory: log in again"}
	}
	return err
}

// requirePolicyMFA returns a 403 error if a session does not meet the realm's MFA policy, so that
// the session cannot use an administrative role. This happens to sessions created before the
// policy, or before the user got the role or group.
func (r *Request) requirePolicyMFA(sess session.Session, homeSettings *realm.Settings) error {
	if !homeSettings.MFA.IsRequiredForAnyUser() {
		return nil
	}
	user, err := r.handler.cfg.User(r.Context(), sess.Principal.Realm, sess.Principal.Username)
	if err != nil && !errors.Is(err, identity.ErrNotFound) {
		return err
	}
	if account.Check(user, account.SessionProof(sess), account.Requirement{MFA: account.PolicyRequiresMFA(homeSettings, user)}) == account.Satisfied {
		return nil
	}
	return Error{Status: http.StatusForbidden, Message: "The MFA policy requires a login with a second factor: log in again"}
}
