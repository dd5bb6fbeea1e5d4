package cli

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func TestRotateBackups(t *testing.T) {
	const (
		notes     = "notes.txt"
		oldest    = "sojourn-20260101T030000Z.backup"
		abandoned = "sojourn-20260102T030000Z.backup.part-1"
		older     = "sojourn-20260103T030000Z.backup"
		running   = "sojourn-20260105T020000Z.backup.part-2"
		newest    = "sojourn-20260105T030000Z.backup"
		future    = "sojourn-20270101T030000Z.backup"
	)
	before := []string{notes, oldest, abandoned, older, running, future}
	for name, tc := range map[string]struct {
		keep int
		err  error
		want []string
	}{
		"three":         {3, nil, []string{notes, older, running, newest, future}},
		"one":           {1, nil, []string{notes, running, newest}},
		"failed backup": {1, errors.New("no leader"), before},
	} {
		dir := t.TempDir()
		for _, file := range before {
			if err := os.WriteFile(filepath.Join(dir, file), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		err := rotateBackups(Env{Stderr: io.Discard}, dir, tc.keep, time.Date(2026, 1, 5, 3, 0, 0, 0, time.UTC), func(file string) error {
			if tc.err != nil {
				return tc.err
			}
			return os.WriteFile(file, nil, 0o600)
		})
		entries, _ := os.ReadDir(dir)
		if !errors.Is(err, tc.err) || !slices.EqualFunc(entries, tc.want, func(e os.DirEntry, want string) bool { return e.Name() == want }) {
			t.Errorf("%s: error %v, files %v", name, err, entries)
		}
	}
}
