package roster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func three(store string) BootstrapMember { return BootstrapMember{Store: store, Expect: 3} }

func TestBootstrap(t *testing.T) {
	for name, c := range map[string]struct {
		self  BootstrapMember
		join  bool
		alive []BootstrapMember
		ask   string
		need  int
		wait  string
	}{
		"alone, nothing configured": {self: BootstrapMember{Store: "b"}, ask: "b", need: 1},
		"alone, expect 1":           {self: BootstrapMember{Store: "b", Expect: 1}, ask: "b", need: 1},
		"alone, but a cluster is seen": {
			self: BootstrapMember{Store: "b"}, alive: []BootstrapMember{{Store: "x", InCluster: true}},
			wait: "an existing cluster",
		},
		"join without expect":   {self: BootstrapMember{Store: "b"}, join: true, alive: []BootstrapMember{three("a")}, wait: "waiting for a cluster to join"},
		"in a cluster already":  {self: BootstrapMember{Store: "b", InCluster: true}, wait: "already belongs to a cluster"},
		"too few":               {self: three("a"), join: true, alive: []BootstrapMember{three("b")}, wait: "2 of the 3 expected members"},
		"itself seen, too few":  {self: three("a"), join: true, alive: []BootstrapMember{three("a"), three("b")}, wait: "2 of the 3"},
		"seen twice, too few":   {self: three("a"), join: true, alive: []BootstrapMember{three("b"), three("b")}, wait: "2 of the 3"},
		"the smallest of three": {self: three("a"), join: true, alive: []BootstrapMember{three("c"), three("b")}, ask: "a b c", need: 3},
		"the smallest of five":  {self: three("a"), alive: []BootstrapMember{three("c"), three("b"), three("e"), three("d")}, ask: "a b c d e", need: 3},
		"not the smallest":      {self: three("b"), join: true, alive: []BootstrapMember{three("c"), three("a")}, wait: "member a will bootstrap"},
		"somebody has a cluster": {
			self: three("a"), join: true, alive: []BootstrapMember{three("b"), {Store: "c", Expect: 3, InCluster: true}},
			wait: "member c already belongs to it",
		},
		"another expectation": {
			self: three("a"), join: true, alive: []BootstrapMember{three("b"), three("c"), {Store: "d", Expect: 5}},
			wait: "member d expects 5 members, but this member expects 3",
		},
		"those without expectation do not count": {
			self: three("b"), join: true, alive: []BootstrapMember{{Store: "a"}, three("c")},
			wait: "2 of the 3",
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := PlanBootstrap(c.self, c.join, c.alive)
			if c.wait != "" {
				var w WaitingError
				if !errors.As(err, &w) || !strings.Contains(err.Error(), c.wait) {
					t.Fatalf("got %v, want a WaitingError that contains: %s", err, c.wait)
				}
				return
			}
			if err != nil || strings.Join(got.Electors, " ") != c.ask || got.VotesNeeded != c.need {
				t.Errorf("PlanBootstrap returned the wrong ballot: %+v, %v", got, err)
			}
		})
	}
}

func TestBootstrapVote(t *testing.T) {
	for name, c := range map[string]struct {
		p    Promise
		self BootstrapMember
		r    VoteRequest
		held string
	}{
		"the first":    {Promise{}, three("c"), VoteRequest{"b", 3, nil}, ""},
		"again":        {Promise{"b"}, three("c"), VoteRequest{"b", 3, nil}, ""},
		"to another":   {Promise{"a"}, three("c"), VoteRequest{"b", 3, nil}, "has already voted for a to bootstrap"},
		"to a smaller": {Promise{"b"}, three("c"), VoteRequest{"a", 3, nil}, "has already voted for b to bootstrap"},
		"to a smaller, that the earlier promised to": {Promise{"b"}, three("c"), VoteRequest{"a", 3, []string{"b"}}, ""},
		"to a larger, that the earlier promised to":  {Promise{"a"}, three("c"), VoteRequest{"b", 3, []string{"a"}}, "has already voted for a to bootstrap"},
		"a candidate to a smaller":                   {Promise{"c"}, three("c"), VoteRequest{"a", 3, nil}, ""},
		"a candidate to a larger":                    {Promise{"c"}, three("c"), VoteRequest{"d", 3, nil}, "has already voted for c to bootstrap"},
		"in a cluster":                               {Promise{}, BootstrapMember{Store: "c", Expect: 3, InCluster: true}, VoteRequest{"b", 3, nil}, "already belongs to a cluster"},
		"in a cluster, promised":                     {Promise{"b"}, BootstrapMember{Store: "c", Expect: 3, InCluster: true}, VoteRequest{"b", 3, nil}, "already belongs to a cluster"},
		"another expectation":                        {Promise{}, three("c"), VoteRequest{"b", 5, nil}, "expects 3 members, but the candidate expects 5"},
		"told nothing":                               {Promise{}, BootstrapMember{Store: "c"}, VoteRequest{"b", 3, nil}, "use the same --expect"},
		"both told nothing":                          {Promise{}, BootstrapMember{Store: "c"}, VoteRequest{"b", 0, nil}, "cannot take part"},
		"itself, alone":                              {Promise{}, BootstrapMember{Store: "c"}, VoteRequest{"c", 1, nil}, ""},
		"nobody":                                     {Promise{}, three("c"), VoteRequest{"", 3, nil}, "has no ID"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := c.p.Vote(c.self, c.r)
			if c.held != "" {
				var h *VoteDeniedError
				if !errors.As(err, &h) || !strings.Contains(err.Error(), c.held) || got != c.p {
					t.Fatalf("Vote = %v, %v; want no change and a denial that contains: %s", got, err, c.held)
				}
				return
			}
			if err != nil || got.To != c.r.Candidate {
				t.Errorf("Vote = %v, %v; want a vote for the candidate", got, err)
			}
		})
	}
}

