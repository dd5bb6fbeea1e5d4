package membership

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/roster"
	"sojourn/cts/record"
)

const (
	// SilenceTimeout is how long a follower goes without a message from the leader before it asks
	// the other voters whether they have lost the leader too. turnDuration is how long it then
	// waits for each better candidate to start an election. candidacyTimeout limits the whole
	// attempt, not counting those waits.
	SilenceTimeout   = 400 * time.Millisecond
	turnDuration     = 100 * time.Millisecond
	candidacyTimeout = replication.ElectionTimeout
	// These timeouts apply while a follower checks whether the leader has failed. probeTimeout
	// limits its status request to the leader. surveyTimeout limits its request for another voter's
	// opinion, which includes that voter's own request to the leader. stragglerTimeout limits the
	// wait for the remaining voters once a quorum agrees.
	probeTimeout     = 100 * time.Millisecond
	surveyTimeout    = 150 * time.Millisecond
	stragglerTimeout = 10 * time.Millisecond
	// probeRetryDelay is how long a follower waits before it repeats a status request that did not
	// show whether the leader is down. The leader's process may be in the middle of exiting.
	probeRetryDelay = time.Millisecond
)

// leaderInfo identifies the leader that this member follows, and the raft term.
type leaderInfo struct {
	store string // the leader's store ID, or empty if there is no leader
	term  uint64
}

func (c *Cluster) currentLeader() leaderInfo {
	term := c.opts.Raft.CurrentTerm() // read the term first, so that an old leader is never paired with a newer term
	return leaderInfo{c.opts.Raft.RemoteLeader(), term}
}

// stillFollows reports whether this member is still a follower of the same leader in the same term.
func (c *Cluster) stillFollows(leader leaderInfo) bool {
	return c.opts.Raft.State() == raft.Follower && c.currentLeader() == leader
}

// failoverTiming returns the failover timeouts for this member's distance to the quorum.
func (c *Cluster) failoverTiming() roster.Failover {
	rpc := c.opts.RPC
	return roster.Failover{SilenceTimeout: rpc.SilenceTimeout(SilenceTimeout), TurnDuration: rpc.Timeout(turnDuration), CandidacyTimeout: rpc.Timeout(candidacyTimeout)}
}

// failoverLoop watches for a failed leader and triggers an election sooner than raft's timeout
// would. It reacts to a closed raft stream, a silent leader, or an election without a winner.
func (c *Cluster) failoverLoop() {
	electionWait := c.failoverTiming().TurnDuration // how long to wait for a running election before starting another
	for c.opts.RPC.Ctx.Err() == nil {
		changed := c.opts.Raft.LeaderChanged.Next()
		leader, timing := c.currentLeader(), c.failoverTiming()
		wait := electionWait
		if leader.store != "" {
			electionWait = timing.TurnDuration
			wait = max(timing.SilenceTimeout-time.Since(c.opts.Raft.LastContact()), timing.TurnDuration)
		}
		select {
		case <-c.opts.RPC.Ctx.Done():
		case <-changed:
		case <-time.After(wait):
			switch {
			case leader.store == "":
				electionWait = min(2*electionWait, timing.CandidacyTimeout) // back off, because elections evidently take longer in this cluster
				c.tryFailover(leader, timing)
			case time.Since(c.opts.Raft.LastContact()) >= timing.SilenceTimeout:
				c.tryFailover(leader, timing)
			}
		case <-c.opts.Raft.StreamClosed:
			if leader.store != "" {
				c.tryFailover(leader, timing)
			}
		}
	}
}

// tryFailover starts a raft election early if a quorum of voters has lost contact with the leader.
// It first gives voters with a more up-to-date log time to start the election themselves. It
// returns when the leader changes or recovers, or the attempt times out.
func (c *Cluster) tryFailover(leader leaderInfo, timing roster.Failover) {
	var candidacy *roster.Candidacy
	for c.isVoter() && c.opts.RPC.Ctx.Err() == nil {
		changed := c.opts.Raft.LeaderChanged.Next()
		if !c.stillFollows(leader) || !c.leaderLooksDown(c.opts.RPC.Ctx, leader, timing.SuspectsLeader) {
			return
		}
		if candidacy == nil {
			candidacy = roster.NewCandidacy(timing, c.opts.Clock())
		}
		survey, reports := c.surveyVoters(leader)
		decision := candidacy.Next(c.opts.Clock(), survey, reports)
		switch {
		case decision.GiveUp || !c.stillFollows(leader):
			return
		case decision.StartElection:
			c.opts.Log.Info("leader is down: starting an election", "member", leader.store, "leader", leader.store, "term", leader.term)
			c.challengedTerm.Store(leader.term)
			if err := c.opts.Raft.StartElection(); err != nil {
				c.challengedTerm.Store(0)
				c.opts.Log.Info("cannot start an election now", "err", err)
			}
			decision.Wait = timing.TurnDuration
		}
		c.waitForChange(changed, decision.Wait)
	}
}

// waitForChange blocks until changed is closed, the timeout passes or the store shuts down.
func (c *Cluster) waitForChange(changed <-chan struct{}, timeout time.Duration) {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-changed:
	case <-timer.C:
	case <-c.opts.RPC.Ctx.Done():
	}
}

