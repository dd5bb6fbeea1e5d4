package cts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"sojourn/cts/internal/memory"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

// maxRevocationFilterBytes limits the Bloom filter of the revocation list. A filter of this size has
// room for 50 million revocations.
const maxRevocationFilterBytes = 64 << 20

// revocationFilterBytes returns the size limit of the revocation list's Bloom filter: at most an
// eighth of memoryLimit bytes, because two filters exist while one is rebuilt.
func revocationFilterBytes(memoryLimit int64) int {
	return int(min(maxRevocationFilterBytes, memoryLimit/8))
}

// observe updates the in-memory index of revocations when applying a raft log entry has stored a
// revocation or deleted an expired one. effect describes one change that the entry made; changes to
// other data are ignored.
func (s *Revocations) observe(effect record.Effect) {
	switch e := effect.(type) {
	case record.SessionRevoked:
		if !e.Extended {
			s.reportChange(record.RevocationKey(e.ID), memory.RevocationCounts{Sessions: 1})
		}
	case record.RevocationExpired:
		s.reportChange(record.RevocationKey(e.ID), memory.RevocationCounts{Sessions: -1})
	case record.CutoffStored:
		var delta memory.RevocationCounts
		if !e.Replaced {
			delta.Cutoffs = 1
		}
		s.reportChange(record.CutoffKey(e.ID), delta)
	case record.CutoffExpired:
		s.reportChange(record.CutoffKey(e.ID), memory.RevocationCounts{Cutoffs: -1})
	}
}

// reportChange notifies the in-memory index of revocations that the revocation with the given
// database key was written or deleted. delta is the resulting change in the number of revocations.
// It schedules a rebuild of the index's Bloom filter if one is needed.
func (s *Revocations) reportChange(key []byte, delta memory.RevocationCounts) {
	index := s.index.Load()
	if index.Changed(key, delta); index.NeedsRebuild() {
		replication.Signal(s.scanDue)
	}
}

// resetIndex discards the in-memory index of revocations and builds a new one from the database.
// For a large database, the index's Bloom filter is built in the background, and lookups read the
// database until then. The caller must ensure that no raft log entries are applied during the call,
// so that each revocation is counted once.
func (s *Revocations) resetIndex() error {
	index := memory.NewRevocationIndex(s.config.revocationFilterBytes)
	s.index.Store(index)
	keys := s.fsm.Meta().Totals.Count
	scan, err := s.startScan(index, int(min(keys/2, math.MaxInt32))) //nolint:gosec // capped; a revocation has two database keys
	if err != nil {
		return err
	}
	if keys < cmp.Or(s.config.backgroundCheckKeys, state.DefaultBackgroundCheckKeys) {
		return scan.run(context.Background(), true)
	}
	if obsolete := s.firstScan.Swap(scan); obsolete != nil {
		obsolete.view.Close()
	}
	replication.Signal(s.scanDue)
	return nil
}

// maintainIndex builds and rebuilds the Bloom filter of the revocation index until the store closes.
// A read error is fatal for the store.
func (s *Revocations) maintainIndex() {
	ctx := s.rpc.Ctx
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.scanDue:
		}
		err := s.runDueScans(ctx)
		if err != nil && ctx.Err() == nil && !errors.Is(err, state.ErrClosed) && !errors.Is(err, state.ErrReplaced) {
			s.gate.Fail(err)
		}
	}
}

// runDueScans runs the pending database scans that build the Bloom filter of revocations: the
// initial scan after the index was reset, and a rebuild if the filter no longer suits the number of
// revocations.
func (s *Revocations) runDueScans(ctx context.Context) error {
	if scan := s.firstScan.Swap(nil); scan != nil {
		if err := scan.run(ctx, true); err != nil {
			return err
		}
	}
	for index := s.index.Load(); index.NeedsRebuild(); index = s.index.Load() {
		counts, _ := index.Counts()
		scan, err := s.startScan(index, counts.Total())
		if err != nil {
			return err
		}
		if err := scan.run(ctx, false); err != nil {
			return err
		}
	}
	return nil
}

// revocationScan builds a Bloom filter from the revocations in one view of the store.
type revocationScan struct {
	index *memory.RevocationIndex
	add   func(key []byte)
	view  *state.PinnedView
}

// startScan prepares a rebuild of the index's Bloom filter, and returns the scan that will fill it.
// It creates an empty filter sized for the given number of revocations, and only then opens a
// database snapshot to scan. In this order, a concurrent revocation is either added to the filter
// directly or is in the snapshot.
func (s *Revocations) startScan(index *memory.RevocationIndex, revocations int) (*revocationScan, error) {
	add := index.StartFilter(revocations)
	view, err := s.fsm.Pin()
	if err != nil {
		return nil, fmt.Errorf("read the revocation list: %w", err)
	}
	return &revocationScan{index: index, add: add, view: view}, nil
}

// run adds all revocations in the scan's database snapshot to the new Bloom filter, puts the filter
// into use and closes the snapshot. first is true for the initial scan of a new index, which also
// counts the revocations for it.
func (scan *revocationScan) run(ctx context.Context, first bool) error {
	defer scan.view.Close()
	addAll := func(prefix []byte, count *int) error {
		return scan.view.Keys(prefix, func(key []byte) error {
			scan.add(key)
			if first {
				*count++
			}
			return ctx.Err()
		})
	}
	var counts memory.RevocationCounts
	if err := errors.Join(addAll(record.RevocationsPrefix(), &counts.Sessions), addAll(record.CutoffsPrefix(), &counts.Cutoffs)); err != nil {
		return fmt.Errorf("read the revocation list: %w", err)
	}
	scan.index.FinishFilter(counts)
	return nil
}
