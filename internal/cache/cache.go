// Package cache provides the bounded map on which in-memory caches are built.
//
// Eviction is random instead of least recently used (LRU). A cache hit therefore writes nothing: it
// is a plain map lookup, and needs only a read lock.
package cache

// Map is a map that Put keeps within a capacity. Read, delete and iterate as with any map, but add
// entries only with Put. The zero value is an empty cache. A Map is not safe for concurrent use.
type Map[K comparable, V any] map[K]V

// Put stores value under key. If key is new and the map already has capacity entries, Put first
// evicts one random entry.
func (m *Map[K, V]) Put(key K, value V, capacity int) {
	m.PutEvicting(key, value, capacity, func(V) bool { return true })
}

// PutEvicting stores value under key. To make room for a new key in a full map, it evicts random
// entries for which canEvict returns true. If there are too few such entries, the map exceeds
// capacity, and shrinks again on later calls.
func (m *Map[K, V]) PutEvicting(key K, value V, capacity int, canEvict func(V) bool) {
	if *m == nil {
		*m = Map[K, V]{}
	}
	if _, exists := (*m)[key]; !exists {
		for len(*m) >= capacity {
			if _, ok := m.Evict(canEvict); !ok {
				break
			}
		}
	}
	(*m)[key] = value
}

// Evict removes one random entry for which canEvict returns true, and returns its value. ok is
// false if there is no such entry.
func (m *Map[K, V]) Evict(canEvict func(V) bool) (evicted V, ok bool) {
	for key, value := range *m { // iteration starts at a random entry
		if canEvict(value) {
			delete(*m, key)
			return value, true
		}
	}
	return evicted, false
}
