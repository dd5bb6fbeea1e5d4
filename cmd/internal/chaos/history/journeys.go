package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// AnomalyKind classifies the ways in which a multi-step login can violate a guarantee.
type AnomalyKind string

// The kinds of anomaly:
//   - Lost: answers to the current step were rejected, although no other answers can have been
//     accepted.
//   - Rejected: the start of a login, or a repeat of already acknowledged answers, was rejected.
//   - RolledBack: a response shows different answers than it acknowledges, or the wrong page.
//   - Duplicated: two different answers to one step were acknowledged, or two session tokens were
//     issued.
const (
	Lost       AnomalyKind = "lost"
	Rejected   AnomalyKind = "refused"
	RolledBack AnomalyKind = "rolled back"
	Duplicated AnomalyKind = "doubled"
)

// Anomaly is one response in a multi-step login that violates a guarantee.
type Anomaly struct {
	Kind    AnomalyKind `json:"kind"`
	Journey int         `json:"journey"`
	Step    int         `json:"step"`
	// Member is the index of the member that sent the offending response. At is when the response
	// arrived.
	Member int           `json:"member"`
	At     time.Duration `json:"at"`
}

func (a Anomaly) String() string {
	return fmt.Sprintf("journey %d %s at step %d by member %d, %v after the start", a.Journey, a.Kind, a.Step, a.Member, a.At.Round(time.Millisecond))
}

// JourneyVerdict is the result of checking the recorded multi-step logins of a chaos run. Its
// integer slices hold login numbers ([Step.Journey]) in ascending order.
type JourneyVerdict struct {
	// Started and Completed count logins, and Steps counts acknowledged steps. MemberChanges counts
	// how often two consecutive steps of a login were acknowledged by different members.
	Started       int `json:"begun"`
	Completed     int `json:"ended"`
	Steps         int `json:"steps"`
	MemberChanges int `json:"moved"`
	// Anomalies lists the responses in multi-step logins that violated a guarantee, such as a lost
	// or duplicated step, in order of time.
	Anomalies []Anomaly `json:"faults,omitempty"`
	// Stuck lists the logins that were neither completed nor rejected, because no member responded.
	Stuck []int `json:"stuck,omitempty"`
	// InvalidResponses counts responses that a member must never send, even during a fault, such as
	// status 500.
	InvalidResponses int `json:"broken"`
	// NotLinearizable lists logins whose history is not linearizable. Undecided lists logins for
	// which the linearizability check timed out.
	NotLinearizable []int `json:"illegal,omitempty"`
	Undecided       []int `json:"undecided,omitempty"`
}

// Count returns the number of logins that have an anomaly of the given kind.
func (v JourneyVerdict) Count(kind AnomalyKind) int {
	journeys := map[int]bool{}
	for _, a := range v.Anomalies {
		if a.Kind == kind {
			journeys[a.Journey] = true
		}
	}
	return len(journeys)
}

// CheckJourneys checks the recorded requests of multi-step logins for logins that were lost,
// wrongly rejected, rolled back or duplicated, and for linearizability.
func CheckJourneys(steps []Step) JourneyVerdict {
	var v JourneyVerdict
	byJourney := map[int][]Step{}
	for _, s := range steps {
		if s.Outcome == InvalidResponse {
			v.InvalidResponses++
		}
		byJourney[s.Journey] = append(byJourney[s.Journey], s)
	}
	for _, n := range slices.Sorted(maps.Keys(byJourney)) {
		requests := byJourney[n]
		slices.SortStableFunc(requests, func(a, b Step) int { return cmp.Compare(a.End, b.End) })
		v.checkJourney(n, requests)
	}
	slices.SortStableFunc(v.Anomalies, func(a, b Anomaly) int { return cmp.Compare(a.At, b.At) })
	return v
}

// checkJourney checks the requests of one login, which must be sorted by end time, and adds its
// findings to v.
func (v *JourneyVerdict) checkJourney(journey int, requests []Step) {
	t := journeyTrace{firstAck: map[int]Step{}}
	for _, s := range requests {
		t.checkStep(s, requests)
	}
	_, started := t.firstAck[0]
	if t.allAnswersRejected(requests) {
		t.addAnomaly(Lost, t.lastRejection)
	}
	v.Anomalies = append(v.Anomalies, t.anomalies...)
	if !started {
		return
	}
	v.Started++
	lastStep := requests[0].TotalSteps
	for number := 1; number <= lastStep; number++ {
		s, ok := t.firstAck[number]
		if !ok {
			continue
		}
		v.Steps++
		if prev, ok := t.firstAck[number-1]; ok && prev.Member != s.Member {
			v.MemberChanges++
		}
	}
	_, completed := t.firstAck[lastStep]
	switch {
	case completed:
		v.Completed++
	case len(t.anomalies) == 0:
		v.Stuck = append(v.Stuck, journey)
	}
	switch checkJourneyLinearizable(requests) {
	case resultNotLinearizable:
		v.NotLinearizable = append(v.NotLinearizable, journey)
	case resultUndecided:
		v.Undecided = append(v.Undecided, journey)
	case resultLinearizable:
	}
}

