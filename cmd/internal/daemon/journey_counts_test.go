package daemon

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"testing"

	"sojourn/http/logbook"
	"sojourn/internal/testenv"
)

// journeyCounts returns the counts of a journey by name, and the members whose counts are missing.
func (s *site) journeyCounts(journey string) (counts map[string]int, missing []string) {
	s.t.Helper()
	a := s.do(http.MethodGet, below+"/realm-config/sojourn/journeys/"+journey+"/counts", "", s.operator()...)
	var traffic logbook.Traffic
	if a.status != http.StatusOK || json.Unmarshal([]byte(a.text), &traffic) != nil {
		return nil, nil
	}
	counts = map[string]int{"started": traffic.Started, "succeeded": traffic.Succeeded, "failed": traffic.Failed}
	for _, e := range traffic.Edges {
		counts[e.Name+" "+e.Outcome] = e.Count
	}
	return counts, traffic.MissingMembers
}

// Clients send each request to another member, repeat requests, and abandon logins at both pages. A
// member restarts between two batches of logins. The long test runs 10,000 logins and restarts all members.
func TestJourneyCountsEqualWhatClientsDid(t *testing.T) {
	t.Parallel()
	batch, restarts := 12, 1
	if testenv.Long() {
		batch, restarts = 2500, 3
	}
	sites := threeSites(t)
	sites[0].namedThen("Asking", "MessageNode", "Agree", `{"message":{"en":"Agreed?"}}`, `"true":"`+success+`","false":"`+failure+`"`)
	want := map[string]int{}
	runBatch := func() {
		for i := range batch {
			page := sites[i%3].begin("Asking")
			if want["started"]++; i%4 == 0 {
				continue
			}
			second := sites[(i+1)%3].reply(page, sites[0].demo.User)
			sites[(i+2)%3].reply(page, sites[0].demo.User)
			want["Name outcome"]++
			switch i % 4 {
			case 1:
				sites[(i+2)%3].reply(second, "0")
				want["Agree true"]++
				want["succeeded"]++
			case 2:
				sites[i%3].reply(second, "1")
				sites[(i+1)%3].reply(second, "1")
				want["Agree false"]++
				want["failed"]++
			}
		}
	}
	runBatch()
	for i := 3 - restarts; i < 3; i++ {
		s, other, c := sites[i], sites[(i+1)%3], sites[i].config
		if err := s.stop(); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the stopped member is reported as missing", func() bool {
			_, missing := other.journeyCounts("Asking")
			return slices.Equal(missing, []string{c.Name})
		})
		c.Cluster.Join = []string{other.ClusterAddr()}
		s.member = start(t, c, nil)
		for _, s := range sites {
			eventually(t, "all members provide their counts", func() bool {
				counts, missing := s.journeyCounts("Asking")
				return counts != nil && len(missing) == 0
			})
		}
		runBatch()
	}
	var got map[string]int
	defer func() { t.Logf("counted %v, want %v", got, want) }()
	eventually(t, "the counts equal what the clients did", func() bool {
		got, _ = sites[0].journeyCounts("Asking")
		return maps.Equal(got, want)
	})
}
