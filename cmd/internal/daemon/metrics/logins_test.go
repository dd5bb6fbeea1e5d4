package metrics

import (
	"slices"
	"testing"
	"time"

	"sojourn/actors"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
	"sojourn/internal/telemetry"
)

func TestLogins(t *testing.T) {
	var c LoginCounter
	c.CountStart(realm.CTS)
	c.CountStart(realm.JWT)
	c.CountStart(realm.JWT)
	c.ObserveStep(actors.Report{}) // a step that does not end its login
	c.ObserveStep(actors.Report{Done: &journey.Done{Success: true}})
	for _, cause := range []node.Reason{
		node.WrongPassword, node.WrongCode, node.NoSuchUser, node.NoPasskey, node.AccountLocked, node.AccountInactive, node.InternalError, node.NameTaken, "",
	} {
		c.ObserveStep(actors.Report{Done: &journey.Done{}, FailureReason: cause})
	}
	want := LoginCounts{Started: [3]uint64{0, 1, 2}, Succeeded: 1, Failed: [numReasons]uint64{4, 2, 1, 2}}
	if got := c.Counts(); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// The combined count of the journeys that are not counted separately has empty labels, because "other" could be
// the name of a journey.
func TestOverflowJourneysHaveEmptyLabels(t *testing.T) {
	sample := Sample{ByJourney: []logbook.Count{{Realm: "/", Name: "Login", Succeeded: 2}, {Name: logbook.Other, Failed: 3}}}
	all := allFamilies()
	f := all[slices.IndexFunc(all, func(f family) bool { return f.name == "sojourn_journey_outcomes_total" })]
	r := rowSet{labelNames: f.labels}
	f.collect(&r, &sample, &Sample{})
	const want = `realm="/",tree="Login",outcome="success"` + `realm="/",tree="Login",outcome="failure"` + `realm="",tree="",outcome="success"` + `realm="",tree="",outcome="failure"`
	if string(r.labelText) != want || r.rows[3].count != 3 {
		t.Errorf("got the labels %s and %d failures of other journeys", r.labelText, r.rows[3].count)
	}
}

// BenchmarkLoginCounted measures what metrics add to a login of two requests that stores a session. It includes
// the clock readings and counter updates, but not the login itself.
func BenchmarkLoginCounted(b *testing.B) {
	var logins LoginCounter
	var tasks, requests, waits telemetry.Histogram
	success := actors.Report{Done: &journey.Done{Success: true}}
	arrived := time.Now()
	b.ReportAllocs()
	for b.Loop() {
		logins.CountStart(realm.InMemory)
		for range 2 { // each request has already read the clock on arrival
			requests.Observe(time.Since(arrived))
		}
		begun := time.Now()
		waits.Observe(time.Since(begun))
		tasks.Observe(time.Since(begun))
		logins.ObserveStep(success)
	}
}
