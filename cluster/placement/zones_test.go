package placement_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"sojourn/cluster/placement"
)

// inZones returns one member for each letter of zones, which names its zone. A dash means no zone.
func inZones(zones string) []placement.Member {
	all := members(len(zones))
	for i := range all {
		all[i].Protocol = placement.Protocol
		if zones[i] != '-' {
			all[i].Zone = zones[i : i+1]
		}
	}
	return all
}

// drawMembers draws up to 12 members in up to 4 zones. Some have no zone, and some are not active.
func drawMembers(t *rapid.T) []placement.Member {
	all := inZones(rapid.StringMatching(`[aabbcd-]{1,12}`).Draw(t, "zones"))
	for i := range all {
		m := &all[i]
		if states := []*bool{nil, nil, nil, &m.Starting, &m.Draining, &m.Standby, &m.ClockSkewed}; rapid.Bool().Draw(t, "special") {
			if state := states[rapid.IntRange(0, len(states)-1).Draw(t, "state")]; state != nil {
				*state = true
			}
		}
	}
	return all
}

func drawKey(t *rapid.T) [16]byte { return key(rapid.Uint64().Draw(t, "key")) }

func failureDomain(m placement.Member) string {
	if m.Zone == "" {
		return string(m.ID)
	}
	return m.Zone
}

func TestReplicaSetSurvivesLossOfAnyZone(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := drawMembers(t)
		view := placement.NewView(1, all...)
		set := view.Replicas(nil, drawKey(t), rapid.SampledFrom([]int{3, 5}).Draw(t, "n"))
		usable := map[string]bool{}
		for _, m := range all {
			if m.MayRunLogins() && !m.Draining {
				usable[failureDomain(m)] = true
			}
		}
		if len(usable) < 3 {
			return
		}
		held := map[string]int{}
		for _, id := range set {
			m, _ := view.Member(id)
			held[failureDomain(m)]++
		}
		for zone := range usable {
			if left := len(set) - held[zone]; 2*left <= len(set) {
				t.Fatalf("without zone %s, only %d of the replicas %v remain, want a majority", zone, left, set)
			}
		}
	})
}

func TestReplicaSetSize(t *testing.T) {
	for _, c := range []struct {
		zones   string
		n, want int
	}{
		{"aaaaabc", 3, 3},
		{"aabbc", 5, 5},
		{"aaaabbc", 5, 5},
		{"aabcd", 5, 5},
		{"aaab--", 5, 5},
		{"aaabc", 5, 3},
		{"aabc", 5, 3},
		{"aaabb", 5, 5},
		{"aaaa", 3, 3},
		{"aabb", 3, 3},
		{"abc", 1, 1},
	} {
		view := placement.NewView(1, inZones(c.zones)...)
		for k := range uint64(100) {
			if set := view.Replicas(nil, key(k), c.n); len(set) != c.want {
				t.Fatalf("zones %s, %d replicas: got %v, want %d members", c.zones, c.n, set, c.want)
			}
		}
	}
}

func TestSurvivesZoneLoss(t *testing.T) {
	all := inZones("aabbc--")
	view := placement.NewView(1, all...)
	for _, c := range []struct {
		indexes []int // -1 is a member that is not in the view
		want    bool
	}{
		{[]int{0, 2, 4}, true},
		{[]int{0, 5, 6}, true},
		{[]int{0, 1, 2, 3, 4}, true},
		{[]int{0, 2, 4, 5, -1}, true},
		{[]int{0, 1, 4}, false},
		{[]int{0, 2, -1}, false},
		{[]int{0, 1, 2, 4}, false},
		{[]int{0, 2}, false},
		{nil, false},
	} {
		var set []placement.MemberID
		for _, i := range c.indexes {
			if set = append(set, "absent"); i >= 0 {
				set[len(set)-1] = all[i].ID
			}
		}
		if got := view.SurvivesZoneLoss(set); got != c.want {
			t.Errorf("members %v: SurvivesZoneLoss is %t, want the opposite", c.indexes, got)
		}
	}
}

func TestStandbyAndSkewedMembersOwnNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all, k, n := drawMembers(t), drawKey(t), rapid.IntRange(1, 5).Draw(t, "n")
		view := placement.NewView(1, all...)
		ranked := view.Rank(k)
		owner, ok := view.Owner(k)
		if ok != slices.ContainsFunc(all, func(m placement.Member) bool { return m.MayRunLogins() }) || ok && owner.ID != ranked[0].ID {
			t.Fatalf("owner %+v (%t), rank %+v", owner, ok, ranked)
		}
		usable := 0
		for _, m := range ranked {
			if m.Standby || m.ClockSkewed {
				t.Fatalf("%+v has a rank", m)
			}
			if !m.Draining {
				usable++
			}
		}
		for _, id := range view.Replicas(nil, k, n) {
			if m, _ := view.Member(id); m.Standby || m.ClockSkewed && usable >= n {
				t.Fatalf("%+v holds a replica", m)
			}
		}
	})
}

// Requests try a login's replicas before any other member.
func TestRankStartsWithReplicas(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		view, k := placement.NewView(1, inZones(rapid.StringMatching(`[abcd-]{1,12}`).Draw(t, "zones"))...), drawKey(t)
		ranked := view.Rank(k)
		for i, id := range view.Replicas(nil, k, rapid.IntRange(1, 5).Draw(t, "n")) {
			if ranked[i].ID != id {
				t.Fatalf("replica %d is %s, but %s has that rank", i, id, ranked[i].ID)
			}
		}
	})
}

// Zones never change the owner.
func TestZonesKeepTheOwner(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all, k := drawMembers(t), drawKey(t)
		all[0].Standby = false
		plain := slices.Clone(all)
		for i := range plain {
			plain[i].Zone = ""
		}
		without := placement.NewView(1, plain...)
		got, _ := placement.NewView(1, all...).Owner(k)
		if want, _ := without.Owner(k); got.ID != want.ID {
			t.Fatalf("the owner is %s, and %s without zones", got.ID, want.ID)
		}
	})
}

// A member that leaves or joins changes at most its own place in a set of three.
func TestFewReplicasMove(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all, k := inZones(rapid.StringMatching(`[abcd-]{2,12}`).Draw(t, "zones")), drawKey(t)
		i := rapid.IntRange(0, len(all)-1).Draw(t, "lost")
		before := placement.NewView(1, all...).Replicas(nil, k, 3)
		after := placement.NewView(2, slices.Delete(slices.Clone(all), i, i+1)...).Replicas(nil, k, 3)
		for _, id := range before {
			if id != all[i].ID && !slices.Contains(after, id) {
				t.Fatalf("without %s, %v becomes %v", all[i].ID, before, after)
			}
		}
	})
}

// Each zone holds one of three replicas, and its members share that load equally.
func TestFairSharesWithinZones(t *testing.T) {
	const keys = 20_000
	for _, zones := range []string{"aabbc", "aabbcc", "aaabbbccc", "aaaabbc"} {
		all := inZones(zones)
		view, held, zoneSize := placement.NewView(1, all...), map[placement.MemberID]float64{}, map[string]float64{}
		for k := range uint64(keys) {
			for _, id := range view.Replicas(nil, key(k), 3) {
				held[id]++
			}
		}
		for _, m := range all {
			zoneSize[m.Zone]++
		}
		for _, m := range all {
			p := 1 / zoneSize[m.Zone]
			if slack := 5 * math.Sqrt(keys*p*(1-p)); math.Abs(held[m.ID]-keys*p) > slack {
				t.Errorf("zones %s: %s holds %.0f replicas, want %.0f±%.0f", zones, m.ID, held[m.ID], keys*p, slack)
			}
		}
	}
}

func TestZonedReplicasAllocateNothing(t *testing.T) {
	view := placement.NewView(1, inZones("aaabbbccc")...)
	var set [5]placement.MemberID
	if n := testing.AllocsPerRun(100, func() { view.SurvivesZoneLoss(view.Replicas(set[:0], key(7), len(set))) }); n != 0 {
		t.Errorf("%v allocations, want 0", n)
	}
}

func BenchmarkPlacement(b *testing.B) {
	for _, zones := range []string{"---", "abc", "---------", "aaabbbccc"} {
		view := placement.NewView(1, inZones(zones)...)
		var set [3]placement.MemberID
		for _, op := range []struct {
			name string
			run  func(k [16]byte)
		}{
			{"Owner", func(k [16]byte) { view.Owner(k) }},
			{"Replicas", func(k [16]byte) { view.Replicas(set[:0], k, len(set)) }},
			{"Rank", func(k [16]byte) { view.Rank(k) }},
		} {
			b.Run(fmt.Sprintf("%s/zones=%s", op.name, zones), func(b *testing.B) {
				b.ReportAllocs()
				for k := uint64(0); b.Loop(); k++ {
					op.run(key(k))
				}
			})
		}
	}
}
