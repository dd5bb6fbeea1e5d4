package memory

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestPackedSetMatchesMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	randomItem := func() string {
		n := random.IntN(600)
		return strconv.Itoa(n) + strings.Repeat("x", []int{0, 3, 40, 300, 2 * maxBlockBytes}[n%5])
	}
	set, model := NewPackedSet(), map[string]bool{}
	for step := range 12_000 {
		if item, growing := randomItem(), step/2000%2 == 0; growing == (random.IntN(10) > 0) {
			set.Add(item)
			model[item] = true
		} else {
			set.Remove(item)
			delete(model, item)
		}
		if step%100 != 0 {
			continue
		}
		from, got, size := randomItem(), []string{}, 0
		set.Ascend(from, func(item string) bool { got = append(got, item); return true })
		for item := range model {
			size += len(item) + 1
		}
		want := slices.DeleteFunc(slices.Sorted(maps.Keys(model)), func(item string) bool { return item < from })
		if !slices.Equal(got, want) || set.Bytes() != size {
			t.Fatalf("step %d: %d items of %d bytes, want %d of %d", step, len(got), set.Bytes(), len(want), size)
		}
	}
}
