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
	// epoch is nil until the first request, unless this member was promoted.
	epoch atomic.Pointer[uint64]
	// pausedUntil, if not nil, is the time before which all requests are rejected.
	pausedUntil atomic.Pointer[time.Time]
	admitted    chan raft.RPC // requests for raft
	local       chan raft.RPC // requests from this member itself, which are not filtered
}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.filter.admitted }

// SetHeartbeatHandler implements raft.Transport.
func (t *transport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		if t.admit(rpc) {
			handle(rpc)
		}
	})
}

// filterLoop passes the admitted and the local requests to raft, in order, until ctx is done.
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

// admit reports whether raft may handle a request, and otherwise responds with an error. A member
// without raft state joins the epoch of the first request.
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

// Epoch returns this member's epoch, which is 0 in a cluster whose standby site was never promoted.
func (n *Node) Epoch() uint64 {
	if epoch := n.transport.filter.epoch.Load(); epoch != nil {
		return *epoch
	}
	return site.EpochOf(n.CurrentTerm())
}

// SetEpoch sets the epoch that this member was promoted to before a restart, or 0 if it never was.
// Call it before Start.
func (n *Node) SetEpoch(epoch uint64) { n.savedEpoch = epoch }

// Pause rejects all raft requests for d, or until EnterEpoch. When it returns nil, raft has handled
// the earlier requests, so the log does not change.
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

// TakeOver makes this member the leader of the epoch that it has entered. It appends a raft
// configuration with only this member, as if a leader of the epoch's first term had sent it. That
// is one atomic write, and TakeOver does nothing if it has already happened.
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

// callLocal sends a request to this member's own raft node, after all admitted requests.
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
