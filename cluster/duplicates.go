package cluster

import "sojourn/cluster/placement"

// FindHolder returns the live process that uses the data directory with the ID store, and its gossip
// address. If gossip lists several, it prefers the one with the ID last. A process that is exiting
// does not count.
func (m *Membership) FindHolder(store string, last placement.MemberID) (id placement.MemberID, address string, ok bool) {
	t := m.table
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.peers {
		if p.member.Store != store || p.leaving || p.refused {
			continue
		}
		if p.member.ID == last {
			return last, p.address, true
		}
		if !p.stale {
			id = p.member.ID
			address = p.address
		}
	}
	return id, address, id != ""
}

// NotifyDuplicate records that the process duplicate runs on a copy of the data directory of the
// process holder, which has just responded. If gossip has learned of the duplicate through another
// member, it stays out of the view for as long as the holder is alive.
func (m *Membership) NotifyDuplicate(duplicate, holder placement.MemberID) {
	t := m.table
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.peers[string(duplicate)]; p != nil {
		p.duplicateOf = holder
		if h := t.peers[string(holder)]; h != nil {
			h.duplicateOf = ""
		}
		t.publish()
	}
}
