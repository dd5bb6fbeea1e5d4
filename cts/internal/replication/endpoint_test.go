package replication_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cluster/incarnation"
	"sojourn/cluster/placement"
	"sojourn/cts/internal/replication"
	"sojourn/cts/record"
)

// network is a fake network that records the handler for calls.
type network struct {
	replication.StandaloneNetwork
	handler func(ctx context.Context, from string, body []byte) ([]byte, error)
	peers   []placement.Member
}

func (n *network) Handle(h func(ctx context.Context, from string, body []byte) ([]byte, error)) {
	n.handler = h
}

func (n *network) Peers() []placement.Member { return n.peers }

func members(ids ...string) (c raft.Configuration) {
	for _, id := range ids {
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(id)})
	}
	return c
}

func clock() time.Duration { return time.Minute }

// A malformed request gets a protocol error and does not reach the handler. After Shutdown, all requests are
// rejected.
func TestMalformedRequestIsRejected(t *testing.T) {
	n := &network{}
	e := replication.NewEndpoint(t.Context(), n, "A", 1, clock)
	e.Serve(func(context.Context, string, record.Message) (record.Message, error) {
		t.Error("a malformed request reached the handler")
		return nil, errors.New("none")
	})
	code := func(body []byte) record.Code {
		t.Helper()
		b, err := n.handler(t.Context(), "a", body)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := record.DecodeMessage(b)
		f, ok := answer.(*record.Failure)
		if err != nil || !ok {
			t.Fatalf("the response to %x is %+v, %v; want a Failure", body, answer, err)
		}
		return f.Code
	}
	for _, body := range [][]byte{nil, {9}, {1, 77}, {1, 1, 99}} {
		if got := code(body); got != record.CodeProtocol {
			t.Errorf("the response to %x has code %v, want CodeProtocol", body, got)
		}
	}
	e.Shutdown()
	if got := code(nil); got != record.CodeNotLeader {
		t.Errorf("after Shutdown, the response has code %v, want CodeNotLeader", got)
	}
}

// A store that is down counts with the protocol version that it last announced. A store that was never seen counts
// with this release's version.
func TestAllSupport(t *testing.T) {
	const before = placement.Protocol - 1
	n := &network{peers: []placement.Member{{Store: "B", Protocol: before}, {Store: "C", Protocol: placement.Protocol}, {Store: "D", Protocol: placement.Protocol + 1}}}
	e := replication.NewEndpoint(t.Context(), n, "A", 1, clock)
	if e.RefreshPeers(members("A", "C", "D", "E"), registry{}.find); !e.AllSupport(placement.Protocol) {
		t.Error("AllSupport is false although the only older member is not in the raft configuration")
	}
	e.RefreshPeers(members("A", "B"), registry{}.find)
	n.peers = nil
	if e.RefreshPeers(members("A", "B"), registry{}.find); e.AllSupport(placement.Protocol) || !e.AllSupport(before) {
		t.Error("AllSupport ignores the protocol version of an older member that is down")
	}
}

type registry map[string]incarnation.Entry

func (r registry) find(store string) (incarnation.Entry, bool) {
	entry, ok := r[store]
	return entry, ok
}

// The process registry has the protocol version of a store that this process has never seen, and shows which of the
// processes that gossip lists are dead.
func TestAllSupportUsesRegistry(t *testing.T) {
	oldProcess := placement.Member{ID: "old", Store: "B", Protocol: placement.OldestProtocol}
	newProcess := placement.Member{ID: "new", Store: "B", Protocol: placement.Protocol}
	notUpgraded := incarnation.Entry{Current: "old"}
	upgraded := incarnation.Entry{Current: "new", Protocol: placement.Protocol, Retired: []incarnation.Retired{{ID: "old"}}}
	for _, c := range []struct {
		name           string
		earlier, alive []placement.Member
		entry          incarnation.Entry
		want           bool
	}{
		{name: "never seen, not upgraded", entry: notUpgraded},
		{name: "never seen, upgraded", entry: upgraded, want: true},
		{name: "upgraded, and only its killed process is listed", alive: []placement.Member{oldProcess}, entry: upgraded, want: true},
		{name: "upgraded, and both processes are listed", alive: []placement.Member{newProcess, oldProcess}, entry: upgraded, want: true},
		{name: "rolled back, not yet registered", alive: []placement.Member{{ID: "older", Store: "B", Protocol: placement.OldestProtocol}}, entry: upgraded},
		{name: "upgraded and down, after the restore of an old backup", earlier: []placement.Member{newProcess}, entry: notUpgraded, want: true},
	} {
		n, entries := &network{peers: c.earlier}, registry{"B": c.entry}
		e := replication.NewEndpoint(t.Context(), n, "A", 1, clock)
		e.RefreshPeers(members("A", "B"), entries.find)
		n.peers = c.alive
		e.RefreshPeers(members("A", "B"), entries.find)
		if got := e.AllSupport(placement.Protocol); got != c.want {
			t.Errorf("%s: all members speak the current protocol: %t, want %t", c.name, got, c.want)
		}
	}
}
