package history

import (
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// answer returns a request of login 1, which has three steps. gave is the hash of the submitted answers. With the
// outcome OK, the request has the correct reply.
func answer(number int, gave uint64, o Outcome, start, end int) Step {
	s := Step{Journey: 1, Number: number, TotalSteps: 3, AnswerHash: gave, Outcome: o, Member: number % 2, Start: time.Duration(start) * ms, End: time.Duration(end) * ms}
	if o == OK {
		s.Reply = Reply{s.expectedPage(), gave}
		if number == s.TotalSteps {
			s.Reply.Hash = 99
		}
	}
	return s
}

// shows returns the step with a different reply.
func (s Step) shows(page Page, shown uint64) Step {
	s.Reply = Reply{page, shown}
	return s
}

func TestCheckJourneys(t *testing.T) {
	start, one, two, three := answer(0, 0, OK, 0, 1), answer(1, 11, OK, 10, 11), answer(2, 12, OK, 20, 21), answer(3, 13, OK, 30, 31)
	with := func(more ...Step) []Step { return append([]Step{start, one}, more...) }
	rest := []Step{two, three}
	tests := map[string]struct {
		steps []Step
		// want lists a part of each line of Err, in order. It is empty for a correct history.
		want []string
		// model is true if only the linearizability model finds the anomaly.
		model bool
	}{
		"a journey to its end":   {steps: with(rest...)},
		"it never begins":        {steps: []Step{answer(0, 0, Unavailable, 0, 1)}},
		"it must not begin":      {steps: []Step{answer(0, 0, Unauthorized, 0, 1)}, want: []string{"were refused"}},
		"nobody answers":         {steps: with(answer(2, 12, Unavailable, 20, 21)), want: []string{"could not be completed"}},
		"nobody asks any more":   {steps: with(), want: []string{"could not be completed"}},
		"lost":                   {steps: with(answer(2, 12, Unauthorized, 20, 21)), want: []string{"were lost"}},
		"lost without a word":    {steps: with(answer(2, 12, Gone, 20, 21)), want: []string{"were lost"}},
		"lost after a 503":       {steps: with(answer(2, 12, Unavailable, 15, 16), answer(2, 12, Unauthorized, 20, 21)), want: []string{"were lost"}},
		"lost and found":         {steps: with(append(rest, answer(2, 12, Unauthorized, 15, 16))...), want: []string{"were lost"}},
		"lost at the last step":  {steps: with(two, answer(3, 13, Unauthorized, 30, 31)), want: []string{"were lost"}},
		"sent again":             {steps: with(append(rest, answer(2, 12, ConnBroken, 12, 13), answer(2, 12, OK, 22, 23))...)},
		"sent again to the end":  {steps: with(append(rest, answer(3, 13, OK, 40, 41))...)},
		"sent again, and denied": {steps: with(append(rest, answer(2, 12, Unauthorized, 22, 23))...), want: []string{"were refused"}},
		"sent again too late":    {steps: with(append(rest, answer(2, 12, Unauthorized, 25, 36))...)},
		"other answers":          {steps: with(append(rest, answer(2, 22, Unauthorized, 22, 23))...)},
		"other answers beside":   {steps: with(append(rest, answer(2, 22, Unauthorized, 20, 21))...)},
		"other answers before they can": {
			steps: with(append(rest, answer(2, 22, Unauthorized, 15, 16))...), want: []string{"were lost"},
		},
		"one of two was taken, not known which": {steps: with(answer(2, 22, Timeout, 12, 13), answer(2, 12, Unauthorized, 14, 15), answer(2, 22, OK, 20, 21), answer(3, 13, OK, 30, 31))},
		"none of two was taken": {
			steps: with(answer(2, 22, Timeout, 12, 13), answer(2, 12, Timeout, 12, 13), answer(2, 12, Unauthorized, 14, 15), answer(2, 22, Unauthorized, 16, 17)),
			want:  []string{"were lost"},
		},
		"a request that came to nobody is no excuse": {
			steps: with(answer(2, 22, ConnRefused, 12, 13), answer(2, 12, Unauthorized, 14, 15)), want: []string{"were lost"},
		},
		"both of two were taken":    {steps: with(append(rest, answer(2, 22, OK, 20, 22))...), want: []string{"were doubled"}},
		"another token":             {steps: with(append(rest, answer(3, 13, OK, 32, 33).shows(SessionPage, 98))...), want: []string{"were doubled"}},
		"two users":                 {steps: with(append(rest, answer(3, 23, OK, 30, 33).shows(SessionPage, 98))...), want: []string{"were doubled"}},
		"a page with old answers":   {steps: with(two.shows(LastPage, 11)), want: []string{"were rolled back"}},
		"a question asked again":    {steps: with(two.shows(MorePage, 12)), want: []string{"were rolled back"}},
		"a step counted twice":      {steps: []Step{start, one.shows(LastPage, 11)}, want: []string{"were rolled back"}},
		"a session too early":       {steps: with(two.shows(SessionPage, 99)), want: []string{"were rolled back"}},
		"another page sent again":   {steps: with(append(rest, answer(2, 12, OK, 22, 23).shows(MorePage, 12))...), want: []string{"were rolled back"}},
		"sent again after the next": {steps: with(append(rest, answer(1, 11, OK, 40, 41), answer(2, 12, OK, 42, 43), answer(1, 11, Unauthorized, 44, 45))...)},
		"an answer that is none":    {steps: with(append(rest, answer(2, 12, InvalidResponse, 20, 21))...), want: []string{"1 journey responses were invalid"}},
		"failures that may be":      {steps: with(append(rest, answer(2, 12, Unavailable, 12, 13), answer(2, 22, ConnRefused, 13, 14), answer(2, 12, Timeout, 14, 90))...)},
		"what had no answer is not": {steps: with(answer(2, 12, OK, 20, 21), answer(2, 22, Timeout, 15, 16), answer(3, 13, Timeout, 30, 31)), want: []string{"could not be completed"}},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			var got []string
			if err := CheckJourneys(tc.steps).Err(); err != nil {
				got = strings.Split(err.Error(), "\n")
			}
			if !slices.EqualFunc(got, tc.want, strings.Contains) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
			// The linearizability model is independent of the anomaly checks, and must reach the same verdict.
			v := CheckJourneys(tc.steps)
			begins := len(v.Anomalies) == 0 || v.Anomalies[0].Step > 0
			if faulty := len(v.Anomalies) > 0 || tc.model; begins && faulty != (len(v.NotLinearizable) > 0) {
				t.Errorf("the anomaly checks found %v, but the linearizability model found %v", v.Anomalies, v.NotLinearizable)
			}
		})
	}
}

