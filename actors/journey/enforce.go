package journey

import (
	"errors"
	"maps"
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/chain"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// This file enforces the account security rules, regardless of the journey's nodes. There are two
// checkpoints: each change of an account (AuthorizeChange), and the Success node (missingFactor). A
// login that lacks a factor at either one runs a step-up tree, and then returns to the same node.

// ParameterRequireMFA is a query parameter that raises the MFA requirement for one login. It never
// lowers it.
const ParameterRequireMFA = "requireMfa"

// Values of ParameterRequireMFA.
const (
	RequireMFA      = "true"     // requires two factors; a user without a second factor must enroll one
	RequireEnrolled = "enrolled" // requires a second factor if the user has enrolled one
)

// parameterStepUp is a query parameter that makes a request with a session skip the journey's
// nodes, and prompt only for the factors that the session lacks.
const parameterStepUp = "sojournStepUp"

// WithStepUp returns the query parameters of a login's first request with the step-up parameter set
// or removed. Only the server may set that parameter, so a value from the client is discarded.
func WithStepUp(parameters map[string][]string, stepUp bool) map[string][]string {
	if !stepUp && parameters[parameterStepUp] == nil {
		return parameters
	}
	marked := map[string][]string{}
	maps.Copy(marked, parameters)
	if delete(marked, parameterStepUp); stepUp {
		marked[parameterStepUp] = []string{"true"}
	}
	return marked
}

// WeakLoginError reports that the user must complete step-up authentication before the login may
// succeed or change the account.
type WeakLoginError struct {
	Account identity.Identity
	Gap     account.Gap
}

func (*WeakLoginError) Error() string {
	return "this change requires a recent login with the account's strongest authenticator"
}

// AuthorizeChange returns nil if the login may make the given changes to an account. It returns a
// *WeakLoginError if the user must complete step-up authentication first, and a node.Refusal if the
// change is forbidden. Code that runs side effects for nodes must call it for each change and
// return its error unchanged.
func (s *State) AuthorizeChange(p *Plan, env Env, user identity.Identity, changes account.Changes) error {
	if !s.Account.Matches(user) || s.isRevoked(env.JourneyID, user) {
		return errRevoked
	}
	if changes.EmailVerified && s.needsMoreThanEmail(p, env, user) {
		if account.HasSecondFactor(user) {
			return &WeakLoginError{Account: user, Gap: account.NeedsSecondFactor}
		}
		return errUnverifiedEmail
	}
	if !changes.NeedRecentLogin() {
		return nil
	}
	if p.addsDisabledMethod(env.Settings, changes) {
		return errMethodDisabled
	}
	required := account.ChangeRequirement(env.Settings, user, env.Now)
	if !required.Strongest {
		required = account.Requirement{AnyMethod: true}
	}
	required.Strongest = required.Strongest && changes.NeedStrongestLogin()
	if p.Name == tree.InvitationJourney {
		if err := s.authorizeInvitedChange(env, user); err != nil {
			return err
		}
	} else if err := s.authorizeFirstPassword(p, env, user, changes); err != nil {
		return err
	}
	// A journey may not make sensitive changes to a disabled account. The exception is a journey
	// with a node that can unlock accounts, because PingAM's password reset trees may store the new
	// password first and unlock afterward.
	if user.Disabled(env.Settings.Lockout) && !p.unlocks {
		return node.Refusal{Reason: node.AccountInactive, Text: "the account is disabled"}
	}
	if s.reliesOnRevokedSession(env, user) {
		return errRevoked
	}
	gap := account.Check(user, s.combinedMethods(env, user.Name), required)
	if gap == account.Satisfied && required.Strongest && changes.Password && p.managesAccount {
		// The user is changing their own password, so check the realm's MFA policy now, not at the
		// end of the login. The change revokes a client-side session, and without that session the
		// user could no longer be prompted for a missing factor.
		gap = account.Check(user, s.combinedMethods(env, user.Name), account.Requirement{MFA: account.PolicyRequiresMFA(env.Settings, user)})
	}
	// Allow the change if the login is strong enough. Also allow a password reset in which only the
	// forgotten password is missing and the user has passed the second factor. However the journey
	// identified the user then counts as the first factor.
	if gap == account.Satisfied || gap == account.NeedsPassword && required.Strongest && changes.Password && account.HasSecondFactor(user) {
		return s.checkUnverifiedEmail(p, env, user)
	}
	return &WeakLoginError{Account: user, Gap: gap}
}

// IsRefusal reports whether err is a rejection by AuthorizeChange: a node.Refusal or a
// *WeakLoginError.
func IsRefusal(err error) bool {
	_, isRefusal := errors.AsType[node.Refusal](err)
	_, weak := errors.AsType[*WeakLoginError](err)
	return isRefusal || weak
}

// missingFactor returns the authentication step that the user must still complete before the login
// may succeed, or account.Satisfied.
func (e *executor) missingFactor(user identity.Identity) account.Gap {
	settings, requested := e.env.Settings, e.state.Request.Parameters[ParameterRequireMFA]
	isSetup := e.plan.Name == tree.InvitationJourney && e.state.Values.Get(node.KeySetupLink) != nil
	mfa := isSetup || slices.Contains(requested, RequireMFA) || account.PolicyRequiresMFA(settings, user)
	enrolled := mfa || slices.Contains(requested, RequireEnrolled) || settings.MFA.Mode == realm.MFAEnrolled ||
		settings.MFA.Mode == realm.MFABuiltIn && (e.plan.builtIn || e.plan.runsModules)
	if !enrolled || !mfa && !account.HasSecondFactor(user) {
		return account.Satisfied
	}
	proof := e.state.combinedMethods(e.env, user.Name)
	if !e.plan.managesAccount {
		// If this login has itself authenticated the user, check only the methods that it used. The
		// second factor of the request's existing session must not count for a new login.
		own := proof
		if methods := e.state.evidenceFor(user.Name).Methods; !methods.IsZero() {
			own = methods
		}
		if account.CheckLogin(settings, user, own, account.Requirement{MFA: mfa}) == account.NeedsPasskey {
			return account.NeedsPasskey
		}
		if gap := account.Check(user, own, account.Requirement{Enrolled: true}); gap != account.Satisfied {
			return gap
		}
	}
	return account.CheckLogin(settings, user, proof, account.Requirement{MFA: mfa})
}

// enterStepUp starts the step-up tree that prompts for a missing factor. When that tree succeeds,
// the interrupted node runs again from its first call.
func (e *executor) enterStepUp(user identity.Identity, gap account.Gap) error {
	name, available := e.plan.stepUpTrees[gap]
	switch {
	case gap == account.NeedsPassword && (!user.HasPassword() || e.plan.refuses(e.env.Settings, realm.MethodPassword)):
		return node.Refusal{Reason: node.LoginRequired, Text: "a new login is required, and the user has no password to confirm"}
	case gap == account.NeedsNewPasskey && e.env.Settings.SignIn.IsDisabled(realm.MethodPasskey):
		return node.Refusal{Reason: node.MFARequired, Text: "the user needs a second factor, and the realm has disabled passkeys and authenticator apps"}
	case !available || len(e.state.Frames) >= maxFrames:
		return node.Refusal{Reason: node.MFARequired, Text: "a stronger login is required, but cannot be requested at this point"}
	}
	if !identity.SameName(e.state.Ending.User, user.Name) {
		e.state.Ending.User, e.state.Ending.UniversalID = user.Name, ""
	}
	e.answers, e.resumed, e.treeEnded, e.state.Paged, e.state.MustStore = nil, false, false, nil, true
	e.reason, e.nodeRefusal = "", node.Refusal{}
	e.callerTransients, e.state.Values.Transient = append(e.callerTransients, e.state.Values.Transient), nil
	e.state.Frames = append(e.state.Frames, Frame{Tree: name, Node: e.plan.stepUps[name].entry})
	return nil
}

// leaveStepUp returns from a step-up tree. If the step-up failed, the whole login fails, so that no
// outcome can bypass it.
func (e *executor) leaveStepUp(success bool) {
	e.state.Values.Transient = e.popCallerTransients(len(e.state.Frames) - 2)
	if e.state.Frames = e.state.Frames[:len(e.state.Frames)-1]; !success {
		e.state.Frames, e.state.Login.Counted = e.state.Frames[:1], true // set Counted so that a failed second factor does not count as a wrong password
		e.state.currentFrame().Node = tree.Failure
	}
}

// checkSession rejects a request without a session if the login manages an account or is a step-up.
// A login that was resumed from an emailed link is exempt, because the link may be opened in
// another browser.
func (e *executor) checkSession() error {
	switch {
	case e.request.Session != nil || e.state.Resumed:
	case e.plan.managesAccount:
		return node.Refusal{Reason: node.LoginRequired, Text: "the journey manages an account, and the request has no session"}
	case e.state.Login.StepUpOnly:
		return node.Refusal{Reason: node.LoginRequired, Text: "the login adds a factor to a session, and the request has no session"}
	}
	return nil
}

// mayCreateSession reports whether the successful login may create a session for the user.
func (e *executor) mayCreateSession(username string) bool {
	return !e.state.NoSession && e.mayLogIn(username)
}

// mayLogIn is like mayCreateSession, but disregards whether the client wants a session.
func (e *executor) mayLogIn(username string) bool {
	if e.state.Login.StepUpOnly && e.state.Login.Methods.IsZero() { // no factor was added, so a new session would only extend the old session's lifetime
		return false
	}
	allowed := e.env.Settings.LoginJourneys
	isAgent := e.state.Ending.Properties[session.PropertyAgentGeneration] != "" || e.plan.Name == chain.ModuleJourney(chain.ApplicationModule) // the list is for users
	isLogin := !e.plan.managesAccount && (len(allowed) == 0 || isAgent || slices.Contains(allowed, e.plan.Name))
	return !e.plan.NoSession && (isLogin || hasSession(&e.request, username))
}

// checkLinkNotRevoked fails a login that an emailed link resumes, if the login was revoked in the
// meantime, for example by a password change.
func (e *executor) checkLinkNotRevoked() {
	if e.state.Account == nil {
		return
	}
	reason := e.reason
	if found := node.Do(&e.context, node.Lookup{User: e.state.AccountName()}); found.OK && e.state.isRevoked(e.env.JourneyID, found.Identity) {
		e.interrupt = errRevoked
	}
	e.reason, e.nodeRefusal = reason, node.Refusal{}
}

// forgetProofOfOtherSession discards the authentication methods of an account management login if
// its emailed link is opened outside the session that started it. The holder of the link must not
// inherit the user's second factor.
func (e *executor) forgetProofOfOtherSession() {
	if startSession := e.state.Login.Session; startSession == "" || startSession == e.request.Session[session.PropertyContextID] {
		return
	}
	e.state.Login.Methods = account.Methods{}
	e.state.Ending.SetProperty(session.PropertyAuthTime, unknownAuthTime)
}

// isLockedOut reports whether an account lock blocks this login. A temporary lock only serves to
// stop password guessing, so it does not block a passkey, or a correct password from an IP address
// where the user has logged in before. A lock in an LDAP directory blocks every login.
func (e *executor) isLockedOut(user identity.Identity) bool {
	if account.IsBlocked(user, e.env.Now) {
		return true
	}
	if !user.Locked(e.env.Now) {
		return false
	}
	used := e.state.evidenceFor(user.Name).Methods
	exempt := used.Has(account.Passkey) || used.Has(account.Password) && slices.Contains(user.KnownAddresses, identity.RateLimitKey(e.request.ClientIP))
	return !exempt
}
