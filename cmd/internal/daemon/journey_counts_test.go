package daemon

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"testing"

	"sojourn/actors/tree"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// journeyCounts returns the counts of a journey that are not zero by name, and the members whose counts are
// missing. The counts are nil if the request fails.
func (s *testServer) journeyCounts(journey string, filter logbook.Segment) (counts map[string]int, missing []string) {
	s.t.Helper()
	query := logbook.Query{Version: filter.Version, Application: filter.Application}.Values().Encode()
	a := s.do(http.MethodGet, journeysPath+journey+"/counts?"+query, "", s.operatorHeader()...)
	var traffic logbook.Traffic
	if a.status != http.StatusOK || json.Unmarshal([]byte(a.text), &traffic) != nil {
		return nil, nil
	}
	counts = map[string]int{"started": traffic.Started, "succeeded": traffic.Succeeded, "failed": traffic.Failed}
	for _, e := range traffic.Edges {
		counts[e.Name+" "+e.Outcome] = e.Count
	}
	for _, e := range traffic.Left {
		counts["left at "+e.Node] = e.Count
	}
	maps.DeleteFunc(counts, func(_ string, n int) bool { return n == 0 })
	return counts, traffic.MissingMembers
}

// expectedCounts holds the result of testServer.journeyCounts for each filter.
type expectedCounts map[logbook.Segment]map[string]int

// add adds one login of a segment to the named counts.
func (e expectedCounts) add(s logbook.Segment, names ...string) {
	for filter := range map[logbook.Segment]bool{{}: true, {Version: s.Version}: true, {Application: s.Application}: true, s: true} {
		if e[filter] == nil {
			e[filter] = map[string]int{}
		}
		for _, name := range names {
			e[filter][name]++
		}
	}
}

// await waits until s reports the expected counts for each filter. A step is counted after its response is ready.
func (e expectedCounts) await(s *testServer, journey string) {
	s.t.Helper()
	for filter, want := range e {
		var got map[string]int
		func() {
			defer func() { s.t.Logf("%+v: counted %v, want %v", filter, got, want) }()
			eventually(s.t, "the counts equal what the clients did", func() bool {
				got, _ = s.journeyCounts(journey, filter)
				return maps.Equal(got, want)
			})
		}()
	}
}

// beginFor starts a login that returns to gotoURL.
func (s *testServer) beginFor(journey, gotoURL string) apiResponse {
	return s.begin(journey + "&goto=" + url.QueryEscape(gotoURL))
}

// awaitVersion waits until all members attribute new logins to a version of the journey, and to allowed sites.
func awaitVersion(t *testing.T, sites []*testServer, journey string, version int) {
	t.Helper()
	for _, s := range sites {
		eventually(t, "the member runs the version, and has the counts of all members", func() bool {
			catalog := s.changes.realms.Catalog
			plan, err := catalog.CurrentPlan(t.Context(), alphaRealm, journey)
			settings, settingsErr := catalog.Settings(t.Context(), alphaRealm)
			if err != nil || settingsErr != nil {
				return false
			}
			attribution := catalog.AttributeLogin(t.Context(), plan, settings, "")
			counts, missing := s.journeyCounts(journey, logbook.Segment{})
			return attribution.VersionNumber == version && settings.AllowsGoto("https://files.example.com/") && counts != nil && len(missing) == 0
		})
	}
}

