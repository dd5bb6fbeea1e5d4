package disk

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestGlobTakesDirectoryLiterally(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data[1]")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"2.wal", "1.wal", "other"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want := []string{filepath.Join(dir, "1.wal"), filepath.Join(dir, "2.wal")}
	if got, err := Glob(dir, "*.wal"); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
