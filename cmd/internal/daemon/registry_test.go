package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/journey"
	"sojourn/cluster/incarnation"
	"sojourn/cluster/placement"
	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// documents is a fake store that calls changed after each write.
type documents struct {
	memoryDocuments
	changed func()
	// failures is the number of writes that fail before the next one succeeds.
	failures atomic.Int32
}

type memoryDocuments = apitest.Documents

func (d *documents) PutDocument(ctx context.Context, next realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	defer d.changed()
	if d.failures.Add(-1) >= 0 {
		return realm.Document{}, false, errors.New("the leader did not respond")
	}
	return d.memoryDocuments.PutDocument(ctx, next, p)
}

func (d *documents) DeleteDocument(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (realm.Document, error) {
	defer d.changed()
	return d.memoryDocuments.DeleteDocument(ctx, kind, r, id, p)
}

// registryFixture is a fake store that notifies its registries of changes.
type registryFixture struct {
	t     *testing.T
	store *documents

	mu  sync.Mutex
	all []*incarnationRegistry
}

func newRegistryFixture(t *testing.T) *registryFixture {
	r := &registryFixture{t: t}
	r.store = &documents{memoryDocuments: memoryDocuments{All: map[apitest.DocumentKey]realm.Document{}}, changed: func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, one := range r.all {
			one.NotifyChanged()
		}
	}}
	return r
}

// process is one incarnation of a member: a run of the binary on a data directory.
type process struct {
	*incarnationRegistry
	end  func() // kills it
	done chan struct{}
}

func (r *registryFixture) start(folder string, id placement.MemberID) *process {
	p := &process{done: make(chan struct{})}
	p.incarnationRegistry = newIncarnationRegistry(r.store, id, folder, func() []string { return nil }, slog.New(slog.NewTextHandler(r.t.Output(), nil)), func() { close(p.done) })
	r.mu.Lock()
	r.all = append(r.all, p.incarnationRegistry)
	r.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() { p.Run(ctx) })
	p.end = func() {
		cancel()
		work.Wait()
	}
	r.t.Cleanup(p.end)
	return p
}

func (p *process) isDone() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

func (p *process) want(t *testing.T, what string, current []placement.MemberID, dead ...placement.MemberID) {
	t.Helper()
	synctest.Wait()
	got, err := p.ReadLive(t.Context())
	if err != nil || !slices.Equal(got, current) {
		t.Errorf("%s: the live processes are %v, %v; want %v", what, got, err, current)
	}
	for _, id := range append(dead, current...) {
		if p.IsRetired(id) != slices.Contains(dead, id) {
			t.Errorf("%s: IsRetired(%s) = %t, want the opposite", what, id, p.IsRetired(id))
		}
	}
}

type ids = []placement.MemberID

// TestRetireSelfRetries checks that a process deregisters despite a change of leader, and that it
// does not delay its exit when the cluster has no quorum.
func TestRetireSelfRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistryFixture(t)
		a, b := r.start("A", "a1"), r.start("B", "b1")
		a.want(t, "both started", ids{"a1", "b1"})
		b.end()

		r.store.failures.Store(3)
		start := time.Now()
		if err := b.RetireSelf(t.Context(), func() bool { return false }); err == nil || time.Since(start) > 0 {
			t.Errorf("without a quorum: got %v after %v, want an immediate error", err, time.Since(start))
		}
		if err := b.RetireSelf(t.Context(), func() bool { return true }); err != nil {
			t.Errorf("with a quorum: %v", err)
		}
		a.want(t, "b left", ids{"a1"}, "b1")
	})
}

