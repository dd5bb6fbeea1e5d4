package cts

import (
	"errors"
	"strings"
	"testing"
	"time"

	"sojourn/cts/session"
)

// A log entry that cannot be applied (here, an invalid command) stops the store, because any later response could
// be wrong.
func TestUnappliableEntryStopsStore(t *testing.T) {
	s := openStore(t, testConfig(t, t.TempDir()))
	x := sampleSession(1, time.Now())
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: x}); err != nil {
		t.Fatal(err)
	}
	select {
	case <-s.Failed():
		t.Fatalf("a healthy store reports a failure: %v", s.Failure())
	default:
	}
	if err := s.Failure(); err != nil {
		t.Fatal(err)
	}
	if err := s.raft.Apply([]byte("no command"), 0).Error(); err != nil {
		t.Fatal(err)
	}
	<-s.Failed()
	if err := s.Failure(); err == nil || !strings.Contains(err.Error(), "cannot replay the raft log: entry ") {
		t.Errorf("Failure = %v, want an error that names the log entry", err)
	}
	if err := s.Ready(); unavailableReason(err) == "" {
		t.Errorf("Ready = %v, want an unavailable error", err)
	}
	if _, err := s.Session(t.Context(), x.ID, 0); unavailableReason(err) == "" || errors.Is(err, session.ErrNotFound) {
		t.Errorf("Session = %v, want an unavailable error", err)
	}
	if _, err := s.Create(t.Context(), session.CreateRequest{Session: sampleSession(2, time.Now())}); unavailableReason(err) == "" {
		t.Errorf("Create = %v, want an unavailable error", err)
	}
}
