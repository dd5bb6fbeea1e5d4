package journeys

import (
	"slices"

	"sojourn/http/console/ui"
	"sojourn/http/journeytest"
)

// overrideField is the field into which the viewer types the journey's name, to publish a draft that stops all test users.
const overrideField = "override"

// signInReport is the result of signing the test users in before and after the draft is published.
type signInReport struct {
	Journeys []comparedJourney
	// Problem explains why the sandbox could not run.
	Problem string
}

type comparedJourney struct {
	Name  string
	Users journeytest.Comparison
}

// compareSignIns runs the draft's journey, and the administrators' journeys that the draft changes.
func (s screen) compareSignIns(p *reviewPage) (report signInReport, err error) {
	r := p.request
	tests, err := p.fetchTests()
	if err != nil {
		return report, err
	}
	others := slices.DeleteFunc(slices.Clone(p.Review.Lockout.Journeys), func(name string) bool { return name == p.Name })
	for _, name := range append([]string{p.Name}, others...) {
		before := journeytest.Subject{Realm: r.Realm, Settings: p.Review.Settings, Tests: tests.text}
		after := before
		before.Journeys, after.Journeys = p.Review.Versions(name)
		users, err := s.sandbox.CompareSignIns(r.Context(), before, after)
		if err != nil {
			return report, explainBusy(err)
		}
		for i := range users {
			users[i].After.Reason = nameNodes(users[i].After.Reason, after.Journeys)
		}
		report.Journeys = append(report.Journeys, comparedJourney{Name: name, Users: users})
	}
	return report, nil
}

// Errors returns the distinct errors that stop test users in the draft.
func (s signInReport) Errors() (reasons []string) {
	for _, j := range s.Journeys {
		for _, u := range j.Users {
			if u.After.IsError && !slices.Contains(reasons, u.After.Reason) {
				reasons = append(reasons, u.After.Reason)
			}
		}
	}
	return reasons
}

// verdict returns the worst verdict on any journey.
func (s signInReport) verdict() journeytest.Verdict {
	worst := journeytest.StopsNone
	if s.Problem != "" || len(s.Journeys) == 0 {
		worst = journeytest.UnknownEffect
	}
	for _, j := range s.Journeys {
		worst = max(worst, j.Users.Verdict())
	}
	return worst
}

// StopsAll reports whether the draft stops every test user whom the published version of a journey admits.
func (s signInReport) StopsAll() bool { return s.verdict() == journeytest.StopsAll }

// chip is a short verdict with the class that colors it.
type chip struct{ Tone, Text string }

// Summary returns the verdict for the review's list of checks.
func (s signInReport) Summary() chip {
	return map[journeytest.Verdict]chip{
		journeytest.StopsNone:     {Tone: "good", Text: "Sign in"},
		journeytest.UnknownEffect: {Tone: "warn", Text: "Unknown"},
		journeytest.StopsSome:     {Tone: "warn", Text: "Some are stopped"},
		journeytest.StopsAll:      {Tone: "bad", Text: "All are stopped"},
	}[s.verdict()]
}

func (p *reviewPage) newOverrideField() ui.Field {
	return ui.Field{
		Name: overrideField, Label: "To publish it anyway, type " + p.Name, Required: true,
		Help: "The draft stops every test user whom the published version admits. Continue only if you intend that, or if real users differ from the test users.",
	}
}

// checkOverride refuses a draft that stops all test users, unless the viewer has typed the journey's name.
func (p *reviewPage) checkOverride() error {
	if !p.SignIns.StopsAll() || p.request.Field(overrideField) == p.Name {
		return nil
	}
	return ui.Invalid(overrideField, "The draft was not published. Correct it, or type the journey's name.")
}
