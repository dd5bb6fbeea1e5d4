package register

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"sojourn/cluster/placement"
)

// rules are the protocol rules that the simulated members follow. A mutant breaks one of them.
type rules struct {
	campaign func(Acceptor, placement.MemberID) (Acceptor, Epoch)
	accept   func(Acceptor, *Record) (Acceptor, AcceptResponse)
	change   func(*Record, ReplicaSet) *Record
	settle   func(*Record, bool) *Record      // returns nil if the change cannot be settled now
	leave    func(Acceptor, *Record) Acceptor // handles a received stub
	adopt    func(Outcome, []*Record) *Record
	// nothing reports whether a search that ends in this state concludes that the login does not exist.
	nothing   func(TakeoverState) bool
	early     bool // stubs are sent before the settled record is committed
	suspicion bool // a suspected member counts as exited
	late      bool // a newly learned exit also counts for a round that began earlier
}

func sound() rules {
	return rules{
		campaign: func(s Acceptor, self placement.MemberID) (Acceptor, Epoch) { return s.PromiseNextEpoch(self) },
		accept:   Acceptor.Accept,
		change:   BeginChange,
		settle: func(r *Record, committed bool) *Record {
			if !committed || len(r.PrevReplicas) == 0 {
				return nil
			}
			return SettleChange(r)
		},
		leave: func(s Acceptor, stub *Record) Acceptor {
			s, _ = s.Accept(stub)
			return s
		},
		adopt:   func(o Outcome, _ []*Record) *Record { return o.Record },
		nothing: func(s TakeoverState) bool { return s == NotFound },
	}
}

// process is one simulated member: its acceptor state and its current operation.
type process struct {
	id    placement.MemberID
	slot  Acceptor
	ended bool
	// knows lists the members that it knows to have exited, and suspects those that it suspects.
	knows, suspects ReplicaSet

	take  *Takeover
	heard []*Record // the records with bodies that take received, in order of arrival
	// holders are the members that had a record when take began.
	holders  []placement.MemberID
	search   bool
	round    *AcceptRound
	accepted ReplicaSet // the members whose accepts round has counted
}

// message is a request or a response in flight.
type message struct {
	from, to *process
	// The request is a prepare for take, or an accept of record for round. For a stub, round is nil, because no
	// member waits for the response.
	take   *Takeover
	round  *AcceptRound
	record *Record
	// The response, if answer is set.
	answer   bool
	promised PromiseResponse
	accepted AcceptResponse
}

// walk is one simulation of a login among several members. All random choices come from pick, which returns a
// number from 0 to n-1.
type walk struct {
	pick  func(n int) int
	rules rules
	all   []*process
	trace ReplicaSet
	net   []*message
	nonce int
	quiet bool // no more members exit
	err   error

	// written lists the records that any member has accepted.
	written   []*acceptances
	adoptions []adoption
	// committed is the longest committed body, which lists the steps so far.
	committed []byte
	log       []func() string // formatted only after a failure
}

// acceptances maps each member that accepted a record to the members that had exited by then.
type acceptances struct {
	record *Record
	by     map[placement.MemberID]ReplicaSet
	chosen bool
}

// decided is a simple reference implementation of the quorum rule: a majority, or the survivor of a pair.
func (a *acceptances) decided(set ReplicaSet) bool {
	n := 0
	for _, m := range set {
		if _, ok := a.by[m]; ok {
			n++
		}
	}
	return n > len(set)/2 || len(set) == 2 && (a.by[set[0]].Has(set[1]) || a.by[set[1]].Has(set[0]))
}

// adoption is the body from which a new leader continued, and that leader's epoch.
type adoption struct {
	epoch Epoch
	body  []byte
}

func newWalk(pick func(n int) int, r rules) *walk {
	w := &walk{pick: pick, rules: r}
	for range 3 + pick(4) {
		w.join()
	}
	first := pick(len(w.all))
	for i := range 1 + pick(min(4, len(w.all))) {
		w.trace = append(w.trace, w.all[(first+i)%len(w.all)].id)
	}
	return w
}

func (w *walk) join() *process {
	p := &process{id: placement.MemberID(fmt.Sprintf("m%d", len(w.all)))}
	w.all = append(w.all, p)
	return p
}

func (w *walk) note(format string, args ...any) {
	w.log = append(w.log, func() string { return fmt.Sprintf(format, args...) })
}

