package daemon

import (
	"errors"
	"testing"
	"time"

	"sojourn/actors"
	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/internal/realm"
	"sojourn/internal/users/password"
)

// BenchmarkJourneyCounts reports the CPU time of counting a failed login of the journey Login, as a share of
// the time that its start and its step take without HTTP and with the cheapest password hash.
func BenchmarkJourneyCounts(b *testing.B) {
	b.Run("direct", func(b *testing.B) { measureCounting(b, "") })
	b.Run("site", func(b *testing.B) { measureCounting(b, "https://wiki.example.com/pages/start") })
	b.Run("OAuth", func(b *testing.B) {
		measureCounting(b, "/am/oauth2/realms/root/authorize?client_id=wiki&code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM&code_challenge_method=S256"+
			"&redirect_uri=https%3A//wiki.example.com/callback&response_type=code&scope=openid+profile&state=af0ifjsldkj")
	})
}

func measureCounting(b *testing.B, gotoURL string) {
	b.Helper()
	c := testConfig(b, nil)
	c.Hashing = password.Params{Memory: 8, Time: 1, Threads: 1}
	m := start(b, c, nil)
	request := journey.StartRequest{Realm: alphaRealm, Tree: "Login"}
	if gotoURL != "" {
		request.Request.Parameters = map[string][]string{"goto": {gotoURL}}
	}
	if _, _, err := m.store.PutDocument(b.Context(), realm.Document{Kind: realm.KindClient, Realm: alphaRealm, ID: "wiki", Body: []byte("{}")}, realm.Precondition{}); err != nil {
		b.Fatal(err)
	}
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

	catalog := m.changes.realms.Catalog
	plan, err := catalog.CurrentPlan(b.Context(), alphaRealm, "Login")
	settings, settingsErr := catalog.Settings(b.Context(), alphaRealm)
	if err = errors.Join(err, settingsErr); err != nil {
		b.Fatal(err)
	}
	const repetitions = 500_000
	started := actors.Progress{Realm: alphaRealm, Tree: "Login", Started: time.Now(), To: []journey.Frame{{Tree: "Login", Node: usernameNodeID}}}
	failed := started
	failed.From, failed.To, failed.Done = started.To, []journey.Frame{{Tree: "Login", Node: failure}}, &journey.Done{}
	failed.Visits = []journey.Visit{{Tree: "Login", Node: usernameNodeID, Name: "Sign in", Outcome: "outcome"}, {Tree: "Login", Node: extraNodeID, Name: "Check", Outcome: "false"}}
	before = usedCPU(b)
	for range repetitions {
		started.Attribution = catalog.AttributeLogin(b.Context(), plan, settings, gotoURL)
		failed.Attribution = started.Attribution
		m.logins.History.Traffic.Count(started)
		m.logins.History.Traffic.Count(failed)
	}
	perCount := float64(usedCPU(b)-before) / repetitions
	b.ReportMetric(perLogin, "login-cpu-ns")
	b.ReportMetric(perCount, "counting-cpu-ns")
	b.ReportMetric(100*perCount/(perLogin-perCount), "added-%")
}
