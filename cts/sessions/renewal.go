package sessions

import (
	"context"
	"errors"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
)

// minRenewalInterval applies below placement.FeatureTransactions. No renewal is stored then, so a cutoff that
// coincides with the session's own goes unnoticed, and a thief must not be able to try for that in a loop.
const minRenewalInterval = time.Minute

// ReissueToken returns a new token for a client-side session that was the Keep of its user's cutoff. The
// token has the session's expiry time and authentication time. The error is session.ErrNotFound if
// anything else has revoked the session, before or after that cutoff.
func (s *Service) ReissueToken(ctx context.Context, sess session.Session) (_ session.TokenID, err error) {
	renewed := sess.WithProperties(map[string]string{session.PropertyAuthTime: sess.AuthTime().UTC().Format(time.RFC3339)})
	switch {
	case s.config.Store.Supports(placement.FeatureTransactions):
		renewed.Created, err = s.renewalTime(ctx, sess, sess.ID)
	case sess.Properties[session.PropertyAuthTime] != "" && s.config.Now().Sub(sess.Created) < minRenewalInterval:
		err = session.ErrNotFound
	default:
		renewed.Created = s.config.Now()
		renewed.Created, err = s.adjustCreationTime(ctx, renewed)
	}
	if err != nil {
		return "", err
	}
	if renewed.Policy.MaxSession = sess.MaxExpires().Sub(renewed.Created); renewed.Policy.MaxSession <= 0 {
		return "", session.ErrNotFound
	}
	result, err := s.issueToken(ctx, renewed)
	return result.Token, err
}

// renewalTime returns the creation time for the successor of sess, whose cutoff had the given Keep. That time
// survives this cutoff and no later one, whatever the members' clocks say. The error is session.ErrNotFound
// if sess has requested no cutoff, or was revoked already.
func (s *Service) renewalTime(ctx context.Context, sess session.Session, keep session.ID) (time.Time, error) {
	stored, err := s.config.Store.Token(ctx, token.Renewal, token.ID(keep), 0)
	if errors.Is(err, token.ErrNotFound) {
		return time.Time{}, session.ErrNotFound
	} else if err != nil {
		return time.Time{}, err
	}
	renewal, err := record.DecodeRenewal(stored.Body)
	if err == nil && sess.Created.Before(renewal.Previous) {
		err = session.ErrNotFound
	}
	return renewal.Cutoff.Add(time.Microsecond - 1).Truncate(time.Microsecond), err
}
