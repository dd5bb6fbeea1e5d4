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

// AM's texts for a failed journey (am-contract section 1.7).
const (
	textFailure   = "Login failure"
	textLockedOut = "User Locked Out."
	textNoProfile = "User Requires Profile to Login"
	textWarning   = "Warning: You will be locked out after %d more failure(s)."
)

// Attributes of a user's profile that say where a journey ends.
const (
	attributeSuccessURL = "iplanet-am-user-success-url"
	attributeFailureURL = "iplanet-am-user-failure-url"
)

// Parameters of a request that say where the client wants to be led.
const (
	gotoSuccess = "goto"
	gotoFailure = "gotoOnFail"
)

// close runs the end of a journey (am-contract section 7.3).
func (r *run) close(success bool) Done {
	r.s.Traced, r.ended = true, true
	if success {
		r.context.PresumeUser()
		r.lentBySession()
		return r.succeed()
	}
	return r.fail()
}

// succeed lets the user in, who must have a profile and an account in good standing, and
// forgets past failures.
func (r *run) succeed() Done {
	name := r.s.User()
	if name == "" {
		return r.refused(errors.New("the journey reached Success without identifying a user"))
	}
	who := r.profile(name)
	switch {
	case !who.OK && r.env.Settings.ProfileRequired:
		return Done{Message: textNoProfile, URL: r.failureURL()}
	case r.s.lost(name, who):
		return r.refused(errReplaced)
	case !who.OK:
		return r.approveWithoutProfile(name)
	case r.s.revoked(r.env.Journey, who.Identity):
		return r.refused(errRevoked)
	case r.lockedOut(who.Identity):
		r.reason = refusing(who.Identity)
		return Done{Message: textLockedOut, Lockout: true}
	}
	if gap := r.loginGap(who.Identity); gap != account.Satisfied {
		r.halt = &WeakLoginError{Account: who.Identity, Gap: gap}
		return Done{}
	}
	r.user = who.Identity
	r.s.Ending.UniversalID = who.UniversalID
	for _, change := range r.toClear(r.user) {
		node.Do(&r.context, node.Update{User: r.user.Name, Change: change})
	}
	if r.mayCreateSession(r.user.Name) {
		for _, p := range r.s.Ending.Persist {
			if err := r.persist(p); err != nil {
				return r.refused(err)
			}
		}
	}
	return r.approve(r.user.Name, who.UniversalID)
}

// approveWithoutProfile lets in a user who has no account, and so cannot have a second factor.
func (r *run) approveWithoutProfile(name string) Done {
	if r.loginGap(identity.Identity{Realm: r.plan.Realm, Name: name}) != account.Satisfied {
		return r.refused(node.Refusal{Reason: node.MFARequired, Text: "MFA is required, and the user has no profile"})
	}
	return r.approve(name, "")
}

// profile is the user as stored. One whom this very request has seen is not looked up again.
func (r *run) profile(name string) node.Found {
	if r.known != nil && identity.SameName(r.known.Identity.Name, name) {
		return *r.known
	}
	return node.Do(&r.context, node.Lookup{User: name})
}

// toClear lists the counters that this success resets.
func (r *run) toClear(who identity.Identity) []identity.Change {
	var changes []identity.Change
	// Failures are those of the password, or of a check by the journey's own nodes or scripts.
	used := r.s.loginOf(who.Name).Methods
	ownCheck := used.IsZero() && r.s.Ending.Properties[session.PropertyAuthTime] == ""
	if who.Failures != (identity.Failures{}) && (used.Has(account.Password) && !used.Has(account.RememberMe) || ownCheck) {
		changes = append(changes, identity.ClearFailures{})
	}
	for _, id := range r.s.Ending.ClearRetries {
		if who.Retries[id] > 0 {
			changes = append(changes, identity.SetRetries{Node: id})
		}
	}
	return changes
}

// persist makes a persistent cookie for the user, who must have a profile: the
// next journey looks for it.
func (r *run) persist(p node.Persist) error {
	var effect node.SealCookie
	if _, err := io.ReadFull(r.env.Rand, effect.ID[:]); err != nil {
		return fmt.Errorf("generate a persistent cookie ID: %w", err)
	}
	cookie, kept := p.At(r.env.Now, r.user.Name, r.plan.Realm, r.request.ClientIP)
	cookie.Account, cookie.Seen = r.user.AccountID(), r.user.Revocation().Logins
	cookie.Methods = r.s.proof(r.env, r.user.Name).Methods.WithoutTimes()
	if r.env.MixedCluster { // the methods of earlier steps were not stored
		cookie.Methods = cookie.Methods.With(account.Unrecorded, time.Time{})
	}
	effect.Cookie = cookie
	text := node.Do(&r.context, effect)
	r.s.Ending.SetCookie(node.Cookie{Name: p.Name, Value: string(text), MaxAge: kept, Secure: p.Secure, HTTPOnly: p.HTTPOnly})
	return nil
}

// approve has the transaction told, if it is one that the journey is about: the
// first of several journeys for it decides.
func (r *run) approve(user, universalID string) Done {
	if t := r.s.Transaction; t != nil {
		if t.User != "" && !identity.SameName(user, t.User) {
			return r.refused(errors.New("the transaction is for another user"))
		}
		r.settled = true
		if !node.Do(&r.context, node.Settle{Transaction: t.Key, Approved: true, By: r.user, Properties: r.s.Ending.Properties}) {
			return r.refused(errors.New("the transaction has already ended"))
		}
	}
	return r.welcome(user, universalID)
}

