package job

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"sojourn/cts/token"
)

// overLimitWorkers is the number of a lane's excess jobs that are recorded as failed at once.
const overLimitWorkers = 16

type tokenKey struct {
	kind token.Kind
	id   token.ID
}

// laneKey identifies a lane. The jobs that exceed a lane's limit have a separate one, so that they do
// not wait for a destination that hangs.
type laneKey struct {
	kind        Kind
	destination string
	overLimit   bool
}

// summary is the scheduler's view of a job's token. It omits the payload, which stays in the store.
type summary struct {
	key       tokenKey
	seq       uint64
	index     uint64 // raft index of the token's last write, which orders jobs that are due at the same time
	isDone    bool
	rate      *storedRate // not nil if the token holds a rate instead of a job
	isPending bool        // if false, the remaining fields are zero
	lane      laneKey
	origin    string
	isNew     bool          // no attempt has failed
	delay     time.Duration // until the next attempt is due
}

// entry is a pending job.
type entry struct {
	summary
	due    time.Time
	cancel context.CancelFunc // not nil during an attempt
}

func compareEntries(a, b *entry) int {
	return cmp.Or(a.due.Compare(b.due), cmp.Compare(a.index, b.index), bytes.Compare(a.key.id[:], b.key.id[:]))
}

// lane holds the pending jobs of one kind and destination. Lanes share no workers, so a slow
// destination delays no other.
type lane struct {
	key     laneKey
	size    int      // all pending jobs, whichever member runs them
	running int      // attempts in progress on this member
	waiting []*entry // this member's other jobs, sorted by compareEntries
	timer   *time.Timer
}

// result is the outcome of an attempt for the scheduler.
type result struct {
	stored    summary // the job's token afterward
	succeeded bool
	throttled bool
}

// scheduler tracks the cluster's pending jobs, and calls process for those that are assigned to this
// member when they are due.
type scheduler struct {
	handlers   map[Kind]Handler
	process    func(context.Context, summary) result
	saveRate   func(ctx context.Context, destination string, r rate)
	newContext func() (context.Context, context.CancelFunc) // for one attempt
	workers    sync.WaitGroup

	mu           sync.Mutex
	assignment   *assignment       // nil before the first call of assign, and after close
	observed     map[tokenKey]bool // the tokens written during the initial scan; nil afterward
	entries      map[tokenKey]*entry
	lanes        map[laneKey]*lane // has no empty lanes
	destinations destinations
}

func newScheduler(ctx context.Context, q *Queue) *scheduler {
	return &scheduler{
		newContext:   func() (context.Context, context.CancelFunc) { return context.WithCancel(ctx) },
		handlers:     q.config.Handlers,
		process:      q.process,
		saveRate:     q.saveRate,
		observed:     map[tokenKey]bool{},
		entries:      map[tokenKey]*entry{},
		lanes:        map[laneKey]*lane{},
		destinations: destinations{byName: map[string]*destination{}},
	}
}

// load adds a job from the initial scan, unless observe has seen a write of it, which may be newer.
func (s *scheduler) load(latest summary) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.observed[latest.key] {
		s.update(latest)
	}
}

func (s *scheduler) finishLoading() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.observed = nil
}

// observe records a write of a job's token.
func (s *scheduler) observe(latest summary) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.observed != nil {
		s.observed[latest.key] = true
	}
	s.update(latest)
}

// update adds, reschedules or removes a job. The caller must hold s.mu, as for all methods below that
// do not lock it.
func (s *scheduler) update(latest summary) {
	e := s.entries[latest.key]
	switch {
	case latest.rate != nil:
		s.destinations.adopt(*latest.rate)
	case e == nil && latest.isPending:
		s.add(latest)
	case e == nil || latest.seq <= e.seq:
	case e.cancel != nil: // finishAttempt continues from here
		e.advance(latest)
	default:
		l := s.lanes[e.lane]
		if i, found := slices.BinarySearchFunc(l.waiting, e, compareEntries); found {
			l.waiting = slices.Delete(l.waiting, i, i+1)
		}
		e.advance(latest)
		s.settle(e)
	}
}

func (e *entry) advance(latest summary) {
	e.seq = latest.seq
	e.index = latest.index
	e.isDone = latest.isDone
	e.isPending = latest.isPending
	e.isNew = latest.isNew
	e.due = time.Now().Add(latest.delay)
}

func (s *scheduler) add(latest summary) {
	e := &entry{summary: latest, due: time.Now().Add(latest.delay)}
	e.lane.overLimit = e.isNew && s.isFull(e.lane)
	if s.lanes[e.lane] == nil {
		s.lanes[e.lane] = &lane{key: e.lane}
		s.destinations.get(e.lane.destination).lanes++
	}
	s.lanes[e.lane].size++
	s.entries[e.key] = e
	s.settle(e)
}

func (s *scheduler) isFull(key laneKey) bool {
	limit := s.handlers[key.kind].Limit
	return limit > 0 && s.lanes[key] != nil && s.lanes[key].size >= limit
}

func (s *scheduler) isAssigned(e *entry) bool {
	return s.assignment != nil && s.assignment.includes(e.origin)
}

