package workers

import (
	"context"
	"hash/maphash"
	"os/exec"
	"slices"
	"sync"
	"time"

	"sojourn/internal/cache"
	"sojourn/internal/unavailable"
)

// scheduler assigns worker processes to waiting scripts. The first script starts the first worker,
// and another worker is started when a script runs slowly and no worker is idle. Scripts that are
// known to be slow may occupy at most half of the maximum number of workers, so they cannot starve
// other scripts.
type scheduler struct {
	newCommand            func() (*exec.Cmd, error)
	warnUnconfined        func(reason string)
	maxWorkers, maxQueued int

	mu           sync.Mutex
	workers      map[*worker]struct{}
	idle         []*worker // idle workers, with the most recently used last
	waiting      []*slot
	slowScripts  cache.Map[uint64, struct{}] // hashes of the scripts whose last run exceeded slowThreshold
	slowRunning  int                         // number of workers that are running slow scripts
	starting     bool
	idleTimerSet bool // true if a call of stopIdleWorkers is scheduled
	closed       bool
}

// slot is one script's claim on a worker. It waits in the scheduler's queue until a worker is
// assigned to it.
type slot struct {
	*worker

	scriptHash uint64
	assigned   chan error
	slowTimer  *time.Timer
	isSlow     bool // true if this slot is counted in scheduler.slowRunning
	released   bool
}

const (
	slowThreshold  = 20 * time.Millisecond // a script that holds a worker for longer counts as slow
	idleTimeout    = time.Minute           // a worker that is idle for this long is stopped
	maxSlowScripts = 10000                 // capacity of scheduler.slowScripts
)

var scriptHashSeed = maphash.MakeSeed() //nolint:gochecknoglobals // one seed per process for slot.scriptHash

// acquire waits until a worker is available for the script with the given source code. The caller
// must pass the returned slot to release. acquire fails if the queue is full or ctx ends.
func (s *scheduler) acquire(ctx context.Context, source string) (*slot, error) {
	sl := &slot{scriptHash: maphash.String(scriptHashSeed, source), assigned: make(chan error, 1)}
	if err := s.enqueue(sl); err != nil {
		return nil, err
	}
	select {
	case err := <-sl.assigned:
		return sl, err
	case <-ctx.Done():
	}
	s.mu.Lock()
	i := slices.Index(s.waiting, sl)
	if i >= 0 {
		s.waiting = slices.Delete(s.waiting, i, i+1)
	}
	s.mu.Unlock()
	if i < 0 && <-sl.assigned == nil { // a worker was assigned just as ctx ended
		s.release(sl)
	}
	return nil, unavailable.FromContextError(context.Cause(ctx))
}

// enqueue adds sl, a script's request for a worker process, to the queue. It returns an
// *unavailable.Error if the queue is full (backpressure) or the scheduler is closed.
func (s *scheduler) enqueue(sl *slot) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return &unavailable.Error{Reason: "this member is stopping", RetryAfter: time.Second}
	}
	if len(s.waiting) >= s.maxQueued {
		return &unavailable.Error{Reason: "too many scripts are waiting to run", RetryAfter: time.Second}
	}
	s.waiting = append(s.waiting, sl)
	s.assignWorkers()
	return nil
}

// assignWorkers gives idle workers to waiting scripts in FIFO order. It skips scripts that are
// known to be slow while slow scripts already occupy half of the maximum number of workers. The
// caller must hold s.mu.
func (s *scheduler) assignWorkers() {
	if len(s.workers) == 0 && len(s.waiting) > 0 {
		s.addWorker()
	}
	for i := 0; i < len(s.waiting) && len(s.idle) > 0; {
		sl := s.waiting[i]
		_, slow := s.slowScripts[sl.scriptHash]
		if slow && s.slowRunning >= max(s.maxWorkers/2, 1) {
			i++
			continue
		}
		if sl.isSlow = slow; slow {
			s.slowRunning++
		}
		last := len(s.idle) - 1
		sl.worker, s.idle = s.idle[last], s.idle[:last]
		sl.slowTimer = time.AfterFunc(slowThreshold, func() { s.markSlow(sl) })
		s.waiting = slices.Delete(s.waiting, i, i+1)
		sl.assigned <- nil
	}
}

// markSlow is called when a script has held its worker for slowThreshold. It records the script as
// slow and, if no worker is idle, starts another worker for the next script.
func (s *scheduler) markSlow(sl *slot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if sl.released {
		return
	}
	s.slowScripts.Put(sl.scriptHash, struct{}{}, maxSlowScripts)
	if !sl.isSlow {
		sl.isSlow = true
		s.slowRunning++
	}
	if len(s.idle) == 0 && len(s.workers) < s.maxWorkers {
		s.addWorker()
	}
}

// release returns the worker that a finished script used (in sl) to the pool. A script that
// finished within slowThreshold is removed from the set of slow scripts, which may use only some of
// the workers.
func (s *scheduler) release(sl *slot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if sl.released = true; sl.slowTimer.Stop() {
		delete(s.slowScripts, sl.scriptHash)
	}
	if sl.isSlow {
		s.slowRunning--
	}
	s.returnWorker(sl.worker)
	s.assignWorkers()
}

// returnWorker adds w to the idle list. If w has exited, it removes w instead and starts a
// replacement if scripts are waiting. The caller must hold s.mu.
func (s *scheduler) returnWorker(w *worker) {
	if w.stopped {
		delete(s.workers, w)
		if len(s.waiting) > 0 {
			s.addWorker()
		}
		return
	}
	w.idleSince = time.Now()
	if s.idle = append(s.idle, w); !s.idleTimerSet {
		s.idleTimerSet = true
		time.AfterFunc(idleTimeout, s.stopIdleWorkers)
	}
}

// addWorker starts another worker in the background, unless one is already starting. The caller
// must hold s.mu.
func (s *scheduler) addWorker() {
	if s.starting || s.closed {
		return
	}
	s.starting = true
	go func() {
		w, err := startWorker(s.newCommand, s.warnUnconfined)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.starting = false
		if err != nil && len(s.workers) > 0 {
			return // the existing workers will serve the queue
		}
		if err != nil {
			for _, sl := range s.waiting {
				sl.assigned <- err
			}
			s.waiting = nil
			return
		}
		s.workers[w] = struct{}{}
		if s.closed {
			w.kill()
		}
		s.returnWorker(w)
		s.assignWorkers()
	}()
}

// stopIdleWorkers stops the workers that have been idle for idleTimeout, and schedules its next
// call if idle workers remain.
func (s *scheduler) stopIdleWorkers() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.idle) > 0 && time.Since(s.idle[0].idleSince) >= idleTimeout {
		delete(s.workers, s.idle[0])
		go s.idle[0].stop()
		s.idle = s.idle[1:]
	}
	if s.idleTimerSet = len(s.idle) > 0; s.idleTimerSet {
		time.AfterFunc(idleTimeout-time.Since(s.idle[0].idleSince), s.stopIdleWorkers)
	}
}

// close kills all worker processes and makes the scheduler reject further scripts.
func (s *scheduler) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for w := range s.workers {
		w.kill()
	}
	for _, w := range s.idle {
		w.stop()
	}
	s.idle = nil
}
