package roster

import (
	"slices"

	"sojourn/cluster/placement"
)

// The reasons why a member keeps the feature level from rising. Each continues a sentence that
// begins with the member's name.
const (
	LevelBlockedByRelease = "runs an earlier release"
	LevelBlockedBySetting = "sets cluster.compatibleWith"
	LevelBlockedByAbsence = "is not running"
)

// FindLevelBlockers returns the members that keep the feature level from rising to target, as a map
// from store ID to reason. configured lists the stores in the raft configuration, and live the
// processes in gossip, whether or not they have been added.
//
// A member that is down always blocks, because it may return with any release and configuration.
func FindLevelBlockers(target int, configured []string, live []placement.Member) map[string]string {
	blockers := map[string]string{}
	for _, store := range configured {
		if !slices.ContainsFunc(live, func(m placement.Member) bool { return m.Store == store }) {
			blockers[store] = LevelBlockedByAbsence
		}
	}
	for _, m := range live {
		switch {
		case m.Protocol < target:
			blockers[m.Store] = LevelBlockedByRelease
		case m.HeldLevel != 0 && m.HeldLevel < target:
			blockers[m.Store] = LevelBlockedBySetting
		}
	}
	return blockers
}
