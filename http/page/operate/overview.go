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

// overview is how things stand now.
type overview struct {
	standing

	Members  []member
	Enough   string // how many members it takes
	Figures  logbook.Figures
	Share    string // of logins that failed
	Reasons  []reason
	Journeys []logbook.Count
	Failures []logbook.Login
}

// reason is one of those why logins failed.
type reason struct {
	logbook.Count

	Percent int // of the most frequent one
}

// How much of each there is to see.
const (
	mostReasons  = 6
	mostJourneys = 6
	mostFailures = 20
)

// overview says how things stand. What has to be asked for is asked at once: a member that is
// silent takes a second.
func (v *view) overview() int {
	o := &overview{}
	k := known{Now: v.r.Now}
	var asking sync.WaitGroup
	asking.Go(func() { k.Down = v.ready() })
	if v.Everything() {
		asking.Go(func() { k.Members = list[wire.ClusterMember](v.visitor, "global-config/sojourn/members", nil) })
	}
	asking.Go(func() { v.read(within(v.Home(), "realm-config/sojourn/figures"), nil, &o.Figures) })
	asking.Go(func() {
		q := logbook.Query{Failed: true, Limit: mostFailures}
		o.Failures = list[logbook.Login](v.visitor, within(v.Home(), "realm-config/sojourn/logins"), q.Values())
	})
	asking.Wait()
	k.Minutes = o.whole()
	o.standing = judge(k)
	o.count(k.Members)
	v.Main, v.Title, v.Live, v.Overview = "overview", o.Title, true, o
	return http.StatusOK
}

// ready is why this member answers no logins, empty when it does.
func (v *view) ready() string {
	out := v.ask(http.MethodGet, "health/ready", nil, nil)
	switch {
	case out.Status == http.StatusOK:
		return ""
	case out.Body.Len() == 0:
		return "see its log for the cause"
	}
	return strings.TrimSuffix(why(out), ".")
}

func (o *overview) count(members []wire.ClusterMember) {
	voters := 0
	for _, m := range members {
		o.Members = append(o.Members, shown(m))
		if m.Voter {
			voters++
		}
	}
	if voters > 1 {
		o.Enough = fmt.Sprintf("%d voting members, quorum is %d", voters, voters/2+1)
	}
	all := o.Figures.Total()
	o.Share = "None in the last hour"
	if all.Failed > 0 {
		o.Share = fmt.Sprintf("%s of %s in the last hour", number(all.Failed), number(all.Failed+all.Succeeded))
	}
	for _, why := range o.Figures.Most(mostReasons) {
		o.Reasons = append(o.Reasons, reason{Count: why})
	}
	for i := range o.Reasons {
		o.Reasons[i].Percent = max(1, o.Reasons[i].Failed*100/o.Reasons[0].Failed)
	}
	o.Journeys = slices.DeleteFunc(o.Figures.Journeys, func(c logbook.Count) bool { return c.Failed == 0 })
	o.Journeys = o.Journeys[:min(len(o.Journeys), mostJourneys)]
}

// whole are the minutes that are over.
func (o *overview) whole() []logbook.Minute { return o.Figures.Minutes[:logbook.Hour-1] }

// LastMinute is the latest of them.
func (o *overview) LastMinute() logbook.Minute { return o.Figures.Minutes[logbook.Hour-2] }

// Size of a curve.
const (
	curveWidth  = 116 // 2 for a minute
	curveHeight = 28
)

// Line draws a figure of each minute as the points of a curve.
func (o *overview) Line(failed bool) string {
	value := func(m logbook.Minute) int {
		if failed {
			return m.Failed
		}
		return m.Succeeded
	}
	most := 1
	for _, m := range o.whole() {
		most = max(most, value(m))
	}
	var b strings.Builder
	for i, m := range o.whole() {
		fmt.Fprintf(&b, "%d,%d ", i*curveWidth/(logbook.Hour-2), curveHeight-2-value(m)*(curveHeight-4)/most)
	}
	return strings.TrimSpace(b.String())
}

// FailuresOf leads to the failures of a journey.
func (o *overview) FailuresOf(c logbook.Count) string {
	return "?" + url.Values{paramTree: {c.Name}, paramRealm: {c.Realm}, paramFailed: {"true"}}.Encode()
}

// member is one as the page shows it.
type member struct {
	Name, State, Version, Answers, Journeys string

	Since *time.Time // when it went away
	Worry string     // what somebody has to look after
}

func shown(m wire.ClusterMember) member {
	out := member{Name: named(m), Version: cmp.Or(m.Release(), "–"), State: "non-voter", Answers: "–", Journeys: "–"}
	if m.Median != nil {
		out.Answers = milliseconds(*m.Median)
	}
	if m.Waiting != nil {
		out.Journeys = number(int(*m.Waiting))
	}
	switch {
	case m.State == wire.MemberLeft:
		out.State = "left"
	case away(m):
		out.State, out.Worry, out.Since = "", "unreachable", m.LastSeen
	case m.Leader:
		out.State = "leader"
	case m.Voter:
		out.State = "voter"
	case m.Lag != nil && *m.Lag > joining:
		out.State = "joining, " + number(int(*m.Lag)) + " entries behind" //nolint:gosec // of a log
	}
	if m.Outstanding != nil && *m.Outstanding > 0 {
		out.State += ", copies " + number(int(*m.Outstanding))
	}
	switch m.Disk {
	case wire.DiskFull:
		out.Worry = "disk full"
	case wire.DiskLow:
		out.Worry = "disk nearly full"
	}
	return out
}

// joining is how many entries of the log a member lacks that is still reading them.
const joining = 1000

func milliseconds(seconds float64) string {
	if seconds < .01 {
		return fmt.Sprintf("%.1f ms", seconds*1000)
	}
	return fmt.Sprintf("%.0f ms", seconds*1000)
}
