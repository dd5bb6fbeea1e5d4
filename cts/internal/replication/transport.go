package replication

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/disk"
)

// transport wraps raft's network transport to work around three problems in raft v1.7.3.
//
// After each failed request, raft doubles its backoff for that member, up to ten seconds, and keeps
// waiting even when the member is back. This transport therefore hides failures from raft for as
// long as the member needs the log. It retries the request as soon as one of raft's heartbeats
// succeeds. This is safe because raft tolerates delayed and duplicate requests.
//
// The other problems are described at the type pipeline and in heartbeats.go.
type transport struct {
	*raft.NetworkTransport

	rpc     *Endpoint
	streams *streamLayer
	filter  epochFilter
	log     *observedLog
	// handlingHeartbeat is read-locked while raft handles an incoming heartbeat.
	handlingHeartbeat sync.RWMutex
	// onHeartbeat is called before each raft heartbeat and must not block.
	onHeartbeat func(store string)
	// checkRequest returns an error if raft must not handle an incoming request.
	checkRequest func(r *raft.Raft, request any) error
	// eager is true while the leader sends replication requests at once even if they have nothing
	// new for the follower. Normally it holds such requests back, but raft waits for one during a
	// leadership transfer.
	eager atomic.Bool
	// raft is nil until Node.Start has created the raft instance.
	raft atomic.Pointer[raft.Raft]

	mu         sync.Mutex
	pipelines  map[*pipeline]struct{}
	closed     bool
	notifiers  map[raft.ServerID]*Notifier
	heartbeats map[raft.ServerID]*heartbeatState
}

const (
	// transportTimeout limits each raft RPC. For snapshots, raft scales the timeout with their
	// size.
	transportTimeout = 2 * time.Second
	// transportPoolSize is the number of idle raft streams that stay open to each member.
	transportPoolSize = maxHeartbeats + 1
)

// newTransport returns the raft transport, which reaches other members through the node's Network.
// onHeartbeat is called before each heartbeat to a member. Raft closes the transport when it shuts
// down.
func (n *Node) newTransport(log *observedLog, onHeartbeat func(store string)) *transport {
	ctx, cancel := context.WithCancel(context.Background())
	streams := &streamLayer{
		network: n.opts.RPC, listener: n.opts.RPC.Listen(), address: n.address(), incomingClosed: n.StreamClosed,
		ctx: ctx, cancel: cancel, accepted: make(chan acceptResult), open: map[net.Conn]struct{}{},
	}
	t := &transport{rpc: n.opts.RPC, heartbeats: map[raft.ServerID]*heartbeatState{}, streams: streams, log: log, onHeartbeat: onHeartbeat, pipelines: map[*pipeline]struct{}{}, notifiers: map[raft.ServerID]*Notifier{}, NetworkTransport: raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		ServerAddressProvider: storeAddressProvider{selfID: n.opts.RPC.Self, selfAddress: n.address()},
		Logger:                disk.NewHCLogger(n.opts.Log),
		Stream:                streams,
		MaxPool:               transportPoolSize, MaxRPCsInFlight: 2, Timeout: n.opts.RPC.Scale(transportTimeout),
	})}
	t.checkRequest = func(r *raft.Raft, request any) error {
		return errors.Join(n.checkConflict(r, request), n.checkSnapshotSpace(request))
	}
	t.filter.admitted, t.filter.local = make(chan raft.RPC), make(chan raft.RPC)
	if n.savedEpoch != 0 {
		t.filter.epoch.Store(&n.savedEpoch)
	}
	go t.filterLoop(ctx)
	return t
}

// A failed AppendEntries request may have used a stale connection from before a restart, so it is
// retried with exponential backoff up to maxRetryDelay. After that, only a successful heartbeat
// triggers a retry.
const (
	minRetryDelay = 10 * time.Millisecond
	maxRetryDelay = 80 * time.Millisecond
)

// errDiskStalled is returned instead of sending a heartbeat while a write to the raft log is
// stalled.
var errDiskStalled = errors.New("this member's disk is not responding: heartbeats are paused so that another member can become leader")

