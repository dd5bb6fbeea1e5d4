package logins

import (
	"reflect"
	"testing"
	"time"

	"sojourn/http/logbook"
)

// The steps of a login are returned exactly as they were recorded.
func TestStepsRoundTrip(t *testing.T) {
	at := time.Unix(1_770_000_000, 123_456_789)
	steps := []logbook.Step{
		{At: at, Member: "one", Request: "tx-1", Client: "2001:db8::1", Outcome: logbook.Waits, Nodes: []logbook.Node{}},
		{At: at.Add(time.Second), Member: "one", Request: "tx-2", Client: "192.0.2.1", Outcome: logbook.Waits, Reason: "wrong password", Nodes: []logbook.Node{
			{At: at, Tree: "Login", ID: "a", Type: "PageNode", Name: "Seite", Outcome: "outcome"},
			{At: at.Add(time.Millisecond), Tree: "Login", ID: "b", Type: "DataStoreDecisionNode", Name: "Prüfung", Outcome: "false", Reason: "wrong password"},
		}},
	}
	var e activeLogin
	for _, s := range steps {
		e.appendStep(s)
	}
	if got := e.toLogin("one"); !reflect.DeepEqual(got.Steps, steps) {
		t.Errorf("recorded %+v\nreturned %+v", steps, got.Steps)
	}
}

// A login with too many steps retains its first and last steps.
func TestStepsAreBounded(t *testing.T) {
	var e activeLogin
	for i := range 3 * maxSteps {
		e.appendStep(logbook.Step{At: time.Unix(int64(i), 0)})
	}
	if all := e.toLogin("").Steps; len(all) != maxSteps || all[0].At.Unix() != 0 || all[maxSteps-1].At.Unix() != 3*maxSteps-1 {
		t.Errorf("%d steps, from %v to %v", len(all), all[0].At, all[len(all)-1].At)
	}
}
