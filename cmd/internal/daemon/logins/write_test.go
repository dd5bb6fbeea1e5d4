package logins

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/http/logbook"
	"sojourn/internal/testenv"
)

// historyFiles returns the paths of the history files of one kind in a directory.
func historyFiles(t testing.TB, folder, kind string) []string {
	t.Helper()
	all, err := filepath.Glob(filepath.Join(folder, kind+"-*"))
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// A machine crash can truncate a file at any byte. After the next start, the history has everything before the
// torn frame, and also stores new logins.
func TestRecoveryFromTruncationAtEachByte(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	for _, key := range [][]byte{nil, make([]byte, 32)} {
		c, folder := newFakeClock(), t.TempDir()
		keyed := func(c *Config) { c.Key, c.MaxLogins = key, 1000 }
		b := openTestHistory(t, "one", folder, c, keyed)
		ends := []int64{0}
		for n := range 5 {
			b.RecordStep(report(n, c, &journey.Done{}))
			b.flush()
			ends = append(ends, b.failed.files[0].size)
		}
		b.crash()
		path := historyFiles(t, folder, "failed")[0]
		whole, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		random := rand.New(rand.NewPCG(1, 1))
		for size := range len(whole) + 1 {
			again := t.TempDir()
			torn := bytes.Clone(whole[:size])
			if size%2 == 1 { // the file system may also have allocated space without writing to it
				torn = append(torn, make([]byte, random.IntN(100))...)
			}
			if err := os.WriteFile(filepath.Join(again, filepath.Base(path)), torn, 0o600); err != nil {
				t.Fatal(err)
			}
			want := 0
			for n, end := range ends[1:] {
				if bytes.HasPrefix(torn, whole[:end]) {
					want = n + 1
				}
			}
			b := openTestHistory(t, "one", again, c, keyed)
			b.RecordStep(report(99, c, &journey.Done{Success: true}))
			if err := b.Close(); err != nil {
				t.Fatal(err)
			}
			b = openTestHistory(t, "one", again, c, keyed)
			all := b.find(t, logbook.Query{Limit: 10})
			if err := b.Close(); err != nil || len(all) != want+1 {
				t.Fatalf("after truncation to %d bytes, %d logins are left, want %d: %v", size, len(all)-1, want, err)
			}
		}
	}
}

// Logins that are in progress when a member crashes are listed after its restart. A login that had already
// succeeded is not reported as failed.
func TestLoginsInProgressAreListedAfterCrash(t *testing.T) {
	c, folder := newFakeClock(), t.TempDir()
	b := openTestHistory(t, "one", folder, c)
	for n := range 3 {
		b.RecordStep(report(n, c, nil))
	}
	b.flush()
	b.RecordStep(report(1, c, &journey.Done{Success: true}))
	b.flush()
	b.crash()
	b = closeOnCleanup(t, openTestHistory(t, "one", folder, c))
	if f := b.Figures(""); f.Waiting != 2 || f.Total().Succeeded != 1 {
		t.Errorf("got %d waiting logins and the totals %+v, want 2 waiting and 1 succeeded", f.Waiting, f.Total())
	}
	c.now = c.now.Add(time.Minute)
	b.RecordStep(report(2, c, &journey.Done{}))
	all := b.find(t, logbook.Query{User: "user2", Limit: 10})
	if len(all) != 1 || all[0].Outcome != logbook.Failed || len(all[0].Steps) != 2 {
		t.Errorf("%+v", all)
	}
	c.now = c.now.Add(time.Hour / 2)
	b.flush()
	if left := b.find(t, logbook.Query{Failed: true, Limit: 10}); len(left) != 2 || left[0].User != "user0" || left[0].Outcome != logbook.TimedOut {
		t.Errorf("%+v", left)
	}
	if b.flush(); len(b.active) != 0 || len(historyFiles(t, folder, journalKind)) > 1 {
		t.Errorf("%d logins are still active, in the journals %q", len(b.active), historyFiles(t, folder, journalKind))
	}
}

// A login that was abandoned while the member was down is reported as timed out.
func TestLoginTimesOutWhileMemberIsDown(t *testing.T) {
	c, folder := newFakeClock(), t.TempDir()
	b := openTestHistory(t, "one", folder, c)
	b.RecordStep(report(1, c, nil))
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	c.now = c.now.Add(10 * time.Minute)
	b = closeOnCleanup(t, openTestHistory(t, "one", folder, c))
	if all := b.find(t, logbook.Query{Failed: true, Limit: 10}); len(all) != 1 || all[0].Outcome != logbook.TimedOut {
		t.Errorf("%+v", all)
	}
}

// The journal does not grow without bound.
func TestJournalSizeIsBounded(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	c, folder := newFakeClock(), t.TempDir()
	b := closeOnCleanup(t, openTestHistory(t, "one", folder, c))
	r := report(1, c, nil)
	r.FailureText = strings.Repeat("x", maxReasonBytes)
	for n := range 10_000 {
		r.FailureText = fmt.Sprint(n, r.FailureText)
		b.RecordStep(r)
		b.flush()
	}
	all := historyFiles(t, folder, journalKind)
	if len(all) != 1 {
		t.Fatalf("journals %q", all)
	}
	if info, err := os.Stat(all[0]); err != nil || info.Size() > 2*maxJournalGrowth || b.lastFileNumber < 2 {
		t.Errorf("%d journals, the last of %d bytes, %v", b.lastFileNumber, info.Size(), err)
	}
}

// full is a fake disk. While *is is true, each write stores at most three bytes and fails.
type full struct {
	io.Writer

	is *bool
}

func (f full) Write(b []byte) (int, error) {
	if !*f.is {
		return f.Writer.Write(b)
	}
	n, _ := f.Writer.Write(b[:min(len(b), 3)])
	return n, syscall.ENOSPC
}

// A full disk blocks no login. The problem is logged once, and the logins that fit in memory are written later.
func TestFullDisk(t *testing.T) {
	c, folder, is := newFakeClock(), t.TempDir(), false
	var said strings.Builder
	b := openTestHistory(t, "one", folder, c, func(c *Config) {
		c.MaxLogins, c.Log = 1000, slog.New(slog.NewTextHandler(&said, nil))
		c.wrapWriter = func(w io.Writer) io.Writer { return full{w, &is} }
	})
	for n := range 30 {
		is = n >= 10 && n < 20
		b.RecordStep(report(n, c, &journey.Done{}))
		b.RecordStep(report(100+n, c, nil))
		b.flush()
		if all := b.find(t, logbook.Query{Failed: true, Limit: 100}); len(all) != n+1 {
			t.Fatalf("after %d failed logins, %d are listed", n+1, len(all))
		}
	}
	if strings.Count(said.String(), "level=WARN") != 1 || strings.Count(said.String(), "level=INFO") != 1 {
		t.Errorf("the log: %s", &said)
	}
	b.crash()
	b = closeOnCleanup(t, openTestHistory(t, "one", folder, c, func(c *Config) { c.MaxLogins = 1000 }))
	if all := b.find(t, logbook.Query{Limit: 100}); len(all) != 60 {
		t.Errorf("after a restart, %d logins are listed, want 60", len(all))
	}
}

// The history still opens if its directory was written with a different key, or cannot be created.
func TestOpenWithWrongKeyOrUnusableDirectory(t *testing.T) {
	c, folder := newFakeClock(), t.TempDir()
	for _, key := range []string{"", "0123456789abcdef", "fedcba9876543210", ""} {
		var said strings.Builder
		b := openTestHistory(t, "one", folder, c, func(c *Config) {
			c.Log = slog.New(slog.NewTextHandler(&said, nil))
			if key != "" {
				c.Key = []byte(key)
			}
		})
		if all := b.find(t, logbook.Query{Limit: 10}); len(all) != 0 {
			t.Errorf("with the key %q, got %+v, want no logins", key, all)
		}
		b.RecordStep(report(1, c, &journey.Done{}))
		b.RecordStep(report(2, c, nil))
		if err := b.Close(); err != nil {
			t.Fatal(err)
		}
		for _, name := range historyFiles(t, folder, "*") {
			raw, err := os.ReadFile(name)
			if err != nil || bytes.Contains(raw, []byte("user")) != (key == "") {
				t.Errorf("with key %q %s has %q, %v", key, name, raw, err)
			}
		}
	}
	is := filepath.Join(folder, "file")
	if err := os.WriteFile(is, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	b := closeOnCleanup(t, openTestHistory(t, "one", is, c))
	b.RecordStep(report(1, c, &journey.Done{}))
	if all := b.find(t, logbook.Query{Limit: 10}); len(all) != 1 {
		t.Errorf("without a directory, %d logins are in memory, want 1", len(all))
	}
}

// An unreadable file loses only the logins that it contains.
func TestUnreadableFile(t *testing.T) {
	c, folder := newFakeClock(), t.TempDir()
	b := openTestHistory(t, "one", folder, c)
	b.RecordStep(report(1, c, &journey.Done{}))
	b.RecordStep(report(2, c, &journey.Done{Success: true}))
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	name := historyFiles(t, folder, "failed")[0]
	if err := errors.Join(os.Remove(name), os.Mkdir(name, 0o700), os.WriteFile(filepath.Join(name, "x"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	for n := range 3 {
		b = openTestHistory(t, "one", folder, c)
		b.RecordStep(report(10+n, c, &journey.Done{}))
		if err := b.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if all := closeOnCleanup(t, openTestHistory(t, "one", folder, c)).find(t, logbook.Query{Limit: 10}); len(all) != 4 {
		t.Errorf("%d logins are listed, want 4", len(all))
	}
}

// Long texts do not exceed the history's disk limit, and the history frees space when the disk is nearly full.
func TestDiskIsBounded(t *testing.T) {
	c, folder, low := newFakeClock(), t.TempDir(), false
	b := closeOnCleanup(t, openTestHistory(t, "one", folder, c, func(c *Config) { c.MaxLogins, c.IsDiskLow = 1000, func() bool { return low } }))
	size := func() (sum int64) {
		for _, name := range historyFiles(t, folder, "failed") {
			info, err := os.Stat(name)
			if err != nil {
				t.Fatal(err)
			}
			sum += info.Size()
		}
		return sum
	}
	for n := range 3000 {
		r := report(n, c, &journey.Done{})
		r.FailureText = strings.Repeat(fmt.Sprint(n), 100)
		if b.RecordStep(r); n%10 == 0 {
			b.flush()
		}
		if n%100 == 0 && size() > 1000*diskBytesPerLogin {
			t.Fatalf("%d bytes after %d logins", size(), n)
		}
	}
	before := size()
	if before < 1000*diskBytesPerLogin/2 {
		t.Errorf("only %d bytes are used", before)
	}
	low = true
	for range 100 {
		c.now = c.now.Add(diskEvictionInterval)
		b.flush()
	}
	if size() > before/2 {
		t.Errorf("of %d bytes %d are left on a disk that is nearly full", before, size())
	}
}

func FuzzRead(f *testing.F) {
	c := newFakeClock()
	r := report(1, c, &journey.Done{})
	r.Visits = []journey.Visit{{Tree: "Login", Node: "a", Type: "PageNode", Name: "Page", Outcome: "outcome"}}
	folder := f.TempDir()
	b := openTestHistory(f, "one", folder, c)
	b.RecordStep(r)
	b.RecordStep(report(2, c, &journey.Done{}))
	if err := b.Close(); err != nil {
		f.Fatal(err)
	}
	raw, err := os.ReadFile(historyFiles(f, folder, "failed")[0])
	if err != nil {
		f.Fatal(err)
	}
	f.Add(raw[fileHeaderSize+frameHeaderSize:])
	f.Fuzz(func(_ *testing.T, body []byte) {
		c := fileContents{stringTable: stringTable{""}}
		c.addFrame(cursor{body}) // as if the frame's checksum were valid
		for r, rest := range c.records(10) {
			r.decodeSteps(rest)
			c.loginFromRecord(r, "one")
		}
	})
}
