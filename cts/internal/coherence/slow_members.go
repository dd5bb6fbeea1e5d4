package coherence

import (
	"time"

	"sojourn/cts/internal/latency"
	"sojourn/cts/internal/replication"
)

// A logout waits for every member that holds a read lease. The leader therefore grants no lease to
// a member that is much slower than the quorum, which every write waits for anyway. Such a member
// gets a read index for each batch of reads instead (lease.Granter.GrantIndex).

// isTooSlowForLease reports whether the leader should refuse a member a read lease, because the
// member's network and disk delays are much longer than a commit takes. Writes such as logouts wait
// for every lease holder, so the member would slow them down. The caller must hold l.mu.
func (l *Leases) isTooSlowForLease(member string, delays latency.Delays) bool {
	commit, known := l.commitDelay()
	was := l.progress[member].tooSlow
	is := known && latency.IsMuchSlower(delays.AsFollower(), commit, was)
	switch {
	case is && !was:
		l.o.Log.Warn("a member gets no read lease, because it is much slower than the quorum and would delay logouts: it confirms its reads with the leader instead; check its network and disk",
			"member", member, "roundTrip", delays.Leader, "flush", delays.Flush, "commit", commit)
	case was && !is:
		l.o.Log.Info("a member is fast enough for a read lease again", "member", member)
	}
	return is
}

// commitDelay returns how long this leader waits for a quorum to store a log entry, or false if
// that is unknown. The caller must hold l.mu.
func (l *Leases) commitDelay() (time.Duration, bool) {
	applied, _ := l.o.Raft.AppliedConfiguration()
	voters := replication.Voters(applied)
	var delays []time.Duration
	for _, id := range voters {
		if roundTrip := l.o.RPC.RoundTrip(id); roundTrip > 0 {
			delays = append(delays, roundTrip+l.progress[id].delays.Flush)
		}
	}
	quorum, known := latency.Quorum(delays, len(voters))
	return max(quorum, l.o.Raft.Delays().Flush), known
}

// ReportedDelays returns the network and disk delays that each member reported in a recent read
// lease request, by store ID. The delays are zero for a member whose release is too old to measure
// them.
func (l *Leases) ReportedDelays() map[string]latency.Delays {
	l.mu.Lock()
	defer l.mu.Unlock()
	delays := map[string]latency.Delays{}
	for store, report := range l.recentProgress() {
		delays[store] = report.delays
	}
	return delays
}

// UsesReadIndex reports whether the leader refuses this member a read lease, so that the member
// confirms each batch of reads with the leader.
func (l *Leases) UsesReadIndex() bool { return l.usesReadIndex.Load() }

// readIndexBatchesPerRoundTrip limits the read index requests that a distant member has in flight.
const readIndexBatchesPerRoundTrip = 16

// renewalDelay returns how long this member waits before it requests a read lease for a blocked
// read, so that many reads share one request to the leader.
func (l *Leases) renewalDelay() time.Duration {
	if !l.UsesReadIndex() || l.renewalFailed.Load() {
		return replication.PollInterval
	}
	return max(time.Millisecond, l.o.RPC.RoundTrip(l.o.Raft.RemoteLeader())/readIndexBatchesPerRoundTrip)
}
