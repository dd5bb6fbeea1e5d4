package state

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"github.com/dgraph-io/badger/v4"

	"sojourn/cts/internal/disk"
	"sojourn/cts/record"
)

// Recover selects and verifies the state from which raft resumes applying log entries.
//
// writesIntact means that the previous process shut down cleanly or that the machine has not
// rebooted since. Recover then uses the newest state, if it is complete. Otherwise Recover falls
// back to the last checkpoint and raft replays the later entries, because a power loss may have
// dropped any of the writes since then. An incomplete checkpoint is reported as a
// *disk.DamagedError.
//
// Verification reads the whole store, which takes a second or two per million sessions. A large
// store with intact writes is verified in the background (see integrityCheck).
func (f *Machine) Recover(writesIntact bool) (err error) {
	defer disk.RecoverAsDamaged(f.opts.Dir, &err)
	checkpoint := f.opts.Checkpoints.Last()
	f.discardOldVersions(checkpoint.Index)
	if writesIntact {
		newest, err := f.newestMeta()
		if err == nil && newest.Applied < checkpoint.State.Applied {
			err = fmt.Errorf("%v is older than the checkpoint at %v", newest, checkpoint.State)
		}
		if err == nil && f.gapFree && newest.Totals.Count >= cmp.Or(f.opts.BackgroundCheckKeys, DefaultBackgroundCheckKeys) {
			f.setRecoveredMeta(newest)
			f.verifyInBackground(newest)
			return nil
		}
		if err == nil {
			err = f.verifyTotalsAt(newest.Applied, newest)
		}
		if err == nil {
			f.setRecoveredMeta(newest)
			f.integrity.markPassed()
			return nil
		}
		if _, ok := errors.AsType[*record.VersionError](err); ok {
			return disk.WrapDamaged(f.opts.Dir, err)
		}
		f.opts.Log.Warn("the latest state is incomplete: recovering from the last checkpoint", "err", err)
	}
	meta, err := f.metaAt(checkpoint.Index)
	if err != nil {
		return disk.WrapDamaged(f.opts.Dir, err)
	}
	if meta.Applied != checkpoint.State.Applied || meta.Totals != checkpoint.State.Totals {
		return disk.WrapDamaged(f.opts.Dir, fmt.Errorf("the checkpoint was taken at %v, but the store has %v", checkpoint.State, meta))
	}
	if err := f.verifyTotalsAt(checkpoint.Index, meta); err != nil {
		return disk.WrapDamaged(f.opts.Dir, err)
	}
	f.setRecoveredMeta(meta)
	f.integrity.markPassed()
	return nil
}

// setRecoveredMeta makes m the state machine's current metadata and publishes its applied index, so
// that reads see the recovered state.
func (f *Machine) setRecoveredMeta(m Meta) {
	f.metaMu.Lock()
	f.meta = m
	f.metaMu.Unlock()
	f.recent.restart(Summary{Applied: m.Applied, Totals: m.Totals})
	f.committed.Store(m.Applied)
	f.applied.publish(m.Applied)
}

// HighestAppliedIndex returns the index of the newest log entry that was committed to Badger. A
// raft log that ends before this index has lost entries.
func (f *Machine) HighestAppliedIndex() (index uint64, err error) {
	defer disk.RecoverAsDamaged(f.opts.Dir, &err)
	m, err := f.newestMeta()
	return m.Applied, disk.WrapDamaged(f.opts.Dir, err)
}

func (f *Machine) newestMeta() (Meta, error) { return f.metaAt(math.MaxUint64) }

func (f *Machine) metaAt(index uint64) (Meta, error) {
	txn := f.db.NewTransactionAt(index, false)
	defer txn.Discard()
	return readMeta(txn)
}

// verifyTotalsAt scans all data as of the log index, and returns an error if its key count or
// checksum differs from want.
func (f *Machine) verifyTotalsAt(index uint64, want Meta) error {
	txn := f.db.NewTransactionAt(index, false)
	defer txn.Discard()
	got, err := computeTotals(txn)
	if err != nil {
		return fmt.Errorf("integrity check: %w", err)
	}
	return compareTotals(got, want)
}

// compareTotals returns an integrity check error if the computed key count and checksum differ from
// those recorded in want.
func compareTotals(got record.Totals, want Meta) error {
	if got == want.Totals {
		return nil
	}
	return fmt.Errorf("integrity check failed: found %d keys with sum %016x, expected %v", got.Count, got.Sum, want)
}

// computeTotals returns the count and checksum of all keys visible in txn, excluding the store's
// metadata keys.
func computeTotals(txn *badger.Txn) (record.Totals, error) {
	var t record.Totals
	err := scan(txn, nil, nil, true, func(key, value []byte) (bool, error) {
		if !record.IsMetadataKey(key) {
			AddToTotals(&t, key, value)
		}
		return true, nil
	})
	return t, err
}
