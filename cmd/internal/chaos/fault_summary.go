package chaos

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"
)

// FaultSummary aggregates all occurrences of one kind of fault in a run. It is one line of the
// printed report.
type FaultSummary struct {
	Fault string `json:"fault"`
	Times int    `json:"times"`
	// Journeys counts the logins that completed a step during the fault, and Steps counts those
	// steps.
	Journeys   int `json:"journeys"`
	Steps      int `json:"steps"`
	Lost       int `json:"lost"`
	Duplicated int `json:"doubled"`
	// MaxStall is the longest wait for a login step. P99 is the highest 99th percentile of that
	// wait in any one occurrence of the fault.
	MaxStall time.Duration `json:"worst"`
	P99      time.Duration `json:"p99"`
	// Unavailable counts the 503 responses to login steps.
	Unavailable int `json:"unavailable"`
}

// FaultSummaries aggregates the report's rows by kind of scenario step, in order of first
// occurrence.
func (r *Report) FaultSummaries() []FaultSummary {
	var summaries []FaultSummary
	indexOf := map[string]int{}
	for _, row := range r.Rows {
		i, known := indexOf[row.Step]
		if !known {
			i, indexOf[row.Step] = len(summaries), len(summaries)
			summaries = append(summaries, FaultSummary{Fault: row.Step})
		}
		summary := &summaries[i]
		summary.Times++
		summary.Journeys += row.Journeys.Journeys
		summary.Steps += row.Journeys.Steps
		summary.Lost += row.Lost
		summary.Duplicated += row.Duplicated
		summary.Unavailable += row.Unavailable
		summary.MaxStall, summary.P99 = max(summary.MaxStall, row.Journeys.Max), max(summary.P99, row.Journeys.P99)
	}
	return summaries
}

// WriteSummary writes the report to w in human-readable form: a line for each kind of fault, a line
// for the whole run, the verdict on each guarantee, and the details of any failure.
func (r *Report) WriteSummary(w io.Writer) error {
	suffix := ""
	if r.Binary != "" {
		suffix = " of " + r.Binary
	}
	fmt.Fprintf(w, "%s: %d members%s, seed %d, %d requests in %v\n", r.Scenario, r.Members, suffix, r.Seed, r.Requests, roundDuration(r.TotalTime))
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "FAULT\tTIMES\tJOURNEYS\tSTEPS\tLOST\tDOUBLED\tLONGEST STALL\tP99\t503")
	writeRow := func(summary FaultSummary, times string) {
		fmt.Fprintf(t, "%s\t%s\t%d\t%d\t%d\t%d\t%v\t%v\t%d\n", summary.Fault, times, summary.Journeys, summary.Steps, summary.Lost, summary.Duplicated, roundDuration(summary.MaxStall), roundDuration(summary.P99), summary.Unavailable)
	}
	total := FaultSummary{Fault: "whole run", Journeys: r.Journeys.Started, Steps: r.Stalls.Steps, MaxStall: r.Stalls.Max, P99: r.Stalls.P99}
	for _, summary := range r.FaultSummaries() {
		writeRow(summary, fmt.Sprint(summary.Times))
		total.Unavailable += summary.Unavailable
	}
	for _, row := range r.Rows {
		total.Lost, total.Duplicated = total.Lost+row.Lost, total.Duplicated+row.Duplicated
	}
	writeRow(total, "")
	fmt.Fprintln(t, "\nPROMISE\t\tVERDICT\tSEEN")
	for _, p := range r.Guarantees {
		verdict := "kept"
		if !p.OK() {
			verdict = "BROKEN"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", p.Name, p.Title, verdict, strings.Join(append([]string{p.Evidence}, p.Violations...), "; "))
	}
	if err := t.Flush(); err != nil {
		return fmt.Errorf("chaos: write the report: %w", err)
	}
	if r.Failover != nil {
		fmt.Fprintf(w, "failover: %v\n", r.Failover)
	}
	for _, m := range r.Missed {
		fmt.Fprintf(w, "MISSED %s\n", m)
	}
	for _, s := range r.FailedJourneys {
		fmt.Fprintf(w, "journey %d:\n  %s\n", s.Journey, strings.Join(s.History, "\n  "))
	}
	for _, s := range r.ErrorSamples {
		fmt.Fprintf(w, "sample: %s\n", s)
	}
	return nil
}
