package replica

import (
	"encoding/binary"
	"errors"
	"math/bits"
	"time"

	"sojourn/actors/journey"
)

// bloomFilter is a Bloom filter of the logins for which a member holds a promise, a record or a
// finished marker. It needs a few bytes per login. It has false positives, but no false negatives.
type bloomFilter []byte

const (
	// The Bloom filter sets bloomHashes bits per login and has at least bloomBitsPerLogin bits per
	// login, which gives a false positive rate of about 1 in 5,000.
	bloomHashes       = 7
	bloomBitsPerLogin = 20
	// minBloomBytes and maxBloomBytes limit the filter's size. Above 800,000 logins, false
	// positives increase, to about 1% at 1,700,000 logins.
	minBloomBytes = 1 << 10
	maxBloomBytes = 2 << 20
)

// newBloomFilter returns an empty Bloom filter that is sized for n logins. Its length is a power of
// two.
func newBloomFilter(n int64) bloomFilter {
	size := uint64(max(n*bloomBitsPerLogin/8, minBloomBytes)) //nolint:gosec // the value is positive
	return make(bloomFilter, min(1<<bits.Len64(size-1), maxBloomBytes))
}

// forEachBit calls visit with the byte index and bit mask of each filter bit for the login id,
// until visit returns false. It uses double hashing on the two halves of the ID, which is random
// and needs no further hashing.
func (b bloomFilter) forEachBit(id journey.ID, visit func(index int, bit byte) bool) {
	hash, step := binary.LittleEndian.Uint64(id[:8]), binary.LittleEndian.Uint64(id[8:])|1
	for range bloomHashes {
		index := hash % uint64(8*len(b))
		if !visit(int(index/8), 1<<(index%8)) { //nolint:gosec // the index is within the filter
			return
		}
		hash += step
	}
}

func (b bloomFilter) add(id journey.ID) {
	b.forEachBit(id, func(index int, bit byte) bool {
		b[index] |= bit
		return true
	})
}

// mayContain reports whether the login id may have been added to the Bloom filter. The result false
// is always correct.
func (b bloomFilter) mayContain(id journey.ID) bool {
	found := true
	b.forEachBit(id, func(index int, bit byte) bool {
		found = b[index]&bit != 0
		return found
	})
	return found
}

// errIncompleteFilter means that a member cannot list all its logins, because it evicted finished
// ones that have not expired yet.
var errIncompleteFilter = errors.New("some logins were evicted before they expired")

// BuildFilter returns a Bloom filter of all login IDs in the table. It returns errIncompleteFilter
// if a login was evicted early and has not expired yet, because the filter would miss it.
func (t *table) BuildFilter(now time.Time) (bloomFilter, error) {
	if now.Unix() < t.evictedUntil.Load() {
		return nil, errIncompleteFilter
	}
	filter := newBloomFilter(t.waiting.Load() + t.ended.Load())
	for i := range t.shards {
		shard := &t.shards[i]
		shard.RLock()
		for id := range shard.byID {
			filter.add(id)
		}
		for id := range shard.finished {
			filter.add(id)
		}
		shard.RUnlock()
	}
	return filter, nil
}
