package memory

import (
	"testing"

	"pgregory.net/rapid"

	"sojourn/cts/session"
)

func TestIndexAgainstMap(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		const ids = 60
		ring, truth := make([]entry, ids), map[session.ID]int32{}
		for i := range ring {
			ring[i].id = session.ID{15: byte(i)}
		}
		var x sessionIndex
		for range rapid.IntRange(1, 300).Draw(rt, "steps") {
			place := rapid.Int32Range(0, ids-1).Draw(rt, "place")
			id := ring[place].id
			if _, there := truth[id]; there {
				x.remove(ring, id)
				delete(truth, id)
			} else {
				x.add(ring, place)
				truth[id] = place
			}
			for i := range ring {
				want, there := truth[ring[i].id]
				if got := x.get(ring, ring[i].id); there && got != want || !there && got != -1 {
					rt.Fatalf("%v is at %d, want %d (%t)", ring[i].id, got, want, there)
				}
			}
		}
		if x.count != len(truth) {
			rt.Errorf("%d ids, want %d", x.count, len(truth))
		}
	})
}
