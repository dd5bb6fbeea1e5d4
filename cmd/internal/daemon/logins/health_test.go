package logins

import (
	"context"
	"testing"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/http/logbook"
	"sojourn/internal/unavailable"
)

func TestOnlyServerErrorsAndOutagesCountAgainstHealth(t *testing.T) {
	c := newFakeClock()
	b := closeOnCleanup(t, openTestHistory(t, "one", t.TempDir(), c))
	for i, reason := range []node.Reason{node.InternalError, node.TooManyAttempts, node.InternalError} {
		r := report(i+1, c, &journey.Done{})
		r.FailureReason = reason
		b.RecordStep(r)
	}
	for _, err := range []error{journey.ErrGone, &unavailable.Error{Reason: "the LDAP directory is down"}} {
		b.RecordRefusal(logbook.Login{Realm: "/"}, &node.Request{}, err)
	}
	if h := b.Figures("").Health; len(h) != 2 || h[0].Errors != 2 || h[1].Journey != "" || h[1].Errors != 1 {
		t.Errorf("health: %+v", h)
	}
}

func TestOnlyFailuresWithoutAWrongAnswerAreDenials(t *testing.T) {
	c := newFakeClock()
	b := closeOnCleanup(t, openTestHistory(t, "one", t.TempDir(), c))
	for i, tc := range [][2]node.Reason{{node.Denied, ""}, {node.WrongPassword, node.WrongPassword}, {node.Denied, node.WrongPassword}} {
		r := report(i+1, c, &journey.Done{Because: tc[0]})
		r.Visits = []journey.Visit{{Because: tc[1]}}
		r.IsVerified = true
		b.RecordStep(r)
	}
	if h := b.Figures("").Health; len(h) != 1 || len(h[0].LatestDenials) != 1 || h[0].LatestDenials[0].User == 0 {
		t.Errorf("health: %+v", h)
	}
}

// missingJourneys can start no journey.
type missingJourneys struct{ Journeys }

func (missingJourneys) Start(context.Context, journey.StartRequest) (journey.Reply, error) {
	return journey.Reply{}, journey.ErrNoTree
}

func TestOnlyAMissingDefaultJourneyCountsAgainstHealth(t *testing.T) {
	b := closeOnCleanup(t, openTestHistory(t, "one", t.TempDir(), newFakeClock()))
	recording := RecordingJourneys{Journeys: missingJourneys{}, History: b}
	for _, r := range []journey.StartRequest{{Realm: "/"}, {Realm: "/", Tree: "Typo"}, {Realm: "/", Goal: &journey.Goal{Trees: []string{"Typo"}}}} {
		_, _ = recording.Start(t.Context(), r)
	}
	if h := b.Figures("").Health; len(h) != 1 || h[0].Errors != 1 {
		t.Errorf("health: %+v", h)
	}
}
