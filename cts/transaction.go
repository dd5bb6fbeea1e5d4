package cts

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"sojourn/cluster/placement"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Commit applies all writes of tx or none of them. After a successful call, every member sees them.
// Besides the errors of the single writes, it returns realm.ErrTaken for a duplicate unique value
// and realm.ErrGone for new data in a missing realm.
//
// A cutoff requires placement.FeatureTransactions. Before that, the leader may run release 0.4.0, and
// the writes then take several steps.
func (s *Store) Commit(ctx context.Context, tx record.Transaction) (record.OperationResult, error) {
	if len(tx.Cutoffs) > 0 && !s.Supports(placement.FeatureTransactions) {
		return record.OperationResult{}, errors.New("a cutoff needs a higher feature level")
	}
	return s.actor.writeTransaction(ctx, tx)
}

// transactionPlan is the leader's evaluation of a transaction against the stored data.
type transactionPlan struct {
	// lockKeys starts with the keys that are locked. Planning adds those that depend on stored data.
	lockKeys [][]byte
	// unchecked holds the checks of unique values, which count only once their keys are locked.
	unchecked []func() error
	commands  []record.Command
	result    record.OperationResult
	// isLeaderOnly is true if no other member reads what the transaction changes.
	isLeaderOnly bool
}

// claim makes the transaction lock key and then run check, so that no other write can take the same
// unique value in between.
func (p *transactionPlan) claim(key []byte, check func() error) {
	if !slices.ContainsFunc(p.lockKeys, func(other []byte) bool { return bytes.Equal(other, key) }) {
		p.lockKeys = append(p.lockKeys, key)
	}
	p.unchecked = append(p.unchecked, check)
}

func (p *transactionPlan) checkClaims() error {
	for _, check := range p.unchecked {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

// errNeedsLocks makes executeTransaction plan a transaction again, with more locks.
var errNeedsLocks = errors.New("the transaction needs more locks")

// executeTransaction runs every write of users and documents on the leader. It plans the transaction
// under the locks of its keys, commits the commands in one raft entry, and waits until every member
// has applied that entry.
func (s *Store) executeTransaction(ctx context.Context, tx record.Transaction) (record.OperationResult, error) {
	plan := transactionPlan{lockKeys: lockKeysOf(tx)}
	for {
		locked := plan.lockKeys
		done, err := s.actor.ReadModifyWrite(ctx, addsData(tx), func(term uint64) ([]record.Command, error) {
			plan = transactionPlan{lockKeys: locked}
			if err := s.planTransaction(ctx, tx, &plan); err != nil {
				return nil, err
			}
			if len(plan.lockKeys) > len(locked) {
				return nil, errNeedsLocks
			}
			if err := plan.checkClaims(); err != nil {
				return nil, err
			}
			return s.actor.stageIfLarge(ctx, writeOptions{term: term, addsData: addsData(tx)}, plan.commands)
		}, locked...)
		if errors.Is(err, errNeedsLocks) {
			// A first check can take long, because it builds an index. It runs without locks.
			if err = plan.checkClaims(); err == nil {
				continue
			}
		}
		if err == nil && errors.Is(done.Err, record.ErrNoToken) {
			err = errStagingLost
		}
		if err != nil || plan.isLeaderOnly {
			return plan.result, err
		}
		if len(plan.commands) == 0 { // all members must still have the state that is returned
			done.Position.Index = s.leases.Applied()
		}
		return plan.result, s.leases.AwaitAppliedEverywhere(ctx, done.Position)
	}
}

// planTransaction checks the preconditions of tx and computes its commands.
func (s *Store) planTransaction(ctx context.Context, tx record.Transaction, plan *transactionPlan) error {
	for _, w := range tx.Users {
		if err := s.planUserWrite(ctx, w, plan); err != nil {
			return err
		}
	}
	if err := s.planDocumentWrites(tx, plan); err != nil {
		return err
	}
	if err := s.planRealmRules(tx, plan); err != nil {
		return err
	}
	for _, cutoff := range tx.Cutoffs {
		if err := s.planCutoff(cutoff, plan); err != nil {
			return err
		}
	}
	for _, put := range tx.Jobs {
		plan.commands = append(plan.commands, record.PutToken{Put: put, At: s.config.Now()})
	}
	return nil
}

// lockKeysOf returns the keys that tx must lock, as far as they are known without reading the store.
func lockKeysOf(tx record.Transaction) (keys [][]byte) {
	for _, w := range tx.Users {
		keys = append(keys, record.IdentityKey(w.Realm, w.Name))
	}
	for _, w := range tx.Documents {
		keys = append(keys, record.DocumentKey(w.Kind, w.Realm, w.ID))
		if closesRealm(w.DocumentWrite) { // waits for the writes that have found the realm open
			keys = append(keys, []byte(allKeys))
		}
	}
	for _, c := range tx.Cutoffs {
		keys = append(keys, record.IdentityKey(c.Realm, c.Username))
		if c.Keep != (session.ID{}) {
			keys = append(keys, record.SessionKey(c.Keep))
		}
	}
	return keys
}

// addsData reports whether tx must be refused on a nearly full disk. Changes of existing users are
// allowed there, so that failed logins still count toward account lockout.
func addsData(tx record.Transaction) bool {
	if tx.StartsDeletion {
		return false
	}
	return slices.ContainsFunc(tx.Users, func(w identity.Write) bool { return w.Record != nil }) ||
		slices.ContainsFunc(tx.Documents, func(w realm.ConditionalWrite) bool {
			isKey := w.Kind == realm.KindKeys || w.Kind == realm.KindRealmKeys // of bounded size, and a revocation must not wait for space
			return !w.Delete && !w.CheckOnly && !isKey && !closesRealm(w.DocumentWrite)
		})
}

// closesRealm reports whether a realm accepts no new data after w.
func closesRealm(w realm.DocumentWrite) bool {
	return w.Kind == realm.KindRealm && (w.Delete || realm.StateOf(w.Document) == realm.Deleting)
}
