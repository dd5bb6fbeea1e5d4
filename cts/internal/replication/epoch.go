package replication

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/site"
)

var (
	errOtherEpoch = errors.New("a standby site was promoted, and the two members belong to different sites")
	errPaused     = errors.New("the member is starting, or its standby site is being promoted")
)

// epochFilter passes raft only the requests from this member's epoch. Raft would respond to a
// request from an earlier epoch with its own term, which the sender would then adopt. Package site
// explains epochs.
type epochFilter struct {
	// epoch identifies the standby site promotion that this member follows, and raft requests from
	// other epochs are rejected. It is nil until a promotion or the first incoming request sets it.
	epoch atomic.Pointer[uint64]
	// pausedUntil, if not nil, is the time until which this member rejects all incoming raft
	// requests, so that its log does not change while a standby site is promoted.
	pausedUntil atomic.Pointer[time.Time]
	admitted    chan raft.RPC // requests for raft
	local       chan raft.RPC // requests from this member itself, which are not filtered
}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.filter.admitted }

// SetHeartbeatHandler registers raft's handler for incoming heartbeats. Heartbeats are rejected
// without calling it while this member is paused, or if a promotion of the standby site has
// separated the sender from this member.
func (t *transport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		t.handlingHeartbeat.RLock()
		defer t.handlingHeartbeat.RUnlock()
		if t.admit(rpc) {
			handle(rpc)
		}
	})
}

// awaitHeartbeats waits for running heartbeat handlers. Raft ignores new heartbeats after its
// shutdown, but does not wait for these, and panics if one cannot store a new term.
func (t *transport) awaitHeartbeats() {
	t.handlingHeartbeat.Lock()
	defer t.handlingHeartbeat.Unlock()
}

// filterLoop passes incoming raft requests to raft, in order, until ctx is done. It rejects the
// requests from other members that admit refuses, and always passes those that this member sends to
// itself.
func (t *transport) filterLoop(ctx context.Context) {
	for {
		var rpc raft.RPC
		select {
		case <-ctx.Done():
			return
		case rpc = <-t.filter.local:
		case rpc = <-t.NetworkTransport.Consumer():
			if !t.admit(rpc) {
				continue
			}
		}
		select {
		case <-ctx.Done():
			return
		case t.filter.admitted <- rpc:
		}
	}
}

// admit reports whether raft may handle an incoming request, and otherwise responds with an error.
// It rejects requests while this member is starting or paused, and requests from another epoch
// (each promotion of a standby site starts a new epoch). A member without raft state adopts the
// epoch of the first request.
func (t *transport) admit(rpc raft.RPC) bool {
	r, f := t.raft.Load(), &t.filter
	if until := f.pausedUntil.Load(); r == nil || until != nil && time.Now().Before(*until) {
		rpc.Respond(nil, errPaused)
		return false
	}
	term := requestTerm(rpc.Command)
	if term == 0 {
		return true
	}
	if f.epoch.Load() == nil {
		first := site.EpochOf(cmp.Or(r.CurrentTerm(), term))
		f.epoch.CompareAndSwap(nil, &first)
	}
	if site.EpochOf(term) != *f.epoch.Load() {
		rpc.Respond(nil, errOtherEpoch)
		return false
	}
	if err := t.checkRequest(r, rpc.Command); err != nil {
		rpc.Respond(nil, err)
		return false
	}
	return true
}

// requestTerm returns the term of a raft request, or 0 if it has none.
func requestTerm(request any) uint64 {
	switch r := request.(type) {
	case *raft.AppendEntriesRequest:
		return r.Term
	case *raft.InstallSnapshotRequest:
		return r.Term
	case *raft.RequestVoteRequest:
		return r.Term
	case *raft.RequestPreVoteRequest:
		return r.Term
	default:
		return 0
	}
}

// Epoch returns the number that identifies the standby site promotion from which this member's raft
// history continues. Each promotion starts a higher epoch, and 0 means that there was none.
func (n *Node) Epoch() uint64 {
	if epoch := n.transport.filter.epoch.Load(); epoch != nil {
		return *epoch
	}
	return site.EpochOf(n.CurrentTerm())
}

// SetEpoch sets the epoch that this member was promoted to before a restart, or 0 if it never was.
// Call it before Start.
func (n *Node) SetEpoch(epoch uint64) { n.savedEpoch = epoch }

// Pause makes this member reject all incoming raft requests for the duration d, or until EnterEpoch
// is called. It freezes the raft log while a standby site is promoted. When it returns nil, raft
// has finished handling the earlier requests.
func (n *Node) Pause(ctx context.Context, d time.Duration) error {
	until := time.Now().Add(d)
	n.transport.filter.pausedUntil.Store(&until)
	_, err := n.callLocal(ctx, &raft.AppendEntriesRequest{RPCHeader: n.rpcHeader()}) // raft ignores a request with term 0
	return err
}

// EnterEpoch moves a paused member to a later epoch, which the caller must have saved to disk. It
// closes all raft streams, so that no response to an earlier request can reveal the new term.
func (n *Node) EnterEpoch(epoch uint64) {
	n.transport.filter.epoch.Store(&epoch)
	n.transport.streams.closeStreams()
	n.transport.filter.pausedUntil.Store(nil)
}

// TakeOver makes this member the only voter and the leader of a promoted standby site. Call it
// after EnterEpoch. It appends a raft configuration with only this member, as if a leader of the
// site's first raft term had sent it, and starts an election. The append is one atomic write, and
// TakeOver does nothing if it has already happened.
func (n *Node) TakeOver(ctx context.Context) error {
	term := site.FirstTerm(n.Epoch())
	if n.LastLogPosition().Term >= term {
		return nil
	}
	entry := &raft.Log{
		Index: n.LastIndex() + 1, Term: term, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(n.selfOnlyConfiguration()), AppendedAt: time.Now(),
	}
	resp, err := n.callLocal(ctx, &raft.AppendEntriesRequest{RPCHeader: n.rpcHeader(), Term: term, Entries: []*raft.Log{entry}})
	if err != nil {
		return err
	}
	if appended, ok := resp.(*raft.AppendEntriesResponse); !ok || !appended.Success {
		return errors.New("cannot append to the raft log")
	}
	_, err = n.callLocal(ctx, &raft.TimeoutNowRequest{RPCHeader: n.rpcHeader()})
	return err
}

func (n *Node) rpcHeader() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.opts.RPC.Self), Addr: []byte(n.address())}
}

// callLocal sends a request to this member's own raft node and waits for the response. The request
// is queued behind those already accepted from other members, and is delivered even while this
// member is paused.
func (n *Node) callLocal(ctx context.Context, request any) (any, error) {
	done := make(chan raft.RPCResponse, 1)
	send := n.transport.filter.local
	for {
		select {
		case send <- raft.RPC{Command: request, RespChan: done}:
			send = nil
		case resp := <-done:
			return resp.Response, resp.Error
		case <-ctx.Done():
			return nil, fmt.Errorf("wait for raft: %w", context.Cause(ctx))
		}
	}
}
