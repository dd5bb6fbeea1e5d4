package cluster

import (
	"cmp"
	"fmt"

	"sojourn/http/console/ui"
	"sojourn/http/manage/members"
	"sojourn/http/wire"
)

// Member is a cluster member, with methods that format it for HTML templates.
type Member struct{ wire.ClusterMember }

// DisplayName returns the member's name, or its abbreviated ID if it has no name.
func (m Member) DisplayName() string {
	const idLen = 8 // enough to distinguish IDs
	if m.Name == "" && len(m.ID) > idLen {
		return m.ID[:idLen] + "…"
	}
	return cmp.Or(m.Name, m.ID)
}

// IsUnreachable reports whether the member has stopped responding without leaving the cluster.
func (m Member) IsUnreachable() bool {
	return m.State == wire.MemberDead || m.State == wire.MemberUnknown
}

// IsAlive reports whether the member is running and reachable.
func (m Member) IsAlive() bool { return m.State == wire.MemberAlive }

// joiningLagThreshold is the raft log lag, in entries, above which a non-voter is shown as still
// joining.
const joiningLagThreshold = 1000

// Role returns the member's role in raft.
func (m Member) Role() string { return members.Role(m.ClusterMember) }

// Activity describes work that the member has not finished, or is empty.
func (m Member) Activity() string {
	switch {
	case m.State == wire.MemberLeft:
		return "has left"
	case !m.IsAlive():
	case !m.Voter && !m.Standby && m.Lag != nil && *m.Lag > joiningLagThreshold:
		return "joining, " + ui.Number(int(*m.Lag)) + " entries behind" //nolint:gosec // a raft log lag fits in an int
	case m.Outstanding != nil && *m.Outstanding > 0:
		return "replicating " + ui.Count(int(*m.Outstanding), "login")
	}
	return ""
}

// Problem names what needs an operator's attention, such as "disk full", or is empty.
func (m Member) Problem() string {
	switch {
	case m.ClockSkewed:
		return "wrong clock"
	case m.Disk == wire.DiskFull:
		return "disk full"
	case m.Disk == wire.DiskLow:
		return "disk nearly full"
	case m.IsUnreachable():
		return "unreachable"
	}
	return ""
}

// Latency returns the member's typical login latency, such as "25 ms", or a dash.
func (m Member) Latency() string {
	switch {
	case m.Median == nil:
		return "–"
	case *m.Median < .01:
		return fmt.Sprintf("%.1f ms", *m.Median*1000)
	}
	return fmt.Sprintf("%.0f ms", *m.Median*1000)
}

// PendingLogins returns the number of logins in progress that the member holds, or a dash.
func (m Member) PendingLogins() string {
	if m.Waiting == nil {
		return "–"
	}
	return ui.Number(int(*m.Waiting))
}

// ReleaseName returns the release that the member runs, or a dash.
func (m Member) ReleaseName() string { return cmp.Or(m.Release(), "–") }
