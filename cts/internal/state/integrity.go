package state

import (
	"errors"
	"fmt"
	"time"

	"sojourn/cts/internal/disk"
	"sojourn/cts/record"
)

const (
	// DefaultBackgroundCheckKeys is the number of keys at or above which the startup integrity
	// check runs in the background. Checking fewer keys delays startup by at most 0.1 s.
	DefaultBackgroundCheckKeys = 200_000
	// checkBatchKeys is how many keys the integrity check reads before it releases the read lock,
	// so that Close or a snapshot installation can proceed.
	checkBatchKeys = 10_000
)

// integrityCheck tracks the startup scan that verifies the store's key count and checksum. A large
// store serves requests during the scan if all of these conditions hold:
//
//   - The previous process shut down cleanly, or the machine has not rebooted since.
//   - All Badger tables have valid checksums.
//   - The files have no gaps, so they hold a past state of the store onto which the log can be
//     replayed.
//
// The scan can then only find a bug in Badger or Sojourn, or that the older of two memtable files
// was deleted. Until it finishes, the store creates no backup, snapshot or checkpoint, so the last
// checkpoint and the log after it are retained. If the scan fails, the store fails too, because the
// entries applied in the meantime may have produced wrong data. The next process then rebuilds the
// store from the checkpoint.
type integrityCheck struct {
	done   chan struct{} // closed when the check has finished, whatever the result
	passed bool          // valid only after done is closed
}

func (c *integrityCheck) markPassed() {
	c.passed = true
	close(c.done)
}

// IntegrityVerified reports whether the startup check of the store's key count and checksum has
// finished and passed.
func (f *Machine) IntegrityVerified() bool {
	select {
	case <-f.integrity.done:
		return f.integrity.passed
	default:
		return false
	}
}

// awaitIntegrityCheck blocks until the startup integrity check has finished. It returns an error if
// the check failed or the store was closed.
func (f *Machine) awaitIntegrityCheck() error {
	<-f.integrity.done
	switch {
	case f.integrity.passed:
		return nil
	case f.Err() != nil:
		return f.Err()
	default:
		return ErrClosed
	}
}

// verifyInBackground starts a goroutine that verifies the recovered data against the key count and
// checksum in want, while the store serves requests. A mismatch stops the state machine.
func (f *Machine) verifyInBackground(want Meta) {
	r := pinnedReader{fsm: f}
	err := r.open()
	f.background.Go(func() {
		start := time.Now()
		if err == nil {
			defer r.close()
			err = r.verifyTotals(want)
		}
		switch {
		case err == nil:
			f.opts.Log.Debug("store integrity check passed", "keys", want.Totals.Count, "took", time.Since(start).Round(time.Millisecond))
			f.integrity.markPassed()
		case errors.Is(err, ErrReplaced): // a snapshot replaced the data and was verified during its installation
			f.integrity.markPassed()
		case errors.Is(err, ErrClosed):
			close(f.integrity.done)
		default:
			f.fail(disk.WrapDamaged(f.opts.Dir, err))
			close(f.integrity.done)
		}
	})
}

// verifyTotals scans all data at the pinned log index in batches, and returns an error if its key
// count or checksum differs from want.
func (r *pinnedReader) verifyTotals(want Meta) (err error) {
	defer disk.RecoverAsDamaged(r.fsm.opts.Dir, &err)
	var got record.Totals
	var nextKey []byte // first key of the next batch
	for more := true; more; {
		more = false
		keysRead := 0
		err := r.view(func(v View) error {
			return v.Scan(nil, nextKey, func(key, value []byte) (bool, error) {
				if r.fsm.closing.Load() {
					return false, ErrClosed
				}
				if keysRead++; keysRead > checkBatchKeys {
					nextKey, more = append(nextKey[:0], key...), true
					return false, nil
				}
				if !record.IsMetadataKey(key) {
					AddToTotals(&got, key, value)
				}
				return true, nil
			})
		})
		if err != nil {
			return fmt.Errorf("integrity check: %w", err)
		}
	}
	return compareTotals(got, want)
}
