package register

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sojourn/cluster/placement"
)

func TestEpochs(t *testing.T) {
	a, b := placement.MemberID("a"), placement.MemberID("b")
	for name, c := range map[string]struct{ got, want Epoch }{
		"the first take-over leaves counter one to the first member": {Epoch{}.Next(a), Epoch{2, a}},
		"after what was promised":                                    {Epoch{4, b}.Next(a), Epoch{5, a}},
		"after all that was seen":                                    {Epoch{4, b}.Next(a, Epoch{9, b}, Epoch{7, b}), Epoch{10, a}},
		"not before what was promised":                               {Epoch{4, b}.Next(a, Epoch{1, b}), Epoch{5, a}},
	} {
		if c.got != c.want {
			t.Errorf("%s: %v, want %v", name, c.got, c.want)
		}
	}
	rising := []Epoch{{}, InitialEpoch(a), InitialEpoch(b), {2, a}, {2, b}, {3, a}}
	for i, e := range rising {
		for j, o := range rising {
			if got := e.Compare(o); (got < 0) != (i < j) || (got > 0) != (i > j) {
				t.Errorf("%v and %v: %d", e, o, got)
			}
		}
	}
}

func TestSets(t *testing.T) {
	for name, c := range map[string]struct {
		a, b ReplicaSet
		same bool
	}{
		"another order":   {ReplicaSet{"a", "b"}, ReplicaSet{"b", "a"}, true},
		"one more":        {ReplicaSet{"a"}, ReplicaSet{"a", "b"}, false},
		"another":         {ReplicaSet{"a", "b"}, ReplicaSet{"a", "c"}, false},
		"none and absent": {nil, ReplicaSet{}, true},
	} {
		if c.a.SameMembers(c.b) != c.same || c.b.SameMembers(c.a) != c.same {
			t.Errorf("%s: SameMembers does not return %v in both directions", name, c.same)
		}
	}
}

func TestPromiseAndAccept(t *testing.T) {
	old, stored, newest := Epoch{2, "a"}, Epoch{3, "a"}, Epoch{3, "b"}
	record := func(e Epoch, seq uint64) *Record { return &Record{Epoch: e, Seq: seq, Body: []byte("x")} }
	has := record(stored, 5)
	s := Acceptor{Promised: stored, Record: has}

	for name, c := range map[string]struct {
		ask Epoch
		ok  bool
	}{"older": {old, false}, "the same": {stored, true}, "newer": {newest, true}} {
		got, p := s.Promise(c.ask)
		switch {
		case p.OK != c.ok:
			t.Errorf("promise, %s: %v", name, p)
		case c.ok && (p.Record != has || p.Epoch != c.ask || got.Promised != c.ask):
			t.Errorf("promise, %s: %v, then %v", name, p, got)
		case !c.ok && (p.Record != nil || p.Epoch != stored || got != s):
			t.Errorf("promise, %s: %v, then %v", name, p, got)
		}
	}

	full := record(newest, 9)
	for name, c := range map[string]struct {
		slot Acceptor
		take *Record
		ok   bool
		then *Record // nil: what was taken
	}{
		"into an empty slot":              {Acceptor{}, full, true, nil},
		"of an older epoch":               {s, record(old, 9), false, has},
		"the next":                        {s, record(stored, 6), true, nil},
		"one before it":                   {s, record(stored, 4), true, has},
		"the same again":                  {s, record(stored, 5), true, has},
		"of a newer epoch, lower number":  {s, record(newest, 1), true, nil},
		"older than a mere promise":       {Acceptor{newest, has}, record(stored, 6), false, has},
		"a newer stub":                    {s, record(stored, 6).WithoutBody(), true, nil},
		"the stub of what is here":        {s, has.WithoutBody(), true, has},
		"the body of the stub that it is": {Acceptor{newest, full.WithoutBody()}, full, true, nil},
	} {
		got, a := c.slot.Accept(c.take)
		then := c.then
		if then == nil {
			then = c.take
		}
		want := Acceptor{max2(c.slot.Promised, c.take.Epoch), then}
		if a.OK != c.ok || a.Epoch != want.Promised || got != want {
			t.Errorf("accept, %s: %v, then %v, want %v", name, a, got, want)
		}
	}
}

func max2(a, b Epoch) Epoch {
	if a.Compare(b) < 0 {
		return b
	}
	return a
}

