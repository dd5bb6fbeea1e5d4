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

// network keeps who answers calls.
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

// A request that is not understood is answered, and does nothing; after the end none is
// taken any more.
func TestStrangeRequest(t *testing.T) {
	n := &network{}
	e := replication.NewEndpoint(t.Context(), n, "A", 1, clock)
	e.Serve(func(context.Context, string, record.Message) (record.Message, error) {
		t.Error("it was taken for a request")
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
			t.Fatalf("%x is answered by %+v, %v", body, answer, err)
		}
		return f.Code
	}
	for _, body := range [][]byte{nil, {9}, {1, 77}, {1, 1, 99}} {
		if got := code(body); got != record.CodeProtocol {
			t.Errorf("%x is answered by %v", body, got)
		}
	}
	e.Shutdown()
	if got := code(nil); got != record.CodeNotLeader {
		t.Errorf("after the end: %v", got)
	}
}

// A store that is away speaks what it spoke when it was last seen; one that was never seen
// speaks what this release does.
func TestAllSpeak(t *testing.T) {
	const before = placement.Protocol - 1
	n := &network{peers: []placement.Member{{Store: "B", Protocol: before}, {Store: "C", Protocol: placement.Protocol}, {Store: "D", Protocol: placement.Protocol + 1}}}
	e := replication.NewEndpoint(t.Context(), n, "A", 1, clock)
	if e.RefreshPeers(members("A", "C", "D", "E"), registry{}.find); !e.AllSupport(placement.Protocol) {
		t.Error("who does not apply the log counts")
	}
	e.RefreshPeers(members("A", "B"), registry{}.find)
	n.peers = nil
	if e.RefreshPeers(members("A", "B"), registry{}.find); e.AllSupport(placement.Protocol) || !e.AllSupport(before) {
		t.Error("a member of the release before, which is away, does not count")
	}
}

type registry map[string]incarnation.Entry

func (r registry) find(store string) (incarnation.Entry, bool) {
	entry, ok := r[store]
	return entry, ok
}

// The registry of runs has the protocol of a store that this process has never seen, and shows which of
// the processes that gossip lists are dead.
func TestAllSpeakUsesRegistry(t *testing.T) {
	oldProcess := placement.Member{ID: "old", Store: "B", Protocol: placement.ProtocolOAuthGrants}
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
		{name: "rolled back, not yet registered", alive: []placement.Member{{ID: "older", Store: "B", Protocol: placement.ProtocolOAuthGrants}}, entry: upgraded},
		{name: "upgraded and down, after the restore of an old backup", earlier: []placement.Member{newProcess}, entry: notUpgraded, want: true},
	} {
		n, entries := &network{peers: c.earlier}, registry{"B": c.entry}
		e := replication.NewEndpoint(t.Context(), n, "A", 1, clock)
		e.RefreshPeers(members("A", "B"), entries.find)
		n.peers = c.alive
		e.RefreshPeers(members("A", "B"), entries.find)
		if got := e.AllSupport(placement.Protocol); got != c.want || !e.AllSupport(placement.ProtocolOAuthGrants) {
			t.Errorf("%s: all members speak the current protocol: %t, want %t", c.name, got, c.want)
		}
	}
}
