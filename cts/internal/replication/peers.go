package replication

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cluster/incarnation"
	"sojourn/cluster/placement"
)

// peerTracker records when each store was last alive.
type peerTracker struct {
	mu sync.Mutex
	// lastSeen maps each member's store ID to the time at which this member last saw it alive. A
	// member without an entry counts as last seen when tracking started.
	lastSeen  map[string]time.Duration
	startedAt time.Duration
	exited    map[string]bool // stores that are not alive and whose last process has recorded its exit
}

// RefreshPeers records which members of the applied raft configuration are alive, and which have
// exited. lookupEntry returns the stored record of the last process that used a store ID, or false
// if there is none.
func (e *Endpoint) RefreshPeers(applied raft.Configuration, lookupEntry func(store string) (incarnation.Entry, bool)) {
	t := &e.peerInfo
	t.mu.Lock()
	defer t.mu.Unlock()
	peers, now := e.Peers(), e.clock()
	for _, p := range peers {
		t.lastSeen[p.Store] = now
	}
	t.exited = map[string]bool{}
	for _, s := range applied.Servers {
		if !slices.ContainsFunc(peers, func(p placement.Member) bool { return p.Store == string(s.ID) }) {
			entry, found := lookupEntry(string(s.ID))
			t.exited[string(s.ID)] = found && entry.Current == ""
		}
	}
	for store, seen := range t.lastSeen {
		if seen < now && !slices.ContainsFunc(applied.Servers, func(s raft.Server) bool { return string(s.ID) == store }) {
			delete(t.lastSeen, store)
		}
	}
}

// HasExited reports whether a store in the raft configuration was not alive at the last
// RefreshPeers, and the process registry shows that its last process has exited.
func (e *Endpoint) HasExited(store string) bool {
	e.peerInfo.mu.Lock()
	defer e.peerInfo.mu.Unlock()
	return e.peerInfo.exited[store]
}

// LastSeen returns when a store was last known to be alive, on the clock that measures read leases.
// For a store that was never seen, it returns this endpoint's start time.
func (e *Endpoint) LastSeen(store string) time.Duration {
	e.peerInfo.mu.Lock()
	defer e.peerInfo.mu.Unlock()
	return max(e.peerInfo.startedAt, e.peerInfo.lastSeen[store])
}
