package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"sojourn/cmd/internal/chaos/history"
)

// evaluateHistory checks the recorded requests for violated guarantees, and fills in the report's
// statistics and verdicts up to the given end time. finalReadsDone is false if the run was aborted
// before it validated every session on every member; missing validations and unfinished logins then
// do not count as violations.
func (r *runner) evaluateHistory(ops []history.Op, steps []history.Step, members int, end time.Duration, finalReadsDone bool) {
	report := r.report
	report.Requests = len(ops) + len(steps)
	ops, steps = r.evaluateFailover(ops, steps, finalReadsDone)
	report.Sessions = history.CheckSessions(ops, members)
	report.Journeys = history.CheckJourneys(steps)
	if !finalReadsDone {
		report.Sessions.MissingFinalReads, report.Journeys.Stuck = 0, nil
	}
	waits := history.StepWaits(steps)
	report.Stalls = history.SummarizeStalls(waits, 0, end)
	for i := range report.Rows {
		row := &report.Rows[i]
		to := end
		if i+1 < len(report.Rows) {
			to = report.Rows[i+1].At
		}
		row.summarizeOps(ops, to)
		row.summarizeJourneys(steps, waits, report.Journeys.Anomalies, to)
		row.HostStall = r.hostStalls.longest(row.At, to)
		report.Missed = append(report.Missed, row.missedLimits()...)
	}
	failed := report.Journeys.FailedJourneys()
	failed = failed[:min(len(failed), 5)]
	if maxStall := r.scenario.MaxStall; maxStall > 0 && report.Stalls.Max > maxStall {
		slowest := slices.MaxFunc(waits, func(a, b history.StepWait) int { return cmp.Compare(a.End-a.Start, b.End-b.Start) })
		failed = append(failed, slowest.Journey)
	}
	for _, n := range failed {
		report.FailedJourneys = append(report.FailedJourneys, FailedJourney{n, history.FormatJourney(steps, n)})
	}
	report.Partition = r.partitionStats(ops, steps)
	report.Guarantees = report.checkGuarantees()
	for _, g := range report.Guarantees {
		for _, what := range g.Violations {
			report.Missed = append(report.Missed, g.Name+" "+g.Title+": "+what)
		}
	}
	for _, limit := range []struct {
		what       string
		got, limit time.Duration
	}{
		{"the longest wait for a step", report.Stalls.Max, r.scenario.MaxStall},
		{"the 99th percentile of waits for steps", report.Stalls.P99, r.scenario.P99Stall},
	} {
		if limit.limit > 0 && limit.got > limit.limit {
			report.Missed = append(report.Missed, fmt.Sprintf("%s was %v, the limit is %v", limit.what, roundDuration(limit.got), limit.limit))
		}
	}
	if report.Sessions.Acknowledged == 0 || report.Sessions.LoggedOut == 0 {
		report.Missed = append(report.Missed, "no session was created or none was logged out, so nothing was tested")
	}
	if r.cfg.Load.Journeys > 0 && report.Journeys.Completed == 0 {
		report.Missed = append(report.Missed, "no journey was completed, so nothing was tested")
	}
}

// FailedJourney is a login that violated a guarantee or a limit, with one line of History per
// request.
type FailedJourney struct {
	Journey int      `json:"journey"`
	History []string `json:"history"`
}

// PartitionStats counts the error responses of members while they were partitioned from the
// cluster.
type PartitionStats struct {
	// Unavailable counts the 503 responses of members that were cut off from the cluster, which is
	// the correct behavior. Rejected counts the requests that such members wrongly rejected (401)
	// instead of returning 503.
	Unavailable int `json:"unavailable"`
	Rejected    int `json:"refused"`
}

