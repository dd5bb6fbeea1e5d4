package cts

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/testenv"
)

// When a cluster has permanently lost its quorum, a backup of the one remaining data directory contains every
// acknowledged write. Taking the backup does not modify the directory.
func TestOfflineBackupAfterQuorumLoss(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	inCluster(t, 3, "", func(t *testing.T, c *cluster) {
		key, backupKey := bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32)
		c.editConfig = func(config *Config) { config.Key, config.BackupKey = key, backupKey }
		for _, name := range []string{"a", "b", "c"} {
			c.start(name)
		}
		c.waitUntilFormed(3)
		name, leader := c.leader()
		last := c.others(name)[0]
		dir := filepath.Join(c.dir, last)
		left := *c.member(last).config
		var backup bytes.Buffer
		if err := BackupDataDir(t.Context(), left, t.TempDir(), &backup); err == nil || !strings.Contains(err.Error(), "in use") {
			t.Errorf("backup of a running member's data directory = %v, want an error that it is in use", err)
		}

		var alive, ended []session.ID
		c.isolate(c.others(name)[1]) // so that every write needs the last member's log
		for n := range uint64(50) {
			x, _ := login(t, leader, n)
			alive = append(alive, x.ID)
		}
		if _, _, err := leader.Delete(t.Context(), session.Logout, alive[:10]...); err != nil {
			t.Fatal(err)
		}
		ended, alive = alive[:10], alive[10:]
		left.Dir = filepath.Join(t.TempDir(), "killed")
		if err := os.CopyFS(left.Dir, os.DirFS(dir)); err != nil { // the files as kill -9 would leave them
			t.Fatal(err)
		}

		before := contents(t, left.Dir)
		temp := t.TempDir()
		if err := BackupDataDir(t.Context(), left, temp, &backup); err != nil {
			t.Fatal(err)
		}
		if rest, err := os.ReadDir(temp); err != nil || len(rest) > 0 {
			t.Errorf("the backup left temporary files behind: %v, %v", rest, err)
		}
		if contents(t, left.Dir) != before {
			t.Error("the backup modified the data directory")
		}

		config := testConfig(t, t.TempDir())
		config.BackupKey = backupKey
		fresh := openStore(t, config)
		if err := fresh.Restore(t.Context(), &backup, nil); err != nil {
			t.Fatal(err)
		}
		for _, id := range alive {
			if _, err := fresh.Session(t.Context(), id, 0); err != nil {
				t.Errorf("an acknowledged session is missing after the restore: %v", err)
			}
		}
		for _, id := range ended {
			if _, err := fresh.Session(t.Context(), id, 0); !errors.Is(err, session.ErrNotFound) {
				t.Errorf("lookup of a logged-out session after the restore = %v, want ErrNotFound", err)
			}
		}
		if err := fresh.Close(); err != nil { // must close inside the synctest bubble
			t.Error(err)
		}
	})
}

// A member that has lost the quorum reports that as the reason for failed readiness checks, reads and writes.
func TestQuorumLossIsReported(t *testing.T) {
	inCluster(t, 2, "ab", func(t *testing.T, c *cluster) {
		c.waitUntilFormed(2)
		x, _ := login(t, c.member("a"), 1)
		c.kill("b")
		time.Sleep(10 * time.Second)
		left := c.member("a")
		_, reading := left.Session(t.Context(), x.ID, 0)
		_, writing := left.Create(t.Context(), session.CreateRequest{Session: sampleSession(2, time.Now())})
		for what, err := range map[string]error{"ready": left.Ready(), "a read": reading, "a write": writing} {
			if !strings.HasPrefix(unavailableReason(err), "no quorum: 1 of 2 voting members are reachable, and 2 are required.") {
				t.Errorf("%s: got %v, want a no-quorum error", what, err)
			}
		}
	})
}

// contents returns a hash of the paths, modification times and contents of all files in a directory.
func contents(t *testing.T, dir string) string {
	t.Helper()
	sum := sha256.New()
	if err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		data, err := os.ReadFile(path)
		sum.Write([]byte(path + info.ModTime().Format(time.RFC3339Nano)))
		sum.Write(data)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return string(sum.Sum(nil))
}
