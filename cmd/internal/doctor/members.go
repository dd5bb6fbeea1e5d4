package doctor

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"sojourn/http/wire"
)

// CheckMembers checks the cluster for a lost quorum, duplicate names and slow members. It then adds
// one finding per member, which reports whether the member is alive and has enough disk space.
func CheckMembers(members []wire.ClusterMember) []Finding {
	const check = "members"
	findings := CheckCluster(members)
	quorumLost := slices.ContainsFunc(findings, func(f Finding) bool { return f.Severity == Failure })
	for _, m := range members {
		finding := newFinding(check, "%s at %s: %s", m.Name, m.Address, m.State)
		if len(members) == 1 {
			finding = newFinding(check, "%s is the only member", m.Name)
		}
		switch {
		case m.State == wire.MemberLeft && !m.Voter:
			finding = newFinding(check, "%s at %s has left, and is removed automatically unless it returns", m.Name, m.Address)
		case m.State != wire.MemberAlive && quorumLost:
			finding = finding.withRemedy(Warning, "restart it")
		case m.State != wire.MemberAlive:
			finding = finding.withRemedy(Warning, "restart it, or remove it from the cluster with \"sojourn members remove "+m.ID+"\"")
		case m.Disk == wire.DiskLow, m.Disk == wire.DiskFull:
			finding = newFinding(check, "the disk of %s at %s is %s", m.Name, m.Address, m.Disk).
				withRemedy(Failure, "free some disk space: below limits.minFreeDisk a member cannot be the leader, and if all members are below it, logins fail")
		}
		findings = append(findings, finding)
	}
	return append(findings, describeRoundTrip(members)...)
}

// CheckCluster checks for a lost quorum, duplicate member names and slow members. It returns no
// findings if the cluster is healthy.
func CheckCluster(members []wire.ClusterMember) []Finding {
	const check = "members"
	var findings []Finding
	voters, aliveVoters, names := 0, 0, map[string]int{}
	for _, m := range members {
		alive := m.State == wire.MemberAlive
		if m.Voter {
			voters++
		}
		if m.Voter && alive {
			aliveVoters++
		}
		if alive {
			names[m.Name]++
		}
	}
	if voters > 0 && 2*aliveVoters <= voters {
		remedy := "stop this member, and make it a new cluster with \"sojourn new-cluster DIR NEWDIR --survivor\""
		if slices.ContainsFunc(members, func(m wire.ClusterMember) bool { return m.Standby }) {
			remedy = "run \"sojourn standby promote\" on a standby member"
		}
		findings = append(findings, newFinding(check, "no quorum: %d of %d voting members are reachable, and %d are required", aliveVoters, voters, voters/2+1).
			withRemedy(Failure, "start the other members; if they are permanently lost, "+remedy))
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if names[name] > 1 {
			findings = append(findings, newFinding(check, "%d members have the same name, %s", names[name], name).
				withRemedy(Warning, "give each member a unique name with --name"))
		}
	}
	return slices.Concat(findings, checkSkewedMembers(members), checkSlowMembers(members), checkDistance(members))
}

// CheckVersions warns if the live members run different versions of Sojourn.
func CheckVersions(members []wire.ClusterMember) Finding {
	const check = "versions"
	var versions, descriptions []string
	for _, m := range members {
		if m.State != wire.MemberAlive {
			continue
		}
		versions = append(versions, m.Version)
		descriptions = append(descriptions, m.Name+" "+m.Release())
	}
	if slices.Sort(versions); len(slices.Compact(versions)) < 2 {
		return newFinding(check, "all members run Sojourn %s", strings.Join(slices.Compact(versions), ""))
	}
	return newFinding(check, "members run different versions: %s", strings.Join(descriptions, ", ")).withRemedy(Warning, "finish the rolling upgrade")
}

// CheckFeatureLevel reports the cluster's feature level, and warns if members keep it from rising. It
// returns no finding for a server that has no feature level.
func CheckFeatureLevel(members []wire.ClusterMember) []Finding {
	const check = "feature level"
	level := 0
	var blockers []string
	for _, m := range members {
		level = max(level, m.FeatureLevel)
		if m.BlocksFeatureLevel != "" {
			blockers = append(blockers, cmp.Or(m.Name, m.ID)+" "+m.BlocksFeatureLevel)
		}
	}
	switch {
	case level == 0:
		return nil
	case len(blockers) == 0:
		return []Finding{newFinding(check, "the cluster has feature level %d", level)}
	}
	return []Finding{newFinding(check, "the cluster stays at feature level %d, so the features of the new release are off: %s", level, strings.Join(blockers, ", ")).
		withRemedy(Warning, "when you no longer need a rollback, run the new release without cluster.compatibleWith on every member, and remove members that are gone")}
}

// A member counts as slow if a login or disk flush takes slowFactor times as long as on the other
// members, and the difference is large enough for users to notice.
const (
	slowFactor         = 3
	minLoginLagSeconds = 0.05
	minFlushLagSeconds = 0.02
)

// checkSlowMembers warns about members whose logins or disk flushes are much slower than those of
// the other members.
func checkSlowMembers(members []wire.ClusterMember) []Finding {
	var findings []Finding
	for i, m := range members {
		others := slices.Delete(slices.Clone(members), i, i+1)
		login := func(m wire.ClusterMember) *float64 { return m.Median }
		flush := func(m wire.ClusterMember) *float64 { return m.Flush }
		if median, isSlow := isMuchSlower(m, others, login, minLoginLagSeconds); isSlow {
			findings = append(findings, newFinding("members", "%s is slow: a login takes %.3f s, compared with %.3f s on other members", m.Name, *m.Median, median).
				withRemedy(Warning, "check the CPU and the network of its machine"))
		}
		if median, isSlow := isMuchSlower(m, others, flush, minFlushLagSeconds); isSlow {
			findings = append(findings, newFinding("members", "the disk of %s is slow: a flush takes %.3f s, compared with %.3f s on other members", m.Name, *m.Flush, median).
				withRemedy(Warning, "check what else uses the disk; logins on all members wait for the leader's disk"))
		}
	}
	return findings
}

// isMuchSlower returns the median of metric among others, and whether m's value is both more than
// slowFactor times that median and more than minLagSeconds above it. metric returns a duration in
// seconds, or nil if it is unknown.
func isMuchSlower(m wire.ClusterMember, others []wire.ClusterMember, metric func(wire.ClusterMember) *float64, minLagSeconds float64) (median float64, isSlow bool) {
	var known []float64
	for _, other := range others {
		if seconds := metric(other); seconds != nil {
			known = append(known, *seconds)
		}
	}
	own := metric(m)
	if own == nil || len(known) == 0 {
		return 0, false
	}
	slices.Sort(known)
	median = known[len(known)/2]
	return median, *own > slowFactor*median && *own > median+minLagSeconds
}
