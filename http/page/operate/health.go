package operate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"sojourn/http/logbook"
	"sojourn/http/wire"
)

// level is how well it is.
type level string

const (
	well level = "well"
	look level = "look" // people can log in, and somebody has to look after something
	down level = "down" // nobody can log in
)

// standing answers whether it is well.
type standing struct {
	Level level
	Title string   // what matters most
	Also  []string // what else there is to know
}

// known is what a standing is judged by.
type known struct {
	Now time.Time
	// Down says why this member answers no logins, empty when it does.
	Down string
	// Members are those of the cluster, none for who does not see them.
	Members []wire.ClusterMember
	Minutes []logbook.Minute // whole ones, the latest last
}

// judge finds what an operator has to know first.
func judge(k known) standing {
	if k.Down != "" {
		return standing{down, "Logins are unavailable on this member: " + k.Down + ".", nil}
	}
	if leaderless(k.Members) {
		return standing{down, "Logins are unavailable: the cluster is electing a leader.", nil}
	}
	worries := slices.Concat(failing(k.Minutes), absent(k.Members, k.Now), disks(k.Members))
	s := standing{well, "Logins work.", nil}
	switch there := alive(k.Members); {
	case len(worries) > 0:
		s = standing{look, "Logins work. " + worries[0], worries[1:]}
		if len(failing(k.Minutes)) > 0 {
			s.Title = worries[0]
		}
	case there > 1:
		s.Title += fmt.Sprintf(" All %d members are up.", there)
	}
	s.Also = slices.Concat(s.Also, releases(k.Members))
	return s
}

func alive(all []wire.ClusterMember) (n int) {
	for _, m := range all {
		if m.State == wire.MemberAlive {
			n++
		}
	}
	return n
}

// leaderless reports whether there are members and none leads them.
func leaderless(all []wire.ClusterMember) bool {
	return len(all) > 0 && !slices.ContainsFunc(all, func(m wire.ClusterMember) bool { return m.Leader })
}

// What makes failures a worry: all logins of some minutes, and more than a few.
const (
	failingMinutes = 5
	failingLogins  = 10
)

func failing(minutes []logbook.Minute) []string {
	failed := 0
	for _, m := range minutes[max(0, len(minutes)-failingMinutes):] {
		if m.Succeeded > 0 {
			return nil
		}
		failed += m.Failed
	}
	if failed < failingLogins {
		return nil
	}
	return []string{fmt.Sprintf("All %s logins of the last %d minutes failed.", number(failed), failingMinutes)}
}

// absent tells who is away, and for how long.
func absent(all []wire.ClusterMember, now time.Time) []string {
	var gone []string
	var since time.Time
	for _, m := range all {
		if away(m) {
			gone = append(gone, named(m))
			if m.LastSeen != nil && (since.IsZero() || m.LastSeen.Before(since)) {
				since = *m.LastSeen
			}
		}
	}
	var text string
	switch len(gone) {
	case 0:
		return nil
	case 1:
		text = gone[0] + " is unreachable"
	default:
		text = fmt.Sprintf("%d of %d members are unreachable", len(gone), alive(all)+len(gone))
	}
	if !since.IsZero() {
		text += ", last seen " + ago(now.Sub(since))
	}
	return []string{text + "."}
}

func away(m wire.ClusterMember) bool {
	return m.State == wire.MemberDead || m.State == wire.MemberUnknown
}

func ago(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < 2*time.Minute:
		return "a moment ago"
	case d < 2*time.Hour:
		return fmt.Sprintf("%d minutes ago", int(d.Minutes()))
	case d < 2*day:
		return fmt.Sprintf("%d hours ago", int(d.Hours()))
	}
	return fmt.Sprintf("%d days ago", d/day)
}

// disks names those whose disk is short of room.
func disks(all []wire.ClusterMember) (worries []string) {
	for _, m := range all {
		switch m.Disk {
		case wire.DiskFull:
			worries = append(worries, "The disk of "+named(m)+" is full.")
		case wire.DiskLow:
			worries = append(worries, "The disk of "+named(m)+" is nearly full.")
		}
	}
	return worries
}

// releases says which members run what, while that is not the same everywhere.
func releases(all []wire.ClusterMember) []string {
	run := map[string][]string{}
	var order []string
	for _, m := range all {
		version := m.Release()
		if m.State != wire.MemberAlive || version == "" {
			continue
		}
		if run[version] == nil {
			order = append(order, version)
		}
		run[version] = append(run[version], named(m))
	}
	if len(order) < 2 {
		return nil
	}
	parts := make([]string, len(order))
	for i, version := range order {
		verb := " runs "
		if len(run[version]) > 1 {
			verb = " run "
		}
		parts[i] = enumerate(run[version]) + verb + version
	}
	return []string{fmt.Sprintf("%d releases are running: %s.", len(order), strings.Join(parts, "; "))}
}

// enumerate writes "a, b and c".
func enumerate(names []string) string {
	if len(names) == 1 {
		return names[0]
	}
	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}

func named(m wire.ClusterMember) string {
	if m.Name == "" {
		return short(m.ID)
	}
	return m.Name
}
