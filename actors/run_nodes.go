package actors

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/effect"
	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// runNodes runs the login's nodes and their side effects until the next prompt, a suspension or the
// end. If the login succeeds, it also creates the session.
func (j *Journey) runNodes(ctx context.Context) (err error) {
	j.env.RunEffect = j.newEffectFunc(ctx)
	defer j.releasePermit(false)
	switch {
	case j.next != nil: // the start needed no side effects, so its result is already computed
	case j.start != nil:
		j.state, j.next, err = j.catalogPlan.Start(j.env, j.start.Request.NoSession, j.start.Request.Transaction)
		j.state.Attribution = j.start.state.Attribution
	default:
		j.previousFrames, j.replayedVisits = j.state.Frames, len(j.state.Visits())
		answers := journey.Input{Answers: j.answer.Request.Answers, Resumed: j.suspended != nil}
		j.state, j.next, err = journey.Advance(j.plan, j.state, answers, j.env)
	}
	if err != nil {
		return err
	}
	j.plan = j.plan.ForState(j.state)
	switch step := j.next.(type) {
	case journey.Ask:
		j.ask = &step
	case journey.Suspended:
		j.setSuspendedPrompt(step)
	case journey.Done:
		j.done = &step
		return j.createSession(ctx)
	}
	return nil
}

// newEffectFunc returns the function through which the nodes of this step perform side effects.
// Each effect gets an idempotency key from the login ID, the step, the answers and its position in
// the step.
func (j *Journey) newEffectFunc(ctx context.Context) journey.EffectFunc {
	once := effect.Invocation{Journey: j.id, Step: j.step, Digest: j.digest, Expires: j.ref.Expires, Passwords: j.settings.Passwords, Lockout: j.settings.Lockout}
	once.Settings = j.settings
	once.DeferRelease = func(r identity.Release) { j.pendingRelease = &r }
	if j.callerSession != nil {
		once.Session = j.callerSession.IssueID()
	}
	return func(state *journey.State, effectReq any) (any, time.Time, error) {
		if !j.mayApproveTransaction(state.Transaction, effectReq) {
			return nil, time.Time{}, journey.ErrOtherUser
		}
		if err := checkMayBlock(ctx); err != nil {
			return nil, time.Time{}, err
		}
		if _, isLookup := effectReq.(node.Lookup); !isLookup { // other effects may be slow, so do not hold the lockout permit during them
			j.releasePermit(false)
		}
		once.Request, once.User, once.VerifiedEmail = j.env.Request, state.User(), state.Login.VerifiedEmail
		once.Authenticated = state.IsAuthenticated(j.env)
		once.Authorize = func(user identity.Identity, changes account.Changes) error {
			return state.AuthorizeChange(j.plan.ForState(*state), j.env, user, changes)
		}
		result, err := j.journeys.effects.Run(ctx, once, j.plan.Realm, effectReq)
		once.Index++
		j.env.Now = j.journeys.config.Now()
		return result, j.env.Now, err
	}
}

// releasePermit gives back the password attempt that was reserved against the lockout limit, after
// the password proved correct. It does nothing if no such release is pending. stored is true if the
// release was already written together with the session.
func (j *Journey) releasePermit(stored bool) {
	if j.pendingRelease != nil {
		j.pendingRelease.Done(stored)
		j.pendingRelease = nil
	}
}

// createSession creates the session of a successful login. If the request carries a valid session,
// this is a session upgrade as in PingAM: the user must be the same, and the new session replaces
// the old one. If a quota or the cookie size limit prevents the session, j.done becomes a failure.
func (j *Journey) createSession(ctx context.Context) error {
	done, caller := j.done, j.callerSession
	if !done.Success {
		return nil
	}
	if principal := &done.Session.Principal; principal.UniversalID == "" {
		principal.UniversalID = principal.Realm.UniversalID(principal.Username, j.journeys.config.Effects.Suffix)
	}
	if done.NoSession {
		return nil
	}
	if err := checkMayBlock(ctx); err != nil {
		return err
	}
	sess := done.Session
	sess.ID, sess.Journey = j.journeys.config.Keys.SessionID(j.id), j.id
	creation := session.CreateRequest{ClientSide: isClientSideSession(j.settings, sess), Quota: j.settings.Quota}
	if creation.ClientSide {
		sess.ID = j.journeys.config.Keys.SessionID(clientSideSessionSeed(j.id, sess.Principal))
	}
	if creation.Quota.Limit > 0 && done.Quota > 0 {
		creation.Quota.Limit = done.Quota
	}
	if done.Renamed {
		sess = sess.UpgradedFrom(*caller)
		delete(sess.Properties, session.PropertyOIDCSessionID) // the rename revoked the old session and its grants
	} else if caller != nil && caller.ID != sess.ID {
		if !realm.IsSameUser(caller.Principal.UniversalID, sess.Principal.UniversalID) {
			return journey.ErrOtherUser
		}
		sess = sess.UpgradedFrom(*caller)
		creation.Replaces, creation.KeepReplaced = caller, j.settings.KeepSessionOnUpgrade
	}
	if j.settings.UpgradeReference && sess.Properties[session.PropertyReference] == "" {
		sess = sess.WithProperties(map[string]string{session.PropertyReference: sess.Property(session.PropertyContextID)})
	}
	// Normally the stored session proves that the login succeeded, so the login's final record need
	// not reach a quorum. There are two exceptions. A client-side session is never stored. And a
	// session quota may deny one attempt of this step but allow its retry on another member.
	quotaMayDeny := creation.Quota.Limit > 0 && creation.Quota.Action == realm.DenyAccess
	j.needsCommit = creation.ClientSide || quotaMayDeny
	if !creation.ClientSide {
		if err := j.store.commitAnswers(ctx, j); err != nil {
			return err
		}
	}
	creation.Session, creation.Release = sess, j.pendingRelease
	created, err := j.journeys.config.Sessions.Create(session.WithClient(ctx, j.env.Request.ClientIP, j.env.Request.TransactionID()), creation)
	j.releasePermit(created.Released)
	var size *session.TokenSizeError
	switch {
	case errors.Is(err, session.ErrNotFound):
		return journey.ErrGone // an earlier attempt created this login's session, which has since ended
	case errors.Is(err, session.ErrQuotaExceeded):
		j.done = &journey.Done{Message: session.ErrQuotaExceeded.Error(), URL: done.FailureURL}
		j.deniedSession = sess.Handle()
		return nil
	case errors.As(err, &size):
		j.done = &journey.Done{Message: msgSessionTooLarge, Err: err, URL: done.FailureURL}
		return nil
	case err != nil:
		return err
	}
	if !samePrincipal(created.Session.Principal, sess.Principal) {
		return journey.ErrGone // an earlier attempt created this login's session for another user
	}
	if revoked, err := j.isAccountRevoked(ctx); err != nil || revoked {
		if revoked {
			_, err = j.journeys.config.Sessions.End(ctx, session.Cause{Reason: session.Destroyed}, created.Session)
		}
		return cmp.Or(err, journey.ErrGone)
	}
	done.Session, j.sessionToken = created.Session, created.Token
	if creation.ClientSide && !creation.KeepReplaced && creation.Replaces != nil && (!creation.Replaces.ClientSide || j.settings.ClientSide.DenylistEnabled) {
		j.replacedSession = creation.Replaces
	}
	return nil
}

