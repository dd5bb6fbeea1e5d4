package doctor

import (
	"slices"

	"sojourn/http/wire"
)

const (
	// distantSeconds is the network round-trip time from the leader to a quorum at which logins
	// become noticeably slower. From this value on, the doctor command also reports the delay per
	// login.
	distantSeconds = 0.01
	// maxRoundTripSeconds is the network round-trip time from the leader to a quorum above which
	// the doctor command warns that read leases may expire before they are renewed. It assumes the
	// default lease duration, and leaves a margin for retransmissions.
	maxRoundTripSeconds = 0.25
)

// checkDistance returns warnings about network latency in the cluster: one for each member that is
// too slow to get a read lease, and one if the leader's round-trip time to a quorum is so long that
// read leases may expire before they are renewed.
func checkDistance(members []wire.ClusterMember) []Finding {
	const check = "members"
	var findings []Finding
	for _, m := range members {
		switch {
		case m.RoundTrip == nil:
		case m.ReadIndex:
			findings = append(findings, newFinding(check, "%s has no read lease because it is much slower than the quorum: each of its reads waits for the leader, which is %.0f ms away", m.Name, *m.RoundTrip*1000).
				withRemedy(Warning, "check its network and disk, or send clients to the other members; the others are not slowed down"))
		case m.Leader && *m.RoundTrip > maxRoundTripSeconds:
			findings = append(findings, newFinding(check, "the leader %s is %.0f ms away from a quorum, so read leases may expire before they are renewed", m.Name, *m.RoundTrip*1000).
				withRemedy(Warning, "move a quorum of voters closer together, or raise cluster.slow on all members"))
		}
	}
	return findings
}

// describeRoundTrip returns an informational finding with the network round-trip time from the
// leader to a quorum and, if that time is noticeable, the delay that it adds to a login. It returns
// nil if the time is unknown.
func describeRoundTrip(members []wire.ClusterMember) []Finding {
	i := slices.IndexFunc(members, func(m wire.ClusterMember) bool { return m.Leader && m.RoundTrip != nil })
	if i < 0 {
		return nil
	}
	seconds := *members[i].RoundTrip
	if seconds < distantSeconds {
		return []Finding{newFinding("members", "the round trip from the leader to a quorum is %.1f ms", seconds*1000)}
	}
	return []Finding{newFinding("members", "the round trip from the leader to a quorum is %.0f ms, which adds about %.0f ms to a login at a follower", seconds*1000, 4*seconds*1000)}
}
