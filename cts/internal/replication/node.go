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
)

const (
	// ElectionTimeout is how long a member waits for a sign of its leader before
	// raft asks for votes, and leaderTimeout how long a leader goes on without a
	// sign of the majority.
	ElectionTimeout = 500 * time.Millisecond
	leaderTimeout   = 400 * time.Millisecond
	// CommitTimeout is how long, at most twice, an idle member waits to hear that
	// the last entry is committed.
	CommitTimeout = 20 * time.Millisecond
	// Poll is how often a leader is looked for, unless Leaders tells of one earlier.
	Poll     = 25 * time.Millisecond
	logCache = 512
	// never is longer than any process runs.
	never = 100 * 365 * 24 * time.Hour
)

// Options of a Node.
type Options struct {
	Calls *Endpoint
	// Address is where other members reach this one: only a hint, they look it up. It
	// may be empty.
	Address string
	Files   *state.Files
	Log     *slog.Logger
	// Trailing is how many entries stay in the log behind a checkpoint, at first.
	Trailing uint64
	// Flushing is called before entries are written to the log; nil: nobody is.
	Flushing func()
}

// Node is this member's part in replicating the log.
type Node struct {
	*raft.Raft // nil until Start

	// Leaders tells when another member leads, or none, or this one has begun to write.
	Leaders *Notifier
	// Severed is sent to when a stream of raft's ends that another member has opened.
	Severed chan struct{}

	o         Options
	transport *transport
	decoded   atomic.Pointer[decodedConfiguration]
}

// New returns a Node that has not been started.
func New(o Options) *Node {
	return &Node{o: o, Leaders: NewNotifier(), Severed: make(chan struct{}, 1)}
}

func (n *Node) config() *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(n.o.Calls.Self)
	c.Logger = disk.HCLog(n.o.Log)
	c.ElectionTimeout = n.o.Calls.Slow(ElectionTimeout)
	c.HeartbeatTimeout = c.ElectionTimeout // electNow shortens it
	c.LeaderLeaseTimeout = n.o.Calls.Slow(leaderTimeout)
	c.CommitTimeout = CommitTimeout
	c.MaxAppendEntries = 64 // and no BatchApplyCh: what lies in that buffer when raft is shut down is never answered
	c.NoSnapshotRestoreOnStart = true
	c.ShutdownOnRemove = false
	c.NoLegacyTelemetry = true
	c.TrailingLogs = n.o.Trailing
	// The store takes snapshots, by commands applied instead of entries.
	c.SnapshotInterval, c.SnapshotThreshold = never, 1<<62
	return c
}

// Start starts raft. With alone, an empty log begins a cluster of this member alone.
// beating is called before each heartbeat to a store, and must not wait.
func (n *Node) Start(alone bool, beating func(store string)) (err error) {
	files := n.o.Files
	defer disk.Catch(files.Path(state.LogDir), &err)
	config := n.config()
	exists, err := raft.HasExistingState(files.Log, files.Log, files.Checkpoints)
	if err != nil {
		return fmt.Errorf("check for raft state: %w", err)
	}
	cache, err := raft.NewLogCache(logCache, files.Log)
	if err != nil {
		return fmt.Errorf("log cache: %w", err)
	}
	log := newGrowingLog(cache, n.o.Flushing)
	n.transport = n.newTransport(log, beating)
	defer func() {
		if n.Raft == nil {
			err = errors.Join(err, n.transport.Close())
		}
	}()
	if !exists && alone {
		if err := raft.BootstrapCluster(config, files.Log, files.Log, files.Checkpoints, n.transport, n.onlyThis()); err != nil {
			return fmt.Errorf("bootstrap cluster: %w", err)
		}
	}
	n.Raft, err = raft.NewRaft(config, files.State, log, files.Log, files.Checkpoints, n.transport)
	if err != nil {
		return fmt.Errorf("start raft: %w", err)
	}
	n.transport.raft.Store(n.Raft)
	return n.electNow()
}

// Found begins a cluster of this member alone.
func (n *Node) Found() error {
	if err := n.BootstrapCluster(n.onlyThis()).Error(); err != nil {
		return fmt.Errorf("bootstrap cluster: %w", err)
	}
	return n.electNow()
}

// onlyThis is the configuration of a cluster of this member.
func (n *Node) onlyThis() raft.Configuration {
	return raft.Configuration{Servers: []raft.Server{{
		ID: raft.ServerID(n.o.Calls.Self), Address: raft.ServerAddress(n.address()),
	}}}
}

// electNow lets this member elect itself at once if it is the only one with a
// vote: nobody else could be leading. raft looks at its timer when it is made
// shorter.
func (n *Node) electNow() error {
	future := n.GetConfiguration()
	if err := future.Error(); err != nil {
		return fmt.Errorf("read raft configuration: %w", err)
	}
	if !n.soleVoter(future.Configuration()) {
		return nil
	}
	reload := n.ReloadableConfig()
	reload.HeartbeatTimeout -= time.Microsecond
	if err := n.ReloadConfig(reload); err != nil {
		return fmt.Errorf("start election: %w", err)
	}
	return nil
}

