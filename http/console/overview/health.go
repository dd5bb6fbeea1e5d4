package overview

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"sojourn/http/console/cluster"
	"sojourn/http/console/ui"
	"sojourn/http/logbook"
	"sojourn/http/wire"
)

// healthLevel is the overall state of the cluster, which selects the overview's icon and color.
type healthLevel string

const (
	levelOK      healthLevel = "ok"
	levelWarning healthLevel = "warning" // logins work, but something needs an operator's attention
	levelDown    healthLevel = "down"    // logins are unavailable, or those of a journey fail
)

// healthSummary is the status banner at the top of the overview.
type healthSummary struct {
	Level healthLevel
	Title string   // the most important finding
	Notes []string // further warnings and notes
}

// healthInput holds the data from which assessHealth computes the cluster's health.
type healthInput struct {
	Now time.Time
	// NotReadyReason is why this member cannot serve logins, or empty if it can.
	NotReadyReason string
	// Members lists the cluster's members. It is empty if the viewer may not see them.
	Members []wire.ClusterMember
	Minutes []logbook.Minute // login counts for each complete minute, oldest first
	// Unhealthy lists the journeys with server errors or denials, the worst first.
	Unhealthy []unhealthyJourney
	// IsJustRepaired is true if recent failures belong to a version of a journey that has been replaced.
	IsJustRepaired bool
	// LacksFigures is true if the login statistics could not be loaded.
	LacksFigures bool
}

// assessHealth summarizes the cluster's health for the overview, with the most important problem as
// the title.
func assessHealth(input healthInput) healthSummary {
	if input.NotReadyReason != "" {
		return healthSummary{levelDown, "Logins are unavailable on this member: " + input.NotReadyReason + ".", nil}
	}
	if isLeaderless(input.Members) {
		return healthSummary{levelDown, "Logins are unavailable: the cluster is electing a leader.", nil}
	}
	var loginWarnings []string
	if !input.IsJustRepaired {
		loginWarnings = loginFailureWarnings(input.Minutes)
	}
	if len(input.Unhealthy) > 0 { // the overview lists the others with their errors
		loginWarnings = slices.Insert(loginWarnings, 0, input.Unhealthy[0].Summary())
	}
	warnings := slices.Concat(loginWarnings, unreachableWarnings(input.Members, input.Now), clockWarnings(input.Members), diskWarnings(input.Members))
	s := healthSummary{levelOK, "Logins work.", nil}
	switch aliveCount := countAlive(input.Members); {
	case len(input.Unhealthy) > 0 && input.Unhealthy[0].IsDown():
		s = healthSummary{Level: levelDown, Title: warnings[0], Notes: warnings[1:]}
	case len(loginWarnings) > 0:
		s = healthSummary{Level: levelWarning, Title: warnings[0], Notes: warnings[1:]}
	case input.LacksFigures:
		s = healthSummary{Level: levelWarning, Title: "It is unknown whether logins work.", Notes: warnings}
	case len(warnings) > 0:
		s = healthSummary{Level: levelWarning, Title: "Logins work. " + warnings[0], Notes: warnings[1:]}
	case aliveCount > 1:
		s.Title += fmt.Sprintf(" All %d members are up.", aliveCount)
	}
	s.Notes = slices.Concat(s.Notes, mixedReleaseNotes(input.Members))
	return s
}

func countAlive(members []wire.ClusterMember) (n int) {
	for _, m := range members {
		if m.State == wire.MemberAlive {
			n++
		}
	}
	return n
}

// isLeaderless reports whether members is not empty and none of them is the raft leader.
func isLeaderless(members []wire.ClusterMember) bool {
	return len(members) > 0 && !slices.ContainsFunc(members, func(m wire.ClusterMember) bool { return m.Leader })
}

// The overview warns if no login succeeded in the last failureWindowMinutes minutes and at least
// minFailuresToWarn failed.
const (
	failureWindowMinutes = 5
	minFailuresToWarn    = 10
)

// loginFailureWarnings returns a warning if all logins of the last few minutes failed and there
// were at least minFailuresToWarn of them. Otherwise it returns nil.
func loginFailureWarnings(minutes []logbook.Minute) []string {
	failed := 0
	for _, m := range minutes[max(0, len(minutes)-failureWindowMinutes):] {
		if m.Succeeded > 0 {
			return nil
		}
		failed += m.Failed
	}
	if failed < minFailuresToWarn {
		return nil
	}
	return []string{fmt.Sprintf("All %s logins of the last %d minutes failed.", ui.Number(failed), failureWindowMinutes)}
}

// unreachableWarnings returns a warning that says which members are unreachable and when they were
// last seen, or nil if all are reachable.
func unreachableWarnings(members []wire.ClusterMember, now time.Time) []string {
	var unreachable []string
	var since time.Time
	for _, m := range members {
		if (cluster.Member{ClusterMember: m}).IsUnreachable() {
			unreachable = append(unreachable, memberName(m))
			if m.LastSeen != nil && (since.IsZero() || m.LastSeen.Before(since)) {
				since = *m.LastSeen
			}
		}
	}
	var msg string
	switch len(unreachable) {
	case 0:
		return nil
	case 1:
		msg = unreachable[0] + " is unreachable"
	default:
		msg = fmt.Sprintf("%d of %d members are unreachable", len(unreachable), countAlive(members)+len(unreachable))
	}
	if !since.IsZero() {
		msg += ", last seen " + ui.Ago(now.Sub(since))
	}
	return []string{msg + "."}
}

// clockWarnings returns a warning for each member that is out of service because of its clock.
func clockWarnings(members []wire.ClusterMember) (warnings []string) {
	for _, m := range members {
		if m.ClockSkewed {
			warnings = append(warnings, memberName(m)+" serves no logins, because its clock is wrong.")
		}
	}
	return warnings
}

// diskWarnings returns a warning for each member whose disk is full or nearly full.
func diskWarnings(members []wire.ClusterMember) (warnings []string) {
	for _, m := range members {
		switch m.Disk {
		case wire.DiskFull:
			warnings = append(warnings, "The disk of "+memberName(m)+" is full.")
		case wire.DiskLow:
			warnings = append(warnings, "The disk of "+memberName(m)+" is nearly full.")
		}
	}
	return warnings
}

// mixedReleaseNotes returns a note that lists which live members run which release, or nil if they
// all run the same release.
func mixedReleaseNotes(members []wire.ClusterMember) []string {
	membersByVersion := map[string][]string{}
	var order []string
	for _, m := range members {
		version := m.Release()
		if m.State != wire.MemberAlive || version == "" {
			continue
		}
		if membersByVersion[version] == nil {
			order = append(order, version)
		}
		membersByVersion[version] = append(membersByVersion[version], memberName(m))
	}
	if len(order) < 2 {
		return nil
	}
	parts := make([]string, len(order))
	for i, version := range order {
		verb := " runs "
		if len(membersByVersion[version]) > 1 {
			verb = " run "
		}
		parts[i] = ui.List(membersByVersion[version]) + verb + version
	}
	return []string{fmt.Sprintf("%d releases are running: %s.", len(order), strings.Join(parts, "; "))}
}

func memberName(m wire.ClusterMember) string { return cluster.Member{ClusterMember: m}.DisplayName() }
