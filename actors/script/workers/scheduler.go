package workers

import (
	"context"
	"hash/maphash"
	"os/exec"
	"slices"
	"sync"
	"time"

	"sojourn/internal/unavailable"
)

// places are the workers that there are, and the scripts that wait for one. The first worker is
// started by the first script; another one when all have had theirs for long. A script that was
// slow may have half of the places, however many logins have it: so others go on.
type places struct {
	command     func() (*exec.Cmd, error)
	unconfined  func(reason string)
	most, queue int

	mu       sync.Mutex
	all      map[*worker]struct{}
	idle     []*worker // the last one has been used last
	waiting  []*place
	slow     map[uint64]struct{} // hashes of scripts
	held     int                 // places that these have
	starting bool
	retiring bool // retire is due
	closed   bool
}

// place is what a script waits for, and has.
type place struct {
	*worker

	text  uint64
	given chan error
	long  *time.Timer
	held  bool // by a script that is slow
	left  bool
}

const (
	long    = 20 * time.Millisecond // for a script to have a worker
	retired = time.Minute           // without a script
	known   = 10000                 // slow scripts, at most
)

var textSeed = maphash.MakeSeed() //nolint:gochecknoglobals // of place.text

// take waits for a worker.
func (s *places) take(ctx context.Context, text string) (*place, error) {
	p := &place{text: maphash.String(textSeed, text), given: make(chan error, 1)}
	if err := s.wait(p); err != nil {
		return nil, err
	}
	select {
	case err := <-p.given:
		return p, err
	case <-ctx.Done():
	}
	s.mu.Lock()
	at := slices.Index(s.waiting, p)
	if at >= 0 {
		s.waiting = slices.Delete(s.waiting, at, at+1)
	}
	s.mu.Unlock()
	if at < 0 && <-p.given == nil { // it came meanwhile
		s.leave(p)
	}
	return nil, unavailable.FromContextError(context.Cause(ctx))
}

func (s *places) wait(p *place) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return &unavailable.Error{Reason: "this member is stopping", RetryAfter: time.Second}
	}
	if len(s.waiting) >= s.queue {
		return &unavailable.Error{Reason: "too many scripts are waiting to run", RetryAfter: time.Second}
	}
	s.waiting = append(s.waiting, p)
	s.match()
	return nil
}

// match gives idle workers to those who wait longest and may have one. Its caller holds mu.
func (s *places) match() {
	if len(s.all) == 0 && len(s.waiting) > 0 {
		s.start()
	}
	for i := 0; i < len(s.waiting) && len(s.idle) > 0; {
		p := s.waiting[i]
		_, slow := s.slow[p.text]
		if slow && s.held >= max(s.most/2, 1) {
			i++
			continue
		}
		if p.held = slow; slow {
			s.held++
		}
		last := len(s.idle) - 1
		p.worker, s.idle = s.idle[last], s.idle[:last]
		p.long = time.AfterFunc(long, func() { s.lags(p) })
		s.waiting = slices.Delete(s.waiting, i, i+1)
		p.given <- nil
	}
}

// lags is told of a script that has its worker for long. It sees to it that there is one for
// the next script.
func (s *places) lags(p *place) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.left {
		return
	}
	if len(s.slow) >= known {
		clear(s.slow)
	}
	s.slow[p.text] = struct{}{}
	if !p.held {
		p.held = true
		s.held++
	}
	if len(s.idle) == 0 && len(s.all) < s.most {
		s.start()
	}
}

// leave gives a place back.
func (s *places) leave(p *place) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.left = true; p.long.Stop() {
		delete(s.slow, p.text)
	}
	if p.held {
		s.held--
	}
	s.put(p.worker)
	s.match()
}

// put has a worker wait for scripts, unless it has ended. Its caller holds mu.
func (s *places) put(w *worker) {
	if w.ended {
		delete(s.all, w)
		if len(s.waiting) > 0 {
			s.start()
		}
		return
	}
	w.since = time.Now()
	if s.idle = append(s.idle, w); !s.retiring {
		s.retiring = true
		time.AfterFunc(retired, s.retire)
	}
}

// start has one more worker started, unless that is under way. Its caller holds mu.
func (s *places) start() {
	if s.starting || s.closed {
		return
	}
	s.starting = true
	go func() {
		w, err := startWorker(s.command, s.unconfined)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.starting = false
		if err != nil && len(s.all) > 0 {
			return // those that there are go on
		}
		if err != nil {
			for _, p := range s.waiting {
				p.given <- err
			}
			s.waiting = nil
			return
		}
		s.all[w] = struct{}{}
		if s.closed {
			w.kill()
		}
		s.put(w)
		s.match()
	}()
}

// retire ends workers that have waited for long.
func (s *places) retire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.idle) > 0 && time.Since(s.idle[0].since) >= retired {
		delete(s.all, s.idle[0])
		go s.idle[0].end()
		s.idle = s.idle[1:]
	}
	if s.retiring = len(s.idle) > 0; s.retiring {
		time.AfterFunc(retired-time.Since(s.idle[0].since), s.retire)
	}
}

func (s *places) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for w := range s.all {
		w.kill()
	}
	for _, w := range s.idle {
		w.end()
	}
	s.idle = nil
}
