package journey

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/users/identity"
)

// PingAM's messages for a failed login.
const (
	messageFailure        = "Login failure"
	messageLockedOut      = "User Locked Out."
	messageNoProfile      = "User Requires Profile to Login"
	messageLockoutWarning = "Warning: You will be locked out after %d more failure(s)."
)

// The user attributes that hold the redirect URLs after a successful and a failed login.
const (
	attributeSuccessURL = "iplanet-am-user-success-url"
	attributeFailureURL = "iplanet-am-user-failure-url"
)

// The query parameters that hold the redirect URLs after a successful and a failed login.
const (
	parameterGoto       = "goto"
	parameterGotoOnFail = "gotoOnFail"
)

// completeLogin ends a login that has reached the Success or Failure node of its main tree.
func (e *executor) completeLogin(success bool) Done {
	e.state.MustStore, e.treeEnded = true, true
	e.countProvisional()
	if success {
		e.context.DefaultToSessionUser()
		return e.completeSuccess()
	}
	return e.completeFailure()
}

// completeSuccess handles the Success node. It checks that the user has a profile if one is
// required, that the account is not locked, replaced or revoked, and that the MFA policy is met. It
// then resets the failure counters and issues remember-me cookies.
func (e *executor) completeSuccess() Done {
	name := e.state.User()
	if name == "" {
		return e.failureResult(errors.New("the journey reached Success without identifying a user"))
	}
	if generation := e.state.Ending.Properties[session.PropertyAgentGeneration]; generation != "" {
		return e.completeAgentLogin(name, generation)
	}
	profile := e.lookupProfile(name)
	switch {
	case !profile.OK && e.env.Settings.ProfileRequired:
		return Done{Message: messageNoProfile, URL: e.failureURL()}
	case e.state.isAccountGone(name, profile):
		return e.failureResult(errAccountReplaced)
	case e.reliesOnForeignProof(name, profile):
		return e.failureResult(errForeignProof)
	case !profile.OK:
		return e.approveWithoutProfile(name)
	case e.state.isRevoked(e.env.JourneyID, profile.Identity):
		return e.failureResult(errRevoked)
	case profile.Identity.Directory.AwaitsNewPassword() && !profile.Identity.Locked(e.env.Now):
		return e.failureResult(errAwaitsNewPassword)
	case e.checkEmailSignIn(profile.Identity) != nil:
		return e.failureResult(e.checkEmailSignIn(profile.Identity))
	case e.isLockedOut(profile.Identity):
		e.reason = lockReason(profile.Identity)
		return Done{Message: messageLockedOut, Lockout: true}
	case e.state.reliesOnRevokedSession(e.env, profile.Identity):
		return e.failureResult(errRevoked)
	}
	if profile = e.syncProviderGroups(profile); !profile.OK {
		return e.failureResult(errAccountReplaced)
	}
	if gap := e.missingFactor(profile.Identity); gap != account.Satisfied {
		e.interrupt = &WeakLoginError{Account: profile.Identity, Gap: gap}
		return Done{}
	}
	if err := e.state.checkUnverifiedEmail(e.plan, e.env, profile.Identity); err != nil {
		return e.failureResult(err)
	}
	if profile = e.syncProviderProfile(profile); !profile.OK {
		return e.failureResult(errAccountReplaced)
	}
	e.user = profile.Identity
	e.state.Ending.UniversalID = profile.UniversalID
	for _, change := range e.counterResets(e.user) {
		node.Do(&e.context, node.Update{User: e.user.Name, Change: change})
	}
	if e.mayCreateSession(e.user.Name) {
		for _, p := range e.state.Ending.Persist {
			if err := e.issuePersistentCookie(p); err != nil {
				return e.failureResult(err)
			}
		}
	}
	return e.approveAndSucceed(e.user.Name, profile.UniversalID)
}

// completeAgentLogin completes the login of an agent's profile, which has no account and can approve nothing.
func (e *executor) completeAgentLogin(name, generation string) Done {
	if !e.env.Settings.Agents.Admits(name, generation) || e.state.Transaction != nil {
		return e.failureResult(node.Refusal{Reason: node.Denied, Text: "the journey has verified an agent's profile, which has changed since or cannot act as a user"})
	}
	return e.successResult(name, e.state.Ending.UniversalID)
}

// approveWithoutProfile completes the login of a user who has no account. The login fails if MFA is
// required, because such a user cannot have a second factor.
func (e *executor) approveWithoutProfile(name string) Done {
	if e.missingFactor(identity.Identity{Realm: e.plan.Realm, Name: name}) != account.Satisfied {
		return e.failureResult(node.Refusal{Reason: node.MFARequired, Text: "MFA is required, and the user has no profile"})
	}
	return e.approveAndSucceed(name, "")
}

// lookupProfile returns the named user's account. It skips the lookup if an earlier operation in
// this request, such as a password check, has just returned that account.
func (e *executor) lookupProfile(name string) node.UserResult {
	if e.lastAccount != nil && identity.SameName(e.lastAccount.Identity.Name, name) {
		return *e.lastAccount
	}
	return node.Do(&e.context, node.Lookup{User: name})
}

