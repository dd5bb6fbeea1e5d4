package replication

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Raft sends a member one heartbeat at a time. One lost TCP segment would therefore silence the
// leader until the retransmission, which at long distances takes longer than raft's fixed leader
// timeout. The transport instead lets a slow heartbeat continue in the background, so that raft
// sends the next one on another connection.
//
// Raft uses the result of a heartbeat only to decide when a leader without a quorum steps down.
// Read leases do not depend on it.
const (
	// heartbeatPatience is how long the leader waits for the response to a raft heartbeat before it
	// lets raft send the next one on another connection.
	heartbeatPatience = 50 * time.Millisecond
	// heartbeatTolerance is how long after a member's last response the leader still hides late
	// heartbeats from raft. After that, raft has to wait for a real response. Extra time is added
	// for a distant member.
	heartbeatTolerance = 200 * time.Millisecond
	// maxHeartbeats limits the heartbeats in flight to one member.
	maxHeartbeats = 6
)

// heartbeatState tracks the heartbeats to one member in one term.
type heartbeatState struct {
	term     uint64
	inFlight atomic.Int32
	// respondedAt is the time at which the member last responded to a heartbeat. Until its first
	// response in this raft term, it is the time at which the first heartbeat was sent.
	respondedAt atomic.Int64
}

// heartbeatState returns the record of this leader's heartbeats to a member in the given raft term.
// It starts a new record if there is none for that term.
func (t *transport) heartbeatState(id raft.ServerID, term uint64) *heartbeatState {
	t.mu.Lock()
	defer t.mu.Unlock()
	state := t.heartbeats[id]
	if state == nil || state.term != term {
		state = &heartbeatState{term: term}
		state.respondedAt.Store(int64(t.rpc.clock()))
		t.heartbeats[id] = state
	}
	return state
}

// sendHeartbeat sends a raft heartbeat to a member and waits for the response. If the response is
// late but the member has responded recently, it returns nil early, so that one lost packet does
// not hold up the next heartbeat. While the local disk is stalled, it sends nothing and returns an
// error.
func (t *transport) sendHeartbeat(id raft.ServerID, target raft.ServerAddress, args raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if t.log.isStalled() {
		return errDiskStalled
	}
	t.onHeartbeat(string(id))
	state, reachable := t.heartbeatState(id, args.Term), t.reachableNotifier(id)
	var received raft.AppendEntriesResponse
	done := make(chan error, 1)
	state.inFlight.Add(1)
	go func() {
		err := t.NetworkTransport.AppendEntries(id, target, &args, &received)
		state.inFlight.Add(-1)
		if err == nil {
			state.respondedAt.Store(int64(t.rpc.clock()))
		}
		if err == nil || !t.shouldReplicate(id, args.Term) {
			reachable.Notify()
		}
		done <- err
	}()
	patience := time.NewTimer(t.rpc.Scale(heartbeatPatience) - t.rpc.RoundTrip(string(id)))
	defer patience.Stop()
	var woken <-chan struct{} // nil until patience has run out
	for {
		select {
		case err := <-done:
			*resp = received
			return err
		case <-patience.C:
		case <-woken:
		}
		woken = reachable.Next()
		silentFor := t.rpc.clock() - time.Duration(state.respondedAt.Load())
		if state.inFlight.Load() < maxHeartbeats && silentFor < t.rpc.Scale(heartbeatTolerance)+t.rpc.Allowance(string(id)) {
			*resp = raft.AppendEntriesResponse{Term: args.Term} // without Success, so that it can never verify leadership
			return nil
		}
	}
}
