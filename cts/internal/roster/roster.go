package roster

import (
	"cmp"
	"slices"
	"time"

	"sojourn/cluster/placement"
)

// Server is one entry of the raft configuration.
type Server struct {
	ID, Address string
	Voter       bool
}

// State is the leader's knowledge of the cluster, from which it decides on membership changes.
type State struct {
	Self      string   // the leader's store ID
	Servers   []Server // the latest raft configuration
	Committed bool     // true if no membership change is in progress
	// Peers lists the live members that belong to this cluster or to no cluster yet. Self counts as
	// alive even if it is not listed.
	Peers []placement.Member

	Now, ElectedAt time.Duration // readings of the same clock; ElectedAt is when this member became the leader
	// LastSeen maps each member's store ID to the time at which it was last alive. A member without
	// an entry counts as down since the current leader was elected.
	LastSeen map[string]time.Duration
	// Exited holds the members whose last process is known to have exited, as after a graceful
	// shutdown. Any other member that is not alive may only be partitioned.
	Exited map[string]bool
	// Lag maps a member to the number of log entries that it has yet to apply. A member without an
	// entry has not reported its progress recently.
	Lag map[string]uint64
	// OperatorPromoted is true if this leader's last change to the set of voters was a promotion by
	// an operator. An even number of voters is then intended, and is not corrected.
	OperatorPromoted bool
}

// Policy holds the limits and timeouts for automatic membership changes.
type Policy struct {
	MaxVoters     int           // must be odd; exceeded by one while a vote moves
	MoveVoteAfter time.Duration // downtime after which a voter's vote can move to another member
	// RemoveExitedAfter and RemoveDeadAfter are the downtimes after which a member counts as
	// permanently gone. The first applies to members in State.Exited. The second is longer, because
	// a partitioned member may still hold logins in progress.
	RemoveExitedAfter, RemoveDeadAfter time.Duration
	RemoveVoterAfter                   time.Duration // downtime after which one of the last three voters is removed
	MaxServers                         int           // above this many servers, RemoveExitedAfter applies to all
	MaxPromoteLag                      uint64        // a non-voter that is more log entries behind is not promoted
}

// DefaultPolicy returns the default limits and timeouts for automatic changes to the raft
// membership.
func DefaultPolicy() Policy {
	return Policy{
		MaxVoters: 5, MoveVoteAfter: 5 * time.Second, RemoveExitedAfter: time.Minute, RemoveDeadAfter: 10 * time.Minute,
		RemoveVoterAfter: 72 * time.Hour, MaxServers: 64, MaxPromoteLag: 500,
	}
}

// Change is one step of the leader: AddNonvoter, AddVoter, Demote, StepDown, Remove or
// ChangeAddress.
type Change interface{ change() }

type (
	// AddNonvoter adds a new server to the raft configuration as a non-voter.
	AddNonvoter struct{ ID, Address string }
	// AddVoter promotes a non-voter to voter.
	AddVoter struct{ ID, Address string }
	// Demote makes a voter other than the leader a non-voter. The member keeps its read lease.
	Demote struct{ ID, Why string }
	// StepDown is the change that makes the current leader transfer leadership, so that the next
	// leader can demote it to non-voter.
	StepDown struct{}
	// Remove is the change that removes a server from the raft configuration. The leader must first
	// wait for the server's read lease to expire. Meanwhile, Reconcile keeps returning the same
	// Remove unless the reason for it goes away.
	Remove struct{ ID, Why string }
	// ChangeAddress updates a server's address. Voter is the server's current suffrage, which does
	// not change.
	ChangeAddress struct {
		ID, Address string
		Voter       bool
	}
)

func (AddNonvoter) change()   {}
func (AddVoter) change()      {}
func (Demote) change()        {}
func (StepDown) change()      {}
func (Remove) change()        {}
func (ChangeAddress) change() {}

// Reconcile compares the raft configuration with the live members and returns the next membership
// change, or false if none is due. If members have swapped addresses, it leaves their entries
// unchanged, because raft rejects two servers with the same address. The outdated addresses are
// harmless, because members dial the addresses that they learn from gossip.
func (p Policy) Reconcile(s State) (Change, bool) {
	v := p.index(s)
	if _, in := v.servers[s.Self]; !in || !s.Committed {
		return nil, false
	}
	for _, step := range []func() (Change, bool){v.planAddressChange, v.planReplacement, v.planAddition, v.planVoteChange, v.planDeadRemoval} {
		if c, ok := step(); ok {
			return c, true
		}
	}
	return nil, false
}

