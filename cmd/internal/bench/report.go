package bench

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Spread is the median, minimum and maximum of a metric over all rounds.
type Spread struct {
	Median float64 `json:"median"`
	Min    float64 `json:"min"`
	Max    float64 `json:"max"`
}

// Row summarizes all rounds of one subject at one concurrency.
type Row struct {
	Subject     string `json:"subject"`
	Concurrency int    `json:"concurrency"`
	Ops         int64  `json:"ops"`
	Errors      int64  `json:"errors"`
	FirstError  string `json:"firstError,omitempty"`
	// Rate is the number of successful operations per second.
	Rate Spread `json:"rate"`
	// P50, P90, P99 and Max are latencies in milliseconds, over all rounds.
	P50 float64 `json:"p50ms"`
	P90 float64 `json:"p90ms"`
	P99 float64 `json:"p99ms"`
	Max float64 `json:"maxms"`
	// CPUPer1000 is the server's CPU time in seconds per 1000 operations, across the rounds.
	// OpsPerCPUSecond is the number of operations per second of CPU time, computed from the median
	// round.
	CPUPer1000      Spread  `json:"cpuPer1000"`
	OpsPerCPUSecond float64 `json:"perCPUSecond"`
	// Ratio is this benchmark case's CPU time or throughput divided by that of its baseline case in
	// the same round, or nil if there is no baseline. RatioOf names the metric and the baseline.
	Ratio   *Spread `json:"ratio,omitempty"`
	RatioOf string  `json:"ratioOf,omitempty"`
	// AddedLatency is how many milliseconds the median latency exceeds that of the benchmark case
	// named in AddedTo, in the same round. It is nil if latencies are not compared.
	AddedLatency *Spread `json:"addedP50ms,omitempty"`
	AddedTo      string  `json:"addedTo,omitempty"`
}

// Report is the result of a benchmark run.
type Report struct {
	Rows []Row `json:"rows"`
	// Idle is the servers' CPU usage before the load started, or nil if it was not measured.
	Idle []IdleCPU `json:"idle,omitempty"`
	// Missed has one message for each pass/fail threshold that the benchmark run did not meet.
	Missed []string `json:"missed,omitempty"`
}

// Errors returns the total number of operations that failed or got a wrong response.
func (r Report) Errors() int64 {
	var n int64
	for _, row := range r.Rows {
		n += row.Errors
	}
	return n
}

const (
	baselineName    = "echo"
	rateRatioPrefix = "rate of " // starts Row.RatioOf if rates are compared instead of CPU time
)

// NewReport summarizes the results of all measurement rounds, with one row per worker count and
// benchmark case (subject). Each row includes the comparison with the case that serves as its
// baseline.
func NewReport(subjects []Subject, results []RoundResult) Report {
	var report Report
	roundsOf := func(name string, concurrency int) []RoundResult {
		var rounds []RoundResult
		for _, r := range results {
			if r.Subject == name && r.Concurrency == concurrency {
				rounds = append(rounds, r)
			}
		}
		slices.SortFunc(rounds, func(a, b RoundResult) int { return cmp.Compare(a.Round, b.Round) })
		return rounds
	}
	var concurrencies []int
	for _, r := range results {
		if !slices.Contains(concurrencies, r.Concurrency) {
			concurrencies = append(concurrencies, r.Concurrency)
		}
	}
	for _, c := range concurrencies {
		for _, s := range subjects {
			rounds := roundsOf(s.Name, c)
			if len(rounds) == 0 {
				continue
			}
			row := summarizeRounds(rounds)
			roundsAtConcurrency := func(name string) []RoundResult { return roundsOf(name, c) }
			row.Ratio, row.RatioOf = s.ratioToBaseline(rounds, roundsAtConcurrency)
			row.AddedLatency, row.AddedTo = s.addedLatency(rounds, roundsAtConcurrency)
			report.Rows = append(report.Rows, row)
		}
	}
	return report
}

