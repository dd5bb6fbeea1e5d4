package cluster

import (
	"log/slog"

	"sojourn/cluster/placement"
)

// NotifyHeard records that a message has just arrived from the member process with the given ID,
// which proves that the process is running. After a member restarts, gossip briefly lists both its
// old and its new process. This proof identifies the new one, even if a wrong clock makes it look
// older.
func (m *Membership) NotifyHeard(id placement.MemberID) {
	t := m.table
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.peers[string(id)]; p != nil {
		t.markHeard(p)
	}
}

// markHeard records that a message has just arrived from the peer p. If p was thought to have been
// replaced by a newer process, markHeard rebuilds the list of live members, so that p can return to
// it. The caller must hold t.mu.
func (t *memberTable) markHeard(p *peer) {
	t.events++
	p.lastHeard = t.events
	if p.stale {
		t.publish()
	}
}

// markStale flags the peers that a newer process has replaced, which shows in that process using
// the same address or data directory. Flagged peers are left out of the list of live members at
// once, whereas gossip takes several more seconds to declare them dead.
func (t *memberTable) markStale() {
	for _, p := range t.peers {
		wasStale := p.stale
		p.stale = p.address == t.address || p.member.Store != "" && p.member.Store == t.self.member.Store
		for _, q := range t.peers {
			same := p.address == q.address || p.member.Store != "" && p.member.Store == q.member.Store
			p.stale = p.stale || same && q.supersedes(p)
		}
		if p.stale && !wasStale {
			t.logs.add(slog.LevelInfo, "member superseded by a newer process", "member", p.member.ID, "name", p.member.Name, "address", p.member.Address)
		}
	}
}

// supersedes reports whether process p has replaced process q, given that they share an address or
// data directory and so cannot both be running. If a message has arrived from either since both
// became known, the latest sender wins. Otherwise the later start time wins, although a wrong clock
// can falsify it. Member IDs break ties. A process that is known to run on a copy always loses.
func (p *peer) supersedes(q *peer) bool {
	switch {
	case p.duplicateOf == q.member.ID, q.duplicateOf == p.member.ID:
		return q.duplicateOf == p.member.ID
	case max(p.lastHeard, q.lastHeard) > max(p.firstSeen, q.firstSeen):
		return p.lastHeard > q.lastHeard
	case !p.started.Equal(q.started):
		return p.started.After(q.started)
	}
	return p.member.ID > q.member.ID
}
