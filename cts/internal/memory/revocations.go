package memory

import (
	"sync"
	"sync/atomic"
	"time"
)

// revocationCacheSize limits the number of cached revocation lookups, which take about 130 bytes
// each.
const revocationCacheSize = 50_000

// Revocation is the result of looking up the database key of a revocation.
type Revocation struct {
	Found bool
	// Cutoff is the time before which the affected tokens or sessions must have been issued to
	// count as revoked. It is zero if the lookup found nothing, or found the revocation of a single
	// session.
	Cutoff time.Time
}

// RevocationCounts holds the number of stored revocations of each type.
type RevocationCounts struct{ Sessions, Cutoffs int }

// Total returns the number of revocations of both types.
func (c RevocationCounts) Total() int { return c.Sessions + c.Cutoffs }

// RevocationIndex answers most revocation lookups from a bounded amount of memory. A Bloom filter
// rules out nearly all keys that are not stored, and a cache holds the results of recent database
// reads. It is safe for concurrent use, but only one filter may be built at a time.
//
// The filter has every stored key whose write has been reported to Changed. A filter that is being
// built receives the keys that are reported after StartFilter, and the caller adds the keys of a
// database view that it opens after StartFilter. A write is committed before it is reported, so each
// key is in at least one of the two sets.
type RevocationIndex struct {
	*ReadCache[Revocation]

	maxWords int
	filter   atomic.Pointer[bloomFilter] // nil until the first filter is complete

	mu       sync.Mutex
	building *bloomFilter // nil unless a filter is being built
	counts   RevocationCounts
}

// NewRevocationIndex returns an index whose Bloom filter takes at most maxFilterBytes. It rules out
// no key until its first filter has been built.
func NewRevocationIndex(maxFilterBytes int) *RevocationIndex {
	return &RevocationIndex{ReadCache: NewReadCache[Revocation](revocationCacheSize), maxWords: max(1, maxFilterBytes/8)}
}

// MayContain returns false only if the database key of a revocation is certainly not stored.
func (x *RevocationIndex) MayContain(key []byte) bool {
	f := x.filter.Load()
	return f == nil || f.mayContain(key)
}

// IsEmpty returns true only if it is certain that no revocation is stored.
func (x *RevocationIndex) IsEmpty() bool {
	f := x.filter.Load()
	return f != nil && f.added.Load() == 0
}

// Changed reports a committed write to the database key of a revocation. delta is the resulting
// change of the counts: positive for a new key, negative for a deleted key, and zero for an update.
func (x *RevocationIndex) Changed(key []byte, delta RevocationCounts) {
	x.Invalidate(key)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.addCounts(delta)
	if delta.Total() <= 0 {
		return
	}
	for _, f := range [...]*bloomFilter{x.filter.Load(), x.building} {
		if f != nil {
			f.add(key)
		}
	}
}

func (x *RevocationIndex) addCounts(delta RevocationCounts) {
	x.counts.Sessions += delta.Sessions
	x.counts.Cutoffs += delta.Cutoffs
}

// StartFilter begins a new Bloom filter for about the given number of keys. The caller must then
// pass every stored key to add, and call FinishFilter.
func (x *RevocationIndex) StartFilter(keys int) (add func(key []byte)) {
	f := newBloomFilter(filterWords(keys, x.maxWords))
	x.mu.Lock()
	defer x.mu.Unlock()
	x.building = f
	return f.add
}

// FinishFilter puts the filter that StartFilter began into use. uncounted holds the number of
// revocations that were stored before the index was created, so it is zero for all but the first
// filter.
func (x *RevocationIndex) FinishFilter(uncounted RevocationCounts) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.addCounts(uncounted)
	x.filter.Store(x.building)
	x.building = nil
}

// NeedsRebuild reports whether the Bloom filter has become too small, too large or too full of
// expired keys.
func (x *RevocationIndex) NeedsRebuild() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	f := x.filter.Load()
	return f != nil && x.building == nil && shouldRebuildFilter(len(f.words), int(f.added.Load()), x.counts.Total(), x.maxWords)
}

// Counts returns the number of stored revocations. It returns zero counts and false until the first
// filter has been built.
func (x *RevocationIndex) Counts() (counts RevocationCounts, known bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.filter.Load() == nil {
		return RevocationCounts{}, false
	}
	return x.counts, true
}

// Capacity returns the number of revocations that the largest Bloom filter is designed for. With
// more revocations, a growing share of lookups reads the database.
func (x *RevocationIndex) Capacity() int { return x.maxWords * keysPerWord }

// FilterBytes returns the memory that the Bloom filters use.
func (x *RevocationIndex) FilterBytes() (n int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, f := range [...]*bloomFilter{x.filter.Load(), x.building} {
		if f != nil {
			n += 8 * len(f.words)
		}
	}
	return n
}
