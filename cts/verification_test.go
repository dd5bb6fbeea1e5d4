package cts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dgraph-io/badger/v4"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/testenv"
)

// A store that is verified in the background fails when it finds a missing key. The next process recovers all
// acknowledged writes from the checkpoint and the log, or refuses to open if the checkpoint lacks the key too.
func TestBackgroundVerificationFindsMissingKey(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts or fills several stores")
	const sessions = 300
	for name, whole := range map[string]bool{"behind the checkpoint": true, "before the checkpoint": false} {
		t.Run(name, func(t *testing.T) {
			from := testConfig(t, filepath.Join(t.TempDir(), "cts"))
			s := openStore(t, from)
			now := time.Now()
			var point uint64
			for i := range uint64(sessions) {
				if _, err := s.Create(t.Context(), session.CreateRequest{Session: sampleSession(i, now)}); err != nil {
					t.Fatal(err)
				}
				if i == sessions/2 {
					if err := s.takeCheckpoint(); err != nil {
						t.Fatal(err)
					}
					point = s.Applied()
				}
			}
			c := testConfig(t, filepath.Join(t.TempDir(), "cts"))
			c.backgroundCheckKeys = 1
			if err := os.CopyFS(c.Dir, os.DirFS(from.Dir)); err != nil {
				t.Fatal(err)
			}
			at := point
			if whole {
				at = s.Applied()
			}
			loseKey(t, filepath.Join(c.Dir, state.StateDir), record.SessionKey(sampleSession(7, now).ID), at)

			damaged, err := Start(c)
			if err != nil {
				t.Fatal(err)
			}
			<-damaged.Failed()
			if err := damaged.Failure(); !strings.Contains(err.Error(), c.Dir) || !strings.Contains(err.Error(), "check failed") {
				t.Errorf("Failure = %v, want a failed check that names the data directory", err)
			}
			if _, err := damaged.Session(t.Context(), sampleSession(7, now).ID, 0); unavailableReason(err) == "" {
				t.Errorf("lookup of the missing session = %v, want an unavailable error", err)
			}
			if err := damaged.Close(); err != nil {
				t.Error(err)
			}

			again, err := Open(t.Context(), c)
			if !whole {
				if err == nil || !strings.Contains(err.Error(), "check failed") {
					t.Errorf("Open with an incomplete checkpoint = %v, want a failed check", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			defer func() {
				if err := again.Close(); err != nil {
					t.Error(err)
				}
			}()
			for i := range uint64(sessions) {
				if _, err := again.Session(t.Context(), sampleSession(i, now).ID, 0); err != nil {
					t.Fatalf("session %d: %v", i, err)
				}
			}
		})
	}
}

// loseKey deletes a key directly in Badger, at the given raft index, without the store's knowledge.
func loseKey(t *testing.T, dir string, key []byte, index uint64) {
	t.Helper()
	db, err := badger.OpenManaged(badger.DefaultOptions(dir).WithLogger(nil).WithMemTableSize(8 << 20).WithValueLogFileSize(16 << 20))
	if err != nil {
		t.Fatal(err)
	}
	txn := db.NewTransactionAt(index, true)
	if err := txn.Delete(key); err != nil {
		t.Fatal(err)
	}
	if err := txn.CommitAt(index, nil); err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
}

// A backup waits until background verification has finished. After that, the store takes checkpoints again.
func TestBackupWaitsForVerification(t *testing.T) {
	c := testConfig(t, t.TempDir())
	populateStore(t, c, 300)
	c.backgroundCheckKeys = 1
	s := openStore(t, c)
	if err := s.Backup(t.Context(), new(strings.Builder)); err != nil {
		t.Fatal(err)
	}
	if !s.fsm.IntegrityVerified() {
		t.Error("the backup was taken before the store was verified")
	}
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: sampleSession(1000, time.Now())}); err != nil {
		t.Fatal(err)
	}
	if err := s.takeCheckpoint(); err != nil || s.files.Checkpoints.Last().State.Applied != s.Applied() {
		t.Errorf("checkpoint %v, %v, want one at %d", s.files.Checkpoints.Last(), err, s.Applied())
	}
}
