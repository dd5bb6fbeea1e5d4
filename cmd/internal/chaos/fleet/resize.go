package fleet

import (
	"context"
	"errors"
	"sync"
)

// Grow starts n new members at once, as an autoscaler does, and returns their indexes when all are
// ready. They all run the current release (Config.Binary) with identical values of the --expect
// flag.
func (f *Fleet) Grow(ctx context.Context, n int) ([]int, error) {
	var added []int
	expect := (len(f.AllMembers())+n)/2 + 1
	for range n {
		added = append(added, len(f.members))
		if err := f.addMember(ctx, expect, false); err != nil {
			return nil, err
		}
	}
	return added, f.WaitReady(ctx, added...)
}

// Retire permanently removes the given members from the fleet. It shuts them down gracefully and
// concurrently, and AllMembers then omits them.
func (f *Fleet) Retire(members ...int) error {
	errs := make([]error, len(members))
	var wg sync.WaitGroup
	for n, i := range members {
		f.members[i].retired = true
		wg.Go(func() { errs[n] = f.Terminate(i) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// RunsPreviousBinary reports whether member i runs Config.PreviousBinary.
func (f *Fleet) RunsPreviousBinary(i int) bool { return f.members[i].previous }
