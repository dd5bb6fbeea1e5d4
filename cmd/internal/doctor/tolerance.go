package doctor

import (
	"slices"
	"strings"

	"sojourn/cluster/quorum"
	"sojourn/http/wire"
)

// votersOf returns, for each member that votes in raft, its availability zone and whether it is
// alive.
func votersOf(members []wire.ClusterMember) []quorum.Voter {
	var voters []quorum.Voter
	for _, m := range members {
		if m.Voter {
			voters = append(voters, quorum.Voter{Zone: m.Zone, Up: m.State == wire.MemberAlive})
		}
	}
	return voters
}

// CheckTolerance reports how many more failures the cluster tolerates, and warns if the loss of one
// zone would cost the quorum. It returns nothing for a single server, or for a cluster without a
// quorum, which CheckCluster reports.
func CheckTolerance(members []wire.ClusterMember) []Finding {
	const check = "quorum"
	voters := votersOf(members)
	tolerance := quorum.Tolerance(voters)
	if len(members) < 2 || tolerance < 0 {
		return nil
	}
	failures := "failures"
	if tolerance == 1 {
		failures = "failure"
	}
	finding := newFinding(check, "the cluster tolerates %d more %s: %d of %d voters are alive, and %d are required",
		tolerance, failures, tolerance+quorum.Size(len(voters)), len(voters), quorum.Size(len(voters)))
	allUp := !slices.ContainsFunc(voters, func(v quorum.Voter) bool { return !v.Up })
	switch {
	case tolerance == 0 && allUp:
		finding = finding.withRemedy(Warning, "run at least three members")
	case tolerance == 0:
		finding = finding.withRemedy(Warning, "restart or replace the members that are down before you stop another one")
	}
	findings := []Finding{finding}
	if zones := quorum.CriticalZones(voters); len(zones) > 0 {
		findings = append(findings, newFinding(check, "the loss of zone %s would cost the quorum", strings.Join(zones, " or ")).
			withRemedy(Warning, "run members in at least three zones, and set cluster.zone on each"))
	}
	return findings
}
