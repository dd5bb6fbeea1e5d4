package load

import (
	"math/rand/v2"
	"testing"
)

func TestBoard(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var b sessionPool
	if _, ok := b.pickForReader(random); ok {
		t.Error("an empty board gave a session")
	}
	if _, ok := b.takeForLogout(random); ok {
		t.Error("an empty board gave a session to end")
	}
	const made = 3 * maxLoggedOut
	for n := range made {
		b.add(session{number: n})
	}
	alive := map[int]bool{}
	for n := range made {
		alive[n] = true
	}
	for range made {
		s, ok := b.takeForLogout(random)
		if !ok || !alive[s.number] {
			t.Fatalf("take gave %v, %v", s, ok)
		}
		delete(alive, s.number)
		b.markLoggedOut(s)
		// Of those that a watcher sees the one that ended last is among the most.
		if last := b.loggedOut[(b.next-1+len(b.loggedOut))%len(b.loggedOut)]; last != s {
			t.Fatalf("the one that ended last is %v, want %v", last, s)
		}
		for range 20 {
			if s, ok := b.pickForWatcher(random); !ok || s.number >= made {
				t.Fatalf("watch gave %v, %v", s, ok)
			}
		}
	}
	if _, ok := b.takeForLogout(random); ok {
		t.Error("more was taken than was posted")
	}
	if len(b.loggedOut) != maxLoggedOut || len(b.all) != made || len(b.active) != 0 {
		t.Errorf("%d ended, %d alive, %d of all", len(b.loggedOut), len(b.active), len(b.all))
	}
}