// TestRegistry checks that a process is registered when it starts. It is retired when it deregisters, when the
// next process uses its data directory, or when its member is removed. After a restore, a process registers again
// unless it is retired.
func TestRegistry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		r := newRegistryFixture(t)
		a, b, c := r.start("A", "a1"), r.start("B", "b1"), r.start("C", "c1")
		a.WaitRegistered(ctx, time.Hour)
		a.want(t, "all started", ids{"a1", "b1", "c1"})

		b.end() // killed, and started again
		r.start("B", "b2")
		a.want(t, "b restarted", ids{"a1", "b2", "c1"}, "b1")
		if heir := a.Successor("b1"); heir != "b2" {
			t.Errorf("the successor of b1 is %q, want b2", heir)
		}

		c.end()
		if err := c.RetireSelf(ctx, func() bool { return true }); err != nil {
			t.Fatal(err)
		}
		a.want(t, "c left", ids{"a1", "b2"}, "b1", "c1")
		if heir := cmp.Or(a.Successor("c1"), a.Successor("a1")); heir != "" {
			t.Errorf("got the successor %q for a process that left or is still running, want none", heir)
		}

		if there, err := a.RetireStore(ctx, "B"); !there || err != nil {
			t.Fatalf("remove: %t, %v", there, err)
		}
		if there, err := a.RetireStore(ctx, "B"); there || err != nil {
			t.Fatalf("remove again: %t, %v", there, err)
		}
		a.want(t, "b was removed", ids{"a1"}, "b1", "b2", "c1")
		if a.isDone() {
			t.Error("a considers itself retired")
		}

		// Restore a backup from a time when an earlier process of A was registered.
		old, _ := incarnation.Entry{}.Register("a0", time.Now())
		put(t, r.store, realm.KindIncarnation, "A", old.Encode())
		a.want(t, "after a restore", ids{"a1"}, "a0")
	})
}

// TestRemovedWhileItRuns checks that a running process that an operator removes is notified once, and does not
// register again.
func TestRemovedWhileItRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistryFixture(t)
		a, b := r.start("A", "a1"), r.start("B", "b1")
		a.want(t, "both started", ids{"a1", "b1"})
		if _, err := a.RetireStore(t.Context(), "B"); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if !b.isDone() || a.isDone() {
			t.Errorf("retired: a %t, b %t; want only b", a.isDone(), b.isDone())
		}
		b.NotifyChanged()
		a.want(t, "later", ids{"a1"}, "b1")
	})
}

// TestRegistryWaitsForTheStore checks the registry while the store is unavailable: no process counts as retired,
// and WaitRegistered returns at its timeout. The process registers as soon as the store is back.
func TestRegistryWaitsForTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistryFixture(t)
		r.store.FailWith(&unavailable.Error{Reason: "no leader"})
		a := r.start("A", "a1")
		begun := time.Now()
		a.WaitRegistered(t.Context(), registrationTimeout)
		if took := time.Since(begun); took != registrationTimeout {
			t.Errorf("waited for %v", took)
		}
		if _, err := a.ReadLive(t.Context()); err == nil || a.IsRetired("x") {
			t.Errorf("without a store: %v, %t", err, a.IsRetired("x"))
		}
		r.store.FailWith(nil)
		begun = time.Now()
		a.WaitRegistered(t.Context(), time.Hour)
		if took := time.Since(begun); took > maxRetryDelay {
			t.Errorf("took %v to register", took)
		}
		a.want(t, "at last", ids{"a1"})

		// The store of a process that has just started becomes available a moment later.
		r.store.FailWith(&unavailable.Error{Reason: "starting"})
		b := r.start("A", "a2")
		time.Sleep(50 * time.Millisecond)
		r.store.FailWith(nil)
		begun = time.Now()
		b.WaitRegistered(t.Context(), time.Hour)
		if took := time.Since(begun); took > 50*time.Millisecond {
			t.Errorf("took %v to register a process that has just started, want at most 50ms", took)
		}
		b.want(t, "its successor", ids{"a2"}, "a1")
	})
}

// TestConcurrentChooseReplicasAgree checks that concurrent callers of ChooseReplicas for one login all get the same replica set.
func TestConcurrentChooseReplicasAgree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		r := newRegistryFixture(t)
		a := r.start("A", "a1")
		id := journey.ID{1}
		if set, err := a.ChosenReplicas(ctx, id); set != nil || err != nil {
			t.Fatalf("a replica set exists before any was chosen: %v, %v", set, err)
		}
		const askers = 8
		sets := make([]ids, askers)
		var work sync.WaitGroup
		for i := range askers {
			work.Go(func() {
				set, err := a.ChooseReplicas(ctx, id, nil, ids{placement.MemberID(fmt.Sprint("m", i)), "x"}, time.Now().Add(time.Minute))
				if err != nil {
					t.Error(err)
				}
				sets[i] = set
			})
		}
		work.Wait()
		founded, err := a.ChosenReplicas(ctx, id)
		if err != nil || len(founded) != 2 {
			t.Fatalf("the chosen replica set is %v, %v; want two members", founded, err)
		}
		for i, set := range sets {
			if !slices.Equal(set, founded) {
				t.Errorf("caller %d got %v, but the stored set is %v", i, set, founded)
			}
		}
		until := time.Now().Add(time.Minute)
		if set, err := a.ChooseReplicas(ctx, id, ids{"x"}, ids{"y"}, until); err != nil || !slices.Equal(set, founded) {
			t.Errorf("replacing a set that is not the stored one: got %v, %v; want the stored set", set, err)
		}
		if set, err := a.ChooseReplicas(ctx, id, founded, ids{"y"}, until); err != nil || !slices.Equal(set, ids{"y"}) {
			t.Errorf("replacing the stored set: got %v, %v; want the new set", set, err)
		}
	})
}

