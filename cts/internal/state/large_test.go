package state_test

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/hashicorp/raft"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// crowd returns log entries that create many sessions, and a few entries that delete them. Each 16-byte ID in a
// deletion changes five keys.
func crowd(t testing.TB, sessions, each, together int) (come, leave []*raft.Log) {
	t.Helper()
	index := uint64(0)
	next := func(commands ...record.Command) *raft.Log {
		index++
		return entry(t, index, commands...)
	}
	var ids []session.ID
	var puts []record.Command
	for i := range sessions {
		var id session.ID
		binary.BigEndian.PutUint32(id[:], uint32(i)*0x9E3779B1) //nolint:gosec // a small number
		ids = append(ids, id)
		puts = append(puts, record.PutSession{Session: session.Session{
			ID: id, Journey: [16]byte(id), Created: start, LastAccess: start,
			Policy:    session.Policy{MaxSession: time.Hour, MaxIdle: time.Minute},
			Principal: session.Principal{Realm: "/", Username: fmt.Sprint(i % 100)},
		}})
	}
	for part := range slices.Chunk(puts, 200) {
		come = append(come, next(part...))
	}
	var ends []record.Command
	for part := range slices.Chunk(ids, each) {
		end := record.DeleteSessions{IDs: part, At: start.Add(time.Second)}
		ends = append(ends, end, end) // the repeated deletion finds nothing
	}
	for part := range slices.Chunk(ends, together) {
		leave = append(leave, next(part...))
	}
	return come, leave
}

// A document of the maximum size can be applied in a batch with many other entries, and survives a restart.
func TestLargestDocument(t *testing.T) {
	dir := t.TempDir()
	m := mustOpen(t, dir, false)
	come, _ := crowd(t, 3_000, record.MaxDelete, 1)
	index := uint64(len(come)) + 1
	body := fmt.Appendf(nil, "%q", strings.Repeat("x", realm.MaxDocumentBytes-2))
	m.ApplyBatch(append(come, entry(t, index, record.PutDocument{Document: realm.Document{
		Kind: realm.KindTree, Realm: "/", ID: strings.Repeat("i", 256), Rev: "1", Body: body,
	}})))
	if m.failure != nil {
		t.Fatal(m.failure)
	}
	want := m.content(t)
	m.checkpoint(t, index)
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	for _, trust := range []bool{true, false} {
		m = mustOpen(t, dir, trust)
		if got := m.content(t); m.Applied() != index || !maps.Equal(got, want) {
			t.Errorf("trust %t: %d keys after entry %d, want %d", trust, len(got), m.Applied(), len(want))
		}
		if err := m.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// Entries are applied completely however many keys they change. Applying them one by one or in a batch gives the
// same store.
func TestManyChangesAtOnce(t *testing.T) {
	testenv.SkipUnlessSlow(t, "writes many megabytes")
	testenv.SkipInRaceRun(t, "the goroutines are those of every open store")
	for _, together := range []int{1, 24} {
		t.Run(fmt.Sprintf("%d commands an entry", together), func(t *testing.T) {
			come, leave := crowd(t, 6_000, record.MaxDelete, together)
			one, all := mustOpen(t, t.TempDir(), false), mustOpen(t, t.TempDir(), false)
			for _, l := range slices.Concat(come, leave) {
				one.Apply(l)
			}
			for part := range slices.Chunk(come, 64) {
				all.ApplyBatch(part)
			}
			all.ApplyBatch(leave)
			for _, m := range []*member{one, all} {
				if m.failure != nil {
					t.Fatal(m.failure)
				}
			}
			if one.effects != all.effects || !maps.Equal(one.content(t), all.content(t)) {
				t.Errorf("the stores differ: %d keys and %d effects one by one, but %d and %d in a batch",
					len(one.content(t)), one.effects, len(all.content(t)), all.effects)
			}
		})
	}
}

// If the store stops between the Badger transactions of one large entry, none of the entry's changes are visible.
// Replaying the log from there works with any batch size.
func TestStopBetweenTransactionsOfOneEntry(t *testing.T) {
	testenv.SkipUnlessSlow(t, "writes many megabytes")
	testenv.SkipInRaceRun(t, "the goroutines are those of every open store")
	come, leave := crowd(t, 6_000, record.MaxDelete, 8)
	reference := mustOpen(t, t.TempDir(), false)
	reference.ApplyBatch(come)
	states := map[uint64]map[string]string{reference.Applied(): reference.content(t)} // the expected content at each index
	for _, l := range leave {
		reference.Apply(l)
		states[l.Index] = reference.content(t)
	}
	between := 0
	for stop := 1; ; stop++ {
		dir := t.TempDir()
		m := mustOpen(t, dir, false)
		m.ApplyBatch(come)
		m.admits = stop + 1
		m.ApplyBatch(leave)
		if m.admits > 0 {
			break // the batch finished before the stop
		}
		if m.failure != nil {
			t.Fatal(m.failure)
		}
		if err := m.Close(); err != nil {
			t.Fatal(err)
		}
		m = mustOpen(t, dir, true)
		if got, want := m.content(t), states[m.Applied()]; !maps.Equal(got, want) {
			t.Fatalf("stop %d: %d keys after entry %d, want %d", stop, len(got), m.Applied(), len(want))
		}
		if m.hasUnappliedChanges(t, filepath.Join(dir, "state")) {
			between++
		}
		m = mustOpen(t, dir, true)
		rest := leave[m.Applied()-come[len(come)-1].Index:]
		for part := range slices.Chunk(rest, 1+stop%3) {
			m.ApplyBatch(part)
		}
		if m.failure != nil {
			t.Fatal(m.failure)
		}
		if got, want := m.content(t), states[m.Applied()]; !maps.Equal(got, want) {
			t.Errorf("stop %d, after applying the remaining entries: %d keys, want %d", stop, len(got), len(want))
		}
	}
	if between == 0 {
		t.Error("no stop fell between two transactions of an entry, so the test proves nothing")
	}
}

// hasUnappliedChanges reports whether Badger has changes beyond the applied index. It closes the member.
func (m *member) hasUnappliedChanges(t testing.TB, state string) bool {
	t.Helper()
	applied := m.Applied()
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	db, err := badger.OpenManaged(badger.DefaultOptions(state).WithLogger(nil).WithDetectConflicts(false))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	}()
	view := db.NewTransactionAt(math.MaxUint64, false)
	defer view.Discard()
	it := view.NewIterator(badger.IteratorOptions{AllVersions: true})
	defer it.Close()
	for it.Rewind(); it.Valid(); it.Next() {
		if it.Item().Version() > applied {
			return true
		}
	}
	return false
}
