package lease

import "time"

// NeedsExtension reports whether a leader with the given round trip to its quorum should extend its
// own lease, because too little of LeaderLease is left when the confirmations arrive.
func (t Timing) NeedsExtension(roundTrip time.Duration) bool { return roundTrip >= t.LeaderLease/2 }

// BeginQuery returns the next term query, which the caller sends after now. If extend is true, the
// leader wants an extended lease. Pass the query to EndQuery when its call has returned.
//
// A query names the leader only while the leader can hold no extended lease. It asks for an
// extension only when all calls that name the leader have returned.
func (g *Granter) BeginQuery(now time.Duration, extend bool) TermQuery {
	q := TermQuery{Term: g.term}
	switch {
	case extend && g.namedQueries == 0:
		q.Extension = g.timing.Lease
		g.extendedUntil = max(g.extendedUntil, now+q.Extension)
	case !extend && now >= g.extendedUntil:
		q.Leader = g.self
		g.namedQueries++
	}
	return q
}

// EndQuery records that the call for a query has returned, with or without a response. The query
// can then reach no process that starts later.
func (g *Granter) EndQuery(q TermQuery) {
	if q.Leader != "" {
		g.namedQueries--
	}
}

// RecordExtension records that a voter has agreed to an extended lease, if q asked for one and resp
// confirms the term. sentAt is the time that was passed to BeginQuery.
func (g *Granter) RecordExtension(voter string, sentAt time.Duration, q TermQuery, resp TermResponse) {
	if !g.leading || q.Extension == 0 || q.Term != g.term || resp.Term != g.term {
		return
	}
	if last, known := g.extensions[voter]; !known || sentAt > last {
		g.extensions[voter] = sentAt
	}
}

// ExtendedAt returns the latest instant after which a quorum of voters agreed to an extended lease,
// or Never. Pass it to Holder.AddExtendedGrant, with the grant from GrantSelf.
func (g *Granter) ExtendedAt() time.Duration {
	var sentAt []time.Duration
	for _, voter := range g.config.Voters {
		if at, ok := g.extensions[voter]; ok {
			sentAt = append(sentAt, at)
		}
	}
	return g.latestOfQuorum(sentAt)
}