// summarizeRounds merges the repeated measurements of one benchmark case at one worker count into a
// report row, without the comparison to a baseline. The slice must not be empty.
func summarizeRounds(rounds []RoundResult) Row {
	row := Row{Subject: rounds[0].Subject, Concurrency: rounds[0].Concurrency}
	latency := newHistogram()
	for _, r := range rounds {
		row.Ops += r.Ops
		row.Errors += r.Errors
		latency.Merge(r.latency)
		if row.FirstError == "" && r.FirstError != nil {
			row.FirstError = r.FirstError.Error()
		}
	}
	row.P50, row.P90, row.P99 = percentileMillis(latency, 50), percentileMillis(latency, 90), percentileMillis(latency, 99)
	row.Max = float64(latency.Max()) / float64(time.Millisecond)
	row.Rate = *computeSpread(len(rounds), func(i int) float64 { return rounds[i].rate() })
	row.CPUPer1000 = *computeSpread(len(rounds), func(i int) float64 { return rounds[i].cpuPer1000() })
	row.OpsPerCPUSecond = ratio(1000, row.CPUPer1000.Median)
	return row
}

func percentileMillis(h *hdrhistogram.Histogram, percentile float64) float64 {
	return float64(h.ValueAtQuantile(percentile)) / float64(time.Millisecond)
}

func (r RoundResult) rate() float64 { return ratio(float64(r.Ops), r.Wall.Seconds()) }

func (r RoundResult) cpuPer1000() float64 { return ratio(1000*r.CPU.Seconds(), float64(r.Ops)) }

// ratioToBaseline compares this benchmark case with the case that serves as its baseline. For each
// round, it divides the CPU time (or the throughput, if s.RateBaseline is set) by the baseline's,
// whose results it gets from roundsOf. It returns the median and range of the ratios with a label,
// or nil if no baseline was measured.
func (s Subject) ratioToBaseline(rounds []RoundResult, roundsOf func(name string) []RoundResult) (*Spread, string) {
	if s.RateBaseline != "" {
		baseline := roundsOf(s.RateBaseline)
		if len(baseline) != len(rounds) {
			return nil, ""
		}
		return computeSpread(len(rounds), func(i int) float64 { return ratio(rounds[i].rate(), baseline[i].rate()) }), rateRatioPrefix + s.RateBaseline
	}
	base := cmp.Or(s.CPUBaseline, baselineName)
	baseline := roundsOf(base)
	if s.inProcess || s.Name == base || len(baseline) != len(rounds) {
		return nil, ""
	}
	hashCPU, label := func(int) float64 { return 0 }, "CPU of "+base
	if s.HashBaseline != "" {
		hashRounds, echoRounds := roundsOf(s.HashBaseline), roundsOf(baselineName)
		if len(hashRounds) != len(rounds) || len(echoRounds) != len(rounds) {
			return nil, ""
		}
		hashCPU = func(i int) float64 { return hashRounds[i].cpuPer1000() - echoRounds[i].cpuPer1000() }
		if label += ", "; s.CPUBaseline != "" {
			label += "both "
		}
		label += "less the hash of " + s.HashBaseline
	}
	return computeSpread(len(rounds), func(i int) float64 {
		baselineCPU := baseline[i].cpuPer1000()
		if s.CPUBaseline != "" {
			baselineCPU -= hashCPU(i)
		}
		return ratio(rounds[i].cpuPer1000()-hashCPU(i), baselineCPU)
	}), label
}

// addedLatency returns how many milliseconds slower this benchmark case is than the case named
// s.LatencyBaseline, and that name. It compares the median latencies round by round, and gets the
// baseline's results from roundsOf. It returns nil if no baseline was measured.
func (s Subject) addedLatency(rounds []RoundResult, roundsOf func(name string) []RoundResult) (*Spread, string) {
	baseline := roundsOf(s.LatencyBaseline)
	if s.LatencyBaseline == "" || len(baseline) != len(rounds) {
		return nil, ""
	}
	return computeSpread(len(rounds), func(i int) float64 {
		return percentileMillis(rounds[i].latency, 50) - percentileMillis(baseline[i].latency, 50)
	}), s.LatencyBaseline
}

// computeSpread returns the median, minimum and maximum of value(0) through value(n-1).
func computeSpread(n int, value func(i int) float64) *Spread {
	values := make([]float64, n)
	for i := range values {
		values[i] = value(i)
	}
	slices.Sort(values)
	return &Spread{Median: (values[(n-1)/2] + values[n/2]) / 2, Min: values[0], Max: values[n-1]}
}

