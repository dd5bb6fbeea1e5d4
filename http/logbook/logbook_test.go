package logbook_test

import (
	"fmt"
	"net/netip"
	"net/url"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/http/logbook"
)

func at(second int) time.Time { return time.Date(2026, 3, 1, 12, 0, second, 0, time.UTC) }

func step(second int, member string, o logbook.Outcome, reason string) logbook.Step {
	return logbook.Step{At: at(second), Member: member, Outcome: o, Reason: reason}
}

func add(l *logbook.Login, s logbook.Step) {
	l.Steps = append(l.Steps, s)
	l.Settle(s)
}

// Merge combines the records of a login that ran on several members, with the steps in chronological order.
func TestMerge(t *testing.T) {
	one := logbook.Login{ID: "a", User: "alice", Began: at(0), Expires: at(300)}
	add(&one, step(1, "one", logbook.Waits, ""))
	add(&one, step(5, "one", logbook.Failed, "wrong password"))
	two := logbook.Login{ID: "a", Tree: "Login", Began: at(0), Expires: at(290)}
	add(&two, step(3, "two", logbook.Waits, ""))
	add(&two, step(7, "two", logbook.Refused, "too late"))
	other := logbook.Login{ID: "b"}
	add(&other, step(6, "two", logbook.Succeeded, ""))
	all := logbook.Merge([]logbook.Login{one}, []logbook.Login{two, other})
	if len(all) != 2 || all[0].ID != "b" {
		t.Fatalf("%+v", all)
	}
	got := all[1]
	if got.User != "alice" || got.Tree != "Login" || got.Outcome != logbook.Failed || got.Reason != "wrong password" || !got.Latest.Equal(at(5)) || !got.Expires.Equal(at(300)) {
		t.Errorf("%+v", got)
	}
	order := ""
	for _, s := range got.Steps {
		order += s.Member + " "
	}
	if order != "one two one two " {
		t.Errorf("the steps are in the order %s", order)
	}
}

func TestTextQueryMatches(t *testing.T) {
	l := logbook.Login{ID: "932b054dd7b3e885fbb0cd12cf6c6dae", User: "Alice"}
	add(&l, logbook.Step{At: at(1), Request: "tx-1", Client: "192.0.2.1", Outcome: logbook.Succeeded})
	for text, want := range map[string]bool{
		"LIC": true, "tx-1": true, "192.0.2.1": true, "932b054d-d7b3-e885-fbb0-cd12cf6c6dae-0": true, "932b054dd7b3e885fbb0cd12cf6c6dae": true,
		"tx": false, "bob": false, "192.0.2.10": false,
	} {
		if q := (logbook.Query{Text: text}); q.Matches(&l) != want {
			t.Errorf("text %q: Matches = %v, want the opposite", text, !want)
		}
	}
}

