package cts

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// waitFor waits for a condition.
func waitFor(t testing.TB, what string, ok func() bool) {
	t.Helper()
	deadline := time.Now().Add(20 * time.Second)
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for !ok() {
		if time.Now().After(deadline) {
			t.Fatal("still not: " + what)
		}
		<-tick.C
	}
}

func unavailableReason(err error) string {
	if down, ok := errors.AsType[*unavailable.Error](err); ok {
		return down.Reason
	}
	return ""
}

func TestDiskLevels(t *testing.T) {
	var free atomic.Uint64
	free.Store(1 << 30)
	c := testConfig(t, t.TempDir())
	c.DiskMin = 512 << 20
	c.DiskFree = func(string) (uint64, error) { return free.Load(), nil }
	s := openStore(t, c)
	now := time.Now()
	a, b := sampleSession(1, now), sampleSession(2, now)
	for _, x := range []session.Session{a, b} {
		if _, err := s.Create(t.Context(), session.CreateRequest{Session: x}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.PutIdentity(t.Context(), identity.Identity{Realm: "/", Name: "demo"}, true); err != nil {
		t.Fatal(err)
	}

	free.Store(400 << 20)
	s.files.SpaceMonitor.Refresh()
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: sampleSession(3, now)}); unavailableReason(err) == "" {
		t.Errorf("Create on a nearly full disk = %v, want an unavailable error", err)
	}
	if _, err := s.Session(t.Context(), a.ID, 0); err != nil {
		t.Errorf("read on a nearly full disk: %v", err)
	}
	if found, _, err := s.Delete(t.Context(), session.Logout, a.ID); err != nil || !found[0] {
		t.Errorf("logout on a nearly full disk = %v, %v; want success", found, err)
	}
	for _, kind := range []realm.DocumentKind{realm.KindKeys, realm.KindRealmKeys} {
		if _, _, err := s.PutDocument(t.Context(), realm.Document{Kind: kind, Realm: realm.Root, ID: "x", Body: []byte("{}")}, realm.Precondition{}); err != nil {
			t.Errorf("storing %s on a nearly full disk: %v", kind, err)
		}
	}
	mark := record.StoreDocument{Document: realm.Document{Kind: realm.KindGroup, Realm: realm.Root, ID: "staff", Body: []byte("{}")}}.Transaction()
	for _, mark.StartsDeletion = range []bool{false, true} {
		if _, err := s.Commit(t.Context(), mark); (err == nil) != mark.StartsDeletion {
			t.Errorf("a write on a nearly full disk with StartsDeletion=%t: %v", mark.StartsDeletion, err)
		}
	}
	if _, err := s.UpdateIdentity(t.Context(), "/", "demo", identity.CountLogin{}); err != nil {
		t.Errorf("counting a login on a nearly full disk: %v", err)
	}
	if answers, room := s.Ready(), s.CheckDiskSpace(); answers != nil || !strings.Contains(unavailableReason(room), "nearly full") {
		t.Errorf("on a nearly full disk: Ready = %v, CheckDiskSpace = %v; want nil and a nearly-full error", answers, room)
	}

	unlock, err := s.actor.locks.lock(t.Context(), record.IdentityKey("/", "demo"))
	if err != nil {
		t.Fatal(err)
	}
	free.Store(200 << 20)
	s.files.SpaceMonitor.Refresh()
	// The holder of the lock could now be waiting for disk space. Other writes must fail instead of waiting for it.
	if _, err := s.UpdateIdentity(t.Context(), "/", "demo", identity.CountLogin{}); !strings.Contains(unavailableReason(err), "the disk is full") {
		t.Errorf("a write behind one that waits for disk space = %v, want a disk-full error", err)
	}
	unlock()
	if _, _, err := s.Delete(t.Context(), session.Logout, b.ID); unavailableReason(err) == "" {
		t.Errorf("logout on a full disk = %v, want an unavailable error", err)
	}
	if _, err := s.Session(t.Context(), b.ID, 0); err != nil {
		t.Errorf("read on a full disk = %v", err)
	}
	if err := s.Ready(); err == nil {
		t.Error("the store is ready although the disk is full")
	}

	free.Store(1 << 30)
	s.files.SpaceMonitor.Refresh()
	if _, _, err := s.Delete(t.Context(), session.Logout, b.ID); err != nil {
		t.Errorf("logout after space was freed: %v", err)
	}
}

