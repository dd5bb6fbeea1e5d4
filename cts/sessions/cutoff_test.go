package sessions_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/cts/token"
	"sojourn/internal/unavailable"
)

// slowStore is a store in which something happens while a transaction commits.
type slowStore struct {
	*fakeStore
	hasTransactions bool
	duringCommit    func() error
}

func (s *slowStore) Supports(placement.Feature) bool { return s.hasTransactions }

func (s *slowStore) Commit(ctx context.Context, tx record.Transaction) (record.OperationResult, error) {
	var err error
	if len(tx.Cutoffs) == 0 || !tx.Cutoffs[0].IsExtension {
		err = s.duringCommit()
	}
	if err == nil && len(tx.Cutoffs) > 0 {
		c := tx.Cutoffs[0]
		err = s.RevokeBefore(ctx, session.UserKey(c.Realm, c.Username), c.Before, c.Until)
	}
	return record.OperationResult{}, err
}

func TestCommitRevokesWhatWasIssuedMeanwhile(t *testing.T) {
	for name, test := range map[string]struct {
		hasTransactions bool
		err             error
	}{
		"in one transaction":        {hasTransactions: true},
		"in steps":                  {},
		"with a later step failing": {err: &unavailable.Error{Reason: "the disk is nearly full"}},
	} {
		t.Run(name, func(t *testing.T) {
			store := &slowStore{hasTransactions: test.hasTransactions}
			f := newFixture(t, func(c *sessions.Config) {
				store.fakeStore, _ = c.Store.(*fakeStore)
				c.Store = store
				c.PrepareCleanup = func(context.Context, session.Cutoff) (token.Put, error) { return token.Put{}, nil }
			})
			var late session.CreateResult
			store.duringCommit = func() error {
				f.now = f.now.Add(5 * time.Second)
				late = f.createClientSide(1, "demo", func(s *session.Session) { s.Created = f.now })
				return test.err
			}
			_, err := f.s.Commit(t.Context(), record.Transaction{}, session.Cutoff{Realm: "/alpha", Username: "demo", Cause: logoutCause()})
			if !errors.Is(err, test.err) || f.valid(late.Token) {
				t.Errorf("error %v, want %v; the session is valid: %t", err, test.err, f.valid(late.Token))
			}
		})
	}
}

func TestSessionEndsInOneWriteWithItsGrantsAndWebhooks(t *testing.T) {
	for name, end := range map[string]func(*sessions.Service, session.Session) error{
		"logout": func(s *sessions.Service, sess session.Session) error {
			return s.Logout(t.Context(), session.Credentials{Sessions: []session.Session{sess}})
		},
		"deleted user": func(s *sessions.Service, _ session.Session) error {
			return endByDeleting(s)(t.Context(), logoutCause(), "/alpha", "demo")
		},
	} {
		store := &slowStore{hasTransactions: true}
		f := newFixture(t, func(c *sessions.Config) {
			store.fakeStore, _ = c.Store.(*fakeStore)
			c.Store = store
			c.Grants = &fakeGrants{}
			c.PrepareWebhooks = func(session.Session, session.EndReason) []token.Put { return []token.Put{{Kind: token.Job}} }
		})
		created := f.create(createRequest(1, "demo", func(s *session.Session) {
			s.Properties = map[string]string{session.PropertyWebhooks: "ended", session.PropertyOIDCSessionID: s.ID.String()}
		}))
		err := end(f.s, created.Session)
		if ops := store.logouts; err != nil || len(ops) != 1 || len(ops[0].ServerSide) != 1 || len(ops[0].Grants) != 1 || len(ops[0].Notifications) != 1 {
			t.Errorf("%s: writes %+v, error %v", name, ops, err)
		}
	}
}
