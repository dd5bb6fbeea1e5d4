package actors

import (
	"context"
	"errors"

	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// SessionStore creates and revokes the sessions of logins.
type SessionStore interface {
	// Create durably stores the session of a login and returns it with its token. It is idempotent:
	// a second call for the same login returns the first call's session, or session.ErrNotFound if
	// that has ended. It returns session.ErrQuotaExceeded if the user has too many sessions.
	// Concurrent calls share a log flush (group commit), and the store limits how many may wait.
	//
	// For a client-side session, Create stores and revokes nothing, and each call issues another
	// token for the same session. It returns a *session.TokenSizeError if the session does not fit
	// into a token.
	Create(ctx context.Context, c session.CreateRequest) (session.CreateResult, error)
	// End revokes sessions and reports which of them existed. EndByHandle revokes sessions by their
	// handles, and reports for each whether it is now gone. Both return only when no member accepts
	// the sessions any more.
	End(ctx context.Context, cause session.Cause, sessions ...session.Session) ([]bool, error)
	EndByHandle(ctx context.Context, cause session.Cause, handles ...session.Handle) ([]bool, error)
	// ByHandle returns a valid server-side session, or session.ErrNotFound.
	ByHandle(ctx context.Context, handle session.Handle) (session.Session, error)
}

// msgSessionTooLarge is shown to a user whose client-side session does not fit into a cookie.
const msgSessionTooLarge = "The session is too large."

// isAccountRevoked reports whether the login's account was deleted, or had its access revoked,
// while the session was being created. This closes a race: a revocation covers the sessions that
// exist when the account changes, so if it misses the new session, this check sees the changed
// account. A deletion in an LDAP directory is not detected.
func (j *Journey) isAccountRevoked(ctx context.Context) (bool, error) {
	account := j.state.Account
	users, ok := j.journeys.config.Effects.Users.(revocationReader)
	if account == nil || !ok {
		return false, nil
	}
	id, marker, err := users.Revocation(ctx, j.plan.Realm, j.state.AccountName())
	if errors.Is(err, identity.ErrNotFound) {
		return true, nil
	}
	return err == nil && (id != "" && id != account.ID || j.state.IsRevokedBy(j.id, account.Name, marker)), err
}

// acceptCutOffSession makes req.CutOffSession the request's session if the latest revocation of its
// account came from this login and this session. A password change keeps the server-side session that
// makes it, but cannot keep a client-side one. Without it, the login could not repeat its step after a
// member has failed, nor continue with another page.
func (js *Journeys) acceptCutOffSession(ctx context.Context, req *journey.ResumeRequest) error {
	sess := req.CutOffSession
	users, ok := js.config.Effects.Users.(revocationReader)
	if sess == nil || !ok {
		return nil
	}
	_, marker, err := users.Revocation(ctx, sess.Principal.Realm, sess.Principal.Username)
	if errors.Is(err, identity.ErrNotFound) {
		return nil
	}
	if err == nil && marker.By == req.Ref.Journey.Mark() && marker.Session == identity.Digest(sess.IssueID()) {
		req.Session = sess
		req.Request.Session = sess.AllProperties()
	}
	return err
}

// acceptOwnSession gives a retry of a login's final answers the session that an earlier attempt created, if the
// request has none. That attempt may have replaced the caller's session, on which the step relies. The retry gains
// nothing by this, because its reply would contain the new session anyway.
func (j *Journey) acceptOwnSession(ctx context.Context) error {
	if !j.status.AnswersChosen || j.callerSession != nil {
		return nil
	}
	if err := checkMayBlock(ctx); err != nil {
		return err
	}
	created, err := j.journeys.config.Sessions.ByHandle(ctx, j.journeys.config.Keys.SessionID(j.id).Handle())
	if errors.Is(err, session.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	request := *j.env.Request
	request.Session = created.AllProperties()
	j.env.Request = &request
	j.callerSession = &created
	return nil
}

// revocationReader returns an account's ID and its revocation marker, which changes whenever the
// account's access is revoked. userstore.ByRealm implements it.
type revocationReader interface {
	Revocation(ctx context.Context, r realm.Name, name string) (id string, marker identity.Revocation, err error)
}

// revokeReplacedSession revokes the user's previous session after a session upgrade (a new login by a
// signed-in user) has issued a client-side session. Call it only after the login's result is committed,
// because the new session does not exist before that. If the new session is server-side, the store
// revokes the previous one atomically instead.
func (j *Journey) revokeReplacedSession(ctx context.Context) error {
	if j.replacedSession == nil {
		return nil
	}
	_, err := j.journeys.config.Sessions.End(session.WithClient(ctx, j.env.Request.ClientIP, j.env.Request.TransactionID()), upgradeCause(j.replacedSession.Principal.UniversalID), *j.replacedSession)
	return err
}

// revokeReplacedOnRetry revokes the session in reply.Replaced when a client retries a finished
// login, because the member that committed the result may have crashed before revoking it. After a
// session upgrade, that is the old session. After a denial by the session quota, it is the login's
// own session, which another member may have created.
func (js *Journeys) revokeReplacedOnRetry(ctx context.Context, reply *record.FinalReply) error {
	if reply == nil || reply.Replaced == "" {
		return nil
	}
	if err := checkMayBlock(ctx); err != nil {
		return err
	}
	cause := upgradeCause("")
	if !reply.Success {
		cause.Reason = session.Destroyed
	}
	_, err := js.config.Sessions.EndByHandle(ctx, cause, reply.Replaced)
	return err
}

func upgradeCause(userID string) session.Cause {
	return session.Cause{Reason: session.Upgraded, By: userID}
}
