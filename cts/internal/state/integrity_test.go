package state

import "testing"

// A store takes no checkpoint during background verification, because the new checkpoint could lack data that the
// previous one has.
func TestNoCheckpointDuringVerification(t *testing.T) {
	f := &Machine{integrity: integrityCheck{done: make(chan struct{})}}
	if _, err := f.Snapshot(); err == nil || f.IntegrityVerified() {
		t.Errorf("before verification has finished: Snapshot = %v, want an error and IntegrityVerified false", err)
	}
	f.integrity.markPassed()
	if !f.IntegrityVerified() {
		t.Error("IntegrityVerified is false after verification has passed")
	}
}