// TestLongOutage checks that many unanswered requests do not overwhelm the linearizability search.
func TestLongOutage(t *testing.T) {
	steps := []Step{answer(0, 0, OK, 0, 1), answer(1, 11, OK, 10, 11)}
	for i := range 1000 {
		steps = append(steps, answer(2, uint64(12+i%3), Unavailable, 20+i, 21+i))
	}
	steps = append(steps, answer(2, 12, Unauthorized, 2000, 2001), answer(2, 13, OK, 2002, 2003), answer(3, 14, OK, 2004, 2005))
	if err := CheckJourneys(steps).Err(); err != nil {
		t.Error(err)
	}
}

// TestJourneyCounts checks the verdict's counts, and that an anomaly names its login, step, member and time.
func TestJourneyCounts(t *testing.T) {
	var steps []Step
	for n := range 3 {
		for _, s := range []Step{answer(0, 0, OK, 0, 1), answer(1, 11, OK, 10, 11), answer(2, 12, OK, 20, 21), answer(3, 13, OK, 30, 31)} {
			s.Journey = n + 1
			if n == 1 && s.Number == 3 {
				s.Outcome, s.Member = Unauthorized, 4
			}
			steps = append(steps, s)
		}
	}
	v := CheckJourneys(steps)
	want := Anomaly{Lost, 2, 3, 4, 31 * ms}
	if v.Started != 3 || v.Completed != 2 || v.Steps != 8 || v.MemberChanges != 8 || !slices.Equal(v.Anomalies, []Anomaly{want}) || v.Count(Lost) != 1 || v.Count(Duplicated) != 0 {
		t.Errorf("unexpected counts or anomalies: %+v", v)
	}
	if text := v.Err().Error(); !strings.Contains(text, "1 of 3 journeys were lost, such as journey 2 lost at step 3 by member 4, 31ms after the start") {
		t.Error(text)
	}
}

func TestFormatJourney(t *testing.T) {
	other := answer(0, 0, OK, 0, 1)
	other.Journey = 2
	again := answer(1, 0xab, OK, 12, 13)
	again.Watch = true
	got := FormatJourney([]Step{again, other, answer(1, 0xab, ConnBroken, 10, 11), answer(0, 0, OK, 0, 1)}, 1)
	want := []string{
		"0s to 1ms, member 0, step 0 of 3, answers 00000000: ok, more 00000000",
		"10ms to 11ms, member 1, step 1 of 3, answers 000000ab: cut",
		"12ms to 13ms, member 1, step 1 of 3, answers 000000ab: ok, more 000000ab (watcher)",
	}
	if !slices.Equal(got, want) {
		t.Errorf("unexpected output of FormatJourney: %q", got)
	}
	v := JourneyVerdict{Stuck: []int{4}, NotLinearizable: []int{7, 2}, Anomalies: []Anomaly{{Journey: 2}, {Journey: 9}}}
	if got := v.FailedJourneys(); !slices.Equal(got, []int{2, 4, 7, 9}) {
		t.Errorf("FailedJourneys returned %v, want [2 4 7 9]", got)
	}
}

