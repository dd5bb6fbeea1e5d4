package job_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cts/job"
	"sojourn/cts/job/jobtest"
	"sojourn/cts/token"
	"sojourn/internal/unavailable"
)

// recorder collects the payloads of the jobs that have succeeded.
type recorder struct {
	mu   sync.Mutex
	done []string
}

func (r *recorder) run(_ context.Context, j job.Job) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.done = append(r.done, string(j.Payload))
	return nil
}

// expect checks the payloads since its last call.
func (r *recorder) expect(t *testing.T, want ...string) {
	t.Helper()
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Equal(r.done, want) {
		t.Errorf("ran %q, want %q", r.done, want)
	}
	r.done = nil
}

func only(h job.Handler) map[job.Kind]job.Handler { return map[job.Kind]job.Handler{"test": h} }

func enqueue(t *testing.T, m *jobtest.Member, id byte, payload string) token.ID {
	t.Helper()
	if err := m.Enqueue(t.Context(), job.Job{ID: token.ID{id}, Kind: "test", Payload: []byte(payload)}); err != nil {
		t.Fatal(err)
	}
	return token.ID{id}
}

func expectFailure(t *testing.T, m *jobtest.Member, id token.ID, reason string) {
	t.Helper()
	if failure, ok := errors.AsType[*job.FailedError](m.Await(t.Context(), id)); !ok || !strings.Contains(failure.Reason, reason) {
		t.Errorf("got the failure %v, want %q", failure, reason)
	}
}

func hang(ctx context.Context, _ job.Job) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestLeaderRunsJobsInOrderAndMergesDuplicates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		var ran recorder
		follower := store.Start(t, only(job.Handler{Run: hang}))
		leader := store.Start(t, only(job.Handler{Run: ran.run}))
		enqueue(t, follower, 9, "first")
		enqueue(t, follower, 9, "duplicate")
		enqueue(t, follower, 0, "second")
		enqueue(t, follower, 0, "third")
		ran.expect(t)
		leader.SetLeader(true)
		ran.expect(t, "first", "second", "third")
		enqueue(t, follower, 9, "late duplicate")
		ran.expect(t)
	})
}

func TestNewLeaderContinuesAndAwaitWorksOnFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		var ran recorder
		old := store.Start(t, only(job.Handler{Run: hang, MaxAttempts: 1}))
		old.SetLeader(true)
		id := enqueue(t, old, 1, "work")
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if _, ok := errors.AsType[*unavailable.Error](old.Await(ctx, id)); !ok {
			t.Error("Await did not report a pending job as unavailable")
		}
		old.SetLeader(false)
		awaited := make(chan error)
		go func() { awaited <- old.Await(t.Context(), id) }()
		store.Start(t, only(job.Handler{Run: ran.run})).SetLeader(true)
		if err := <-awaited; err != nil {
			t.Error(err)
		}
		ran.expect(t, "work")
	})
}

func TestRestartLoadsMoreJobsThanOnePage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		var ran recorder
		m := store.Start(t, only(job.Handler{}))
		var want []string
		for i := range 1100 {
			want = append(want, fmt.Sprint(i))
			enqueue(t, m, 0, want[i])
		}
		m.Stop()
		store.Start(t, only(job.Handler{Run: ran.run})).SetLeader(true)
		ran.expect(t, want...)
	})
}

func TestPolicyEndsRetries(t *testing.T) {
	refused := errors.New("refused")
	for name, c := range map[string]struct {
		handler  job.Handler
		err      error
		lifetime time.Duration
		attempts int64
		reason   string
	}{
		"attempts":  {handler: job.Handler{MaxAttempts: 3}, err: refused, lifetime: time.Hour, attempts: 3, reason: "refused"},
		"permanent": {err: job.Permanent(refused), lifetime: time.Hour, attempts: 1, reason: "refused"},
		"expiry":    {err: refused, lifetime: 10 * time.Second, attempts: 4, reason: "expired after this failure: refused"},
		"outage":    {handler: job.Handler{MaxAttempts: 1}, err: &unavailable.Error{RetryAfter: time.Second}, lifetime: 5 * time.Second, attempts: 5, reason: "expired before"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var store jobtest.Store
				var attempts atomic.Int64
				c.handler.Run = func(context.Context, job.Job) error {
					attempts.Add(1)
					return c.err
				}
				m := store.Start(t, only(c.handler))
				m.SetLeader(true)
				if err := m.Enqueue(t.Context(), job.Job{ID: token.ID{1}, Kind: "test", Expires: time.Now().Add(c.lifetime)}); err != nil {
					t.Fatal(err)
				}
				expectFailure(t, m, token.ID{1}, c.reason)
				if attempts.Load() != c.attempts {
					t.Errorf("%d attempts, want %d", attempts.Load(), c.attempts)
				}
			})
		})
	}
}

