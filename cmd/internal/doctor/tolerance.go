package doctor

import (
	"strings"

	"sojourn/http/manage/members"
	"sojourn/http/wire"
)

// CheckTolerance reports how many more failures the cluster tolerates, and warns if the loss of one
// zone would cost the quorum. It returns nothing for a single server, or for a cluster without a
// quorum, which CheckCluster reports.
func CheckTolerance(all []wire.ClusterMember) []Finding {
	const check = "quorum"
	quorum := members.QuorumOf(all)
	tolerance := quorum.Tolerance()
	if len(all) < 2 || tolerance < 0 {
		return nil
	}
	failures := "failures"
	if tolerance == 1 {
		failures = "failure"
	}
	finding := newFinding(check, "the cluster tolerates %d more %s: %d of %d voters are alive, and %d are required",
		tolerance, failures, quorum.Alive, quorum.Voters, quorum.Required)
	switch {
	case tolerance == 0 && quorum.Alive == quorum.Voters:
		finding = finding.withRemedy(Warning, "run at least three members")
	case tolerance == 0:
		finding = finding.withRemedy(Warning, "restart or replace the members that are down before you stop another one")
	}
	findings := []Finding{finding}
	if zones := quorum.CriticalZones; len(zones) > 0 {
		findings = append(findings, newFinding(check, "the loss of zone %s would cost the quorum", strings.Join(zones, " or ")).
			withRemedy(Warning, "run members in at least three zones, and set cluster.zone on each"))
	}
	return findings
}