func (w *walk) fail(format string, args ...any) {
	if w.err == nil {
		var told strings.Builder
		for _, line := range w.log {
			told.WriteString("\n" + line())
		}
		w.err = fmt.Errorf("%s%s", fmt.Sprintf(format, args...), told.String())
	}
}

// step simulates one random event.
func (w *walk) step() {
	p := w.all[w.pick(len(w.all))]
	switch action := w.pick(64); {
	case action < 36 && len(w.net) > 0:
		w.deliver()
	case p.ended:
	case action < 37:
		w.campaign(p)
	case action < 40:
		w.begin(p)
	case action < 54:
		w.lead(p)
	case action < 60:
		w.change(p)
	case action < 61:
		p.take, p.round = nil, nil // its operation times out
	case action < 62:
		w.learn(p)
	case action < 63 && w.pick(2) == 0:
		w.end(p)
	case len(w.all) < 9 && w.pick(3) == 0:
		w.join()
	}
}

func (w *walk) deliver() {
	// Pick one of the oldest messages, so that delivery is reordered but messages do not pile up.
	i := w.pick(min(len(w.net), 6))
	m := w.net[i]
	switch fate := w.pick(12); {
	case fate == 0:
		w.net = slices.Delete(w.net, i, i+1)
		w.lost(m)
		return
	case fate == 1: // duplicated
	case fate == 2 && w.pick(2) == 0: // delayed
		w.net = append(slices.Delete(w.net, i, i+1), m)
		return
	default:
		w.net = slices.Delete(w.net, i, i+1)
	}
	w.receive(m)
}

// lost drops a message, and may report the failure to the caller. The request may still have been processed, and a
// duplicate of its response may still arrive.
func (w *walk) lost(m *message) {
	caller, callee := m.from, m.to
	if m.answer {
		caller, callee = m.to, m.from
	}
	switch {
	case w.pick(2) == 0 || caller.ended:
	case m.take != nil && caller.take == m.take:
		m.take.AddFailure(callee.id)
		w.proceed(caller)
	case m.round != nil:
		m.round.AddFailure(callee.id)
	}
}

func (w *walk) receive(m *message) {
	p := m.to
	switch {
	case p.ended:
		w.lost(m)
	case m.answer && m.take != nil:
		if p.take == m.take {
			w.promised(p, m.from, m.promised)
		}
	case m.answer:
		if p.round == m.round {
			m.round.AddResponse(m.from.id, m.accepted)
			if m.accepted.OK {
				p.accepted = append(p.accepted, m.from.id)
			}
			w.observe(p)
		}
	case m.take != nil:
		var back PromiseResponse
		p.slot, back = p.slot.Promise(m.take.Epoch())
		w.net = append(w.net, &message{from: p, to: m.from, take: m.take, answer: true, promised: back})
	case m.round == nil:
		w.note("%s keeps a stub of %v", p.id, m.record)
		p.slot = w.rules.leave(p.slot, m.record)
	default:
		back := w.accept(p, m.record)
		w.net = append(w.net, &message{from: p, to: m.from, round: m.round, answer: true, accepted: back})
	}
}

func (w *walk) accept(p *process, r *Record) AcceptResponse {
	var back AcceptResponse
	p.slot, back = w.rules.accept(p.slot, r)
	if back.OK {
		w.wrote(p, r)
	}
	return back
}

// wrote records that p has accepted r, and checks the invariants.
func (w *walk) wrote(p *process, r *Record) {
	at := slices.IndexFunc(w.written, func(a *acceptances) bool { return a.record.Compare(r) == 0 })
	if at < 0 {
		at = len(w.written)
		w.written = append(w.written, &acceptances{record: r, by: map[placement.MemberID]ReplicaSet{}})
	}
	a := w.written[at]
	if !bytes.Equal(a.record.Body, r.Body) {
		w.fail("two records of epoch %v, number %d", r.Epoch, r.Seq)
	}
	a.by[p.id] = ReplicaSet{}
	for _, x := range w.all {
		if x.ended {
			a.by[p.id] = append(a.by[p.id], x.id)
		}
	}
	w.judge()
}

