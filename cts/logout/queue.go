package logout

import (
	"sync"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// maxWorkersPerClient limits the concurrent requests to one application.
const maxWorkersPerClient = 16

// job is a pending notification in the leader's memory.
type job struct {
	Notification
	id  token.ID
	seq uint64 // sequence number of the stored token
	// overLimit marks a notification that found its client's queue full, and must be abandoned.
	overLimit bool
	timer     *time.Timer // makes the job ready; guarded by queue.mu
}

// laneKey identifies the queue (lane) of one OAuth client. Notifications that exceed the client's queue
// limit have a separate lane, so that they do not wait for an application that hangs.
type laneKey struct {
	realm     realm.Name
	client    string
	overLimit bool
}

func (j *job) laneKey() laneKey { return laneKey{j.Realm, j.Client, j.overLimit} }

// lane holds the pending logout notifications (jobs) of one OAuth client. Lanes share no workers, so a
// slow application delays no other.
type lane struct {
	size    int // jobs that are waiting, ready or running
	workers int
	ready   []*job
}

// queue runs each job when it is due, and again for as long as process asks for a retry.
type queue struct {
	limit   int // jobs per client
	process func(*job) (delay time.Duration, retry bool)
	workers sync.WaitGroup

	mu     sync.Mutex
	closed bool
	jobs   map[token.ID]*job
	lanes  map[laneKey]*lane // has no empty lanes
}

func newQueue(limit int, process func(*job) (time.Duration, bool)) *queue {
	return &queue{limit: limit, process: process, jobs: map[token.ID]*job{}, lanes: map[laneKey]*lane{}}
}

// add schedules j to run after delay, unless the queue already has a job with its ID. It does not block.
func (q *queue) add(j *job, delay time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.jobs[j.id] != nil {
		return
	}
	if l := q.lanes[j.laneKey()]; l != nil && l.size >= q.limit {
		j.overLimit, delay = true, 0
	}
	l := q.lanes[j.laneKey()]
	if l == nil {
		l = &lane{}
		q.lanes[j.laneKey()] = l
	}
	q.jobs[j.id] = j
	l.size++
	q.startTimer(l, j, delay)
}

// startTimer makes j ready after delay. The caller must hold q.mu.
func (q *queue) startTimer(l *lane, j *job, delay time.Duration) {
	if q.closed {
		return
	}
	j.timer = time.AfterFunc(delay, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		l.ready = append(l.ready, j)
		if !q.closed && l.workers < maxWorkersPerClient {
			l.workers++
			q.workers.Go(func() { q.work(l) })
		}
	})
}

// work runs the ready jobs of a lane until there are none.
func (q *queue) work(l *lane) {
	for j := q.takeReady(l); j != nil; j = q.takeReady(l) {
		delay, retry := q.process(j)
		q.release(l, j, delay, retry)
	}
}

// takeReady returns the next job of a lane. If it returns nil, the calling worker must exit.
func (q *queue) takeReady(l *lane) *job {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || len(l.ready) == 0 {
		l.workers--
		return nil
	}
	j := l.ready[0]
	l.ready[0], l.ready = nil, l.ready[1:]
	return j
}

// release schedules the retry of a job that has run, or removes the job.
func (q *queue) release(l *lane, j *job, delay time.Duration, retry bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if retry {
		q.startTimer(l, j, delay)
		return
	}
	delete(q.jobs, j.id)
	if l.size--; l.size == 0 {
		delete(q.lanes, j.laneKey())
	}
}

func (q *queue) len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.jobs)
}

// close stops the timers, and waits for the running jobs.
func (q *queue) close() {
	q.mu.Lock()
	q.closed = true
	for _, j := range q.jobs {
		if j.timer != nil {
			j.timer.Stop()
		}
	}
	q.mu.Unlock()
	q.workers.Wait()
}
