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

// ChangeRequirement returns what callers must show to change the security settings of their own account.
// While the cluster has members of release 0.3.0, whose logins record no methods, any recent login is enough.
func (r *Request) ChangeRequirement() account.Requirement {
	need := account.ChangeRequirement(r.Settings, r.Now)
	if mixed := r.h.cfg.MixedCluster; mixed != nil && mixed() {
		need.Strongest = false
	}
	return need
}

// Actor describes the caller to an account.Editor that changes the named user of the request's realm.
// If that is the caller's own account, security changes require its strongest login, also of an
// administrator: otherwise a stolen password would replace the administrator's second factor.
func (r *Request) Actor(name string) (account.Actor, error) {
	by := account.Actor{
		Cause: session.Cause{Reason: session.Destroyed, By: r.By}, Transaction: r.TransactionID(),
		KeepSessions: r.KeepsSessions(), Lockout: r.Settings.Lockout,
	}
	if r.By == ByOperator {
		return by, nil
	}
	caller, err := r.Caller()
	if err != nil || !IsOf(caller, session.Principal{Realm: r.Realm, Username: name}) {
		return by, err
	}
	by.Session = caller.ID
	by.Authorize = func(who identity.Identity, changes account.Changes) error {
		if !changes.NeedStrongestLogin() {
			return nil
		}
		need := r.ChangeRequirement()
		if administers, err := r.Holds(caller, realm.Administrator, r.Realm); err != nil {
			return err
		} else if administers && (!need.Strongest || !account.HasSecondFactor(who)) {
			need.Since = time.Time{} // as for any other user whom they manage: scripts keep their sessions
		}
		return r.RequireLogin(who, need)
	}
	return by, nil
}

// RequireLogin returns a 403 error unless the caller's session meets a requirement for an account. Its
// detail tells clients which login to start.
func (r *Request) RequireLogin(who identity.Identity, need account.Requirement) error {
	caller, err := r.Caller()
	if err != nil {
		return err
	}
	if account.ReplacedSince(who, caller) {
		return ErrUnauthorised
	}
	gap := account.Check(who, account.SessionProof(caller), need)
	if gap == account.Satisfied {
		return nil
	}
	within := ""
	if !need.Since.IsZero() {
		within = fmt.Sprintf(" within the last %d minutes", r.Now.Sub(need.Since)/time.Minute)
	}
	refusal := Error{
		Status: http.StatusForbidden, Message: "This operation requires a login" + within + ": log in again with ForceAuth=true",
		Detail: []callback.Entry{{Name: "freshLogin", Value: true}},
	}
	if gap == account.NeedsSecondFactor {
		refusal.Message = "This operation requires a login" + within + " with a second factor: log in again with ForceAuth=true&requireMfa=enrolled"
		refusal.Detail = append(refusal.Detail, callback.Entry{Name: "secondFactor", Value: true})
	}
	return refusal
}

// requirePolicyMFA refuses the use of a role in a session below the MFA policy. Such a session is older
// than the policy, or than its user's role or group.
func (r *Request) requirePolicyMFA(x session.Session, home *realm.Settings) error {
	if !home.MFA.IsRequiredForAnyUser() {
		return nil
	}
	who, err := r.h.cfg.User(r.Context(), x.Principal.Realm, x.Principal.Username)
	if err != nil && !errors.Is(err, identity.ErrNotFound) {
		return err
	}
	if account.Check(who, account.SessionProof(x), account.Requirement{MFA: account.PolicyRequiresMFA(home, who)}) == account.Satisfied {
		return nil
	}
	return Error{Status: http.StatusForbidden, Message: "The MFA policy requires a login with a second factor: log in again"}
}
