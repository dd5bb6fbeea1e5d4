package doctor

import "sojourn/http/wire"

// checkSkewedMembers returns a warning for each member that has taken itself out of service because
// its clock differs from the majority's.
func checkSkewedMembers(members []wire.ClusterMember) []Finding {
	var findings []Finding
	for _, m := range members {
		if m.ClockSkewed {
			findings = append(findings, newFinding("members", "%s serves no requests, because its clock differs from the other members' clocks", m.Name).
				withRemedy(Warning, "synchronize its clock with NTP, after which it recovers without a restart"))
		}
	}
	return findings
}
