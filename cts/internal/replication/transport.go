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

// transport is raft's over the network, with two faults of raft v1.7.3 mended.
//
// After each request that failed, raft waits twice as long before it sends entries
// to that member again, up to ten seconds, and goes on waiting when the member is
// back. Here raft is not told of failures while it still has to bring its log to
// the member: the request is made again as soon as a heartbeat gets through, which
// raft sends all the time. That is safe since raft is with requests that are late
// and that come twice.
//
// The other fault is that of pipelines, see there.
type transport struct {
	*raft.NetworkTransport

	log *growingLog
	// beating is called before each heartbeat, and does not wait.
	beating func(store string)
	// restless pipelines say what is not new as well.
	restless atomic.Bool
	// raft is nil until it has started.
	raft atomic.Pointer[raft.Raft]

	mu    sync.Mutex
	open  map[*pipeline]struct{}
	over  bool
	beats map[raft.ServerID]*Notifier
}

const (
	// transportTimeout bounds each of raft's requests but snapshots, for which it
	// grows with their size.
	transportTimeout = 2 * time.Second
	// transportPool is how many idle streams are kept for each member.
	transportPool = 3
)

// newTransport connects raft with other members, and with nobody over a network
// of nobody. raft closes it.
func (n *Node) newTransport(log *growingLog, beating func(store string)) *transport {
	life, end := context.WithCancel(context.Background())
	return &transport{log: log, beating: beating, open: map[*pipeline]struct{}{}, beats: map[raft.ServerID]*Notifier{}, NetworkTransport: raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		ServerAddressProvider: addresses{store: n.o.Calls.Self, own: n.address()},
		Logger:                disk.HCLog(n.o.Log),
		Stream: &streams{
			network: n.o.Calls, listener: n.o.Calls.Listen(), address: n.address(), severed: n.Severed,
			life: life, end: end, accepted: make(chan acceptance), open: map[net.Conn]struct{}{},
		},
		MaxPool: transportPool, MaxRPCsInFlight: 2, Timeout: n.o.Calls.Slow(transportTimeout),
	})}
}

// After a first failure, which may be that of a connection from before a restart,
// a request is made again after a pause that doubles up to longestPause; then only
// a heartbeat brings the next attempt.
const (
	shortestPause = 10 * time.Millisecond
	longestPause  = 80 * time.Millisecond
)

// errHangs is why no heartbeat is sent.
var errHangs = errors.New("this member's disk is not responding: heartbeats are paused so that another member can become leader")

// AppendEntries implements raft.Transport.
func (t *transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	beat := t.beat(id)
	if isHeartbeat(args) {
		if t.log.hangs() {
			return errHangs
		}
		t.beating(string(id))
		err := t.NetworkTransport.AppendEntries(id, target, args, resp)
		if err == nil || !t.replicates(id, args.Term) {
			beat.Notify()
		}
		return err //nolint:wrapcheck // raft's own
	}
	for pause := shortestPause; ; pause *= 2 {
		answered := beat.Next()
		*resp = raft.AppendEntriesResponse{} // a part of an answer may have come
		err := t.NetworkTransport.AppendEntries(id, target, args, resp)
		if err == nil {
			return nil
		}
		var again <-chan time.Time
		if pause <= longestPause {
			again = time.After(pause)
		}
		if !t.await(id, args.Term, answered, again) {
			return fmt.Errorf("send log entries to %s: %w", id, err)
		}
	}
}

// InstallSnapshot implements raft.Transport. It cannot be made again here, but raft
// hears of a failure only when it may try again.
func (t *transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	answered := t.beat(id).Next()
	err := t.NetworkTransport.InstallSnapshot(id, target, args, resp, data)
	if err != nil {
		t.await(id, args.Term, answered, nil)
		return fmt.Errorf("send snapshot to %s: %w", id, err)
	}
	return nil
}

// await returns at one of two signs that a member may be reached again; false: raft
// no longer has to bring its log there.
func (t *transport) await(id raft.ServerID, term uint64, answered <-chan struct{}, again <-chan time.Time) bool {
	if !t.replicates(id, term) {
		return false
	}
	select {
	case <-answered:
	case <-again:
	}
	return t.replicates(id, term)
}

// replicates reports whether this member, as the leader of a term, has to bring its
// log to another one.
func (t *transport) replicates(id raft.ServerID, term uint64) bool {
	r := t.raft.Load()
	if r == nil || r.State() != raft.Leader || r.CurrentTerm() != term {
		return false
	}
	servers := r.GetConfiguration().Configuration().Servers
	return slices.ContainsFunc(servers, func(s raft.Server) bool { return s.ID == id })
}

// reached says that a member is there: it has just called.
func (t *transport) reached(store string) { t.beat(raft.ServerID(store)).Notify() }

// beat rings when a member has answered a heartbeat, and when whoever waits for that
// has to see whether it still should.
func (t *transport) beat(id raft.ServerID) *Notifier {
	t.mu.Lock()
	defer t.mu.Unlock()
	b := t.beats[id]
	if b == nil {
		b = NewNotifier()
		t.beats[id] = b
	}
	return b
}

// isHeartbeat reports what raft's transport takes for one, and answers at once.
func isHeartbeat(r *raft.AppendEntriesRequest) bool {
	return len(r.Entries) == 0 && r.PrevLogEntry == 0 && r.PrevLogTerm == 0 && r.LeaderCommitIndex == 0
}

// release wakes whoever waits for other members, after raft has lost its office.
func (t *transport) release() {
	t.mu.Lock()
	beats := slices.Collect(maps.Values(t.beats))
	t.mu.Unlock()
	for _, b := range beats {
		b.Notify()
	}
	t.closePipelines(false)
}

// shut breaks off what is under way, so that raft's Shutdown, which has begun, does
// not wait for members that are away.
func (t *transport) shut() error {
	t.release()
	t.closePipelines(true)
	return t.Close() //nolint:wrapcheck // raft's own
}
