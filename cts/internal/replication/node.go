package replication

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/roster"
	"sojourn/cts/internal/state"
	"sojourn/internal/telemetry"
)

const (
	// ElectionTimeout is how long a follower goes without a message from the leader before raft
	// starts an election. leaderTimeout is how long a leader goes without contact with a quorum
	// before it steps down.
	ElectionTimeout = 500 * time.Millisecond
	leaderTimeout   = 400 * time.Millisecond
	// CommitTimeout is raft's interval for sending the commit index when there are no new entries.
	// An idle follower learns of a commit within twice this time.
	CommitTimeout = 20 * time.Millisecond
	// PollInterval is how often code that waits for a change in the cluster, such as a new leader,
	// checks again. Node.LeaderChanged can end a wait for a leader earlier.
	PollInterval = 25 * time.Millisecond
	logCacheSize = 512
	// never is an interval that is longer than the lifetime of any process. It is used to disable
	// raft's periodic snapshots.
	never = 100 * 365 * 24 * time.Hour
)

// Options holds the dependencies and settings of a Node.
type Options struct {
	RPC *Endpoint
	// Address is this member's address for the raft configuration. It is only a hint and may be
	// empty, because members look up addresses through the Network.
	Address string
	Files   *state.Files
	Log     *slog.Logger
	// TrailingLogs is the initial number of raft log entries to retain when the log is compacted,
	// so that a lagging follower can catch up without a snapshot.
	TrailingLogs uint64
	// BeforeLogWrite, if not nil, is called before entries are written to the raft log. Tests use
	// it to simulate a slow or stalled disk.
	BeforeLogWrite func()
	// OnConflict is called with the index of an applied log entry that a leader has tried to replace.
	// The leader's request is rejected. It must not block.
	OnConflict func(index uint64)
}

// Node is this member's raft node.
type Node struct {
	*raft.Raft // nil until Start is called

	// LeaderChanged is notified when the leader changes or is lost, and when this member starts to
	// accept writes as the leader.
	LeaderChanged *Notifier
	// StreamClosed receives a signal when an incoming raft stream closes, which may mean that the
	// leader has failed.
	StreamClosed chan struct{}

	opts       Options
	transport  *transport
	savedEpoch uint64
	decoded    atomic.Pointer[decodedConfiguration]

	refusedSnapshot atomic.Pointer[refusedSnapshot]
	throttle        telemetry.LogMinutely
}

// New returns a Node. Call Start to start raft.
func New(opts Options) *Node {
	return &Node{opts: opts, LeaderChanged: NewNotifier(), StreamClosed: make(chan struct{}, 1)}
}

// raftConfig returns the raft library's settings for this member, with Sojourn's timeouts and with
// automatic snapshots disabled.
func (n *Node) raftConfig() *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(n.opts.RPC.Self)
	c.Logger = disk.NewHCLogger(n.opts.Log)
	c.ElectionTimeout = n.opts.RPC.Scale(ElectionTimeout)
	c.HeartbeatTimeout = c.ElectionTimeout // electIfSoleVoter shortens this timeout to trigger an election
	c.LeaderLeaseTimeout = n.opts.RPC.Scale(leaderTimeout)
	c.CommitTimeout = CommitTimeout
	c.MaxAppendEntries = 64 // BatchApplyCh stays off, because commands in its buffer never get a response if raft shuts down
	c.NoSnapshotRestoreOnStart = true
	c.ShutdownOnRemove = false
	c.NoLegacyTelemetry = true
	c.TrailingLogs = n.opts.TrailingLogs
	// Disable raft's automatic snapshots. The store triggers them itself, counting applied commands
	// instead of log entries.
	c.SnapshotInterval, c.SnapshotThreshold = never, 1<<62
	return c
}

