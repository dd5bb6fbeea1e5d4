package logins

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors"
	"sojourn/actors/journey"
	"sojourn/actors/tree"
	"sojourn/cluster/placement"
	"sojourn/http/logbook"
	"sojourn/internal/testenv"
)

var loginTraffic = logbook.TrafficQuery{Realm: "/", Journey: "Login"}

// startAt returns the progress of a login that has started and waits at the node "check".
func startAt(now time.Time, a journey.Attribution) actors.Progress {
	return actors.Progress{Realm: "/", Tree: "Login", Started: now, Attribution: a, To: []journey.Frame{{Tree: "Login", Node: "check"}}}
}

// finish returns the progress with which a started login ends, with the given outcome of the node "check".
func finish(p actors.Progress, outcome tree.Outcome) actors.Progress {
	p.From, p.To, p.Done = p.To, []journey.Frame{{Tree: "Login", Node: tree.Success}}, &journey.Done{Success: outcome == "true"}
	p.Visits = []journey.Visit{{Tree: "Login", Node: "check", Name: "Check", Outcome: outcome}}
	return p
}

// runLogin records and counts login n, which runs version n+1 for the application "wiki".
func runLogin(h *History, n int, c *fakeClock, outcome tree.Outcome) {
	start := startAt(c.now, journey.Attribution{VersionNumber: n + 1, Application: "wiki"})
	end := finish(start, outcome)
	h.Traffic.Count(start)
	h.Traffic.Count(end)
	r := report(n, c, end.Done)
	r.Visits, r.Attribution = end.Visits, end.Attribution
	h.RecordStep(r)
}

