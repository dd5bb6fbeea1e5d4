package standby

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/record"
)

const (
	// lagInterval is how often a standby member asks the leader for its applied log index, to
	// measure the replication lag.
	lagInterval = 250 * time.Millisecond
	// maxLagSamples limits how many samples of the leader's applied log index a standby member
	// queues until its own log reaches them. Further samples are dropped, which can only overstate
	// the replication lag.
	maxLagSamples = 256
)

// Lag describes how far a standby member is behind the primary site.
type Lag struct {
	// SyncedAt is the last time at which the standby member had every write that the primary site
	// had acknowledged, or zero if that is unknown.
	SyncedAt time.Time
	// PrimaryIndex is the leader's applied index when it last responded, and Entries is the number
	// of log entries up to that index that the member lacks.
	PrimaryIndex, Entries uint64
}

// lagSample records that no write that was acknowledged before at has a log index above index.
type lagSample struct {
	at    time.Time
	index uint64
}

// lagTracker computes a Lag from the leader's responses.
type lagTracker struct {
	mu      sync.Mutex
	lag     Lag
	pending []lagSample // samples that the local log has not reached, oldest first
}

// add records the applied log index that the leader reported at some time. The sample is queued
// until this member's raft log reaches that index, unless the queue is full.
func (t *lagTracker) add(sample lagSample) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lag.PrimaryIndex = max(t.lag.PrimaryIndex, sample.index)
	if len(t.pending) < maxLagSamples {
		t.pending = append(t.pending, sample)
	}
}

// at returns how far this standby member is behind the leader, given that its raft log ends at
// lastIndex. It also discards the queued samples of the leader's index that the log has reached.
func (t *lagTracker) at(lastIndex uint64) Lag {
	t.mu.Lock()
	defer t.mu.Unlock()
	for len(t.pending) > 0 && t.pending[0].index <= lastIndex {
		t.lag.SyncedAt, t.pending = t.pending[0].at, t.pending[1:]
	}
	t.lag.Entries = t.lag.PrimaryIndex - min(t.lag.PrimaryIndex, lastIndex)
	return t.lag
}

// Lag returns how far this standby member is behind. If the member has not caught up since it
// started, SyncedAt is the time at which the leader wrote the last entry in its log.
func (s *Site) Lag() Lag {
	last := s.opts.Raft.LastIndex()
	lag := s.lag.at(last)
	var entry raft.Log
	if lag.SyncedAt.IsZero() && s.opts.Files.Log.GetLog(last, &entry) == nil {
		lag.SyncedAt = entry.AppendedAt
	}
	return lag
}

// measureLagLoop periodically asks the leader for its applied log index, to measure how far this
// standby member is behind. It returns when the member is promoted or the store shuts down.
func (s *Site) measureLagLoop() {
	for s.IsStandby() && s.sleep(s.opts.RPC.Ctx, lagInterval) {
		s.lag.at(s.opts.Raft.LastIndex()) // discards the samples that the log has reached
		askedAt := time.Now()
		if index, ok := s.askLeaderIndex(s.opts.RPC.Ctx); ok {
			s.lag.add(lagSample{at: askedAt, index: index})
		}
	}
}

// askLeaderIndex returns the leader's applied log index, or false if no other member responds as the
// leader.
func (s *Site) askLeaderIndex(ctx context.Context) (uint64, bool) {
	leader := s.opts.Raft.RemoteLeader()
	if leader == "" {
		return 0, false
	}
	resp, _ := s.opts.RPC.Request(ctx, leader, record.StatusRequest{}, s.opts.RPC.Scale(requestTimeout))
	status, ok := resp.(record.StatusResponse)
	return status.Applied, ok && status.Leader == leader
}
