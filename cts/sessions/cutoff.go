package sessions

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// Commit applies tx, a change of accounts, and revokes what the cutoffs cover. When it returns without
// an error, no member accepts those sessions or tokens. Both take effect in one raft entry, together
// with jobs that call CleanUp, so the time does not depend on the number of sessions.
func (s *Service) Commit(ctx context.Context, tx record.Transaction, cutoffs ...session.Cutoff) (record.OperationResult, error) {
	if !s.config.Store.Supports(placement.FeatureTransactions) {
		return s.commitBetweenRevocations(ctx, tx, cutoffs)
	}
	started := s.config.Now()
	tx.Jobs = slices.Clip(tx.Jobs)
	for _, cutoff := range cutoffs {
		planned, err := s.planCutoff(ctx, cutoff)
		if err != nil {
			return record.OperationResult{}, err
		}
		cleanup, err := s.config.PrepareCleanup(ctx, cutoff)
		if err != nil {
			return record.OperationResult{}, err
		}
		tx.Cutoffs = append(tx.Cutoffs, planned)
		tx.Jobs = append(tx.Jobs, cleanup)
	}
	result, err := s.config.Store.Commit(ctx, tx)
	if err != nil {
		return result, err
	}
	delay := s.config.Now().Sub(started)
	var extensions []record.UserCutoff
	for i, planned := range tx.Cutoffs {
		if planned.Until.IsZero() {
			continue
		}
		s.reportUserLogout(ctx, cutoffs[i])
		planned.IsExtension = true
		planned.Before = planned.Before.Add(delay)
		planned.Until = planned.Until.Add(delay)
		extensions = append(extensions, planned)
	}
	if delay <= maxCommitDelay || len(extensions) == 0 {
		return result, nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), revocationTimeout)
	defer cancel()
	_, err = s.config.Store.Commit(ctx, record.Transaction{Cutoffs: extensions})
	return result, err
}

const (
	// maxCommitDelay is how much of session.CutoffSkew a commit may use up. The account still works until the
	// commit ends, so after a slower one the cutoff of client-side sessions and tokens must move.
	maxCommitDelay = 250 * time.Millisecond
	// revocationTimeout limits a revocation that continues although its caller has gone.
	revocationTimeout = time.Minute
)

// commitBetweenRevocations is Commit while members of release 0.4.0, which do not check the cutoff of
// server-side sessions, may run. It deletes those sessions before the change, so that a crash leaves
// none behind. Afterward it revokes everything, which includes the logins that finished in between.
// It does so too if the store has become unavailable, because the account may have changed by then.
func (s *Service) commitBetweenRevocations(ctx context.Context, tx record.Transaction, cutoffs []session.Cutoff) (result record.OperationResult, err error) {
	for _, cutoff := range cutoffs {
		if len(tx.Users) == 0 {
			break
		}
		if err := s.deleteUserSessions(ctx, cutoff); err != nil {
			return result, err
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), revocationTimeout)
	defer cancel()
	result, err = s.config.Store.Commit(ctx, tx)
	if _, isUncertain := errors.AsType[*unavailable.Error](err); err != nil && !isUncertain {
		return result, err
	}
	for _, cutoff := range cutoffs {
		err = cmp.Or(s.Revoke(ctx, cutoff), err)
	}
	return result, err
}

// Revoke ends what cutoff covers in several writes, and leaves nothing to clean up. If it fails, the
// caller must repeat it.
func (s *Service) Revoke(ctx context.Context, cutoff session.Cutoff) error {
	if err := s.deleteUserSessions(ctx, cutoff); err != nil {
		return err
	}
	planned, err := s.planCutoff(ctx, cutoff)
	if err != nil || planned.Until.IsZero() {
		return err
	}
	// The applications come first, because the stored cutoff marks the end (AllEndedSince).
	if err := s.config.Applications.NotifyUser(ctx, cutoff.Realm, cutoff.Username, nil); err != nil {
		return err
	}
	if err := s.config.Store.RevokeBefore(ctx, session.UserKey(cutoff.Realm, cutoff.Username), planned.Before, planned.Until); err != nil {
		return err
	}
	s.reportUserLogout(ctx, cutoff)
	return nil
}

// planCutoff chooses the times for what clients hold. If the account closes, the cutoff is twice as far
// in the future, so that a login in progress gets no valid client-side session. The remember-me
// cookies of a deleted account need no cutoff, because each is bound to that account.
func (s *Service) planCutoff(ctx context.Context, cutoff session.Cutoff) (record.UserCutoff, error) {
	planned := record.UserCutoff{Realm: cutoff.Realm, Username: cutoff.Username, Keep: cutoff.Keep, Before: s.config.Now().Add(session.CutoffSkew)}
	if cutoff.Account != session.AccountStaysOpen {
		planned.Before = planned.Before.Add(session.CutoffSkew)
	}
	retention := maxPersistentCookieLifetime
	if cutoff.Account == session.AccountDeleted {
		var err error
		if retention, err = s.longestTokenLifetime(ctx, cutoff.Realm); err != nil || retention == 0 {
			return planned, err
		}
	}
	planned.Until = planned.Before.Add(retention)
	return planned, nil
}