func listTrafficFiles(t *testing.T, dir string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*"+trafficExtension))
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestStepsCountInTheHourOfTheirStart(t *testing.T) {
	c, counter := newFakeClock(), newTrafficCounter(maxCounters)
	counter.Count(finish(startAt(c.now, journey.Attribution{}), "false"))
	for since, want := range map[time.Time]int{{}: 1, c.now.Add(59 * time.Minute): 1, c.now.Add(time.Hour): 0} {
		if got := counter.query(logbook.TrafficQuery{Realm: "/", Journey: "Login", Since: since}).Failed; got != want {
			t.Errorf("since %v: %d failed logins, want %d", since, got, want)
		}
	}
	if got := counter.query(logbook.TrafficQuery{Realm: "/alpha", Journey: "Login"}).Failed; got != 0 {
		t.Errorf("another realm has %d failed logins", got)
	}
}

func TestTrafficMemoryIsBounded(t *testing.T) {
	const limit = 10
	c, counter := newFakeClock(), newTrafficCounter(limit)
	for i := range 100 {
		c.now = c.now.Add(time.Hour)
		counter.Count(actors.Progress{Realm: "/", Tree: "Login", Started: c.now})
		counter.Count(actors.Progress{Realm: "/", Tree: fmt.Sprint("generated/", i), Started: c.now})
	}
	recent := logbook.TrafficQuery{Realm: "/", Journey: "Login", Since: c.now.Add(-(limit - 1) * time.Hour)}
	if got := counter.query(recent).Started; got != limit || len(counter.hours) != limit {
		t.Errorf("%d recent logins in %d hours, want %d", got, len(counter.hours), limit)
	}
}

// Invented sites fill their own limit, and neither displace OAuth clients nor change the totals.
func TestApplicationsAreLimited(t *testing.T) {
	c, counter := newFakeClock(), newTrafficCounter(maxCounters)
	const attempts = 300
	for _, format := range []string{"https://%d.example.com", "client%d"} {
		for i := range attempts {
			counter.Count(startAt(c.now, journey.Attribution{VersionNumber: 1, Application: fmt.Sprintf(format, i)}))
		}
	}
	counter.Count(startAt(c.now, journey.Attribution{VersionNumber: 2, Application: "client0"}))
	got := counter.query(loginTraffic)
	if got.Started != 2*attempts+1 || len(got.Applications) != maxSites+maxClients+1 || got.Applications["client0"].Started != 2 {
		t.Errorf("%d logins of %d applications, %+v of the first client", got.Started, len(got.Applications), got.Applications["client0"])
	}
	if got, want := got.CountUnattributed(logbook.Segment{Application: "client200"}), 2*attempts-maxSites-maxClients; got != want {
		t.Errorf("%d logins are not attributed, want %d", got, want)
	}
}

func TestOldHoursLoseTheirApplicationsBeforeTheirTotals(t *testing.T) {
	const hours, applications, limit = 100, 10, 1000
	c, counter := newFakeClock(), newTrafficCounter(limit)
	for range hours {
		c.now = c.now.Add(time.Hour)
		for i := range applications {
			counter.Count(startAt(c.now, journey.Attribution{Application: fmt.Sprint("client", i)}))
		}
	}
	got := counter.query(loginTraffic)
	if got.Started != hours*applications || got.Left[0].Count != got.Started || counter.counters > limit {
		t.Errorf("%+v in %d counters", got, counter.counters)
	}
	if n := got.Applications["client0"].Started; n < detailedHours || n == hours {
		t.Errorf("an application is counted separately in %d of %d hours", n, hours)
	}
}

func TestTrafficSurvivesARestartUntilItExpires(t *testing.T) {
	for _, key := range [][]byte{nil, bytes.Repeat([]byte{7}, 32)} {
		c, dir, withKey := newFakeClock(), t.TempDir(), func(c *Config) { c.Key = key }
		for i, outcome := range []tree.Outcome{"true", "false", "true"} {
			h := openTestHistory(t, "one", dir, c, withKey)
			runLogin(h, i, c, outcome)
			if err := h.Close(); err != nil {
				t.Fatal(err)
			}
		}
		data, err := os.ReadFile(listTrafficFiles(t, dir)[0])
		if err != nil || bytes.Contains(data, []byte("Check")) != (key == nil) {
			t.Errorf("with key %x the file is %q: %v", key, data, err)
		}
		if err := os.WriteFile(filepath.Join(dir, "1"+trafficExtension), data[:len(data)-3], 0o600); err != nil {
			t.Fatal(err)
		}
		h := closeOnCleanup(t, openTestHistory(t, "one", dir, c, withKey))
		want := logbook.Traffic{Totals: logbook.Totals{Started: 3, Succeeded: 2, Failed: 1}, Left: []logbook.EdgeCount{}, Edges: []logbook.EdgeCount{
			{Edge: logbook.Edge{Tree: "Login", Node: "check", Outcome: "false"}, Name: "Check", Count: 1},
			{Edge: logbook.Edge{Tree: "Login", Node: "check", Outcome: "true"}, Name: "Check", Count: 2},
		}}
		want.Versions = map[int]logbook.Totals{1: {Started: 1, Succeeded: 1}, 2: {Started: 1, Failed: 1}, 3: {Started: 1, Succeeded: 1}}
		want.Applications = map[string]logbook.Totals{"wiki": want.Totals}
		if got := h.Traffic.query(loginTraffic); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
		h.writeMu.Lock() // the writer goroutine reads the clock
		c.now = c.now.Add(2 * time.Hour)
		h.writeMu.Unlock()
		h.saveTraffic()
		if got, files := h.Traffic.query(loginTraffic), listTrafficFiles(t, dir); got.Started != 0 || len(files) != 0 {
			t.Errorf("after the retention period: %+v in %q", got, files)
		}
	}
}

// A member that is killed does not close its history.
func TestTrafficIsSavedPeriodically(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, dir := newFakeClock(), t.TempDir()
		killed := closeOnCleanup(t, openTestHistory(t, "one", dir, c))
		killed.Traffic.Count(startAt(c.now, journey.Attribution{}))
		time.Sleep(trafficSaveInterval)
		synctest.Wait()
		if got := closeOnCleanup(t, openTestHistory(t, "one", dir, c)).Traffic.query(loginTraffic).Started; got != 1 {
			t.Errorf("%d logins were saved, want 1", got)
		}
	})
}

// killedCountsVariable names the directory in which the child process of TestKillLosesOnlyUnsavedCounts counts.
const killedCountsVariable = "SOJOURN_TEST_COUNTS"

