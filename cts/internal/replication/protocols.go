package replication

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cluster/incarnation"
	"sojourn/cluster/placement"
)

// peerTracker records the protocol version of each store and when it was last alive.
type peerTracker struct {
	mu        sync.Mutex
	protocols map[string]int // protocol version of each store when it was last seen
	// lastSeen maps each member's store ID to the time at which this member last saw it alive. A
	// member without an entry counts as last seen when tracking started.
	lastSeen    map[string]time.Duration
	startedAt   time.Duration
	exited      map[string]bool // stores that are not alive and whose last process has recorded its exit
	minProtocol atomic.Int64    // lowest protocol version of all members in the raft configuration
}

// RefreshPeers records which members are alive, and recomputes the lowest protocol version of the
// members in the applied raft configuration. lookupEntry supplies the versions of members that are
// down: it returns the stored record of the last process that used a store ID, or false if there is
// none.
func (e *Endpoint) RefreshPeers(applied raft.Configuration, lookupEntry func(store string) (incarnation.Entry, bool)) {
	t := &e.peerInfo
	t.mu.Lock()
	defer t.mu.Unlock()
	peers, now := e.Peers(), e.clock()
	for _, p := range peers {
		t.lastSeen[p.Store], t.protocols[p.Store] = now, p.Protocol
	}
	oldest := placement.Protocol
	t.exited = map[string]bool{}
	for _, s := range applied.Servers {
		if !slices.ContainsFunc(peers, func(p placement.Member) bool { return p.Store == string(s.ID) }) {
			entry, found := lookupEntry(string(s.ID))
			t.exited[string(s.ID)] = found && entry.Current == ""
		}
		oldest = min(oldest, t.findProtocol(string(s.ID), peers, lookupEntry))
	}
	t.minProtocol.Store(int64(oldest))
	for store, seen := range t.lastSeen {
		if seen < now && !slices.ContainsFunc(applied.Servers, func(s raft.Server) bool { return string(s.ID) == store }) {
			delete(t.lastSeen, store)
			delete(t.protocols, store)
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

// findProtocol returns the cluster protocol version of the member with the given store ID. It
// tries, in order: the live members in peers, the stored record of the member's last process
// (lookupEntry), and the version that the member had when it was last seen. Without any of these,
// it assumes this release's version.
func (t *peerTracker) findProtocol(store string, peers []placement.Member, lookupEntry func(string) (incarnation.Entry, bool)) int {
	sameStore := func(p placement.Member) bool { return p.Store == store }
	older := func(p placement.Member) bool { return sameStore(p) && p.Protocol < placement.Protocol }
	if slices.ContainsFunc(peers, sameStore) && !slices.ContainsFunc(peers, older) {
		return placement.Protocol // the usual case, which needs no registry lookup
	}
	entry, hasEntry := lookupEntry(store)
	for _, p := range peers {
		if older(p) && !entry.IsRetired(p.ID) { // gossip still lists a killed process for several seconds
			return p.Protocol
		}
	}
	lastSeen, wasSeen := t.protocols[store]
	switch {
	case entry.Protocol != 0:
		return entry.Protocol
	case wasSeen:
		return lastSeen
	case hasEntry:
		return placement.OldestProtocol - 1 // releases before 0.4.0 did not record their protocol version
	}
	return placement.Protocol
}

// LastSeen returns when a store was last known to be alive, on the clock that measures read leases.
// For a store that was never seen, it returns this endpoint's start time.
func (e *Endpoint) LastSeen(store string) time.Duration {
	e.peerInfo.mu.Lock()
	defer e.peerInfo.mu.Unlock()
	return max(e.peerInfo.startedAt, e.peerInfo.lastSeen[store])
}

// AllSupport reports whether every member in the raft configuration supported the given protocol
// version at the last RefreshPeers.
func (e *Endpoint) AllSupport(protocol int) bool {
	return e.peerInfo.minProtocol.Load() >= int64(protocol)
}

// Supports reports whether the cluster has enabled a feature. It does not block.
func (e *Endpoint) Supports(f placement.Feature) bool { return e.AllSupport(int(f)) }
