package memory

import (
	"fmt"
	"testing"

	"sojourn/internal/users/identity"
)

func TestReadCacheInvalidate(t *testing.T) {
	m, key := NewReadCache[identity.Identity](10), []byte("demo")
	m.Fill(key, identity.Identity{Name: "demo", LoginCount: 1}, m.Generation())
	if who, ok := m.Get(key); !ok || who.LoginCount != 1 {
		t.Fatalf("Get after Fill = %+v, %v; want the user", who, ok)
	}
	m.Invalidate(key)
	if _, ok := m.Get(key); ok {
		t.Error("the user is still cached after Invalidate")
	}
}

// A read that overlapped with a change must not put the old value back into the cache.
func TestReadCacheRejectsStaleFill(t *testing.T) {
	for name, change := range map[string]func(*ReadCache[identity.Identity]){
		"changed": func(m *ReadCache[identity.Identity]) { m.Invalidate([]byte("demo")) },
		"cleared": func(m *ReadCache[identity.Identity]) { m.Clear() },
	} {
		m := NewReadCache[identity.Identity](10)
		generation := m.Generation()
		change(m)
		m.Fill([]byte("demo"), identity.Identity{Name: "old"}, generation)
		if _, ok := m.Get([]byte("demo")); ok {
			t.Errorf("%s: Fill cached a value that was read before the change", name)
		}
	}
}

func TestReadCacheIsBounded(t *testing.T) {
	m := NewReadCache[identity.Identity](3)
	for i := range 10 {
		m.Fill(fmt.Append(nil, i), identity.Identity{}, m.Generation())
	}
	if len(m.byKey) != 3 {
		t.Errorf("%d users are cached, want 3", len(m.byKey))
	}
}
