package lease

import (
	"testing"
	"time"
)

func TestVoter(t *testing.T) {
	type step struct {
		now          time.Duration
		term, config uint64
		asks         TermQuery
		want         TermResponse
		refused      bool
	}
	a, b := TermQuery{Term: 3, Leader: "a"}, TermQuery{Term: 4, Leader: "b"}
	for name, steps := range map[string][]step{
		"never asked: since its start": {{now: 50 * ms, term: 3, config: 1, want: TermResponse{Term: 3, ConfigIndex: 1, QuietFor: 40 * ms}}},
		"the same term does not count": {
			{now: 50 * ms, term: 3, config: 1, want: TermResponse{Term: 3, ConfigIndex: 1, QuietFor: 40 * ms}},
			{now: 60 * ms, term: 3, config: 1, want: TermResponse{Term: 3, ConfigIndex: 1, QuietFor: 50 * ms}},
		},
		"an older term counts from its last answer": {
			{now: 50 * ms, term: 3, config: 1, want: TermResponse{Term: 3, ConfigIndex: 1, QuietFor: 40 * ms}},
			{now: 60 * ms, term: 3, config: 1, want: TermResponse{Term: 3, ConfigIndex: 1, QuietFor: 50 * ms}},
			{now: 65 * ms, term: 4, config: 1, want: TermResponse{Term: 4, ConfigIndex: 1, QuietFor: 5 * ms, PrevTerm: 3}},
			{now: 80 * ms, term: 4, config: 1, want: TermResponse{Term: 4, ConfigIndex: 1, QuietFor: 20 * ms, PrevTerm: 3}},
		},
		"a new configuration counts from when it is met": {
			{now: 50 * ms, term: 3, config: 2, want: TermResponse{Term: 3, ConfigIndex: 2, QuietFor: 0}},
			{now: 60 * ms, term: 3, config: 2, want: TermResponse{Term: 3, ConfigIndex: 2, QuietFor: 10 * ms}},
		},
		"a term that is over": {
			{now: 50 * ms, term: 3, config: 1, want: TermResponse{Term: 3, ConfigIndex: 1, QuietFor: 40 * ms}},
			{now: 60 * ms, term: 2, config: 1, refused: true},
		},
		"a clock read before another's": {
			{now: 50 * ms, term: 3, config: 1, want: TermResponse{Term: 3, ConfigIndex: 1, QuietFor: 40 * ms}},
			{now: 40 * ms, term: 4, config: 1, want: TermResponse{Term: 4, ConfigIndex: 1, QuietFor: 0, PrevTerm: 3}},
		},
		"who led in the term before": {
			{now: 50 * ms, term: 3, config: 1, asks: a, want: TermResponse{Term: 3, ConfigIndex: 1, QuietFor: 40 * ms}},
			{now: 60 * ms, term: 4, config: 1, asks: b, want: TermResponse{Term: 4, ConfigIndex: 1, QuietFor: 10 * ms, PrevTerm: 3, PrevLeader: "a"}},
			{now: 70 * ms, term: 6, config: 1, asks: b, want: TermResponse{Term: 6, ConfigIndex: 1, QuietFor: 10 * ms, PrevTerm: 4, PrevLeader: "b"}},
			{now: 80 * ms, term: 7, config: 1, want: TermResponse{Term: 7, ConfigIndex: 1, QuietFor: 10 * ms, PrevTerm: 6}}, // b did not lead in 6
		},
		"who led before a new configuration is not told": {
			{now: 50 * ms, term: 3, config: 1, asks: a, want: TermResponse{Term: 3, ConfigIndex: 1, QuietFor: 40 * ms}},
			{now: 60 * ms, term: 4, config: 2, asks: b, want: TermResponse{Term: 4, ConfigIndex: 2, PrevTerm: 3}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := NewVoter(10*ms, 1)
			for i, s := range steps {
				got, ok := v.Respond(s.now, s.term, s.config, s.asks)
				if ok == s.refused || got != s.want {
					t.Errorf("response %d is %+v, %v; want %+v", i+1, got, ok, s.want)
				}
			}
		})
	}
}
