package lease

import (
	"errors"
	"testing"
	"time"
)

// leaderGranter returns the Granter of member a, which was elected in term 5 at 10 s and is ready. Configuration 7 has the
// voters a, b and c, and the non-voter d.
func leaderGranter() *Granter {
	g := NewGranter(timing(), "a")
	g.SetConfiguration(Configuration{Index: 7, Committed: true, Voters: []string{"a", "b", "c"}, Nonvoters: []string{"d"}})
	g.BecomeLeader(5, 10*time.Second)
	g.MarkReady(5)
	return g
}

// confirmedGranter returns the Granter of leaderGranter, after a and b have confirmed its term at 10 s.
func confirmedGranter() *Granter {
	g := leaderGranter()
	for _, v := range []string{"a", "b"} {
		g.RecordTermResponse(v, 10*time.Second, 10*time.Second+ms, TermResponse{Term: 5, ConfigIndex: 7})
	}
	return g
}

func TestGrantPreconditions(t *testing.T) {
	const at = 10*time.Second + 5*ms
	for name, c := range map[string]struct {
		g      func() *Granter
		asker  string
		at     time.Duration
		refuse error
	}{
		"all is well":            {confirmedGranter, "b", at, nil},
		"itself":                 {confirmedGranter, "a", at, ErrRequesterIsLeader},
		"a non-voter":            {confirmedGranter, "d", at, nil},
		"a stranger":             {confirmedGranter, "x", at, ErrNotMember},
		"nobody has confirmed":   {leaderGranter, "b", at, ErrUnverified},
		"just fresh enough":      {confirmedGranter, "b", 10*time.Second + timing().MaxConfirmationAge() - 1, nil},
		"confirmed too long ago": {confirmedGranter, "b", 10*time.Second + timing().MaxConfirmationAge(), ErrUnverified},
		"a minority has confirmed": {func() *Granter {
			g := leaderGranter()
			g.RecordTermResponse("a", 10*time.Second, at, TermResponse{Term: 5, ConfigIndex: 7})
			g.RecordTermResponse("b", 10*time.Second, at, TermResponse{Term: 6, ConfigIndex: 7})
			g.RecordTermResponse("c", 10*time.Second, at, TermResponse{Term: 4, ConfigIndex: 7})
			g.RecordTermResponse("d", 10*time.Second, at, TermResponse{Term: 5, ConfigIndex: 7})
			return g
		}, "b", at, ErrUnverified},
		"a majority of the voters before, not of those now": {func() *Granter {
			g := confirmedGranter()
			g.SetConfiguration(Configuration{Index: 8, Committed: true, Voters: []string{"a", "b", "c", "d"}})
			return g
		}, "b", at, ErrUnverified},
		"never in office": {func() *Granter { return NewGranter(timing(), "a") }, "b", at, ErrNotLeader},
		"office lost":     {func() *Granter { g := confirmedGranter(); g.StepDown(); return g }, "b", at, ErrNotLeader},
		"another office": {func() *Granter {
			g := confirmedGranter()
			g.BecomeLeader(6, at)
			g.MarkReady(5)
			return g
		}, "b", at, ErrNotReady},
		"a change under way": {func() *Granter {
			g := confirmedGranter()
			g.SetConfiguration(Configuration{Index: 7, Voters: []string{"a", "b", "c", "d"}})
			return g
		}, "b", at, ErrConfigChanging},
		"being removed": {func() *Granter { g := confirmedGranter(); g.Evict("d"); return g }, "d", at, ErrEvicted},
		"kept":          {func() *Granter { g := confirmedGranter(); g.Evict("d"); g.CancelEviction("d"); return g }, "d", at, nil},
	} {
		t.Run(name, func(t *testing.T) {
			g := c.g()
			got, err := g.Grant(c.asker, "1", c.at, 40)
			if !errors.Is(err, c.refuse) {
				t.Fatalf("got %v, want %v", err, c.refuse)
			}
			if err == nil && got != (Grant{Term: 5, MinIndex: 40}) {
				t.Errorf("Grant = %+v, want term 5 and MinIndex 40", got)
			}
		})
	}
}

func TestGrantMinIndexCoversPendingWrites(t *testing.T) {
	g := confirmedGranter()
	if _, ok := g.Holders(10*time.Second, 5, 50); !ok {
		t.Fatal("Holders returned false on the leader")
	}
	got, err := g.Grant("b", "1", 10*time.Second, 40)
	if err != nil || got.MinIndex != 50 {
		t.Fatalf("Grant = %+v, %v; want MinIndex 50", got, err)
	}
}