func TestDefaultPolicyNeverAbandons(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		repaired := time.Now().Add(2 * job.FailureRetention)
		m := store.Start(t, only(job.Handler{MaxDelay: time.Hour, OnFailure: func(job.Job, error) {}, Run: func(context.Context, job.Job) error {
			if time.Now().Before(repaired) {
				return errors.New("broken")
			}
			return nil
		}}))
		m.SetLeader(true)
		if err := m.Await(t.Context(), enqueue(t, m, 1, "")); err != nil || m.Metrics()["test"].Done != 1 {
			t.Errorf("error %v, metrics %+v", err, m.Metrics())
		}
	})
}

func TestJobOverLimitFailsWhileLaneHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		m := store.Start(t, only(job.Handler{Run: hang, Limit: 2}))
		m.SetLeader(true)
		enqueue(t, m, 1, "")
		enqueue(t, m, 2, "")
		expectFailure(t, m, enqueue(t, m, 3, ""), "the queue was full")
		synctest.Wait()
		if got := m.Metrics()["test"]; got != (job.Metrics{Failed: 1, OverLimit: 1, Pending: 2}) {
			t.Errorf("metrics: %+v", got)
		}
	})
}

func TestFailedJobsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		refuse := func(context.Context, job.Job) error { return job.Permanent(errors.New("no such mailbox")) }
		m := store.Start(t, only(job.Handler{Run: refuse, Limit: 3}))
		m.SetLeader(true)
		for i := range byte(10) {
			expectFailure(t, m, enqueue(t, m, i+1, ""), "no such mailbox")
			time.Sleep(time.Hour)
		}
		all := func(job.Job) bool { return true }
		if err := m.Retry(t.Context(), token.ID{1}, all); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		if kept, err := m.List(t.Context(), all); len(kept) != 3 || m.Metrics()["test"].Failed != 11 {
			t.Errorf("%d failed jobs are kept, want 3; metrics %+v, error %v", len(kept), m.Metrics(), err)
		}
	})
}

func TestJobsThatAreAlwaysRefusedDoNotStallOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		refuseBad := func(_ context.Context, j job.Job) error {
			if string(j.Payload) == "bad" {
				return job.Throttled(errors.New("451 temporary local problem"))
			}
			return nil
		}
		m := store.Start(t, only(job.Handler{Run: refuseBad, MaxDelay: 10 * time.Minute}))
		m.SetLeader(true)
		for range 8 {
			enqueue(t, m, 0, "bad")
		}
		time.Sleep(5 * time.Minute)
		for range 10 {
			enqueue(t, m, 0, "good")
		}
		time.Sleep(70 * time.Second)
		if got := m.Metrics()["test"]; got.Done != 10 {
			t.Errorf("metrics: %+v", got)
		}
	})
}

func TestThrottlingSlowsDestinationExceptUrgentJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		var ran recorder
		var accepted []time.Time
		refusals := 0
		limited := func(context.Context, job.Job) error { // accepts 30 jobs per minute
			if len(accepted) >= 30 && time.Since(accepted[len(accepted)-30]) < time.Minute {
				refusals++
				return job.Throttled(errors.New("too fast"))
			}
			accepted = append(accepted, time.Now())
			return nil
		}
		m := store.Start(t, map[job.Kind]job.Handler{"test": {Run: limited, MaxAttempts: 3}, "code": {Run: ran.run, Urgent: true}})
		m.SetLeader(true)
		for range 300 {
			enqueue(t, m, 0, "")
		}
		time.Sleep(20 * time.Second)
		if err := m.Enqueue(t.Context(), job.Job{Kind: "code", Payload: []byte("code")}); err != nil {
			t.Fatal(err)
		}
		ran.expect(t, "code")
		time.Sleep(15 * time.Minute)
		m.Stop()
		if len(accepted) != 300 || refusals > 60 {
			t.Errorf("%d jobs were accepted and %d refused", len(accepted), refusals)
		}
	})
}

