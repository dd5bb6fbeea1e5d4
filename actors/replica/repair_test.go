package replica

import (
	"testing"

	"sojourn/actors/journey"
)

// TestRepairRepliesAfterPanic: the sender of a batch waits for every reply, so a lost one would stop
// all repairs of this member.
func TestRepairRepliesAfterPanic(t *testing.T) {
	results := make(chan repairResult, 1)
	defer func() {
		if recover() == nil {
			t.Fatal("the repair did not panic")
		}
		if len(results) != 1 || (<-results).ok {
			t.Error("the repair did not report its failure")
		}
	}()
	new(Replicas).HandleRepair(t.Context(), journey.ID{}, RepairMessage{replyTo: results})
}
