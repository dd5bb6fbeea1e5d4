package roster_test

import (
	"testing"
	"time"

	"sojourn/cts/internal/roster"
)

const ms = time.Millisecond

func timing() roster.Failover {
	return roster.Failover{SilenceTimeout: 400 * ms, TurnDuration: 100 * ms, CandidacyTimeout: 500 * ms}
}

func TestLeaderHealth(t *testing.T) {
	for name, c := range map[string]struct {
		sign             roster.LeaderHealth
		suspicious, lost bool
	}{
		"just heard":            {roster.LeaderHealth{SilentFor: 100 * ms}, false, false},
		"a refused connection":  {roster.LeaderHealth{Gone: true}, true, true},
		"silent for a while":    {roster.LeaderHealth{SilentFor: 200 * ms}, false, true},
		"silent for long":       {roster.LeaderHealth{SilentFor: 400 * ms}, true, true},
		"silent, not so long":   {roster.LeaderHealth{SilentFor: 199 * ms}, false, false},
		"refused, heard before": {roster.LeaderHealth{Gone: true, SilentFor: 50 * ms}, true, true},
	} {
		if got := timing().SuspectsLeader(c.sign); got != c.suspicious {
			t.Errorf("%s: SuspectsLeader = %t, want the opposite", name, got)
		}
		if got := timing().ConfirmsLoss(c.sign); got != c.lost {
			t.Errorf("%s: ConfirmsLoss = %t, want the opposite", name, got)
		}
	}
}

func TestSurvey(t *testing.T) {
	end := roster.LogPosition{Term: 3, Index: 10}
	at := func(voter string, term, index uint64) roster.VoterReport {
		return roster.VoterReport{Voter: voter, LostLeader: true, LogEnd: roster.LogPosition{Term: term, Index: index}}
	}
	no := roster.VoterReport{Voter: "x", LogEnd: roster.LogPosition{Term: 9, Index: 99}}
	for name, c := range map[string]struct {
		voters int
		all    []roster.VoterReport
		agreed bool
		ahead  int // how many other voters are better candidates in the first survey
	}{
		"nobody answers":                   {3, nil, false, 0},
		"the other has not lost it":        {3, []roster.VoterReport{no}, false, 0},
		"the other has":                    {3, []roster.VoterReport{at("c", 3, 10)}, true, 0},
		"two of five":                      {5, []roster.VoterReport{at("c", 3, 10), no, no}, false, 0},
		"three of five":                    {5, []roster.VoterReport{at("c", 3, 10), at("d", 3, 9), no}, true, 0},
		"two of four are no majority":      {4, []roster.VoterReport{at("c", 3, 10), no}, false, 0},
		"a longer log is ahead":            {3, []roster.VoterReport{at("c", 3, 11)}, true, 1},
		"a later term is ahead":            {3, []roster.VoterReport{at("c", 4, 2)}, true, 1},
		"an earlier term is not":           {3, []roster.VoterReport{at("a", 2, 99)}, true, 0},
		"as long, and first by name":       {5, []roster.VoterReport{at("a", 3, 10), at("c", 3, 10)}, true, 1},
		"the leader, back and following":   {2, []roster.VoterReport{at("leader", 3, 12)}, true, 0},
		"somebody asks for votes already":  {5, []roster.VoterReport{{Voter: "c", InLaterTerm: true}, {Voter: "d", InLaterTerm: true}, at("e", 3, 1)}, false, 1},
		"who has not lost it is not ahead": {5, []roster.VoterReport{no, at("c", 3, 1), at("d", 3, 1)}, true, 0},
	} {
		s := roster.Survey{Leader: "leader", Voters: c.voters, Self: "b", LogEnd: end}
		if agreed := s.QuorumLostLeader(c.all); agreed != c.agreed {
			t.Errorf("%s: QuorumLostLeader = %t, want the opposite", name, agreed)
		}
		candidacy, turn := roster.NewCandidacy(timing(), 0), time.Duration(c.ahead)*100*ms
		if c.agreed && (c.ahead > 0 && candidacy.Next(turn-ms, s, c.all).StartElection || !candidacy.Next(turn, s, c.all).StartElection) {
			t.Errorf("%s: the member must start an election after %v, and not before", name, turn)
		}
	}
}

func TestCandidacy(t *testing.T) {
	type step struct {
		at   time.Duration
		end  uint64 // the last index of this member's log
		all  []roster.VoterReport
		want roster.Decision
	}
	other := func(end uint64) []roster.VoterReport {
		return []roster.VoterReport{{Voter: "a", LostLeader: true, LogEnd: roster.LogPosition{Term: 3, Index: end}}}
	}
	busy := []roster.VoterReport{{Voter: "a"}}
	asks := []roster.VoterReport{{Voter: "a", InLaterTerm: true}}
	for name, steps := range map[string][]step{
		"the best stands at once": {{0, 11, other(10), roster.Decision{StartElection: true}}},
		"others notice later": {
			{0, 11, busy, roster.Decision{Wait: 2 * ms}},
			{40 * ms, 11, busy, roster.Decision{Wait: 10 * ms}},
			{50 * ms, 11, other(10), roster.Decision{StartElection: true}},
		},
		"the second waits for its turn": {
			{3 * ms, 10, other(10), roster.Decision{Wait: 2 * ms}},
			{99 * ms, 10, other(10), roster.Decision{Wait: 1 * ms}},
			{100 * ms, 10, other(10), roster.Decision{StartElection: true}},
		},
		"the last entry was on its way": {
			{3 * ms, 10, other(11), roster.Decision{Wait: 2 * ms}},
			{5 * ms, 12, other(11), roster.Decision{StartElection: true}},
		},
		"who asks for votes was ahead": {
			{3 * ms, 10, other(11), roster.Decision{Wait: 2 * ms}},
			{10 * ms, 12, asks, roster.Decision{Wait: 2500 * time.Microsecond}},
			{599 * ms, 12, asks, roster.Decision{Wait: 149750 * time.Microsecond}},
			{600 * ms, 12, asks, roster.Decision{GiveUp: true}},
		},
		"nobody agrees": {{500 * ms, 10, busy, roster.Decision{GiveUp: true}}},
	} {
		c := roster.NewCandidacy(timing(), time.Minute)
		for i, s := range steps {
			survey := roster.Survey{Leader: "leader", Voters: 3, Self: "b", LogEnd: roster.LogPosition{Term: 3, Index: s.end}}
			if got := c.Next(time.Minute+s.at, survey, s.all); got != s.want {
				t.Errorf("%s, step %d: %+v, want %+v", name, i+1, got, s.want)
			}
		}
	}
}