// counterResets returns the account changes that reset the user's failure and retry counters after
// a successful login.
func (e *executor) counterResets(user identity.Identity) []identity.Change {
	var changes []identity.Change
	// A successful login resets the account's count of wrong passwords only if it verified the
	// password, or used no known method at all, as when a script did the check. A login that relies
	// on a remember-me cookie or an existing session leaves the count unchanged.
	used := e.state.evidenceFor(user.Name).Methods
	ownCheck := (used.IsZero() || used.Has(account.External)) && e.inheritedAuthTime(user.Name) == ""
	if user.Failures != (identity.Failures{}) && (used.Has(account.Password) && !used.Has(account.RememberMe) || ownCheck) {
		changes = append(changes, identity.ClearFailures{})
	}
	for _, id := range e.state.Ending.ClearRetries {
		if user.Retries[id] > 0 {
			changes = append(changes, identity.SetRetries{Node: id})
		}
	}
	return changes
}

// issuePersistentCookie creates a remember-me cookie and adds it to the response. The user must
// have a profile, because a login with the cookie looks it up.
func (e *executor) issuePersistentCookie(spec node.PersistentCookieSpec) error {
	methods := e.state.combinedMethods(e.env, e.user.Name)
	if methods.HasLostAllProof(e.user, time.Time{}) {
		return nil // without methods, the cookie would pass for that of a script's login
	}
	var effect node.SealCookie
	if _, err := io.ReadFull(e.env.Rand, effect.ID[:]); err != nil {
		return fmt.Errorf("generate a persistent cookie ID: %w", err)
	}
	cookie, maxAge := spec.NewCookie(e.env.Now, e.user.Name, e.plan.Realm, e.request.ClientIP)
	cookie.Account, cookie.Seen = e.user.AccountID(), e.user.Revocation().Logins
	cookie.Methods = methods.WithoutRemoved(e.user, time.Time{}).WithoutTimes()
	effect.Cookie = cookie
	value := node.Do(&e.context, effect)
	e.state.Ending.SetCookie(node.Cookie{Name: spec.Name, Value: string(value), MaxAge: maxAge, Secure: spec.Secure, HTTPOnly: spec.HTTPOnly})
	return nil
}

// approveAndSucceed approves the login's transaction, if it has one, and returns the successful
// result. The login fails if the transaction is for another user or has already ended, for example
// through another login.
func (e *executor) approveAndSucceed(username, universalID string) Done {
	if tx := e.state.Transaction; tx != nil {
		if tx.User != "" && !identity.SameName(username, tx.User) {
			return e.failureResult(errors.New("the transaction is for another user"))
		}
		e.transactionSettled = true
		if !node.Do(&e.context, node.SettleTransaction{Transaction: tx.Key, Approved: true, By: e.user, Properties: e.state.Ending.Properties}) {
			return e.failureResult(errors.New("the transaction has already ended"))
		}
	}
	return e.successResult(username, universalID)
}

// denyTransaction denies the transaction of a failed login, if it has one, before the client learns
// of the failure. It does nothing after a failed approval, since the transaction has then already
// ended.
func (e *executor) denyTransaction() {
	if tx := e.state.Transaction; tx != nil && !e.transactionSettled {
		node.Do(&e.context, node.SettleTransaction{Transaction: tx.Key})
	}
}

// successResult builds the result of a successful login: the session to create, the redirect URL,
// cookies and response details.
func (e *executor) successResult(username, universalID string) Done {
	user := e.user
	policy := session.Policy{
		MaxSession:    cmp.Or(minutesAttribute(user, attributeMaxSession), e.state.Ending.MaxSession, e.plan.maxSession, e.env.Settings.MaxSession),
		MaxIdle:       cmp.Or(minutesAttribute(user, attributeMaxIdle), e.state.Ending.MaxIdle, e.plan.maxIdle, e.env.Settings.MaxIdle),
		TouchInterval: e.env.Settings.TouchInterval,
	}
	sess := session.New(policy, session.Principal{
		Realm:       e.plan.Realm,
		Username:    username,
		UniversalID: universalID,
	}, e.env.Now)
	sess.AuthLevel = int(e.state.Values.GetNumber(node.KeyAuthLevel))
	if !e.state.Login.StepUpOnly {
		sess.Trees = []string{e.plan.Name}
	}
	sess.Admin = user.Admin
	sess.Properties = sessionProperties(user, e.env.Settings, e.state.Ending.Properties)
	sess.Properties[session.PropertyContextID] = e.env.JourneyID.AuditID()
	account.BindSession(user, sess.Properties)
	if agentType := user.AgentType(); agentType != "" {
		sess.Properties[session.PropertyAgent] = agentType
	}
	delete(sess.Properties, session.PropertyAuthTime)
	if at := e.inheritedAuthTime(username); at != "" {
		sess.Properties[session.PropertyAuthTime] = at
	}
	delete(sess.Properties, session.PropertyMethods)
	if methods := e.state.combinedMethods(e.env, username); !methods.IsZero() {
		sess.Properties[session.PropertyMethods] = methods.String()
	}
	if e.request.ClientIP != "" {
		sess.Properties[session.PropertyHost] = e.request.ClientIP
	}
	if device := session.DescribeDevice(strings.Join(e.request.Headers["User-Agent"], " ")); device != "" {
		sess.Properties[session.PropertyDevice] = device
	}
	if types := e.state.Ending.NodeTypes; len(types) > 0 {
		sess.Properties[session.PropertyNodeType] = strings.Join(types, "|") + "|"
	}
	if e.state.NoSession && e.mayLogIn(username) {
		sess.Properties[session.PropertyRevocationSeen] = user.Revocation().Logins.Format(time.RFC3339Nano)
	}
	return Done{
		Success:         true,
		URL:             e.successURL(),
		FailureURL:      e.failureURL(),
		Session:         sess,
		NoSession:       !e.mayCreateSession(username),
		Renamed:         e.renamedSession,
		Quota:           int(positiveIntAttribute(user, attributeSessionQuota)),
		Details:         e.state.Ending.SuccessDetails,
		PropertyDetails: e.state.Ending.SuccessProperties,
		Cookies:         e.state.Ending.Cookies,
		Transaction:     e.state.Transaction != nil,
	}
}

