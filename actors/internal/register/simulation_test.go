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
	// isNotFound reports whether a search that ends in this state concludes that the login does not exist.
	isNotFound        func(TakeoverState) bool
	earlyStubs        bool // stubs are sent before the settled record is committed
	suspectedIsExited bool // a suspected member counts as exited
	lateExitsCount    bool // a newly learned exit also counts for a round that began earlier
}

func correctRules() rules {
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
		adopt:      func(o Outcome, _ []*Record) *Record { return o.Record },
		isNotFound: func(s TakeoverState) bool { return s == NotFound },
	}
}

// process is one simulated member: its acceptor state and its current operation.
type process struct {
	id       placement.MemberID
	acceptor Acceptor
	exited   bool
	// knownExited lists the members that it knows to have exited, and suspects those that it suspects.
	knownExited, suspects ReplicaSet

	takeover *Takeover
	received []*Record // the records with bodies that takeover received, in order of arrival
	// holders are the members that had a record when takeover began.
	holders  []placement.MemberID
	search   bool
	round    *AcceptRound
	accepted ReplicaSet // the members whose accepts round has counted
}

// message is a request or a response in flight.
type message struct {
	from, to *process
	// The request is a prepare for takeover, or an accept of record for round. For a stub, round is nil, because no
	// member waits for the response.
	takeover *Takeover
	round    *AcceptRound
	record   *Record
	// The response, if isResponse is set.
	isResponse bool
	promised   PromiseResponse
	accepted   AcceptResponse
}