// Start starts raft. If bootstrap is true and there is no raft state yet, it creates a cluster with
// only this member. onHeartbeat is called before each heartbeat to a store and must not block.
func (n *Node) Start(bootstrap bool, onHeartbeat func(store string)) (err error) {
	files := n.opts.Files
	defer disk.RecoverAsDamaged(files.Path(state.LogDir), &err)
	config := n.raftConfig()
	exists, err := raft.HasExistingState(files.Log, files.Log, files.Checkpoints)
	if err != nil {
		return fmt.Errorf("check for raft state: %w", err)
	}
	cache, err := raft.NewLogCache(logCacheSize, files.Log)
	if err != nil {
		return fmt.Errorf("log cache: %w", err)
	}
	log := newObservedLog(cache, n.opts.BeforeLogWrite)
	n.transport = n.newTransport(log, onHeartbeat)
	defer func() {
		if n.Raft == nil {
			err = errors.Join(err, n.transport.Close())
		}
	}()
	if !exists && bootstrap {
		if err := raft.BootstrapCluster(config, files.Log, files.Log, files.Checkpoints, n.transport, n.selfOnlyConfiguration()); err != nil {
			return fmt.Errorf("bootstrap cluster: %w", err)
		}
	}
	n.Raft, err = raft.NewRaft(config, files.State, log, files.Log, files.Checkpoints, n.transport)
	if err != nil {
		return fmt.Errorf("start raft: %w", err)
	}
	n.transport.raft.Store(n.Raft)
	return n.electIfSoleVoter()
}

// BootstrapSelf creates a raft cluster with this member as its only voter, and triggers an
// election.
func (n *Node) BootstrapSelf() error {
	if err := n.BootstrapCluster(n.selfOnlyConfiguration()).Error(); err != nil {
		return fmt.Errorf("bootstrap cluster: %w", err)
	}
	return n.electIfSoleVoter()
}

// selfOnlyConfiguration returns a raft configuration that contains only this member.
func (n *Node) selfOnlyConfiguration() raft.Configuration {
	return raft.Configuration{Servers: []raft.Server{{
		ID: raft.ServerID(n.opts.RPC.Self), Address: raft.ServerAddress(n.address()),
	}}}
}

// electIfSoleVoter triggers an immediate election if this member is the only voter, since no other
// member can be the leader. It does so by shortening the heartbeat timeout, which makes raft check
// its timer.
func (n *Node) electIfSoleVoter() error {
	future := n.GetConfiguration()
	if err := future.Error(); err != nil {
		return fmt.Errorf("read raft configuration: %w", err)
	}
	if !n.isSoleVoterIn(future.Configuration()) {
		return nil
	}
	reload := n.ReloadableConfig()
	reload.HeartbeatTimeout -= time.Microsecond
	if err := n.ReloadConfig(reload); err != nil {
		return fmt.Errorf("start election: %w", err)
	}
	return nil
}

// address returns this member's address for the raft configuration, or its store ID if it has no
// address.
func (n *Node) address() string {
	if n.opts.Address == "" {
		return n.opts.RPC.Self // a placeholder that other members never dial
	}
	return n.opts.Address
}