// partitionStats counts the 503 responses and wrong rejections from members while they were
// partitioned. It returns nil if the run had no partition.
func (r *runner) partitionStats(ops []history.Op, steps []history.Step) *PartitionStats {
	if len(r.partitions) == 0 {
		return nil
	}
	wasPartitioned := func(member int, start, end time.Duration) bool {
		return slices.ContainsFunc(r.partitions, func(p partition) bool {
			return slices.Contains(p.members, member) && p.from <= start && (p.to == 0 || end <= p.to)
		})
	}
	stats := &PartitionStats{}
	for _, op := range ops {
		if op.Outcome == history.Unavailable && wasPartitioned(op.Member, op.Start, op.End) {
			stats.Unavailable++
		}
	}
	for _, s := range steps {
		if s.Outcome == history.Unavailable && wasPartitioned(s.Member, s.Start, s.End) {
			stats.Unavailable++
		}
	}
	for _, op := range r.report.Sessions.WronglyRejected {
		if wasPartitioned(op.Member, op.Start, op.End) {
			stats.Rejected++
		}
	}
	for _, anomaly := range r.report.Journeys.Anomalies {
		if (anomaly.Kind == history.Lost || anomaly.Kind == history.Rejected) && wasPartitioned(anomaly.Member, anomaly.At, anomaly.At) {
			stats.Rejected++
		}
	}
	return stats
}

// Guarantee is the verdict of a run on one of the guarantees in docs/architecture.md, such as
// "durable sessions".
type Guarantee struct {
	Name  string `json:"name"` // the guarantee's ID, such as "P1"
	Title string `json:"title"`
	// Evidence describes what the run observed to test the guarantee, such as "120 acknowledged
	// sessions".
	Evidence string `json:"seen"`
	// Violations describes how the guarantee was violated. It is empty if the guarantee held.
	Violations []string `json:"broken,omitempty"`
}

// OK reports whether the guarantee held.
func (g Guarantee) OK() bool { return len(g.Violations) == 0 }

// checkGuarantees returns a verdict on each of the guarantees that a chaos run tests, such as
// durable sessions and final logout ("sojourn chaos --help" lists them). It uses the report's
// session, login, partition and change results.
func (r *Report) checkGuarantees() []Guarantee {
	v, j := r.Sessions, r.Journeys
	guarantees := []Guarantee{
		{Name: "P1", Title: "any member", Evidence: fmt.Sprintf("%d of %d steps were handled by a different member than the previous step", j.MemberChanges, j.Steps)},
		{Name: "P2", Title: "logins survive failures", Evidence: fmt.Sprintf("%d journeys, %d ended", j.Started, j.Completed)},
		{Name: "P3", Title: "one outcome", Evidence: fmt.Sprintf("%d steps and %d sessions", j.Steps, v.Acknowledged)},
		{Name: "P4", Title: "durable sessions", Evidence: fmt.Sprintf("%d acknowledged sessions", v.Acknowledged)},
		{Name: "P5", Title: "final logout", Evidence: fmt.Sprintf("%d acknowledged logouts", v.LoggedOut)},
		{Name: "P6", Title: "fail closed", Evidence: fmt.Sprintf("%d requests", r.Requests)},
	}
	addViolations(guarantees, slices.Concat(j.Violations(), v.Violations()))
	if r.Partition != nil {
		last := &guarantees[len(guarantees)-1]
		last.Evidence += fmt.Sprintf("; partitioned members returned 503 %d times", r.Partition.Unavailable)
		if r.Partition.Rejected > 0 {
			last.Violations = append(last.Violations, fmt.Sprintf("a partitioned member rejected a request %d times instead of returning 503", r.Partition.Rejected))
		}
	}
	if r.Changes != nil {
		guarantees = append(guarantees, r.Changes.guarantees()...)
	}
	return guarantees
}

// addViolations adds each violation to the guarantee that it names.
func addViolations(guarantees []Guarantee, violations []history.Violation) {
	for _, violation := range violations {
		i := slices.IndexFunc(guarantees, func(g Guarantee) bool { return g.Name == violation.Guarantee })
		guarantees[i].Violations = append(guarantees[i].Violations, violation.Description)
	}
}

// firstViolated returns the lowest number of a violated guarantee, such as 13 for P13, or 0.
func (r *Report) firstViolated() int {
	for _, g := range r.Guarantees {
		if !g.OK() {
			number, _ := strconv.Atoi(g.Name[1:]) // checkGuarantees sets the names
			return number
		}
	}
	return 0
}
