package traces

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"sojourn/actors"
	"sojourn/actors/journey"
	"sojourn/actors/node"
)

// A step's span joins the trace of its request, and has an event for each node.
func TestStepJoinsTheTrace(t *testing.T) {
	var mu sync.Mutex
	var all []span
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var in exportRequest
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil || r.URL.Path != "/v1/traces" {
			t.Errorf("%s: %v", r.URL.Path, err)
		}
		mu.Lock()
		defer mu.Unlock()
		for _, of := range in.ResourceSpans {
			for _, scope := range of.ScopeSpans {
				all = append(all, scope.Spans...)
			}
		}
	}))
	defer server.Close()
	tracer := Open(Config{Collector: server.URL, Member: "one", Log: slog.New(slog.DiscardHandler)})
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	report := func(flags string) actors.Report {
		return actors.Report{
			Journey: journey.ID{1}, Tree: "Login", Started: at.Add(-time.Minute), StepStarted: at, At: at.Add(5 * time.Millisecond), FailureText: "wrong password",
			Request: &node.Request{Headers: map[string][]string{"Traceparent": {"00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-" + flags}}},
			Visits:  []journey.Visit{{Tree: "Login", Type: "DataStoreDecisionNode", Name: "Check", Outcome: "false", After: time.Minute}},
		}
	}
	tracer.TraceStep(report("01"))
	tracer.TraceStep(report("00")) // this trace is not sampled
	tracer.TraceStep(actors.Report{Request: &node.Request{}})
	if err := tracer.Close(); err != nil {
		t.Fatal(err)
	}
	if len(all) != 1 {
		t.Fatalf("got %d spans, want 1", len(all))
	}
	s := all[0]
	if s.TraceID != "0af7651916cd43dd8448eb211c80319c" || s.ParentID != "b7ad6b7169203331" || s.Name != "step Login" ||
		s.Start != "1772366400000000000" || s.End != "1772366400005000000" || len(s.Events) != 1 || s.Events[0].Name != "Check" || s.Status != (status{2, "wrong password"}) {
		t.Errorf("%+v", s)
	}
}