// WatchLeader notifies LeaderChanged whenever raft observes a new leader or loses the leader. It
// runs until the store shuts down.
func (n *Node) WatchLeader() {
	observations := make(chan raft.Observation, 16)
	observer := raft.NewObserver(observations, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	n.RegisterObserver(observer)
	defer n.DeregisterObserver(observer)
	for {
		select {
		case <-n.opts.RPC.Ctx.Done():
			return
		case <-observations:
			n.LeaderChanged.Notify()
		}
	}
}

// IsLeader reports whether this member is the raft leader. A new leader may not accept writes yet.
func (n *Node) IsLeader() bool { return n.State() == raft.Leader }

// RemoteLeader returns the store ID of the leader. It returns "" if this member is the leader or
// knows of none.
func (n *Node) RemoteLeader() string {
	if _, leader := n.LeaderWithID(); string(leader) != n.opts.RPC.Self {
		return string(leader)
	}
	return ""
}

// LastLogPosition returns the term and index of the last entry in this member's log, which raft
// compares in elections.
func (n *Node) LastLogPosition() roster.LogPosition {
	stats := n.Stats() // raft exposes the last entry's term only in its statistics
	var term uint64
	for _, key := range []string{"last_log_term", "last_snapshot_term"} {
		n, _ := strconv.ParseUint(stats[key], 10, 64) // raft formatted the number, so parsing cannot fail
		term = max(term, n)
	}
	return roster.LogPosition{Term: term, Index: n.LastIndex()}
}

// StartElection makes raft start an election now, by sending it a leadership transfer message
// (TimeoutNow). In such an election, members vote even if they have not yet noticed that the leader
// is gone.
func (n *Node) StartElection() error {
	id, addr := raft.ServerID(n.opts.RPC.Self), raft.ServerAddress(n.address())
	return n.transport.TimeoutNow(id, addr, &raft.TimeoutNowRequest{RPCHeader: n.rpcHeader()}, new(raft.TimeoutNowResponse)) //nolint:wrapcheck // the caller only logs the error
}

// TransferLeadership transfers raft leadership to the given server, and waits for the result or
// until ctx is done.
func (n *Node) TransferLeadership(ctx context.Context, to raft.Server) error {
	n.transport.setEager(true)
	defer n.transport.setEager(false)
	done := make(chan error, 1)
	go func() { done <- n.LeadershipTransferToServer(to.ID, to.Address).Error() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// InterruptReplication wakes the raft goroutines that are waiting for other members. Call it after
// this member has lost leadership.
func (n *Node) InterruptReplication() { n.transport.wakeWaiters() }

// MarkReachable resumes log replication to a member at once. Call it when a request from that
// member shows that it is up.
func (n *Node) MarkReachable(store string) { n.transport.markReachable(store) }

// Close shuts down raft without waiting for unreachable members.
func (n *Node) Close() error {
	if n.Raft == nil {
		return nil
	}
	shutdown := n.Shutdown()
	defer n.transport.awaitHeartbeats() // the caller closes the log next
	return errors.Join(n.transport.shutdown(), shutdown.Error())
}

// decodedConfiguration caches the decoded raft configuration, which is read dozens of times a
// second and rarely changes.
type decodedConfiguration struct {
	encoded []byte
	config  raft.Configuration
}

// AppliedConfiguration returns the latest raft configuration that this member has applied, and its
// log index. The caller must not modify the configuration.
func (n *Node) AppliedConfiguration() (raft.Configuration, uint64) {
	meta := n.opts.Files.State.Meta()
	if len(meta.Config) == 0 {
		return raft.Configuration{}, 0
	}
	last := n.decoded.Load()
	if last == nil || !bytes.Equal(last.encoded, meta.Config) {
		last = &decodedConfiguration{encoded: meta.Config, config: raft.DecodeConfiguration(meta.Config)}
		n.decoded.Store(last)
	}
	return last.config, meta.ConfigIndex
}

// LatestConfiguration returns the configuration that raft currently uses, which may not be
// committed yet.
func (n *Node) LatestConfiguration() raft.Configuration { return n.GetConfiguration().Configuration() }

// IsLatestConfiguration reports whether a result of AppliedConfiguration matches raft's latest
// configuration, which means that no membership change is in progress.
func (n *Node) IsLatestConfiguration(applied raft.Configuration, index uint64) bool {
	return index > 0 && slices.Equal(applied.Servers, n.LatestConfiguration().Servers)
}

// IsSoleVoter reports whether this member is the only voter in both the applied and the latest raft
// configuration.
func (n *Node) IsSoleVoter() bool {
	applied, index := n.AppliedConfiguration()
	return index > 0 && n.isSoleVoterIn(applied) && n.isSoleVoterIn(n.LatestConfiguration())
}

func (n *Node) isSoleVoterIn(c raft.Configuration) bool {
	voters := Voters(c)
	return len(voters) == 1 && voters[0] == n.opts.RPC.Self
}

// InCluster reports whether this member has raft state, because it has bootstrapped or joined a
// cluster.
func (n *Node) InCluster() bool { return n.LastIndex() > 0 || len(n.LatestConfiguration().Servers) > 0 }

// Voters returns the store IDs of the voters in a raft configuration.
func Voters(c raft.Configuration) []string {
	var voters []string
	for _, server := range c.Servers {
		if server.Suffrage == raft.Voter {
			voters = append(voters, string(server.ID))
		}
	}
	return voters
}
