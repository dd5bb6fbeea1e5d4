package logins

import (
	"fmt"
	"log/slog"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/actors/journey"
	"sojourn/cluster/placement"
	"sojourn/http/logbook"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// singleMemberCluster returns a cluster of one member.
func singleMemberCluster(b *History) Cluster {
	return Cluster{History: b, Self: "one", Peers: &fakePeers{members: []placement.Member{{ID: "one"}}}, Log: slog.New(slog.DiscardHandler)}
}

// crash stops a history as if its member had crashed: anything that was not written is lost.
func (b *History) crash() {
	close(b.stop)
	b.stopped.Wait()
	_ = b.dir.Close()
}

// Every query returns the same result as a reference model that records each step and scans all of them. This
// holds whether the steps are in memory or in files, and across restarts and crashes.
func TestFindMatchesReferenceModel(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	root, runs := t.TempDir(), 0
	rapid.Check(t, func(t *rapid.T) {
		runs++
		folder := filepath.Join(root, strconv.Itoa(runs))
		c := newFakeClock()
		key := rapid.SampledFrom([][]byte{nil, make([]byte, 32)}).Draw(t, "key")
		open := func() *History {
			b, err := Open(Config{Member: "one", Dir: folder, Key: key, MaxLogins: 1000, Retention: 24 * time.Hour, Now: func() time.Time { return c.now }, Log: slog.New(slog.DiscardHandler)})
			if err != nil {
				t.Fatal(err)
			}
			return b
		}
		b := open()
		defer func() { _ = b.Close() }()
		var noted [][]logbook.Login
		names, realms := []string{"alice", "Al", "bob", "zo…"}, []string{"/", "/alpha", "/alpha/eu", "/beta"}
		for n := range rapid.IntRange(0, 60).Draw(t, "steps") {
			c.now = c.now.Add(time.Duration(rapid.IntRange(1, 100).Draw(t, "seconds"))*time.Second + 1) // never the same instant twice
			id := rapid.IntRange(0, 30).Draw(t, "journey")
			r := report(id, c, nil)
			r.User, r.Realm = names[id%len(names)], realm.Name(realms[id/2%len(realms)])
			r.Request.ClientIP = fmt.Sprintf("10.1.%d.%d", id%2, id)
			r.Request.Headers["X-Forgerock-Transactionid"] = []string{fmt.Sprint("run-", n)}
			l := logbook.Login{ID: r.Journey.String(), Realm: string(r.Realm), Tree: r.Tree, User: r.User, Began: r.Started, Expires: r.Expires}
			s := logbook.Step{At: c.now, Member: "one", Request: fmt.Sprint("run-", n), Client: r.Request.ClientIP, Outcome: logbook.Waits}
			if before := slices.IndexFunc(noted, func(one []logbook.Login) bool { return one[0].ID == l.ID }); before >= 0 {
				r.Started, l.Began = noted[before][0].Began, noted[before][0].Began
			}
			ended := slices.ContainsFunc(noted, func(one []logbook.Login) bool { return one[0].ID == l.ID && one[0].Outcome.Ended() })
			switch rapid.SampledFrom([]string{"waits", "succeeds", "fails", "refused"}).Draw(t, "outcome") {
			case "succeeds":
				r.Done, s.Outcome = &journey.Done{Success: true}, logbook.Succeeded
			case "fails":
				r.Done, r.FailureText, s.Outcome, s.Reason = &journey.Done{}, "wrong password", logbook.Failed, "wrong password"
			case "refused":
				s.Outcome, s.Reason = logbook.Refused, describeError(journey.ErrGone)
			}
			switch {
			case s.Outcome == logbook.Refused:
				b.RecordRefusal(l, r.Request, journey.ErrGone)
			case ended: // a login has no steps after its end
				continue
			default:
				b.RecordStep(r)
			}
			l.Steps = []logbook.Step{s}
			l.Settle(s)
			noted = append(noted, []logbook.Login{l})
			switch rapid.SampledFrom([]string{"", "", "", "write", "restart", "die"}).Draw(t, "then") {
			case "write":
				b.flush()
			case "restart":
				if err := b.Close(); err != nil {
					t.Fatal(err)
				}
				b = open()
			case "die":
				b.flush()
				b.crash()
				b = open()
			}
		}
		q := logbook.Query{Limit: rapid.IntRange(1, 40).Draw(t, "limit"), Failed: rapid.Bool().Draw(t, "failed")}
		switch rapid.SampledFrom([]string{"all", "user", "text", "realm", "within", "from", "tree", "since", "until", "id"}).Draw(t, "question") {
		case "user":
			q.User = rapid.SampledFrom([]string{"ALICE", "al", "zoe", "nobody"}).Draw(t, "user")
		case "text":
			q.Text = rapid.SampledFrom([]string{"LI", "run-3", "run-", "10.1.0.4", "10.1.0", "04000100000000000000000000000000", "04000100-0000-0000-0000-000000000000-0"}).Draw(t, "text")
		case "realm":
			q.Realm = rapid.SampledFrom(realms).Draw(t, "realm")
		case "within":
			q.Within = rapid.SampledFrom(realms).Draw(t, "within")
		case "from":
			q.From = netip.MustParsePrefix(rapid.SampledFrom([]string{"10.1.0.0/24", "10.1.1.7/32", "::/0"}).Draw(t, "from"))
		case "tree":
			q.Tree = rapid.SampledFrom([]string{"Login", "Other"}).Draw(t, "tree")
		case "since":
			q.Since = c.now.Add(-10 * time.Minute)
		case "until":
			q.Until = c.now.Add(-10 * time.Minute)
		case "id":
			q.ID = rapid.SampledFrom([]string{"0", "04", "x"}).Draw(t, "id")
		}
		var want []string
		by := logbook.By(rapid.SampledFrom(logbook.Kinds()).Draw(t, "by"))
		counts := logbook.Counts{Most: logbook.MaxKinds, By: by}
		for _, l := range logbook.Merge(noted...) {
			if l = l.At(c.now); q.Matches(&l) {
				want = append(want, describeLogin(&l))
				if n, ended := l.Kind(by); ended {
					if by == logbook.ByMember {
						n.Name = "one"
					}
					counts.Add(n)
				}
			}
		}
		slices.Sort(want)
		found, err := singleMemberCluster(b).Logins(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for i := range found {
			got = append(got, describeLogin(&found[i]))
		}
		slices.Sort(got)
		slices.Reverse(got)
		slices.Reverse(want)
		if want = want[:min(len(want), q.Limit)]; !slices.Equal(got, want) {
			t.Errorf("%+v\nfound %q\nwant  %q", q, got, want)
		}
		if q.Text != "" { // the text may match a request that arrived after its login ended, which Count ignores
			return
		}
		if all, err := singleMemberCluster(b).Count(t.Context(), q, by); err != nil || !slices.Equal(all, counts.List(q.Limit)) {
			t.Errorf("%+v\ncounted %+v, %v\nwant    %+v", q, all, err, counts.List(q.Limit))
		}
	})
}

// A request that arrived after its login ended can still be found after a restart.
func TestLateRequestIsKept(t *testing.T) {
	c, folder := newFakeClock(), t.TempDir()
	b, r := openTestHistory(t, "one", folder, c), report(1, c, &journey.Done{Success: true})
	b.RecordStep(r)
	c.now = c.now.Add(time.Second)
	b.RecordRefusal(logbook.Login{ID: r.Journey.String(), Began: r.Started, Expires: r.Expires}, report(2, c, nil).Request, journey.ErrGone)
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	found, err := singleMemberCluster(closeOnCleanup(t, openTestHistory(t, "one", folder, c))).Logins(t.Context(), logbook.Query{Text: "tx2", Limit: 10})
	if err != nil || len(found) != 1 || found[0].Outcome != logbook.Succeeded || len(found[0].Steps) != 2 {
		t.Errorf("found %+v, %v", found, err)
	}
}

func describeLogin(l *logbook.Login) string {
	return fmt.Sprint(l.Latest.UTC().Format("15:04:05.000000000"), " ", l.ID[:4], " ", l.User, " ", l.Realm, " ", l.Outcome, " ", l.Reason)
}
