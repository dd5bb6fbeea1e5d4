package register

import (
	"fmt"
	"slices"
)

// campaign starts a takeover by p, which any member may do at any time.
func (w *simulation) campaign(p *process) {
	var e Epoch
	p.acceptor, e = w.rules.campaign(p.acceptor, p.id)
	p.received, p.holders, p.search, p.round = nil, nil, w.pick(3) == 0, nil
	for _, x := range w.processes {
		if x.acceptor.Record != nil {
			p.holders = append(p.holders, x.id)
		}
	}
	if p.search {
		p.takeover = NewSearch(p.id, e, w.runningMembers(), w.exitedAccordingTo(p))
	} else {
		p.takeover = NewTakeover(p.id, e, w.trace, w.exitedAccordingTo(p))
	}
	w.logf("%s takes over as %d (search %v)", p.id, e.Counter, p.search)
	w.onPromise(p, p, PromiseResponse{OK: true, Epoch: e, Record: p.acceptor.Record})
}

func (w *simulation) runningMembers() ReplicaSet {
	var s ReplicaSet
	for _, p := range w.processes {
		if !p.exited {
			s = append(s, p.id)
		}
	}
	return s
}

func (w *simulation) onPromise(p, from *process, got PromiseResponse) {
	if got.Record != nil && !got.Record.IsStub() && got.OK {
		p.received = append(p.received, got.Record)
	}
	p.takeover.AddResponse(from.id, got)
	w.proceed(p)
}

// proceed sends the prepare requests that p's takeover needs, and finishes the takeover once it has an outcome.
func (w *simulation) proceed(p *process) {
	for _, m := range p.takeover.NextTargets() {
		w.net = append(w.net, &message{from: p, to: w.find(m), takeover: p.takeover})
	}
	o := p.takeover.Outcome()
	switch {
	case o.State == Pending:
		return
	case o.State == Adopt:
		w.onAdopt(p, o)
		return
	case o.State == Unavailable && !p.search && w.pick(2) == 0:
		p.search = true
		p.takeover.SetCandidates(w.runningMembers())
		w.proceed(p)
		return
	case p.search && w.rules.isNotFound(o.State):
		for _, m := range p.holders {
			if !w.hasExited(m) {
				w.fail("%s found nothing, but %s knew", p.id, m)
			}
		}
	}
	p.takeover = nil
}

func (w *simulation) onAdopt(p *process, o Outcome) {
	found := w.rules.adopt(o, p.received)
	p.takeover = nil
	var r *Record
	if found == nil {
		r = FirstRecord(o.Epoch, o.Set, w.randomReplicaSet())
		r.Body = w.appendStep(p, nil)
		w.logf("%s begins with %s", p.id, r.Body)
		found = &Record{}
	} else {
		w.logf("%s adopts %s of %v", p.id, found.Body, found)
		if r = found.Next(o.Epoch); w.pick(2) == 0 {
			r = w.rules.change(found, w.randomReplicaSet())
			r.Epoch = o.Epoch
		}
	}
	n := adoption{o.Epoch, found.Body}
	w.adoptions = append(w.adoptions, n)
	for _, a := range w.written {
		if a.chosen {
			w.checkNoRollback(a.record, n)
		}
	}
	w.propose(p, r)
}

// appendStep returns body with one more unique step appended.
func (w *simulation) appendStep(p *process, body []byte) []byte {
	w.nonce++
	return fmt.Appendf(slices.Clone(body), "%s.%d ", p.id, w.nonce)
}

// randomReplicaSet returns a random replica set of one, two, three or five members.
func (w *simulation) randomReplicaSet() ReplicaSet {
	from, all := ReplicaSet{}, !w.noMoreExits && w.pick(8) == 0
	for _, p := range w.processes {
		if all || !p.exited {
			from = append(from, p.id)
		}
	}
	if len(from) == 0 {
		return w.trace
	}
	at, n := w.pick(len(from)), []int{3, 2, 3, 2, 1, 5}[w.pick(6)]
	var s ReplicaSet
	for i := range min(n, len(from)) {
		s = append(s, from[(at+i)%len(from)])
	}
	return s
}

