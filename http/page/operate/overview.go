package operate

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"sojourn/http/logbook"
	"sojourn/http/wire"
)

// overview is the view model of the console's start page: cluster health and login statistics.
type overview struct {
	healthSummary

	Members        []memberRow
	QuorumSummary  string // sentence that states the number of voters and the quorum
	Figures        logbook.Figures
	FailureSummary string // sentence that states how many of the last hour's logins failed
	Reasons        []failureReason
	Journeys       []logbook.Count
	Failures       []logbook.Login
}

// failureReason is one row in the table of reasons for failed logins.
type failureReason struct {
	logbook.Count

	Percent int // bar length, relative to the most frequent reason
}

// Maximum number of rows in each table of the overview.
const (
	maxReasons  = 6
	maxJourneys = 6
	maxFailures = 20
)

// showOverview fills v with the overview page and returns the HTTP status. It calls the API
// concurrently, because an unresponsive member delays each call by a second.
func (v *view) showOverview() int {
	o := &overview{}
	input := healthInput{Now: v.r.Now}
	var wg sync.WaitGroup
	wg.Go(func() { input.NotReadyReason = v.notReadyReason() })
	if v.SeesCluster() {
		wg.Go(func() { input.Members = fetchList[wire.ClusterMember](v.viewer, "global-config/sojourn/members", nil) })
	}
	wg.Go(func() { v.getJSON(realmPath(v.HomeRealm(), "realm-config/sojourn/figures"), nil, &o.Figures) })
	wg.Go(func() {
		q := logbook.Query{Failed: true, Limit: maxFailures}
		o.Failures = fetchList[logbook.Login](v.viewer, realmPath(v.HomeRealm(), "realm-config/sojourn/logins"), q.Values())
	})
	wg.Wait()
	input.Minutes = o.completeMinutes()
	o.healthSummary = assessHealth(input)
	o.summarize(input.Members)
	v.Template, v.Title, v.AutoRefresh, v.Overview = "overview", o.Title, true, o
	return http.StatusOK
}

// notReadyReason returns why this member's readiness check fails, or "" if the member can serve
// logins.
func (v *view) notReadyReason() string {
	resp := v.callAPI(http.MethodGet, "health/ready", nil, nil)
	switch {
	case resp.Status == http.StatusOK:
		return ""
	case resp.Body.Len() == 0:
		return "see its log for the cause"
	}
	return strings.TrimSuffix(errorMessage(resp), ".")
}

// summarize fills in the overview's tables from the list of members and from o.Figures.
func (o *overview) summarize(members []wire.ClusterMember) {
	voters := 0
	for _, m := range members {
		o.Members = append(o.Members, newMemberRow(m))
		if m.Voter {
			voters++
		}
	}
	if voters > 1 {
		o.QuorumSummary = fmt.Sprintf("%d voting members, quorum is %d", voters, voters/2+1)
	}
	total := o.Figures.Total()
	o.FailureSummary = "None in the last hour"
	if total.Failed > 0 {
		o.FailureSummary = fmt.Sprintf("%s of %s in the last hour", formatNumber(total.Failed), formatNumber(total.Failed+total.Succeeded))
	}
	for _, count := range o.Figures.Most(maxReasons) {
		o.Reasons = append(o.Reasons, failureReason{Count: count})
	}
	for i := range o.Reasons {
		o.Reasons[i].Percent = max(1, o.Reasons[i].Failed*100/o.Reasons[0].Failed)
	}
	o.Journeys = slices.DeleteFunc(o.Figures.Journeys, func(c logbook.Count) bool { return c.Failed == 0 })
	o.Journeys = o.Journeys[:min(len(o.Journeys), maxJourneys)]
}

// completeMinutes returns the per-minute login counts without the current, incomplete minute.
func (o *overview) completeMinutes() []logbook.Minute { return o.Figures.Minutes[:logbook.Hour-1] }

// LastMinute returns the login counts of the most recent complete minute.
func (o *overview) LastMinute() logbook.Minute { return o.Figures.Minutes[logbook.Hour-2] }

// Size of a sparkline, in SVG units.
const (
	sparklineWidth  = 116 // 2 units per minute
	sparklineHeight = 28
)

// Sparkline returns the points of an SVG polyline that plots the last hour's logins per minute: the
// failed logins if failed is true, and otherwise the successful ones.
func (o *overview) Sparkline(failed bool) string {
	value := func(m logbook.Minute) int {
		if failed {
			return m.Failed
		}
		return m.Succeeded
	}
	peak := 1
	for _, m := range o.completeMinutes() {
		peak = max(peak, value(m))
	}
	var b strings.Builder
	for i, m := range o.completeMinutes() {
		fmt.Fprintf(&b, "%d,%d ", i*sparklineWidth/(logbook.Hour-2), sparklineHeight-2-value(m)*(sparklineHeight-4)/peak)
	}
	return strings.TrimSpace(b.String())
}

// FailuresURL returns the relative URL of a search for the failed logins of the journey that c
// counts.
func (o *overview) FailuresURL(c logbook.Count) string {
	return "?" + url.Values{paramTree: {c.Name}, paramRealm: {c.Realm}, paramFailed: {"true"}}.Encode()
}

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
		row.Journeys = formatNumber(int(*m.Waiting))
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
		row.State = "joining, " + formatNumber(int(*m.Lag)) + " entries behind" //nolint:gosec // a raft log lag fits in an int
	}
	if m.Outstanding != nil && *m.Outstanding > 0 {
		row.State += ", copies " + formatNumber(int(*m.Outstanding))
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
