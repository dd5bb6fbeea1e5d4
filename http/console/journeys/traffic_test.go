package journeys_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"sojourn/http/console/consoletest"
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
	}, Left: []logbook.EdgeCount{
		edgeCount("Login", "Ask", "", 1350), edgeCount("Login", "Second factor", "", 100), edgeCount("Factor", "Code", "", 100), edgeCount("Login", "Removed", "", 7),
	}}}
	for user, outcome := range map[string]string{"anna": "false", "bruno": "true"} {
		s.History.All = append(s.History.All, logbook.Login{
			ID: user, User: user, Realm: "/", Tree: "Login", Latest: time.Now(),
			Steps: []logbook.Step{{Nodes: []logbook.Node{{Tree: "Login", ID: nodeID("Check"), Outcome: outcome}}}},
		})
	}

	page := chief.Get("/journeys/view?name=Login&period=1d").Expect(http.StatusOK,
		"2,000 logins started with Login", "25% succeeded", "The counts of <b>m3 are missing", "Updated", "1,350 left here", "100 left here",
		"Where users drop off Left at Ask 1,350 Left at Second factor 100 Failed at Again: Reject 50",
		"✓ Success 500", "✕ Failure 0", "journeys counts Login --since 1d")
	if n := strings.Count(page.HTML, " left "); n != 2 {
		t.Errorf("%d nodes have lost logins, want 2", n)
	}
	page.Expect(http.StatusOK, "Enabled Version 1", "Thicker line: more logins")
	for edge, weight := range map[string]string{"Start": "3", "Ask: Next": "2", "Check: False": "1"} {
		if !strings.Contains(page.HTML, `data-weight="`+weight+`"><title>`+edge) {
			t.Errorf("the edge %s does not have the weight %s", edge, weight)
		}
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
	chief.Get("/journeys/history?name=Login").Expect(http.StatusOK, "Counts are unavailable", "Version 1 Current Unknown")
}

// newServerWithVersions returns a server whose journey Login has the retry limit 7 in version 1, and 2 in version 2.
func newServerWithVersions(t *testing.T) (server, *consoletest.Browser) {
	s, chief := newServer(t)
	s.publishRetryLimit(2, "")
	s.History.Traffic = map[string]logbook.Traffic{"Login": {
		Totals: logbook.Totals{Started: 3}, Edges: []logbook.EdgeCount{edgeCount("Login", "Check", "false", 3)}, MissingMembers: []string{"m3"},
		Versions:     map[int]logbook.Totals{0: {Started: 4}, 1: {Started: 1200, Succeeded: 1199}},
		Applications: map[string]logbook.Totals{"": {Started: 9}, "<b>wiki": {Started: 2}, "shop": {Started: 5}, logbook.OtherApplications: {Started: 1}},
	}}
	for user, segment := range map[string]logbook.Segment{"anna": {Version: 1, Application: "shop"}, "bruno": {Version: 2, Application: "shop"}, "carla": {Version: 1}, "dora": {Version: 9}} {
		s.History.All = append(s.History.All, logbook.Login{
			ID: user, User: user, Realm: "/", Tree: "Login", Latest: time.Now(), Version: segment.Version, Application: segment.Application,
			Steps: []logbook.Step{{Nodes: []logbook.Node{{Tree: "Login", ID: nodeID("Check"), Outcome: "false"}}}},
		})
	}
	return s, chief
}

func TestCountsByVersionAndApplication(t *testing.T) {
	s, chief := newServerWithVersions(t)
	history := chief.Get("/journeys/history?name=Login").Expect(http.StatusOK, "The counts of m3 are missing", "Version 2 Current No logins", "Version 1 99% of 1,200 logins")
	page := chief.Get(findLink(t, history, "of version 1")).Expect(http.StatusOK, "Version 1, not current", "Left out: 4 logins", "All applications shop <b>wiki")
	page = chief.Get(findLink(t, page, ">shop<")).Expect(http.StatusOK, "Left out: 5 logins", "journeys counts Login --since 30d --version 1 --application shop")
	if got, want := s.History.TrafficQuery.Segment, (logbook.Segment{Version: 1, Application: "shop"}); got != want {
		t.Errorf("the counts are those of %+v, want %+v", got, want)
	}
	chief.Get(findLink(t, page, "Again \\(Retry")).Expect(http.StatusOK, "Retry Limit 7")
	listed := chief.Get(findLink(t, page, "False: 3")).Expect(http.StatusOK, "on version 1 for shop", "anna")
	if text := listed.Text(); strings.Contains(text, "bruno") || strings.Contains(text, "carla") {
		t.Errorf("the list has a login of another version or application: %s", text)
	}
	inner := chief.Get(findLink(t, page, "Inner journey Factor")).Expect(http.StatusOK, "started with Login", "--version 1 --application shop")
	if strings.Contains(inner.Text(), "Version 1, ") {
		t.Error("the version of the outer journey selects a version of the inner journey")
	}
	chief.Get("/journeys/view?name=Login&version=9").Expect(http.StatusOK, "Version 9 is not retained")
}

func TestLoginPathIsDrawnOnItsVersion(t *testing.T) {
	_, chief := newServerWithVersions(t)
	for user, want := range map[string][]string{
		"anna":  {"Version 1, not current", "Retry Limit 7"},
		"bruno": {"Version 2, current", "Retry Limit 2"},
		"dora":  {"Version 9 is not retained", "Retry Limit 2"},
	} {
		chief.Get("/journeys/view?name=Login&node="+nodeID("Again")+"&login="+user).Expect(http.StatusOK, want...)
	}
}

func TestCountsOnADraft(t *testing.T) {
	_, chief := newServerWithVersions(t)
	page := chief.Get("/journeys/view?name=Login&draft=1").Expect(http.StatusOK, "3 logins started with Login", "All applications")
	if strings.Contains(page.Text(), "All versions") {
		t.Error("a draft offers to select a version")
	}
}

func TestMFAPolicyIsDrawnWithItsLosses(t *testing.T) {
	s, chief := newServer(t)
	policy := func(outcome string, count int) logbook.EdgeCount {
		return logbook.EdgeCount{Edge: logbook.Edge{Tree: "Login", Node: logbook.PolicyNode, Outcome: outcome}, Count: count}
	}
	traffic := logbook.Traffic{Totals: logbook.Totals{Started: 10, Succeeded: 6, Failed: 1}}
	s.History.Traffic = map[string]logbook.Traffic{"Login": traffic}
	chief.Get("/journeys/nodes?name=Login").Expect(http.StatusOK, "True → Success")
	traffic.Edges = []logbook.EdgeCount{policy(logbook.PolicyCompleted, 2), policy(logbook.PolicyFailed, 1)}
	traffic.Left = []logbook.EdgeCount{policy("", 3)}
	s.History.Traffic["Login"] = traffic
	chief.Get("/journeys/nodes?name=Login").Expect(http.StatusOK, "True → MFA policy", "MFA policy 3 left here", "Not asked → Success 4", "Completed → Success 2")
	for _, draft := range []string{"", "1"} {
		page := chief.Get("/journeys/view?name=Login&draft="+draft).Expect(http.StatusOK, "Left at MFA policy 3", "Failed at MFA policy 1")
		chief.Get(findLink(t, page, "Left at MFA")).Expect(http.StatusOK, "enroll a second factor")
	}
}
