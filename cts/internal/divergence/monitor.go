// Package divergence stops a member whose history differs from that of its cluster.
//
// Raft assumes that a disk never forgets. If voters are restored from older disks, they commit new
// entries at indexes that another member has already applied, and raft does not notice. A bug that
// makes applying an entry nondeterministic has the same effect. Two checks find such a member, and
// both compare a [record.Fingerprint] at equal log indexes:
//
//   - Each member polls the voters whenever it has applied new entries, at most once a second. It
//     stops if a quorum of them agree with each other and contradict it. The leader is no exception.
//     Without such a quorum, as with two voters, nobody knows who is right, so it only logs an error.
//   - A member never lets raft replace an entry that it has applied. When a leader tries, the member
//     stops, unless a quorum of voters have applied the same entry. In that case the leader is the
//     one that differs, and its own poll stops it.
//
// A healthy member cannot be stopped, because a contradiction needs two members of one epoch that
// have applied different entries, or have different data, at the same index. Restoring a backup and
// installing a snapshot preserve that equality. A member that is behind, unreachable, or of an
// earlier release contradicts nobody.
package divergence

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"slices"
	"sync"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/telemetry"
)

const (
	pollInterval = time.Second
	pollTimeout  = time.Second
	// fingerprintProtocol is the first cluster protocol that has record.FingerprintRequest.
	fingerprintProtocol = 10
)

// ErrDiverged means that this member's history differs from that of its cluster, so it must never
// serve again with its data.
var ErrDiverged = errors.New("this member's data has diverged from its cluster")

// Options holds the dependencies of a Monitor.
type Options struct {
	Raft  *replication.Node
	RPC   *replication.Endpoint
	Files *state.Files
	Gate  *coherence.Gate
	Log   *slog.Logger
}

// Monitor compares this member's history with that of the voters.
type Monitor struct {
	opts      Options
	conflicts chan uint64 // the index of an applied entry that a leader has tried to replace
	throttle  telemetry.LogMinutely
	settled   uint64 // the last index at which a poll left no doubt; only Run uses it
}

// New returns a Monitor. Call Load before raft starts, and then Run.
func New(opts Options) *Monitor { return &Monitor{opts: opts, conflicts: make(chan uint64, 1)} }

// Load returns an error that wraps ErrDiverged if an earlier process found that the data directory
// has diverged.
func (m *Monitor) Load() error {
	evidence, err := os.ReadFile(m.opts.Files.Path(state.DivergedFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("check whether the data has diverged: %w", err)
	}
	return divergedError(string(evidence))
}

// NotifyConflict reports that a leader has tried to replace the applied log entry at index. It does
// not block. The member serves nothing until the voters have been polled.
func (m *Monitor) NotifyConflict(index uint64) {
	m.opts.Gate.Set(coherence.Disputed, "this member's history differs from the leader's")
	select {
	case m.conflicts <- index:
	default:
	}
}

// HandleRequest returns this member's fingerprint to another member.
func (m *Monitor) HandleRequest(req record.FingerprintRequest) record.FingerprintResponse {
	fingerprint := m.opts.Files.Fingerprint(req.Index) // read before the epoch, which changes before the history does
	return record.FingerprintResponse{Epoch: m.opts.Raft.Epoch(), Fingerprint: fingerprint}
}

// Run compares histories until the store shuts down or fails.
func (m *Monitor) Run() {
	ctx := m.opts.RPC.Ctx
	tick := time.NewTicker(m.opts.RPC.Scale(pollInterval))
	defer tick.Stop()
	for m.opts.Gate.Failure() == nil {
		select {
		case <-ctx.Done():
			return
		case index := <-m.conflicts:
			m.resolveConflict(ctx, index)
		case <-tick.C:
			m.compare(ctx)
		}
	}
}

// resolveConflict stops this member, unless a quorum of voters have applied its entry at index.
func (m *Monitor) resolveConflict(ctx context.Context, index uint64) {
	switch p := m.poll(ctx, index); {
	case ctx.Err() != nil:
	case p.isEntryConfirmed():
		m.logDispute("the leader's history differs from that of a quorum of voters: its log entries are rejected", index)
		m.opts.Gate.Set(coherence.Disputed, "")
	default:
		m.stop(fmt.Sprintf("the leader has another log entry %d than the one that this member applied", index))
	}
}

// compare polls the voters at this member's last applied index, and then at those of the voters that
// are behind, until the result is clear.
func (m *Monitor) compare(ctx context.Context) {
	if m.opts.Files.State.Applied() == m.settled {
		return
	}
	p := m.poll(ctx, math.MaxUint64)
	disputed := p.isDisputed()
	for _, index := range p.lowerIndexes() {
		if p.isOutvoted() || p.isSettled() {
			break
		}
		p = m.poll(ctx, index)
		disputed = disputed || p.isDisputed()
	}
	switch {
	case p.isOutvoted():
		m.stop(fmt.Sprintf("a quorum of voters has other data at log entry %d", p.own.Index))
	case disputed:
		m.logDispute("a voter has other data than this member: the one that differs from a quorum of voters stops, and without such a quorum you must replace one of them", p.own.Index)
	case p.isSettled():
		m.settled = p.own.Index
	}
}

// poll collects the fingerprints of the live voters at index, or at this member's last applied index
// if that is lower.
func (m *Monitor) poll(ctx context.Context, index uint64) poll {
	own := m.HandleRequest(record.FingerprintRequest{Index: index})
	voters := replication.Voters(m.opts.Raft.LatestConfiguration())
	p := poll{own: own.Fingerprint, voters: len(voters)}
	if slices.Contains(voters, m.opts.RPC.Self) {
		p.reports = append(p.reports, p.own)
	}
	peers := m.opts.RPC.Peers()
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, voter := range voters {
		canRespond := func(peer placement.Member) bool { return peer.Store == voter && peer.Protocol >= fingerprintProtocol }
		if voter == m.opts.RPC.Self || !slices.ContainsFunc(peers, canRespond) {
			continue
		}
		wg.Go(func() {
			resp, _ := m.opts.RPC.Request(ctx, voter, record.FingerprintRequest{Index: own.Index}, m.opts.RPC.Scale(pollTimeout))
			if theirs, ok := resp.(record.FingerprintResponse); ok && theirs.Epoch == own.Epoch {
				mu.Lock()
				defer mu.Unlock()
				p.reports = append(p.reports, theirs.Fingerprint)
			}
		})
	}
	wg.Wait()
	return p
}

func (m *Monitor) logDispute(msg string, index uint64) {
	if m.throttle.ShouldLog(msg) {
		m.opts.Log.Error(msg, "index", index) //nolint:sloglint // callers pass constant messages
	}
}

// stop fails the store, and records why in the data directory, so that it also refuses to start.
func (m *Monitor) stop(evidence string) {
	err := state.WriteFileAtomic(m.opts.Files.Path(state.DivergedFile), []byte(evidence))
	m.opts.Gate.Fail(errors.Join(divergedError(evidence), err))
}

func divergedError(evidence string) error {
	return fmt.Errorf("%w: %s. This happens when disks are restored from snapshots. The data is unchanged: "+
		`to save it, run "sojourn backup FILE --data DIR". To rejoin, move the data directory aside and start this member with an empty one`, ErrDiverged, evidence)
}