// Each condition of a query matches exactly the logins that it describes.
func TestMatches(t *testing.T) {
	l := logbook.Login{Realm: "/alpha/eu", Client: "10.1.2.3", Latest: at(10)}
	network := func(text string) netip.Prefix {
		n, err := logbook.ParseNetwork(text)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	for _, tt := range []struct {
		q    logbook.Query
		want bool
	}{
		{logbook.Query{Within: "/"}, true},
		{logbook.Query{Within: "/alpha"}, true},
		{logbook.Query{Within: "/alpha/eu"}, true},
		{logbook.Query{Within: "/alpha/e"}, false},
		{logbook.Query{Within: "/alpha/eu/west"}, false},
		{logbook.Query{From: network("10.1.0.0/16")}, true},
		{logbook.Query{From: network("10.1.2.3")}, true},
		{logbook.Query{From: network("::ffff:10.1.2.3")}, true},
		{logbook.Query{From: network("10.2.0.0/16")}, false},
		{logbook.Query{From: network("::/0")}, false},
		{logbook.Query{Since: at(10), Until: at(10)}, true},
		{logbook.Query{Since: at(11)}, false},
		{logbook.Query{Until: at(9)}, false},
	} {
		if got := tt.q.Matches(&l); got != tt.want {
			t.Errorf("%+v: Matches = %v, want the opposite", tt.q, got)
		}
	}
}

// Names beyond the limit are counted under Other.
func TestCounts(t *testing.T) {
	c := logbook.Counts{Most: 2}
	for i, name := range []string{"a", "b", "c", "d", "b"} {
		c.Add(logbook.Count{Name: name, Succeeded: i, Failed: 1})
	}
	if got, want := c.List(10), []logbook.Count{{"", "b", 5, 2}, {"", logbook.Other, 5, 2}, {"", "a", 0, 1}}; !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}

// Tally covers the last hour. Failures with more than MaxReasons different reasons are counted under Other.
func TestTally(t *testing.T) {
	var tally logbook.Tally
	for i := range 200 {
		tally.Ended(&logbook.Login{Realm: "/alpha", Tree: "Login", Latest: at(0), Outcome: logbook.Failed, Reason: fmt.Sprint("reason ", i%150)})
	}
	tally.Ended(&logbook.Login{Realm: "/beta", Tree: "Other", Latest: at(0).Add(59 * time.Minute), Outcome: logbook.Succeeded})
	f := tally.Figures(at(0).Add(59*time.Minute), "")
	if all := f.Total(); all.Failed != 200 || all.Succeeded != 1 || f.Minutes[0].Failed != 200 || f.Minutes[59].Succeeded != 1 {
		t.Errorf("%+v", f.Minutes)
	}
	if most := f.Most(2); len(f.Reasons) != logbook.MaxReasons+1 || most[0] != (logbook.Count{Name: logbook.Other, Failed: 50}) || most[1].Failed != 2 {
		t.Errorf("%d reasons, most %+v", len(f.Reasons), most)
	}
	if want := []logbook.Count{{"/alpha", "Login", 0, 200}, {"/beta", "Other", 1, 0}}; !slices.Equal(f.Journeys, want) {
		t.Errorf("journeys %+v", f.Journeys)
	}
	if beta := tally.Figures(at(0).Add(59*time.Minute), "/beta"); beta.Total() != (logbook.Minute{Succeeded: 1}) || len(beta.Journeys) != 1 || len(beta.Reasons) != 0 {
		t.Errorf("of one realm: %+v", beta)
	}
	if all := tally.Figures(at(0).Add(time.Hour), ""); all.Total().Failed != 0 || len(all.Reasons) != 0 {
		t.Errorf("an hour later: %+v", all.Total())
	}
}

func TestTimesOut(t *testing.T) {
	l := logbook.Login{Expires: at(10)}
	add(&l, step(1, "one", logbook.Waits, ""))
	if now := l.At(at(9)); now.Outcome != logbook.Waits {
		t.Errorf("before the expiry: got %+v, want Waits", now)
	}
	if now := l.At(at(11)); now.Outcome != logbook.TimedOut || now.Reason == "" || !now.Latest.Equal(at(10)) {
		t.Errorf("after the expiry: got %+v, want TimedOut", now)
	}
	add(&l, step(2, "one", logbook.Succeeded, ""))
	if now := l.At(at(11)); now.Outcome != logbook.Succeeded {
		t.Errorf("a successful login after the expiry: got %+v, want Succeeded", now)
	}
}

func TestQueryRoundTrip(t *testing.T) {
	text := rapid.StringMatching(`[a-z&=? ]{0,5}`)
	rapid.Check(t, func(t *rapid.T) {
		q := logbook.Query{
			ID: text.Draw(t, "id"), Realm: text.Draw(t, "realm"), Tree: text.Draw(t, "tree"), User: text.Draw(t, "user"), Text: text.Draw(t, "text"),
			Failed: rapid.Bool().Draw(t, "failed"), Limit: rapid.IntRange(1, logbook.MaxLimit).Draw(t, "limit"),
		}
		for name, time := range map[string]*time.Time{"since": &q.Since, "until": &q.Until} {
			if rapid.Bool().Draw(t, name) {
				*time = at(rapid.IntRange(0, 59).Draw(t, "second"))
			}
		}
		if rapid.Bool().Draw(t, "from") {
			q.From = netip.MustParsePrefix(rapid.SampledFrom([]string{"10.1.0.0/16", "192.0.2.1/32", "2001:db8::/32"}).Draw(t, "network"))
		}
		read, err := url.ParseQuery(q.Values().Encode())
		if err != nil {
			t.Fatal(err)
		}
		if got, err := logbook.ParseQuery(read); err != nil || !reflect.DeepEqual(got, q) {
			t.Errorf("%+v became %+v, %v", q, got, err)
		}
	})
	for _, bad := range []string{"failed=perhaps", "since=yesterday", "until=tomorrow", "from=here", "from=10.1.0.0/33", "limit=0", "limit=1001", "limit=x"} {
		v, _ := url.ParseQuery(bad)
		if q, err := logbook.ParseQuery(v); err == nil {
			t.Errorf("%s was read as %+v", bad, q)
		}
	}
}
