package overview

import (
	"slices"
	"testing"
	"time"

	"sojourn/http/logbook"
	"sojourn/http/wire"
)

func TestAssessHealth(t *testing.T) {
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
	erratic := unhealthyJourney{logbook.Health{Realm: "/shop", Journey: "Buy", Errors: 3, Succeeded: 9}}
	broken := unhealthyJourney{logbook.Health{Realm: "/", Journey: "Login", LatestErrors: slices.Repeat([]logbook.Incident{{At: now}}, 3)}}
	denying := func(users ...uint32) unhealthyJourney {
		h := logbook.Health{Realm: "/", Journey: "Login", IsDefault: true}
		for _, user := range users {
			h.LatestDenials = append(h.LatestDenials, logbook.Incident{At: now, User: user})
		}
		return unhealthyJourney{Health: h}
	}
	for _, tc := range []struct {
		name string
		k    healthInput
		want healthSummary
	}{
		{"alone", healthInput{Members: []wire.ClusterMember{a}}, healthSummary{levelOK, "Logins work.", nil}},
		{"of a realm", healthInput{}, healthSummary{levelOK, "Logins work.", nil}},
		{"all there", healthInput{Members: []wire.ClusterMember{a, b, left}}, healthSummary{levelOK, "Logins work. All 2 members are up.", nil}},
		{"one away", healthInput{Members: []wire.ClusterMember{a, b, dead}}, healthSummary{levelWarning, "Logins work. d is unreachable, last seen 20 minutes ago.", nil}},
		{"one never seen", healthInput{Members: []wire.ClusterMember{a, b, nameless}}, healthSummary{levelWarning, "Logins work. id- is unreachable.", nil}},
		{"two away", healthInput{Members: []wire.ClusterMember{a, b, nameless, dead}}, healthSummary{levelWarning, "Logins work. 2 of 4 members are unreachable, last seen 20 minutes ago.", nil}},
		{
			"away, low and upgraded",
			healthInput{Members: []wire.ClusterMember{a, dead, member("e", wire.MemberAlive, newer, full), member("f", wire.MemberAlive, newer)}},
			healthSummary{levelWarning, "Logins work. d is unreachable, last seen 20 minutes ago.", []string{"The disk of e is nearly full.", "2 releases are running: a runs 1.4; e and f run 1.5."}},
		},
		{
			"wrong clock",
			healthInput{Members: []wire.ClusterMember{a, member("g", wire.MemberAlive, func(m *wire.ClusterMember) { m.ClockSkewed = true })}},
			healthSummary{levelWarning, "Logins work. g serves no logins, because its clock is wrong.", nil},
		},
		{"no leader", healthInput{Members: []wire.ClusterMember{b, dead}}, healthSummary{levelDown, "Logins are unavailable: the cluster is electing a leader.", nil}},
		{"not ready", healthInput{NotReadyReason: "it starts", Members: []wire.ClusterMember{a}}, healthSummary{levelDown, "Logins are unavailable on this member: it starts.", nil}},
		{"all fail", healthInput{Minutes: failing}, healthSummary{levelWarning, "All 35 logins of the last 5 minutes failed.", nil}},
		{"one succeeds", healthInput{Minutes: recovering}, healthSummary{levelOK, "Logins work.", nil}},
		{"no statistics", healthInput{LacksFigures: true}, healthSummary{levelWarning, "It is unknown whether logins work.", nil}},
		{
			"a broken journey",
			healthInput{Members: []wire.ClusterMember{a, nameless}, Unhealthy: []unhealthyJourney{broken, erratic}},
			healthSummary{levelDown, "Logins with the journey Login fail with a server error.", []string{"id- is unreachable."}},
		},
		{
			"frequent errors",
			healthInput{Unhealthy: []unhealthyJourney{erratic}},
			healthSummary{levelWarning, "3 of 12 logins with the journey Buy in the realm /shop had a server error in the last 5 minutes.", nil},
		},
		{"rolled back", healthInput{Minutes: failing, IsJustRepaired: true}, healthSummary{levelOK, "Logins work.", nil}},
		{
			"everyone is denied",
			healthInput{Unhealthy: []unhealthyJourney{denying(1, 2, 1)}},
			healthSummary{levelDown, "Logins with the journey Login fail for every user, even with the right credentials.", nil},
		},
		{
			"one user is denied",
			healthInput{Unhealthy: []unhealthyJourney{denying(1, 1, 1)}},
			healthSummary{levelWarning, "The latest logins with the journey Login failed, although no password or code was wrong.", nil},
		},
		{"few fail", healthInput{Minutes: slices.Repeat([]logbook.Minute{{Failed: 1}}, 59)}, healthSummary{levelOK, "Logins work.", nil}},
	} {
		tc.k.Now = now
		if got := assessHealth(tc.k); got.Level != tc.want.Level || got.Title != tc.want.Title || !slices.Equal(got.Notes, tc.want.Notes) {
			t.Errorf("%s:\n got %+v\nwant %+v", tc.name, got, tc.want)
		}
	}
}
