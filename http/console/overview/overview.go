// Package overview is the console's start page: the cluster's health, login statistics and the
// reasons for failed logins.
package overview

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"time"

	"sojourn/http/client"
	"sojourn/http/console/cluster"
	"sojourn/http/console/logins"
	"sojourn/http/console/ui"
	"sojourn/http/logbook"
	"sojourn/http/manage/members"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

//go:embed *.html *.css *.js
var files embed.FS

// Screen returns the overview.
func Screen() ui.Screen {
	return ui.Screen{Tab: "Overview", Files: []fs.FS{files, logins.Files(), cluster.Files()}, Routes: []ui.Route{{Get: showOverview, Role: realm.Reader}}}
}

// overview is the view model of the console's start page: cluster health and login statistics.
type overview struct {
	healthSummary

	Members        []cluster.Member
	Checklist      *checklist // nil if the viewer has nothing to set up
	QuorumSummary  string     // sentence that states the number of voters and the quorum
	Figures        logbook.Figures
	HasFigures     bool   // false if the login statistics could not be loaded
	FailureSummary string // sentence that states how many of the last hour's logins failed
	Unhealthy      []unhealthyJourney
	Reasons        []failureReason
	Journeys       []logbook.Count
	LatestFailures logins.Table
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

// showOverview shows the overview. It calls the API concurrently, because an unresponsive member
// delays each call by a second. It shows what it can get, because it is needed most during an outage.
func showOverview(r *ui.Request) error {
	o := &overview{}
	input := healthInput{Now: r.Now()}
	var wg sync.WaitGroup
	wg.Go(func() { input.NotReadyReason = notReadyReason(r) })
	if r.SeesCluster() {
		wg.Go(func() { input.Members, _ = r.Client.Members(r.Context()) })
	}
	wg.Go(func() {
		var err error
		o.Figures, err = r.Client.LoginFigures(r.Context(), r.RealmPath())
		o.HasFigures = err == nil
	})
	wg.Go(func() {
		failures, _ := r.Client.Logins(r.Context(), logbook.Query{Within: r.RealmPath(), Failed: true, Limit: maxFailures})
		o.LatestFailures = logins.NewTable(r, failures)
	})
	if r.Realm == realm.Root && r.IsAdministrator() {
		if setup, err := r.Client.Setup(r.Context()); err == nil {
			o.Checklist = newChecklist(r, setup)
		}
	}
	wg.Wait()
	o.Unhealthy = listUnhealthyJourneys(&o.Figures)
	input.Unhealthy = o.Unhealthy
	input.IsJustRepaired = slices.ContainsFunc(o.Figures.Health, func(h logbook.Health) bool {
		return !h.HasIncidents() && input.Now.Sub(h.ChangedAt) <= (failureWindowMinutes+1)*time.Minute
	})
	input.Minutes = o.completeMinutes()
	input.LacksFigures = !o.HasFigures
	o.healthSummary = assessHealth(input)
	o.summarize(input.Members)
	return r.Render(ui.Page{Title: o.Title, Template: "overview", Data: o, AutoRefresh: true, Commands: []string{r.Command("logins", "list", "--failed")}})
}

// notReadyReason returns why this member's readiness check fails, or "" if the member can serve
// logins.
func notReadyReason(r *ui.Request) string {
	err := r.Client.Ready(r.Context())
	if err == nil {
		return ""
	}
	if response, ok := errors.AsType[*client.Error](err); ok && response.Message != "" {
		return strings.TrimSuffix(response.Message, ".")
	}
	return "see its log for the cause"
}

// summarize fills in the overview's tables from the list of members and from o.Figures.
func (o *overview) summarize(all []wire.ClusterMember) {
	for _, m := range all {
		o.Members = append(o.Members, cluster.Member{ClusterMember: m})
	}
	if quorum := members.QuorumOf(all); quorum.Voters > 1 {
		o.QuorumSummary = fmt.Sprintf("%d voting members, quorum is %d", quorum.Voters, quorum.Required)
	}
	total := o.Figures.Total()
	o.FailureSummary = "None in the last hour"
	if total.Failed > 0 {
		o.FailureSummary = fmt.Sprintf("%s of %s in the last hour", ui.Number(total.Failed), ui.Number(total.Failed+total.Succeeded))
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

// Successes returns the number of successful logins in each complete minute of the last hour.
func (o *overview) Successes() (counts []int) {
	for _, minute := range o.completeMinutes() {
		counts = append(counts, minute.Succeeded)
	}
	return counts
}

// Failures returns the number of failed logins in each complete minute of the last hour.
func (o *overview) Failures() (counts []int) {
	for _, minute := range o.completeMinutes() {
		counts = append(counts, minute.Failed)
	}
	return counts
}