func TestNewLeaderWaitsForPossibleLeaseHolders(t *testing.T) {
	const at = 10*time.Second + 5*ms
	wait := timing().Wait()
	quiet := func(d time.Duration) TermResponse { return TermResponse{Term: 5, ConfigIndex: 7, QuietFor: d} }
	for name, c := range map[string]struct {
		do   func(g *Granter)
		want time.Duration
	}{
		"nobody has answered":  {func(*Granter) {}, 10*time.Second + wait},
		"a minority was quiet": {func(g *Granter) { g.RecordTermResponse("b", at, at, quiet(time.Hour)) }, 10*time.Second + wait},
		"a majority was quiet": {func(g *Granter) {
			g.RecordTermResponse("b", at, at, quiet(time.Second))
			g.RecordTermResponse("c", at, at, quiet(time.Hour))
		}, at - subtractDrift(time.Second) + wait},
		"the quickest of two answers": {func(g *Granter) {
			g.RecordTermResponse("c", at, at, quiet(time.Hour))
			g.RecordTermResponse("b", at, at, quiet(time.Second))
			g.RecordTermResponse("b", at, at+70*ms, quiet(time.Second))
		}, at - subtractDrift(time.Second) + wait},
		"not of this configuration": {func(g *Granter) {
			g.RecordTermResponse("b", at, at, quiet(time.Hour))
			g.RecordTermResponse("c", at, at, TermResponse{Term: 5, ConfigIndex: 6, QuietFor: time.Hour})
		}, 10*time.Second + wait},
		"answers of two configurations": {func(g *Granter) {
			g.RecordTermResponse("b", at, at, quiet(time.Hour))
			g.SetConfiguration(Configuration{Index: 9, Committed: true, Voters: []string{"a", "b", "c"}, Nonvoters: []string{"d"}})
			g.RecordTermResponse("c", at, at, TermResponse{Term: 5, ConfigIndex: 9, QuietFor: time.Hour})
		}, 10*time.Second + wait},
		"a change under way": {func(g *Granter) {
			g.SetConfiguration(Configuration{Index: 7, Voters: []string{"a", "b", "c"}, Nonvoters: []string{"d"}})
			g.RecordTermResponse("b", at, at, quiet(time.Hour))
			g.RecordTermResponse("c", at, at, quiet(time.Hour))
		}, 10*time.Second + wait},
		"a majority was quiet just now": {func(g *Granter) {
			g.RecordTermResponse("b", at, at, quiet(0))
			g.RecordTermResponse("c", at, at, quiet(0))
		}, 10*time.Second + wait},
	} {
		t.Run(name, func(t *testing.T) {
			g := leaderGranter()
			c.do(g)
			got, ok := g.Holders(at, 5, 1)
			if !ok || len(got) != 3 {
				t.Fatalf("Holders = %v, %v; want 3 holders", got, ok)
			}
			for i, m := range []string{"b", "c", "d"} {
				if got[i] != (PossibleHolder{m, c.want}) {
					t.Errorf("holder %v, want %s until %v", got[i], m, c.want)
				}
			}
			if got, _ := g.Holders(c.want, 5, 1); len(got) != 0 {
				t.Errorf("Holders after all leases have expired = %v, want none", got)
			}
		})
	}
}

