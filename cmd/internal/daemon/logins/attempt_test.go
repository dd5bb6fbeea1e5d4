package logins

import (
	"slices"
	"testing"
	"time"

	"sojourn/http/logbook"
)

func TestFailedAttemptsOutliveTheirLogin(t *testing.T) {
	c, folder := newFakeClock(), t.TempDir()
	b := openTestHistory(t, "one", folder, c)
	for _, user := range []string{"kim", "lee"} { // two guesses in one login
		c.now = c.now.Add(time.Second)
		r := report(1, c, nil)
		r.User, r.Rejected = user, "wrong password"
		b.RecordStep(r)
	}
	check := func(when string) {
		t.Helper()
		if found := b.find(t, logbook.Query{User: "kim", Failed: true, Limit: 10}); len(found) != 1 || found[0].Reason != "wrong password" {
			t.Errorf("%s: kim's failures are %+v", when, found)
		}
		counts, err := b.Count(t.Context(), logbook.Query{}, logbook.ByClient)
		if err != nil || !slices.Equal(counts, []logbook.Count{{Name: "192.0.2.1", Failed: 2}}) {
			t.Errorf("%s: counts %+v, %v", when, counts, err)
		}
		if f := b.Figures(""); f.Reasons["wrong password"] != 2 {
			t.Errorf("%s: reasons %v", when, f.Reasons)
		}
		if ended := b.JourneyCounts(); len(ended) != 0 {
			t.Errorf("%s: journeys that ended: %+v", when, ended)
		}
	}
	check("at once")
	for n := range 100 {
		b.RecordStep(report(100+n, c, nil))
	}
	c.now = c.now.Add(6 * time.Minute)
	b.flush()
	check("after the timeout, and many more abandoned logins")
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	b = closeOnCleanup(t, openTestHistory(t, "one", folder, c))
	check("after a restart")
}