func TestHasWon(t *testing.T) {
	for name, c := range map[string]struct {
		p    Promise
		self BootstrapMember
		have string
		want bool
	}{
		"enough":                    {Promise{"a"}, three("a"), "b c", true},
		"its own is not told twice": {Promise{"a"}, three("a"), "a b", false},
		"one twice":                 {Promise{"a"}, three("a"), "b b", false},
		"its own is another's":      {Promise{"0"}, three("a"), "b c d", false},
		"its own is not given":      {Promise{}, three("a"), "b c d", false},
		"alone":                     {Promise{"a"}, BootstrapMember{Store: "a"}, "", true},
		"in a cluster":              {Promise{"a"}, BootstrapMember{Store: "a", Expect: 3, InCluster: true}, "b c", false},
	} {
		if got := c.p.HasWon(c.self, strings.Fields(c.have)); got != c.want {
			t.Errorf("%s: HasWon = %v, want the opposite", name, got)
		}
	}
}

// newborn is a member that does not belong to a cluster yet.
type newborn struct {
	BootstrapMember
	promise Promise         // its own vote, on disk
	have    map[string]bool // the votes that it has received, in memory
}

// TestExactlyOneMemberBootstraps runs the bootstrap vote with members that discover each other in any order, lose messages and
// restart. Two members never both bootstrap, and one does once all members see each other.
func TestExactlyOneMemberBootstraps(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		n := rapid.IntRange(2, 7).Draw(rt, "members")
		expect := rapid.IntRange(n/2+1, n).Draw(rt, "expect")
		members := make([]*newborn, n)
		for i := range members {
			members[i] = &newborn{BootstrapMember: BootstrapMember{Store: fmt.Sprint("m", i), Expect: expect}, have: map[string]bool{}}
		}
		begun := 0
		ask := func(m *newborn, sees, reaches []*newborn) {
			var alive []BootstrapMember
			for _, p := range sees {
				alive = append(alive, p.BootstrapMember)
			}
			b, err := PlanBootstrap(m.BootstrapMember, true, alive)
			if err != nil {
				return
			}
			for _, p := range append([]*newborn{m}, reaches...) {
				if !slices.Contains(b.Electors, p.Store) {
					continue
				}
				r := VoteRequest{Candidate: m.Store, Expect: expect, Votes: slices.Sorted(maps.Keys(m.have))}
				if given, err := p.promise.Vote(p.BootstrapMember, r); err == nil {
					p.promise, m.have[p.Store] = given, true
				}
			}
			if m.promise.HasWon(m.BootstrapMember, slices.Sorted(maps.Keys(m.have))) {
				m.InCluster = true
				begun++
			}
		}
		some := rapid.SliceOfDistinct(rapid.SampledFrom(members), func(m *newborn) string { return m.Store })
		for range rapid.IntRange(0, 60).Draw(rt, "steps") {
			m := rapid.SampledFrom(members).Draw(rt, "member")
			if rapid.IntRange(0, 9).Draw(rt, "restart") == 0 {
				m.have = map[string]bool{}
				continue
			}
			ask(m, some.Draw(rt, "sees"), some.Draw(rt, "reaches"))
			if begun > 1 {
				rt.Fatal("two members bootstrapped a cluster")
			}
		}
		for range 2 { // in round one the candidates withdraw; in round two the winner collects their votes
			for _, m := range members {
				ask(m, members, members)
			}
		}
		if begun != 1 {
			rt.Fatalf("%d clusters were bootstrapped, want 1", begun)
		}
	})
}

func TestCheckSeeds(t *testing.T) {
	for name, c := range map[string]struct {
		electors, unanswered int
		waited               time.Duration
		wait                 bool
	}{
		"all have responded":           {9, 0, 0, false},
		"one may be slow":              {3, 1, seedTimeout - 1, true},
		"two have not been started":    {3, 2, seedTimeout, false},
		"three may be a whole cluster": {3, 3, time.Hour, true},
		"six may be new members":       {6, 1, seedTimeout, true},
		"one of seven does not start":  {6, 1, scaleOutSeedTimeout, false},
	} {
		ballot := Ballot{Electors: make([]string, c.electors), VotesNeeded: 3}
		if err := ballot.CheckSeeds(make([]string, c.unanswered), c.waited); (err != nil) != c.wait {
			t.Errorf("%s: CheckSeeds returned the wrong result: %v", name, err)
		}
	}
}
