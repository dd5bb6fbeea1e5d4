package roster

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// BootstrapMember holds the facts about a member that decide which member bootstraps the cluster.
type BootstrapMember struct {
	Store     string
	Expect    int  // the configured initial cluster size; below 2, the member does not take part in a bootstrap vote
	InCluster bool // true if the member has a cluster ID
}

// WaitingError explains why a member may not bootstrap a cluster yet. The message is intended for
// the log.
type WaitingError string

func (w WaitingError) Error() string { return string(w) }

// Ballot lists the members whose votes a bootstrap candidate requests, including itself, and the
// number of votes that it needs.
type Ballot struct {
	Electors    []string // store IDs, sorted
	VotesNeeded int
}

// PlanBootstrap decides whether the member self should try to bootstrap a new cluster. If so, it
// returns the members to request votes from and the number of votes needed. Otherwise it returns a
// WaitingError with the reason. join is true if self is configured to join other members. alive
// lists the live members and may include self.
func PlanBootstrap(self BootstrapMember, join bool, alive []BootstrapMember) (Ballot, error) {
	if self.InCluster {
		return Ballot{}, WaitingError("this member already belongs to a cluster")
	}
	alive = slices.DeleteFunc(slices.Clone(alive), func(p BootstrapMember) bool { return p.Store == self.Store })
	if i := slices.IndexFunc(alive, func(p BootstrapMember) bool { return p.InCluster }); i >= 0 {
		return Ballot{}, WaitingError("waiting to be added to an existing cluster: member " + alive[i].Store + " already belongs to it")
	}
	if self.Expect < 2 {
		if join {
			return Ballot{}, WaitingError("waiting for a cluster to join; to bootstrap a new cluster, start all initial members with the same --expect")
		}
		return Ballot{Electors: []string{self.Store}, VotesNeeded: 1}, nil
	}
	electors := []string{self.Store}
	for _, p := range alive {
		switch {
		case p.Expect < 2:
		case p.Expect != self.Expect:
			return Ballot{}, WaitingError(fmt.Sprintf("member %s expects %d members, but this member expects %d: use the same --expect on all members", p.Store, p.Expect, self.Expect))
		default:
			electors = append(electors, p.Store)
		}
	}
	slices.Sort(electors)
	electors = slices.Compact(electors)
	if len(electors) < self.Expect {
		return Ballot{}, WaitingError(fmt.Sprintf("only %d of the %d expected members have been found", len(electors), self.Expect))
	}
	if electors[0] != self.Store {
		return Ballot{}, WaitingError("member " + electors[0] + " will bootstrap the cluster")
	}
	return Ballot{Electors: electors, VotesNeeded: self.Expect}, nil
}

// A bootstrap candidate waits seedTimeout for the last few of its seed addresses, which is longer
// than one attempt to join an address. It waits scaleOutSeedTimeout if there are at least twice as
// many members as expected, which suggests that they are being added to an existing cluster.
const (
	seedTimeout         = 3 * time.Second
	scaleOutSeedTimeout = time.Minute
)

// CheckSeeds returns a WaitingError if the candidate must not bootstrap yet, because an existing
// cluster may be behind the seed addresses that have not responded. waited is the time since the
// candidate first had a ballot. If there are as many such addresses as expected members, they could
// be a whole cluster, and the candidate waits indefinitely.
func (b Ballot) CheckSeeds(unanswered []string, waited time.Duration) error {
	switch {
	case b.VotesNeeded < 2 || len(unanswered) == 0:
		return nil
	case len(unanswered) >= b.VotesNeeded:
		return WaitingError("not bootstrapping, because an existing cluster may be at the addresses that do not respond: " +
			strings.Join(unanswered, ", ") + "; start those members, or remove the addresses from --join")
	case waited < seedTimeout, waited < scaleOutSeedTimeout && len(b.Electors)+len(unanswered) >= 2*b.VotesNeeded:
		return WaitingError("checking for an existing cluster at " + strings.Join(unanswered, ", "))
	}
	return nil
}

// Promise is a member's vote for the candidate that may bootstrap the cluster. It must be saved to
// disk before it is sent. The zero value means that the member has not voted.
type Promise struct {
	To string `json:",omitempty"`
}

// VoteRequest is a bootstrap candidate's request for a member's vote.
type VoteRequest struct {
	Candidate string
	Expect    int
	Votes     []string // the members that have already voted for the candidate
}

// VoteDeniedError explains why a member does not vote for a bootstrap candidate.
type VoteDeniedError struct{ Reason string }

func (e *VoteDeniedError) Error() string { return e.Reason }

// Vote decides whether the member self, whose vote so far is p, votes for the candidate in req to
// bootstrap a new cluster. It returns the new vote or a *VoteDeniedError. The candidate may be
// self. The caller must hold one lock from reading p until the new vote is on disk, and the same
// lock from calling HasWon until self has a cluster ID.
func (p Promise) Vote(self BootstrapMember, req VoteRequest) (Promise, error) {
	switch {
	case req.Candidate == "":
		return p, &VoteDeniedError{"the bootstrap candidate has no ID"}
	case self.InCluster:
		return p, &VoteDeniedError{"member " + self.Store + " already belongs to a cluster"}
	case max(req.Expect, 1) != max(self.Expect, 1):
		return p, &VoteDeniedError{fmt.Sprintf("member %s expects %d members, but the candidate expects %d: use the same --expect on all members", self.Store, self.Expect, req.Expect)}
	case req.Expect < 2 && req.Candidate != self.Store:
		return p, &VoteDeniedError{"member " + self.Store + " cannot take part in a bootstrap, because it was started without --expect"}
	case p.To == "" || p.To == req.Candidate:
		return Promise{To: req.Candidate}, nil
	case req.Candidate < p.To && (p.To == self.Store || slices.Contains(req.Votes, p.To)):
		return Promise{To: req.Candidate}, nil // switching is safe: p.To cannot win, because it has itself voted for this candidate
	default:
		return p, &VoteDeniedError{fmt.Sprintf("member %s has already voted for %s to bootstrap the cluster; if that member is permanently gone, empty the data directory of %s, which holds no data yet", self.Store, p.To, self.Store)}
	}
}

// HasWon reports whether the member self has enough votes to bootstrap a new cluster. p is its own
// vote, which must be for itself, and votes lists the store IDs of the members that voted for it.
func (p Promise) HasWon(self BootstrapMember, votes []string) bool {
	if self.InCluster || p.To != self.Store {
		return false
	}
	all := append(slices.Clone(votes), self.Store)
	slices.Sort(all)
	return len(slices.Compact(all)) >= max(self.Expect, 1)
}
