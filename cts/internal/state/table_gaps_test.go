package state

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
)

// writeTables opens Badger, writes one key for each version and closes it, which
// leaves a table.
func writeTables(t *testing.T, dir string, versions ...uint64) {
	t.Helper()
	db, err := badger.OpenManaged(badger.DefaultOptions(dir).
		WithLogger(nil).WithCompression(options.None).WithMemTableSize(memTableSize).WithValueLogFileSize(16 << 20))
	if err != nil {
		t.Fatal(err)
	}
	for _, version := range versions {
		txn := db.NewTransactionAt(version, true)
		if err := txn.Set(binary.BigEndian.AppendUint64(nil, version), []byte{1}); err != nil {
			t.Fatal(err)
		}
		if err := txn.CommitAt(version, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
}

// CheckTables distinguishes files that may have a gap from files that can at worst lack the latest writes.
func TestCheckTablesDetectsPossibleGaps(t *testing.T) {
	read := func(path string) []byte {
		data, err := os.ReadFile(path) //nolint:gosec // a path in the test's own directory
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	write := func(path string, data []byte) {
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	tests := map[string]struct {
		change func(dir, list string, before []byte)
		want   bool
	}{
		"closed":                       {func(string, string, []byte) {}, true},
		"one table in memory":          {func(dir, _ string, _ []byte) { write(filepath.Join(dir, "00009.mem"), []byte{1}) }, true},
		"a line of the list is lost":   {func(_, list string, before []byte) { write(list, before) }, false},
		"a line of the list is broken": {func(_, list string, _ []byte) { write(list, append(read(list), 0, 0, 0, 9, 1)) }, false},
		"two tables in memory": {func(dir, _ string, _ []byte) {
			write(filepath.Join(dir, "00008.mem"), []byte{1})
			write(filepath.Join(dir, "00009.mem"), []byte{1})
		}, false},
		"two tables in memory, one without a byte": {func(dir, _ string, _ []byte) {
			write(filepath.Join(dir, "00008.mem"), nil)
			write(filepath.Join(dir, "00009.mem"), []byte{1})
		}, false},
		"a table that was replaced": {func(dir, _ string, _ []byte) {
			old := t.TempDir()
			writeTables(t, old, 1)
			write(filepath.Join(dir, "000099.sst"), read(filepath.Join(old, "000001.sst")))
		}, true},
		"a table that is cut": {func(dir, _ string, _ []byte) {
			write(filepath.Join(dir, "000099.sst"), read(filepath.Join(dir, "000001.sst"))[9:])
		}, false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			list := filepath.Join(dir, badger.ManifestFilename)
			writeTables(t, dir, 1, 2)
			before := read(list)
			writeTables(t, dir, 3)
			test.change(dir, list, before)
			got, err := CheckTables(dir, nil)
			if err != nil || got != test.want {
				t.Errorf("CheckTables = %v, %v; want %v", got, err, test.want)
			}
		})
	}
}
