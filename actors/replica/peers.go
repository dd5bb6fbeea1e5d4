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

// Transport sends messages to other members. Implementations must be safe for concurrent use.
type Transport interface {
	// Call sends the request body to the member m, waits, and returns the response that m's handler
	// (Journeys.Serve) produced. The deadline of ctx is propagated to m. Call does not modify body,
	// so it can be sent again.
	Call(ctx context.Context, m placement.Member, body []byte) ([]byte, error)
	// Send sends the request body to the member m without waiting, and passes the response or error
	// to callback. The request times out at the deadline or slightly later. callback is called
	// exactly once, possibly before Send returns, and must not block. The caller must not modify
	// body until then.
	Send(deadline time.Time, m placement.Member, body []byte, callback func(resp []byte, err error))
	// IsUndelivered reports whether an error from Call or Send guarantees that the message was not
	// delivered and never will be. After any other error, delivery is unknown.
	IsUndelivered(err error) bool
	// Silent reports, without blocking, whether the member m has stopped responding, so that calls
	// to it may hang.
	Silent(m placement.Member) bool
	// Allowance returns, without blocking, the time to add to a timeout for the member m because of
	// its distance. It covers the retransmission of a lost packet.
	Allowance(m placement.Member) time.Duration
}

// Peers sends requests to the other members of the cluster, and tracks which of them are suspected
// of having failed. Suspected members are tried last. A false suspicion is harmless, because any
// member that receives a request can take the login over.
type Peers struct {
	config   Config
	detector failureDetector
	// pingBody is the message that checks whether another member responds. It is an encoded Paxos
	// accept request without records, which costs the receiver nothing, however many logins it
	// holds.
	pingBody []byte
	// MessagesSent counts the requests sent to other members.
	MessagesSent atomic.Int64
}

func newPeers(c Config) (*Peers, error) {
	p := &Peers{config: c}
	var err error
	if p.pingBody, err = record.Encode(&record.AcceptRequest{}); err != nil {
		return nil, fmt.Errorf("encode a request: %w", err)
	}
	p.detector.suspected, p.detector.pinging = map[placement.MemberID]bool{}, map[placement.MemberID]bool{}
	p.detector.startProbe = func(m placement.Member) { c.Tasks.Go(func() { p.probe(m) }) }
	return p, nil
}

var (
	// ErrNotDelivered means that the other member certainly did not process the request. After
	// ErrNoResponse, it may or may not have processed it.
	ErrNotDelivered = errors.New("not delivered")
	ErrNoResponse   = errors.New("no answer")
	// ErrOutcomeUnknown means that a client's login request was forwarded to the member that holds
	// the login, and the response was lost or could not be decoded. That member may or may not have
	// processed the request.
	ErrOutcomeUnknown = &unavailable.Error{
		Reason: "the member that holds the login does not respond", RetryAfter: time.Second, Unknown: true,
	}
)

// HasTransport reports whether this member can communicate with other members at all.
func (p *Peers) HasTransport() bool { return p.config.Transport != nil }

// CallByID sends an encoded request to the member with the given ID and waits for the response. It
// returns ErrNotDelivered if the member is not in the membership view.
func (p *Peers) CallByID(ctx context.Context, to placement.MemberID, body []byte) (record.Response, error) {
	member, ok := p.config.View().Member(to)
	if !ok {
		return record.Response{}, ErrNotDelivered
	}
	return p.Call(ctx, member, body)
}

// Call sends an encoded request to another member and waits for the response. The error is
// ErrNotDelivered, ErrNoResponse, ErrOutcomeUnknown, or the error that the member returned.
func (p *Peers) Call(ctx context.Context, to placement.Member, body []byte) (record.Response, error) {
	if p.config.Transport == nil {
		return record.Response{}, ErrNotDelivered
	}
	p.MessagesSent.Add(1)
	raw, err := p.config.Transport.Call(ctx, to, body)
	return p.handleResponse(to, raw, err, ctx.Err() != nil)
}

// CallAsync sends a request to another member without waiting. callback receives the response, or
// an error if none arrives by the deadline, and must not block.
func (p *Peers) CallAsync(deadline time.Time, to placement.MemberID, body []byte, callback func(record.Response, error)) {
	member, ok := p.config.View().Member(to)
	if !ok || p.config.Transport == nil {
		callback(record.Response{}, ErrNotDelivered)
		return
	}
	p.MessagesSent.Add(1)
	p.config.Transport.Send(deadline, member, body, func(raw []byte, err error) {
		if !p.config.Tasks.Enter() {
			callback(record.Response{}, ErrNoResponse)
			return
		}
		defer p.config.Tasks.Leave()
		callback(p.handleResponse(member, raw, err, !time.Now().Before(deadline)))
	})
}

