package state

import "testing"

// While it is read beside its service, a store has no new checkpoint: that could lack
// what the last one has.
func TestNoCheckpointBeforeProof(t *testing.T) {
	f := &Machine{integrity: integrityCheck{done: make(chan struct{})}}
	if _, err := f.Snapshot(); err == nil || f.IntegrityVerified() {
		t.Errorf("a checkpoint before the proof: %v", err)
	}
	f.integrity.markPassed()
	if !f.IntegrityVerified() {
		t.Error("the proof has ended, and the store is not proven")
	}
}
