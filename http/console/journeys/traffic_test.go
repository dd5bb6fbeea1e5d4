package journeys_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"sojourn/http/logbook"
	"sojourn/internal/unavailable"
)

func edgeCount(journey, name, outcome string, count int) logbook.EdgeCount {
	return logbook.EdgeCount{Edge: logbook.Edge{Tree: journey, Node: nodeID(name), Outcome: outcome}, Count: count}
}

func TestCounts(t *testing.T) {
	s, chief := newServer(t)
	s.storeJourney("Factor", true, node{"Code", "PasswordCollectorNode", "", map[string]string{"outcome": "success"}})
	s.History.Traffic = map[string]logbook.Traffic{"Login": {Totals: logbook.Totals{Started: 2000, Succeeded: 500}, MissingMembers: []string{"<b>m3"}, Edges: []logbook.EdgeCount{
		edgeCount("Login", "Ask", "outcome", 900), edgeCount("Login", "Check", "true", 600), edgeCount("Login", "Check", "false", 300),
		edgeCount("Login", "Again", "Retry", 250), edgeCount("Login", "Again", "Reject", 50),
		edgeCount("Factor", "Code", "outcome", 500), edgeCount("Login", "Second factor", "true", 500),
	}}}
	for user, outcome := range map[string]string{"anna": "false", "bruno": "true"} {
		s.History.All = append(s.History.All, logbook.Login{
			ID: user, User: user, Realm: "/", Tree: "Login", Latest: time.Now(),
			Steps: []logbook.Step{{Nodes: []logbook.Node{{Tree: "Login", ID: nodeID("Check"), Outcome: outcome}}}},
		})
	}

	page := chief.Get("/journeys/view?name=Login&period=1d").Expect(http.StatusOK,
		"2,000 logins started with Login", "25% succeeded", "The counts of <b>m3 are missing", "1,350 left at the first page", "100 left here",
		"✓ Success 500", "✕ Failure 0", "journeys counts Login --since 1d")
	if n := strings.Count(page.HTML, " left "); n != 2 {
		t.Errorf("%d nodes have lost logins, want 2", n)
	}
	listed := chief.Get(findLink(t, page, "False: 300")).Expect(http.StatusOK, "Check had the outcome False", "last 24 hours", "anna")
	if strings.Contains(listed.HTML, "bruno") {
		t.Error("the list has a login that took another outcome")
	}
	chief.Get("/journeys/view?name=Factor&via=Login").Expect(http.StatusOK, "Start 600", "100 left")
	chief.Get("/journeys/view?name=Factor").Expect(http.StatusOK, "No login started with Factor")
	chief.Get("/journeys/nodes?name=Login").Expect(http.StatusOK, "False → Again 300", "100 left here")
	chief.Get("/journeys/logins?name=Login&node=gone&outcome=true").Expect(http.StatusNotFound, "no such outcome")

	s.History.Err = &unavailable.Error{Reason: "no leader"}
	chief.Get("/journeys/view?name=Login").Expect(http.StatusOK, "Counts are unavailable", "About this journey")
}
