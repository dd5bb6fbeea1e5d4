package job_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cts/job"
	"sojourn/cts/job/jobtest"
)

// quota is a destination that accepts a fixed number of jobs in each minute.
type quota struct {
	perMinute int

	mu          sync.Mutex
	windowStart time.Time
	used        int
	accepted    map[job.Kind]int
	// waits holds the delay of each code that was queued after the first window.
	waits   []time.Duration
	started time.Time
}

func (q *quota) run(_ context.Context, j job.Job) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if time.Since(q.windowStart) >= time.Minute {
		q.windowStart = time.Now()
		q.used = 0
	}
	if q.used == q.perMinute {
		return job.Throttled(errors.New("451 quota exceeded"))
	}
	q.used++
	q.accepted[j.Kind]++
	if j.Kind == "code" && j.Created.Sub(q.started) > time.Minute {
		q.waits = append(q.waits, time.Since(j.Created))
	}
	return nil
}

func (q *quota) handlers() map[job.Kind]job.Handler {
	return map[job.Kind]job.Handler{"test": {Run: q.run, Workers: 2}, "code": {Run: q.run, MaxDelay: 15 * time.Second, Urgent: true}}
}

func (q *quota) count(kind job.Kind) int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.accepted[kind]
}

// Each leader is a new process, which knows only what is stored.
func TestLearnedPaceLeavesQuotaForUrgentJobsUnderEveryLeader(t *testing.T) {
	for _, perMinute := range []int{30, 100, 240} {
		synctest.Test(t, func(t *testing.T) {
			var store jobtest.Store
			server := &quota{perMinute: perMinute, accepted: map[job.Kind]int{}, started: time.Now()}
			m := store.Start(t, server.handlers())
			m.SetLeader(true)
			for range 3 * perMinute {
				enqueue(t, m, 0, "")
				synctest.Wait()
			}
			for server.count("test") < 3*perMinute {
				if time.Since(server.started) > 5*time.Minute {
					t.Fatalf("%d per minute: only %d jobs were accepted", perMinute, server.count("test"))
				}
				for range 2 {
					time.Sleep(8 * time.Second)
					m.Stop()
					m = store.Start(t, server.handlers())
					m.SetLeader(true)
				}
				if err := m.Enqueue(t.Context(), job.Job{Kind: "code"}); err != nil {
					t.Fatal(err)
				}
			}
			m.Stop()
			if len(server.waits) < 5 {
				t.Errorf("%d per minute: only %d codes were measured", perMinute, len(server.waits))
			}
			for _, wait := range server.waits {
				if wait > 4*time.Second {
					t.Errorf("%d per minute: a code waited %v", perMinute, wait)
				}
			}
		})
	}
}

// The next leader knows neither the burst nor the refusal, so it could not measure the rate. As with a mail server,
// the last accepted job finishes after that refusal.
func TestPaceIsLearnedFromOneRefusalAfterABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const perMinute = 101
		var store jobtest.Store
		server := &quota{perMinute: perMinute, accepted: map[job.Kind]int{}, started: time.Now()}
		handlers := map[job.Kind]job.Handler{"test": {Workers: 2, Run: func(ctx context.Context, j job.Job) error {
			err := server.run(ctx, j)
			if err == nil {
				time.Sleep(10 * time.Millisecond)
			}
			return err
		}}}
		m := store.Start(t, handlers)
		m.SetLeader(true)
		for range 3 * perMinute {
			enqueue(t, m, 0, "")
		}
		time.Sleep(time.Second)
		m.Stop()
		m = store.Start(t, handlers)
		m.SetLeader(true)
		time.Sleep(110 * time.Second)
		m.Stop()
		if got := server.count("test") - perMinute; got == 0 || got >= perMinute {
			t.Errorf("the second minute has %d jobs, want some but not the whole quota of %d", got, perMinute)
		}
	})
}

func TestLearnedPaceRecoversOnceTheLimitIsGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		limited := &quota{perMinute: 100, accepted: map[job.Kind]int{}}
		m := store.Start(t, limited.handlers())
		m.SetLeader(true)
		for range 101 {
			enqueue(t, m, 0, "")
		}
		time.Sleep(10 * time.Minute)

		unlimited := &quota{perMinute: -1, accepted: map[job.Kind]int{}}
		for _, batch := range []struct {
			size    int
			within  time.Duration
			arrives bool
		}{
			{size: 100, within: time.Minute, arrives: false},
			{size: 2500, within: 10 * time.Minute, arrives: true},
			{size: 100, within: time.Second, arrives: true},
		} {
			m.Stop()
			m = store.Start(t, unlimited.handlers())
			m.SetLeader(true)
			for range batch.size {
				enqueue(t, m, 0, "")
			}
			time.Sleep(batch.within)
			if pending := m.Metrics()["test"].Pending; (pending == 0) != batch.arrives {
				t.Errorf("%d of %d jobs are pending after %v", pending, batch.size, batch.within)
			}
		}
	})
}

func TestPassingTroubleDoesNotSlowLaterJobs(t *testing.T) {
	for name, tc := range map[string]struct {
		refusals int
		idle     time.Duration
	}{
		"one refusal":    {refusals: 1, idle: 5 * time.Second},
		"a short outage": {refusals: 2, idle: 10 * time.Second},
		"an outage":      {refusals: 4, idle: 2 * time.Hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			var store jobtest.Store
			var refusals atomic.Int32
			m := store.Start(t, map[job.Kind]job.Handler{"test": {Workers: 2, Run: func(context.Context, job.Job) error {
				if refusals.Add(-1) >= 0 {
					return job.Throttled(errors.New("451 try again"))
				}
				return nil
			}}})
			m.SetLeader(true)
			for range 20 {
				enqueue(t, m, 0, "")
				time.Sleep(2 * time.Second)
			}
			refusals.Store(int32(tc.refusals)) //nolint:gosec // a small constant
			enqueue(t, m, 0, "")
			time.Sleep(tc.idle)
			for range 100 {
				enqueue(t, m, 0, "")
			}
			time.Sleep(time.Second)
			if pending := m.Metrics()["test"].Pending; pending > 0 {
				t.Errorf("%s: %d jobs are pending", name, pending)
			}
		})
	}
}

// Such a server accepts the first retry after each pause, so it never refuses two jobs in a row.
func TestPaceIsLearnedFromAServerThatRefillsQuickly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		var refusals atomic.Int32
		var accepted atomic.Int64
		started := time.Now()
		m := store.Start(t, map[job.Kind]job.Handler{"test": {Workers: 2, Run: func(context.Context, job.Job) error {
			if accepted.Load() < 20+time.Since(started).Milliseconds()/500 { // a burst of 20, and then 2 per second
				accepted.Add(1)
				return nil
			}
			refusals.Add(1)
			return job.Throttled(errors.New("451 slow down"))
		}}})
		m.SetLeader(true)
		for range 300 {
			enqueue(t, m, 0, "")
		}
		time.Sleep(5 * time.Minute)
		if pending := m.Metrics()["test"].Pending; pending > 0 || refusals.Load() > 30 {
			t.Errorf("%d jobs are pending after %d refusals", pending, refusals.Load())
		}
	})
}
