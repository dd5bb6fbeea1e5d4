package operate

import (
	"slices"
	"testing"
	"time"

	"sojourn/http/logbook"
	"sojourn/http/wire"
)

func TestJudge(t *testing.T) {
	now := time.Unix(1_770_000_000, 0)
	seen := now.Add(-20 * time.Minute)
	member := func(name, state string, edit ...func(*wire.ClusterMember)) wire.ClusterMember {
		m := wire.ClusterMember{Name: name, ID: "id-" + name, State: state, Version: "1.4"}
		if state == wire.MemberDead {
			m.LastSeen = &seen
		}
		for _, e := range edit {
			e(&m)
		}
		return m
	}
	leads := func(m *wire.ClusterMember) { m.Leader = true }
	newer := func(m *wire.ClusterMember) { m.Version = "1.5" }
	full := func(m *wire.ClusterMember) { m.Disk = wire.DiskLow }
	a, b, left := member("a", wire.MemberAlive, leads), member("b", wire.MemberAlive), member("c", wire.MemberLeft)
	dead, nameless := member("d", wire.MemberDead), member("", wire.MemberUnknown)
	failing := slices.Repeat([]logbook.Minute{{Failed: 7}}, 59)
	recovering := append(slices.Clone(failing[:58]), logbook.Minute{Succeeded: 1, Failed: 7})
	for _, tc := range []struct {
		name string
		k    known
		want standing
	}{
		{"alone", known{Members: []wire.ClusterMember{a}}, standing{well, "Logins work.", nil}},
		{"of a realm", known{}, standing{well, "Logins work.", nil}},
		{"all there", known{Members: []wire.ClusterMember{a, b, left}}, standing{well, "Logins work. All 2 members are up.", nil}},
		{"one away", known{Members: []wire.ClusterMember{a, b, dead}}, standing{look, "Logins work. d is unreachable, last seen 20 minutes ago.", nil}},
		{"one never seen", known{Members: []wire.ClusterMember{a, b, nameless}}, standing{look, "Logins work. id- is unreachable.", nil}},
		{"two away", known{Members: []wire.ClusterMember{a, b, nameless, dead}}, standing{look, "Logins work. 2 of 4 members are unreachable, last seen 20 minutes ago.", nil}},
		{
			"away, low and upgraded",
			known{Members: []wire.ClusterMember{a, dead, member("e", wire.MemberAlive, newer, full), member("f", wire.MemberAlive, newer)}},
			standing{look, "Logins work. d is unreachable, last seen 20 minutes ago.", []string{"The disk of e is nearly full.", "2 releases are running: a runs 1.4; e and f run 1.5."}},
		},
		{"no leader", known{Members: []wire.ClusterMember{b, dead}}, standing{down, "Logins are unavailable: the cluster is electing a leader.", nil}},
		{"not ready", known{Down: "it starts", Members: []wire.ClusterMember{a}}, standing{down, "Logins are unavailable on this member: it starts.", nil}},
		{"all fail", known{Minutes: failing}, standing{look, "All 35 logins of the last 5 minutes failed.", nil}},
		{"one succeeds", known{Minutes: recovering}, standing{well, "Logins work.", nil}},
		{"few fail", known{Minutes: slices.Repeat([]logbook.Minute{{Failed: 1}}, 59)}, standing{well, "Logins work.", nil}},
	} {
		tc.k.Now = now
		if got := judge(tc.k); got.Level != tc.want.Level || got.Title != tc.want.Title || !slices.Equal(got.Also, tc.want.Also) {
			t.Errorf("%s:\n got %+v\nwant %+v", tc.name, got, tc.want)
		}
	}
}

func TestNumber(t *testing.T) {
	for n, want := range map[int]string{0: "0", 999: "999", 1000: "1,000", 1234567: "1,234,567"} {
		if got := number(n); got != want {
			t.Errorf("%d is written %s", n, got)
		}
	}
}