// isClientSideSession reports whether the session should be stored in its token instead of on the
// server. Administrators always get server-side sessions.
func isClientSideSession(settings *realm.Settings, sess session.Session) bool {
	return settings.ClientSideSessions && !sess.Admin
}

// clientSideSessionSeed returns the hash of login ID and user from which a client-side session's ID
// is derived. A login whose record was lost can finish again for a different user, and revoking one
// of the two sessions must not revoke the other. Earlier releases compute the same value.
func clientSideSessionSeed(id journey.ID, principal session.Principal) [16]byte {
	sum := sha256.Sum256(append(id[:], strings.ToLower(realm.UnescapeUniversalID(principal.UniversalID))...))
	return [16]byte(sum[:16])
}

// samePrincipal reports whether a and b are the same user in the same realm. A login's session
// belongs to the first user who completes it, and must not be returned to a retry that
// authenticated another user.
func samePrincipal(a, b session.Principal) bool {
	return a.Realm == b.Realm && realm.IsSameUser(a.UniversalID, b.UniversalID)
}

// newFinalReply returns the part of a finished login's reply that is stored for retries.
func newFinalReply(j *Journey) *record.FinalReply {
	done := j.done
	reply := &record.FinalReply{
		Success: done.Success, NoSession: done.NoSession, Lockout: done.Lockout, Transaction: done.Transaction,
		URL: done.URL, Message: done.Message, Details: done.ResponseDetails(), Cookies: done.Because.AppendToCookies(done.Cookies), Token: j.sessionToken,
	}
	if reply.Replaced = j.deniedSession; j.replacedSession != nil {
		reply.Replaced = j.replacedSession.Handle()
	}
	return reply
}

// logResult counts a successful login and writes one log line for each finished login. The level is
// Warn if the login ended with an error, and Debug otherwise.
func (j *Journey) logResult() {
	if j.done.Success {
		j.journeys.counts.succeeded.Add(1)
	}
	level := slog.LevelDebug
	if j.done.Err != nil {
		level = slog.LevelWarn
	}
	if !j.journeys.logger.Enabled(context.Background(), level) {
		return
	}
	attrs := []any{
		"realm", j.plan.Realm, "tree", j.plan.Name, "journey", j.id, "success", j.done.Success,
		"duration", j.env.Now.Sub(j.state.Started).Round(time.Millisecond), "client", j.env.Request.ClientIP,
	}
	if j.ref.Store != realm.InMemory {
		attrs = append(attrs, "store", j.ref.Store)
	}
	if j.state.Resumed {
		attrs = append(attrs, "resumed", true)
	}
	if j.done.Success {
		attrs = append(attrs, "user", j.done.Session.Principal.UniversalID)
	}
	if j.done.Err != nil {
		attrs = append(attrs, "err", j.done.Err)
	}
	j.journeys.logger.Log(context.Background(), level, "journey ended", attrs...)
}

// mayApproveTransaction reports whether a node's side effect, effectReq, may run in a login that
// authorizes the transaction t. It returns false only for an approval of t that comes from a
// different session than the one in which the login started.
func (j *Journey) mayApproveTransaction(t *journey.Transaction, effectReq any) bool {
	settle, ok := effectReq.(node.SettleTransaction)
	if !ok || !settle.Approved || t == nil || !t.Known {
		return true
	}
	return j.callerSession != nil && j.callerSession.ID == t.Session
}
