package load

import (
	"math/rand/v2"
	"testing"
)

func TestSessionPool(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var b sessionPool
	if _, ok := b.pickForReader(random); ok {
		t.Error("pickForReader returned a session from an empty pool")
	}
	if _, ok := b.takeForLogout(random); ok {
		t.Error("takeForLogout returned a session from an empty pool")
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
			t.Fatalf("takeForLogout returned %v, %v; want an active session", s, ok)
		}
		delete(alive, s.number)
		b.markLoggedOut(s)
		// The ring of logged-out sessions, from which watchers pick, must contain the latest logout.
		if last := b.loggedOut[(b.next-1+len(b.loggedOut))%len(b.loggedOut)]; last != s {
			t.Fatalf("the latest logged-out session is %v, want %v", last, s)
		}
		for range 20 {
			if s, ok := b.pickForWatcher(random); !ok || s.number >= made {
				t.Fatalf("pickForWatcher returned %v, %v; want a session from the pool", s, ok)
			}
		}
	}
	if _, ok := b.takeForLogout(random); ok {
		t.Error("takeForLogout returned more sessions than were added")
	}
	if len(b.loggedOut) != maxLoggedOut || len(b.all) != made || len(b.active) != 0 {
		t.Errorf("the pool has %d logged-out, %d active and %d total sessions; want maxLoggedOut, 0 and all that were added", len(b.loggedOut), len(b.active), len(b.all))
	}
}
