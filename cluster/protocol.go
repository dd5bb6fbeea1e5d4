package cluster

import (
	"fmt"

	"sojourn/cluster/placement"
)

// checkProtocol returns an error, with advice for the operator, if this member and another have no
// protocol version in common.
func checkProtocol(self, other metadata) error {
	var advice string
	switch {
	case other.oldestProtocol > self.member.Protocol:
		advice = "its cluster requires a release after " + placement.CurrentRelease + ", so upgrade this member"
	case other.member.Protocol >= self.oldestProtocol:
		return nil
	case other.member.Protocol < placement.OldestProtocol:
		advice = fmt.Sprintf("it runs a release before %[1]s, which cannot share a cluster with %[2]s, so upgrade its cluster to %[1]s first, or stop it and start it with %[2]s",
			placement.PreviousRelease, placement.CurrentRelease)
	default:
		advice = fmt.Sprintf("it runs release %s, but the cluster's feature level has risen, so upgrade it to %s", placement.PreviousRelease, placement.CurrentRelease)
	}
	return fmt.Errorf("supports protocol versions %d to %d, but this member supports %d to %d: %s",
		other.oldestProtocol, other.member.Protocol, self.oldestProtocol, self.member.Protocol, advice)
}

// RequireProtocol makes this member refuse all members that do not support the given protocol
// version, including those that it has already accepted, and gossips the requirement. It never
// lowers the requirement.
func (m *Membership) RequireProtocol(oldest int) error {
	if err := m.announce(func(md *metadata) { md.oldestProtocol = max(md.oldestProtocol, oldest) }); err != nil {
		return err
	}
	m.table.refuseOutdatedPeers()
	return nil
}

// refuseOutdatedPeers removes the peers from the view whose protocol this member no longer supports.
func (t *memberTable) refuseOutdatedPeers() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, p := range t.peers {
		if err := checkProtocol(t.self, p.metadata); err != nil {
			t.rejectPeer(id, p.address, p.member.Name, err)
		}
	}
}
