package cts

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// fakeClock is a fake clock that tests advance.
type fakeClock struct{ nanos atomic.Int64 }

func clockAt(t time.Time) *fakeClock {
	c := &fakeClock{}
	c.nanos.Store(t.UnixNano())
	return c
}

func (c *fakeClock) now() time.Time          { return time.Unix(0, c.nanos.Load()) }
func (c *fakeClock) advance(d time.Duration) { c.nanos.Add(int64(d)) }

// countKeys counts the stored keys by their prefix, and verifies the store's key count and checksum.
func countKeys(t testing.TB, s *Store) map[byte]int {
	t.Helper()
	kinds := map[byte]int{}
	var got, want record.Totals
	err := s.fsm.View(func(v state.View) error {
		meta, err := v.Meta()
		if err != nil {
			return err
		}
		want = meta.Totals
		return v.Scan(nil, nil, func(key, value []byte) (bool, error) {
			if !record.IsMetadataKey(key) {
				state.AddToTotals(&got, key, value)
				kinds[key[0]]++
			}
			return true, nil
		})
	})
	if err == nil && got != want {
		t.Fatalf("the actual key count and checksum are %+v, but the metadata records %+v", got, want)
	}
	if err != nil {
		t.Fatal(err)
	}
	return kinds
}

// The sweeper clears any backlog. Once all time limits have passed, nothing remains of sessions and their login
// records.
func TestSweepCatchesUp(t *testing.T) {
	clock := clockAt(time.Now())
	c := testConfig(t, t.TempDir())
	c.Now, c.SweepInterval = clock.now, 10*time.Millisecond
	s := openStore(t, c)
	const n = 3*record.MaxExpire + 17
	var writers sync.WaitGroup
	for w := range uint64(8) {
		writers.Go(func() {
			for i := w; i < n; i += 8 {
				if _, err := s.Create(t.Context(), session.CreateRequest{Session: sampleSession(i, clock.now())}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
	if got := countKeys(t, s); !maps.Equal(got, map[byte]int{'s': n, 'u': n, 'e': n, 'j': n}) {
		t.Fatalf("keys by prefix = %v, want one each of s, u, e and j per session", got)
	}
	clock.advance(35 * time.Minute) // the idle timeout plus the sweeper's slack
	waitFor(t, "sessions swept", func() bool { return countKeys(t, s)['s'] == 0 })
	if got := countKeys(t, s); !maps.Equal(got, map[byte]int{'e': n, 'j': n}) {
		t.Errorf("keys by prefix = %v, want only e and j: login records are retained for the maximum session lifetime", got)
	}
	clock.advance(2 * time.Hour)
	waitFor(t, "journeys swept", func() bool { return len(countKeys(t, s)) == 0 })
}

// Session expiry does not depend on when the sweeper runs: a late sweep extends no session, and an early one ends
// none.
func TestSessionExpiryIsIndependentOfSweepTime(t *testing.T) {
	clock := clockAt(time.Now())
	c := testConfig(t, t.TempDir())
	c.Now, c.SweepInterval, c.FlushInterval = clock.now, 5*time.Millisecond, 5*time.Millisecond
	s := openStore(t, c)
	x := sampleSession(1, clock.now())
	x.Policy.MaxSession = 0
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: x}); err != nil {
		t.Fatal(err)
	}
	for range 10 {
		clock.advance(29 * time.Minute)
		written := s.Metrics().Touches
		s.Touch(x.ID, clock.now())
		waitFor(t, "touch written", func() bool { return s.Metrics().Touches > written })
		s.sweepExpired()
		if _, err := s.Session(t.Context(), x.ID, 0); err != nil {
			t.Fatal(err)
		}
	}
	clock.advance(30 * time.Minute)
	if _, err := s.Session(t.Context(), x.ID, 0); !errors.Is(err, session.ErrNotFound) {
		t.Errorf("lookup of an idle session = %v, want ErrNotFound", err)
	}
	clock.advance(3 * time.Minute)
	waitFor(t, "swept", func() bool { return countKeys(t, s)['s'] == 0 })
}

// The last access time is written once per interval, and survives Close and eviction from the cache.
func TestLastAccessTimeIsPersisted(t *testing.T) {
	clock := clockAt(time.Now().Truncate(time.Second))
	c := testConfig(t, t.TempDir())
	c.Now, c.HotSessions = clock.now, 1
	s, err := Open(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	x := sampleSession(1, clock.now())
	for _, one := range []session.Session{x, sampleSession(2, clock.now())} { // the second evicts the first from the cache
		if _, err := s.Create(t.Context(), session.CreateRequest{Session: one}); err != nil {
			t.Fatal(err)
		}
	}
	for range 5 {
		clock.advance(20 * time.Second)
		s.Touch(x.ID, clock.now())
	}
	if s.Sessions.stats().PendingTouches != 1 {
		t.Errorf("%d access times are pending, want 1", s.Sessions.stats().PendingTouches)
	}
	if got, err := s.Session(t.Context(), x.ID, 0); err != nil || !got.LastAccess.Equal(clock.now()) {
		t.Errorf("latest access %v, %v, want %v", got.LastAccess, err, clock.now())
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = openStore(t, c)
	got, err := s.Session(t.Context(), x.ID, 0)
	if err != nil || clock.now().Sub(got.LastAccess) >= x.Policy.TouchInterval {
		t.Errorf("latest access %v, %v, want %v or up to a minute earlier", got.LastAccess, err, clock.now())
	}
	m := s.Metrics()
	if m.Touches > 0 {
		t.Errorf("%d access times were written after the restart, want 0", m.Touches)
	}
}

// A lookup waits until the member has applied the raft index in the session token. It distinguishes an index that
// was never written from one that has not arrived yet.
func TestSessionWaitsForItsIndex(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	if _, err := s.Session(t.Context(), session.ID{1}, 1<<40); !errors.Is(err, session.ErrNotFound) {
		t.Errorf("lookup with an index beyond the log = %v, want ErrNotFound", err)
	}
	// Act as a lagging follower, which cannot know where the log ends.
	s.actor.SetLeaderTerm(0)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := s.Session(ctx, session.ID{1}, s.Applied()+1); unavailableReason(err) == "" {
		t.Errorf("lookup with an index that never arrives = %v, want an unavailable error", err)
	}
	term := s.raft.CurrentTerm()
	x := sampleSession(1, time.Now())
	found := make(chan error, 1)
	index := s.raft.LastIndex() + 1
	go func() {
		_, err := s.Session(t.Context(), x.ID, index)
		found <- err
	}()
	waitFor(t, "reader waits", func() bool { return s.Sessions.stats().Misses > 2 })
	if _, err := s.actor.Commit(t.Context(), writeOptions{term: term, addsData: true}, record.PutSession{Session: x}); err != nil {
		t.Fatal(err)
	}
	if err := <-found; err != nil {
		t.Errorf("lookup of a session that was created during the wait: %v", err)
	}
}

func TestTimedOutWriteHasUnknownOutcome(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	x := sampleSession(1, time.Now())
	_, err := s.Create(ctx, session.CreateRequest{Session: x})
	var down *unavailable.Error
	if err != nil && (!errors.As(err, &down) || !down.Unknown) {
		t.Fatalf("Create = %v, want success or an unknown outcome", err)
	}
	// A retry for the same login leaves exactly one session.
	if _, err = s.Create(t.Context(), session.CreateRequest{Session: x}); err != nil {
		t.Error(err)
	}
	if got := countKeys(t, s); got['s'] != 1 {
		t.Errorf("keys by prefix = %v, want one session", got)
	}
	// A write holds its lock until it completes, even if the caller stops waiting. A later write still gets the
	// lock.
	for range 50 {
		_, _ = s.SetProperties(ctx, x.ID, map[string]string{"a": "1"})
	}
	if _, err := s.SetProperties(t.Context(), x.ID, map[string]string{"b": "1"}); err != nil {
		t.Error(err)
	}
}

func TestClosedStoreReturnsUnavailable(t *testing.T) {
	s, err := Open(t.Context(), testConfig(t, t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	_, sessionErr := s.Session(t.Context(), session.ID{1}, 0)
	_, createErr := s.Create(t.Context(), session.CreateRequest{Session: sampleSession(1, time.Now())})
	_, listErr := s.Documents(t.Context(), realm.KindTree, realm.Root)
	for what, err := range map[string]error{"Session": sessionErr, "Create": createErr, "Documents": listErr} {
		if unavailableReason(err) == "" {
			t.Errorf("%s = %v, want an unavailable error", what, err)
		}
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

func TestWriteFromAnotherTermIsRejected(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	x := sampleSession(1, time.Now())
	_, err := s.actor.Commit(t.Context(), writeOptions{term: s.actor.LeaderTerm() + 1, addsData: true}, record.PutSession{Session: x})
	if unavailableReason(err) == "" {
		t.Errorf("commit of a write prepared in another term = %v, want an unavailable error", err)
	}
	if _, err := s.Session(t.Context(), x.ID, 0); !errors.Is(err, session.ErrNotFound) {
		t.Errorf("lookup of the session from the stale write = %v, want ErrNotFound", err)
	}
}

func TestLimits(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	long := strings.Repeat("x", record.MaxNameBytes+1)
	x := sampleSession(1, time.Now())
	x.Principal.Username = long
	_, created := s.Create(t.Context(), session.CreateRequest{Session: x})
	d := realm.Document{Kind: realm.KindTree, Realm: "/", ID: "x", Body: make([]byte, realm.MaxDocumentBytes+1)}
	_, _, put := s.PutDocument(t.Context(), d, realm.Precondition{})
	_, _, named := s.PutDocument(t.Context(), realm.Document{Kind: realm.KindTree, Realm: "/", ID: long}, realm.Precondition{})
	mail := identity.Identity{Realm: "/", Name: "x", Attributes: map[string][]string{"mail": {long}}}
	wide := identity.Identity{Realm: "/", Name: "x", Attributes: map[string][]string{"sn": {strings.Repeat("x", record.MaxCommandBytes)}}}
	for says, err := range map[string]error{
		"a user name of 1025 bytes is too large for the store: the maximum is 1024":        created,
		"a document of 1048577 bytes is too large for the store: the maximum is 1048576":   put,
		"a document ID of 1025 bytes is too large for the store: the maximum is 1024":      named,
		"the attribute mail of 1025 bytes is too large for the store: the maximum is 1024": s.PutIdentity(t.Context(), mail, true),
		"an identity of 1114161 bytes is too large for the store: the maximum is 262144":   s.PutIdentity(t.Context(), wide, true),
	} {
		if !errors.Is(err, ErrLimit) || err.Error() != says {
			t.Errorf("%v, want %s", err, says)
		}
	}
	d.Body = d.Body[:realm.MaxDocumentBytes]
	if _, _, err := s.PutDocument(t.Context(), d, realm.Precondition{}); err != nil {
		t.Errorf("PutDocument of the maximum size: %v", err)
	}
	if _, _, err := s.Delete(t.Context(), session.Logout, make([]session.ID, record.MaxDelete+1)...); err == nil {
		t.Error("Delete accepted more than MaxDelete sessions")
	}
}

// Reads, writes and checkpoints run concurrently, and a restart then finds the same data.
func TestConcurrentUse(t *testing.T) {
	c := testConfig(t, t.TempDir())
	c.HotSessions, c.SweepInterval, c.FlushInterval = 50, 20*time.Millisecond, 5*time.Millisecond
	s, err := Open(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	for w := range uint64(6) {
		all.Go(func() {
			for i := range uint64(60) {
				x := sampleSession(w*1000+i, time.Now())
				if _, err := s.Create(t.Context(), session.CreateRequest{Session: x}); err != nil {
					t.Error(err)
				}
				s.Touch(x.ID, time.Now().Add(2*time.Minute))
				if _, err := s.SetProperties(t.Context(), x.ID, map[string]string{"i": strconv.FormatUint(i, 10)}); err != nil {
					t.Error(err)
				}
				got, err := s.Session(t.Context(), x.ID, 0)
				if err != nil || got.Properties["i"] != strconv.FormatUint(i, 10) {
					t.Errorf("read after write: %v, %v", got.Properties, err)
				}
				if i%2 == 0 {
					if _, _, err := s.Delete(t.Context(), session.Logout, x.ID); err != nil {
						t.Error(err)
					}
					if _, err := s.Session(t.Context(), x.ID, 0); !errors.Is(err, session.ErrNotFound) {
						t.Errorf("read after delete = %v, want ErrNotFound", err)
					}
				}
			}
		})
	}
	all.Go(func() {
		for range 5 {
			if err := s.takeCheckpoint(); err != nil {
				t.Error(err)
			}
		}
	})
	all.Wait()
	before := countKeys(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = openStore(t, c)
	after := countKeys(t, s)
	if before['s'] != 6*30 || before['s'] != after['s'] || before['u'] != after['u'] || before['j'] != after['j'] {
		t.Errorf("keys before %v, after %v", before, after)
	}
}

// A store with 100,000 sessions starts quickly, even after kill -9 or a power failure.
func TestStartWithManySessions(t *testing.T) {
	testenv.SkipUnlessLong(t, "creates 150,000 sessions")
	killed := filepath.Join(t.TempDir(), "cts")
	alive := map[session.ID]bool{}
	parseAcknowledged(t, runAndKillChild(t, killed, "", 0, manySessions/2*5, nil), alive)
	want := 0
	for _, lives := range alive {
		if lives {
			want++
		}
	}
	if want < manySessions {
		t.Fatalf("the child created only %d live sessions", want)
	}
	for _, boot := range []string{"", "another kernel"} {
		dir := filepath.Join(t.TempDir(), "cts")
		if err := os.CopyFS(dir, os.DirFS(killed)); err != nil {
			t.Fatal(err)
		}
		c := testConfig(t, dir)
		if boot != "" {
			c.bootID = func() (string, error) { return boot, nil }
		}
		began := time.Now()
		s := openStore(t, c)
		took := time.Since(began)
		t.Logf("%d sessions: ready after %v (boot %q)", want, took.Round(time.Millisecond), boot)
		if got := countKeys(t, s)['s']; got < want {
			t.Errorf("%d sessions, want at least %d", got, want)
		}
		if boot == "" && took > 5*time.Second { // under a second on an idle machine
			t.Errorf("ready after %v, want at most 5s", took)
		}
	}
}
