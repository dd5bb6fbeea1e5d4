package state

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"sojourn/cts/record"
)

// Results is the state machine's response to a raft log entry. It holds one result for each
// command, or the error that prevented the entry from being applied.
type Results struct {
	Each []record.Result
	Err  error
}

// Apply implements raft.FSM.
func (f *Machine) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// StoreConfiguration implements raft.ConfigurationStore. It does nothing, because ApplyBatch
// already stores configuration entries.
func (f *Machine) StoreConfiguration(uint64, raft.Configuration) {}

// ApplyBatch implements raft.BatchingFSM. It returns a Results for each command entry, and nil for
// entries that were already applied before a restart.
func (f *Machine) ApplyBatch(logs []*raft.Log) []any {
	responses := make([]any, len(logs))
	b := batch{fsm: f, nextMeta: f.meta}
	done := 0 // logs[:done] are committed to Badger or were skipped
	err := f.Err()
	for i, l := range logs {
		if err != nil {
			break
		}
		f.lastSeenIndex = l.Index
		if l.Index <= f.meta.Applied {
			done = i + 1
			continue
		}
		var e record.Entry
		if l.Type == raft.LogCommand {
			if e, err = record.DecodeEntry(l.Data); err != nil {
				err = fmt.Errorf("entry %d: %w", l.Index, err)
				break
			}
		}
		needsOwnTx := wipesStore(e)
		if b.size > maxBatchBytes || b.tx.hasSpilled() || needsOwnTx {
			if err = b.commit(); err != nil {
				break
			}
			done = i
		}
		if responses[i], err = b.apply(l, e); err != nil {
			err = fmt.Errorf("entry %d: %w", l.Index, err)
			break
		}
		f.recent.add(Summary{Applied: l.Index, Totals: b.nextMeta.Totals})
		if needsOwnTx {
			if err = b.commit(); err == nil {
				done = i + 1
			}
		}
	}
	if err == nil {
		if err = b.commit(); err == nil {
			return responses
		}
	}
	b.discard()
	if errors.Is(err, ErrClosed) {
		f.err.CompareAndSwap(nil, &err) // later entries must not be applied without this one
	} else {
		f.fail(err)
	}
	for i := done; i < len(logs); i++ {
		responses[i] = Results{Err: err}
	}
	return responses
}

// wipesStore reports whether a log entry contains a command that deletes all data. Such an entry
// needs a separate transaction, because it scans the committed data and would miss uncommitted
// changes.
func wipesStore(entry record.Entry) bool {
	for _, c := range entry.Commands {
		if len(c) > 0 && record.Op(c[0]) == record.OpWipe {
			return true
		}
	}
	return false
}

// batch applies consecutive raft log entries in one transaction.
type batch struct {
	fsm      *Machine
	tx       *tx
	nextMeta Meta
	effects  []record.Effect

	size              int // total size of the batched log entries, in bytes
	entries, commands uint64
}

// begin starts the batch's transaction if it has none yet, waiting first while the disk is full.
func (b *batch) begin() error {
	if b.tx != nil {
		return nil
	}
	if !b.fsm.opts.WaitForSpace() {
		return ErrClosed
	}
	readIndex := b.fsm.meta.Applied
	b.tx = &tx{db: b.fsm.db, txn: b.fsm.db.NewTransactionAt(readIndex, true), readIndex: readIndex, totals: &b.nextMeta.Totals, waitForSpace: b.fsm.opts.WaitForSpace, changes: b.fsm.changesBuf[:0]}
	return nil
}

// apply applies the raft log entry l within the batch's transaction and returns the response for
// raft. entry is the decoded data of l if l is a command entry.
func (b *batch) apply(l *raft.Log, entry record.Entry) (any, error) {
	if err := b.begin(); err != nil {
		return nil, err
	}
	b.tx.index = l.Index
	b.size += len(l.Data)
	b.entries++
	b.commands += uint64(len(entry.Commands))
	b.nextMeta.Applied, b.nextMeta.Term = l.Index, l.Term
	switch l.Type {
	case raft.LogConfiguration:
		b.nextMeta.ConfigIndex, b.nextMeta.Config = l.Index, append([]byte(nil), l.Data...)
		return nil, nil
	case raft.LogCommand:
		return b.applyCommands(l, entry)
	default:
		return nil, nil
	}
}

// applyCommands applies each command of a log entry and returns their Results. If the entry was
// prepared in a different raft term than it was appended in, every command fails with
// record.ErrStaleTerm.
func (b *batch) applyCommands(l *raft.Log, e record.Entry) (any, error) {
	results := make([]record.Result, len(e.Commands))
	for i, data := range e.Commands {
		if e.Term != l.Term {
			results[i].Err = record.ErrStaleTerm
			continue
		}
		c, err := record.DecodeCommand(data)
		if err != nil {
			return nil, err
		}
		if raise, ok := c.(record.RaiseLevel); ok {
			if err := b.fsm.beforeLevel(int(raise.Level)); err != nil {
				return nil, err
			}
		}
		results[i], err = record.Apply(b.tx, l.Index, c, func(e record.Effect) { b.effects = append(b.effects, e) })
		if err = errors.Join(err, b.tx.err); err != nil {
			return nil, err
		}
	}
	return Results{Each: results}, nil
}

// commit commits the batch's transaction to Badger, reports the resulting data changes to the
// Observe callback, and then publishes the new applied log index.
func (b *batch) commit() error {
	if b.tx == nil {
		return nil
	}
	b.tx.set(record.MetaKey(), b.nextMeta.encode())
	if b.tx.err != nil {
		return b.tx.err
	}
	if err := b.tx.commit(b.nextMeta.Applied); err != nil {
		return fmt.Errorf("commit: %w", err)
	}
	f := b.fsm
	if f.changesBuf = nil; cap(b.tx.changes) <= maxReusedChanges {
		clear(b.tx.changes)
		f.changesBuf = b.tx.changes
	}
	f.metaMu.Lock()
	f.meta = b.nextMeta
	f.metaMu.Unlock()
	f.committed.Store(b.nextMeta.Applied)
	if len(b.effects) > 0 {
		f.opts.Observe(b.effects)
	}
	f.applied.publish(b.nextMeta.Applied)
	f.entries.Add(b.entries)
	f.commands.Add(b.commands)
	f.bytes.Add(uint64(b.size)) //nolint:gosec // a length is never negative
	b.entries, b.commands = 0, 0
	b.tx, b.effects, b.size = nil, nil, 0
	return nil
}

func (b *batch) discard() {
	if b.tx != nil {
		b.tx.txn.Discard()
	}
}