// TestOneWriter: a member can propose only the successor of its current record, so of two goroutines that build
// the next record concurrently, only one can write it.
func TestOneWriter(t *testing.T) {
	s, e, ok := Acceptor{}.PromiseInitialEpoch("a")
	if !ok || e != InitialEpoch("a") {
		t.Fatalf("begin: %v, %v", e, ok)
	}
	if _, _, ok := s.PromiseInitialEpoch("a"); ok {
		t.Error("the initial epoch was promised twice")
	}
	first, twin := FirstRecord(e, ReplicaSet{"a"}, ReplicaSet{"a", "b"}), FirstRecord(e, ReplicaSet{"a"}, ReplicaSet{"a"})
	first.Body, twin.Body = []byte("first"), []byte("twin")
	if s.IsLeader("a") {
		t.Error("the member is the leader before it has written a record")
	}
	s, a := s.Propose(first)
	if !a.OK || !s.IsLeader("a") || s.IsLeader("b") {
		t.Fatalf("the first record: %v, %v", a, s)
	}
	if got, a := s.Propose(twin); a.OK || got != s {
		t.Error("two different first records were accepted")
	}
	two, other := first.Next(e), first.Next(e)
	s, a = s.Propose(two)
	if _, b := s.Propose(other); !a.OK || b.OK {
		t.Errorf("two proposals for the next record got %v and %v, want only the first accepted", a, b)
	}
	// After a takeover, the adopted record may have any sequence number.
	s, e = s.PromiseNextEpoch("a", Epoch{7, "b"})
	if e != (Epoch{8, "a"}) || s.IsLeader("a") {
		t.Fatalf("PromiseNextEpoch: got %v, %v; want epoch 8 and no leadership yet", e, s)
	}
	if _, a := s.Propose(two.Next(two.Epoch)); a.OK {
		t.Error("a record with the previous epoch was accepted")
	}
	found := &Record{Epoch: Epoch{7, "b"}, Seq: 40, Body: []byte("found")}
	s, a = s.Propose(found.Next(e))
	if !a.OK || !s.IsLeader("a") || s.Record.Seq != 41 {
		t.Errorf("proposing after the adopted record: got %v, %v; want leadership at sequence number 41", a, s)
	}
}

func TestReplicaSetChanges(t *testing.T) {
	e := Epoch{3, "a"}
	r := &Record{Epoch: e, Seq: 4, Replicas: ReplicaSet{"a", "b"}, Expires: 9, Body: []byte("x")}
	amid := &Record{Epoch: e, Seq: 5, Replicas: ReplicaSet{"a", "c"}, PrevReplicas: ReplicaSet{"a", "b"}, Expires: 9, Body: []byte("x")}
	for name, c := range map[string]struct {
		got            *Record
		replicas, prev ReplicaSet
		seq            uint64
	}{
		"changed":                     {BeginChange(r, ReplicaSet{"a", "c"}), ReplicaSet{"a", "c"}, ReplicaSet{"a", "b"}, 5},
		"changed to the same":         {BeginChange(r, ReplicaSet{"b", "a"}), ReplicaSet{"b", "a"}, nil, 5},
		"changed to nothing":          {BeginChange(r, nil), ReplicaSet{"a", "b"}, nil, 5},
		"changed amid a change":       {BeginChange(amid, ReplicaSet{"a", "d"}), ReplicaSet{"a", "c"}, ReplicaSet{"a", "b"}, 6},
		"settled":                     {SettleChange(amid), ReplicaSet{"a", "c"}, nil, 6},
		"begun elsewhere":             {FirstRecord(e, ReplicaSet{"a"}, ReplicaSet{"b"}), ReplicaSet{"b"}, ReplicaSet{"a"}, 1},
		"begun where it may":          {FirstRecord(e, ReplicaSet{"a", "b"}, ReplicaSet{"b", "a"}), ReplicaSet{"b", "a"}, nil, 1},
		"begun with no better set":    {FirstRecord(e, ReplicaSet{"a", "b"}, nil), ReplicaSet{"a", "b"}, nil, 1},
		"begun with an id of its own": {FirstRecord(e, nil, ReplicaSet{"a", "b"}), ReplicaSet{"a", "b"}, nil, 1},
	} {
		g := c.got
		if fmt.Sprint(g.Replicas, g.PrevReplicas) != fmt.Sprint(c.replicas, c.prev) || (len(g.PrevReplicas) == 0) != (g.PrevReplicas == nil) || g.Seq != c.seq || g.Epoch != e {
			t.Errorf("%s: %v", name, g)
		}
	}
	if fmt.Sprint(amid.Members(), r.Members()) != "[a c b] [a b]" {
		t.Errorf("members %v and %v", amid.Members(), r.Members())
	}
	if r.Seq != 4 || r.PrevReplicas != nil || r.IsStub() {
		t.Errorf("the original record was modified: %v", r)
	}
}

