package actors

import (
	"context"
	"errors"

	"sojourn/actors/internal/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Sessions is where sessions are created.
type Sessions interface {
	// Create makes the session of a journey, durably, and the token that opens
	// it. Called again for the same journey it returns what the first call made;
	// it is session.ErrNotFound when that session has ended, session.ErrQuota
	// when the user may have no more. Many calls at once share one flush of the
	// log; how many may wait is bounded there.
	//
	// A session that its holder keeps is nothing but its token: nothing is
	// written, nothing ends, each call makes another token of one session. One
	// that does not fit into a token is a *session.SizeError.
	Create(ctx context.Context, c session.CreateRequest) (session.CreateResult, error)
	// End ends sessions and tells which of them were there, EndByHandle of each
	// handle whether it names no session any more. Both return when no member
	// calls any of them valid.
	End(ctx context.Context, why session.Cause, all ...session.Session) ([]bool, error)
	EndByHandle(ctx context.Context, why session.Cause, handles ...session.Handle) ([]bool, error)
}

// tooLarge is what a user reads whose session does not fit into a cookie.
const tooLarge = "The session is too large."

// outlived reports whether the journey's account was deleted, or revoked the journey, while the session
// was being created. Both end the user's sessions afterwards, so either they find this session or this
// check finds them. A deletion in an LDAP directory is not detected.
func (j *Journey) outlived(ctx context.Context) (bool, error) {
	met := j.state.Account
	users, ok := j.all.config.Effects.Users.(revocations)
	if met == nil || !ok {
		return false, nil
	}
	id, marker, err := users.Revocation(ctx, j.plan.Realm, met.Name)
	if errors.Is(err, identity.ErrNotFound) {
		return true, nil
	}
	return err == nil && (id != "" && id != met.ID || j.state.IsRevokedBy(j.id, met.Name, marker)), err
}

// revocations is implemented by userstore.ByRealm.
type revocations interface {
	Revocation(ctx context.Context, r realm.Name, name string) (id string, marker identity.Revocation, err error)
}

// endReplaced ends the session that an upgrade has left behind. The token store
// does that in the instant in which it creates the new one; a session that its
// holder keeps is there once its journey's end is committed, and not before.
func (j *Journey) endReplaced(ctx context.Context) error {
	if j.replaced == nil {
		return nil
	}
	_, err := j.all.config.Sessions.End(session.WithClient(ctx, j.env.Request.ClientIP, j.env.Request.TransactionID()), superseded(j.replaced.Principal.UniversalID), *j.replaced)
	return err
}

// endReplacedAgain is endReplaced for an answer that is repeated: whether the member
// that committed the end has come to it is not known. A session that was made
// where the end is that a quota denies it ends as well: nobody was told of it, or
// will be.
func (all *Journeys) endReplacedAgain(ctx context.Context, e *record.End) error {
	if e == nil || e.Replaced == "" {
		return nil
	}
	if err := mayWait(ctx); err != nil {
		return err
	}
	why := superseded("")
	if !e.Success {
		why.Reason = session.Destroyed
	}
	_, err := all.config.Sessions.EndByHandle(ctx, why, e.Replaced)
	return err
}

func superseded(by string) session.Cause { return session.Cause{Reason: session.Upgraded, By: by} }
