package history

import (
	"slices"
	"testing"
	"time"
)

func TestLossWindowExcusesOnlyItsOwnWrites(t *testing.T) {
	at := func(kind Kind, outcome Outcome, session int, start time.Duration) Op {
		return Op{Kind: kind, Outcome: outcome, Session: session, Start: start, End: start + 1, Final: start >= 100}
	}
	ops := []Op{
		at(Login, OK, 1, 1), at(Validate, Gone, 1, 100), // lost although it was replicated
		at(Login, OK, 2, 12), at(Validate, Gone, 2, 100),
		at(Login, OK, 3, 1), at(Logout, OK, 3, 12), at(Validate, OK, 3, 100),
		at(Login, OK, 4, 30), at(Logout, OK, 4, 40), at(Validate, OK, 4, 100), // revived at the promoted site
	}
	steps := []Step{{Journey: 1, TotalSteps: 3, Start: 5, End: 6}, {Journey: 1, Number: 1, TotalSteps: 3, Outcome: Unavailable, Start: 30, End: 31}}
	ops, steps, loss := LossWindow{From: 10, To: 20}.Exclude(ops, steps)
	if want := (SiteLoss{Sessions: 2, LostSessions: 1, LostLogouts: 1, StuckLogins: 1}); loss != want || len(steps) != 0 {
		t.Errorf("got %+v and %d steps, want %+v", loss, len(steps), want)
	}
	if v := CheckSessions(ops, 1); !slices.Equal(v.Lost, []int{1}) || !slices.Equal(v.ValidAfterLogout, []int{4}) {
		t.Errorf("outside the window: lost %v, valid after logout %v; want [1] and [4]", v.Lost, v.ValidAfterLogout)
	}
}