func TestStalls(t *testing.T) {
	steps := []Step{
		answer(0, 0, OK, 0, 2),
		answer(1, 11, ConnBroken, 10, 11), answer(1, 21, Unauthorized, 12, 20), answer(1, 11, OK, 15, 60), answer(1, 11, OK, 16, 70),
		answer(2, 12, Timeout, 80, 90),
	}
	other := answer(0, 0, OK, 100, 101)
	other.Journey = 2
	waits := StepWaits(append(steps, other))
	for name, tc := range map[string]struct {
		from, to int
		want     StallStats
	}{
		"all":                    {0, 1000, StallStats{Journeys: 2, Steps: 3, P50: 2 * ms, P99: 50 * ms, Max: 50 * ms}},
		"one that reaches in":    {40, 50, StallStats{Journeys: 1, Steps: 1, P50: 50 * ms, P99: 50 * ms, Max: 50 * ms}},
		"one that has no answer": {80, 90, StallStats{}},
		"ended before":           {2, 10, StallStats{}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := SummarizeStalls(waits, time.Duration(tc.from)*ms, time.Duration(tc.to)*ms); got != tc.want {
				t.Errorf("got %+v, want %+v", got, tc.want)
			}
		})
	}
}

// TestCorrectJourneys checks that a login that accepts each step once is never reported, however its requests
// overlap, fail or repeat. It then corrupts one response, which must always be reported.
func TestCorrectJourneys(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const of = 3
		var at journeyState
		now, gave := 1, uint64(100)
		steps := []Step{answer(0, 0, OK, 0, 1)}
		// sure lists the requests whose rejection would have no valid explanation. They got a response while no
		// other request was in flight, and carried either the first answers for their step or answers that had
		// been acknowledged. Other requests may have arrived too late.
		var sure []int
		acknowledged := map[uint64]bool{}
		for at.step < of && len(steps) < 30 {
			// Several requests are in flight at once. They are executed in order, between the start of the first
			// and the end of the last.
			var wave []Step
			for range rapid.IntRange(1, 3).Draw(t, "wave") {
				gave++
				s := Step{Journey: 1, TotalSteps: of, Number: at.step + 1, AnswerHash: gave}
				if at.step > 0 && rapid.IntRange(0, 3).Draw(t, "repeat") == 0 {
					s.Number, s.AnswerHash = at.step, at.answerHash
				}
				wave = append(wave, s)
			}
			start := now
			for i, s := range wave {
				s.Start = time.Duration(start+i) * ms
				s.End = time.Duration(start+rapid.IntRange(20, 30).Draw(t, "length")) * ms
				fate := rapid.SampledFrom([]string{"ok", "ok", "ok", "cut", "nobody"}).Draw(t, "fate")
				first := s.Number > at.step
				s = carry(&at, s, fate != "nobody")
				switch fate {
				case "nobody":
					s.Outcome, s.Reply = ConnRefused, Reply{}
				case "cut":
					s.Outcome, s.Reply = ConnBroken, Reply{}
				default:
					if len(wave) == 1 && (first || acknowledged[s.AnswerHash]) {
						sure = append(sure, len(steps))
					}
					acknowledged[s.AnswerHash] = acknowledged[s.AnswerHash] || s.Outcome == OK
				}
				steps = append(steps, s)
			}
			now = start + 40
		}
		v := CheckJourneys(steps)
		v.Stuck = nil // the last response may have been lost
		if err := v.Err(); err != nil {
			t.Fatalf("%v, for the correct history %+v", err, steps)
		}
		if len(sure) == 0 {
			return
		}
		i := sure[rapid.IntRange(0, len(sure)-1).Draw(t, "which")]
		s := &steps[i]
		if rapid.Bool().Draw(t, "refuse") {
			s.Outcome, s.Reply = Unauthorized, Reply{}
		} else {
			s.Reply.Page = (s.Reply.Page + 1) % (SessionPage + 1)
		}
		if v := CheckJourneys(steps); len(v.NotLinearizable) == 0 {
			t.Fatalf("the checker missed the corrupted response to request %d of %+v", i, steps)
		}
	})
}

// carry executes a step as a correct cluster would.
func carry(at *journeyState, s Step, arrives bool) Step {
	switch {
	case !arrives:
	case s.Number == at.step+1:
		*at = at.accept(s)
		fallthrough
	case s.Number == at.step && s.AnswerHash == at.answerHash:
		s.Outcome, s.Reply = OK, Reply{s.expectedPage(), s.AnswerHash}
	default:
		s.Outcome = Unauthorized
	}
	return s
}
