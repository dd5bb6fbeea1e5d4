package cts

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// stalled is a writer that blocks until it is released.
type stalled struct{ reached, released chan struct{} }

func (w stalled) Write(p []byte) (int, error) {
	select {
	case w.reached <- struct{}{}:
	default:
	}
	<-w.released
	return len(p), nil
}

// A backup whose client has stopped reading does not block Close, and so cannot block replacing the store either.
func TestStalledBackupDoesNotBlockClose(t *testing.T) {
	s, err := Open(t.Context(), testConfig(t, t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}
	for i := range 4 {
		body, err := json.Marshal(strings.Repeat("x", 900_000))
		if err != nil {
			t.Fatal(err)
		}
		d := realm.Document{Kind: realm.KindTree, Realm: "/", ID: fmt.Sprint(i), Body: body}
		if _, _, err := s.PutDocument(t.Context(), d, realm.Precondition{}); err != nil {
			t.Fatal(err)
		}
	}
	to := stalled{make(chan struct{}, 1), make(chan struct{})}
	taken, closed := make(chan error, 1), make(chan error, 1)
	go func() { taken <- s.Backup(t.Context(), to) }()
	<-to.reached
	go func() { closed <- s.Close() }()
	select {
	case err := <-closed:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(20 * time.Second):
		t.Error("Close is blocked by the stalled client of a backup")
	}
	close(to.released)
	if err := <-taken; err == nil {
		t.Error("an incomplete backup returned no error")
	}
}

func TestRestoreDiscardsAWriteThatWasUnderWay(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	var backup bytes.Buffer
	if err := s.Backup(t.Context(), &backup); err != nil {
		t.Fatal(err)
	}
	spool, err := s.spoolBackup(t.Context(), &backup)
	if err != nil {
		t.Fatal(err)
	}
	defer spool.remove()
	lateWrite := sync.OnceFunc(func() {
		if _, err := s.actor.ForceCommit(t.Context(), s.actor.LeaderTerm(), record.PutIdentity{Identity: userWith("ann", "sn", "A")}); err != nil {
			t.Error(err)
		}
	})
	err = s.replicateBackup(t.Context(), func(visit func([]record.KeyValue) error) (record.Totals, error) {
		lateWrite()
		return spool.read(visit)
	})
	if _, readErr := s.Identity(t.Context(), "/", "ann"); err != nil || !errors.Is(readErr, identity.ErrNotFound) {
		t.Errorf("the restore returned %v, and reading the user %v", err, readErr)
	}
}
