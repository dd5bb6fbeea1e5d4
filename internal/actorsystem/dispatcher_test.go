package actorsystem

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// TestPoolDispatcher checks that blocked tasks delay no other task, that idle workers are limited and reused, and
// that Close stops all workers. The synctest bubble fails the test if a goroutine remains.
func TestPoolDispatcher(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var d PoolDispatcher
		var started atomic.Int64
		block := func(tasks int) (unblock func()) {
			gate := make(chan struct{})
			for range tasks {
				d.Schedule(func() {
					started.Add(1)
					<-gate
				})
			}
			synctest.Wait()
			return func() {
				close(gate)
				synctest.Wait()
			}
		}
		unblock := block(2 * maxIdleWorkers)
		if n := started.Load(); n != 2*maxIdleWorkers {
			t.Errorf("%d of %d tasks started", n, 2*maxIdleWorkers)
		}
		unblock()
		unblock = block(10)
		if n := len(d.idle); n != maxIdleWorkers-10 {
			t.Errorf("%d workers are idle, want %d", n, maxIdleWorkers-10)
		}
		d.Close()
		unblock()
	})
}
