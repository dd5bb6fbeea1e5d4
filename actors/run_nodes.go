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

// drive takes the journey's step, and creates the session of a journey that succeeded.
func (j *Journey) drive(ctx context.Context) (err error) {
	j.env.RunEffect = j.world(ctx)
	defer j.returnPermit(false)
	switch {
	case j.next != nil: // a start that needed nobody
	case j.start != nil:
		j.state, j.next, err = j.opens.Start(j.env, j.start.Request.NoSession, j.start.Request.Transaction)
	default:
		answers := journey.Input{Answers: j.answer.Request.Answers, Resumed: j.suspended != nil}
		j.state, j.next, err = journey.Advance(j.plan, j.state, answers, j.env)
	}
	if err != nil {
		return err
	}
	j.plan = j.plan.ForState(j.state)
	switch now := j.next.(type) {
	case journey.Ask:
		j.ask = &now
	case journey.Suspended:
		j.suspends(now)
	case journey.Done:
		j.done = &now
		return j.createSession(ctx)
	}
	return nil
}

// world does the effects of a step, each under its own name.
func (j *Journey) world(ctx context.Context) journey.EffectFunc {
	once := effect.Invocation{Journey: j.id, Step: j.step, Digest: j.digest, Expires: j.ref.Expires, Passwords: j.settings.Passwords, Lockout: j.settings.Lockout}
	once.DeferRelease = func(r identity.Release) { j.permit = &r }
	if j.caller != nil {
		once.Session = j.caller.ID
	}
	return func(now *journey.State, wanted any) (any, time.Time, error) {
		if !j.mayApprove(now.Transaction, wanted) {
			return nil, time.Time{}, journey.ErrOtherUser
		}
		if err := mayWait(ctx); err != nil {
			return nil, time.Time{}, err
		}
		if _, reads := wanted.(node.Lookup); !reads { // which may take long
			j.returnPermit(false)
		}
		once.Request, once.User, once.VerifiedEmail = j.env.Request, now.User(), now.Login.VerifiedEmail
		once.Authorize = func(who identity.Identity, changes account.Changes) error {
			return now.AuthorizeChange(j.plan.ForState(*now), j.env, who, changes)
		}
		result, err := j.all.effects.Run(ctx, once, j.plan.Realm, wanted)
		once.Index++
		j.env.Now = j.all.config.Now()
		return result, j.env.Now, err
	}
}

// returnPermit completes the release of a correct password's permit, if one is pending. stored reports
// whether it was written with the session.
func (j *Journey) returnPermit(stored bool) {
	if j.permit != nil {
		j.permit.Done(stored)
		j.permit = nil
	}
}

