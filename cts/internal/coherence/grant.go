package coherence

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"sojourn/cts/internal/lease"
	"sojourn/cts/internal/replication"
	"sojourn/cts/record"
)

// prove asks the voters for their terms, again and again while this
// member leads: all of them, and often, while it reads, and else each along with a
// heartbeat of raft's, which wakes both members anyway.
func (l *Leases) prove() {
	var asking sync.WaitGroup
	defer asking.Wait()
	var again <-chan time.Time // never, while this member does not read
	for voter := ""; ; {
		l.mu.Lock()
		term := l.granter.Term()
		l.mu.Unlock()
		reads := term != 0 && l.used.Swap(false)
		if reads || voter == "" {
			voter, again = "", nil
		}
		if reads {
			again = time.After(l.timing.Round())
		}
		if term != 0 {
			l.askTerms(&asking, term, voter)
		}
		select {
		case <-l.o.Calls.Life.Done():
			return
		case <-again:
			voter = ""
		case <-l.elected:
			voter = ""
		case voter = <-l.beating:
		}
	}
}

// Accompany has a voter that is sent a heartbeat asked for its term, unless it was of late.
func (l *Leases) Accompany(voter string) {
	l.mu.Lock()
	last, ever := l.questioned[voter]
	l.mu.Unlock()
	if ever && l.o.Clock()-last < l.timing.Rest() {
		return
	}
	select {
	case l.beating <- voter:
	default: // the next heartbeat will do
	}
}

// askTerms asks one voter and this member itself for their terms, or all voters if it is
// given none.
func (l *Leases) askTerms(asking *sync.WaitGroup, term uint64, voter string) {
	self := l.o.Calls.Self
	question := record.Term{Term: term, Life: l.timing.Lease, Own: l.timing.Own, From: self}
	applied, _ := l.o.Raft.Configuration()
	for _, id := range replication.Voters(applied) {
		if voter != "" && id != voter && id != self {
			continue
		}
		sent := l.o.Clock()
		if id == self {
			if a, ok := l.answer(question); ok {
				l.answered(id, sent, a)
			}
			continue
		}
		l.mu.Lock()
		l.questioned[id] = sent
		l.mu.Unlock()
		asking.Go(func() {
			answer, err := l.o.Calls.Ask(l.o.Calls.Life, id, question, l.timing.Verify())
			if a, ok := answer.(record.TermIs); err == nil && ok {
				l.answered(id, sent, lease.Answer(a))
			}
		})
	}
}

func (l *Leases) answered(voter string, sent time.Duration, a lease.Answer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.granter.Verified()
	l.configured()
	l.granter.Answered(voter, sent, l.o.Clock(), a)
	if l.granter.Verified() > before {
		l.confirmed()
	}
}

// confirmed gives this member, which leads, its own lease. mu is held.
func (l *Leases) confirmed() {
	applied := l.o.State.Applied()
	since, grant, err := l.granter.Own(applied)
	if err != nil {
		return
	}
	if since > l.newest {
		l.newest, l.need = since, grant.Need
	}
	l.heard[l.o.Calls.Self] = heard{applied: applied, at: l.o.Clock()}
	l.holder.Confirmed(since, grant)
	l.publish()
}

// Answer answers what other members ask of this one as a voter, as the leader, or as one
// who reads; from is the process that asks.
func (l *Leases) Answer(ctx context.Context, from string, request record.Message) (record.Message, error) {
	switch r := request.(type) {
	case record.Term:
		return l.answerTerm(r)
	case record.Renew:
		return l.grant(r, from)
	case record.Barrier:
		return l.obey(ctx, r)
	case record.Parted:
		return l.parted(r, from)
	default:
		panic(fmt.Sprintf("coherence: request of type %T", r))
	}
}

func (l *Leases) answerTerm(r record.Term) (record.Message, error) {
	if r.Life != l.timing.Lease {
		return nil, otherTimings(l.timing.Lease, r.Life)
	}
	if r.Own != l.timing.Own {
		return nil, otherTimings(l.timing.Own, r.Own)
	}
	a, ok := l.answer(r)
	if !ok {
		return nil, record.Elsewhere("this member has already responded in a later term")
	}
	return record.TermIs(a), nil
}

// otherTimings says that two members were given different timings. Neither may
// rely on the other's leases.
func otherTimings(ours, theirs time.Duration) error {
	return record.Unavailable("members use different lease durations (%v and %v): set cluster.slow to the same value on all members", ours, theirs)
}

// answer is this member's answer as a voter.
func (l *Leases) answer(q record.Term) (lease.Answer, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	term, config := l.o.Raft.CurrentTerm(), l.o.State.Meta().ConfigIndex
	return l.voter.Answer(l.o.Clock(), term, config, lease.Question{Term: q.Term, Leader: q.From})
}

// grant gives a lease to a process of a member.
func (l *Leases) grant(r record.Renew, process string) (record.Message, error) {
	if r.Life != l.timing.Lease {
		return nil, otherTimings(l.timing.Lease, r.Life)
	}
	l.o.Raft.Reached(r.From)
	own := l.o.State.Applied()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.configured()
	g, err := l.granter.Grant(r.From, process, l.o.Clock(), own)
	if !errors.Is(err, lease.ErrNotMember) {
		l.heard[r.From] = heard{applied: r.Applied, at: l.o.Clock()}
	}
	if err != nil {
		return nil, record.Unavailable("%v", err)
	}
	return record.Lease{Term: g.Term, Need: g.Need}, nil
}

// parted notes that a process of a member has given its lease up. Its word counts in its
// own term alone, for which it takes no lease of an older one any more.
func (l *Leases) parted(p record.Parted, process string) (record.Message, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.granter.Parted(p.From, process, l.o.Clock(), p.Term) {
		return nil, record.Elsewhere("this member is not the leader in that term")
	}
	return record.Ack{}, nil
}
