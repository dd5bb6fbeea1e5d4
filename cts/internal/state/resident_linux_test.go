package state

import (
	"bytes"
	"log/slog"
	"os"
	"strings"
	"testing"
)

// resident returns the resident size of each mapped file whose path contains the given text, in the kernel's
// format: "1234 kB".
func resident(t *testing.T, path string) (found []string) {
	t.Helper()
	data, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Skip(err)
	}
	in := false
	for line := range strings.Lines(string(data)) {
		if strings.Contains(line, "-") && !strings.Contains(line, ":  ") {
			in = strings.Contains(line, path)
		}
		if size, ok := strings.CutPrefix(line, "Rss:"); ok && in {
			found = append(found, strings.TrimSpace(size))
		}
	}
	return found
}

// Releasing table pages removes them from resident memory, and the tables can still be read.
func TestRelease(t *testing.T) {
	dir := t.TempDir() + "/a folder"
	writeTables(t, dir, 1, 2, 3)
	o := MachineOptions{Dir: dir, Log: slog.New(slog.DiscardHandler)}
	db, err := openBadger(o)
	if err != nil {
		t.Fatal(err)
	}
	f := &Machine{opts: o, db: db, pinCounts: map[uint64]int{}}
	f.committed.Store(3)
	read := func() (all [][]byte) {
		if err := f.View(func(v View) error {
			return v.Scan(nil, nil, func(key, _ []byte) (bool, error) {
				all = append(all, bytes.Clone(key))
				return true, nil
			})
		}); err != nil {
			t.Fatal(err)
		}
		return all
	}
	if got := read(); len(got) != 3 {
		t.Fatalf("%d keys, want 3", len(got))
	}
	if was := resident(t, "a folder/000001.sst"); len(was) != 1 || was[0] == "0 kB" {
		t.Fatalf("the table's resident size is %q before the release, so the test proves nothing", was)
	}
	if err := f.releaseTablePages(); err != nil {
		t.Fatal(err)
	}
	if is := resident(t, "a folder/000001.sst"); len(is) != 1 || is[0] != "0 kB" {
		t.Errorf("the table's resident size is %q after the release, want 0 kB", is)
	}
	if got := read(); len(got) != 3 {
		t.Errorf("%d keys, want 3", len(got))
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
}

// parseMapping accepts only shared file mappings, so no other memory is ever released.
func TestParseMapping(t *testing.T) {
	for line, want := range map[string]mapping{
		"7f0a1c000000-7f0a1c7a0000 rw-s 00000000 fe:00 1311    /var/lib/a b/000600.sst\n": {0x7f0a1c000000, 0x7f0a1c7a0000, "/var/lib/a b/000600.sst"},
		"7f0a1c000000-7f0a1c7a0000 rw-p 00000000 fe:00 1311    /var/lib/a b/000600.sst\n": {},
		"c000000000-c000400000 rw-p 00000000 00:00 0 \n":                                  {},
		"c000400000-c000000000 rw-s 00000000 00:00 0 /x\n":                                {},
		"": {},
	} {
		if got, ok := parseMapping(line); got != want || ok != (want != mapping{}) {
			t.Errorf("parseMapping(%q) returned the wrong result: %+v, %v", line, got, ok)
		}
	}
}
