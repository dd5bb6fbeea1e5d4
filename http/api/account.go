package api

import (
	"fmt"
	"net/http"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/cts/session"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// KeepsSessions reports whether a password change by this request leaves the user's sessions valid.
func (r *Request) KeepsSessions() bool {
	return !r.RevokesSessions() && (r.Settings.Passwords.KeepSessions || r.Query.Get("keepSessions") == "true")
}

// RevokesSessions reports whether a change of a password or device must also revoke the user's sessions.
func (r *Request) RevokesSessions() bool { return r.Query.Get("revokeSessions") == "true" }

// ChangeRequirement returns how recent and how strong a login must be for callers to change their
// own account's security settings.
func (r *Request) ChangeRequirement(user identity.Identity) account.Requirement {
	return account.ChangeRequirement(r.Settings, user, r.Now)
}

// PlainActor returns the caller as the author of a change that the handler has authorized.
func (r *Request) PlainActor() account.Actor {
	return account.Actor{Cause: session.Cause{Reason: session.Destroyed, By: r.CallerID}, Transaction: r.TransactionID()}
}

// Actor returns the caller's identity and authorization check, which account.Editor needs in order
// to change the named user's account. Callers who change their own security settings must have
// logged in with their strongest authenticator. So must administrators, because otherwise a stolen
// password could replace their second factor.
func (r *Request) Actor(name string) (account.Actor, error) {
	actor := r.PlainActor()
	actor.KeepSessions = r.KeepsSessions()
	actor.Lockout = r.Settings.Lockout
	actor.Authorize = r.authorizeAdministrativeChange
	if r.IsAutomated() {
		return actor, nil
	}
	caller, err := r.CallerSession()
	if err != nil || !IsSessionOf(caller, session.Principal{Realm: r.Realm, Username: name}) {
		return actor, err
	}
	actor.Session = caller.ID
	actor.IsOwner = true
	actor.Authorize = func(user identity.Identity, changes account.Changes) error {
		if !changes.NeedRecentLogin() {
			return r.authorizeAdministrativeChange(user, changes)
		}
		required := r.ChangeRequirement(user)
		required.Strongest = required.Strongest && changes.NeedStrongestLogin()
		isAdmin, err := r.HasRole(caller, realm.Administrator, r.Realm)
		if isAdmin {
			err = r.RequireRecentLogin()
		} else if err == nil && changes.GrantsRole(r.Settings.Roles) {
			err = ErrForbidden
		}
		if err != nil {
			return err
		}
		if isAdmin && (!required.Strongest || !account.HasSecondFactor(user)) {
			required.Since = time.Time{} // only administrators.freshLogin applies, so that a realm can let scripts keep one session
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
	gap := account.Check(user, account.SessionMethods(caller), required)
	if gap == account.Satisfied {
		return nil
	}
	within := ""
	if !required.Since.IsZero() {
		within = fmt.Sprintf(" within the last %d minutes", r.Now.Sub(required.Since)/time.Minute)
	}
	apiErr := Error{
		Status: http.StatusForbidden, Message: "This operation requires a login" + within + ": log in again with ForceAuth=true",
		Detail: []callback.Entry{{Name: wire.DetailFreshLogin, Value: true}},
	}
	if gap == account.NeedsSecondFactor {
		apiErr.Message = "This operation requires a login" + within + " with a second factor: log in again with ForceAuth=true&requireMfa=enrolled"
		apiErr.Detail = append(apiErr.Detail, callback.Entry{Name: "secondFactor", Value: true})
	}
	return apiErr
}
