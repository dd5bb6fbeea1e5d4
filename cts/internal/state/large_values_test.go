package state_test

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// putLarge returns a command that stores a document of the given size, whose content depends on i.
func putLarge(size, i int) record.Command {
	body := fmt.Appendf(nil, "%q", strings.Repeat(string(rune('a'+i%26)), size-2))
	return record.PutDocument{Document: realm.Document{Kind: realm.KindTree, Realm: "/", ID: "big", Rev: fmt.Sprint(i), Body: body}}
}

// stored returns the total size of Badger's files. Call it after Close, because open files are preallocated.
func stored(t testing.TB, dir string) (total int64) {
	t.Helper()
	err := filepath.WalkDir(filepath.Join(dir, "state"), func(_ string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			total += info.Size()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return total
}

// The disk space of a replaced document is reclaimed, however large the document is.
func TestReplacedDocumentSpaceIsReclaimed(t *testing.T) {
	testenv.SkipUnlessSlow(t, "writes many megabytes")
	testenv.SkipInRaceRun(t, "the goroutines are those of every open store")
	dir := t.TempDir()
	m := mustOpen(t, dir, false)
	for i := range 100 {
		index := uint64(i + 1) //nolint:gosec // small
		m.Apply(entry(t, index, putLarge(realm.MaxDocumentBytes, i)))
		if i%10 == 9 {
			m.checkpoint(t, index)
		}
	}
	want := m.content(t)
	if err := m.Close(); err != nil || m.failure != nil {
		t.Fatal(err, m.failure)
	}
	if size := stored(t, dir); size > 90<<20 {
		t.Errorf("one document of 1 MiB uses %d MiB on disk, want at most 90", size>>20)
	}
	if logs, err := filepath.Glob(filepath.Join(dir, "state", "*.vlog")); err != nil || len(logs) != 1 {
		t.Errorf("the value log files are %v, %v; want exactly one", logs, err)
	}
	m = mustOpen(t, dir, true)
	if got := m.content(t); !maps.Equal(got, want) {
		t.Errorf("%d keys after a restart, want %d", len(got), len(want))
	}
}

// Earlier releases never reclaimed the space of old versions of a large document. Opening such a data directory
// rewrites it, if there is enough free space for a copy.
func TestOpenRewritesBloatedDataDirectory(t *testing.T) {
	testenv.SkipUnlessSlow(t, "writes many megabytes")
	dir := t.TempDir()
	m := mustOpen(t, dir, false)
	m.Apply(entry(t, 1, record.PutIdentity{Identity: identity.Identity{Realm: "/", Name: "demo"}}, putLarge(realm.MaxDocumentBytes, 1)))
	m.checkpoint(t, 1)
	want := m.content(t)
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	const versions = 80
	fillValueLog(t, filepath.Join(dir, "state"), record.DocumentKey(realm.KindTree, "/", "big"), want, versions)
	if size := stored(t, dir); size < versions<<20 {
		t.Fatalf("the test wasted only %d MiB, too little to need a rewrite", size>>20)
	}
	for _, room := range []bool{false, true} {
		m = mustOpen(t, dir, true)
		err := m.RewriteIfNeeded(false, func() error {
			if !room {
				return errors.New("no room")
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := m.content(t); !maps.Equal(got, want) {
			t.Errorf("with free space %t: %d keys, want %d", room, len(got), len(want))
		}
		if err := m.Close(); err != nil || m.failure != nil {
			t.Fatal(err, m.failure)
		}
		if size := stored(t, dir); (size < 10<<20) != room {
			t.Errorf("with free space %t, the store uses %d MiB; want a rewrite if and only if there is space", room, size>>20)
		}
	}
	for _, trust := range []bool{true, false} {
		m = mustOpen(t, dir, trust)
		if got := m.content(t); !maps.Equal(got, want) {
			t.Errorf("after a restart: %d keys, want %d", len(got), len(want))
		}
		if err := m.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// fillValueLog repeatedly stores a document as an earlier release did, without splitting it.
func fillValueLog(t *testing.T, dir string, key []byte, all map[string]string, times int) {
	t.Helper()
	db, err := badger.OpenManaged(badger.DefaultOptions(dir).WithLogger(nil).WithMemTableSize(8 << 20).WithCompression(options.None))
	if err != nil {
		t.Fatal(err)
	}
	for range times {
		txn := db.NewTransactionAt(1, true)
		if err := errors.Join(txn.Set(key, []byte(all[string(key)])), txn.Delete(append([]byte{'+'}, key...)), txn.CommitAt(1, nil)); err != nil {
			t.Fatal(err)
		}
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
}

// A document that shrinks, grows or is deleted leaves nothing of its earlier versions, whether the changes are in
// one log entry or in several.
func TestResizedDocumentsLeaveNoOldData(t *testing.T) {
	testenv.SkipUnlessSlow(t, "writes many megabytes")
	testenv.SkipInRaceRun(t, "the goroutines are those of every open store")
	const long, short = realm.MaxDocumentBytes, 100
	for _, tt := range []struct {
		name  string
		sizes []int // 0 for a deletion
	}{
		{"long", []int{long}},
		{"shorter", []int{long, short}},
		{"longer", []int{short, long}},
		{"again", []int{long, short, long, short}},
		{"gone", []int{long, 0}},
		{"back", []int{long, 0, short}},
	} {
		for _, together := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/together=%t", tt.name, together), func(t *testing.T) {
				m := mustOpen(t, t.TempDir(), false)
				var changes []record.Command
				for i, size := range tt.sizes {
					c := putLarge(max(size, 2), i)
					if size == 0 {
						c = record.DeleteDocument{Kind: realm.KindTree, Realm: "/", ID: "big"}
					}
					if !together {
						m.Apply(entry(t, uint64(i+1), c)) //nolint:gosec // small
					}
					changes = append(changes, c)
				}
				if together {
					m.Apply(entry(t, 1, changes...))
				}
				got := m.content(t) // also verifies the checksum
				delete(got, string(record.MetaKey()))
				size := 0
				for _, value := range got {
					size += len(value)
				}
				if last := tt.sizes[len(tt.sizes)-1]; size < last || size > last+200 || m.failure != nil {
					t.Errorf("%d keys hold %d bytes, want about %d bytes; failure: %v", len(got), size, last, m.failure)
				}
				m.Apply(entry(t, 100, record.Wipe{RestoreID: [16]byte{1}}))
				if n := m.Meta().Totals.Count; n != 0 || m.failure != nil {
					t.Errorf("%d keys are left after the wipe; failure: %v", n, m.failure)
				}
			})
		}
	}
}