func (w *simulation) begin(p *process) {
	if p.id != w.trace[0] {
		return
	}
	slot, e, ok := p.acceptor.PromiseInitialEpoch(p.id)
	if !ok {
		return
	}
	p.acceptor = slot
	r := FirstRecord(e, w.trace, w.randomReplicaSet())
	r.Body = w.appendStep(p, nil)
	w.logf("%s begins at once with %s", p.id, r.Body)
	w.propose(p, r)
}

// propose makes p accept its own record r and send it to the replicas.
func (w *simulation) propose(p *process, r *Record) {
	slot, own := p.acceptor.Propose(r)
	if !own.OK {
		return
	}
	p.acceptor = slot
	w.recordAccept(p, r)
	w.send(p, r, own)
}

func (w *simulation) send(p *process, r *Record, own AcceptResponse) {
	n := NewAcceptRound(r, w.exitedAccordingTo(p))
	p.round, p.accepted = &n, ReplicaSet{p.id}
	n.AddResponse(p.id, own)
	for _, m := range r.Members() {
		if m != p.id {
			w.net = append(w.net, &message{from: p, to: w.find(m), round: p.round, record: r})
		}
	}
	w.observe(p)
}

// observe checks that a record is really committed if its leader believes so.
func (w *simulation) observe(p *process) {
	if !p.round.Committed() {
		return
	}
	for _, a := range w.written {
		if a.record.Compare(p.round.record) == 0 && !a.chosen {
			w.fail("%s believes that %v is decided", p.id, a.record)
		}
	}
}

// lead makes a leader resend an uncommitted record, propose the next record, settle a replica set change, or send
// stubs.
func (w *simulation) lead(p *process) {
	if !p.acceptor.IsLeader(p.id) || p.takeover != nil {
		return
	}
	r := p.acceptor.Record
	sure := p.round != nil && p.round.record == r && p.round.Committed()
	if next := w.rules.settle(r, sure); next != nil && w.pick(4) > 0 {
		w.logf("%s settles in %v", p.id, next.Replicas)
		w.propose(p, next)
		if w.rules.earlyStubs {
			w.sendStubs(p, next)
		}
		return
	}
	switch choice := w.pick(8); {
	case choice == 0 && !sure:
		w.send(p, r, w.accept(p, r))
	case choice < 4 && sure && len(r.PrevReplicas) == 0:
		w.sendStubs(p, r)
	case sure || choice == 1: // a leader may continue before it knows that its record is committed
		next := r.Next(r.Epoch)
		next.Body = w.appendStep(p, r.Body)
		w.logf("%s proposes %s", p.id, next.Body)
		w.propose(p, next)
	}
}

// sendStubs sends a stub of the settled record r to all members outside its replica set.
func (w *simulation) sendStubs(p *process, r *Record) {
	for _, x := range w.processes {
		if x != p && !r.Replicas.Has(x.id) {
			w.net = append(w.net, &message{from: p, to: x, record: r.WithoutBody()})
		}
	}
}

func (w *simulation) change(p *process) {
	if !p.acceptor.IsLeader(p.id) || p.takeover != nil {
		return
	}
	next := w.rules.change(p.acceptor.Record, w.randomReplicaSet())
	if w.pick(2) == 0 {
		next.Body = w.appendStep(p, p.acceptor.Record.Body)
	}
	w.logf("%s moves it from %v to %v (with %s)", p.id, next.PrevReplicas, next.Replicas, next.Body)
	w.propose(p, next)
}

// suspectRandomMember makes p suspect a random member. If that member has really exited, p also learns that.
func (w *simulation) suspectRandomMember(p *process) {
	x := w.processes[w.pick(len(w.processes))]
	if p.suspects = append(p.suspects, x.id); x.exited {
		p.knownExited = append(p.knownExited, x.id)
	}
	if w.rules.lateExitsCount && p.round != nil { // recount the responses received so far
		n := NewAcceptRound(p.round.record, w.exitedAccordingTo(p))
		for _, m := range p.accepted {
			n.AddResponse(m, AcceptResponse{OK: true, Epoch: n.record.Epoch})
		}
		*p.round = n
		w.observe(p)
	}
}

func (w *simulation) exit(p *process) {
	w.logf("%s ends", p.id)
	p.exited, p.takeover, p.round = true, nil, nil
}