// indexedState is a State with lookup maps, and with servers and peers sorted by ID.
type indexedState struct {
	State
	policy      Policy
	sorted      []Server
	servers     map[string]Server
	live        map[string]placement.Member // the live members, by store ID
	idByAddress map[string]string           // store IDs in the raft configuration, by address
}

// index combines the cluster state s with this policy, and adds lookup maps for the raft servers
// and the live members.
func (p Policy) index(s State) indexedState {
	v := indexedState{State: s, policy: p, servers: map[string]Server{}, live: map[string]placement.Member{}, idByAddress: map[string]string{}}
	v.sorted = slices.SortedFunc(slices.Values(s.Servers), func(a, b Server) int { return cmp.Compare(a.ID, b.ID) })
	for _, server := range v.sorted {
		v.servers[server.ID], v.idByAddress[server.Address] = server, server.ID
	}
	v.live[s.Self] = placement.Member{Store: s.Self, Address: v.servers[s.Self].Address}
	for _, peer := range s.Peers {
		v.live[peer.Store] = peer
	}
	v.Peers = slices.SortedFunc(slices.Values(s.Peers), func(a, b placement.Member) int { return cmp.Compare(a.Store, b.Store) })
	return v
}

func (v indexedState) isAlive(id string) bool { _, ok := v.live[id]; return ok }

// voters returns the IDs of the voters, sorted.
func (v indexedState) voters() []string {
	var ids []string
	for _, server := range v.sorted {
		if server.Voter {
			ids = append(ids, server.ID)
		}
	}
	return ids
}

// downtime returns how long a member has not been alive, as far as this leader has observed.
func (v indexedState) downtime(id string) time.Duration {
	if v.isAlive(id) {
		return 0
	}
	if since, ok := v.LastSeen[id]; ok {
		return v.Now - since
	}
	return v.Now - v.ElectedAt
}

// isGone reports whether a member has been down for so long that it is not expected to return.
func (v indexedState) isGone(id string) bool {
	if v.Exited[id] || len(v.sorted) > v.policy.MaxServers {
		return v.downtime(id) >= v.policy.RemoveExitedAfter
	}
	return v.downtime(id) >= v.policy.RemoveDeadAfter
}

// planAddressChange returns a change that updates the address of a live server that has moved,
// unless another entry has the new address.
func (v indexedState) planAddressChange() (Change, bool) {
	for _, server := range v.sorted {
		address := v.live[server.ID].Address
		if address == "" || address == server.Address || v.idByAddress[address] != "" {
			continue
		}
		return ChangeAddress{ID: server.ID, Address: address, Voter: server.Voter}, true
	}
	return nil, false
}

// planReplacement returns a change that removes a dead server whose address a new member has taken
// over.
func (v indexedState) planReplacement() (Change, bool) {
	for _, peer := range v.Peers {
		old, taken := v.servers[v.idByAddress[peer.Address]]
		if _, known := v.servers[peer.Store]; known || !taken || v.isAlive(old.ID) || v.removalBlocker(old) != "" {
			continue
		}
		return Remove{ID: old.ID, Why: "member " + peer.Store + " has taken over its address " + old.Address}, true
	}
	return nil, false
}

// planAddition returns a change that adds a live member to the raft configuration as a non-voter,
// if one is missing.
func (v indexedState) planAddition() (Change, bool) {
	for _, peer := range v.Peers {
		if _, known := v.servers[peer.Store]; known || peer.Store == "" || peer.Address == "" || v.idByAddress[peer.Address] != "" {
			continue
		}
		return AddNonvoter{ID: peer.Store, Address: peer.Address}, true
	}
	return nil, false
}

// planDeadRemoval returns a change that removes a server that has been down for so long that it is
// not expected to return. Such a server has usually been demoted to non-voter already. Demotions
// stop at three voters, so one of those three is removed directly, after the separate timeout
// RemoveVoterAfter.
func (v indexedState) planDeadRemoval() (Change, bool) {
	for _, server := range v.sorted {
		down := v.downtime(server.ID)
		if v.isGone(server.ID) && (!server.Voter || down >= v.policy.RemoveVoterAfter) && v.removalBlocker(server) == "" {
			return Remove{ID: server.ID, Why: "not seen for " + down.Round(time.Second).String()}, true
		}
	}
	return nil, false
}