// AppendEntries implements raft.Transport. It retries a failed request until it succeeds or this
// member no longer replicates to the target. Heartbeats are not retried.
func (t *transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if isHeartbeat(args) {
		return t.sendHeartbeat(id, target, *args, resp)
	}
	notifier := t.reachableNotifier(id)
	for delay := minRetryDelay; ; delay *= 2 {
		reachable := notifier.Next()
		*resp = raft.AppendEntriesResponse{} // a failed attempt may have filled in part of the response
		err := t.NetworkTransport.AppendEntries(id, target, args, resp)
		if err == nil {
			return nil
		}
		var retryTimer <-chan time.Time
		if delay <= maxRetryDelay {
			retryTimer = time.After(delay)
		}
		if !t.awaitRetry(id, args.Term, reachable, retryTimer) {
			return fmt.Errorf("send log entries to %s: %w", id, err)
		}
	}
}

// InstallSnapshot implements raft.Transport. A snapshot stream cannot be replayed, so a failure is
// not retried here. It is reported to raft only once the member is reachable again or no longer
// needs the snapshot.
func (t *transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	reachable := t.reachableNotifier(id).Next()
	err := t.NetworkTransport.InstallSnapshot(id, target, args, resp, data)
	if err != nil {
		t.awaitRetry(id, args.Term, reachable, nil)
		return fmt.Errorf("send snapshot to %s: %w", id, err)
	}
	return nil
}

// awaitRetry blocks until the member is reachable or retryTimer fires. It returns false if this
// member no longer replicates its log to that member in term.
func (t *transport) awaitRetry(id raft.ServerID, term uint64, reachable <-chan struct{}, retryTimer <-chan time.Time) bool {
	if !t.shouldReplicate(id, term) {
		return false
	}
	select {
	case <-reachable:
	case <-retryTimer:
	}
	return t.shouldReplicate(id, term)
}

// shouldReplicate reports whether this member is still the leader of term and the member id is
// still in the raft configuration.
func (t *transport) shouldReplicate(id raft.ServerID, term uint64) bool {
	r := t.raft.Load()
	if r == nil || r.State() != raft.Leader || r.CurrentTerm() != term {
		return false
	}
	servers := r.GetConfiguration().Configuration().Servers
	return slices.ContainsFunc(servers, func(s raft.Server) bool { return s.ID == id })
}

// markReachable wakes the failed requests to a member, so that they are retried at once.
func (t *transport) markReachable(store string) { t.reachableNotifier(raft.ServerID(store)).Notify() }

// reachableNotifier returns the notifier that failed requests to a member wait on. It fires when
// the member responds to a heartbeat, and when the waiters must recheck whether they should still
// replicate.
func (t *transport) reachableNotifier(id raft.ServerID) *Notifier {
	t.mu.Lock()
	defer t.mu.Unlock()
	b := t.notifiers[id]
	if b == nil {
		b = NewNotifier()
		t.notifiers[id] = b
	}
	return b
}

// isHeartbeat reports whether r is a heartbeat, which raft's transport handles on a fast path.
func isHeartbeat(r *raft.AppendEntriesRequest) bool {
	return len(r.Entries) == 0 && r.PrevLogEntry == 0 && r.PrevLogTerm == 0 && r.LeaderCommitIndex == 0
}

// wakeWaiters wakes all requests that are waiting to be retried and closes the pipelines. Call it
// after this member has lost leadership.
func (t *transport) wakeWaiters() {
	t.mu.Lock()
	notifiers := slices.Collect(maps.Values(t.notifiers))
	t.mu.Unlock()
	for _, b := range notifiers {
		b.Notify()
	}
	t.closePipelines(false)
}

// shutdown aborts all running requests and closes the transport, so that raft's Shutdown does not
// wait for unreachable members. Call it after Shutdown has begun.
func (t *transport) shutdown() error {
	t.wakeWaiters()
	t.closePipelines(true)
	return t.Close() //nolint:wrapcheck // the error comes from raft's own transport
}
