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
	// SilenceTime, turnTime and patienceTime are those of roster.Failover.
	SilenceTime  = 400 * time.Millisecond
	turnTime     = 100 * time.Millisecond
	patienceTime = replication.ElectionTimeout
	// probeTime bounds the attempt to reach a leader that may be gone, surveyTime the
	// question to another voter, which makes that attempt, and lateTime the wait for
	// the others once a majority agrees.
	probeTime  = 100 * time.Millisecond
	surveyTime = 150 * time.Millisecond
	lateTime   = 10 * time.Millisecond
	// probePause is between attempts that tell nothing: the process may be on its way
	// out.
	probePause = time.Millisecond
)

// led is the leader that this member follows, and its term.
type led struct {
	store string // empty for nobody
	term  uint64
}

func (c *Cluster) follows() led {
	term := c.o.Raft.CurrentTerm() // first: a leader of an older term is not taken for one of this
	return led{c.o.Raft.Other(), term}
}

// still reports whether this member follows the same leader as before.
func (c *Cluster) still(l led) bool {
	return c.o.Raft.State() == raft.Follower && c.follows() == l
}

// replaceLost has this member or a better one elected soon after the leader is lost.
func (c *Cluster) replaceLost() {
	timing := roster.Failover{Silence: c.o.Calls.Slow(SilenceTime), Turn: c.o.Calls.Slow(turnTime), Patience: c.o.Calls.Slow(patienceTime)}
	vacant := timing.Turn // how long an election may go on that nobody has won
	for c.o.Calls.Life.Err() == nil {
		changed := c.o.Raft.Leaders.Next()
		leader := c.follows()
		quiet := vacant
		if leader.store != "" {
			vacant = timing.Turn
			quiet = max(timing.Silence-time.Since(c.o.Raft.LastContact()), timing.Turn)
		}
		select {
		case <-c.o.Calls.Life.Done():
		case <-changed:
		case <-time.After(quiet):
			switch {
			case leader.store == "":
				vacant = min(2*vacant, timing.Patience) // elections take longer here
				c.replace(leader, timing)
			case time.Since(c.o.Raft.LastContact()) >= timing.Silence:
				c.replace(leader, timing)
			}
		case <-c.o.Raft.Severed:
			if leader.store != "" {
				c.replace(leader, timing)
			}
		}
	}
}

// replace has this member stand for election if others have lost the leader too, and
// none of them is better.
func (c *Cluster) replace(leader led, timing roster.Failover) {
	var candidacy *roster.Candidacy
	for c.votes() && c.o.Calls.Life.Err() == nil {
		changed := c.o.Raft.Leaders.Next()
		if !c.still(leader) || !c.sees(c.o.Calls.Life, leader, timing.Suspicious) {
			return
		}
		if candidacy == nil {
			candidacy = roster.NewCandidacy(timing, c.o.Clock())
		}
		survey, opinions := c.survey(leader)
		step := candidacy.Next(c.o.Clock(), survey, opinions)
		switch {
		case step.GiveUp || !c.still(leader):
			return
		case step.Stand:
			c.o.Log.Info("leader is down: starting an election", "member", leader.store, "leader", leader.store, "term", leader.term)
			c.stood.Store(leader.term)
			if err := c.o.Raft.Stand(); err != nil {
				c.stood.Store(0)
				c.o.Log.Info("cannot start an election now", "err", err)
			}
			step.Wait = timing.Turn
		}
		c.pause(changed, step.Wait)
	}
}

// pause waits until the leader changes, but not for long.
func (c *Cluster) pause(changed <-chan struct{}, d time.Duration) {
	over := time.NewTimer(d)
	defer over.Stop()
	select {
	case <-changed:
	case <-over.C:
	case <-c.o.Calls.Life.Done():
	}
}