// TestNoBodyIsPrinted: formatting or logging a record never reveals its body, which contains the user's answers.
func TestNoBodyIsPrinted(t *testing.T) {
	r := &Record{Epoch: Epoch{3, "a"}, Replicas: ReplicaSet{"a"}, Body: []byte("hunter2")}
	var log strings.Builder
	for _, h := range []slog.Handler{slog.NewTextHandler(&log, nil), slog.NewJSONHandler(&log, nil)} {
		slog.New(h).Info("x", "pointer", r, "value", *r, "slot", Acceptor{Record: r}, "promised", PromiseResponse{Record: r})
	}
	all := log.String() + fmt.Sprintf("%v %+v %#v %s %v %+v %#v", r, r, r, r, *r, *r, *r) + fmt.Sprintf("%+v", Outcome{Record: r})
	for _, secret := range []string{"hunter2", "104 117 110", "0x68, 0x75", "68756e746572", "aHVudGVyMg"} {
		if strings.Contains(all, secret) {
			t.Errorf("%s: %s", secret, all)
		}
	}
}

// TestQuorums compares the quorum logic with simple counting, for replica sets of every size.
func TestQuorums(t *testing.T) {
	names := ReplicaSet{"a", "b", "c", "d", "e", "f"}
	rapid.Check(t, func(t *rapid.T) {
		draw := func(what string) ReplicaSet {
			return rapid.SliceOfDistinct(rapid.SampledFrom(names), rapid.ID).Draw(t, what)
		}
		r := &Record{Epoch: Epoch{3, "a"}, Replicas: draw("replicas"), PrevReplicas: draw("prev")}
		yes, no, dead := draw("yes"), draw("no"), draw("dead")
		count := func(set ReplicaSet, have func(placement.MemberID) bool) bool {
			n := 0
			for _, m := range set {
				if have(m) || len(set) == 2 && dead.Has(m) {
					n++
				}
			}
			return slices.ContainsFunc(set, have) && 2*n > len(set) // exited members alone are no quorum
		}
		both := func(have func(placement.MemberID) bool) bool {
			return count(r.Replicas, have) && (len(r.PrevReplicas) == 0 || count(r.PrevReplicas, have))
		}
		if got, want := IsQuorum(r, yes.Has, dead.Has), both(yes.Has); got != want {
			t.Fatalf("quorum %v, want %v", got, want)
		}
		n := NewAcceptRound(r, dead.Has)
		for _, m := range yes {
			n.AddResponse(m, AcceptResponse{OK: true, Epoch: r.Epoch})
		}
		for _, m := range no {
			n.AddFailure(m)
		}
		if got, want := n.Committed(), both(yes.Has); got != want {
			t.Fatalf("committed %v, want %v", got, want)
		}
		possible := func(m placement.MemberID) bool { return yes.Has(m) || !no.Has(m) }
		if got, want := n.CannotCommit(), !both(possible); got != want {
			t.Fatalf("CannotCommit is %v, want %v", got, want)
		}
		if _, fenced := n.Fenced(); fenced {
			t.Fatal("the round is fenced although no member reported a higher epoch")
		}
	})
}

func TestFencedRound(t *testing.T) {
	r := &Record{Epoch: Epoch{3, "a"}, Replicas: ReplicaSet{"a", "b", "c"}}
	n := NewAcceptRound(r, nil)
	n.AddResponse("a", AcceptResponse{OK: true, Epoch: r.Epoch})
	n.AddResponse("b", AcceptResponse{Epoch: Epoch{5, "x"}})
	if e, fenced := n.Fenced(); !fenced || e != (Epoch{5, "x"}) || n.Committed() || n.CannotCommit() {
		t.Errorf("after one rejection: epoch %v, fenced %v, Committed %v, CannotCommit %v; want fenced by epoch 5 and undecided", e, fenced, n.Committed(), n.CannotCommit())
	}
	n.AddResponse("c", AcceptResponse{Epoch: Epoch{4, "x"}})
	if e, _ := n.Fenced(); e != (Epoch{5, "x"}) || !n.CannotCommit() {
		t.Errorf("after two rejections: epoch %v, CannotCommit %v; want epoch 5 and true", e, n.CannotCommit())
	}
}
