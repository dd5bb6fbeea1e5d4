package audit

import (
	"io"
	"log/slog"
	"testing"
	"time"

	"sojourn/actors"
	"sojourn/actors/journey"
	"sojourn/actors/node"
)

// BenchmarkLogin measures the cost of auditing a login's two nodes and its end, which is three lines.
func BenchmarkLogin(b *testing.B) {
	at := time.Now()
	t, err := Open(Options{Output: io.Discard}, "5b0e7c1a-8f0d-4f0e-9a57-1c2d3e4f5a6b", time.Now, slog.New(slog.DiscardHandler))
	if err != nil {
		b.Fatal(err)
	}
	r := actors.Report{
		Journey: journey.ID{1}, Realm: "/", Tree: "Login", User: "bjensen", Started: at, At: at, Done: &journey.Done{Success: true},
		Request: &node.Request{ClientIP: "192.0.2.7", Headers: map[string][]string{node.TransactionHeader: {"54a868cb8b56ccae-6"}}},
		Visits: []journey.Visit{
			{Tree: "Login", Node: "0f3f6a0e-4f0b-4a3a-8a54-2f6f1d1f7a10", Type: "PageNode", Name: "Sign in", Outcome: "outcome"},
			{Tree: "Login", Node: "1f0c6a52-7c1b-4a58-9d0e-2b6f4a1c9e77", Type: "DataStoreDecisionNode", Name: "Check", Outcome: "true"},
		},
	}
	for b.Loop() {
		t.LogStep(r)
	}
	if err := t.Close(); err != nil {
		b.Fatal(err)
	}
	if lost := t.Dropped.Load(); lost > int64(b.N) {
		b.Errorf("%d lines were lost", lost)
	}
}
