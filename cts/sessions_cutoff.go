package cts

import (
	"context"
	"errors"
	"time"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

const (
	// cutoffRetention outlasts every session, so that a cutoff holds even if nothing ever deletes the
	// sessions that it revokes.
	cutoffRetention = 100 * 365 * 24 * time.Hour
	// settledRetention is how long a cutoff outlives its sessions, for reads that have loaded one.
	settledRetention = time.Minute
	// minCutoffLead is how far in the future a cutoff of client-side sessions must be when the leader plans
	// it, to cover the logins until every member has applied it.
	minCutoffLead = 500 * time.Millisecond
	// minCutoffStep separates two such cutoffs, so that the second revokes a token that is dated at the first,
	// rounded up to a microsecond.
	minCutoffStep = 2 * time.Microsecond
	// renewalLifetime outlasts a request and the skew between two clocks.
	renewalLifetime = 10 * time.Minute
)

// planCutoff adds the commands that revoke a user's sessions, whose number does not matter. The caller
// must hold the locks of the user and of the session to keep.
func (s *Store) planCutoff(c record.UserCutoff, plan *transactionPlan) error {
	err := errors.Join(record.CheckNameLength("a user name", c.Username), record.CheckNameLength("a realm name", string(c.Realm)))
	if err != nil {
		return err
	}
	kept, exists, err := s.readFromDisk(c.Keep)
	if err == nil && !c.Until.IsZero() {
		err = s.planClientCutoff(c, !exists && c.Keep != session.ID{}, plan)
	}
	if err != nil || c.IsExtension {
		return err
	}
	key := session.ServerSideKey(c.Realm, c.Username)
	previous, err := s.revocations.lookupCutoff(s.revocations.index.Load(), key)
	if err != nil {
		return err
	}
	now := s.config.Now()
	cutoff := now
	if !cutoff.After(previous) {
		cutoff = previous.Add(time.Nanosecond)
	}
	plan.commands = append(plan.commands, record.RevokeBefore{Key: key, Before: cutoff, Until: now.Add(cutoffRetention)})
	if exists && kept.Principal.Realm == c.Realm && identity.SameName(kept.Principal.Username, c.Username) && !kept.IsCutOff(previous) {
		plan.commands = append(plan.commands, record.SetProperties{ID: kept.ID, Properties: kept.ExemptFrom(cutoff).Properties})
	}
	return nil
}

// planClientCutoff adds the cutoff of what a user's clients hold, which is always later than the previous one.
func (s *Store) planClientCutoff(c record.UserCutoff, needsRenewal bool, plan *transactionPlan) error {
	key := session.UserKey(c.Realm, c.Username)
	previous, err := s.revocations.lookupCutoff(s.revocations.index.Load(), key)
	if err != nil {
		return err
	}
	cutoff := c.Before
	if now := s.config.Now(); cutoff.Sub(now) < minCutoffLead { // the request was delayed, and its sender may have given up
		cutoff = now.Add(session.CutoffSkew)
	}
	if earliest := previous.Add(minCutoffStep); cutoff.Before(earliest) {
		cutoff = earliest
	}
	plan.commands = append(plan.commands, record.RevokeBefore{Key: key, Before: cutoff, Until: c.Until.Add(cutoff.Sub(c.Before) + revocationPadding)})
	if !needsRenewal {
		return nil
	}
	return s.planRenewal(c.Keep, record.Renewal{Previous: previous, Cutoff: cutoff}, plan)
}

// planRenewal adds the write of a session's renewal. It extends the stored one if no other cutoff lies
// between the two.
func (s *Store) planRenewal(id session.ID, next record.Renewal, plan *transactionPlan) error {
	now := s.config.Now()
	put := token.Put{Kind: token.Renewal, ID: token.ID(id), Expires: now.Add(renewalLifetime)}
	stored, exists, err := s.readToken(put.Kind, put.ID)
	if err != nil {
		return err
	}
	if exists && now.Before(stored.Expires) {
		put.Seq = stored.Seq
		if last, err := record.DecodeRenewal(stored.Body); err == nil && last.Cutoff.Equal(next.Previous) {
			next.Previous = last.Previous
		}
	}
	put.Body = next.Encode()
	plan.commands = append(plan.commands, record.PutToken{Put: put, At: now})
	return nil
}

// cutoffOf returns the cutoff of the server-side sessions of sess's user, or the zero time.
func (s *Sessions) cutoffOf(sess session.Session) (time.Time, error) {
	return s.revocations.lookupCutoff(s.revocations.index.Load(), session.ServerSideKey(sess.Principal.Realm, sess.Principal.Username))
}

// checkNotCutOff returns session.ErrNotFound if its user's cutoff revokes sess.
func (s *Sessions) checkNotCutOff(sess session.Session) error {
	cutoff, err := s.cutoffOf(sess)
	if err != nil || !sess.IsCutOff(cutoff) {
		return err
	}
	// The caller may have read sess just before the cutoff kept it, so decide on one view of both.
	return s.leases.LocalView(func(v state.View) error {
		_, exists, err := s.readSurvivor(v, sess.ID)
		if err == nil && !exists {
			return session.ErrNotFound
		}
		return err
	})
}

// readSurvivor is like readSession, but a session that is cut off counts as missing.
func (s *Sessions) readSurvivor(v state.View, id session.ID) (session.Session, bool, error) {
	sess, exists, err := readSession(v, id)
	if exists {
		exists, err = s.survivesCutoff(v, sess)
	}
	return sess, exists, err
}

// survivesCutoff reports whether v holds no cutoff that revokes sess.
func (s *Sessions) survivesCutoff(v state.View, sess session.Session) (bool, error) {
	key := record.CutoffKey(record.HashRevocationKey(session.ServerSideKey(sess.Principal.Realm, sess.Principal.Username)))
	if !s.revocations.index.Load().MayContain(key) {
		return true, nil
	}
	value, found, err := v.Get(key)
	if err != nil || !found {
		return err == nil, err
	}
	cutoff, err := record.DecodeCutoff(value)
	return err == nil && !sess.IsCutOff(cutoff), err
}

// ListCutOffSessions is like ListAllUserSessions, but returns only the sessions that the user's cutoff
// revokes.
func (s *Sessions) ListCutOffSessions(ctx context.Context, r realm.Name, username string, after session.ID, limit int) ([]session.Session, error) {
	return s.listUserSessions(ctx, r, username, after, limit, func(v state.View, id session.ID) (session.Session, bool, error) {
		sess, exists, err := readSession(v, id)
		if !exists {
			return sess, false, err
		}
		survives, err := s.survivesCutoff(v, sess)
		return sess, !survives && err == nil, err
	})
}

// SettleCutoff lets the given cutoff of a user's server-side sessions expire. Call it only after all
// sessions that the cutoff revokes have been deleted. It does nothing if the user has a newer one.
func (s *Sessions) SettleCutoff(ctx context.Context, r realm.Name, username string, cutoff time.Time) error {
	_, err := s.actor.Write(ctx, record.ShortenCutoff{Key: session.ServerSideKey(r, username), Before: cutoff, Until: s.config.Now().Add(settledRetention)})
	return err
}
