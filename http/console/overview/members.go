package overview

import (
	"cmp"
	"fmt"
	"time"

	"sojourn/http/console/ui"
	"sojourn/http/wire"
)

// memberRow is one row in the overview's table of cluster members.
type memberRow struct {
	Name, State, Version, Latency, Journeys string

	Since   *time.Time // when an unreachable member was last seen
	Warning string     // problem that needs an operator's attention, such as "disk full"
}

// newMemberRow formats a cluster member for the overview's table.
func newMemberRow(m wire.ClusterMember) memberRow {
	row := memberRow{Name: memberName(m), Version: cmp.Or(m.Release(), "–"), State: "non-voter", Latency: "–", Journeys: "–"}
	if m.Median != nil {
		row.Latency = formatMilliseconds(*m.Median)
	}
	if m.Waiting != nil {
		row.Journeys = ui.Number(int(*m.Waiting))
	}
	switch {
	case m.State == wire.MemberLeft:
		row.State = "left"
	case isUnreachable(m):
		row.State, row.Warning, row.Since = "", "unreachable", m.LastSeen
	case m.Leader:
		row.State = "leader"
	case m.Voter:
		row.State = "voter"
	case m.Standby:
		row.State = "standby"
	case m.Lag != nil && *m.Lag > joiningLagThreshold:
		row.State = "joining, " + ui.Number(int(*m.Lag)) + " entries behind" //nolint:gosec // a raft log lag fits in an int
	}
	if m.Outstanding != nil && *m.Outstanding > 0 {
		row.State += ", copies " + ui.Number(int(*m.Outstanding))
	}
	switch m.Disk {
	case wire.DiskFull:
		row.Warning = "disk full"
	case wire.DiskLow:
		row.Warning = "disk nearly full"
	}
	if m.ClockSkewed {
		row.Warning = "wrong clock"
	}
	return row
}

// joiningLagThreshold is the raft log lag, in entries, above which a non-voter is shown as still
// joining.
const joiningLagThreshold = 1000

// formatMilliseconds formats a duration that is given in seconds as milliseconds, such as "25 ms",
// with one decimal below 10 ms.
func formatMilliseconds(seconds float64) string {
	if seconds < .01 {
		return fmt.Sprintf("%.1f ms", seconds*1000)
	}
	return fmt.Sprintf("%.0f ms", seconds*1000)
}