// Clients send each request to another member, repeat requests, and abandon logins at both pages. During a
// login of each batch, the journey is changed or rolled back. A member restarts between two batches. The long
// test runs 10,000 logins and restarts all members.
func TestJourneyCountsEqualWhatClientsDid(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts three members on real sockets")
	t.Parallel()
	batch, restarts := 12, 1
	if testenv.Long() {
		batch, restarts = 2500, 3
	}
	sites := startThreeServers(t)
	sites[0].addUsernameThenNode("Asking", "MessageNode", "Agree", `{"message":{"en":"Agreed?"}}`, `"true":"`+success+`","false":"`+failure+`"`)
	sites[0].putClient("wiki", "{}")
	applications := [][2]string{
		{"/am/oauth2/authorize?client_id=wiki", "wiki"},
		{"https://Files.example.com/report", "https://files.example.com"},
		{"/am/oauth2/authorize?client_id=invented", ""},
		{"https://invented.example.org/", ""},
		{"/#https://invented.example.org", ""},
		{"", ""},
		{"https://files.example.com/oauth2/start?client_id=wiki", "https://files.example.com"},
	}
	version, want := 1, expectedCounts{}
	publish := func() {
		if version++; version%2 == 0 {
			sites[0].putNode(extraNodeID, "MessageNode", fmt.Sprintf(`{"message":{"en":"Agreed to version %d?"}}`, version))
		} else {
			sites[0].changeAs(http.MethodPost, journeysPath+"Asking?_action=rollback", `{"version":1}`)
		}
		awaitVersion(t, sites, "Asking", version)
	}
	runBatch := func() {
		// Each start of a member resets the demo realm's settings.
		sites[0].changeAs(http.MethodPut, alphaPath+"/realm-config/services/validation", `{"validGotoDestinations":["https://*.example.com/*","https://*.example.com/*?*"]}`)
		awaitVersion(t, sites, "Asking", version)
		for i := range batch {
			application := applications[i%len(applications)]
			page, segment := sites[i%3].beginFor("Asking", application[0]), logbook.Segment{Version: version, Application: application[1]}
			if i == 5 {
				publish()
			}
			if i%4 == 0 {
				want.add(segment, "started", "left at "+usernameNodeID)
				continue
			}
			second := sites[(i+1)%3].reply(page, sites[0].demo.User)
			sites[(i+2)%3].reply(page, sites[0].demo.User)
			want.add(segment, "started", "Name outcome")
			switch i % 4 {
			case 1:
				sites[(i+2)%3].reply(second, "0")
				want.add(segment, "Agree true", "succeeded")
			case 2:
				sites[i%3].reply(second, "1")
				sites[(i+1)%3].reply(second, "1")
				want.add(segment, "Agree false", "failed")
			default:
				want.add(segment, "left at "+extraNodeID)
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
			_, missing := other.journeyCounts("Asking", logbook.Segment{})
			return slices.Equal(missing, []string{c.Name})
		})
		c.Cluster.Join = []string{other.ClusterAddr()}
		s.member = start(t, c, nil)
		runBatch()
	}
	want[logbook.Segment{Application: "invented"}], want[logbook.Segment{Application: "https://invented.example.org"}] = nil, nil
	want.await(sites[0], "Asking")
}

// The nodes before the first page count once, whether the start is replayed or stored. A login that leaves in
// an inner journey has also left at the calling node, and a change of the inner journey is no new version.
func TestJourneyCountsOfStartsAndInnerJourneys(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	const page, call = "00000001-0000-4000-8000-000000000000", "00000002-0000-4000-8000-000000000001"
	for name, first := range map[string][3]string{
		"Replayed": {"ModifyAuthLevelNode", `{"authLevelIncrement":1}`, "outcome=1"},
		"Stored":   {"TimerStartNode", `{}`, "outcome=1"},
	} {
		s.defineGraph("Inner", 1, [3]string{"UsernameCollectorNode", "{}", "outcome=success"})
		s.defineGraph(name, 2, first, [3]string{"InnerTreeEvaluatorNode", `{"tree":"Inner"}`, "true=success false=failure"})
		s.begin(name)
		s.reply(s.begin(name), s.demo.User)
		s.defineGraph("Inner", 1, [3]string{"UsernameCollectorNode", "{}", "outcome=failure"})
		s.reply(s.begin(name), s.demo.User)
		expectedCounts{{Version: 1}: {
			"started": 3, "succeeded": 1, "failed": 1, first[0] + " outcome": 3, "UsernameCollectorNode outcome": 2,
			"InnerTreeEvaluatorNode true": 1, "InnerTreeEvaluatorNode false": 1, "left at " + call: 1, "left at " + page: 1,
		}}.await(s, name)
		if login := s.latestLogin(); login.Tree != name || login.Version != 1 {
			t.Errorf("the login history has version %d of %s, want version 1 of %s", login.Version, login.Tree, name)
		}
	}
}

func TestJourneyCountsStartWithTheChoiceOfAJourney(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.defineGraph("Asking", 1, [3]string{"UsernameCollectorNode", "{}", "outcome=success"})
	advice := `<Advices><AttributeValuePair><Attribute name="AuthenticateToServiceConditionAdvice"/><Value>Asking</Value><Value>Login</Value></AttributeValuePair></Advices>`
	s.reply(s.do(http.MethodPost, alphaPath+"/authenticate?authIndexType=composite_advice&authIndexValue="+url.QueryEscape(advice), ""), "0")
	expectedCounts{{}: {"started": 1, "left at 00000001-0000-4000-8000-000000000000": 1}}.await(s, "Asking")
}

func TestBackgroundLoginCountsOnceAnswered(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	const page = "?realm=/alpha&service=Passkey"
	s.visit(page + "&sojournBackground=true")
	b := s.visit(page + "&sojournBackground=true")
	if counts, _ := s.journeyCounts("Passkey", logbook.Segment{}); len(counts) > 0 {
		t.Errorf("before any answer, the counts are %v", counts)
	}
	b.at.RawQuery = page[1:]
	b.submit("webAuthnOutcome", "IDToken3", "unsupported").want("password")
	want := expectedCounts{}
	want.add(logbook.Segment{}, "started", "Use a passkey unsupported", "left at "+string(tree.DerivedID("Passkey", "Name and password")))
	want.await(s, "Passkey")
	eventually(t, "the metrics have one start", func() bool { return s.monitoring.logins.Counts().Started[realm.InMemory] == 1 })
}
