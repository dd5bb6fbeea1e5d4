package cts

import (
	"bytes"
	"encoding/binary"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/memory"
	"sojourn/cts/record"
	"sojourn/cts/session"
)

func logoutKey(n uint64) session.RevocationKey {
	var id session.ID
	binary.BigEndian.PutUint64(id[:], n)
	return session.OIDCSessionKey(id)
}

// revokeLogouts stores the cutoffs of the keys logoutKey(0) to logoutKey(count-1).
func revokeLogouts(t *testing.T, s *Store, count uint64, until time.Time) {
	t.Helper()
	var group errgroup.Group
	for n := range count {
		group.Go(func() error { return s.RevokeBefore(t.Context(), logoutKey(n), until, until) })
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
}

// checkLogouts verifies that the first count keys are revoked, and that as many other keys are not.
func checkLogouts(t *testing.T, s *Store, count uint64) {
	t.Helper()
	for n := range 2 * count {
		if cutoff, err := s.RevokedBefore(t.Context(), logoutKey(n)); err != nil || cutoff.IsZero() == (n < count) {
			t.Fatalf("key %d of %d revoked keys has the cutoff %v (%v)", n, count, cutoff, err)
		}
	}
}

func TestRevocationsBeyondTheFilterCapacity(t *testing.T) {
	c := testConfig(t, t.TempDir())
	c.revocationFilterBytes = 8
	s := openStore(t, c)
	end := time.Now().Add(90 * 24 * time.Hour)
	revokeLogouts(t, s, 200, end)
	checkLogouts(t, s, 200)
	// The cache holds "not revoked" for the next 200 keys, and must not return that after the write.
	revokeLogouts(t, s, 400, end.Add(time.Hour))
	checkLogouts(t, s, 400)
	before := s.Revocations.stats()
	if cutoff, err := s.RevokedBefore(t.Context(), logoutKey(0)); err != nil || !cutoff.Equal(end.Add(time.Hour)) {
		t.Errorf("a replaced cutoff is %v (%v)", cutoff, err)
	}
	if stats := s.Revocations.stats(); stats.Cutoffs != 400 || stats.Fill < 1 || stats.FilterBytes > 16 || stats.DiskReads != before.DiskReads {
		t.Errorf("wrong counts, or a repeated lookup read the disk: stats are %+v, and were %+v before it", stats, before)
	}
}

func TestRevocationFilterGrows(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	initial := s.Revocations.stats().FilterBytes
	const count, probes = 8000, 2000
	revocations := make([]session.Revocation, record.MaxRevocations)
	for n := range uint64(count) {
		revocations[n%record.MaxRevocations] = session.Revocation{ID: newTrackedRevocation(n, false).session.ID, Until: time.Now().Add(time.Hour)}
		if (n+1)%record.MaxRevocations != 0 {
			continue
		}
		if err := s.Revoke(t.Context(), session.Logout, revocations...); err != nil {
			t.Fatal(err)
		}
	}
	waitFor(t, "a larger filter", func() bool { return s.index.Load().FilterBytes() > initial })
	for n := range uint64(count + probes) {
		if revoked, err := s.IsRevoked(t.Context(), newTrackedRevocation(n, false).session); err != nil || revoked != (n < count) {
			t.Fatalf("session %d is revoked: %t (%v)", n, revoked, err)
		}
	}
	if stats := s.Revocations.stats(); stats.Sessions != count || stats.DiskReads > count+probes/2 {
		t.Errorf("the filter did not rule out valid sessions: %+v", stats)
	}
}

// A large store serves lookups and writes before its first scan has run, and counts each revocation
// once.
func TestRevocationsBeforeTheFirstScan(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	end := time.Now().Add(time.Hour)
	revokeLogouts(t, s, 20, end)
	s.index.Store(memory.NewRevocationIndex(1 << 20))
	scan, err := s.startScan(s.index.Load(), 20)
	if err != nil {
		t.Fatal(err)
	}
	checkLogouts(t, s, 20)
	revokeLogouts(t, s, 30, end)
	checkLogouts(t, s, 30)
	if stats := s.Revocations.stats(); stats.Counted {
		t.Errorf("revocations are marked as counted before the scan: %+v", stats)
	}
	if err := scan.run(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	checkLogouts(t, s, 30)
	if stats := s.Revocations.stats(); stats.Cutoffs != 30 {
		t.Errorf("after the scan: %+v, want 30 cutoffs", stats)
	}
}

func TestRevocationsAreScannedInTheBackground(t *testing.T) {
	c := testConfig(t, t.TempDir())
	c.backgroundCheckKeys = 1
	s := openStore(t, c)
	end := time.Now().Add(time.Hour)
	revokeLogouts(t, s, 20, end)
	var backup bytes.Buffer
	if err := s.Backup(t.Context(), &backup); err != nil {
		t.Fatal(err)
	}
	revokeLogouts(t, s, 30, end)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = openStore(t, c)
	checkLogouts(t, s, 30)
	waitFor(t, "the count after a restart", func() bool { return s.Revocations.stats().Cutoffs == 30 })
	if err := s.Restore(t.Context(), &backup, nil); err != nil {
		t.Fatal(err)
	}
	checkLogouts(t, s, 20)
	waitFor(t, "the count after a restore", func() bool { return s.Revocations.stats().Cutoffs == 20 })
}

func TestUnreadableRevocationIsUnavailable(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	revokeLogouts(t, s, 1, time.Now().Add(time.Hour))
	commit := func(cmd record.Command) {
		t.Helper()
		if _, err := s.commitRestoreCommand(t.Context(), cmd, s.actor.LeaderTerm()); err != nil {
			t.Fatal(err)
		}
	}
	checkUnavailable := func(when string) {
		t.Helper()
		if cutoff, err := s.RevokedBefore(t.Context(), logoutKey(0)); unavailableReason(err) == "" {
			t.Errorf("%s: the cutoff is %v (%v), want an unavailable error", when, cutoff, err)
		}
	}
	commit(record.Wipe{})
	s.gate.Set(coherence.Restoring, "") // the state between the commit of the wipe and its effects
	checkUnavailable("after a restore emptied the store")
	commit(record.RestoreChunk{Pairs: []record.KeyValue{{Key: record.CutoffKey(record.HashRevocationKey(logoutKey(0))), Value: []byte{1}}}})
	commit(record.RestoreDone{Totals: s.fsm.Meta().Totals})
	checkUnavailable("with a truncated record")
}
