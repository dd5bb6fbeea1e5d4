package cluster

import (
	"log/slog"

	"sojourn/cluster/placement"
)

// NotifyHeard records that a message has just arrived from the process id. After a restart, this
// shows which process of a member is the running one, even if its clock was set back.
func (m *Membership) NotifyHeard(id placement.MemberID) {
	t := m.table
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.peers[string(id)]; p != nil {
		t.markHeard(p)
	}
}

// markHeard records that p is running, and puts it back into the view if it looked superseded. The
// caller must hold t.mu.
func (t *memberTable) markHeard(p *peer) {
	t.events++
	p.lastHeard = t.events
	if p.stale {
		t.publish()
	}
}

// markStale flags the peers whose address or data directory a newer process uses. Gossip takes
// several more seconds to declare such peers dead.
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

// supersedes reports whether p is the newer of two processes that cannot run at the same time. A
// process that was heard from after both were known is the newer one. Until then the start times
// decide, which a wrong clock can reverse. Member IDs break ties.
func (p *peer) supersedes(q *peer) bool {
	switch {
	case max(p.lastHeard, q.lastHeard) > max(p.firstSeen, q.firstSeen):
		return p.lastHeard > q.lastHeard
	case !p.started.Equal(q.started):
		return p.started.After(q.started)
	}
	return p.member.ID > q.member.ID
}
