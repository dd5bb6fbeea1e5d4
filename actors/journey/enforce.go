package journey

import (
	"errors"
	"maps"
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// This file enforces the account security model, whatever the journey's nodes do. There are two
// checkpoints: each change of an account (AuthorizeChange), and the Success node (loginGap). A login
// that has shown too little at either one runs a step-up tree, and then returns to the same node.

// ParameterRequireMFA is a request parameter that raises the requirement for one login. It never
// lowers it.
const ParameterRequireMFA = "requireMfa"

// Values of ParameterRequireMFA.
const (
	RequireMFA      = "true"     // two factors; a user without a second factor must enroll one
	RequireEnrolled = "enrolled" // a second factor, if the user has one
)

// parameterStepUp makes a request with a session skip the journey's nodes, and ask only for what the
// session lacks.
const parameterStepUp = "sojournStepUp"

// WithStepUp returns the parameters of a first request, marked as a step-up or not. Only the server
// decides that, so a client's own mark is removed.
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

// WeakLoginError reports that a login must close a gap before it changes an account.
type WeakLoginError struct {
	Account identity.Identity
	Gap     account.Gap
}

func (*WeakLoginError) Error() string {
	return "this change requires a recent login with the account's strongest authenticator"
}

// AuthorizeChange decides whether the journey may change an account. A World calls it for each change,
// and returns its error unchanged: a node.Refusal or a *WeakLoginError.
func (s *State) AuthorizeChange(p *Plan, env Env, who identity.Identity, changes account.Changes) error {
	if !s.Account.Is(who) || s.revoked(env.Journey, who) {
		return errRevoked
	}
	if !changes.NeedStrongestLogin() {
		return nil
	}
	// AM's trees for a password reset may unlock the account after they have stored the password.
	if who.Disabled(env.Settings.Lockout) && !p.unlocks {
		return node.Refusal{Reason: node.AccountInactive, Text: "the account is disabled"}
	}
	if env.MixedCluster || !env.Settings.Account.StrongestLogin {
		return nil
	}
	gap := account.Check(who, s.proof(env, who.Name), account.ChangeRequirement(env.Settings, env.Now))
	if gap == account.Satisfied && changes.Password && p.managesAccount {
		// The policy is met first. A new password ends a client-side session, so no step can follow it.
		gap = account.Check(who, s.proof(env, who.Name), account.Requirement{MFA: account.PolicyRequiresMFA(env.Settings, who)})
	}
	// After the second factor, a reset does not ask for the forgotten password. The journey's own check,
	// such as a script's, is its first factor.
	if gap == account.Satisfied || gap == account.NeedsPassword && changes.Password && account.HasSecondFactor(who) {
		return nil
	}
	return &WeakLoginError{Account: who, Gap: gap}
}

// IsRefusal reports whether an error is one of AuthorizeChange.
func IsRefusal(err error) bool {
	_, refused := errors.AsType[node.Refusal](err)
	_, weak := errors.AsType[*WeakLoginError](err)
	return refused || weak
}

// loginGap returns what the user must still do before the journey may succeed.
func (r *run) loginGap(who identity.Identity) account.Gap {
	settings, asked := r.env.Settings, r.s.Request.Parameters[ParameterRequireMFA]
	mfa := slices.Contains(asked, RequireMFA) || account.PolicyRequiresMFA(settings, who)
	enrolled := mfa || slices.Contains(asked, RequireEnrolled) || settings.MFA.Mode == realm.MFAEnrolled ||
		settings.MFA.Mode == realm.MFABuiltIn && r.plan.builtIn
	if !enrolled || !mfa && (r.env.MixedCluster || !account.HasSecondFactor(who)) {
		return account.Satisfied
	}
	proof := r.s.proof(r.env, who.Name)
	if !r.plan.managesAccount {
		// A journey that authenticates the user again may not borrow the second factor of a session.
		own := proof
		if methods := r.s.loginOf(who.Name).Methods; !methods.IsZero() {
			own.Methods = methods
		}
		if gap := account.Check(who, own, account.Requirement{Enrolled: true}); gap != account.Satisfied {
			return gap
		}
	}
	return account.Check(who, proof, account.Requirement{MFA: mfa})
}

// enterStepUp starts the step-up tree for a gap. When that tree succeeds, the journey runs the node
// that it is at again, from its first call.
func (r *run) enterStepUp(who identity.Identity, gap account.Gap) error {
	name, available := r.plan.stepUpTrees[gap]
	switch {
	case r.env.MixedCluster:
		return node.Refusal{Reason: node.MFARequired, Text: "MFA is required, and the server cannot ask for it until all members run release 0.4.0"}
	case gap == account.NeedsPassword && !who.HasPassword():
		return node.Refusal{Reason: node.LoginRequired, Text: "a new login is required, and the user has no password to confirm"}
	case !available || len(r.s.Frames) >= maxFrames:
		return node.Refusal{Reason: node.MFARequired, Text: "a stronger login is required, but cannot be requested at this point"}
	}
	if !identity.SameName(r.s.Ending.User, who.Name) {
		r.s.Ending.User, r.s.Ending.UniversalID = who.Name, ""
	}
	r.answers, r.resumed, r.ended, r.s.Paged, r.s.Traced = nil, false, false, nil, true
	r.reason, r.found = "", node.Refusal{}
	r.callers, r.s.Values.Transient = append(r.callers, r.s.Values.Transient), nil
	r.s.Frames = append(r.s.Frames, Frame{Tree: name, Node: r.plan.stepUps[name].entry})
	return nil
}

// leaveStepUp returns from a step-up tree. Its failure is that of the whole journey, so that no outcome
// leads around it.
func (r *run) leaveStepUp(success bool) {
	r.s.Values.Transient = r.popCallers(len(r.s.Frames) - 2)
	if r.s.Frames = r.s.Frames[:len(r.s.Frames)-1]; !success {
		r.s.Frames, r.s.Login.Counted = r.s.Frames[:1], true // a second factor's failure is not the password's
		r.s.top().Node = tree.Failure
	}
}

// checkSession refuses a step of an account journey or a step-up whose request has no session. The
// exception is a journey that continues from an emailed link, which may be opened in another browser.
func (r *run) checkSession() error {
	switch {
	case r.request.Session != nil || r.s.Resumed:
	case r.plan.managesAccount:
		return node.Refusal{Reason: node.LoginRequired, Text: "the journey manages an account, and the request has no session"}
	case r.s.Login.StepUpOnly:
		return node.Refusal{Reason: node.LoginRequired, Text: "the login adds a factor to a session, and the request has no session"}
	}
	return nil
}

// mayCreateSession reports whether the journey's success may sign the user in.
func (r *run) mayCreateSession(user string) bool {
	if r.s.Login.StepUpOnly && r.s.Login.Methods.IsZero() { // a new session would only extend the old one's life
		return false
	}
	allowed := r.env.Settings.LoginJourneys
	isLogin := !r.plan.managesAccount && (len(allowed) == 0 || slices.Contains(allowed, r.plan.Name))
	return !r.s.NoSession && !r.plan.NoSession && (isLogin || hasSession(&r.request, user))
}

// checkResumed ends a journey as soon as its emailed link is opened, if the link was revoked.
func (r *run) checkResumed() {
	if r.s.Account == nil {
		return
	}
	reason := r.reason
	if found := node.Do(&r.context, node.Lookup{User: r.s.Account.Name}); found.OK && r.s.revoked(r.env.Journey, found.Identity) {
		r.halt = errRevoked
	}
	r.reason, r.found = reason, node.Refusal{}
}

// forgetProofOfOtherSession drops what an account journey has verified, if its emailed link is opened
// outside the session that began it. Whoever has the link must not inherit the user's second factor.
func (r *run) forgetProofOfOtherSession() {
	if began := r.s.Login.Session; began == "" || began == r.request.Session[session.PropertyContextID] {
		return
	}
	r.s.Login.Methods = account.Methods{}
	r.s.Ending.SetProperty(session.PropertyAuthTime, sessionProvedAt(r.request.Session))
}

// lockedOut reports whether a lock refuses this login. A temporary lock stops password guessing, so it
// spares a passkey, and a correct password from an address where the user has logged in before.
func (r *run) lockedOut(who identity.Identity) bool {
	if !who.Locked(r.env.Now) {
		return false
	}
	used := r.s.loginOf(who.Name).Methods
	spared := used.Has(account.Passkey) || used.Has(account.Password) && slices.Contains(who.KnownAddresses, identity.RateLimitKey(r.request.ClientIP))
	return who.Status == identity.Inactive || !spared
}
