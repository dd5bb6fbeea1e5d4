package sessions

import (
	"context"
	"errors"
	"slices"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/record"
	"sojourn/cts/session"
)

// MaxEndBatch is the maximum number of sessions that one call can end.
const MaxEndBatch = 500

// ending collects what one write ends.
type ending struct {
	reason   session.EndReason
	sessions []session.Session
	// revocations are those of the client-side sessions and of remember-me cookies.
	revocations  []session.Revocation
	oidcSessions []oidcSession
}

// End atomically ends up to MaxEndBatch sessions, revokes their OAuth grants, and queues their webhooks
// and logout tokens. It reports for each session whether it existed. When it returns, no member accepts
// the sessions or their grants. As in PingAM, a client-side session stays valid until it expires if its
// realm has disabled the revocation list.
func (s *Service) End(ctx context.Context, cause session.Cause, list ...session.Session) ([]bool, error) {
	e, err := s.newEnding(ctx, cause.Reason, list)
	if err != nil {
		return nil, err
	}
	return s.commitAndReport(ctx, e, func(session.Session) string { return cause.By })
}

// Logout is like End for everything that a client holds.
func (s *Service) Logout(ctx context.Context, held session.Credentials) error {
	e, err := s.newEnding(ctx, session.Logout, held.Sessions)
	if err != nil {
		return err
	}
	for _, invalid := range held.InvalidTokens {
		if err := s.addInvalidToken(ctx, &e, invalid); err != nil {
			return err
		}
	}
	for _, cookie := range held.PersistentCookies {
		if err := s.addPersistentCookie(ctx, &e, cookie); err != nil {
			return err
		}
	}
	_, err = s.commitAndReport(ctx, e, func(sess session.Session) string { return sess.Principal.UniversalID })
	return err
}

// addInvalidToken makes e delete a server-side session that looks expired on this member, or revoke a
// client-side token that SessionIgnoringCutoff still accepts. A newer token of that session stays valid.
func (s *Service) addInvalidToken(ctx context.Context, e *ending, invalid session.TokenID) error {
	if id, _, err := s.config.Keys().Parse(invalid); err == nil {
		e.sessions = append(e.sessions, session.Session{ID: id})
		return nil
	}
	switch sess, err := s.SessionIgnoringCutoff(ctx, invalid); {
	case err == nil:
		e.revocations = append(e.revocations, session.Revocation{ID: sess.IssueID(), Until: sess.MaxExpires()})
	case !errors.Is(err, session.ErrNotFound):
		return err
	}
	return nil
}

// EndByHandle is like End for up to MaxEndBatch handles. For each handle, it reports whether no valid
// session remains, which is also true for a malformed handle.
//
// A client-side session is revoked regardless of its realm's settings, because the handle does not
// identify the realm.
func (s *Service) EndByHandle(ctx context.Context, cause session.Cause, handles ...session.Handle) ([]bool, error) {
	ended := make([]bool, len(handles))
	e := ending{reason: cause.Reason}
	now := s.config.Now()
	for i, handle := range handles {
		id, err := handle.ID()
		revocation, clientSide := handle.Revocation()
		switch {
		case err != nil, clientSide && !now.Before(revocation.Until.Add(session.MaxClockSkew)): // expired on every member
			ended[i] = true
		case clientSide:
			revocation.Until = earlier(revocation.Until, now.Add(session.MaxClientSideLifetime))
			sess := session.Session{ID: revocation.ID, ClientSide: true, Created: revocation.Until.Add(-time.Second), Policy: session.Policy{MaxSession: time.Second}}
			owned, err := s.config.Applications.ResolveOwner(ctx, sess)
			if err != nil {
				return ended, err
			}
			e.sessions = append(e.sessions, sess)
			e.revocations = append(e.revocations, revocation)
			e.addGrantsOf(owned)
		default:
			// Load the session so that the audit event can name its user.
			sess, err := s.config.Store.Session(ctx, id, 0)
			if err != nil && !errors.Is(err, session.ErrNotFound) {
				return ended, err
			}
			sess.ID = id
			e.sessions = append(e.sessions, sess)
			e.addGrantsOf(sess)
		}
	}
	if _, err := s.commitAndReport(ctx, e, func(session.Session) string { return cause.By }); err != nil {
		return ended, err
	}
	return slices.Repeat([]bool{true}, len(handles)), nil
}

func (s *Service) newEnding(ctx context.Context, reason session.EndReason, list []session.Session) (ending, error) {
	e := ending{reason: reason, sessions: slices.Clip(list)}
	e.addGrantsOf(list...)
	for _, sess := range list {
		if !sess.ClientSide {
			continue
		}
		settings, err := s.config.Realms.SettingsIncludingInactive(ctx, sess.Principal.Realm)
		if err != nil {
			return e, err
		}
		if settings.ClientSide.DenylistEnabled {
			e.revocations = append(e.revocations, sess.Revocation())
		}
	}
	return e, nil
}

// commitAndReport commits e, and reports for each of its sessions whether it existed. Those that did get
// an audit event, which names the result of endedBy.
func (s *Service) commitAndReport(ctx context.Context, e ending, endedBy func(session.Session) string) ([]bool, error) {
	deleted, err := s.commitEnding(ctx, e)
	if err != nil {
		return nil, err
	}
	existed := make([]bool, len(e.sessions))
	for i, sess := range e.sessions {
		if existed[i] = sess.ClientSide || deleted[0]; existed[i] {
			s.reportEnded(ctx, session.Cause{Reason: e.reason, By: endedBy(sess)}, sess)
		}
		if !sess.ClientSide {
			deleted = deleted[1:]
		}
	}
	return existed, nil
}

// commitEnding writes e, and reports for each of its server-side sessions whether it existed.
func (s *Service) commitEnding(ctx context.Context, e ending) ([]bool, error) {
	op := record.Logout{Reason: e.reason, ClientSide: e.revocations}
	for _, sess := range e.sessions {
		if !sess.ClientSide {
			op.ServerSide = append(op.ServerSide, sess.ID)
		}
		// A leader of release 0.4.0 calls the webhooks of server-side sessions itself.
		if len(sess.Webhooks()) > 0 && (sess.ClientSide || s.config.Store.Supports(placement.FeatureJobs)) {
			op.Notifications = append(op.Notifications, s.config.PrepareWebhooks(sess, e.reason)...)
		}
	}
	for _, o := range e.oidcSessions {
		if err := s.planOIDCLogout(ctx, &op, o); err != nil {
			return nil, err
		}
	}
	deleted, withGrants, err := s.config.Store.Logout(ctx, op)
	if err != nil {
		return nil, err
	}
	s.config.Grants.CountRevocations(op.Grants)
	return deleted, s.endLateGrants(ctx, e, withGrants)
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}
