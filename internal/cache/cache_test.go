package cache_test

import (
	"maps"
	"testing"

	"pgregory.net/rapid"

	"sojourn/internal/cache"
)

func TestPutEvictsOneEntryOnlyWhenFull(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		capacity := rapid.IntRange(1, 8).Draw(t, "capacity")
		var m cache.Map[int, int]
		for value, key := range rapid.SliceOfN(rapid.IntRange(0, 12), 20, 60).Draw(t, "keys") {
			unbounded := map[int]int{}
			maps.Copy(unbounded, m)
			unbounded[key] = value
			m.Put(key, value, capacity)
			if _, stored := m[key]; !stored || len(m) != min(len(unbounded), capacity) {
				t.Fatalf("after Put(%d) with capacity %d: got %v from %v", key, capacity, m, unbounded)
			}
			for k, v := range m {
				if want, ok := unbounded[k]; !ok || v != want {
					t.Fatalf("got %v, want a subset of %v", m, unbounded)
				}
			}
		}
	})
}

func TestPutEvictingKeepsPinnedEntries(t *testing.T) {
	const capacity = 2
	var pinned cache.Map[int, bool]
	isUnpinned := func(isPinned bool) bool { return !isPinned }
	for key := range 4 {
		pinned.PutEvicting(key, true, capacity, isUnpinned)
	}
	if len(pinned) != 4 {
		t.Fatalf("got %v, want all 4 pinned entries", pinned)
	}
	for key := range 3 {
		pinned.PutEvicting(key, false, capacity, isUnpinned)
	}
	pinned.PutEvicting(4, false, capacity, isUnpinned)
	if want := (cache.Map[int, bool]{3: true, 4: false}); !maps.Equal(pinned, want) {
		t.Errorf("got %v, want %v", pinned, want)
	}
}
