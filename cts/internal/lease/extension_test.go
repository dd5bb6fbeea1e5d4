package lease

import (
	"testing"
	"time"
)

func TestTermQueriesDuringLeaseExtension(t *testing.T) {
	g := NewGranter(timing(), "a")
	g.BecomeLeader(5, 0)
	named := g.BeginQuery(0, false)
	if named != (TermQuery{Term: 5, Leader: "a"}) {
		t.Errorf("a nearby leader sends %+v, want a query with its name", named)
	}
	if q := g.BeginQuery(10*ms, true); q != (TermQuery{Term: 5}) {
		t.Errorf("while a named query is running, the leader sends %+v, want no name and no extension", q)
	}
	g.EndQuery(named)
	if q := g.BeginQuery(20*ms, true); q != (TermQuery{Term: 5, Extension: lease}) {
		t.Errorf("a distant leader sends %+v, want a request for an extension", q)
	}
	if q := g.BeginQuery(20*ms+lease-1, false); q != (TermQuery{Term: 5}) {
		t.Errorf("while its extended lease may be valid, the leader sends %+v, want no name", q)
	}
	if q := g.BeginQuery(20*ms+lease, false); q != named {
		t.Errorf("after its extended lease has expired, the leader sends %+v, want a query with its name", q)
	}
}

func TestDelayedQueryDoesNotNameAnExtendedLeader(t *testing.T) {
	for at, want := range map[time.Duration]string{lease: "", 2 * lease: "a"} {
		v := NewVoter(0, 1)
		v.Respond(0, 5, 1, TermQuery{Term: 5, Extension: lease})
		v.Respond(at, 5, 1, TermQuery{Term: 5, Leader: "a"})
		if resp, _ := v.Respond(at, 6, 1, TermQuery{Term: 6, Leader: "b"}); resp.PrevLeader != want {
			t.Errorf("after a named query at %v, the previous leader is %q, want %q", at, resp.PrevLeader, want)
		}
	}
}

// A member that applies the log late must still serve its reads in the end, while newer read
// indexes keep arriving.
func TestReadIndexesDoNotStarve(t *testing.T) {
	h := NewHolder(timing())
	for i := range uint64(100) {
		h.AddIndexGrant(time.Duration(i)*ms, 1, Grant{1, 20 + i}) //nolint:gosec // a small count
		h.SetApplied(i)
	}
	if got := h.ValidUntil(); got < 50*ms || got > 79*ms {
		t.Errorf("reads that started before %v are served, want 50ms to 79ms", got)
	}
}