// FormatJourney describes each request of one login and its outcome on a separate line, in order of
// start time.
func FormatJourney(steps []Step, journey int) []string {
	requests := slices.DeleteFunc(slices.Clone(steps), func(s Step) bool { return s.Journey != journey })
	slices.SortStableFunc(requests, func(a, b Step) int { return cmp.Compare(a.Start, b.Start) })
	var lines []string
	for _, s := range requests {
		line := fmt.Sprintf("%v to %v, member %d, step %d of %d, answers %08x: %v",
			s.Start.Round(time.Microsecond), s.End.Round(time.Microsecond), s.Member, s.Number, s.TotalSteps, uint32(s.AnswerHash), s.Outcome) //nolint:gosec // the low 32 bits of the hash are enough for display
		if s.Outcome == OK {
			line += fmt.Sprintf(", %v %08x", s.Reply.Page, uint32(s.Reply.Hash)) //nolint:gosec // the low 32 bits of the hash are enough for display
		}
		if s.Watch {
			line += " (watcher)"
		}
		lines = append(lines, line)
	}
	return lines
}

// FailedJourneys returns the logins of a chaos run that failed a check: those that got stuck, had an
// anomaly such as a lost step, or were not shown to be linearizable. Each login is identified by its
// number ([Step.Journey]), and the numbers are sorted.
func (v JourneyVerdict) FailedJourneys() []int {
	journeys := slices.Concat(v.Stuck, v.NotLinearizable, v.Undecided)
	for _, a := range v.Anomalies {
		journeys = append(journeys, a.Journey)
	}
	slices.Sort(journeys)
	return slices.Compact(journeys)
}

// journeyTrace accumulates the findings for one login while its requests are checked in order of
// end time.
type journeyTrace struct {
	firstAck      map[int]Step // first acknowledged request of each step, by step number
	anomalies     []Anomaly
	lastRejection Step // most recent request whose answers were rejected
}

func (t *journeyTrace) addAnomaly(kind AnomalyKind, s Step) {
	t.anomalies = append(t.anomalies, Anomaly{kind, s.Journey, s.Number, s.Member, s.End})
}

// checkStep checks whether the response to request s is consistent with the steps that were
// acknowledged earlier in the same login. If not, it records the login as lost, rejected, rolled
// back or duplicated. The slice holds all requests of that login.
func (t *journeyTrace) checkStep(s Step, requests []Step) {
	first, acknowledged := t.firstAck[s.Number]
	switch {
	case s.Outcome == OK:
		if !acknowledged {
			t.firstAck[s.Number] = s
		}
		switch {
		case acknowledged && (first.AnswerHash != s.AnswerHash || s.Reply.Page == SessionPage && first.Reply != s.Reply):
			t.addAnomaly(Duplicated, s)
		case !s.hasExpectedReply():
			t.addAnomaly(RolledBack, s)
		}
	case !s.Outcome.isRejection():
	case s.Number == 0:
		t.addAnomaly(Rejected, s)
	default:
		t.lastRejection = s
		switch {
		case isRejectionJustified(s, requests):
		case acknowledged && first.AnswerHash == s.AnswerHash && first.End < s.Start:
			t.addAnomaly(Rejected, s)
		default:
			t.addAnomaly(Lost, s)
		}
	}
}

// isRejectionJustified reports whether the server may have been right to reject a login step. That
// is so if, before the rejection arrived, the server may have accepted another of the login's
// requests: one with different answers to the same step, or one for a later step.
func isRejectionJustified(rejected Step, requests []Step) bool {
	return slices.ContainsFunc(requests, func(other Step) bool {
		mayBeAccepted := other.Start < rejected.End && (other.Outcome == OK || other.Outcome.isIndeterminate())
		return mayBeAccepted && (other.Number > rejected.Number || other.Number == rejected.Number && other.AnswerHash != rejected.AnswerHash)
	})
}