// An entry that is already in the log when the disk fills up is neither lost nor partly applied. The caller gets an
// unknown outcome, and the entry is applied once space is freed.
func TestFullDiskKeepsCommittedEntries(t *testing.T) {
	var free, looks atomic.Uint64
	free.Store(1 << 30)
	c := testConfig(t, t.TempDir())
	c.DiskMin = 512 << 20
	full := make(chan struct{})
	c.DiskFree = func(string) (uint64, error) {
		looks.Add(1)
		select {
		case <-full:
			return 0, nil
		default:
			return free.Load(), nil
		}
	}
	s := openStore(t, c)
	// The write is admitted based on the last disk space check. The next check, before the write is applied, finds
	// the disk full.
	close(full)
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	x := sampleSession(1, time.Now())
	_, err := s.Create(ctx, session.CreateRequest{Session: x})
	var down *unavailable.Error
	if !errors.As(err, &down) || (!down.Unknown && s.files.SpaceMonitor.Level() == 0) {
		t.Fatalf("Create = %v, want an unavailable error for the full disk", err)
	}
	unknown := down.Unknown
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	c.DiskFree = nil
	c.DiskMin = 64 << 20
	s = openStore(t, c)
	if _, err := s.Session(t.Context(), x.ID, 0); unknown && err != nil {
		t.Errorf("the committed session was lost: %v", err)
	}
}

// When a real file system fills up, the store rejects writes in time, keeps serving reads and does not crash.
// Writes work again once space is freed.
func TestFullDiskOnTmpfs(t *testing.T) {
	testenv.SkipUnlessLong(t, "writes hundreds of megabytes")
	dir := t.TempDir()
	mount(t, "tmpfs", "size=600m", "tmpfs", dir)
	c := testConfig(t, filepath.Join(dir, "cts"))
	c.DiskMin = 200 << 20
	c.DiskBallast = 16 << 20
	s, err := Open(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}()
	now := time.Now()
	first := sampleSession(0, now)
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: first}); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "ballast is there", func() bool {
		_, err := os.Stat(filepath.Join(c.Dir, "ballast"))
		return err == nil
	})
	// Eight writers create large sessions until all of them are rejected.
	var n, stored atomic.Uint64
	var writers sync.WaitGroup
	for range 8 {
		writers.Go(func() {
			for {
				x := sampleSession(n.Add(1), now)
				noise := make([]byte, 20_000)
				for i := range noise {
					noise[i] = byte('a' + rand.IntN(26)) //nolint:gosec // test randomness
				}
				x.Properties["noise"] = string(noise)
				_, err := s.Create(t.Context(), session.CreateRequest{Session: x})
				if err == nil {
					stored.Add(1)
					continue
				}
				if unavailableReason(err) == "" {
					t.Error(err)
				}
				return
			}
		})
	}
	writers.Wait()
	// Another file uses up most of the remaining space.
	hog := filepath.Join(dir, "hog")
	waitFor(t, "full", func() bool {
		fillUp(t, hog, 60<<20)
		return s.Ready() != nil
	})
	if _, err := os.Stat(filepath.Join(c.Dir, "ballast")); err == nil {
		t.Error("the ballast file was not released on a full disk")
	}
	t.Logf("%d sessions stored, %d MiB free", stored.Load(), s.files.SpaceMonitor.FreeBytes()>>20)
	if _, err := s.Session(t.Context(), first.ID, 0); err != nil {
		t.Errorf("read on a full disk: %v", err)
	}
	if _, _, err := s.Delete(t.Context(), session.Logout, sampleSession(1, now).ID); unavailableReason(err) == "" {
		t.Errorf("logout on a full disk = %v, want an unavailable error", err)
	}
	if err := os.Remove(hog); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "ready", func() bool { return s.Ready() == nil })
	if _, _, err := s.Delete(t.Context(), session.Logout, first.ID); err != nil {
		t.Errorf("logout after space was freed: %v", err)
	}
	if _, err := s.Session(t.Context(), first.ID, 0); !errors.Is(err, session.ErrNotFound) {
		t.Error(err)
	}
}

// fillUp appends to a file until at most left bytes are free.
func fillUp(t *testing.T, path string, left uint64) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	block := make([]byte, 1<<20)
	for {
		free, err := disk.FreeSpace(filepath.Dir(path))
		if err == nil && free > left {
			_, err = f.Write(block)
		}
		if err != nil {
			t.Fatal(err)
		}
		if free <= left {
			break
		}
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestOpenOnAFullDisk(t *testing.T) {
	c := testConfig(t, t.TempDir())
	c.DiskFree = func(string) (uint64, error) { return 1 << 20, nil }
	if _, err := Open(t.Context(), c); err == nil {
		t.Error("Open succeeded with only 1 MiB free")
	}
	// With enough space to open and read but too little to write, the store opens but is not ready.
	var free atomic.Uint64
	free.Store(1 << 30)
	c.DiskFree = func(string) (uint64, error) { return free.Load(), nil }
	populateStore(t, c, 10)
	free.Store(state.MinFreeToOpen)
	c.DiskMin = 200 << 20
	s := openStore(t, c)
	if err := s.Ready(); err == nil {
		t.Error("the store is ready although the disk is full")
	}
	free.Store(1 << 30)
	waitFor(t, "ready", func() bool { return s.Ready() == nil })
	if _, err := s.Session(t.Context(), sampleSession(1, time.Now()).ID, 0); err != nil {
		t.Error(err)
	}
}
