package state_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// Close returns even if the data directory was deleted.
func TestCloseAfterDataDirectoryIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		m := mustOpen(t, dir, false)
		m.ApplyBatch(randomLog(t, 1, 20))
		state := filepath.Join(dir, "state")
		if err := os.RemoveAll(state); err != nil {
			t.Fatal(err)
		}
		begun := time.Now()
		if err := m.Close(); err == nil || !strings.Contains(err.Error(), state) {
			t.Errorf("Close = %v, want an error that names the directory", err)
		}
		if took := time.Since(begun); took > time.Minute {
			t.Errorf("Close took %s, want at most a minute", took)
		}
		if err := os.Mkdir(state, 0o700); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute) // Badger retries until the directory exists again
	})
}