// handleResponse decodes another member's response, or maps a transport error to ErrNotDelivered or
// ErrNoResponse and marks the member as suspected. If timedOut is true, the caller stopped waiting,
// so a missing response does not make the member suspect.
func (p *Peers) handleResponse(to placement.Member, raw []byte, err error, timedOut bool) (record.Response, error) {
	switch {
	case err != nil && p.config.Transport.IsUndelivered(err):
		p.suspect(to)
		return record.Response{}, ErrNotDelivered
	case err != nil:
		if !timedOut {
			p.suspect(to)
		}
		return record.Response{}, ErrNoResponse
	}
	resp, err := record.DecodeResponse(raw)
	if err != nil {
		p.config.Logger.Warn("cannot decode a response from another member", "member", to.ID, "bytes", len(raw), "err", err)
		return record.Response{}, ErrOutcomeUnknown
	}
	if _, refused := errors.AsType[*record.RefusedError](resp.Err); refused {
		return record.Response{}, ErrNotDelivered
	}
	return resp, resp.Err
}

// A suspected member is probed with exponential backoff from minProbeBackoff to maxProbeBackoff.
// Each probe times out after probeTimeout.
const (
	minProbeBackoff = 50 * time.Millisecond
	maxProbeBackoff = 500 * time.Millisecond
	probeTimeout    = time.Second
)

// failureDetector tracks the members that recently failed to respond to this member. A suspected
// member is tried last until it responds to a probe or gossip removes it. Suspicion has no timeout,
// because client requests would then stall on an unreachable member again and again.
type failureDetector struct {
	startProbe   func(m placement.Member) // starts probing a suspected member in the background
	anySuspected atomic.Bool

	mu        sync.Mutex
	suspected map[placement.MemberID]bool
	pinging   map[placement.MemberID]bool // members with a ping in flight
}

// tryBeginPing marks a ping to the member m as in flight. It returns false if one already is. Call
// endPing when the ping completes.
func (d *failureDetector) tryBeginPing(m placement.MemberID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	inFlight := d.pinging[m]
	d.pinging[m] = true
	return !inFlight
}

func (d *failureDetector) endPing(m placement.MemberID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.pinging, m)
}

// AllHealthy reports whether no member is suspected of having failed.
func (p *Peers) AllHealthy() bool { return !p.detector.anySuspected.Load() }

// IsSuspected reports whether the member m has recently failed to respond.
func (p *Peers) IsSuspected(m placement.MemberID) bool {
	if p.AllHealthy() { // fast path that avoids the lock
		return false
	}
	p.detector.mu.Lock()
	defer p.detector.mu.Unlock()
	return p.detector.suspected[m]
}

// suspect marks the member m as possibly failed, and probes it in the background until it responds.
func (p *Peers) suspect(m placement.Member) {
	if p.config.Tasks.Ctx.Err() != nil {
		return
	}
	d := &p.detector
	d.mu.Lock()
	wasSuspected := d.suspected[m.ID]
	d.suspected[m.ID] = true
	d.anySuspected.Store(true)
	d.mu.Unlock()
	if !wasSuspected {
		d.startProbe(m)
	}
}

func (p *Peers) clearSuspicion(m placement.MemberID) {
	d := &p.detector
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.suspected, m)
	d.anySuspected.Store(len(d.suspected) > 0)
}

// probe pings a suspected member with backoff, and clears the suspicion once the member responds or
// leaves the membership view. It outlives the request that raised the suspicion.
func (p *Peers) probe(m placement.Member) {
	defer p.clearSuspicion(m.ID)
	running := p.config.Tasks
	for pause := minProbeBackoff; ; pause = min(2*pause, maxProbeBackoff) {
		shutdown.Sleep(running.Ctx, pause)
		if _, ok := p.config.View().Member(m.ID); !ok || running.Ctx.Err() != nil {
			return
		}
		if _, err := p.config.Transport.Call(running.ContextUntil(time.Now().Add(probeTimeout+p.config.Transport.Allowance(m))), m, p.pingBody); err == nil {
			return
		}
	}
}

// livenessInterval is how often a member is pinged while it handles a forwarded request.
const livenessInterval = 100 * time.Millisecond

// CancelIfUnresponsive returns a child of ctx that is canceled when the member m stops responding
// to pings. A forwarded step may be slow, but a ping is not, so the caller can fail over before the
// transport times out. Call the returned function to stop the pings.
func (p *Peers) CancelIfUnresponsive(ctx context.Context, m placement.Member) (context.Context, func()) {
	ctx, cancel := context.WithCancel(ctx)
	if p.config.Transport.Silent(m) { // the member stopped responding after it was chosen
		cancel()
		return ctx, cancel
	}
	wasSuspected := p.IsSuspected(m.ID) // an already suspected member is a last resort, so suspicion alone does not cancel the call
	var check func()
	check = func() {
		switch {
		case ctx.Err() != nil:
		case p.config.Transport.Silent(m), !wasSuspected && p.IsSuspected(m.ID):
			cancel()
		default:
			p.pingZone(m)
			time.AfterFunc(livenessInterval, check)
		}
	}
	timer := time.AfterFunc(livenessInterval, check)
	return ctx, func() {
		timer.Stop()
		cancel()
	}
}

