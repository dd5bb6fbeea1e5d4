package roster

import (
	"cmp"
	"time"
)

// Failover holds the timeouts with which followers detect a failed leader and start an early
// election.
type Failover struct {
	// SilenceTimeout is how long a follower goes without a message from the leader before it asks
	// the other voters whether they have lost the leader too. A voter agrees if it has had no
	// message for half this time, which must be longer than the heartbeat interval.
	SilenceTimeout time.Duration
	// TurnDuration is how long a follower that has lost the leader delays its own election for each
	// voter that is a better candidate, such as one with a more up-to-date log.
	TurnDuration time.Duration
	// CandidacyTimeout limits how long a follower tries to start an early election before it falls
	// back to raft's election timeout.
	CandidacyTimeout time.Duration
}

// LeaderHealth is a voter's evidence about whether its leader has failed.
type LeaderHealth struct {
	// Gone is true if the leader refuses connections or reports that it no longer leads.
	Gone bool
	// SilentFor is the time since the last message from the leader.
	SilentFor time.Duration
}

// SuspectsLeader reports whether the evidence is strong enough for a follower to ask the other
// voters if they have lost the leader too.
func (f Failover) SuspectsLeader(health LeaderHealth) bool {
	return health.Gone || health.SilentFor >= f.SilenceTimeout
}

// ConfirmsLoss reports whether the evidence is strong enough for a surveyed voter to confirm that
// it has lost the leader too.
func (f Failover) ConfirmsLoss(health LeaderHealth) bool {
	return health.Gone || health.SilentFor >= f.SilenceTimeout/2
}

// LogPosition is the term and index of the last entry in a raft log.
type LogPosition struct{ Term, Index uint64 }

// VoterReport is a voter's response when another voter asks whether it has lost contact with the
// leader.
type VoterReport struct {
	Voter       string
	LostLeader  bool
	InLaterTerm bool // true if the voter's term is higher than the leader's, so an election has already started
	LogEnd      LogPosition
}

// Survey describes a follower that has lost its leader and is asking the other voters whether they
// have too.
type Survey struct {
	Leader string
	Voters int // number of voters in the configuration, including Self and the leader
	Self   string
	LogEnd LogPosition // last entry in the raft log of Self
}

// QuorumLostLeader reports whether a quorum of voters, counting Self, has lost contact with the
// leader.
func (s Survey) QuorumLostLeader(reports []VoterReport) bool {
	lost := 1
	for _, report := range reports {
		if report.LostLeader {
			lost++
		}
	}
	return lost > s.Voters/2
}

// isBetterCandidate reports whether the reporting voter should start the election instead of Self.
// The more up-to-date log wins, and the smaller ID breaks a tie.
func (s Survey) isBetterCandidate(report VoterReport) bool {
	if report.Voter == s.Leader { // the old leader is back, but follows no leader and so starts no early election
		return false
	}
	return cmp.Or(cmp.Compare(report.LogEnd.Term, s.LogEnd.Term), cmp.Compare(report.LogEnd.Index, s.LogEnd.Index), cmp.Compare(s.Self, report.Voter)) > 0
}

// Candidacy tracks one follower's attempt to start an early election, from its first survey in a
// term.
type Candidacy struct {
	timing    Failover
	startedAt time.Duration
	// betterCandidates holds the voters that this follower lets start an election first, such as
	// those with a more up-to-date log. A voter stays in the set after it starts an election,
	// although it then stops reporting the loss of the old leader. electionStarted is true once any
	// voter reports a later term.
	betterCandidates map[string]bool
	electionStarted  bool
}

// NewCandidacy starts an attempt to trigger an early election at the time now.
func NewCandidacy(timing Failover, now time.Duration) *Candidacy {
	return &Candidacy{timing: timing, startedAt: now, betterCandidates: map[string]bool{}}
}

// Decision is a candidate's next action after surveying the other voters.
type Decision struct {
	StartElection bool          // start an election now
	GiveUp        bool          // stop and rely on raft's election timeout
	Wait          time.Duration // otherwise, survey the voters again after this delay
}

// Next decides what a follower that has lost the leader does next: start an election, give up, or
// ask the other voters again. reports holds their latest responses. The follower keeps asking while
// it waits for a voter with a better log to start the election. The leader's last entries may still
// have been arriving, so two voters could each be waiting for the other.
func (c *Candidacy) Next(now time.Duration, s Survey, reports []VoterReport) Decision {
	for _, report := range reports {
		switch {
		case report.InLaterTerm:
			c.electionStarted = true
		case report.LostLeader && s.isBetterCandidate(report):
			c.betterCandidates[report.Voter] = true
		case report.LostLeader:
			delete(c.betterCandidates, report.Voter)
		}
	}
	waitingFor := len(c.betterCandidates)
	if c.electionStarted {
		waitingFor = max(waitingFor, 1)
	}
	agreed, elapsed, turn := s.QuorumLostLeader(reports), now-c.startedAt, time.Duration(waitingFor)*c.timing.TurnDuration
	pause := max(minSurveyInterval, elapsed/4) // back off as the candidacy gets older
	switch {
	case agreed && elapsed >= turn:
		return Decision{StartElection: true}
	case elapsed >= c.timing.CandidacyTimeout+turn:
		return Decision{GiveUp: true}
	case agreed:
		return Decision{Wait: min(pause, turn-elapsed)}
	default: // no quorum yet, but other voters may notice the loss a little later
		return Decision{Wait: pause}
	}
}

// minSurveyInterval is the delay between the first surveys. Later delays grow.
const minSurveyInterval = 2 * time.Millisecond