// The destination has room for one job per second, which a backlog would take whenever it is free.
func TestRefusedUrgentJobGetsTheNextCapacity(t *testing.T) {
	for name, backlog := range map[string]job.Handler{"paced": {Workers: 2}, "urgent": {Workers: 8, Urgent: true, MaxUrgent: 8}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var store jobtest.Store
				var mu sync.Mutex
				var last time.Time
				codes := 0
				limited := func(_ context.Context, j job.Job) error {
					mu.Lock()
					defer mu.Unlock()
					if time.Since(last) < time.Second {
						return job.Throttled(errors.New("too fast"))
					}
					if last = time.Now(); j.Kind == "code" {
						codes++
					}
					return nil
				}
				backlog.Run = limited
				backlog.MaxDelay = 15 * time.Second
				m := store.Start(t, map[job.Kind]job.Handler{"test": backlog, "code": {Run: limited, MaxDelay: 15 * time.Second, Urgent: true}})
				m.SetLeader(true)
				for range 300 {
					enqueue(t, m, 0, "")
				}
				for sent := 1; sent <= 10; sent++ {
					time.Sleep(7300 * time.Millisecond)
					if err := m.Enqueue(t.Context(), job.Job{Kind: "code"}); err != nil {
						t.Fatal(err)
					}
					time.Sleep(4 * time.Second)
					mu.Lock()
					if codes != sent {
						t.Errorf("%d of %d codes were accepted in time", codes, sent)
					}
					mu.Unlock()
				}
				m.Stop()
			})
		})
	}
}

func TestFloodOfUrgentJobsPausesAfterARefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		var attempts atomic.Int32
		refuse := func(context.Context, job.Job) error {
			attempts.Add(1)
			return job.Throttled(errors.New("too fast"))
		}
		m := store.Start(t, map[job.Kind]job.Handler{"test": {Run: refuse, MaxDelay: 15 * time.Second, Workers: 8, Urgent: true, MaxUrgent: 8}})
		for range 300 {
			enqueue(t, m, 0, "")
		}
		m.SetLeader(true)
		time.Sleep(time.Minute)
		m.Stop()
		if got := attempts.Load(); got == 0 || got > 100 {
			t.Errorf("%d attempts in a minute, want a few for each pause", got)
		}
	})
}

func TestPayloadIsEncryptedAndSurvivesKeyRotation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		var ran recorder
		start := func(keys ...byte) *jobtest.Member {
			return store.Start(t, only(job.Handler{Run: ran.run}), func(c *job.Config) {
				c.Keys = nil
				for _, key := range keys {
					c.Keys = append(c.Keys, bytes.Repeat([]byte{key}, 32))
				}
			})
		}
		id := enqueue(t, start(1), 1, "a secret link")
		if stored, err := store.Token(t.Context(), token.Job, id, 0); err != nil || bytes.Contains(stored.Body, []byte("secret")) {
			t.Errorf("the payload is stored in plain text, or not at all: %v", err)
		}
		foreign := enqueue(t, start(3), 2, "of another cluster")
		leader := start(2, 1)
		leader.SetLeader(true)
		ran.expect(t, "a secret link")
		expectFailure(t, leader, foreign, "another cluster secret")
	})
}

func TestMembersRunTheirOwnJobsDuringUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var store jobtest.Store
		var upgraded atomic.Bool
		start := func(name string, ran *recorder) *jobtest.Member {
			return store.Start(t, only(job.Handler{Run: ran.run}), func(c *job.Config) {
				c.Self = name
				c.AnyLeaderRunsJobs = upgraded.Load
				c.LiveMembers = func() []string { return []string{"a", "b"} }
			})
		}
		var ranA, ranB recorder
		a := start("a", &ranA)
		b := start("b", &ranB)
		down := start("c", nil)
		down.Stop()
		enqueue(t, a, 0, "under an old leader")
		enqueue(t, down, 0, "orphan")
		ranA.expect(t, "under an old leader")

		b.SetLeader(true)
		enqueue(t, a, 0, "under a new leader")
		ranA.expect(t, "under a new leader")
		ranB.expect(t, "orphan")

		upgraded.Store(true)
		time.Sleep(2 * time.Second)
		enqueue(t, a, 0, "after the upgrade")
		ranA.expect(t)
		ranB.expect(t, "after the upgrade")
	})
}
