package memory

import (
	"hash/maphash"
	"sync/atomic"
)

const (
	// keysPerWord is the capacity of a Bloom filter for each 64-bit word. A filter at its capacity
	// has about 2% false positives, and a filter at half its capacity about 0.3%.
	keysPerWord = 6
	// bitsPerKey is the number of bits that the Bloom filter sets for each key. They are all in the
	// same 64-bit word.
	bitsPerKey = 5
	// minFilterWords is the size of the smallest Bloom filter, which takes 8 KiB.
	minFilterWords = 1 << 10
)

// bloomFilter is a blocked Bloom filter: all bits of a key are in one word, so a lookup is one
// atomic load. It never misses a key that was added, however full it is. Keys cannot be removed. It
// is safe for concurrent use. The filter in package replica is not reused, because its bytes and
// hash function are a released wire format, and it does not support concurrent updates.
type bloomFilter struct {
	seed  maphash.Seed
	words []atomic.Uint64
	added atomic.Int64
}

func newBloomFilter(words int) *bloomFilter {
	return &bloomFilter{seed: maphash.MakeSeed(), words: make([]atomic.Uint64, words)}
}

// locate hashes key and returns the 64-bit word of the Bloom filter that it maps to, and the mask
// of the bits that represent it in that word.
func (f *bloomFilter) locate(key []byte) (word *atomic.Uint64, bits uint64) {
	hash := maphash.Bytes(f.seed, key)
	for i := range bitsPerKey {
		bits |= 1 << (hash >> (6 * i) & 63)
	}
	return &f.words[(hash>>32)*uint64(len(f.words))>>32], bits
}

func (f *bloomFilter) add(key []byte) {
	word, bits := f.locate(key)
	word.Or(bits)
	f.added.Add(1)
}

func (f *bloomFilter) mayContain(key []byte) bool {
	word, bits := f.locate(key)
	return word.Load()&bits == bits
}

// filterWords returns the size of a new Bloom filter for the given number of keys, which leaves room
// for as many again unless that exceeds maxWords.
func filterWords(keys, maxWords int) int {
	return min(max(keys/keysPerWord*2, minFilterWords), maxWords)
}

// shouldRebuildFilter reports whether a Bloom filter should be replaced, given its size, the number
// of keys that were added to it, and the number of those keys that are still stored. A rebuild scans
// all stored keys, so it must gain enough: a larger filter, the removal of many expired keys, or a
// much smaller filter.
func shouldRebuildFilter(words, added, stored, maxWords int) bool {
	want, capacity := filterWords(stored, maxWords), words*keysPerWord
	return added > capacity && (want > words || added-stored > max(capacity, stored)/4) || want < words/4
}