// TestSweep checks that the leader deletes expired replica choices, and registry entries that no longer hold any
// process. It also retires the process of a member that has been out of the cluster for a day.
func TestSweep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistryFixture(t)
		a, b := r.start("A", "a1"), r.start("B", "b1")
		a.want(t, "both started", ids{"a1", "b1"})
		b.end()                        // as if its machine were destroyed
		var leads, without atomic.Bool // whether A is the leader, and whether B is out of the cluster
		ctx, cancel := context.WithCancel(t.Context())
		var work sync.WaitGroup
		work.Go(func() {
			a.RunSweeper(ctx, leads.Load, func(context.Context) (map[string]bool, error) {
				return map[string]bool{"A": true, "B": !without.Load()}, nil
			})
		})
		defer work.Wait()
		defer cancel()
		for i := range maxDeletesPerSweep + 5 {
			if _, err := a.ChooseReplicas(ctx, journey.ID{byte(i), byte(i >> 8)}, nil, ids{"a1"}, time.Now().Add(time.Minute)); err != nil {
				t.Fatal(err)
			}
		}
		foundings := func() int {
			all, err := r.store.Documents(ctx, realm.KindBootstrap, realm.Root)
			if err != nil {
				t.Fatal(err)
			}
			return len(all)
		}
		steps := []struct {
			what    string
			wait    time.Duration
			change  func()
			left    int
			current ids
			dead    ids
		}{
			{"another leads", time.Hour, func() {}, maxDeletesPerSweep + 5, ids{"a1", "b1"}, nil},
			{"leads", sweepInterval, func() { leads.Store(true) }, 5, ids{"a1", "b1"}, nil},
			{"a minute later", sweepInterval, func() {}, 0, ids{"a1", "b1"}, nil},
			{"B is out for hours", 23 * time.Hour, func() { without.Store(true) }, 0, ids{"a1", "b1"}, nil},
			{"and for a day", 2 * time.Hour, func() {}, 0, ids{"a1"}, ids{"b1"}},
			{"two days later it is forgotten", 25 * time.Hour, func() {}, 0, ids{"a1"}, nil},
		}
		for _, s := range steps {
			s.change()
			time.Sleep(s.wait + time.Second)
			synctest.Wait()
			if left := foundings(); left != s.left {
				t.Errorf("%s: %d replica choices are left, want %d", s.what, left, s.left)
			}
			a.want(t, s.what, s.current, s.dead...)
		}
		if a.IsRetired("b1") {
			t.Error("b1 is remembered for longer than a day")
		}
	})
}

func put(t *testing.T, store *documents, kind realm.DocumentKind, id string, body []byte) {
	t.Helper()
	d := realm.Document{Kind: kind, Realm: realm.Root, ID: id, Body: body}
	if _, _, err := store.PutDocument(t.Context(), d, realm.Precondition{}); err != nil {
		t.Fatal(err)
	}
}

// The processes of a site that a promotion has replaced are retired, so that logins stop waiting for
// them. A process of the current epoch may still be running, even outside the raft configuration.
func TestPromotionRetiresProcessesOfLostSite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fixture := newRegistryFixture(t)
		registry := newIncarnationRegistry(fixture.store, "self", "a", func() []string { return []string{"a", "b"} }, slog.New(slog.DiscardHandler), func() {})
		registry.epoch = func() uint64 { return 1 }
		for store, entry := range map[string]incarnation.Entry{
			"b": {Current: "configured"}, "c": {Current: "lost"}, "d": {Current: "joining", Epoch: 1},
		} {
			if err := registry.updateEntry(t.Context(), store, func(incarnation.Entry) (incarnation.Entry, bool) { return entry, true }); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := registry.ReadLive(t.Context()); err != nil {
			t.Fatal(err)
		}
		for id, want := range map[placement.MemberID]bool{"configured": false, "lost": true, "joining": false} {
			if got := registry.IsRetired(id); got != want {
				t.Errorf("IsRetired(%q) = %t, want %t", id, got, want)
			}
		}
	})
}