// leaderLooksDown reports whether the leader appears to have failed, according to the predicate
// isDown. It first passes isDown only the time since the last contact. If that is not enough, it
// probes the leader and calls isDown again with the result.
func (c *Cluster) leaderLooksDown(ctx context.Context, leader leaderInfo, isDown func(roster.LeaderHealth) bool) bool {
	if leader.store == "" { // there is no leader, because the last election had no winner
		return true
	}
	health := roster.LeaderHealth{SilentFor: time.Since(c.opts.Raft.LastContact())}
	if isDown(health) {
		return true
	}
	health.Gone = c.probeLeaderGone(ctx, leader)
	return isDown(health)
}

// probeLeaderGone reports whether the leader has certainly stopped leading, because it refuses
// connections or reports another leader or term. A timeout, or a different store at its address,
// does not count as proof.
func (c *Cluster) probeLeaderGone(ctx context.Context, leader leaderInfo) bool {
	ctx, cancel := context.WithTimeout(ctx, c.opts.RPC.Scale(probeTimeout)+c.opts.RPC.Allowance(leader.store)/2)
	defer cancel()
	for ctx.Err() == nil {
		resp, err := c.opts.RPC.Request(ctx, leader.store, record.StatusRequest{}, c.opts.RPC.Scale(probeTimeout))
		if err == nil {
			status, ok := resp.(record.StatusResponse)
			return ok && status.Store == leader.store && (status.Leader != leader.store || status.Term != leader.term)
		}
		if errors.Is(err, replication.ErrRefused) {
			return true
		}
		c.waitForChange(nil, probeRetryDelay)
	}
	return false
}

// isVoter reports whether this member is a voter in the applied raft configuration.
func (c *Cluster) isVoter() bool {
	applied, _ := c.opts.Raft.AppliedConfiguration()
	return slices.Contains(replication.Voters(applied), c.opts.RPC.Self)
}

// surveyVoters asks the other voters in parallel whether they have lost the leader too. Once a
// quorum agrees, it waits only stragglerTimeout for the remaining reports.
func (c *Cluster) surveyVoters(leader leaderInfo) (roster.Survey, []roster.VoterReport) {
	applied, _ := c.opts.Raft.AppliedConfiguration()
	voters := replication.Voters(applied)
	ctx, cancel := context.WithCancel(c.opts.RPC.Ctx) // each request has its own timeout, which depends on the voter's distance
	survey := roster.Survey{Leader: leader.store, Self: c.opts.RPC.Self, LogEnd: c.opts.Raft.LastLogPosition(), Voters: len(voters)}
	results := make(chan roster.VoterReport, len(voters))
	var wg sync.WaitGroup
	defer func() { cancel(); wg.Wait() }()
	asked := 0
	for _, id := range voters {
		if id == c.opts.RPC.Self {
			continue
		}
		asked++
		wg.Go(func() { results <- c.requestReport(ctx, id, leader) })
	}
	var stragglers <-chan time.Time
	var reports []roster.VoterReport
	for range asked {
		select {
		case report := <-results:
			reports = append(reports, report)
		case <-stragglers:
			return survey, reports
		}
		if stragglers == nil && survey.QuorumLostLeader(reports) {
			stragglers = time.After(c.opts.RPC.Scale(stragglerTimeout))
		}
	}
	return survey, reports
}

// requestReport asks one voter whether it has lost the leader. A voter that does not respond counts
// as not having lost it.
func (c *Cluster) requestReport(ctx context.Context, voter string, leader leaderInfo) roster.VoterReport {
	report := roster.VoterReport{Voter: voter}
	resp, err := c.opts.RPC.Request(ctx, voter, record.LeaderLostRequest{Leader: leader.store, Term: leader.term}, c.opts.RPC.Scale(surveyTimeout))
	if status, ok := resp.(record.LeaderLostResponse); err == nil && ok {
		report.LostLeader, report.InLaterTerm, report.LogEnd = status.Lost, status.Term > leader.term, roster.LogPosition{Term: status.LastTerm, Index: status.LastIndex}
	}
	return report
}

// handleSurvey responds to a voter that asks whether this member has lost contact with the leader.
// If this member has just started an election, the response already has the election's term, which
// raft itself reports only after writing it to disk.
func (c *Cluster) handleSurvey(ctx context.Context, req record.LeaderLostRequest) record.LeaderLostResponse {
	end, current := c.opts.Raft.LastLogPosition(), c.currentLeader()
	resp := record.LeaderLostResponse{Term: current.term, LastTerm: end.Term, LastIndex: end.Index}
	switch {
	case current.term == req.Term && c.challengedTerm.Load() == req.Term:
		resp.Term++
	case c.opts.Raft.IsLeader() || current.term != req.Term:
	case current.store == "": // raft's own timeout has already dropped the leader
		resp.Lost = true
	case current.store == req.Leader:
		resp.Lost = c.leaderLooksDown(ctx, current, c.failoverTiming().ConfirmsLoss)
	}
	return resp
}
