package logins

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/tree"
	"sojourn/cluster/placement"
	"sojourn/http/logbook"
)

var loginTraffic = logbook.TrafficQuery{Realm: "/", Journey: "Login"}

// runLogin records and counts login n, in which the node "check" has the given outcome.
func runLogin(h *History, n int, c *clock, outcome tree.Outcome) {
	r := report(n, c, &journey.Done{Success: outcome == "true"})
	r.Visits = []journey.Visit{{Tree: "Login", Node: "check", Name: "Check", Outcome: outcome}}
	h.Traffic.CountStart(&journey.StartRequest{Realm: r.Realm, Tree: r.Tree}, c.now)
	h.Traffic.CountStep(&r)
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
	c, counter := noon(), newTrafficCounter(maxCounters)
	late := report(1, c, &journey.Done{})
	late.At = c.now.Add(time.Hour)
	counter.CountStep(&late)
	for since, want := range map[time.Time]int{{}: 1, c.now.Add(59 * time.Minute): 1, late.At: 0} {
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
	c, counter := noon(), newTrafficCounter(limit)
	for i := range 100 {
		c.now = c.now.Add(time.Hour)
		counter.CountStart(&journey.StartRequest{Realm: "/", Tree: "Login"}, c.now)
		counter.CountStart(&journey.StartRequest{Realm: "/", Tree: fmt.Sprint("generated/", i)}, c.now)
	}
	recent := logbook.TrafficQuery{Realm: "/", Journey: "Login", Since: c.now.Add(-(limit - 1) * time.Hour)}
	if got := counter.query(recent).Started; got != limit || len(counter.hours) != limit {
		t.Errorf("%d recent logins in %d hours, want %d", got, len(counter.hours), limit)
	}
}

func TestTrafficSurvivesARestartUntilItExpires(t *testing.T) {
	for _, key := range [][]byte{nil, bytes.Repeat([]byte{7}, 32)} {
		c, dir, withKey := noon(), t.TempDir(), func(c *Config) { c.Key = key }
		for i, outcome := range []tree.Outcome{"true", "false", "true"} {
			h := book(t, "one", dir, c, withKey)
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
		h := closed(t, book(t, "one", dir, c, withKey))
		want := logbook.Traffic{Started: 3, Succeeded: 2, Failed: 1, Edges: []logbook.EdgeCount{
			{Edge: logbook.Edge{Tree: "Login", Node: "check", Outcome: "false"}, Name: "Check", Count: 1},
			{Edge: logbook.Edge{Tree: "Login", Node: "check", Outcome: "true"}, Name: "Check", Count: 2},
		}}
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
		c, dir := noon(), t.TempDir()
		killed := closed(t, book(t, "one", dir, c))
		killed.Traffic.CountStart(&journey.StartRequest{Realm: "/", Tree: "Login"}, c.now)
		time.Sleep(trafficSaveInterval)
		synctest.Wait()
		if got := closed(t, book(t, "one", dir, c)).Traffic.query(loginTraffic).Started; got != 1 {
			t.Errorf("%d logins were saved, want 1", got)
		}
	})
}

func TestTrafficOmitsMembersThatDoNotCount(t *testing.T) {
	c := noon()
	net := &others{answer: map[placement.MemberID]func(context.Context, string, []byte) ([]byte, error){
		"old": func(context.Context, string, []byte) ([]byte, error) { return []byte("{}"), nil }, // like release 0.3.0
	}, members: []placement.Member{{ID: "old"}, {ID: "down"}}}
	var cluster Cluster
	for _, id := range []placement.MemberID{"one", "two"} {
		cluster = Cluster{History: closed(t, book(t, string(id), t.TempDir(), c)), Self: id, Peers: net, Log: slog.New(slog.DiscardHandler)}
		net.members, net.answer[id] = append(net.members, placement.Member{ID: id}), cluster.ServePeer
		runLogin(cluster.History, 1, c, "true")
	}
	got, responded, err := cluster.Traffic(t.Context(), loginTraffic)
	if err != nil || got.Started != 2 || len(got.Edges) != 1 || got.Edges[0].Count != 2 || !slices.Equal(responded, []placement.MemberID{"one", "two"}) {
		t.Errorf("%+v from %q: %v", got, responded, err)
	}
}

func TestFindLoginsByNode(t *testing.T) {
	c := noon()
	h := closed(t, book(t, "one", t.TempDir(), c))
	for i, outcome := range []tree.Outcome{"true", "false", "locked", "false"} {
		runLogin(h, i, c, outcome)
	}
	for range 2 { // in memory, and then in files
		for q, want := range map[logbook.Query]int{
			{Node: "check"}: 4, {Node: "check", NodeOutcome: "false"}: 2, {Node: "check", NodeOutcome: "false", Text: "user3"}: 1, {Node: "chec"}: 0,
		} {
			q.Limit = logbook.DefaultLimit
			if got := h.find(t, q); len(got) != want {
				t.Errorf("%+v: %d logins, want %d", q, len(got), want)
			}
		}
		h.flush()
	}
}