// simulation is one simulation of a login among several members. All random choices come from pick, which returns a
// number from 0 to n-1.
type simulation struct {
	pick        func(n int) int
	rules       rules
	processes   []*process
	trace       ReplicaSet
	net         []*message
	nonce       int
	noMoreExits bool // no more members exit
	err         error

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

func newSimulation(pick func(n int) int, r rules) *simulation {
	w := &simulation{pick: pick, rules: r}
	for range 3 + pick(4) {
		w.join()
	}
	first := pick(len(w.processes))
	for i := range 1 + pick(min(4, len(w.processes))) {
		w.trace = append(w.trace, w.processes[(first+i)%len(w.processes)].id)
	}
	return w
}

func (w *simulation) join() *process {
	p := &process{id: placement.MemberID(fmt.Sprintf("m%d", len(w.processes)))}
	w.processes = append(w.processes, p)
	return p
}

func (w *simulation) logf(format string, args ...any) {
	w.log = append(w.log, func() string { return fmt.Sprintf(format, args...) })
}

func (w *simulation) fail(format string, args ...any) {
	if w.err == nil {
		var history strings.Builder
		for _, line := range w.log {
			history.WriteString("\n" + line())
		}
		w.err = fmt.Errorf("%s%s", fmt.Sprintf(format, args...), history.String())
	}
}

// step simulates one random event.
func (w *simulation) step() {
	p := w.processes[w.pick(len(w.processes))]
	switch action := w.pick(64); {
	case action < 36 && len(w.net) > 0:
		w.deliver()
	case p.exited:
	case action < 37:
		w.campaign(p)
	case action < 40:
		w.begin(p)
	case action < 54:
		w.lead(p)
	case action < 60:
		w.change(p)
	case action < 61:
		p.takeover, p.round = nil, nil // its operation times out
	case action < 62:
		w.suspectRandomMember(p)
	case action < 63 && w.pick(2) == 0:
		w.exit(p)
	case len(w.processes) < 9 && w.pick(3) == 0:
		w.join()
	}
}

func (w *simulation) deliver() {
	// Pick one of the oldest messages, so that delivery is reordered but messages do not pile up.
	i := w.pick(min(len(w.net), 6))
	m := w.net[i]
	switch fate := w.pick(12); {
	case fate == 0:
		w.net = slices.Delete(w.net, i, i+1)
		w.dropMessage(m)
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

// dropMessage drops a message, and may report the failure to the caller. The request may still have been processed, and a
// duplicate of its response may still arrive.
func (w *simulation) dropMessage(m *message) {
	caller, callee := m.from, m.to
	if m.isResponse {
		caller, callee = m.to, m.from
	}
	switch {
	case w.pick(2) == 0 || caller.exited:
	case m.takeover != nil && caller.takeover == m.takeover:
		m.takeover.AddFailure(callee.id)
		w.proceed(caller)
	case m.round != nil:
		m.round.AddFailure(callee.id)
	}
}

func (w *simulation) receive(m *message) {
	p := m.to
	switch {
	case p.exited:
		w.dropMessage(m)
	case m.isResponse && m.takeover != nil:
		if p.takeover == m.takeover {
			w.onPromise(p, m.from, m.promised)
		}
	case m.isResponse:
		if p.round == m.round {
			m.round.AddResponse(m.from.id, m.accepted)
			if m.accepted.OK {
				p.accepted = append(p.accepted, m.from.id)
			}
			w.observe(p)
		}
	case m.takeover != nil:
		var back PromiseResponse
		p.acceptor, back = p.acceptor.Promise(m.takeover.Epoch())
		w.net = append(w.net, &message{from: p, to: m.from, takeover: m.takeover, isResponse: true, promised: back})
	case m.round == nil:
		w.logf("%s keeps a stub of %v", p.id, m.record)
		p.acceptor = w.rules.leave(p.acceptor, m.record)
	default:
		back := w.accept(p, m.record)
		w.net = append(w.net, &message{from: p, to: m.from, round: m.round, isResponse: true, accepted: back})
	}
}

func (w *simulation) accept(p *process, r *Record) AcceptResponse {
	var back AcceptResponse
	p.acceptor, back = w.rules.accept(p.acceptor, r)
	if back.OK {
		w.recordAccept(p, r)
	}
	return back
}

// recordAccept records that p has accepted r, and checks the invariants.
func (w *simulation) recordAccept(p *process, r *Record) {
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
	for _, x := range w.processes {
		if x.exited {
			a.by[p.id] = append(a.by[p.id], x.id)
		}
	}
	w.checkInvariants()
}

// checkInvariants checks the safety invariants. The records that a quorum has accepted must form one growing history,
// whether or not their leader knows of the quorum. Every leader with a later epoch must continue from that
// history.
func (w *simulation) checkInvariants() {
	for _, a := range w.written {
		if a.chosen || !a.decided(a.record.Replicas) || len(a.record.PrevReplicas) > 0 && !a.decided(a.record.PrevReplicas) {
			continue
		}
		a.chosen = true
		w.logf("decided: %s in %v", a.record.Body, a.record)
		switch body := a.record.Body; {
		case bytes.HasPrefix(body, w.committed):
			w.committed = body
		case !bytes.HasPrefix(w.committed, body):
			w.fail("decided twice: %q and %q", w.committed, body)
		}
		for _, n := range w.adoptions {
			w.checkNoRollback(a.record, n)
		}
	}
}

// checkNoRollback fails if an adoption has rolled back the committed record r.
func (w *simulation) checkNoRollback(r *Record, n adoption) {
	if r.Epoch.Compare(n.epoch) < 0 && !bytes.HasPrefix(n.body, r.Body) {
		w.fail("%v goes on from %q, but %q is decided", n.epoch, n.body, r.Body)
	}
}

func (w *simulation) hasExited(m placement.MemberID) bool {
	p := w.find(m)
	return p.exited
}

func (w *simulation) find(m placement.MemberID) *process {
	for _, p := range w.processes {
		if p.id == m {
			return p
		}
	}
	panic("no member " + m)
}

// exitedAccordingTo returns a function that reports whether p treats a member as exited.
func (w *simulation) exitedAccordingTo(p *process) func(placement.MemberID) bool {
	return func(m placement.MemberID) bool {
		return p.knownExited.Has(m) || w.rules.suspectedIsExited && p.suspects.Has(m)
	}
}

// finishWithoutFaults ends the simulation without faults: all messages in flight arrive, and all running members can communicate.
// If a quorum survives, any member must be able to continue the login.
func (w *simulation) finishWithoutFaults() {
	for n := 0; len(w.net) > 0 && n < 10_000; n++ {
		m := w.net[0]
		w.net = w.net[1:]
		w.receive(m)
	}
	w.noMoreExits = true
	living := w.runningMembers()
	if len(living) == 0 || w.err != nil {
		return
	}
	for _, p := range w.processes {
		p.takeover, p.round, p.knownExited = nil, nil, nil
		for _, x := range w.processes {
			if x.exited {
				p.knownExited = append(p.knownExited, x.id)
			}
		}
		p.suspects = p.knownExited
	}
	p := w.find(living[w.pick(len(living))])
	alive := func(m placement.MemberID) bool { return !w.hasExited(m) }
	var newest *Record
	for _, m := range living {
		if s := w.find(m).acceptor; s.Record != nil && supersedes(s.Record, newest) {
			newest = s.Record
		}
	}
	possible := w.trace.hasMajority(w.trace.maskOf(alive), w.trace.maskOf(w.hasExited))
	if newest != nil {
		possible = IsQuorum(newest, alive, w.hasExited)
		if possible && newest.IsStub() {
			w.fail("all that is left of the journey is %v", newest)
		}
	}
	w.logf("calm: %s takes over", p.id)
	t, o := w.takeOverWithoutFaults(p)
	switch {
	case possible != (o.State == Adopt):
		w.fail("%s ends in state %d, newest %v, living %v", p.id, o.State, newest, living)
	case o.State == NotFound && newest != nil:
		w.fail("nothing was found, but there is %v", newest)
	case o.State == Adopt:
		w.onAdopt(p, o)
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

// takeOverWithoutFaults runs a takeover in which calls succeed immediately, except those to exited members.
func (w *simulation) takeOverWithoutFaults(p *process) (*Takeover, Outcome) {
	var seen Epoch
	for {
		var e Epoch
		p.acceptor, e = p.acceptor.PromiseNextEpoch(p.id, seen)
		t := NewTakeover(p.id, e, w.trace, w.exitedAccordingTo(p))
		t.SetCandidates(w.runningMembers())
		for ask := t.NextTargets(); len(ask) > 0 && t.Outcome().State == Pending; ask = t.NextTargets() {
			for _, m := range ask {
				x := w.find(m)
				if x.exited {
					t.AddFailure(m)
					continue
				}
				var got PromiseResponse
				x.acceptor, got = x.acceptor.Promise(e)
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
