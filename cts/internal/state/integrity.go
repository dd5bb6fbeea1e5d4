package state

import (
	"errors"
	"fmt"
	"time"

	"sojourn/cts/internal/disk"
	"sojourn/cts/record"
)

const (
	// beside is for how many keys nobody waits longer than a tenth of a second.
	beside = 200_000
	// provenAtOnce is how many keys are read before somebody else gets a turn who
	// needs the store for themselves.
	provenAtOnce = 10_000
)

// proof is that the store has all that it should: its count and sum are read from
// what is there. A large store serves meanwhile, if
//
//   - the last process closed it, or the kernel that took its writes still runs,
//   - all tables have their checksums, and
//   - the files are unbroken, so that they have a state that the store once was in,
//     from which the log is applied.
//
// What the proof could still find is a fault of Badger's or of ours, or that somebody
// removed the older of two tables in memory. Until it ends no checkpoint is taken, so
// the state at the last one and the log behind it stay, and nobody is given a copy of
// the store. If it fails, the store does: what was applied meanwhile may be wrong as
// well, and the next process goes back to the checkpoint and writes the store anew from
// there.
type proof struct {
	ended chan struct{} // closed when it is done, whatever came out
	given bool          // valid when it has ended
}

func (p *proof) end() {
	p.given = true
	close(p.ended)
}

// Proven reports whether the store is known to have all that it should.
func (f *Machine) Proven() bool {
	select {
	case <-f.proof.ended:
		return f.proof.given
	default:
		return false
	}
}

// awaitProof returns when the store is known to have all that it should.
func (f *Machine) awaitProof() error {
	<-f.proof.ended
	switch {
	case f.proof.given:
		return nil
	case f.Err() != nil:
		return f.Err()
	default:
		return ErrClosed
	}
}

// prove reads the state that has just been adopted, beside the service.
func (f *Machine) prove(want Meta) {
	s := standing{f: f}
	err := s.begin()
	f.side.Go(func() {
		began := time.Now()
		if err == nil {
			defer s.end()
			err = s.prove(want)
		}
		switch {
		case err == nil:
			f.o.Log.Debug("store integrity check passed", "keys", want.Totals.Count, "took", time.Since(began).Round(time.Millisecond))
			f.proof.end()
		case errors.Is(err, ErrReplaced): // by what was proven when it was installed
			f.proof.end()
		case errors.Is(err, ErrClosed):
			close(f.proof.ended)
		default:
			f.fail(disk.Damaged(f.o.Dir, err))
			close(f.proof.ended)
		}
	})
}

// prove compares what is there with what should be.
func (s *standing) prove(want Meta) (err error) {
	defer disk.Catch(s.f.o.Dir, &err)
	var t record.Totals
	var next []byte // where the next piece begins
	for more := true; more; {
		more = false
		read := 0
		err := s.view(func(v View) error {
			return v.Scan(nil, next, func(key, value []byte) (bool, error) {
				if s.f.closing.Load() {
					return false, ErrClosed
				}
				if read++; read > provenAtOnce {
					next, more = append(next[:0], key...), true
					return false, nil
				}
				if !record.Own(key) {
					Add(&t, key, value)
				}
				return true, nil
			})
		})
		if err != nil {
			return fmt.Errorf("integrity check: %w", err)
		}
	}
	return compare(t, want)
}