// A process counts a first batch of logins, and waits until that is saved. It is killed while it counts more.
func TestKillLosesOnlyUnsavedCounts(t *testing.T) {
	testenv.SkipUnlessLong(t, "waits for a periodic save")
	const batch = 1000
	c := newFakeClock()
	if dir := os.Getenv(killedCountsVariable); dir != "" {
		h := openTestHistory(t, "one", dir, c)
		for n := 1; ; n++ {
			h.Traffic.Count(startAt(c.now, journey.Attribution{VersionNumber: 1, Application: "wiki"}))
			for n == batch && countSavedLogins(h) < batch {
				time.Sleep(10 * time.Millisecond)
			}
			fmt.Fprintln(os.Stdout, n)
		}
	}
	dir := t.TempDir()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), killedCountsVariable+"="+dir)
	out, err := child.StdoutPipe()
	if err == nil {
		err = child.Start()
	}
	counted := 0
	for lines := bufio.NewScanner(out); err == nil && lines.Scan(); {
		if counted++; counted == 2*batch {
			err = child.Process.Kill()
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	_ = child.Wait() // reports the kill
	got := closeOnCleanup(t, openTestHistory(t, "one", dir, c)).Traffic.query(loginTraffic)
	t.Logf("%d of %d logins are lost", counted-got.Started, counted)
	if counted < 2*batch || got.Started < batch || got.Started > counted+1 || got.Left[0].Count != got.Started || got.Applications["wiki"] != got.Totals {
		t.Errorf("of %d logins, %d of which were saved, these remain: %+v", counted, batch, got)
	}
}

// countSavedLogins returns the number of logins in the file of the current hour.
func countSavedLogins(h *History) (n int) {
	data, _ := h.dir.ReadFile(fmt.Sprint(hourOf(h.config.Now()), trafficExtension)) // a missing file has no logins
	var all []storedTraffic
	_ = h.dir.decodeCounts(data, &all)
	for _, stored := range all {
		n += stored.Started
	}
	return n
}

func TestTrafficOmitsMembersThatDoNotCount(t *testing.T) {
	c := newFakeClock()
	net := &fakePeers{answer: map[placement.MemberID]func(context.Context, string, []byte) ([]byte, error){
		"old": func(context.Context, string, []byte) ([]byte, error) { return []byte("{}"), nil }, // like release 0.3.0
	}, members: []placement.Member{{ID: "old"}, {ID: "down"}}}
	var cluster Cluster
	for _, id := range []placement.MemberID{"one", "two"} {
		cluster = Cluster{History: closeOnCleanup(t, openTestHistory(t, string(id), t.TempDir(), c)), Self: id, Peers: net, Log: slog.New(slog.DiscardHandler)}
		net.members, net.answer[id] = append(net.members, placement.Member{ID: id}), cluster.ServePeer
		runLogin(cluster.History, 1, c, "true")
	}
	cluster.History.Traffic.Count(finish(startAt(c.now, journey.Attribution{}), "true")) // started on a missing member
	got, responded, err := cluster.Traffic(t.Context(), loginTraffic)
	if err != nil || got.Started != 2 || len(got.Edges) != 1 || got.Edges[0].Count != 3 || len(got.Left) != 0 || !slices.Equal(responded, []placement.MemberID{"one", "two"}) {
		t.Errorf("%+v from %q: %v", got, responded, err)
	}
}

func TestFindLoginsBehindACount(t *testing.T) {
	c := newFakeClock()
	h := closeOnCleanup(t, openTestHistory(t, "one", t.TempDir(), c))
	for i, outcome := range []tree.Outcome{"true", "false", "locked", "false"} {
		runLogin(h, i, c, outcome)
	}
	for range 2 { // in memory, and then in files
		for q, want := range map[logbook.Query]int{
			{Node: "check"}: 4, {Node: "check", NodeOutcome: "false"}: 2, {Node: "check", NodeOutcome: "false", Text: "user3"}: 1, {Node: "chec"}: 0,
			{Version: 2}: 1, {Version: 2, Node: "check", NodeOutcome: "true"}: 0, {Application: "wiki"}: 4, {Application: "wik"}: 0,
		} {
			q.Limit = logbook.DefaultLimit
			if got := h.find(t, q); len(got) != want {
				t.Errorf("%+v: %d logins, want %d", q, len(got), want)
			}
		}
		h.flush()
	}
}

func TestLoginsAtTheMFAPolicyAreCounted(t *testing.T) {
	c := newTrafficCounter(maxCounters)
	enrolling := []journey.Frame{{Tree: "Login", Node: tree.Success}, {Tree: "sojourn/Enrollment", Node: "Scan"}}
	for _, done := range []*journey.Done{nil, {Success: true}, {}} {
		c.Count(actors.Progress{Realm: "/", Tree: "Login", To: enrolling})
		if done != nil {
			c.Count(actors.Progress{Realm: "/", Tree: "Login", From: enrolling, To: enrolling[:1], Done: done})
		}
	}
	traffic := c.query(logbook.TrafficQuery{Realm: "/", Journey: "Login"})
	counts := slices.Concat(traffic.Edges, traffic.Left)
	for _, outcome := range []string{"", logbook.PolicyCompleted, logbook.PolicyFailed} {
		want := logbook.EdgeCount{Edge: logbook.Edge{Tree: "Login", Node: logbook.PolicyNode, Outcome: outcome}, Name: logbook.PolicyName, Count: 1}
		if !slices.Contains(counts, want) {
			t.Errorf("%v lacks %v", counts, want)
		}
	}
}
