package replication

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cluster/placement"
	"sojourn/cluster/runs"
	"sojourn/cts/record"
)

// acquaintances is what this process knows about the other stores.
type acquaintances struct {
	mu        sync.Mutex
	protocols map[string]int // of each store, when it was last seen
	// seen is when stores were seen last; who was not seen since began is taken to
	// have been there then.
	seen   map[string]time.Duration
	began  time.Duration
	oldest atomic.Int64 // protocol of those that apply the log
}

// Look notes which stores are alive, and the oldest protocol of those that apply the log. registered
// returns a store's entry in the replicated registry of runs, and false if it has none.
func (e *Endpoint) Look(applied raft.Configuration, registered func(store string) (runs.Folder, bool)) {
	k := &e.known
	k.mu.Lock()
	defer k.mu.Unlock()
	peers, now := e.Peers(), e.clock()
	for _, p := range peers {
		k.seen[p.Store], k.protocols[p.Store] = now, p.Protocol
	}
	oldest := placement.Protocol
	for _, s := range applied.Servers {
		oldest = min(oldest, k.findProtocol(string(s.ID), peers, registered))
	}
	k.oldest.Store(int64(oldest))
}

// findProtocol returns a store's protocol from the best source: its running process, its entry in the
// registry, or the process that was last seen. A store without any of these counts as of this release.
func (k *acquaintances) findProtocol(store string, peers []placement.Member, registered func(string) (runs.Folder, bool)) int {
	sameStore := func(p placement.Member) bool { return p.Store == store }
	older := func(p placement.Member) bool { return sameStore(p) && p.Protocol < placement.Protocol }
	if slices.ContainsFunc(peers, sameStore) && !slices.ContainsFunc(peers, older) {
		return placement.Protocol // the usual case needs no read
	}
	entry, hasEntry := registered(store)
	for _, p := range peers {
		if older(p) && !entry.Over(p.ID) { // gossip goes on listing a killed process for some seconds
			return p.Protocol
		}
	}
	lastSeen, wasSeen := k.protocols[store]
	switch {
	case entry.Protocol != 0:
		return entry.Protocol
	case wasSeen:
		return lastSeen
	case hasEntry:
		return placement.SeventhRelease // the last one that registered no protocol
	}
	return placement.Protocol
}

// SeenAt is when a store was seen last, by the clock of leases.
func (e *Endpoint) SeenAt(store string) time.Duration {
	e.known.mu.Lock()
	defer e.known.mu.Unlock()
	return max(e.known.began, e.known.seen[store])
}

// AllSpeak reports whether every member that applies the log speaks a protocol.
func (e *Endpoint) AllSpeak(protocol int) bool { return e.known.oldest.Load() >= int64(protocol) }

// ErrOlder says that what is asked for is not known to all members.
func ErrOlder() error {
	return record.Unavailable("a member of the cluster runs an older release: finish the rolling upgrade first")
}