// deny has the transaction told, if it is one that the journey is about, before
// the client is told that the journey failed, whatever it failed by. One that would
// not be approved was over before.
func (r *run) deny() {
	if t := r.s.Transaction; t != nil && !r.settled {
		node.Do(&r.context, node.Settle{Transaction: t.Key})
	}
}

func (r *run) welcome(user, universalID string) Done {
	who := r.user
	policy := session.Policy{
		MaxSession:    cmp.Or(userMinutes(who, userMaxSession), r.s.Ending.MaxSession, r.plan.maxSession, r.env.Settings.MaxSession),
		MaxIdle:       cmp.Or(userMinutes(who, userMaxIdle), r.s.Ending.MaxIdle, r.plan.maxIdle, r.env.Settings.MaxIdle),
		TouchInterval: r.env.Settings.TouchInterval,
	}
	x := session.New(policy, session.Principal{
		Realm:       r.plan.Realm,
		Username:    user,
		UniversalID: universalID,
	}, r.env.Now)
	x.AuthLevel = int(r.s.Values.Number(node.KeyAuthLevel))
	if !r.s.Login.StepUpOnly {
		x.Trees = []string{r.plan.Name}
	}
	x.Admin = who.Admin
	x.Properties = properties(who, r.env.Settings, r.s.Ending.Properties)
	x.Properties[session.PropertyContextID] = r.env.Journey.Tracking()
	if who.InDirectory && who.AccountID() != "" {
		x.Properties[session.PropertyAccount] = who.AccountID()
	}
	delete(x.Properties, session.PropertyMethods)
	if methods := r.s.proof(r.env, user).Methods; !methods.IsZero() {
		x.Properties[session.PropertyMethods] = methods.String()
	}
	if r.request.ClientIP != "" {
		x.Properties[session.PropertyHost] = r.request.ClientIP
	}
	if device := session.DescribeDevice(strings.Join(r.request.Headers["User-Agent"], " ")); device != "" {
		x.Properties[session.PropertyDevice] = device
	}
	if types := r.s.Ending.NodeTypes; len(types) > 0 {
		x.Properties[session.PropertyNodeType] = strings.Join(types, "|") + "|"
	}
	return Done{
		Success:         true,
		URL:             r.successURL(),
		FailureURL:      r.failureURL(),
		Session:         x,
		NoSession:       !r.mayCreateSession(user),
		Quota:           int(userNumber(who, userQuota)),
		Details:         r.s.Ending.SuccessDetails,
		PropertyDetails: r.s.Ending.SuccessProperties,
		Cookies:         r.s.Ending.Cookies,
		Transaction:     r.s.Transaction != nil,
	}
}

// fail ends the journey at the Failure node. As in AM, that counts as a failed login, unless a wrong
// guess was counted when it was checked, or the password was correct and has to be changed.
func (r *run) fail() Done {
	lockout := r.env.Settings.Lockout
	user := r.s.User()
	switch {
	case !lockout.Enabled || user == "" || r.reason == node.PasswordExpired:
		return r.refused(nil)
	case r.guessed != nil:
		r.user = *r.guessed
	case r.s.Login.Counted:
		return r.refused(nil)
	default:
		counted := node.Do(&r.context, node.Update{User: user, Change: identity.CountFailure{At: r.env.Now, Policy: lockout}})
		if !counted.OK {
			return r.refused(nil)
		}
		r.user = counted.Identity
	}
	if r.user.Locked(r.env.Now) {
		r.reason = refusing(r.user)
		return Done{Message: textLockedOut, Lockout: true}
	}
	if n := r.user.Failures.Count; lockout.WarnAfter > 0 && n >= lockout.WarnAfter {
		return Done{Message: fmt.Sprintf(textWarning, lockout.Failures-n), Lockout: true}
	}
	return r.refused(nil)
}

// refused is a failed journey with the message that a node left, or AM's own.
// err, when not nil, is for the operator.
func (r *run) refused(err error) Done {
	message := cmp.Or(r.s.Ending.FailureMessage, textFailure)
	return Done{Message: message, URL: r.failureURL(), Details: r.s.Ending.FailureDetails, Err: err}
}

// failed is a journey that an error ended. The client is told what the node
// says in an ErrorMessage, else what Set Error Details left, else nothing.
func (r *run) failed(err error) Done {
	message := cmp.Or(r.s.Ending.ErrorMessage, textFailure)
	if told, ok := errors.AsType[*node.ErrorMessage](err); ok {
		message = told.Text
	}
	return Done{Message: message, URL: r.failureURL(), Details: r.s.Ending.ErrorDetails, Err: err}
}

// successURL takes the highest of goto, the Success URL node, the user's
// profile, the realm (am-contract section 5.6). A goto parameter has been
// validated before it came here.
func (r *run) successURL() string {
	return cmp.Or(
		one(r.request.Parameters, gotoSuccess),
		r.s.Values.Text(node.KeySuccessURL),
		one(r.user.Attributes, attributeSuccessURL),
		r.env.Settings.SuccessURL,
		r.env.Settings.Deployment.ConsolePath,
	)
}

// failureURL does so for a failed journey. Nobody looks a user up to tell where
// it may go: its profile counts if the journey has just seen it.
func (r *run) failureURL() string {
	user := r.user
	if user.Name == "" && r.known != nil && identity.SameName(r.known.Identity.Name, r.s.User()) {
		user = r.known.Identity
	}
	return cmp.Or(
		one(r.request.Parameters, gotoFailure),
		r.s.Values.Text(node.KeyFailureURL),
		one(user.Attributes, attributeFailureURL),
		r.env.Settings.FailureURL,
	)
}

func one(all map[string][]string, name string) string {
	if values := all[name]; len(values) > 0 {
		return values[0]
	}
	return ""
}