// longestTokenLifetime returns how long a realm's OAuth tokens or client-side sessions can be valid,
// or 0 if it has neither.
func (s *Service) longestTokenLifetime(ctx context.Context, r realm.Name) (time.Duration, error) {
	if issuesTokens, err := s.config.Grants.IssuesTokens(ctx, r); err != nil || issuesTokens {
		return realm.MaxGrantLifetime, err
	}
	if mayExist, err := s.mayHaveClientSideSessions(ctx, r); err != nil || !mayExist {
		return 0, err
	}
	return session.MaxClientSideLifetime, nil
}

// AllEndedSince reports whether a cutoff of the user has been completely stored since the given time.
func (s *Service) AllEndedSince(ctx context.Context, r realm.Name, username string, since time.Time) (bool, error) {
	cutoff, err := s.config.Store.RevokedBefore(ctx, session.UserKey(r, username))
	return err == nil && !cutoff.Add(-session.CutoffSkew).Before(since), err
}

// CleanUp deletes the server-side sessions that a committed cutoff has revoked, with their audit events
// and webhooks, and notifies the applications that got ID tokens before the raft entry at index. It is
// safe to repeat.
func (s *Service) CleanUp(ctx context.Context, cutoff session.Cutoff, index uint64) error {
	store := s.config.Store
	stored, err := store.RevokedBefore(ctx, session.ServerSideKey(cutoff.Realm, cutoff.Username))
	if err != nil {
		return err
	}
	cutoff.Keep = session.ID{} // a later cutoff may have revoked it
	if err := s.deleteListed(ctx, cutoff, store.ListCutOffSessions); err != nil {
		return err
	}
	isNew := func(recorded uint64) bool { return recorded > index && recorded <= store.Applied() } // a higher index comes from a backup
	if err := s.config.Applications.NotifyUser(ctx, cutoff.Realm, cutoff.Username, isNew); err != nil {
		return err
	}
	return store.SettleCutoff(ctx, cutoff.Realm, cutoff.Username, stored)
}

// deleteUserSessions ends all server-side sessions that cutoff covers.
func (s *Service) deleteUserSessions(ctx context.Context, cutoff session.Cutoff) error {
	return s.deleteListed(ctx, cutoff, s.config.Store.ListAllUserSessions)
}

// deleteListed ends the user's sessions that list returns, except cutoff.Keep. It first catches up with
// the leader, so that it also finds sessions that were just created on other members.
func (s *Service) deleteListed(
	ctx context.Context, cutoff session.Cutoff, list func(context.Context, realm.Name, string, session.ID, int) ([]session.Session, error),
) error {
	if err := s.config.Store.CatchUp(ctx); err != nil {
		return err
	}
	for after := (session.ID{}); ; {
		found, err := list(ctx, cutoff.Realm, cutoff.Username, after, MaxEndBatch)
		if err != nil || len(found) == 0 {
			return err
		}
		isLastPage := len(found) < MaxEndBatch
		after = found[len(found)-1].ID
		found = slices.DeleteFunc(found, func(sess session.Session) bool { return sess.ID == cutoff.Keep })
		if _, err := s.End(ctx, cutoff.Cause, found...); err != nil || isLastPage {
			return err
		}
	}
}

// SessionIgnoringCutoff is like Session for a client-side token, except that its user's cutoff does not
// count. It returns session.ErrNotFound for any other token.
func (s *Service) SessionIgnoringCutoff(ctx context.Context, token session.TokenID) (session.Session, error) {
	jwt, isClientSide := token.ClientSideJWT()
	if !isClientSide || len(jwt) > session.MaxTokenBytes {
		return session.Session{}, session.ErrNotFound
	}
	sess, err := s.decodeToken(ctx, jwt)
	if err != nil {
		return session.Session{}, err
	}
	if !sess.Valid(s.config.Now()) {
		return session.Session{}, session.ErrNotFound
	}
	probe := sess
	probe.Created = s.config.Now().Add(maxPersistentCookieLifetime) // later than any cutoff
	for _, probe.ID = range []session.ID{sess.ID, sess.IssueID()} {
		if revoked, err := s.config.Store.IsRevoked(ctx, probe); err != nil || revoked {
			return session.Session{}, cmp.Or(err, session.ErrNotFound)
		}
	}
	return sess, nil
}
