package cluster

import (
	"net/netip"
	"slices"
	"sync"
)

// seedTracker records what the configured seeds resolve to, and which of those addresses have
// responded. The zero value is ready to use.
type seedTracker struct {
	mu        sync.Mutex
	addresses map[string][]seedAddress // by seed; a seed that has never resolved has no entry
}

type seedAddress struct {
	netip.AddrPort
	answered bool // the latest attempt to join the address succeeded
}

// setAddresses stores the IP addresses to which a seed (a configured HOST:PORT for joining the
// cluster) has just resolved, replacing the previous ones. An address that had already responded
// stays marked as such.
func (t *seedTracker) setAddresses(seed string, resolved []netip.AddrPort) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.addresses == nil {
		t.addresses = map[string][]seedAddress{}
	}
	next := make([]seedAddress, len(resolved))
	for i, a := range resolved {
		next[i] = seedAddress{a, slices.Contains(t.addresses[seed], seedAddress{a, true})}
	}
	t.addresses[seed] = next
}

// setAnswered records whether a member responded to the latest attempt to join the cluster through
// a seed address (IP:PORT).
func (t *seedTracker) setAnswered(address string, answered bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, addresses := range t.addresses {
		for i := range addresses {
			if addresses[i].String() == address {
				addresses[i].answered = answered
			}
		}
	}
}

// unanswered returns the addresses of a seed (a configured HOST:PORT for joining the cluster) at
// which no member has responded or is known to be alive. If the seed's name has not resolved, it
// returns the seed itself. A name with IPv4 and IPv6 addresses lists each member twice, so only the
// address family with fewer unanswered addresses is returned.
func (t *seedTracker) unanswered(seed string, hasLiveMember func(address string) bool) []string {
	t.mu.Lock()
	addresses := slices.Clone(t.addresses[seed])
	t.mu.Unlock()
	if len(addresses) == 0 {
		return []string{seed}
	}
	byFamily := map[bool][]string{}
	for _, a := range addresses {
		missing := byFamily[a.Addr().Is4()]
		if !a.answered && !hasLiveMember(a.String()) {
			missing = append(missing, a.String())
		}
		byFamily[a.Addr().Is4()] = missing
	}
	v4, hasV4 := byFamily[true]
	if v6, hasV6 := byFamily[false]; !hasV4 || hasV6 && len(v6) < len(v4) {
		return v6
	}
	return v4
}

// UnansweredSeeds returns, sorted, the configured join addresses (seeds) at which no member has
// responded. An empty result means that this member has discovered the members at all seeds.
func (m *Membership) UnansweredSeeds() []string {
	var all []string
	for _, seed := range m.config.Seeds {
		all = append(all, m.seeds.unanswered(seed, m.table.hasLiveMember)...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
