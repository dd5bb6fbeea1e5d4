package logins

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"sojourn/actors"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cluster/placement"
	"sojourn/http/logbook"
	"sojourn/internal/unavailable"
)

type fakeClock struct{ now time.Time }

func newFakeClock() *fakeClock { return &fakeClock{time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)} }

// openTestHistory opens a history in a directory. Unless edit changes the configuration, the history retains ten logins of
// each kind for an hour.
func openTestHistory(t testing.TB, name, folder string, c *fakeClock, edit ...func(*Config)) *History {
	t.Helper()
	config := Config{Member: name, Dir: folder, MaxLogins: 10, Retention: time.Hour, Now: func() time.Time { return c.now }, Log: slog.New(slog.DiscardHandler)}
	for _, e := range edit {
		e(&config)
	}
	b, err := Open(config)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// closeOnCleanup returns b, and closes it when the test ends.
func closeOnCleanup(t testing.TB, b *History) *History {
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
	return b
}

func (b *History) find(t testing.TB, q logbook.Query) []logbook.Login {
	t.Helper()
	all, err := b.Find(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func report(n int, c *fakeClock, done *journey.Done) actors.Report {
	return actors.Report{
		Journey: journey.ID{byte(n), byte(n >> 8), 1}, Realm: "/", Tree: "Login", User: fmt.Sprint("user", n), Started: c.now, At: c.now,
		Expires: c.now.Add(5 * time.Minute), Request: &node.Request{ClientIP: "192.0.2.1", Headers: map[string][]string{node.TransactionHeader: {fmt.Sprint("tx", n)}}}, Done: done,
	}
}

// Successful logins, and refused or abandoned logins that anyone can create, do not evict failed logins.
func TestFailedLoginsAreNotEvictedByOthers(t *testing.T) {
	c := newFakeClock()
	b := closeOnCleanup(t, openTestHistory(t, "one", t.TempDir(), c))
	for n := range 5 {
		b.RecordStep(report(n, c, &journey.Done{}))
	}
	for n := range 100 {
		b.RecordStep(report(100+n, c, &journey.Done{Success: true}))
		w := RecordingJourneys{Journeys: nowhere{}, History: b}
		_, _ = w.Start(t.Context(), journey.StartRequest{Request: node.Request{Headers: map[string][]string{node.TransactionHeader: {fmt.Sprint("stray", n)}}}})
		b.RecordStep(report(300+n, c, nil)) // abandoned
		if n%7 == 0 {
			b.flush()
		}
	}
	c.now = c.now.Add(6 * time.Minute)
	b.flush()
	counts := map[logbook.Outcome]int{}
	for _, l := range b.find(t, logbook.Query{Limit: logbook.MaxLimit}) {
		counts[l.Outcome]++
	}
	if counts[logbook.Failed] != 5 || counts[logbook.Succeeded] != 10 || counts[logbook.Refused]+counts[logbook.TimedOut] != 10 {
		t.Errorf("retained %v, want 5 failed, 10 succeeded, and 10 refused or timed out", counts)
	}
	c.now = c.now.Add(time.Hour + time.Second)
	if left := b.find(t, logbook.Query{Limit: 10}); len(left) != 0 {
		t.Errorf("an hour later %d are listed", len(left))
	}
}

// Long texts and logins with many steps do not exceed the history's memory limits.
func TestMemoryIsBounded(t *testing.T) {
	c := newFakeClock()
	b := closeOnCleanup(t, openTestHistory(t, "one", "", c))
	for n := range 5 {
		for range 20 {
			r := report(n, c, nil)
			r.User, r.FailureText = strings.Repeat("é", 1000), strings.Repeat("x", 1<<20)
			b.RecordStep(r)
		}
	}
	if b.activeSteps > stepsPerLogin*b.config.MaxLogins {
		t.Errorf("%d steps are in memory", b.activeSteps)
	}
	for _, l := range b.find(t, logbook.Query{Limit: 10}) {
		if len(l.User) > maxNameBytes || !utf8.ValidString(l.User) || len(l.Reason) != maxReasonBytes {
			t.Errorf("stored a name of %d bytes and a reason of %d bytes, want both truncated to their limits", len(l.User), len(l.Reason))
		}
	}
	for n := range 10 {
		for range maxSteps {
			b.RecordStep(report(100+n, c, nil))
		}
		b.RecordStep(report(100+n, c, &journey.Done{}))
	}
	steps := 0
	for _, l := range b.failed.pending {
		steps += len(l.Steps)
	}
	if steps == 0 || steps > stepsPerLogin*b.config.MaxLogins {
		t.Errorf("%d steps of finished logins are in memory", steps)
	}
}

// A request ID is stored only in a login's steps. A search for it finds that login even if there are newer logins.
func TestFindByRequest(t *testing.T) {
	c := newFakeClock()
	b := closeOnCleanup(t, openTestHistory(t, "one", t.TempDir(), c))
	for n := range 9 {
		b.RecordStep(report(n, c, nil))
	}
	found := b.find(t, logbook.Query{Text: "tx3", Limit: 1})
	if len(found) != 1 || found[0].User != "user3" {
		t.Errorf("found %+v", found)
	}
}

type nowhere struct{ Journeys }

func (nowhere) Start(context.Context, journey.StartRequest) (journey.Reply, error) {
	return journey.Reply{}, journey.ErrNoTree
}

// fakePeers is a fake network of members that run in one process.
type fakePeers struct {
	members []placement.Member
	answer  map[placement.MemberID]func(context.Context, string, []byte) ([]byte, error)
}

func (p *fakePeers) Members() []placement.Member { return p.members }

func (p *fakePeers) Call(ctx context.Context, m placement.Member, question []byte) ([]byte, error) {
	if ask := p.answer[m.ID]; ask != nil {
		return ask(ctx, "", question)
	}
	return nil, errors.New("no handler")
}

// Any member returns the logins of all members that respond to its query.
func TestQueryReturnsLoginsOfAllMembers(t *testing.T) {
	c := newFakeClock()
	net := &fakePeers{answer: map[placement.MemberID]func(context.Context, string, []byte) ([]byte, error){}}
	var members []Cluster
	for _, name := range []string{"one", "two", "three"} {
		id := placement.MemberID(name)
		m := Cluster{History: closeOnCleanup(t, openTestHistory(t, name, t.TempDir(), c)), Self: id, Peers: net, Log: slog.New(slog.DiscardHandler)}
		members, net.members = append(members, m), append(net.members, placement.Member{ID: id, Name: name})
		if name != "three" { // "three" runs a release that has no login history
			net.answer[id] = m.ServePeer
		}
	}
	members[0].History.RecordStep(report(1, c, nil))
	c.now = c.now.Add(time.Second)
	members[1].History.RecordStep(report(1, c, &journey.Done{}))
	members[1].History.RecordStep(report(2, c, &journey.Done{Success: true}))
	for _, m := range members {
		all, err := m.Logins(t.Context(), logbook.Query{User: "USER1", Limit: 10})
		if err != nil || len(all) != 1 || all[0].Outcome != logbook.Failed || len(all[0].Steps) != 2 || all[0].Steps[0].Request != "tx1" {
			raw, _ := json.Marshal(all)
			t.Errorf("%s: %s, %v", m.Self, raw, err)
		}
	}
	if _, err := members[0].ServePeer(t.Context(), "two", []byte("x")); err == nil {
		t.Error("ServePeer accepted a malformed query")
	}
}

// If all query slots are busy until a query times out, the query returns an unavailable error instead of an empty
// result.
func TestQueryOverloadReturnsUnavailable(t *testing.T) {
	c := newFakeClock()
	one := singleMemberCluster(closeOnCleanup(t, openTestHistory(t, "one", t.TempDir(), c)))
	one.History.RecordStep(report(1, c, &journey.Done{}))
	for range maxConcurrentQueries {
		one.History.querySlots <- struct{}{}
	}
	for what, ask := range map[string]func(context.Context) error{
		"logins": func(ctx context.Context) error { _, err := one.Logins(ctx, logbook.Query{Limit: 10}); return err },
		"counts": func(ctx context.Context) error {
			_, err := one.Count(ctx, logbook.Query{Limit: 10}, logbook.ByUser)
			return err
		},
	} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		if err := ask(ctx); !errors.As(err, new(*unavailable.Error)) {
			t.Errorf("%s: %v", what, err)
		}
		cancel()
	}
}

// early responds like a member of an earlier release, which supports only the original query filters and stores no
// history files.
func early(logins ...logbook.Login) func(context.Context, string, []byte) ([]byte, error) {
	return func(_ context.Context, _ string, asked []byte) ([]byte, error) {
		var q struct {
			Logins *struct {
				ID, User string
				Failed   bool
				Limit    int
			} `json:"logins"`
		}
		if err := json.Unmarshal(asked, &q); err != nil || q.Logins == nil {
			return []byte("{}"), err
		}
		var found []logbook.Login
		for _, l := range logins {
			if (logbook.Query{ID: q.Logins.ID, User: q.Logins.User, Failed: q.Logins.Failed}).Matches(&l) {
				found = append(found, l)
			}
		}
		return json.Marshal(map[string]any{"logins": found[:min(len(found), q.Logins.Limit)]})
	}
}

// During a rolling upgrade, members of the earlier release ignore new filters and return too many logins. The
// extra logins are not shown to the caller, and do not push matching logins past the limit.
func TestFiltersApplyToResultsOfEarlierRelease(t *testing.T) {
	c := newFakeClock()
	var theirs []logbook.Login
	for n := range 30 {
		theirs = append(theirs, logbook.Login{ID: fmt.Sprint("their", n), Realm: "/secret", Client: "10.9.0.1", Latest: c.now.Add(time.Duration(-n) * time.Second), Outcome: logbook.Failed})
	}
	theirs[29].Realm, theirs[29].Client = "/alpha", "10.1.0.1"
	one := Cluster{
		History: closeOnCleanup(t, openTestHistory(t, "one", t.TempDir(), c)), Self: "one", Log: slog.New(slog.DiscardHandler),
		Peers: &fakePeers{members: []placement.Member{{ID: "one"}, {ID: "two"}}, answer: map[placement.MemberID]func(context.Context, string, []byte) ([]byte, error){"two": early(theirs...)}},
	}
	for _, q := range []logbook.Query{{Within: "/alpha", Limit: 5}, {From: netip.MustParsePrefix("10.1.0.0/16"), Limit: 5}, {Until: theirs[29].Latest, Limit: 5}} {
		if all, err := one.Logins(t.Context(), q); err != nil || len(all) != 1 || all[0].ID != "their29" {
			t.Errorf("%+v: %+v, %v", q, all, err)
		}
	}
	if f, err := one.Figures(t.Context(), "/alpha"); err != nil || f.Total() != (logbook.Minute{}) {
		t.Errorf("figures %+v, %v", f.Total(), err)
	}
}

// A login that another member has finished is not listed as timed out by the member that recorded only its start.
func TestLoginFinishedElsewhereIsNotTimedOut(t *testing.T) {
	c := newFakeClock()
	net := &fakePeers{answer: map[placement.MemberID]func(context.Context, string, []byte) ([]byte, error){}}
	var members []Cluster
	for _, name := range []string{"one", "two"} {
		id := placement.MemberID(name)
		m := Cluster{History: closeOnCleanup(t, openTestHistory(t, name, t.TempDir(), c)), Self: id, Peers: net, Log: slog.New(slog.DiscardHandler)}
		members, net.members, net.answer[id] = append(members, m), append(net.members, placement.Member{ID: id, Name: name}), m.ServePeer
	}
	members[0].History.RecordStep(report(1, c, nil))
	members[0].History.RecordStep(report(2, c, nil))
	c.now = c.now.Add(time.Minute)
	members[1].History.RecordStep(report(1, c, &journey.Done{Success: true}))
	c.now = c.now.Add(10 * time.Minute)
	for _, m := range members {
		if failed, err := m.Logins(t.Context(), logbook.Query{Failed: true, Limit: 10}); err != nil || len(failed) != 1 || failed[0].User != "user2" {
			t.Errorf("%s returned %+v, %v; want only the login of user2", m.Self, failed, err)
		}
		m.History.flush()
	}
}

// BenchmarkMoved measures the cost of recording a step that ends its login, and of a step that does not.
func BenchmarkMoved(b *testing.B) {
	for name, done := range map[string]*journey.Done{"ends": {Success: true}, "goes on": nil} {
		b.Run(name, func(b *testing.B) {
			c := &fakeClock{time.Now()}
			kept := closeOnCleanup(b, openTestHistory(b, "one", b.TempDir(), c, func(c *Config) { c.MaxLogins = 1_000_000 }))
			r := report(1, c, done)
			r.Visits = []journey.Visit{{Tree: "Login", Node: "a", Type: "PageNode", Name: "Page", Outcome: "outcome"}, {Tree: "Login", Node: "b", Type: "DataStoreDecisionNode", Name: "Check", Outcome: "true"}}
			r.Request.Headers["User-Agent"] = []string{"Mozilla/5.0 (X11; Linux x86_64; rv:146.0) Gecko/20100101 Firefox/146.0"}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				r.Journey[0], r.Journey[1] = byte(i), byte(i>>8)
				if kept.RecordStep(r); i%200 == 0 { // as at a rate of 1,000 steps per second
					kept.flush()
				}
			}
		})
	}
}