// A write waits only for the short own lease of a former leader, if a quorum of voters identifies that leader.
func TestWriteWaitsForFormerLeadersLease(t *testing.T) {
	const at = 10*time.Second + 5*ms
	wait, own := at+timing().Wait(), at-subtractDrift(50*ms)+addDrift(timing().LeaderLease)
	said := func(before uint64, led string) TermResponse {
		return TermResponse{Term: 5, ConfigIndex: 7, QuietFor: 50 * ms, PrevTerm: before, PrevLeader: led}
	}
	for name, c := range map[string]struct {
		b, c TermResponse
		want map[string]time.Duration
	}{
		"all name one":            {said(4, "c"), said(4, "c"), map[string]time.Duration{"c": own}},
		"the last one counts":     {said(4, "d"), said(3, "c"), map[string]time.Duration{"d": own}},
		"one does not know":       {said(4, "c"), said(4, ""), nil},
		"another configuration":   {said(4, "c"), TermResponse{Term: 5, ConfigIndex: 6, QuietFor: 50 * ms, PrevTerm: 4, PrevLeader: "c"}, nil},
		"an answer for this term": {said(4, "c"), TermResponse{Term: 4, ConfigIndex: 7, QuietFor: 50 * ms, PrevTerm: 3, PrevLeader: "c"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			g := leaderGranter()
			g.RecordTermResponse("b", at, at, c.b)
			g.RecordTermResponse("c", at, at, c.c)
			held, _ := g.Holders(at, 5, 1)
			if len(held) != 3 {
				t.Fatalf("Holders = %v, want 3 holders", held)
			}
			for _, h := range held {
				want, led := c.want[h.Member]
				if led && h.Until != want || !led && (h.Until <= own || h.Until > wait) {
					t.Errorf("%s may hold a lease until %v, want %v", h.Member, h.Until, want)
				}
				if early := (PossibleHolder{h.Member, at}); g.CurrentExpiry(early) != at || g.CurrentExpiry(PossibleHolder{h.Member, time.Hour}) != h.Until {
					t.Errorf("CurrentExpiry for %s = %v and %v, want the earlier of the given and the known expiry", h.Member, g.CurrentExpiry(early), g.CurrentExpiry(PossibleHolder{h.Member, time.Hour}))
				}
				if led && g.Evict(h.Member) != want {
					t.Errorf("%s may be removed at %v, want %v", h.Member, g.Evict(h.Member), want)
				}
			}
		})
	}
}

