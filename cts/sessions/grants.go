package sessions

import (
	"context"
	"slices"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// oidcSession identifies the OAuth grants and application sessions that one session has authorized.
type oidcSession struct {
	realm    realm.Name
	username string
	id       session.ID
}

// addGrantsOf makes e revoke the OAuth grants of the given sessions. It does nothing for a session
// upgrade, because the new session inherits the grants.
func (e *ending) addGrantsOf(list ...session.Session) {
	for _, sess := range list {
		if sid, mayHaveGrants := sess.OIDCSessionID(); mayHaveGrants && e.reason != session.Upgraded {
			e.oidcSessions = append(e.oidcSessions, oidcSession{realm: sess.Principal.Realm, username: sess.Principal.Username, id: sid})
		}
	}
}

// EndOIDCSession revokes the OAuth grants with the OIDC session ID sid, and notifies the applications
// that got ID tokens under it. Ending a session includes this, so call it only for a session that has
// expired or is not at hand.
func (s *Service) EndOIDCSession(ctx context.Context, cause session.Cause, r realm.Name, username string, sid session.ID) error {
	_, err := s.commitEnding(ctx, ending{reason: cause.Reason, oidcSessions: []oidcSession{{realm: r, username: username, id: sid}}})
	return err
}

// planOIDCLogout adds the revocations and the notifications for o to op.
func (s *Service) planOIDCLogout(ctx context.Context, op *record.Logout, o oidcSession) error {
	revocations, err := s.config.Grants.PlanLogout(ctx, o.realm, o.username, o.id)
	if err != nil {
		return err
	}
	notifications, err := s.config.Applications.PlanLogout(ctx, o.realm, o.username, o.id, op.Reason)
	op.Grants = append(op.Grants, revocations...)
	op.Notifications = append(op.Notifications, notifications...)
	return err
}

// endLateGrants covers the grants and ID tokens that were issued between the planning and the commit
// of e. deleted holds the final state of its sessions with grants. Without such a race, it writes nothing.
func (s *Service) endLateGrants(ctx context.Context, e ending, deleted []session.Session) error {
	late := ending{reason: e.reason}
	if late.addGrantsOf(withNewGrants(e.sessions, deleted)...); len(late.oidcSessions)+len(e.oidcSessions) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), revocationTimeout)
	defer cancel()
	if len(late.oidcSessions) > 0 {
		if _, err := s.commitEnding(ctx, late); err != nil {
			return err
		}
	}
	for _, o := range e.oidcSessions {
		if err := s.config.Applications.NotifySession(ctx, o.realm, o.username, o.id, e.reason); err != nil {
			return err
		}
	}
	return nil
}

// withNewGrants finds the sessions that authorized an OAuth grant while they were being ended, so
// that those grants can be revoked too. It compares each session's final state (deleted) with the
// copy that was read earlier (before). It returns those that have gained their first grant or a
// different OIDC session ID, filtering the slice deleted in place.
func withNewGrants(before, deleted []session.Session) []session.Session {
	return slices.DeleteFunc(deleted, func(sess session.Session) bool {
		sid, _ := sess.OIDCSessionID()
		return slices.ContainsFunc(before, func(prev session.Session) bool {
			prevSID, hadGrants := prev.OIDCSessionID()
			return hadGrants && prev.ID == sess.ID && prevSID == sid
		})
	})
}

// noGrants implements Grants for a service without OAuth. It has nothing to revoke.
type noGrants struct{}

func (noGrants) PlanLogout(context.Context, realm.Name, string, session.ID) ([]record.RevokeBefore, error) {
	return nil, nil
}
func (noGrants) CountRevocations([]record.RevokeBefore)                 {}
func (noGrants) IssuesTokens(context.Context, realm.Name) (bool, error) { return false, nil }

// noApplications implements Applications for a service without OAuth.
type noApplications struct{}

func (noApplications) NotifySession(context.Context, realm.Name, string, session.ID, session.EndReason) error {
	return nil
}

func (noApplications) PlanLogout(context.Context, realm.Name, string, session.ID, session.EndReason) ([]token.Put, error) {
	return nil, nil
}

func (noApplications) NotifyUser(context.Context, realm.Name, string, func(uint64) bool) error {
	return nil
}
func (noApplications) RememberOwner(context.Context, session.Session) error { return nil }
func (noApplications) ResolveOwner(_ context.Context, sess session.Session) (session.Session, error) {
	return sess, nil
}