// sees reports whether what this member knows of its leader is bad enough. If its
// silence does not say so, this member tries to reach it.
func (c *Cluster) sees(ctx context.Context, leader led, bad func(roster.Sign) bool) bool {
	if leader.store == "" { // an election that nobody has won
		return true
	}
	sign := roster.Sign{Silent: time.Since(c.o.Raft.LastContact())}
	if bad(sign) {
		return true
	}
	sign.Gone = c.gone(ctx, leader)
	return bad(sign)
}

// gone reports whether a leader certainly leads no more: its process is not there, or
// says so itself. Silence is no proof, and nor is another store at its address.
func (c *Cluster) gone(ctx context.Context, leader led) bool {
	ctx, cancel := context.WithTimeout(ctx, c.o.Calls.Slow(probeTime))
	defer cancel()
	for ctx.Err() == nil {
		answer, err := c.o.Calls.Ask(ctx, leader.store, record.Status{}, c.o.Calls.Slow(probeTime))
		if err == nil {
			is, ok := answer.(record.Condition)
			return ok && is.Store == leader.store && (is.Leader != leader.store || is.Term != leader.term)
		}
		if errors.Is(err, replication.ErrRefused) {
			return true
		}
		c.pause(nil, probePause)
	}
	return false
}

// votes reports whether this member has a vote.
func (c *Cluster) votes() bool {
	applied, _ := c.o.Raft.Configuration()
	return slices.Contains(replication.Voters(applied), c.o.Calls.Self)
}

// survey asks the other voters whether they have lost the leader too. It waits for no
// more than a majority that has, or not for long.
func (c *Cluster) survey(leader led) (roster.Survey, []roster.Opinion) {
	applied, _ := c.o.Raft.Configuration()
	voters := replication.Voters(applied)
	ctx, cancel := context.WithTimeout(c.o.Calls.Life, c.o.Calls.Slow(surveyTime))
	survey := roster.Survey{Leader: leader.store, Self: c.o.Calls.Self, End: c.o.Raft.End(), Voters: len(voters)}
	said := make(chan roster.Opinion, len(voters))
	var asking sync.WaitGroup
	defer func() { cancel(); asking.Wait() }()
	asked := 0
	for _, id := range voters {
		if id == c.o.Calls.Self {
			continue
		}
		asked++
		asking.Go(func() { said <- c.opinion(ctx, id, leader) })
	}
	var late <-chan time.Time
	var all []roster.Opinion
	for range asked {
		select {
		case o := <-said:
			all = append(all, o)
		case <-late:
			return survey, all
		}
		if late == nil && survey.Agreed(all) {
			late = time.After(c.o.Calls.Slow(lateTime))
		}
	}
	return survey, all
}

// opinion asks another voter for its own. Who does not answer has lost nobody.
func (c *Cluster) opinion(ctx context.Context, voter string, leader led) roster.Opinion {
	o := roster.Opinion{Voter: voter}
	answer, err := c.o.Calls.Ask(ctx, voter, record.Lost{Leader: leader.store, Term: leader.term}, c.o.Calls.Slow(surveyTime))
	if is, ok := answer.(record.LostIs); err == nil && ok {
		o.Lost, o.Later, o.End = is.Lost, is.Term > leader.term, roster.Position{Term: is.LastTerm, Index: is.LastIndex}
	}
	return o
}

// lost answers another voter's survey. Who asks for votes says so before raft does, which
// writes the new term to the disk first.
func (c *Cluster) lost(ctx context.Context, r record.Lost) record.LostIs {
	end, now := c.o.Raft.End(), c.follows()
	answer := record.LostIs{Term: now.term, LastTerm: end.Term, LastIndex: end.Index}
	switch {
	case now.term == r.Term && c.stood.Load() == r.Term:
		answer.Term++
	case c.o.Raft.Leads() || now.term != r.Term:
	case now.store == "": // raft's timers were quicker
		answer.Lost = true
	case now.store == r.Leader:
		timing := roster.Failover{Silence: c.o.Calls.Slow(SilenceTime)}
		answer.Lost = c.sees(ctx, now, timing.Lost)
	}
	return answer
}