// A leader's own lease starts at the time when a quorum confirmed its term.
func TestLeaderLeaseStartsAtQuorumConfirmation(t *testing.T) {
	if since, g, err := confirmedGranter().GrantSelf(40); err != nil || since != 10*time.Second || g != (Grant{Term: 5, MinIndex: 40}) {
		t.Errorf("GrantSelf = %v, %+v, %v; want a lease from 10s with term 5 and MinIndex 40", since, g, err)
	}
	changing, outside := confirmedGranter(), confirmedGranter()
	changing.SetConfiguration(Configuration{Index: 7, Voters: []string{"a", "b", "c", "d"}})
	outside.SetConfiguration(Configuration{Index: 8, Committed: true, Voters: []string{"b", "c"}})
	elected := NewGranter(timing(), "a")
	elected.BecomeLeader(5, 0)
	for want, g := range map[error]*Granter{
		ErrNotLeader: NewGranter(timing(), "a"), ErrNotReady: elected, ErrUnverified: leaderGranter(), ErrConfigChanging: changing, ErrNotMember: outside,
	} {
		if _, _, err := g.GrantSelf(40); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

// settled returns a leader and a time at which all leases of earlier leaders have expired.
func settled(t *testing.T) (*Granter, time.Duration) {
	t.Helper()
	g := confirmedGranter()
	at := 10*time.Second + timing().Wait()
	for _, v := range []string{"a", "b"} {
		g.RecordTermResponse(v, at, at, TermResponse{Term: 5, ConfigIndex: 7})
	}
	if h, ok := g.Holders(at, 5, 1); !ok || len(h) != 0 {
		t.Fatalf("Holders = %v, %v; want none", h, ok)
	}
	return g, at
}

func grant(t *testing.T, g *Granter, member string, at time.Duration) {
	t.Helper()
	if _, err := g.Grant(member, "1", at, 40); err != nil {
		t.Fatal(err)
	}
}

func TestHoldersListsGrantedLeases(t *testing.T) {
	g, at := settled(t)
	grant(t, g, "b", at)
	grant(t, g, "b", at+100*ms)
	want := PossibleHolder{"b", at + 100*ms + timing().LeaseWithDrift()}
	if got, ok := g.Holders(at+200*ms, 5, 1); !ok || len(got) != 1 || got[0] != want {
		t.Errorf("holders %v, %v, want %v", got, ok, want)
	}
	if got, ok := g.Holders(at+200*ms, 6, 1); ok {
		t.Errorf("Holders for an entry of a later term = %v, want false", got)
	}
	g.StepDown()
	if got, ok := g.Holders(at+200*ms, 5, 1); ok {
		t.Errorf("Holders after StepDown = %v, want false", got)
	}
}

func TestEvict(t *testing.T) {
	g := confirmedGranter()
	if got, want := g.Evict("d"), 10*time.Second+timing().Wait(); got != want {
		t.Errorf("with a possible lease from an earlier leader, Evict = %v, want %v", got, want)
	}
	g, at := settled(t)
	grant(t, g, "d", at)
	if got, want := g.Evict("d"), at+timing().LeaseWithDrift(); got != want {
		t.Errorf("with a lease from this leader, Evict = %v, want %v", got, want)
	}
}

// No write waits for a member that has released its leases, until that member gets a new lease.
func TestReleasedLeasesDelayNoWrite(t *testing.T) {
	const at = 10 * time.Second
	parted := func(g *Granter, run string, term uint64) bool { return g.Release("b", run, at, term) }
	holders := func(g *Granter) (names string) {
		held, _ := g.Holders(at, g.term, 1)
		for _, p := range held {
			names += p.Member
		}
		return names
	}
	g := confirmedGranter()
	grant(t, g, "b", at)
	if parted(g, "1", 4) || parted(g, "1", 6) || holders(g) != "bcd" {
		t.Errorf("a release for another term took effect: holders are %s, want bcd", holders(g))
	}
	if !parted(g, "1", 5) || holders(g) != "cd" {
		t.Errorf("a release for the current term had no effect: holders are %s, want cd", holders(g))
	}
	if _, err := g.Grant("b", "1", at, 40); !errors.Is(err, ErrReleased) || holders(g) != "cd" {
		t.Errorf("Grant after the release = %v with holders %s, want ErrReleased and cd", err, holders(g))
	}
	if _, err := g.Grant("b", "2", at, 40); err != nil {
		t.Fatal(err)
	}
	if !parted(g, "1", 5) || holders(g) != "bcd" {
		t.Errorf("a late release from the previous process ended the new process's lease: holders are %s, want bcd", holders(g))
	}
	if !parted(g, "2", 5) || holders(g) != "cd" {
		t.Errorf("a release from the new process had no effect: holders are %s, want cd", holders(g))
	}
	if until := g.Evict("b"); until != at {
		t.Errorf("Evict after the release = %v, want %v", until, at)
	}
	g.StepDown()
	if parted(g, "2", 5) {
		t.Error("Release succeeded on a member that is not the leader")
	}
	g.BecomeLeader(7, at)
	if holders(g) != "bcd" {
		t.Errorf("in the next term, holders are %s, want bcd", holders(g))
	}
}

func TestRemovedMemberRemainsLeaseHolder(t *testing.T) {
	three := Configuration{Index: 8, Committed: true, Voters: []string{"a", "b", "c"}}
	g, at := settled(t)
	grant(t, g, "d", at)
	g.SetConfiguration(three)
	if got, _ := g.Holders(at, 5, 1); len(got) != 1 || got[0].Member != "d" {
		t.Errorf("holders %v, want d", got)
	}
	g = confirmedGranter()
	g.SetConfiguration(three)
	if got, _ := g.Holders(10*time.Second, 5, 1); len(got) != 3 {
		t.Errorf("holders %v, want b, c, d", got)
	}
}

func TestFreeze(t *testing.T) {
	// expire grants m a lease at the given time, and records that a write waited for it to expire.
	expire := func(t *testing.T, g *Granter, m string, at time.Duration) time.Duration {
		t.Helper()
		for _, v := range []string{"a", "b"} {
			g.RecordTermResponse(v, at, at, TermResponse{Term: 5, ConfigIndex: 7})
		}
		grant(t, g, m, at)
		p := PossibleHolder{m, at + timing().LeaseWithDrift()}
		g.RecordExpiry(p, p.Until)
		g.RecordExpiry(p, p.Until) // a second logout that waited for the same lease
		return p.Until
	}
	try := func(g *Granter, m string, at time.Duration) error {
		for _, v := range []string{"a", "b"} {
			g.RecordTermResponse(v, at, at, TermResponse{Term: 5, ConfigIndex: 7})
		}
		_, err := g.Grant(m, "1", at, 40)
		return err
	}
	t.Run("twice", func(t *testing.T) {
		g, at := settled(t)
		at = expire(t, g, "d", at)
		at = expire(t, g, "d", at)
		if err := try(g, "d", at+29*time.Second); !errors.Is(err, ErrFrozen) {
			t.Errorf("Grant during the freeze = %v, want ErrFrozen", err)
		}
		if err := try(g, "d", at+30*time.Second); err != nil {
			t.Errorf("after the freeze: %v", err)
		}
	})
	t.Run("twice, far apart", func(t *testing.T) {
		g, at := settled(t)
		at = expire(t, g, "d", at)
		at = expire(t, g, "d", at+time.Minute)
		if err := try(g, "d", at); err != nil {
			t.Error(err)
		}
	})
	t.Run("a voter", func(t *testing.T) {
		g, at := settled(t)
		at = expire(t, g, "b", at)
		at = expire(t, g, "b", at)
		if err := try(g, "b", at); err != nil {
			t.Error(err)
		}
	})
}
