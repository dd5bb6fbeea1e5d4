package cts

import (
	"context"
	"errors"
	"slices"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// errOldLeader means that a transaction was not sent, because the leader may run release 0.4.0.
var errOldLeader = errors.New("the leader does not support transactions")

// checkUnderstood returns errOldLeader unless the member with the store ID leader can execute op.
func (a *Actor) checkUnderstood(op record.Operation, leader string) error {
	if _, isTransaction := op.(record.Transaction); !isTransaction || a.opts.Calls.Supports(placement.FeatureTransactions) {
		return nil
	}
	for _, m := range a.opts.Calls.Peers() {
		if m.Store == leader && m.Protocol >= int(placement.FeatureTransactions) {
			return nil
		}
	}
	return errOldLeader
}

// writeTransaction writes a Transaction or its short form. Until the feature level rises, it falls back
// to several steps if the leader or the size requires that.
func (a *Actor) writeTransaction(ctx context.Context, op record.ShortForm) (record.OperationResult, error) {
	if !a.opts.Calls.Supports(placement.FeatureTransactions) && !fitsOneEntry(op.Transaction()) {
		return a.commitInSteps(ctx, op.Transaction())
	}
	result, err := a.Write(ctx, op)
	if errors.Is(err, errOldLeader) {
		return a.commitInSteps(ctx, op.Transaction())
	}
	return result, err
}

// fitsOneEntry reports whether release 0.4.0 accepts the documents of tx in one operation.
func fitsOneEntry(tx record.Transaction) bool {
	const (
		maxWrites = 4096
		maxBytes  = 3 << 20
		overhead  = 64 // of a write's encoding
	)
	size := 0
	add := func(w realm.DocumentWrite) { size += len(w.Body) + len(w.ID) + len(w.Realm) + overhead }
	for _, w := range tx.Documents {
		add(w.DocumentWrite)
	}
	for _, w := range tx.Attached {
		add(w)
	}
	return size <= maxBytes && len(tx.Documents)+len(tx.Attached) <= maxWrites
}

// stepTimeout limits each step of a transaction, which continues although its caller has gone.
const stepTimeout = 10 * time.Second

// commitInSteps applies a transaction as a sequence of operations that a leader of release 0.4.0
// understands. A caller that hangs up does not interrupt the sequence, but a crash can. That leader
// cannot check a document without writing it, so it does not learn of such preconditions.
func (a *Actor) commitInSteps(ctx context.Context, tx record.Transaction) (result record.OperationResult, err error) {
	if tx.IsIndivisible && !isOneStep(tx) {
		return result, record.ErrNeedsSteps
	}
	step := func(op record.Operation) (record.OperationResult, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepTimeout)
		defer cancel()
		return a.Write(ctx, op)
	}
	for i, w := range tx.Users {
		for _, op := range splitUserWrite(w) {
			done, err := step(op)
			if err != nil {
				return result, err
			}
			if i == 0 {
				result.Identity = done.Identity
			}
		}
	}
	var attached []realm.DocumentWrite // those that can share an entry with the first document
	if fitsOneEntry(tx) {
		attached, tx.Attached = tx.Attached, nil
	}
	for i, w := range tx.Documents {
		if w.CheckOnly {
			continue
		}
		done, err := step(shortFormOf(w, attached))
		if errors.Is(err, realm.ErrNoDocument) && !w.MustExist {
			result.Found = append(result.Found, false)
			continue
		}
		if err != nil {
			return result, err
		}
		if i == 0 {
			result.Document = done.Document
			result.Existed = done.Existed
		}
		result.Found = append(result.Found, done.Existed || w.Delete)
		attached = nil
	}
	var rest []record.Operation
	if len(attached) > 0 {
		rest = append(rest, record.WriteDocuments{Writes: attached})
	}
	for write := range slices.Chunk(tx.Attached, 1) {
		rest = append(rest, record.WriteDocuments{Writes: write})
	}
	for _, put := range tx.Jobs {
		rest = append(rest, record.PutToken{Put: put})
	}
	for _, op := range rest {
		if _, err := step(op); err != nil {
			return result, err
		}
	}
	return result, nil
}

// isOneStep reports whether commitInSteps needs only one operation for tx.
func isOneStep(tx record.Transaction) bool {
	written := slices.DeleteFunc(slices.Clone(tx.Documents), func(w realm.ConditionalWrite) bool { return w.CheckOnly })
	return len(written) <= 1 && len(tx.Users)+len(tx.Jobs) == 0 && fitsOneEntry(tx)
}

func shortFormOf(w realm.ConditionalWrite, attached []realm.DocumentWrite) record.Operation {
	if w.Delete {
		return record.RemoveDocument{Kind: w.Kind, Realm: w.Realm, ID: w.ID, Precondition: w.Precondition, Attached: attached}
	}
	return record.StoreDocument{Document: w.Document, Precondition: w.Precondition, Attached: attached}
}

func splitUserWrite(w identity.Write) (steps []record.Operation) {
	update := func(c identity.Change) {
		steps = append(steps, record.UpdateIdentity{Realm: w.Realm, Name: w.Name, Change: c})
	}
	if w.IfUnchanged != nil {
		update(*w.IfUnchanged)
	}
	switch change, isCombined := w.Change.(identity.CompareAndSet); {
	case isCombined && !change.IsConditional():
		for _, part := range change.Changes() {
			update(part)
		}
	case w.Change != nil:
		update(w.Change)
	case w.Record != nil:
		steps = append(steps, record.StoreIdentity{Identity: *w.Record, CreateOnly: w.IfAbsent, AllowDuplicateEmail: w.Exempt&identity.UniqueEmail != 0})
	default:
		steps = append(steps, record.DeleteIdentity{Realm: w.Realm, Name: w.Name})
	}
	return steps
}
