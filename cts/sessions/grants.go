package sessions

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// maxConcurrentRevocations limits how many sessions have their OAuth grants revoked in parallel.
// The store batches concurrent writes into one log entry (group commit).
const maxConcurrentRevocations = 64

// revokeGrants calls EndOIDCSession for the sessions that may have authorized OAuth grants. It does
// nothing for a session upgrade, because the new session inherits the grants.
func (s *Service) revokeGrants(ctx context.Context, cause session.Cause, list ...session.Session) error {
	if cause.Reason == session.Upgraded {
		return nil
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentRevocations)
	for _, sess := range list {
		if sid, mayHaveGrants := sess.OIDCSessionID(); mayHaveGrants {
			group.Go(func() error {
				return s.EndOIDCSession(ctx, cause, sess.Principal.Realm, sess.Principal.Username, sid)
			})
		}
	}
	return group.Wait()
}

// EndOIDCSession revokes the OAuth grants with the OIDC session ID sid, and then notifies the
// applications that got ID tokens under it. In that order, no application can get an ID token that the
// notifications miss. Ending a session includes this call, so call it directly only for a session that
// has expired or is not at hand.
func (s *Service) EndOIDCSession(ctx context.Context, cause session.Cause, r realm.Name, username string, sid session.ID) error {
	if err := s.config.Grants.RevokeSession(ctx, r, username, sid); err != nil {
		return err
	}
	return s.config.Applications.NotifySession(ctx, r, username, sid, cause.Reason)
}

// revokeGrantsByHandle is revokeGrants for client-side sessions that are known only by their handles.
func (s *Service) revokeGrantsByHandle(ctx context.Context, cause session.Cause, list []session.Session) (err error) {
	resolved := make([]session.Session, len(list))
	for i := range list {
		if resolved[i], err = s.config.Applications.ResolveOwner(ctx, list[i]); err != nil {
			return err
		}
	}
	return s.revokeGrants(ctx, cause, resolved...)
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

func (noGrants) RevokeSession(context.Context, realm.Name, string, session.ID) error { return nil }
func (noGrants) IssuesTokens(context.Context, realm.Name) (bool, error)              { return false, nil }

// noApplications implements Applications for a service without OAuth.
type noApplications struct{}

func (noApplications) NotifySession(context.Context, realm.Name, string, session.ID, session.EndReason) error {
	return nil
}
func (noApplications) NotifyUser(context.Context, realm.Name, string) error { return nil }
func (noApplications) RememberOwner(context.Context, session.Session) error { return nil }
func (noApplications) ResolveOwner(_ context.Context, sess session.Session) (session.Session, error) {
	return sess, nil
}