// createSession creates the session of a journey that succeeded. A journey that
// carries a valid session upgrades it: same user, and the new session takes
// the old one's place (am-contract section 5.4).
func (j *Journey) createSession(ctx context.Context) error {
	done, caller := j.done, j.caller
	if !done.Success {
		return nil
	}
	if who := &done.Session.Principal; who.UniversalID == "" {
		who.UniversalID = who.Realm.UniversalID(who.Username, j.all.config.Effects.Suffix)
	}
	if done.NoSession {
		return nil
	}
	if err := mayWait(ctx); err != nil {
		return err
	}
	x := done.Session
	x.ID, x.Journey = j.all.config.Keys.SessionID(j.id), j.id
	c := session.CreateRequest{ClientSide: holds(j.settings, x), Quota: j.settings.Quota}
	if c.ClientSide {
		x.ID = j.all.config.Keys.SessionID(holding(j.id, x.Principal))
	}
	if c.Quota.Limit > 0 && done.Quota > 0 {
		c.Quota.Limit = done.Quota
	}
	if caller != nil && caller.ID != x.ID {
		if !realm.IsSameUser(caller.Principal.UniversalID, x.Principal.UniversalID) {
			return journey.ErrOtherUser
		}
		x = x.UpgradedFrom(*caller)
		c.Replaces, c.KeepReplaced = caller, j.settings.KeepSessionOnUpgrade
	}
	if j.settings.UpgradeReference && x.Properties[session.PropertyReference] == "" {
		x = x.WithProperties(map[string]string{session.PropertyReference: x.Property(session.PropertyContextID)})
	}
	// A client-side session is in no store, all tokens of a journey's are one
	// session, and what it takes the place of ends after the journey. Whether there
	// is room is no matter of the journey's answers: it changes from one member's
	// try to the next one'j.
	denies := c.Quota.Limit > 0 && c.Quota.Action == realm.DenyAccess
	j.undecided = c.ClientSide || denies
	if !c.ClientSide {
		if err := j.store.choose(ctx, j); err != nil {
			return err
		}
	}
	c.Session, c.Release = x, j.permit
	made, err := j.all.config.Sessions.Create(session.WithClient(ctx, j.env.Request.ClientIP, j.env.Request.TransactionID()), c)
	j.returnPermit(made.Released)
	var size *session.TokenSizeError
	switch {
	case errors.Is(err, session.ErrNotFound):
		return journey.ErrGone // its session was created before, and has ended
	case errors.Is(err, session.ErrQuotaExceeded):
		j.done = &journey.Done{Message: session.ErrQuotaExceeded.Error(), URL: done.FailureURL}
		j.denied = x.Handle()
		return nil
	case errors.As(err, &size):
		j.done = &journey.Done{Message: tooLarge, Err: err, URL: done.FailureURL}
		return nil
	case err != nil:
		return err
	}
	if !samePrincipal(made.Session.Principal, x.Principal) {
		return journey.ErrGone // its session was created before, by other answers
	}
	if gone, err := j.outlived(ctx); err != nil || gone {
		if gone {
			_, err = j.all.config.Sessions.End(ctx, session.Cause{Reason: session.Destroyed}, made.Session)
		}
		return cmp.Or(err, journey.ErrGone)
	}
	done.Session, j.token = made.Session, made.Token
	if c.ClientSide && !c.KeepReplaced && c.Replaces != nil && (!c.Replaces.ClientSide || j.settings.ClientSide.DenylistEnabled) {
		j.replaced = c.Replaces
	}
	return nil
}

// holds reports whether a session is to be kept by its holder: nobody's who may
// administer.
func holds(settings *realm.Settings, x session.Session) bool {
	return settings.ClientSideSessions && !x.Admin
}

// holding is what the id of a client-side session is made of: its journey and
// its user. No store knows that the journey has made a session, so that one whose
// record was lost could end again, for somebody else: that is another session, and
// the end of one must not be that of the other. Members of the first protocols
// make the same id.
func holding(id journey.ID, of session.Principal) [16]byte {
	sum := sha256.Sum256(append(id[:], strings.ToLower(realm.UnescapeUniversalID(of.UniversalID))...))
	return [16]byte(sum[:16])
}

// samePrincipal reports whether two sessions are of one user. The first answers
// that reach the end of a journey decide whose it is: who comes to another end,
// at another member or in a repeated step, must not get that session.
func samePrincipal(a, b session.Principal) bool {
	return a.Realm == b.Realm && realm.IsSameUser(a.UniversalID, b.UniversalID)
}

// endedOf is what is kept of a step that has ended its journey.
func endedOf(j *Journey) *record.End {
	done := j.done
	e := &record.End{
		Success: done.Success, NoSession: done.NoSession, Lockout: done.Lockout, Transaction: done.Transaction,
		URL: done.URL, Message: done.Message, Details: done.ResponseDetails(), Cookies: done.Because.AppendToCookies(done.Cookies), Token: j.token,
	}
	if e.Replaced = j.denied; j.replaced != nil {
		e.Replaced = j.replaced.Handle()
	}
	return e
}

// audit writes the one line that each finished journey gives.
func (j *Journey) audit() {
	if j.done.Success {
		j.all.counts.succeeded.Add(1)
	}
	level := slog.LevelDebug
	if j.done.Err != nil {
		level = slog.LevelWarn
	}
	if !j.all.logger.Enabled(context.Background(), level) {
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
	j.all.logger.Log(context.Background(), level, "journey ended", attrs...)
}

// mayApprove reports whether an effect may be run for the session that the
// request carries: a transaction that was begun in somebody's session is
// authorised in it, or not at all.
func (j *Journey) mayApprove(t *journey.Transaction, wanted any) bool {
	settle, ok := wanted.(node.SettleTransaction)
	if !ok || !settle.Approved || t == nil || !t.Known {
		return true
	}
	return j.caller != nil && j.caller.ID == t.Session
}
