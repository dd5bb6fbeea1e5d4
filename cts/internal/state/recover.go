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

// Recover makes the store readable at the state that log entries are to be
// applied to from here on.
//
// With trust (the last process closed the store, or the kernel that took its
// writes still runs) that is the newest state, if all of it is there. Else, or
// if not, it is the last checkpoint, and the entries after it are applied
// again: a power cut may have lost some of what was written since, in any
// order. A checkpoint that is not all there is a *disk.DamagedError.
//
// It reads the whole store, which takes a second or two for a million sessions. A
// large one whose newest state is to be trusted is read beside its service: see
// proof.
func (f *Machine) Recover(trust bool) (err error) {
	defer disk.Catch(f.o.Dir, &err)
	from := f.o.Checkpoints.Last()
	f.giveUp(from.Index)
	if trust {
		newest, err := f.newest()
		if err == nil && newest.Applied < from.State.Applied {
			err = fmt.Errorf("%v is older than the checkpoint at %v", newest, from.State)
		}
		if err == nil && f.unbroken && newest.Totals.Count >= cmp.Or(f.o.Beside, beside) {
			f.adopt(newest)
			f.prove(newest)
			return nil
		}
		if err == nil {
			err = f.verify(newest.Applied, newest)
		}
		if err == nil {
			f.adopt(newest)
			f.proof.end()
			return nil
		}
		if _, ok := errors.AsType[*record.VersionError](err); ok {
			return disk.Damaged(f.o.Dir, err)
		}
		f.o.Log.Warn("the latest state is incomplete: recovering from the last checkpoint", "err", err)
	}
	found, err := f.metaAt(from.Index)
	if err != nil {
		return disk.Damaged(f.o.Dir, err)
	}
	if found.Applied != from.State.Applied || found.Totals != from.State.Totals {
		return disk.Damaged(f.o.Dir, fmt.Errorf("the checkpoint was taken at %v, but the store has %v", from.State, found))
	}
	if err := f.verify(from.Index, found); err != nil {
		return disk.Damaged(f.o.Dir, err)
	}
	f.adopt(found)
	f.proof.end()
	return nil
}

func (f *Machine) adopt(m Meta) {
	f.saved.Lock()
	f.meta = m
	f.saved.Unlock()
	f.committed.Store(m.Applied)
	f.applied.publish(m.Applied)
}

// Newest is the highest log index that anything in the store was written for:
// the log must reach as far, or has lost entries.
func (f *Machine) Newest() (index uint64, err error) {
	defer disk.Catch(f.o.Dir, &err)
	m, err := f.newest()
	return m.Applied, disk.Damaged(f.o.Dir, err)
}

func (f *Machine) newest() (Meta, error) { return f.metaAt(math.MaxUint64) }

func (f *Machine) metaAt(index uint64) (Meta, error) {
	txn := f.db.NewTransactionAt(index, false)
	defer txn.Discard()
	return readMeta(txn)
}

// verify reads all there is at an index and compares it with what should be.
func (f *Machine) verify(index uint64, want Meta) error {
	txn := f.db.NewTransactionAt(index, false)
	defer txn.Discard()
	got, err := totals(txn)
	if err != nil {
		return fmt.Errorf("integrity check: %w", err)
	}
	return compare(got, want)
}

func compare(got record.Totals, want Meta) error {
	if got == want.Totals {
		return nil
	}
	return fmt.Errorf("integrity check failed: found %d keys with sum %016x, expected %v", got.Count, got.Sum, want)
}

func totals(txn *badger.Txn) (record.Totals, error) {
	var t record.Totals
	err := scan(txn, nil, nil, true, func(key, value []byte) (bool, error) {
		if !record.Own(key) {
			Add(&t, key, value)
		}
		return true, nil
	})
	return t, err
}