// completeFailure handles the Failure node. As in PingAM, reaching it counts toward account
// lockout, unless a wrong guess was already counted or the password was correct but has expired.
func (e *executor) completeFailure() Done {
	lockout := e.env.Settings.Lockout
	user := e.state.User()
	switch {
	case !lockout.Enabled || user == "" || e.reason == node.PasswordExpired:
		return e.failureResult(nil)
	case e.wrongPasswordUser != nil:
		e.user = *e.wrongPasswordUser
	case e.state.Login.Counted:
		return e.failureResult(nil)
	default:
		counted := node.Do(&e.context, node.Update{User: user, Change: identity.CountFailure{At: e.env.Now, Policy: lockout}})
		if !counted.OK {
			return e.failureResult(nil)
		}
		e.user = counted.Identity
	}
	if e.user.Locked(e.env.Now) {
		e.reason = lockReason(e.user)
		return Done{Message: messageLockedOut, Lockout: true}
	}
	if n := e.user.Failures.Count; lockout.WarnAfter > 0 && n >= lockout.WarnAfter {
		return Done{Message: fmt.Sprintf(messageLockoutWarning, lockout.Failures-n), Lockout: true}
	}
	return e.failureResult(nil)
}

// failureResult returns the result of a failed login, with the failure message that a node set or
// else PingAM's default. err may be nil, and is reported only to the operator.
func (e *executor) failureResult(err error) Done {
	message := cmp.Or(e.state.Ending.FailureMessage, messageFailure)
	return Done{Message: message, URL: e.failureURL(), Details: e.state.Ending.FailureDetails, Err: err}
}

// errorResult returns the result of a login that err ended. The client gets the text of a
// *node.ErrorMessage, else the message from a Set Error Details node, else the generic "Login
// failure".
func (e *executor) errorResult(err error) Done {
	message := cmp.Or(e.state.Ending.ErrorMessage, messageFailure)
	if errMessage, ok := errors.AsType[*node.ErrorMessage](err); ok {
		message = errMessage.Text
	}
	return Done{Message: message, URL: e.failureURL(), Details: e.state.Ending.ErrorDetails, Err: err}
}

// successURL returns the redirect URL after a successful login. As in PingAM, the order of
// precedence is the goto parameter, the Success URL node, the user's profile and the realm. The
// goto parameter has already been validated.
func (e *executor) successURL() string {
	return cmp.Or(
		firstValue(e.request.Parameters, parameterGoto),
		e.state.Values.GetString(node.KeySuccessURL),
		firstValue(e.user.Attributes, attributeSuccessURL),
		e.env.Settings.SuccessURL,
		e.env.Settings.Deployment.ConsolePath,
	)
}

// failureURL returns the redirect URL after a failed login. The order of precedence is the
// gotoOnFail parameter, the Failure URL node, the user's profile and the realm. The profile is used
// only if this request has already loaded it.
func (e *executor) failureURL() string {
	user := e.user
	if user.Name == "" && e.lastAccount != nil && identity.SameName(e.lastAccount.Identity.Name, e.state.User()) {
		user = e.lastAccount.Identity
	}
	return cmp.Or(
		firstValue(e.request.Parameters, parameterGotoOnFail),
		e.state.Values.GetString(node.KeyFailureURL),
		firstValue(user.Attributes, attributeFailureURL),
		e.env.Settings.FailureURL,
	)
}

// firstValue returns the first value for name, or "" if there is none.
func firstValue(multimap map[string][]string, name string) string {
	if values := multimap[name]; len(values) > 0 {
		return values[0]
	}
	return ""
}