// address is what the configuration names as this member's.
func (n *Node) address() string {
	if n.o.Address == "" {
		return n.o.Calls.Self // nobody dials it
	}
	return n.o.Address
}

// Watch has Leaders tell when raft hears of another leader, or of none.
func (n *Node) Watch() {
	heard := make(chan raft.Observation, 16)
	observer := raft.NewObserver(heard, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	n.RegisterObserver(observer)
	defer n.DeregisterObserver(observer)
	for {
		select {
		case <-n.o.Calls.Life.Done():
			return
		case <-heard:
			n.Leaders.Notify()
		}
	}
}

// Leads reports whether this member does; it may not be able to write yet.
func (n *Node) Leads() bool { return n.State() == raft.Leader }

// Other is the store that leads, as far as this member knows; empty when there is
// none but this one.
func (n *Node) Other() string {
	if _, leader := n.LeaderWithID(); string(leader) != n.o.Calls.Self {
		return string(leader)
	}
	return ""
}

// End is where this member's log ends, as raft compares logs when it votes.
func (n *Node) End() roster.Position {
	stats := n.Stats() // the only place where raft tells the term
	var term uint64
	for _, of := range []string{"last_log_term", "last_snapshot_term"} {
		n, _ := strconv.ParseUint(stats[of], 10, 64) // it was formatted by raft
		term = max(term, n)
	}
	return roster.Position{Term: term, Index: n.LastIndex()}
}

// Stand has raft ask for votes now, as if the leader had told it to: then those vote
// as well who have not noticed yet that the leader is gone.
func (n *Node) Stand() error {
	id, addr := raft.ServerID(n.o.Calls.Self), raft.ServerAddress(n.address())
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(addr)}
	return n.transport.TimeoutNow(id, addr, &raft.TimeoutNowRequest{RPCHeader: header}, new(raft.TimeoutNowResponse)) //nolint:wrapcheck // logged
}

// Transfer makes another member the leader.
func (n *Node) Transfer(ctx context.Context, to raft.Server) error {
	n.transport.stir(true)
	defer n.transport.stir(false)
	handed := make(chan error, 1)
	go func() { handed <- n.LeadershipTransferToServer(to.ID, to.Address).Error() }()
	select {
	case err := <-handed:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Resign wakes whoever waits for other members, after raft has lost its office.
func (n *Node) Resign() { n.transport.release() }

// Reached says that a member is there: it has just called.
func (n *Node) Reached(store string) { n.transport.reached(store) }

// Close ends raft, and waits for no member that is away.
func (n *Node) Close() error {
	if n.Raft == nil {
		return nil
	}
	down := n.Shutdown()
	return errors.Join(n.transport.shut(), down.Error())
}

// decodedConfiguration is remembered: it is asked for dozens of times a second, and
// hardly ever changes.
type decodedConfiguration struct {
	from []byte
	to   raft.Configuration
}

// Configuration is the latest configuration of the cluster that is applied here, and its
// index. The caller does not change it.
func (n *Node) Configuration() (raft.Configuration, uint64) {
	meta := n.o.Files.State.Meta()
	if len(meta.Config) == 0 {
		return raft.Configuration{}, 0
	}
	last := n.decoded.Load()
	if last == nil || !bytes.Equal(last.from, meta.Config) {
		last = &decodedConfiguration{from: meta.Config, to: raft.DecodeConfiguration(meta.Config)}
		n.decoded.Store(last)
	}
	return last.to, meta.ConfigIndex
}

// Latest is the configuration that raft goes by. It may not be committed.
func (n *Node) Latest() raft.Configuration { return n.GetConfiguration().Configuration() }

// Settled reports whether a configuration that Configuration has returned is the latest: no
// change is under way.
func (n *Node) Settled(applied raft.Configuration, index uint64) bool {
	return index > 0 && slices.Equal(applied.Servers, n.Latest().Servers)
}

// Alone reports whether this member is the only one with a vote, and no change
// of that is under way.
func (n *Node) Alone() bool {
	applied, index := n.Configuration()
	return index > 0 && n.soleVoter(applied) && n.soleVoter(n.Latest())
}

func (n *Node) soleVoter(c raft.Configuration) bool {
	all := Voters(c)
	return len(all) == 1 && all[0] == n.o.Calls.Self
}

// InCluster reports whether this member's log belongs to a cluster already.
func (n *Node) InCluster() bool { return n.LastIndex() > 0 || len(n.Latest().Servers) > 0 }

// Voters are the stores that have a vote.
func Voters(c raft.Configuration) []string {
	var all []string
	for _, server := range c.Servers {
		if server.Suffrage == raft.Voter {
			all = append(all, string(server.ID))
		}
	}
	return all
}