// RoutingOrder returns the members in the order in which to try them for a login. The order comes
// from rendezvous hashing, except that members suspected of having failed come last. If this member
// lacks a read lease, it comes after all healthy members.
func (p *Peers) RoutingOrder(view placement.View, id [16]byte) []placement.Member {
	members := view.Rank(id)
	if p.config.Transport == nil {
		return members
	}
	for _, m := range members {
		if m.ID != p.config.Self && p.config.Transport.Silent(m) {
			p.suspect(m)
		}
	}
	lacksLease := p.LacksReadLease()
	if p.AllHealthy() && !lacksLease {
		return members
	}
	penalty := make(map[placement.MemberID]int, len(members))
	for _, m := range members {
		switch {
		case p.IsSuspected(m.ID):
			penalty[m.ID] = 2
		case m.ID == p.config.Self && lacksLease:
			penalty[m.ID] = 1
		}
	}
	slices.SortStableFunc(members, func(a, b placement.Member) int { return penalty[a.ID] - penalty[b.ID] })
	return members
}

// A member's store cannot serve reads without a read lease, which it loses when it is paused,
// partitioned or catching up. A step that reads a user or a setting would block there until it
// timed out. Such a member therefore tries all others before itself, and rejects forwarded steps.
// If no member has a lease because the cluster has no Raft leader, the member that received the
// client's request runs the step and waits.

// LacksReadLease reports whether this member's store cannot serve reads and other members are
// running. Login steps should then be forwarded to them.
func (p *Peers) LacksReadLease() bool {
	return !p.CanServeReads() && p.runningCount(p.config.View()) > 1
}

// CanServeReads reports, without blocking, whether this member's store can currently serve reads.
func (p *Peers) CanServeReads() bool {
	return p.config.CanServeReads == nil || p.config.CanServeReads()
}

// runningCount returns the number of running members, not counting standby members, which run no
// logins. Gossip drops unreachable members from the view, so it uses the store's list of running
// processes if that is longer.
func (p *Peers) runningCount(view placement.View) int {
	view = view.WithoutStandby()
	if p.config.Registry == nil {
		return view.Len()
	}
	return max(view.Len(), len(p.config.Registry.CachedLive()))
}

// LostQuorum reports whether this member cannot reach a majority of the running members. It returns
// false unless the store's read lease is overdue for renewal. While the lease is overdue, each call
// also pings the other members, because gossip and the transport detect a partition too slowly for
// a waiting client.
func (p *Peers) LostQuorum(view placement.View) bool {
	overdue := !p.CanServeReads()
	if p.config.IsLeaseOverdue != nil {
		overdue = p.config.IsLeaseOverdue()
	}
	if !overdue || p.runningCount(view) < 2 {
		return false
	}
	reached := 0
	for _, m := range view.WithoutStandby().Members() {
		switch {
		case m.ID == p.config.Self:
			reached++
		case !p.IsSuspected(m.ID) && !p.config.Transport.Silent(m):
			reached++
			p.ping(m)
		}
	}
	return 2*reached <= p.runningCount(view)
}

// pingTimeout is the time within which a healthy, nearby member responds to a ping, even under CPU
// load. A distant member also gets Transport.Allowance.
const pingTimeout = 300 * time.Millisecond

// pingZone pings the member m and the other members of its zone. If the whole zone is silent, they
// all become suspected together.
func (p *Peers) pingZone(m placement.Member) {
	if m.Zone != "" {
		for _, other := range p.config.View().WithoutStandby().Members() {
			if other.SharesZone(&m) && other.ID != m.ID && other.ID != p.config.Self {
				p.ping(other)
			}
		}
	}
	p.ping(m)
}

// ping checks in the background that the member m responds, and marks it as suspected if it does
// not. At most one ping per member is in flight.
func (p *Peers) ping(m placement.Member) {
	if !p.detector.tryBeginPing(m.ID) {
		return
	}
	start := time.Now()
	timeout := func() time.Duration { return pingTimeout + p.config.Transport.Allowance(m) }
	p.CallAsync(start.Add(timeout()), m.ID, p.pingBody, func(_ record.Response, err error) {
		// The allowance may have grown since the ping was sent. The next ping then decides.
		if errors.Is(err, ErrNoResponse) && time.Since(start) >= timeout() || errors.Is(err, ErrNotDelivered) {
			p.suspect(m)
		}
		p.detector.endPing(m.ID)
	})
}
