package daemon

import (
	"testing"
	"time"

	"sojourn/actors"
	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/internal/users/password"
)

// BenchmarkJourneyCounts reports the CPU time of counting a failed login of the journey Login, as a share of
// the time that its start and its step take without HTTP and with the cheapest password hash.
func BenchmarkJourneyCounts(b *testing.B) {
	c := testConfig(b, nil)
	c.Hashing = password.Params{Memory: 8, Time: 1, Threads: 1}
	m := start(b, c, nil)
	request := journey.StartRequest{Realm: where, Tree: "Login"}
	answers := []callback.Answer{{Type: callback.Name, Values: []any{"nobody"}}, {Type: callback.Password, Values: []any{"wrong"}}}
	before := usedCPU(b)
	for b.Loop() {
		first, err := m.journeys.Start(b.Context(), request)
		if err == nil {
			_, err = m.journeys.Resume(b.Context(), journey.ResumeRequest{Ref: first.Ref, Answers: answers})
		}
		if err != nil {
			b.Fatal(err)
		}
	}
	perLogin := float64(usedCPU(b)-before) / float64(b.N)

	const repetitions = 500_000
	report := actors.Report{Realm: where, Tree: "Login", Started: time.Now(), Done: &journey.Done{}, Visits: []journey.Visit{
		{Tree: "Login", Node: anyone, Name: "Sign in", Outcome: "outcome"}, {Tree: "Login", Node: greeting, Name: "Check", Outcome: "false"},
	}}
	before = usedCPU(b)
	for range repetitions {
		m.logins.History.Traffic.CountStart(&request, m.clock.Now())
		m.logins.History.Traffic.CountStep(&report)
	}
	perCount := float64(usedCPU(b)-before) / repetitions
	b.ReportMetric(perLogin, "login-cpu-ns")
	b.ReportMetric(perCount, "counting-cpu-ns")
	b.ReportMetric(100*perCount/(perLogin-perCount), "added-%")
}
