package replication_test

import (
	"context"
	"errors"
	"testing"
	"time"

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