// settle removes a job that is neither waiting nor running, or makes it wait for its next attempt.
func (s *scheduler) settle(e *entry) {
	l := s.lanes[e.lane]
	d := s.destinations.get(e.lane.destination)
	if e.isDone {
		d.recordDone(time.Now())
	}
	if !e.isPending {
		delete(s.entries, e.key)
		l.size--
	} else if s.isAssigned(e) {
		i, _ := slices.BinarySearchFunc(l.waiting, e, compareEntries)
		l.waiting = slices.Insert(l.waiting, i, e)
	}
	s.dispatch(l)
	if l.size == 0 {
		delete(s.lanes, l.key)
		d.lanes--
	}
}

// dispatch starts those jobs of a lane that may start now, and sets a timer for the next one.
func (s *scheduler) dispatch(l *lane) {
	if l.timer != nil {
		l.timer.Stop()
	}
	h := s.handlers[l.key.kind]
	workers := max(h.Workers, 1)
	if l.key.overLimit {
		workers = overLimitWorkers
	}
	for len(l.waiting) > 0 && l.running < workers {
		d := s.destinations.get(l.key.destination)
		isPaced := !h.Urgent && !l.key.overLimit
		start := l.waiting[0].due
		if isPaced {
			start = latest(start, d.next)
		} else if !l.key.overLimit && !s.goesFirst(l) {
			start = latest(start, d.quietUntil)
		}
		if wait := time.Until(start); wait > 0 {
			l.timer = time.AfterFunc(wait, func() {
				s.mu.Lock()
				defer s.mu.Unlock()
				s.dispatch(l)
			})
			return
		}
		if isPaced {
			d.recordStart(time.Now(), h.Interval)
		}
		l.running++
		s.startAttempt(l.takeNext(d.isSlowed()))
	}
}

// goesFirst reports whether the jobs of a lane ignore the pace of their destination.
func (s *scheduler) goesFirst(l *lane) bool {
	h := s.handlers[l.key.kind]
	return h.Urgent && (h.MaxUrgent == 0 || l.size <= h.MaxUrgent)
}

// takeNext removes the job to start, given that the first one is due. If attempts are scarce, an untried job
// goes first, because the destination may refuse the others for their own faults.
func (l *lane) takeNext(areAttemptsScarce bool) *entry {
	if areAttemptsScarce {
		if i := slices.IndexFunc(l.waiting, func(e *entry) bool { return e.isNew }); i > 0 && time.Until(l.waiting[i].due) <= 0 {
			e := l.waiting[i]
			l.waiting = slices.Delete(l.waiting, i, i+1)
			return e
		}
	}
	e := l.waiting[0]
	l.waiting[0] = nil
	l.waiting = l.waiting[1:]
	return e
}

func (s *scheduler) startAttempt(e *entry) {
	ctx, cancel := s.newContext()
	e.cancel = cancel
	job := e.summary
	started := time.Now()
	s.workers.Go(func() {
		defer cancel()
		learned, isNews := s.finishAttempt(e, job.seq, started, s.process(ctx, job)) //nolint:contextcheck // the next attempt gets its own context
		if isNews {
			s.saveRate(ctx, job.lane.destination, learned)
		}
	})
}

// finishAttempt records the result of an attempt that started from the token's version startSeq. It returns
// the destination's rate, and whether that must be stored.
func (s *scheduler) finishAttempt(e *entry, startSeq uint64, started time.Time, r result) (rate, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.seq == startSeq || r.stored.seq > e.seq { // otherwise, observe has seen this write or a later one
		e.advance(r.stored)
	}
	d := s.destinations.get(e.lane.destination)
	switch {
	case r.throttled:
		d.recordRefusal(time.Now())
		if s.goesFirst(s.lanes[e.lane]) {
			d.keepQuiet(e.due.Add(firstPause)) // leaves the destination's next capacity to the retry
		}
	case r.succeeded:
		d.recordSuccess(started, time.Now())
	}
	e.cancel = nil
	s.lanes[e.lane].running--
	s.settle(e)
	return d.rate, d.differsFrom(d.stored)
}

// assign starts the jobs that a includes, and cancels the attempts at all others.
func (s *scheduler) assign(a assignment) { s.setAssignment(&a) }

// close cancels all attempts, and waits for them.
func (s *scheduler) close() {
	s.setAssignment(nil)
	s.workers.Wait()
}

func (s *scheduler) setAssignment(a *assignment) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.assignment = a
	for _, l := range s.lanes {
		l.waiting = nil
	}
	for _, e := range s.entries {
		switch isAssigned := s.isAssigned(e); {
		case e.cancel != nil && !isAssigned:
			e.cancel()
		case e.cancel == nil && isAssigned:
			s.lanes[e.lane].waiting = append(s.lanes[e.lane].waiting, e)
		}
	}
	for _, l := range s.lanes {
		slices.SortFunc(l.waiting, compareEntries)
		s.dispatch(l)
	}
}

// countAssigned returns the number of this member's jobs, by kind.
func (s *scheduler) countAssigned() map[Kind]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := map[Kind]int{}
	for key, l := range s.lanes {
		counts[key.kind] += len(l.waiting) + l.running
	}
	return counts
}
