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

// observe updates the revocation index with one effect of an applied log entry.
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

// reportChange passes a write to the index, and schedules a rebuild of its Bloom filter if needed.
func (s *Revocations) reportChange(key []byte, delta memory.RevocationCounts) {
	index := s.index.Load()
	if index.Changed(key, delta); index.NeedsRebuild() {
		replication.Signal(s.scanDue)
	}
}

// resetIndex replaces the revocation index with a new one for the data that is in Badger. A large
// store builds the Bloom filter in the background, and reads revocations from Badger until then. No
// log entries may be applied while resetIndex runs, so that each revocation is counted once.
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

// runDueScans builds the first Bloom filter of a new index, and rebuilds a filter that no longer
// suits the number of revocations.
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

// startScan begins a Bloom filter for about the given number of revocations. It opens the view
// after that, so that the filter cannot miss a concurrent write.
func (s *Revocations) startScan(index *memory.RevocationIndex, revocations int) (*revocationScan, error) {
	add := index.StartFilter(revocations)
	view, err := s.fsm.Pin()
	if err != nil {
		return nil, fmt.Errorf("read the revocation list: %w", err)
	}
	return &revocationScan{index: index, add: add, view: view}, nil
}

// run adds all revocations in the view to the filter, puts the filter into use and closes the view.
// The first scan of an index also provides its counts.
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
