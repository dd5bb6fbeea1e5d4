package state_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// copyTree copies a directory. The table function returns the content to write for each memtable file.
func copyTree(t testing.TB, from, to string, table func(name string, now []byte) []byte) {
	t.Helper()
	err := filepath.WalkDir(from, func(path string, d os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		if d.IsDir() {
			return os.MkdirAll(filepath.Join(to, name), 0o700)
		}
		if !strings.HasSuffix(name, ".mem") {
			return copyFile(path, filepath.Join(to, name))
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(to, name), table(name, data), 0o600)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// copyFile lets the kernel copy the bytes, because Badger's value log is 32 MiB of zeros.
func copyFile(from, to string) error {
	in, err := os.Open(from) //nolint:gosec // a path of this test
	if err != nil {
		return err
	}
	out, err := os.Create(to) //nolint:gosec // a path of this test
	if err != nil {
		return errors.Join(err, in.Close())
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, in.Close(), out.Close())
}

// A power failure preserves the data flushed at the checkpoint, and any subset of the pages written since.
// Replaying the log from the checkpoint must give the same store for every subset. If recovery first tries the
// newest state, as it does after a process crash, it may use that state only if it is complete.
func TestPowerFailureRecovery(t *testing.T) {
	testenv.SkipUnlessSlow(t, "writes many megabytes")
	testenv.SkipInRaceRun(t, "the goroutines are those of every open store")
	const entries, page = 600, 4096
	for seed := range uint64(12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 1)) //nolint:gosec // test randomness
			logs := randomLog(t, seed, entries)
			dir := t.TempDir()
			m := mustOpen(t, dir, false)
			at := 50 + r.IntN(entries-100)
			m.apply(t, r, logs[:at])
			m.checkpoint(t, uint64(at))
			flushed := map[string][]byte{}
			copyTree(t, dir, t.TempDir(), func(name string, now []byte) []byte {
				flushed[name] = now
				return now
			})
			m.apply(t, r, logs[at:])
			want := m.content(t)

			cut := t.TempDir()
			lost := 0
			copyTree(t, dir, cut, func(name string, now []byte) []byte {
				mixed := make([]byte, len(now))
				copy(mixed, flushed[name])
				kept := r.IntN(101) // the percentage of pages that survive
				for offset := 0; offset < len(now); offset += page {
					end := min(len(now), offset+page)
					if r.IntN(100) < kept {
						copy(mixed[offset:end], now[offset:end])
					} else if !bytes.Equal(mixed[offset:end], now[offset:end]) {
						lost++
					}
				}
				return mixed
			})
			trust := seed%2 == 1
			after := mustOpen(t, cut, trust)
			applied := after.Applied()
			if applied < uint64(at) {
				t.Fatalf("recovered at index %d, before the checkpoint at %d", applied, at)
			}
			after.apply(t, r, logs[after.checkpoints.Last().Index:])
			if got := after.content(t); !maps.Equal(got, want) {
				t.Errorf("the store differs from the one before the power failure: %d keys, want %d", len(got), len(want))
			}
			t.Logf("checkpoint %d, %d pages lost, recovered at %d of %d (trust %v)", at, lost, applied, entries, trust)
		})
	}
}