// judge checks the safety invariants. The records that a quorum has accepted must form one growing history,
// whether or not their leader knows of the quorum. Every leader with a later epoch must continue from that
// history.
func (w *walk) judge() {
	for _, a := range w.written {
		if a.chosen || !a.decided(a.record.Replicas) || len(a.record.PrevReplicas) > 0 && !a.decided(a.record.PrevReplicas) {
			continue
		}
		a.chosen = true
		w.note("decided: %s in %v", a.record.Body, a.record)
		switch body := a.record.Body; {
		case bytes.HasPrefix(body, w.committed):
			w.committed = body
		case !bytes.HasPrefix(w.committed, body):
			w.fail("decided twice: %q and %q", w.committed, body)
		}
		for _, n := range w.adoptions {
			w.compare(a.record, n)
		}
	}
}

// compare fails if an adoption has rolled back the committed record r.
func (w *walk) compare(r *Record, n adoption) {
	if r.Epoch.Compare(n.epoch) < 0 && !bytes.HasPrefix(n.body, r.Body) {
		w.fail("%v goes on from %q, but %q is decided", n.epoch, n.body, r.Body)
	}
}

func (w *walk) ended(m placement.MemberID) bool {
	p := w.find(m)
	return p.ended
}

func (w *walk) find(m placement.MemberID) *process {
	for _, p := range w.all {
		if p.id == m {
			return p
		}
	}
	panic("no member " + m)
}

// dead returns a function that reports whether p treats a member as exited.
func (w *walk) dead(p *process) func(placement.MemberID) bool {
	return func(m placement.MemberID) bool {
		return p.knows.Has(m) || w.rules.suspicion && p.suspects.Has(m)
	}
}

// calm ends the simulation without faults: all messages in flight arrive, and all running members can communicate.
// If a quorum survives, any member must be able to continue the login.
func (w *walk) calm() {
	for n := 0; len(w.net) > 0 && n < 10_000; n++ {
		m := w.net[0]
		w.net = w.net[1:]
		w.receive(m)
	}
	w.quiet = true
	living := w.living()
	if len(living) == 0 || w.err != nil {
		return
	}
	for _, p := range w.all {
		p.take, p.round, p.knows = nil, nil, nil
		for _, x := range w.all {
			if x.ended {
				p.knows = append(p.knows, x.id)
			}
		}
		p.suspects = p.knows
	}
	p := w.find(living[w.pick(len(living))])
	alive := func(m placement.MemberID) bool { return !w.ended(m) }
	var newest *Record
	for _, m := range living {
		if s := w.find(m).slot; s.Record != nil && supersedes(s.Record, newest) {
			newest = s.Record
		}
	}
	possible := w.trace.hasMajority(w.trace.maskOf(alive), w.trace.maskOf(w.ended))
	if newest != nil {
		possible = IsQuorum(newest, alive, w.ended)
		if possible && newest.IsStub() {
			w.fail("all that is left of the journey is %v", newest)
		}
	}
	w.note("calm: %s takes over", p.id)
	t, o := w.inPeace(p)
	switch {
	case possible != (o.State == Adopt):
		w.fail("%s ends in state %d, newest %v, living %v", p.id, o.State, newest, living)
	case o.State == NotFound && newest != nil:
		w.fail("nothing was found, but there is %v", newest)
	case o.State == Adopt:
		w.adopted(p, o)
		for len(w.net) > 0 {
			m := w.net[0]
			w.net = w.net[1:]
			w.receive(m)
		}
		if p.round == nil || !p.round.Committed() {
			w.fail("%s adopted %v as %d and could not commit it", p.id, o.Record, t.Epoch().Counter)
		}
	}
}

// inPeace runs a takeover in which calls succeed immediately, except those to exited members.
func (w *walk) inPeace(p *process) (*Takeover, Outcome) {
	var seen Epoch
	for {
		var e Epoch
		p.slot, e = p.slot.PromiseNextEpoch(p.id, seen)
		t := NewTakeover(p.id, e, w.trace, w.dead(p))
		t.SetCandidates(w.living())
		for ask := t.NextTargets(); len(ask) > 0 && t.Outcome().State == Pending; ask = t.NextTargets() {
			for _, m := range ask {
				x := w.find(m)
				if x.ended {
					t.AddFailure(m)
					continue
				}
				var got PromiseResponse
				x.slot, got = x.slot.Promise(e)
				t.AddResponse(m, got)
			}
		}
		o := t.Outcome()
		if o.State != Fenced {
			return t, o
		}
		seen = o.Epoch
	}
}
