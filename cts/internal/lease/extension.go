package lease

import "time"

// NeedsExtension reports whether a leader with the given round trip to its quorum should extend its
// own lease, because too little of LeaderLease is left when the confirmations arrive.
func (t Timing) NeedsExtension(roundTrip time.Duration) bool { return roundTrip >= t.LeaderLease/2 }

// BeginQuery builds the leader's next query for a voter's raft term, which confirms that it still
// leads. Send the query after the time now, and pass it to EndQuery when the call has returned. If
// extend is true, the leader wants a longer read lease than usual because its quorum is distant. A
// query that names the leader implies the usual short lease. The name is therefore omitted while a
// longer lease may be valid, and a longer lease is requested only after all calls with the name
// have returned.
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

// RecordExtension records that a voter has agreed to a longer read lease than usual for this
// leader. It does nothing unless the query q asked for that and resp confirms the leader's raft
// term. sentAt is the time that was passed to BeginQuery.
func (g *Granter) RecordExtension(voter string, sentAt time.Duration, q TermQuery, resp TermResponse) {
	if !g.leading || q.Extension == 0 || q.Term != g.term || resp.Term != g.term {
		return
	}
	if last, known := g.extensions[voter]; !known || sentAt > last {
		g.extensions[voter] = sentAt
	}
}

// ExtendedAt returns the start time of the longer read lease that a leader with a distant quorum
// uses. That is the latest instant after which a quorum of voters agreed to the longer lease, or
// Never if no quorum has. Pass it to Holder.AddExtendedGrant, with the grant from GrantSelf.
func (g *Granter) ExtendedAt() time.Duration {
	var sentAt []time.Duration
	for _, voter := range g.config.Voters {
		if at, ok := g.extensions[voter]; ok {
			sentAt = append(sentAt, at)
		}
	}
	return g.latestOfQuorum(sentAt)
}
