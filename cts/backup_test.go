package cts

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"sojourn/internal/realm"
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
