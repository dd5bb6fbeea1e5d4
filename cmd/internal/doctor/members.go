package doctor

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"sojourn/http/wire"
)

// Members says of each member that a running one knows whether it takes part.
func Members(all []wire.ClusterMember) []Finding {
	const check = "members"
	found := Cluster(all)
	lost := slices.ContainsFunc(found, func(f Finding) bool { return f.Verdict == Fault })
	for _, m := range all {
		one := well(check, "%s at %s: %s", m.Name, m.Address, m.State)
		if len(all) == 1 {
			one = well(check, "%s is the only member", m.Name)
		}
		switch {
		case m.State != wire.MemberAlive && lost:
			one = one.but(Warning, "restart it")
		case m.State != wire.MemberAlive:
			one = one.but(Warning, "restart it, or remove it from the cluster with \"sojourn members remove "+m.ID+"\"")
		case m.Disk == wire.DiskLow, m.Disk == wire.DiskFull:
			one = well(check, "the disk of %s at %s is %s", m.Name, m.Address, m.Disk).
				but(Fault, "free some disk space: below limits.minFreeDisk a member cannot be the leader, and if all members are below it, logins fail")
		}
		found = append(found, one)
	}
	return found
}

// Cluster says what is wrong with the members together: nothing if there is no finding.
func Cluster(all []wire.ClusterMember) []Finding {
	const check = "members"
	var found []Finding
	voters, there, names := 0, 0, map[string]int{}
	for _, m := range all {
		alive := m.State == wire.MemberAlive
		if m.Voter {
			voters++
		}
		if m.Voter && alive {
			there++
		}
		if alive {
			names[m.Name]++
		}
	}
	if voters > 0 && 2*there <= voters {
		found = append(found, well(check, "no quorum: %d of %d voting members are reachable, and %d are required", there, voters, voters/2+1).
			but(Fault, "start the other members; if they are permanently lost, stop this member, run \"sojourn backup FILE --data DIR\" and restore the backup into a new cluster"))
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if names[name] > 1 {
			found = append(found, well(check, "%d members have the same name, %s", names[name], name).
				but(Warning, "give each member a unique name with --name"))
		}
	}
	return append(found, slow(all)...)
}

// Versions compares the programs of members. One that does not tell its release is of one before
// those that do.
func Versions(all []wire.ClusterMember) Finding {
	const check = "versions"
	var programs, texts []string
	for _, m := range all {
		if m.State != wire.MemberAlive {
			continue
		}
		programs = append(programs, m.Version)
		texts = append(texts, m.Name+" "+cmp.Or(m.Release(), "an earlier release"))
	}
	if slices.Sort(programs); len(slices.Compact(programs)) < 2 {
		return well(check, "all members run Sojourn %s", strings.Join(slices.Compact(programs), ""))
	}
	return well(check, "members run different versions: %s", strings.Join(texts, ", ")).but(Warning, "finish the rolling upgrade")
}

// Something is slow if it takes so many times as long at a member as at the others, and so much
// longer that somebody notices.
const (
	slowTimes = 3
	slowLogin = 0.05 // seconds
	slowFlush = 0.02
)

// slow says which members are much slower than the others, and which disks.
func slow(all []wire.ClusterMember) []Finding {
	var found []Finding
	for i, m := range all {
		others := slices.Delete(slices.Clone(all), i, i+1)
		login := func(m wire.ClusterMember) *float64 { return m.Median }
		flush := func(m wire.ClusterMember) *float64 { return m.Flush }
		if usual, is := slower(m, others, login, slowLogin); is {
			found = append(found, well("members", "%s is slow: a login takes %.3f s, compared with %.3f s on other members", m.Name, *m.Median, usual).
				but(Warning, "check the CPU and the network of its machine"))
		}
		if usual, is := slower(m, others, flush, slowFlush); is {
			found = append(found, well("members", "the disk of %s is slow: a flush takes %.3f s, compared with %.3f s on other members", m.Name, *m.Flush, usual).
				but(Warning, "check what else uses the disk; logins on all members wait for the leader's disk"))
		}
	}
	return found
}

// slower compares what is measured at a member with what is usual at the others.
func slower(m wire.ClusterMember, others []wire.ClusterMember, measured func(wire.ClusterMember) *float64, least float64) (usual float64, is bool) {
	var known []float64
	for _, other := range others {
		if seconds := measured(other); seconds != nil {
			known = append(known, *seconds)
		}
	}
	own := measured(m)
	if own == nil || len(known) == 0 {
		return 0, false
	}
	slices.Sort(known)
	usual = known[len(known)/2]
	return usual, *own > slowTimes*usual && *own > usual+least
}
