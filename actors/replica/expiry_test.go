package replica

import (
	"testing"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/cluster/placement"
)

// Only the last leader of a login counts its timeout, and only if the login did not finish.
func TestTimedOutIsCountedOnce(t *testing.T) {
	now := time.Unix(1000, 0)
	end := now.Add(time.Minute)
	for _, tc := range []struct {
		self              string
		timedOut, carried int64
	}{{"a", 2, 1}, {"b", 1, 0}, {"c", 0, 0}} {
		s := newTestTable(10, 10)
		s.config.Self = placement.MemberID(tc.self)
		s.acceptOne(idOf(1), newTestRecord("a", 1, record.Waiting, end), now)
		s.acceptOne(idOf(2), newTestRecord("a", 1, record.Waiting, end), now)
		s.acceptOne(idOf(3), newTestRecord("b", 1, record.Waiting, end), now)
		s.acceptOne(idOf(4), newTestRecord("a", 1, record.Waiting, end), now)
		s.acceptOne(idOf(4), newTestRecord("a", 2, record.Ended, end), now)
		carried := newTestRecord("a", 1, record.Waiting, end)
		carried.Body = (&record.Status{Kind: record.Waiting, Step: 1, Expires: end, ReplicaCount: 3, ClientSide: true, StateDigest: record.Digest{1}, State: []byte("x")}).Encode()
		s.acceptOne(idOf(5), carried, now)
		s.expireDue(end)
		if s.timedOut.Load() != 0 {
			t.Errorf("%s: a timeout was counted during the grace period", tc.self)
		}
		s.expireDue(end.Add(2 * time.Minute))
		if s.timedOut.Load() != tc.timedOut || s.timedOutClientSide.Load() != tc.carried {
			t.Errorf("%s counts %d and %d, want %d and %d", tc.self, s.timedOut.Load(), s.timedOutClientSide.Load(), tc.timedOut, tc.carried)
		}
	}
}
