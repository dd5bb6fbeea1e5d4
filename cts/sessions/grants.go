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

// revokeGrants revokes the OAuth grants that the sessions authorized. It does nothing for a session
// upgrade, because the new session inherits the grants.
func (s *Service) revokeGrants(ctx context.Context, cause session.Cause, list ...session.Session) error {
	if cause.Reason == session.Upgraded {
		return nil
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentRevocations)
	for _, sess := range list {
		if sid, mayHaveGrants := sess.OIDCSessionID(); mayHaveGrants {
			group.Go(func() error {
				return s.config.Grants.RevokeSession(ctx, sess.Principal.Realm, sess.Principal.Username, sid)
			})
		}
	}
	return group.Wait()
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
