package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/shutdown"
	"sojourn/cluster/placement"
	"sojourn/internal/unavailable"
)

// Link carries messages to other members. Its methods are called concurrently.
type Link interface {
	// Call hands body to Serve of m's Journeys and returns what that returned.
	// It ends with ctx, whose deadline reaches the other side. body is not
	// changed by either, and may be sent again.
	Call(ctx context.Context, m placement.Member, body []byte) ([]byte, error)
	// Send is Call for who does not wait: then is told once what came of it, also before Send
	// returns, and must not wait either. body is not changed until then. It ends at until, or a
	// little later.
	Send(until time.Time, m placement.Member, body []byte, then func(answer []byte, err error))
	// NotDone reports whether an error of Call or Send means for certain that m has not
	// seen the body and will not. After any other error it is not known.
	IsUndelivered(err error) bool
	// Silent reports whether m owes a sign of life: calls to it may be waited
	// for in vain. It does not block.
	Silent(m placement.Member) bool
}

// Peers are the other members of the cluster: they are asked for journeys, and those first that
// have answered of late. A wrong guess costs a detour and nothing else, since whoever is asked
// takes the journey over.
type Peers struct {
	config   Config
	suspects suspects
	// nothing asks a member to accept no records at all, which costs it nothing, however
	// many journeys it has: it is there if it answers.
	nothing []byte
	// Asked counts the messages to other members.
	Asked atomic.Int64
}

func newPeers(c Config) (*Peers, error) {
	p := &Peers{config: c}
	var err error
	if p.nothing, err = record.Encode(&record.Accept{}); err != nil {
		return nil, fmt.Errorf("encode a request: %w", err)
	}
	p.suspects.are, p.suspects.hails = map[placement.MemberID]bool{}, map[placement.MemberID]bool{}
	p.suspects.begin = func(m placement.Member) { c.Running.Go(func() { p.probe(m) }) }
	return p, nil
}

var (
	// ErrNotAsked is a message that has certainly done nothing, ErrLost one whose outcome
	// is not known.
	ErrNotAsked = errors.New("not delivered")
	ErrLost     = errors.New("no answer")
	// ErrUnread is the answer to a client when a member has answered what cannot be read.
	ErrUnread = &unavailable.Error{
		Reason: "the member that holds the login does not respond", RetryAfter: time.Second, Unknown: true,
	}
)

// Any reports whether there can be any.
func (p *Peers) Any() bool { return p.config.Link != nil }

// Ask sends a message to a member by its id.
func (p *Peers) Ask(ctx context.Context, to placement.MemberID, body []byte) (record.Answer, error) {
	member, ok := p.config.View().Member(to)
	if !ok {
		return record.Answer{}, ErrNotAsked
	}
	return p.Call(ctx, member, body)
}

// Call sends a message to another member. Its error is ErrNotAsked, ErrLost, ErrUnread or what
// the member answered.
func (p *Peers) Call(ctx context.Context, to placement.Member, body []byte) (record.Answer, error) {
	if p.config.Link == nil {
		return record.Answer{}, ErrNotAsked
	}
	p.Asked.Add(1)
	raw, err := p.config.Link.Call(ctx, to, body)
	return p.heard(to, raw, err, ctx.Err() != nil)
}

// Post is Ask for who does not wait: then is told what came of it, and must not wait. It
// ends at until.
func (p *Peers) Post(until time.Time, to placement.MemberID, body []byte, then func(record.Answer, error)) {
	member, there := p.config.View().Member(to)
	if !there || p.config.Link == nil {
		then(record.Answer{}, ErrNotAsked)
		return
	}
	p.Asked.Add(1)
	p.config.Link.Send(until, member, body, func(raw []byte, err error) {
		if !p.config.Running.Enter() {
			then(record.Answer{}, ErrLost)
			return
		}
		defer p.config.Running.Leave()
		then(p.heard(member, raw, err, !time.Now().Before(until)))
	})
}

// heard is what a member answered, or the error of Call. late says that it was given no more
// time, so that nothing is to be thought of its silence.
func (p *Peers) heard(to placement.Member, raw []byte, err error, late bool) (record.Answer, error) {
	switch {
	case err != nil && p.config.Link.IsUndelivered(err):
		p.suspect(to)
		return record.Answer{}, ErrNotAsked
	case err != nil:
		if !late {
			p.suspect(to)
		}
		return record.Answer{}, ErrLost
	}
	answer, err := record.DecodeAnswer(raw)
	if err != nil {
		p.config.Logger.Warn("cannot decode a response from another member", "member", to.ID, "bytes", len(raw), "err", err)
		return record.Answer{}, ErrUnread
	}
	if _, refused := errors.AsType[*record.RefusedError](answer.Err); refused {
		return record.Answer{}, ErrNotAsked
	}
	return answer, answer.Err
}

// How often a suspected member is asked whether it is there again. The pause
// between two probes doubles; one that gets no answer ends after probeTime.
const (
	firstProbe = 50 * time.Millisecond
	maxProbe   = 500 * time.Millisecond
	probeTime  = time.Second
)

// suspects are members that did not answer just now, by this member's own
// experience. They are asked last until a probe is answered, or until gossip
// drops them: a time limit would have a request run into each of them again
// and again for as long as they are cut off.
type suspects struct {
	begin func(m placement.Member) // has m probed, and does not wait
	some  atomic.Bool

	mu    sync.Mutex
	are   map[placement.MemberID]bool
	hails map[placement.MemberID]bool // under way
}

// hailing begins a hail, and is false while one is under way; hailed ends it.
func (s *suspects) hailing(m placement.MemberID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	under := s.hails[m]
	s.hails[m] = true
	return !under
}

