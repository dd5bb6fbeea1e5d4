package history

import (
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

const ms = time.Millisecond

// opAt returns an operation on session 1 at member 0.
func opAt(k Kind, o Outcome, start, end int) Op {
	op := Op{Kind: k, Outcome: o, Session: 1, Start: time.Duration(start) * ms, End: time.Duration(end) * ms}
	if k == Login && o == OK {
		op.Token = 7
	}
	return op
}

// final returns the final read of session 1 at a member.
func final(member int, o Outcome) Op {
	op := opAt(Validate, o, 9000+member, 9001+member)
	op.Final, op.Member = true, member
	return op
}

func TestCheck(t *testing.T) {
	other := opAt(Login, OK, 30, 40)
	other.Token = 8
	tests := map[string]struct {
		ops []Op
		// want lists a part of each line of Err, in order. It is empty for a correct history.
		want []string
	}{
		"a session that stays": {
			ops: []Op{opAt(Begin, OK, 0, 1), opAt(Login, OK, 2, 10), opAt(Validate, OK, 20, 30), final(0, OK), final(1, OK)},
		},
		"a session that goes": {
			ops: []Op{opAt(Login, OK, 2, 10), opAt(Logout, OK, 20, 30), opAt(Validate, Gone, 31, 32), final(0, Gone), final(1, Gone)},
		},
		"lost everywhere": {
			ops:  []Op{opAt(Login, OK, 2, 10), final(0, Gone), final(1, Gone)},
			want: []string{"1 of 1 acknowledged sessions are lost", "not linearizable"},
		},
		"lost at one member": {
			ops:  []Op{opAt(Login, OK, 2, 10), final(0, OK), final(1, Unauthorized)},
			want: []string{"1 of 1 acknowledged sessions are lost", "valid on some members", "not linearizable"},
		},
		"a login without answer may be lost": {
			ops: []Op{opAt(Login, Timeout, 2, 10)},
		},
		"a logout without answer may have happened": {
			ops: []Op{opAt(Login, OK, 2, 10), opAt(Logout, ConnBroken, 20, 30), final(0, Gone), final(1, Gone)},
		},
		"a logout without answer may happen later": {
			ops: []Op{opAt(Login, OK, 2, 10), opAt(Logout, Timeout, 20, 30), opAt(Validate, OK, 40, 41), final(0, Gone), final(1, Gone)},
		},
		"a logout without answer may not have happened": {
			ops: []Op{opAt(Login, OK, 2, 10), opAt(Logout, Unavailable, 20, 30), final(0, OK), final(1, OK)},
		},
		"a logout that met no listener has not happened": {
			ops:  []Op{opAt(Login, OK, 2, 10), opAt(Logout, ConnRefused, 20, 30), final(0, Gone), final(1, Gone)},
			want: []string{"1 of 1 acknowledged sessions are lost", "not linearizable"},
		},
		"members that do not agree in the end": {
			ops:  []Op{opAt(Login, OK, 2, 10), opAt(Logout, Timeout, 20, 30), final(1, OK), final(0, Gone)},
			want: []string{"valid on some members"},
		},
		"a stale read after the logout": {
			ops:  []Op{opAt(Login, OK, 2, 10), opAt(Logout, OK, 20, 30), opAt(Validate, OK, 31, 32), final(0, Gone), final(1, Gone)},
			want: []string{"1 of 1 sessions were valid after their acknowledged logout", "not linearizable"},
		},
		"a read beside the logout may say either": {
			ops: []Op{
				opAt(Login, OK, 2, 10), opAt(Logout, OK, 20, 30), opAt(Validate, Gone, 21, 22), opAt(Validate, OK, 23, 24),
				opAt(Validate, Gone, 25, 26), opAt(Validate, OK, 29, 31), final(0, Gone), final(1, Gone),
			},
		},
		"a session that comes back": {
			ops:  []Op{opAt(Login, OK, 2, 10), opAt(Logout, OK, 20, 30), final(0, OK), final(1, OK)},
			want: []string{"1 of 1 sessions were valid after", "not linearizable"},
		},
		"a late step that brings a session back": {
			ops: []Op{
				opAt(Login, Timeout, 0, 1), opAt(Login, OK, 2, 10), opAt(Logout, OK, 20, 30),
				opAt(Validate, Gone, 40, 41), opAt(Validate, OK, 50, 51), final(0, Gone), final(1, Gone),
			},
			want: []string{"1 of 1 sessions were valid after", "not linearizable"},
		},
		"a wrong 401": {
			ops:  []Op{opAt(Login, OK, 2, 10), opAt(Validate, Unauthorized, 20, 30), final(0, OK), final(1, OK)},
			want: []string{"1 valid requests were rejected", "not linearizable"},
		},
		"a wrong invalid": {
			ops:  []Op{opAt(Login, OK, 2, 10), opAt(Validate, Gone, 20, 30), final(0, OK), final(1, OK)},
			want: []string{"1 valid requests were rejected", "not linearizable"},
		},
		"a page that was not given": {
			ops:  []Op{opAt(Begin, Unauthorized, 0, 1)},
			want: []string{"1 valid requests were rejected"},
		},
		"a login that was turned away": {
			ops:  []Op{opAt(Login, ConnBroken, 0, 1), opAt(Login, Unauthorized, 2, 3)},
			want: []string{"1 valid requests were rejected"},
		},
		"a logout of a session that was there": {
			ops:  []Op{opAt(Login, OK, 2, 10), opAt(Logout, Gone, 20, 30), final(0, OK), final(1, OK)},
			want: []string{"not linearizable"},
		},
		"a step that was sent again": {
			ops: []Op{opAt(Login, ConnBroken, 0, 1), opAt(Login, OK, 2, 10), opAt(Login, OK, 3, 12), final(0, OK), final(1, OK)},
		},
		"a step that made two sessions": {
			ops:  []Op{opAt(Login, OK, 2, 10), other, final(0, OK), final(1, OK)},
			want: []string{"1 journeys issued two session tokens"},
		},
		"an answer that is none": {
			ops:  []Op{opAt(Login, OK, 2, 10), opAt(Validate, InvalidResponse, 20, 30), final(0, OK), final(1, OK)},
			want: []string{"1 responses were invalid"},
		},
		"failures that may be": {
			ops: []Op{
				opAt(Begin, ConnRefused, 0, 1), opAt(Login, OK, 2, 10), opAt(Validate, Unavailable, 20, 30), opAt(Validate, Timeout, 20, 30),
				opAt(Validate, ConnBroken, 20, 30), final(0, OK), final(1, OK),
			},
		},
		"a member that was not asked in the end": {
			ops:  []Op{opAt(Login, OK, 2, 10), final(0, OK)},
			want: []string{"1 final reads got no response"},
		},
		"a member that did not answer in the end": {
			ops:  []Op{opAt(Login, OK, 2, 10), final(0, OK), final(1, Unavailable)},
			want: []string{"1 final reads got no response"},
		},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			var got []string
			if err := CheckSessions(tc.ops, 2).Err(); err != nil {
				got = strings.Split(err.Error(), "\n")
			}
			if !slices.EqualFunc(got, tc.want, strings.Contains) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

// TestSessionsAreCheckedIndependently checks that sessions are verified independently, and that the verdict names only the faulty
// one.
func TestSessionsAreCheckedIndependently(t *testing.T) {
	var ops []Op
	for n := range 5 {
		for _, op := range []Op{opAt(Login, OK, 2, 10), final(0, OK), final(1, OK)} {
			op.Session = n + 1
			if n == 3 && op.Final {
				op.Outcome = Gone
			}
			ops = append(ops, op)
		}
	}
	v := CheckSessions(ops, 2)
	if v.Acknowledged != 5 || !slices.Equal(v.Lost, []int{4}) || !slices.Equal(v.NotLinearizable, []int{4}) {
		t.Errorf("got %+v, want 5 acknowledged sessions, with only session 4 lost and not linearizable", v)
	}
}

func TestGap(t *testing.T) {
	tests := map[string]struct {
		ops      []Op
		from, to int
		want     int
	}{
		"no attempts, no gap":     {nil, 0, 1000, 0},
		"all is well":             {[]Op{opAt(Validate, OK, 0, 10), opAt(Validate, OK, 10, 20), opAt(Validate, OK, 15, 30)}, 0, 100, 10},
		"nobody asks for a while": {[]Op{opAt(Validate, OK, 0, 10), opAt(Validate, OK, 500, 510)}, 0, 1000, 10},
		"a slow answer":           {[]Op{opAt(Validate, OK, 0, 10), opAt(Validate, OK, 20, 420), opAt(Validate, OK, 425, 430)}, 0, 1000, 400},
		"refused, then served": {
			[]Op{opAt(Validate, OK, 0, 10), opAt(Validate, Unavailable, 20, 30), opAt(Validate, ConnRefused, 200, 201), opAt(Validate, OK, 300, 310)},
			0, 1000, 290,
		},
		"in flight at the last success": {[]Op{opAt(Validate, ConnBroken, 5, 300), opAt(Validate, OK, 0, 10), opAt(Validate, OK, 400, 410)}, 0, 1000, 400},
		"never served again":            {[]Op{opAt(Validate, OK, 0, 10), opAt(Validate, Unavailable, 20, 30), opAt(Validate, Timeout, 40, 840)}, 0, 1000, 820},
		"not known counts as failed":    {[]Op{opAt(Validate, Timeout, 0, 500)}, 0, 1000, 500},
		"gone is an answer":             {[]Op{opAt(Validate, OK, 0, 10), opAt(Validate, Gone, 10, 20), opAt(Validate, OK, 20, 30)}, 0, 1000, 10},
		"only within the stretch":       {[]Op{opAt(Validate, OK, 0, 10), opAt(Validate, Unavailable, 20, 30), opAt(Validate, OK, 900, 910)}, 100, 700, 0},
		"from before the stretch":       {[]Op{opAt(Validate, OK, 0, 10), opAt(Validate, OK, 50, 400)}, 100, 700, 300},
		"beyond the stretch":            {[]Op{opAt(Validate, OK, 100, 110), opAt(Validate, OK, 150, 900)}, 100, 700, 550},
		"other kinds do not help":       {[]Op{opAt(Validate, OK, 0, 10), opAt(Login, OK, 100, 110), opAt(Validate, OK, 20, 300)}, 0, 1000, 280},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			got := Summarize(tc.ops, Validate, time.Duration(tc.from)*ms, time.Duration(tc.to)*ms).Gap
			if want := time.Duration(tc.want) * ms; got != want {
				t.Errorf("got %v, want %v", got, want)
			}
		})
	}
}

func TestSummarize(t *testing.T) {
	watched := opAt(Validate, Timeout, 0, 1)
	watched.Watch = true
	ops := []Op{final(0, OK), watched, opAt(Login, OK, 0, 1)}
	for i := range 100 {
		ops = append(ops, opAt(Validate, OK, i*10, i*10+i+1))
	}
	for _, o := range Outcomes() {
		ops = append(ops, opAt(Validate, o, 1500, 1501))
	}
	f := Summarize(ops, Validate, 0, 2*time.Second)
	if f.Attempts != 108 || f.Failed != 4 || f.ConnectionErrors != 2 || f.Outcomes[Timeout] != 1 {
		t.Errorf("got %+v, want 108 attempts, 4 failed, 2 connection errors and 1 timeout", f)
	}
	if f.P50 != 50*ms || f.P99 != 99*ms || f.Max != 100*ms {
		t.Errorf("got p50 %v, p99 %v, max %v; want 50ms, 99ms, 100ms", f.P50, f.P99, f.Max)
	}
	if f = Summarize(ops, Validate, 1500*ms, 1501*ms); f.Attempts != 8 {
		t.Errorf("got %d attempts in the period, want 8", f.Attempts)
	}
	if f = Summarize(ops, Logout, 0, 2*time.Second); f.Attempts != 0 || f.Max != 0 {
		t.Errorf("got %+v for a history without logouts, want no attempts", f)
	}
}

// TestGapMatchesNaiveImplementation compares the gap from Summarize with a naive implementation that steps through time.
func TestGapMatchesNaiveImplementation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var ops []Op
		for range rapid.IntRange(0, 8).Draw(t, "n") {
			start := rapid.IntRange(0, 30).Draw(t, "start")
			length := rapid.IntRange(1, 12).Draw(t, "length")
			ops = append(ops, opAt(Validate, rapid.SampledFrom(Outcomes()).Draw(t, "outcome"), start, start+length))
		}
		from := rapid.IntRange(0, 20).Draw(t, "from")
		to := from + rapid.IntRange(1, 30).Draw(t, "length")
		// Step through slots of one millisecond. A gap starts in a slot in which a request is in flight, and ends
		// with the slot at whose end a request succeeds.
		longest, run := 0, 0
		for slot := from; slot < to; slot++ {
			wanted, served, last := false, false, 0
			for _, op := range ops {
				start, end := int(op.Start/ms), int(op.End/ms)
				if start >= to {
					continue
				}
				last = max(last, end)
				wanted = wanted || start <= slot && slot < end
				served = served || (op.Outcome == OK || op.Outcome == Gone) && end == slot+1
			}
			if last <= slot {
				break // no requests remain
			}
			if run > 0 || wanted {
				run++
			}
			longest = max(longest, run)
			if served {
				run = 0
			}
		}
		if got := Summarize(ops, Validate, time.Duration(from)*ms, time.Duration(to)*ms).Gap; got != time.Duration(longest)*ms {
			t.Fatalf("got %v, want %d ms, for %v", got, longest, ops)
		}
	})
}