// allAnswersRejected reports whether the login stopped at a step for which every submitted answer
// was rejected. Each rejection alone may be justified by a competing answer, but together they show
// that the login was lost.
func (t *journeyTrace) allAnswersRejected(requests []Step) bool {
	if t.lastRejection.Number == 0 || len(t.anomalies) > 0 {
		return false
	}
	rejected := map[uint64]bool{}
	for _, s := range requests {
		switch {
		case s.Number > t.lastRejection.Number, s.Number == t.lastRejection.Number && s.Outcome == OK:
			return false
		case s.Number == t.lastRejection.Number && s.Outcome != ConnRefused:
			rejected[s.AnswerHash] = rejected[s.AnswerHash] || s.Outcome.isRejection()
		}
	}
	return !slices.Contains(slices.Collect(maps.Values(rejected)), false)
}

// Violations returns the violations of the login guarantees that the verdict shows.
func (v JourneyVerdict) Violations() []Violation {
	var vs violations
	for _, kind := range []struct {
		promise string
		kind    AnomalyKind
	}{{"P2", Lost}, {"P1", Rejected}, {"P2", RolledBack}, {"P3", Duplicated}} {
		if i := slices.IndexFunc(v.Anomalies, func(a Anomaly) bool { return a.Kind == kind.kind }); i >= 0 {
			vs.add(kind.promise, v.Count(kind.kind), "of %d journeys were %s, such as %v", v.Started, kind.kind, v.Anomalies[i])
		}
	}
	vs.add("P2", len(v.Stuck), "journeys could not be completed, such as %v", firstFew(v.Stuck))
	vs.add("P6", v.InvalidResponses, "journey responses were invalid")
	// Report a login as not linearizable only if no specific anomaly, such as a lost or duplicated
	// step, explains it. The logins with an anomaly were already reported.
	unexplained := slices.DeleteFunc(slices.Clone(v.NotLinearizable), func(n int) bool {
		return slices.ContainsFunc(v.Anomalies, func(a Anomaly) bool { return a.Journey == n })
	})
	vs.add("P3", len(unexplained), "journeys have a history that is not linearizable, such as %v", firstFew(unexplained))
	vs.add("P3", len(v.Undecided), "journeys have a history too complex to check, such as %v", firstFew(v.Undecided))
	return vs
}

// Err returns an error that describes all violated guarantees, or nil if there are none.
func (v JourneyVerdict) Err() error { return violations(v.Violations()).err() }

// StallStats summarizes how long clients waited for login steps during a time window. Durations are
// encoded in JSON as nanoseconds.
type StallStats struct {
	// Journeys counts the logins that completed a step. Steps counts the completed steps, including
	// the requests that start a login.
	Journeys int `json:"journeys"`
	Steps    int `json:"steps"`
	// P50, P99 and Max are the median, 99th percentile and maximum of the waiting time per step.
	P50 time.Duration `json:"p50"`
	P99 time.Duration `json:"p99"`
	Max time.Duration `json:"max"`
}

// StepWait is the time that a client waited for one login step, from its first attempt until the
// first acknowledgment.
type StepWait struct {
	Journey    int
	Start, End time.Duration
}

// StepWaits returns how long the client waited for each login step, from its first attempt until
// the first successful response. Steps that never succeeded are omitted; [CheckJourneys] reports on
// them.
func StepWaits(steps []Step) []StepWait {
	type key struct{ journey, number int }
	started, ended := map[key]time.Duration{}, map[key]time.Duration{}
	for _, s := range steps {
		k := key{s.Journey, s.Number}
		if at, ok := started[k]; !ok || s.Start < at {
			started[k] = s.Start
		}
		if at, ok := ended[k]; s.Outcome == OK && (!ok || s.End < at) {
			ended[k] = s.End
		}
	}
	waits := make([]StepWait, 0, len(ended))
	for k, end := range ended {
		waits = append(waits, StepWait{k.journey, started[k], end})
	}
	return waits
}

// SummarizeStalls computes statistics on how long clients waited for login steps. It includes each
// wait that overlaps the time window [from, to], with the wait's full length.
func SummarizeStalls(waits []StepWait, from, to time.Duration) StallStats {
	var stats StallStats
	var stalls []time.Duration
	journeys := map[int]bool{}
	for _, w := range waits {
		if w.End <= from || w.Start >= to {
			continue
		}
		journeys[w.Journey] = true
		stalls = append(stalls, w.End-w.Start)
	}
	slices.Sort(stalls)
	stats.Journeys, stats.Steps = len(journeys), len(stalls)
	stats.P50, stats.P99, stats.Max = Quantile(stalls, 0.5), Quantile(stalls, 0.99), Quantile(stalls, 1)
	return stats
}