func (s *suspects) hailed(m placement.MemberID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.hails, m)
}

// Trusted reports whether no member is in doubt.
func (p *Peers) Trusted() bool { return !p.suspects.some.Load() }

func (p *Peers) suspected(m placement.MemberID) bool {
	if p.Trusted() { // most requests take no lock
		return false
	}
	p.suspects.mu.Lock()
	defer p.suspects.mu.Unlock()
	return p.suspects.are[m]
}

// suspect doubts a member until it answers.
func (p *Peers) suspect(m placement.Member) {
	if p.config.Running.Base.Err() != nil {
		return
	}
	s := &p.suspects
	s.mu.Lock()
	known := s.are[m.ID]
	s.are[m.ID] = true
	s.some.Store(true)
	s.mu.Unlock()
	if !known {
		s.begin(m)
	}
}

func (p *Peers) trust(m placement.MemberID) {
	s := &p.suspects
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.are, m)
	s.some.Store(len(s.are) > 0)
}

// probe asks a member until it answers, whatever that is, or has gone. It
// outlasts the request that met the silence.
func (p *Peers) probe(m placement.Member) {
	defer p.trust(m.ID)
	running := p.config.Running
	for pause := firstProbe; ; pause = min(2*pause, maxProbe) {
		shutdown.Rest(running.Base, pause)
		if _, there := p.config.View().Member(m.ID); !there || running.Base.Err() != nil {
			return
		}
		if _, err := p.config.Link.Call(running.Until(time.Now().Add(probeTime)), m, p.nothing); err == nil {
			return
		}
	}
}

// silenceLook is how often a member that works on a request is looked at.
const silenceLook = 100 * time.Millisecond

// WhileHeard returns a context that ends when a member has fallen silent. A step may take
// long, a sign of life does not: who gives none is left for another member before the link
// gives it up.
func (p *Peers) WhileHeard(ctx context.Context, m placement.Member) (context.Context, func()) {
	ctx, cancel := context.WithCancel(ctx)
	if p.config.Link.Silent(m) { // since the members were ranked
		cancel()
		return ctx, cancel
	}
	doubted := p.suspected(m.ID) // and asked for want of others
	var look func()
	look = func() {
		switch {
		case ctx.Err() != nil:
		case p.config.Link.Silent(m), !doubted && p.suspected(m.ID):
			cancel()
		default:
			p.hail(m)
			time.AfterFunc(silenceLook, look)
		}
	}
	first := time.AfterFunc(silenceLook, look)
	return ctx, func() {
		first.Stop()
		cancel()
	}
}

// Ranked are the members by rank for a journey, those last that did not answer
// just now, and before them this one if it is blind.
func (p *Peers) Ranked(view placement.View, id [16]byte) []placement.Member {
	all := view.Rank(id)
	if p.config.Link == nil {
		return all
	}
	for _, m := range all {
		if m.ID != p.config.Self && p.config.Link.Silent(m) {
			p.suspect(m)
		}
	}
	blind := p.Blind()
	if p.Trusted() && !blind {
		return all
	}
	doubt := make(map[placement.MemberID]int, len(all))
	for _, m := range all {
		switch {
		case p.suspected(m.ID):
			doubt[m.ID] = 2
		case m.ID == p.config.Self && blind:
			doubt[m.ID] = 1
		}
	}
	slices.SortStableFunc(all, func(a, b placement.Member) int { return doubt[a.ID] - doubt[b.ID] })
	return all
}

// A member whose store answers no reads is blind: it was frozen, is cut off, or has
// not caught up since. A step that reads a user or a setting would wait there for as
// long as the store has patience, and then fail. So a blind member hands journeys on:
// it asks all others before itself, and tells those who ask it to go elsewhere. If
// the others are blind as well, while the cluster has no leader, whoever was asked by
// the client does the step, and waits.

// Blind reports whether another member had better do what this one is asked for.
func (p *Peers) Blind() bool { return !p.Reads() && p.running(p.config.View()) > 1 }

// Reads reports whether this member's store answers reads.
func (p *Peers) Reads() bool { return p.config.Reads == nil || p.config.Reads() }

// running is how many members run, as far as this one knows: gossip drops those that are
// out of reach.
func (p *Peers) running(view placement.View) int {
	if p.config.Runs == nil {
		return view.Len()
	}
	return max(view.Len(), len(p.config.Runs.Known()))
}

// Stranded reports whether this member does not reach a majority of those that run. Gossip
// knows that seconds later, and the link too late for a client that waits: so when the store
// has not heard of the others either, they are hailed whenever this is asked.
func (p *Peers) Stranded(view placement.View) bool {
	late := !p.Reads()
	if p.config.Late != nil {
		late = p.config.Late()
	}
	if !late || p.running(view) < 2 {
		return false
	}
	reached := 0
	for _, m := range view.Members() {
		switch {
		case m.ID == p.config.Self:
			reached++
		case !p.suspected(m.ID) && !p.config.Link.Silent(m):
			reached++
			p.hail(m)
		}
	}
	return 2*reached <= p.running(view)
}

// hailTime is how long a member that is well may take to give a sign of life, though its
// processors are busy.
const hailTime = 300 * time.Millisecond

// hail suspects a member that gives no sign of life.
func (p *Peers) hail(m placement.Member) {
	if !p.suspects.hailing(m.ID) {
		return
	}
	p.Post(time.Now().Add(hailTime), m.ID, p.nothing, func(_ record.Answer, err error) {
		if errors.Is(err, ErrLost) || errors.Is(err, ErrNotAsked) {
			p.suspect(m)
		}
		p.suspects.hailed(m.ID)
	})
}