// ratio returns a/b, or 0 if b is 0.
func ratio(a, b float64) float64 {
	if b == 0 {
		return 0
	}
	return a / b
}

// Limit is a pass/fail threshold for a subject's comparison with its baseline. Bound is the maximum
// added latency in milliseconds for a subject that is compared by latency. Otherwise it is the
// maximum CPU ratio or the minimum rate ratio.
type Limit struct {
	Subject string
	Bound   float64
	// AtLeast reverses a CPU limit: the case must use at least Bound times the CPU time of its
	// baseline case, instead of at most. Such a limit asserts that the baseline is cheaper.
	AtLeast bool
}

// CheckLimits checks the results against performance limits, and adds a message to r.Missed for
// each violation at any worker count. Limits are relative to a baseline, so a limit also counts as
// violated if that baseline was not measured.
func (r *Report) CheckLimits(limits []Limit) {
	for _, limit := range limits {
		checked := false
		for _, row := range r.Rows {
			if row.Subject != limit.Subject || row.Ratio == nil && (row.AddedLatency == nil || limit.AtLeast) {
				continue
			}
			checked = true
			if violation := row.describeViolation(limit); violation != "" {
				r.Missed = append(r.Missed, fmt.Sprintf("%s at concurrency %d %s; the limit is %.3g", row.Subject, row.Concurrency, violation, limit.Bound))
			}
		}
		if !checked {
			r.Missed = append(r.Missed, fmt.Sprintf("%s has no ratio to check; also measure the subject that it is compared with", limit.Subject))
		}
	}
}

// describeViolation describes how the row violates limit, or returns "" if the row meets it.
func (row Row) describeViolation(limit Limit) string {
	bound := limit.Bound
	if row.AddedLatency != nil && !limit.AtLeast {
		if got := row.AddedLatency.Median; got > bound {
			return fmt.Sprintf("has a p50 that is %.3g ms above that of %s", got, row.AddedTo)
		}
		return ""
	}
	isLowerBound := limit.AtLeast || strings.HasPrefix(row.RatioOf, rateRatioPrefix)
	if got := row.Ratio.Median; isLowerBound && got < bound || !isLowerBound && got > bound {
		return fmt.Sprintf("is %.3g times %s", got, row.RatioOf)
	}
	return ""
}

// WriteTable writes the report to w as a human-readable table.
func (r Report) WriteTable(w io.Writer) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "subject\tworkers\tops\terrors\tops/s\tp50 ms\tp90\tp99\tmax\tCPU s/1000\tmin..max\tper CPU s\tratio\tmin..max\tto\t")
	for _, row := range r.Rows {
		fmt.Fprintf(t, "%s\t%d\t%d\t%d\t%.0f\t%.3f\t%.3f\t%.3f\t%.3f\t%.4f\t%.4f..%.4f\t%.0f\t",
			row.Subject, row.Concurrency, row.Ops, row.Errors, row.Rate.Median, row.P50, row.P90, row.P99, row.Max,
			row.CPUPer1000.Median, row.CPUPer1000.Min, row.CPUPer1000.Max, row.OpsPerCPUSecond)
		if row.Ratio != nil {
			fmt.Fprintf(t, "%.3f\t%.3f..%.3f\t%s\t\n", row.Ratio.Median, row.Ratio.Min, row.Ratio.Max, row.RatioOf)
		} else {
			fmt.Fprint(t, "\t\t\t\n")
		}
	}
	if err := t.Flush(); err != nil {
		return fmt.Errorf("write table: %w", err)
	}
	for _, idle := range r.Idle {
		fmt.Fprintf(w, "idle CPU of %d member(s), all together: %.2f %% of a core, over %.1f s\n", idle.Members, idle.Percent, idle.Seconds)
	}
	for _, row := range r.Rows {
		if row.AddedLatency != nil {
			fmt.Fprintf(w, "%s: p50 is %.3f ms (%.3f..%.3f) above that of %s\n", row.Subject, row.AddedLatency.Median, row.AddedLatency.Min, row.AddedLatency.Max, row.AddedTo)
		}
		if row.FirstError != "" {
			fmt.Fprintf(w, "%s: first error: %s\n", row.Subject, row.FirstError)
		}
	}
	for _, missed := range r.Missed {
		fmt.Fprintf(w, "missed: %s\n", missed)
	}
	return nil
}
