package cts

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/memory"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
)

// denySome revokes n sessions, and one user for every hundred sessions.
func denySome(t testing.TB, s *Store, n uint64, until time.Time) {
	t.Helper()
	var some []session.Revocation
	for i := range n {
		some = append(some, session.Revocation{ID: newTrackedRevocation(i, false).session.ID, Until: until.Add(time.Duration(i%7) * time.Minute)})
		if len(some) == record.MaxRevocations || i == n-1 {
			if err := s.Revoke(t.Context(), session.Logout, some...); err != nil {
				t.Fatal(err)
			}
			some = some[:0]
		}
		if i%100 == 0 {
			if err := s.RevokeBefore(t.Context(), session.UserKey("/alpha", fmt.Sprint("denied", i)), s.config.Now(), until); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// Expired revocations and tokens are removed completely, from disk and from memory.
func TestExpiredRevocationsAreRemoved(t *testing.T) {
	clock := clockAt(time.Now())
	c := testConfig(t, t.TempDir())
	c.Now, c.SweepInterval = clock.now, 10*time.Millisecond
	s := openStore(t, c)
	const n = 3*record.MaxExpire + 17
	denySome(t, s, n, clock.now().Add(time.Hour))
	for i := range uint64(50) {
		if _, _, err := s.PutToken(t.Context(), sampleTokenPut(i, clock.now())); err != nil {
			t.Fatal(err)
		}
	}
	all := s.Revocations.stats()
	if got := countKeys(t, s); got['n'] != n || got['b'] != 16 || got['k'] != 50 || all.Sessions != n || all.Cutoffs != 16 {
		t.Fatalf("wrong counts before expiry: keys on disk %v, stats in memory %+v", got, all)
	}
	clock.advance(59 * time.Minute)
	if yes, err := s.IsRevoked(t.Context(), newTrackedRevocation(3, false).session); err != nil || !yes {
		t.Errorf("IsRevoked before expiry = %v, %v; want true", yes, err)
	}
	clock.advance(time.Hour)
	waitFor(t, "everything swept", func() bool { return len(countKeys(t, s)) == 0 })
	waitFor(t, "the counts to drop to zero", func() bool { all = s.Revocations.stats(); return all.Sessions == 0 && all.Cutoffs == 0 })
	if yes, err := s.IsRevoked(t.Context(), newTrackedRevocation(3, false).session); err != nil || yes {
		t.Errorf("IsRevoked after expiry = %v, %v; want false", yes, err)
	}
}

// Revocations and tokens survive a restart and a restore.
func TestRevocationsSurviveRestartAndRestore(t *testing.T) {
	c := testConfig(t, t.TempDir())
	s, err := Open(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	end := time.Now().Add(time.Hour)
	denySome(t, s, 200, end)
	p := sampleTokenPut(1, time.Now())
	if _, _, err := s.PutToken(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	var backup bytes.Buffer
	if err := errors.Join(s.Backup(t.Context(), &backup), s.Close()); err != nil {
		t.Fatal(err)
	}
	same := func(what string, s *Store) {
		t.Helper()
		if all := s.Revocations.stats(); all.Sessions != 200 || all.Cutoffs != 2 {
			t.Errorf("%s: got %d revoked sessions and %d user cutoffs, want 200 and 2", what, all.Sessions, all.Cutoffs)
		}
		one := newTrackedRevocation(100, false).session
		one.ID, one.Created = session.ID{1}, time.Now().Add(-time.Hour)
		if yes, err := s.IsRevoked(t.Context(), one); err != nil || !yes {
			t.Errorf("%s: IsRevoked for a session of a revoked user = %v, %v; want true", what, yes, err)
		}
		if now, err := s.Token(t.Context(), p.Kind, p.ID, 0); err != nil || now.Seq != 1 || !bytes.Equal(now.Body, p.Body) {
			t.Errorf("%s: the token has sequence number %d, %v; want 1 and the original body", what, now.Seq, err)
		}
	}
	same("started again", openStore(t, c))
	other := openStore(t, testConfig(t, t.TempDir()))
	if err := other.Revoke(t.Context(), session.Logout, session.Revocation{ID: session.ID{9}, Until: end}); err != nil {
		t.Fatal(err)
	}
	if err := other.Restore(t.Context(), &backup, nil); err != nil {
		t.Fatal(err)
	}
	same("restored elsewhere", other)
}

func TestInvalidRevocationsAreNotWritten(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	before := s.Applied()
	if err := s.Revoke(t.Context(), session.Logout, session.Revocation{ID: session.ID{1}}); !errors.Is(err, ErrNoExpiry) {
		t.Errorf("Revoke without an expiry = %v, want ErrNoExpiry", err)
	}
	if err := s.RevokeBefore(t.Context(), session.UserKey("/", "u"), time.Now(), time.Time{}); !errors.Is(err, ErrNoExpiry) {
		t.Errorf("RevokeBefore without an expiry = %v, want ErrNoExpiry", err)
	}
	if err := s.Revoke(t.Context(), session.Logout, session.Revocation{ID: session.ID{1}, Until: time.Now().Add(-time.Hour)}); err != nil {
		t.Errorf("Revoke of an expired session: %v", err)
	}
	if s.Applied() != before {
		t.Error("an invalid or expired revocation was written to the log")
	}
	if err := s.RevokeBefore(t.Context(), session.UserKey("/", string(make([]byte, record.MaxNameBytes+1))), time.Now(), time.Now().Add(time.Hour)); !errors.Is(err, ErrLimit) {
		t.Errorf("RevokeBefore with an overlong user name = %v, want ErrLimit", err)
	}
	if _, _, err := s.PutToken(t.Context(), token.Put{Kind: token.Journey, Expires: time.Now().Add(time.Hour), Body: make([]byte, token.MaxBodyBytes+1)}); !errors.Is(err, ErrLimit) {
		t.Errorf("PutToken with an oversized body = %v, want ErrLimit", err)
	}
}

// While a snapshot is being installed, the tombstones that it covers are gone and its revocations are not loaded
// yet. A lookup that is already running must fail instead of returning "not revoked".
func TestRevocationLookupFailsDuringSnapshotInstall(t *testing.T) {
	c := testConfig(t, t.TempDir())
	var began atomic.Pointer[func()] // runs once, at the next clock reading
	c.Boottime = func() time.Duration {
		if f := began.Swap(nil); f != nil {
			(*f)()
		}
		return coherence.Boottime()
	}
	s := openStore(t, c)
	x := newTrackedRevocation(1, false).session
	s.leases.EndUnlimitedLease() // so that a lookup reads the clock
	if err := s.AwaitReadLease(t.Context()); err != nil {
		t.Fatal(err)
	}
	install := func() { s.onSnapshotInstall(true) }
	began.Store(&install)
	if yes, err := s.IsRevoked(t.Context(), x); yes || unavailableReason(err) == "" || began.Load() != nil {
		t.Errorf("IsRevoked during a snapshot = %t, %v, want an unavailable error; the hook did not run: %t", yes, err, began.Load() != nil)
	}
	s.onSnapshotInstall(false)
	if yes, err := s.IsRevoked(t.Context(), x); yes || err != nil {
		t.Errorf("IsRevoked after the snapshot = %t, %v; want false", yes, err)
	}
}

// BenchmarkDenied measures the revocation check of every request with a client-side session, for a valid session.
func BenchmarkDenied(b *testing.B) {
	s := openStore(b, testConfig(b, b.TempDir()))
	denySome(b, s, 100_000, time.Now().Add(time.Hour))
	x := newTrackedRevocation(1_000_000, false).session
	b.ReportAllocs()
	for b.Loop() {
		if yes, err := s.IsRevoked(b.Context(), x); err != nil || yes {
			b.Fatal(yes, err)
		}
	}
}

// A lookup fails instead of returning "not revoked" if a snapshot replaced the revocation index while it was
// reading.
func TestRevocationLookupFailsIfIndexIsReplaced(t *testing.T) {
	d := newRevocations(storeDeps{gate: coherence.NewGate(func() error { return nil }), config: &Config{}})
	all := d.index.Load()
	if err := d.checkIndexCurrent(all); err != nil {
		t.Errorf("checkIndexCurrent with an unchanged index: %v", err)
	}
	d.index.Store(memory.NewRevocationIndex(8))
	if err := d.checkIndexCurrent(all); err == nil {
		t.Error("checkIndexCurrent did not detect the replaced index")
	}
}
