package chaos

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"sojourn/cmd/internal/chaos/history"
)

// Report is the result of running one scenario. Durations are encoded in JSON as nanoseconds.
type Report struct {
	Scenario string `json:"scenario"`
	// Binary is the path of the sojourn executable that the members ran. It is empty if they ran
	// the same executable as the chaos test itself.
	Binary  string `json:"program,omitempty"`
	Members int    `json:"members"`
	// MeasuresOutage is set if the scenario measures how long the service is unavailable after a
	// fault.
	MeasuresOutage bool   `json:"outage,omitempty"`
	Seed           uint64 `json:"seed"`
	// StartupTime is the time from starting the first process until all members were ready.
	// TotalTime is the duration of the whole run.
	StartupTime time.Duration `json:"formed"`
	TotalTime   time.Duration `json:"took"`
	Rows        []Row         `json:"rows"`
	// Requests is the total number of recorded requests, including those that check every session
	// at the end of the run.
	Requests int                    `json:"requests"`
	Sessions history.SessionVerdict `json:"verdict"`
	// Journeys is the result of checking the multi-step logins for lost, rolled back or duplicated
	// steps. Stalls summarizes how long their clients waited for each step.
	Journeys history.JourneyVerdict `json:"journeys"`
	Stalls   history.StallStats     `json:"stalls"`
	// Changes is nil if the members run a release before 0.4.0, for which the run makes no
	// administrative changes.
	Changes *ChangeReport `json:"changes,omitempty"`
	// Partition counts the error responses of members while they were cut off from the cluster. It
	// is nil unless the scenario partitioned the network.
	Partition *PartitionStats `json:"apart,omitempty"`
	// Failover reports how soon logins resumed after a standby site was promoted, and which data
	// was lost. It is nil if the scenario had no promotion.
	Failover *FailoverReport `json:"failover,omitempty"`
	// FailedJourneys holds the request histories of up to five logins that violated a guarantee,
	// for debugging. It also holds the slowest login if that exceeded the scenario's limit on the
	// wait for a step.
	FailedJourneys []FailedJourney `json:"suspects,omitempty"`
	Guarantees     []Guarantee     `json:"promises"`
	// Missed describes each violated guarantee and each missed limit. It is empty if the run
	// passed.
	Missed []string `json:"missed,omitempty"`
	// ErrorSamples describes the first unexpected responses that clients received.
	ErrorSamples []string `json:"samples,omitempty"`
}

// Row describes one step of a scenario, and what clients observed from the start of that step until
// the start of the next.
type Row struct {
	Step    string   `json:"step"`
	Members []string `json:"members,omitempty"`
	// At is when the scenario step that this report row covers started, measured from the creation
	// of the load generator.
	At time.Duration `json:"at"`
	// OpStats holds the statistics for each kind of request.
	OpStats []history.OpStats `json:"figures"`
	// Journeys summarizes how long clients waited for login steps. Lost counts the logins that were
	// lost, wrongly rejected or rolled back during this row's time window. Duplicated counts those
	// in which a step had two different results.
	Journeys   history.StallStats `json:"journeys"`
	Lost       int                `json:"lost"`
	Duplicated int                `json:"doubled"`
	// Unavailable counts the 503 responses to login steps during this row's time window. It
	// excludes the test clients that deliberately keep querying an unhealthy member.
	Unavailable int `json:"unavailable"`
	// HostStall is the longest time for which the test process itself got no CPU. A high value
	// means that an overloaded host contributed to the gaps in service.
	HostStall time.Duration `json:"stall"`
	limits    Step
}

func (r *Row) summarizeOps(ops []history.Op, to time.Duration) {
	for _, kind := range history.Kinds() {
		r.OpStats = append(r.OpStats, history.Summarize(ops, kind, r.At, to))
	}
}

// summarizeJourneys fills in the report row's statistics for multi-step logins: waiting times, lost
// and duplicated logins, and 503 responses. It covers the time window [r.At, to).
func (r *Row) summarizeJourneys(steps []history.Step, waits []history.StepWait, anomalies []history.Anomaly, to time.Duration) {
	r.Journeys = history.SummarizeStalls(waits, r.At, to)
	within := func(at time.Duration) bool { return r.At <= at && at < to }
	lost, duplicated := map[int]bool{}, map[int]bool{}
	for _, anomaly := range anomalies {
		switch {
		case !within(anomaly.At):
		case anomaly.Kind == history.Duplicated:
			duplicated[anomaly.Journey] = true
		default:
			lost[anomaly.Journey] = true
		}
	}
	r.Lost, r.Duplicated = len(lost), len(duplicated)
	for _, s := range steps {
		if s.Outcome == history.Unavailable && !s.Watch && within(s.End) {
			r.Unavailable++
		}
	}
}

// missedLimits returns a message for each violation of the step's limits.
func (r *Row) missedLimits() []string {
	var out []string
	for _, stats := range r.OpStats {
		limit := r.limits.MaxGap
		if stats.Name == history.Login.String() {
			limit = cmp.Or(r.limits.MaxLoginGap, limit)
		}
		if limit > 0 && stats.Gap > limit {
			out = append(out, fmt.Sprintf("%s: for %v no %s succeeded, the limit is %v", r.label(), roundDuration(stats.Gap), stats.Name, limit))
		}
		if r.limits.ForbidFailures && stats.Failed > 0 {
			out = append(out, fmt.Sprintf("%s: of %d requests to %s, %d failed with errors other than a broken connection: %s", r.label(), stats.Attempts, stats.Name, stats.Failed, formatFailures(stats)))
		}
	}
	return out
}

// label returns the row's name in the report: its scenario step, followed by the affected members
// in parentheses.
func (r *Row) label() string {
	if len(r.Members) == 0 {
		return r.Step
	}
	return r.Step + " (" + strings.Join(r.Members, " ") + ")"
}

// formatFailures lists the number of failed requests by outcome, such as "2 unavailable, 1
// timeout".
func formatFailures(stats history.OpStats) string {
	var parts []string
	for _, o := range history.Outcomes() {
		if n := stats.Outcomes[o]; n > 0 && o != history.OK && o != history.Gone {
			parts = append(parts, fmt.Sprint(n, " ", o))
		}
	}
	return strings.Join(parts, ", ")
}

// OK reports whether all guarantees held and all limits were met.
func (r *Report) OK() bool { return len(r.Missed) == 0 }

// roundDuration rounds d for display, to a precision that suits its magnitude.
func roundDuration(d time.Duration) time.Duration {
	switch {
	case d >= time.Second:
		return d.Round(10 * time.Millisecond)
	case d >= time.Millisecond:
		return d.Round(100 * time.Microsecond)
	}
	return d.Round(time.Microsecond)
}
