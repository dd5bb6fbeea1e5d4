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
	// LastSeen maps a store ID to the time at which the member was last alive. For a member without
	// an entry, downtime counts from ElectedAt.
	LastSeen map[string]time.Duration
	// Lag maps a non-voter to the number of log entries that it has yet to apply. A non-voter
	// without an entry has not reported its progress and is not promoted.
	Lag map[string]uint64
}

// Policy holds the limits and timeouts for automatic membership changes.
type Policy struct {
	MaxVoters           int           // must be odd
	ReplaceVoterAfter   time.Duration // downtime after which a voter is removed if a non-voter can replace it
	RemoveVoterAfter    time.Duration // downtime after which a voter is removed even without a replacement
	RemoveNonvoterAfter time.Duration // downtime after which a non-voter is removed
	MaxPromoteLag       uint64        // a non-voter that is more log entries behind is not promoted
}

// DefaultPolicy returns the default limits and timeouts, which assume that an operator monitors the
// cluster.
func DefaultPolicy() Policy {
	return Policy{MaxVoters: 5, ReplaceVoterAfter: 10 * time.Minute, RemoveVoterAfter: 72 * time.Hour, RemoveNonvoterAfter: time.Hour, MaxPromoteLag: 500}
}

// Change is one raft configuration change: AddNonvoter, AddVoter, Remove or ChangeAddress.
type Change interface{ change() }

type (
	// AddNonvoter adds a new server to the raft configuration as a non-voter.
	AddNonvoter struct{ ID, Address string }
	// AddVoter promotes a non-voter to voter.
	AddVoter struct{ ID, Address string }
	// Remove removes a server once its read lease has expired. Until then, Reconcile keeps
	// returning the same Remove unless the reason for it goes away.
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
func (Remove) change()        {}
func (ChangeAddress) change() {}

// Reconcile compares the raft configuration with the live members and returns the next change, or
// false if none is due.
//
// Raft rejects two servers with the same address. If members have swapped addresses, their entries
// stay unchanged. This is harmless, because members dial the addresses from gossip and those in the
// configuration are only hints.
func (p Policy) Reconcile(s State) (Change, bool) {
	v := indexState(s)
	if _, in := v.servers[s.Self]; !in || !s.Committed {
		return nil, false
	}
	for _, step := range []func(Policy) (Change, bool){v.planAddressChange, v.planReplacement, v.planAutoPromotion, v.planAddition, v.planDeadRemoval} {
		if c, ok := step(p); ok {
			return c, true
		}
	}
	return nil, false
}

// indexedState is a State with lookup maps, and with servers and peers sorted by ID.
type indexedState struct {
	State
	sorted        []Server
	servers       map[string]Server
	liveAddresses map[string]string // addresses of the live members, by store ID
	idByAddress   map[string]string // store IDs in the raft configuration, by address
}

func indexState(s State) indexedState {
	v := indexedState{State: s, servers: map[string]Server{}, liveAddresses: map[string]string{}, idByAddress: map[string]string{}}
	v.sorted = slices.SortedFunc(slices.Values(s.Servers), func(a, b Server) int { return cmp.Compare(a.ID, b.ID) })
	for _, server := range v.sorted {
		v.servers[server.ID], v.idByAddress[server.Address] = server, server.ID
	}
	for _, p := range s.Peers {
		v.liveAddresses[p.Store] = p.Address
	}
	if _, ok := v.liveAddresses[s.Self]; !ok {
		v.liveAddresses[s.Self] = v.servers[s.Self].Address
	}
	v.Peers = slices.SortedFunc(slices.Values(s.Peers), func(a, b placement.Member) int { return cmp.Compare(a.Store, b.Store) })
	return v
}

func (v indexedState) isAlive(id string) bool { _, ok := v.liveAddresses[id]; return ok }

// planAddressChange returns a change that updates the address of a live server that has moved,
// unless another entry has the new address.
func (v indexedState) planAddressChange(Policy) (Change, bool) {
	for _, server := range v.sorted {
		address, ok := v.liveAddresses[server.ID]
		if !ok || address == "" || address == server.Address || v.idByAddress[address] != "" {
			continue
		}
		return ChangeAddress{ID: server.ID, Address: address, Voter: server.Voter}, true
	}
	return nil, false
}

// planReplacement returns a change that removes a dead server whose address a new member has taken
// over.
func (v indexedState) planReplacement(Policy) (Change, bool) {
	for _, peer := range v.Peers {
		old, taken := v.servers[v.idByAddress[peer.Address]]
		if _, known := v.servers[peer.Store]; known || !taken || v.isAlive(old.ID) || v.removalBlocker(old) != "" {
			continue
		}
		return Remove{ID: old.ID, Why: "member " + peer.Store + " has taken over its address " + old.Address}, true
	}
	return nil, false
}

// planAutoPromotion returns a change that promotes a caught-up non-voter. With three or more
// voters, it does so only if this promotion or the next one makes their number odd.
func (v indexedState) planAutoPromotion(p Policy) (Change, bool) {
	ready := v.promotable(p)
	n := v.countVoters()
	switch {
	case len(ready) == 0 || n+1 > p.MaxVoters:
		return nil, false
	case n%2 == 1 && n > 1 && (len(ready) < 2 || n+2 > p.MaxVoters):
		return nil, false
	}
	return AddVoter{ID: ready[0].ID, Address: v.servers[ready[0].ID].Address}, true
}

// promotable returns the live non-voters that have caught up enough to become voters.
func (v indexedState) promotable(p Policy) []Server {
	var ready []Server
	for _, server := range v.sorted {
		if lag, known := v.Lag[server.ID]; !server.Voter && v.isAlive(server.ID) && known && lag <= p.MaxPromoteLag {
			ready = append(ready, server)
		}
	}
	return ready
}

func (v indexedState) countVoters() int {
	n := 0
	for _, server := range v.sorted {
		if server.Voter {
			n++
		}
	}
	return n
}

// planAddition returns a change that adds a live member to the raft configuration as a non-voter,
// if one is missing.
func (v indexedState) planAddition(Policy) (Change, bool) {
	for _, peer := range v.Peers {
		if _, known := v.servers[peer.Store]; known || peer.Store == "" || peer.Address == "" || v.idByAddress[peer.Address] != "" {
			continue
		}
		return AddNonvoter{ID: peer.Store, Address: peer.Address}, true
	}
	return nil, false
}

// planDeadRemoval returns a change that removes a server that has been down for longer than the
// policy allows.
func (v indexedState) planDeadRemoval(p Policy) (Change, bool) {
	for _, server := range v.sorted {
		if v.isAlive(server.ID) {
			continue
		}
		since, ok := v.LastSeen[server.ID]
		if !ok {
			since = v.ElectedAt
		}
		limit := p.RemoveNonvoterAfter
		if server.Voter {
			if limit = p.RemoveVoterAfter; len(v.promotable(p)) > 0 {
				limit = min(p.ReplaceVoterAfter, p.RemoveVoterAfter)
			}
		}
		if dead := v.Now - since; dead >= limit && v.removalBlocker(server) == "" {
			return Remove{ID: server.ID, Why: "not seen for " + dead.Round(time.Second).String()}, true
		}
	}
	return nil, false
}