// The kernel may write a later memtable file before an earlier one. The disk then has the checkpoint, a gap, and
// the newest entries with metadata that claims that everything is applied. Recovery must return to the checkpoint.
func TestRecoveryFromMemtableGap(t *testing.T) {
	testenv.SkipUnlessSlow(t, "writes many megabytes")
	testenv.SkipInRaceRun(t, "the goroutines are those of every open store")
	const entries, at = 150, 20
	r := rand.New(rand.NewPCG(5, 5)) //nolint:gosec // test randomness
	var logs []*raft.Log
	for i := range entries {
		body := fmt.Appendf(nil, "%q", strings.Repeat("x", 300_000+i))
		logs = append(logs, entry(t, uint64(i+1), record.PutDocument{Document: realm.Document{
			Kind: realm.KindTree, Realm: "/", ID: fmt.Sprint(r.IntN(40)), Rev: fmt.Sprint(i), Body: body,
		}}))
	}
	dir, cut := t.TempDir(), t.TempDir()
	m := mustOpen(t, dir, false)
	m.apply(t, r, logs[:at])
	m.checkpoint(t, at)
	copyTree(t, dir, cut, func(_ string, now []byte) []byte { return now })
	m.apply(t, r, logs[at:])
	want := m.content(t)
	tables, err := filepath.Glob(filepath.Join(dir, "state", "*.mem"))
	if err != nil {
		t.Fatal(err)
	}
	later := 0
	for _, table := range tables {
		kept := filepath.Join(cut, "state", filepath.Base(table))
		if _, err := os.Stat(kept); err == nil {
			continue
		}
		data, err := os.ReadFile(table)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(kept, data, 0o600); err != nil {
			t.Fatal(err)
		}
		later++
	}
	if later == 0 {
		t.Fatal("there is no later memtable file, so the test proves nothing")
	}
	for _, trust := range []bool{true, false} {
		after, err := open(t, cut)
		if err != nil {
			t.Fatal(err)
		}
		if newest, err := after.HighestAppliedIndex(); err != nil || newest != entries {
			t.Fatalf("HighestAppliedIndex = %d, %v; want the last entry, or there is no gap to test", newest, err)
		}
		if err := after.Recover(trust); err != nil {
			t.Fatal(err)
		}
		if after.Applied() != at {
			t.Fatalf("recovered at %d, want the checkpoint at %d", after.Applied(), at)
		}
		if !trust {
			after.apply(t, r, logs[at:])
			if got := after.content(t); !maps.Equal(got, want) {
				t.Error("the store differs from the one before the power failure")
			}
		}
		if err := after.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// The state at a checkpoint stays readable, however often keys are overwritten and tables are compacted afterward.
func TestCompactionKeepsTheCheckpoint(t *testing.T) {
	testenv.SkipUnlessSlow(t, "writes many megabytes")
	testenv.SkipInRaceRun(t, "the goroutines are those of every open store")
	const entries, at = 200, 20
	r := rand.New(rand.NewPCG(6, 6)) //nolint:gosec // test randomness
	var logs []*raft.Log
	for i := range entries {
		body := fmt.Appendf(nil, "%q", strings.Repeat("y", 300_000+i))
		logs = append(logs, entry(t, uint64(i+1), record.PutDocument{Document: realm.Document{
			Kind: realm.KindTree, Realm: "/", ID: fmt.Sprint(r.IntN(20)), Rev: fmt.Sprint(i), Body: body,
		}}))
	}
	dir := t.TempDir()
	m := mustOpen(t, dir, false)
	m.apply(t, r, logs[:at])
	m.checkpoint(t, at)
	then := m.content(t)
	m.apply(t, r, logs[at:])
	want := m.content(t)
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	m = mustOpen(t, dir, false)
	if got := m.content(t); !maps.Equal(got, then) {
		t.Error("the store differs from the one at the checkpoint")
	}
	m.apply(t, r, logs[at:])
	if got := m.content(t); !maps.Equal(got, want) {
		t.Error("the store differs from the one before the restart")
	}
}

// A long-lived view still sees the data from when it was opened, despite later overwrites, checkpoints and
// compactions.
func TestLongLivedViewIsStable(t *testing.T) {
	testenv.SkipUnlessSlow(t, "writes many megabytes")
	testenv.SkipInRaceRun(t, "the goroutines are those of every open store")
	r := rand.New(rand.NewPCG(8, 8)) //nolint:gosec // test randomness
	document := func(i int) *raft.Log {
		body := fmt.Appendf(nil, "%q", strings.Repeat("z", 300_000+i))
		return entry(t, uint64(i), record.PutDocument{Document: realm.Document{
			Kind: realm.KindTree, Realm: "/", ID: fmt.Sprint(i % 10), Rev: fmt.Sprint(i), Body: body,
		}})
	}
	m := mustOpen(t, t.TempDir(), false)
	next := 1
	more := func(n int) {
		for range n {
			m.apply(t, r, []*raft.Log{document(next)})
			next++
		}
	}
	more(10)
	err := m.View(func(v state.View) error {
		for range 5 {
			more(40)
			m.checkpoint(t, uint64(next-1))
		}
		for i := 1; i <= 10; i++ {
			value, ok, err := v.Get(record.DocumentKey(realm.KindTree, "/", fmt.Sprint(i%10)))
			if err != nil || !ok {
				t.Fatalf("document %d: %v, %v", i, ok, err)
			}
			if d, err := record.DecodeDocument(value); err != nil || d.Rev != fmt.Sprint(i) {
				t.Errorf("document %d has revision %s, %v; want the revision from when the view was opened", i, d.Rev, err)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
