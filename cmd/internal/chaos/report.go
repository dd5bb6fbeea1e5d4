package chaos

import (
	"fmt"
	"strings"
	"time"

	"sojourn/cmd/internal/chaos/history"
)

// Report is what a run found. Durations travel in nanoseconds.
type Report struct {
	Scenario string `json:"scenario"`
	// Program is what the members ran; empty: this one.
	Program string `json:"program,omitempty"`
	Members int    `json:"members"`
	// Outage is set when the scenario measures for how long nobody was served.
	Outage bool   `json:"outage,omitempty"`
	Seed   uint64 `json:"seed"`
	// Formed is the time from the start of the first process until all members
	// were ready, Took that of the whole run.
	Formed time.Duration `json:"formed"`
	Took   time.Duration `json:"took"`
	Rows   []Row         `json:"rows"`
	// Requests counts them all, final reads included.
	Requests int             `json:"requests"`
	Verdict  history.Verdict `json:"verdict"`
	// Journeys is the verdict on journeys of several steps, Stalls how long their
	// clients waited.
	Journeys history.JourneyVerdict `json:"journeys"`
	Stalls   history.StallFigures   `json:"stalls"`
	// Apart is set when members were cut off.
	Apart *Apart `json:"apart,omitempty"`
	// Suspects are the first journeys whose history breaks a promise.
	Suspects []Suspect `json:"suspects,omitempty"`
	Promises []Promise `json:"promises"`
	// Missed says which promises and limits did not hold; empty when all did.
	Missed []string `json:"missed,omitempty"`
	// Samples are answers that no client should get, in words.
	Samples []string `json:"samples,omitempty"`
}

// Row is a step and what clients saw from its beginning to that of the next.
type Row struct {
	Step    string   `json:"step"`
	Members []string `json:"members,omitempty"`
	// At is when it began, on the clock of the load.
	At time.Duration `json:"at"`
	// Figures are those of each kind of request.
	Figures []history.Figures `json:"figures"`
	// Journeys are the waits for steps of journeys. Lost and Doubled count the
	// journeys of which a fault came to light; what was refused or rolled back
	// counts as lost here.
	Journeys history.StallFigures `json:"journeys"`
	Lost     int                  `json:"lost"`
	Doubled  int                  `json:"doubled"`
	// Unavailable counts the answers of 503 to steps of journeys, those to
	// watchers left out.
	Unavailable int `json:"unavailable"`
	// Stall is the longest time for which this process got no CPU: on a host
	// that is short of it, gaps are the host's as well.
	Stall  time.Duration `json:"stall"`
	limits Step
}

func (r *Row) sum(ops []history.Op, to time.Duration) {
	for _, kind := range history.Kinds() {
		r.Figures = append(r.Figures, history.Summarize(ops, kind, r.At, to))
	}
}

func (r *Row) sumJourneys(steps []history.Step, waits []history.Wait, faults []history.Fault, to time.Duration) {
	r.Journeys = history.Stalls(waits, r.At, to)
	within := func(at time.Duration) bool { return r.At <= at && at < to }
	lost, doubled := map[int]bool{}, map[int]bool{}
	for _, f := range faults {
		switch {
		case !within(f.At):
		case f.Kind == history.Doubled:
			doubled[f.Journey] = true
		default:
			lost[f.Journey] = true
		}
	}
	r.Lost, r.Doubled = len(lost), len(doubled)
	for _, s := range steps {
		if s.Outcome == history.Unavailable && !s.Watch && within(s.End) {
			r.Unavailable++
		}
	}
}

func (r *Row) missed() []string {
	var out []string
	for _, f := range r.Figures {
		if limit := r.limits.Gap; limit > 0 && f.Gap > limit {
			out = append(out, fmt.Sprintf("%s: for %v no %s succeeded, the limit is %v", r.label(), brief(f.Gap), f.Name, limit))
		}
		if r.limits.Quiet && f.Failed > 0 {
			out = append(out, fmt.Sprintf("%s: of %d requests to %s, %d failed with errors other than a broken connection: %s", r.label(), f.Attempts, f.Name, f.Failed, outcomes(f)))
		}
	}
	return out
}

func (r *Row) label() string {
	if len(r.Members) == 0 {
		return r.Step
	}
	return r.Step + " (" + strings.Join(r.Members, " ") + ")"
}

// outcomes lists what became of requests, without those that succeeded.
func outcomes(f history.Figures) string {
	var parts []string
	for _, o := range history.Outcomes() {
		if n := f.Outcomes[o]; n > 0 && o != history.OK && o != history.Gone {
			parts = append(parts, fmt.Sprint(n, " ", o))
		}
	}
	return strings.Join(parts, ", ")
}

// OK reports whether every promise and limit held.
func (r *Report) OK() bool { return len(r.Missed) == 0 }

func brief(d time.Duration) time.Duration {
	switch {
	case d >= time.Second:
		return d.Round(10 * time.Millisecond)
	case d >= time.Millisecond:
		return d.Round(100 * time.Microsecond)
	}
	return d.Round(time.Microsecond)
}
