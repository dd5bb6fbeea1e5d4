package clock

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cluster/placement"
)

var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func TestFindElectorate(t *testing.T) {
	member := func(id string) placement.Member {
		return placement.Member{ID: placement.MemberID(id), Store: id, Standby: id == "standby"}
	}
	live := []placement.Member{member("a"), member("b"), member("c"), member("standby")}
	for _, tt := range []struct {
		voters []string
		want   string
	}{
		{nil, "size 0, self false, peers 0"},
		{[]string{"a"}, "size 3, self true, peers 2"},
		{[]string{"a", "b", "down"}, "size 3, self true, peers 1"},
		{[]string{"b", "c", "down"}, "size 3, self false, peers 2"},
	} {
		e := findElectorate("a", tt.voters, live)
		if got := fmt.Sprintf("size %d, self %v, peers %d", e.size, e.includesSelf, len(e.peers)); got != tt.want {
			t.Errorf("voters %v: %s, want %s", tt.voters, got, tt.want)
		}
	}
}

func TestNextState(t *testing.T) {
	const serves, waits, refuses = "serves", "waits", "refuses"
	starting, confirmed := state{anchor: sample{wall: epoch}}, state{anchor: sample{wall: epoch}, confirmed: true}
	near, far, farConfirmed := reading{offset: time.Minute}, reading{offset: time.Hour}, reading{offset: time.Hour, confirmed: true}
	for _, tt := range []struct {
		name     string
		from     state
		jump     time.Duration
		size     int
		readings []reading
		want     string
	}{
		{"outside a cluster", starting, 0, 0, nil, waits},
		{"single server", starting, 0, 1, nil, serves},
		{"single server jumps", confirmed, time.Hour, 1, nil, serves},
		{"no response at startup", starting, 0, 3, nil, waits},
		{"no response later", confirmed, 0, 3, nil, serves},
		{"jump without a response", confirmed, time.Hour, 3, nil, refuses},
		{"one of two others agrees", starting, 0, 3, []reading{far, near}, serves},
		{"outvoted without a jump", confirmed, 0, 3, []reading{far, far}, refuses},
		{"the others disagree with each other", confirmed, 0, 3, []reading{far, {offset: -time.Hour}}, serves},
		{"the other of two has jumped", confirmed, 0, 2, []reading{far}, serves},
		{"two confirmed clocks have drifted apart", confirmed, 0, 2, []reading{farConfirmed}, refuses},
		{"one drifted clock against two", confirmed, 0, 5, []reading{near, farConfirmed}, serves},
		{"uncertain reading at startup", starting, 0, 2, []reading{{offset: Tolerance, uncertainty: time.Second}}, waits},
	} {
		now := sample{wall: epoch.Add(tt.jump)}
		e := electorate{size: tt.size, includesSelf: tt.size > 0}
		next := tt.from.next(now, e.evaluate(tt.readings))
		got := refuses
		if err := next.check(next.jump(now)); err == nil {
			got = serves
		} else if errors.Is(err, ErrPending) {
			got = waits
		}
		if got != tt.want {
			t.Errorf("%s: the member %s, want it %s", tt.name, got, tt.want)
		}
	}
}

// While only a minority of clocks is ever wrong, no member acts on a wrong time, whatever jumps,
// restarts and lost responses occur. One complete comparison lets every right clock serve.
func TestMinorityOfWrongClocks(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(3, 7).Draw(t, "members")
		skews, states := make([]time.Duration, n), make([]state, n)
		var boot time.Duration
		read := func(i int) sample { return sample{epoch.Add(boot + skews[i]), boot} }
		compare := func(i int, responds func() bool) {
			var readings []reading
			for k := range n {
				if k != i && responds() {
					readings = append(readings, reading{offset: skews[i] - skews[k], confirmed: states[k].isSteady(states[k].jump(read(k)))})
				}
			}
			states[i] = states[i].next(read(i), electorate{size: n, includesSelf: true}.evaluate(readings))
		}
		serves := func(i int) bool { return states[i].check(states[i].jump(read(i))) == nil }
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			boot += time.Second
			switch i := rapid.IntRange(0, n-1).Draw(t, "member"); rapid.IntRange(0, 3).Draw(t, "event") {
			case 0:
				skews[i%((n-1)/2)] = time.Duration(rapid.IntRange(-2, 2).Draw(t, "hours")) * time.Hour
			case 1:
				states[i] = state{anchor: read(i)}
			default:
				compare(i, func() bool { return rapid.Bool().Draw(t, "responds") })
			}
			for i, s := range states {
				if serves(i) && skews[i] != 0 || s.confirmed && !s.anchor.at(boot).Equal(epoch.Add(boot)) {
					t.Fatalf("member %d acts on a wrong time: skews %v, state %+v", i, skews, s)
				}
			}
		}
		for i := range n {
			compare(i, func() bool { return true })
			if serves(i) != (skews[i] == 0) || !states[i].anchor.at(boot).Equal(epoch.Add(boot)) {
				t.Fatalf("member %d after a complete comparison: skews %v, state %+v", i, skews, states[i])
			}
		}
	})
}
