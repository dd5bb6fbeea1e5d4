package placement_test

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"sojourn/cluster/placement"
)

func key(n uint64) (k [16]byte) {
	binary.BigEndian.PutUint64(k[8:], n)
	return k
}

func members(n int) []placement.Member {
	out := make([]placement.Member, n)
	for i := range out {
		// The names differ in only one digit, as ports do, which exposes a weak hash function.
		out[i] = placement.Member{ID: placement.MemberID(fmt.Sprintf("127.0.0.1:808%d", i))}
	}
	return out
}

func TestOwnerIsFirstOfRank(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := members(rapid.IntRange(1, 9).Draw(t, "members"))
		for i := range all {
			all[i].Draining = rapid.Bool().Draw(t, "draining")
			all[i].Starting = rapid.Bool().Draw(t, "starting")
		}
		v := placement.NewView(1, all...)
		k := key(rapid.Uint64().Draw(t, "key"))
		ranked := v.Rank(k)
		owner, ok := v.Owner(k)
		if !ok || owner.ID != ranked[0].ID {
			t.Fatalf("the owner is %v, but %v ranks first", owner.ID, ranked[0].ID)
		}
		seen := map[placement.MemberID]bool{}
		for i, m := range ranked {
			if seen[m.ID] {
				t.Fatalf("%v ranks twice", m.ID)
			}
			seen[m.ID] = true
			if p := ranked[max(i-1, 0)]; (p.Draining || p.Starting) && !m.Draining && !m.Starting {
				t.Fatalf("%v, which is draining or starting, ranks before %v", p.ID, m.ID)
			}
		}
	})
}

// TestOrderOfMembersDoesNotMatter checks that the ranking does not depend on the order in which members joined the
// view.
func TestOrderOfMembersDoesNotMatter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := members(5)
		shuffled := rapid.Permutation(all).Draw(t, "order")
		k := key(rapid.Uint64().Draw(t, "key"))
		a, b := placement.NewView(1, all...).Rank(k), placement.NewView(2, shuffled...).Rank(k)
		for i := range a {
			if a[i].ID != b[i].ID {
				t.Fatalf("rank %d is %v in one view and %v in the other", i, a[i].ID, b[i].ID)
			}
		}
	})
}

// TestOnlyTheLostMembersKeysMove checks the purpose of rendezvous hashing: removing a member does not change the
// order of the other members.
func TestOnlyTheLostMembersKeysMove(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := members(rapid.IntRange(2, 8).Draw(t, "members"))
		lost := rapid.IntRange(0, len(all)-1).Draw(t, "lost")
		k := key(rapid.Uint64().Draw(t, "key"))
		before := placement.NewView(1, all...).Rank(k)
		rest := append(append([]placement.Member(nil), all[:lost]...), all[lost+1:]...)
		after := placement.NewView(2, rest...).Rank(k)
		i := 0
		for _, m := range before {
			if m.ID == all[lost].ID {
				continue
			}
			if after[i].ID != m.ID {
				t.Fatalf("after losing %v, rank %d is %v, want %v", all[lost].ID, i, after[i].ID, m.ID)
			}
			i++
		}
	})
}

func TestKeysAreSpreadEvenly(t *testing.T) {
	const keys = 60_000
	for _, n := range []int{2, 3, 5} {
		v := placement.NewView(1, members(n)...)
		owned := map[placement.MemberID]int{}
		for i := range uint64(keys) {
			m, _ := v.Owner(key(i))
			owned[m.ID]++
		}
		// Five standard deviations of a fair share.
		share := float64(keys) / float64(n)
		slack := 5 * math.Sqrt(share*(1-1/float64(n)))
		for id, count := range owned {
			if math.Abs(float64(count)-share) > slack {
				t.Errorf("of %d keys %s owns %d, a fair share is %.0f±%.0f", keys, id, count, share, slack)
			}
		}
	}
}

// TestReplicas checks that a replica set consists of the highest-ranked members that are not draining. It compares
// Replicas with a filtered Rank.
func TestReplicas(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := members(rapid.IntRange(0, 7).Draw(t, "members"))
		for i := range all {
			all[i].Draining = rapid.Bool().Draw(t, "draining")
			all[i].Starting = rapid.Bool().Draw(t, "starting")
		}
		v := placement.NewView(1, all...)
		k, n := key(rapid.Uint64().Draw(t, "key")), rapid.IntRange(1, 5).Draw(t, "n")
		var want []placement.MemberID
		take := func(draining bool) {
			for _, m := range v.Rank(k) {
				if m.Draining == draining && len(want) < n {
					want = append(want, m.ID)
				}
			}
		}
		if take(false); len(want) == 0 {
			take(true)
		}
		if got := v.Replicas(nil, k, n); !slices.Equal(got, want) {
			t.Fatalf("the set of %d replicas among %+v is %v, want %v", n, all, got, want)
		}
	})
}

func TestEmptyView(t *testing.T) {
	var v placement.View
	_, owned := v.Owner(key(1))
	if owned || len(v.Rank(key(1))) != 0 {
		t.Error("an empty view owns keys")
	}
}

func TestOwnerAllocatesNothing(t *testing.T) {
	v := placement.NewView(1, members(5)...)
	if n := testing.AllocsPerRun(100, func() { v.Owner(key(7)) }); n != 0 {
		t.Errorf("Owner makes %v allocations, want 0", n)
	}
	var set [3]placement.MemberID
	if n := testing.AllocsPerRun(100, func() {
		if got := v.Replicas(set[:0], key(7), len(set)); len(got) != len(set) {
			t.Fatalf("%d replicas", len(got))
		}
	}); n != 0 {
		t.Errorf("Replicas makes %v allocations, want 0", n)
	}
}

func BenchmarkOwner(b *testing.B) {
	v := placement.NewView(1, members(3)...)
	b.ReportAllocs()
	for b.Loop() {
		v.Owner(key(7))
	}
}
