package replica

import (
	"encoding/binary"
	"errors"
	"math/bits"
	"time"

	"sojourn/actors/journey"
)

// filter says of which journeys a member holds anything, a promise, a record or
// that they are over, in a few bytes for each: a Bloom filter. It may name a few that the
// member has never heard of, and never misses one.
type filter []byte

const (
	// probes is how many bits stand for one journey, and share how many
	// there are for each at least: of 5,000 others one is named.
	probes = 7
	share  = 20
	// least and most bound a filter, in bytes. Beyond 800,000 journeys it
	// names more of the others: of 1,700,000, one in a hundred.
	least = 1 << 10
	most  = 2 << 20
)

// newFilter has room for n journeys. Its length is a power of two.
func newFilter(n int64) filter {
	size := uint64(max(n*share/8, least)) //nolint:gosec // a positive number
	return make(filter, min(1<<bits.Len64(size-1), most))
}

// each calls f with the bits of a journey, until it returns false. Ids are random, so
// they are their own hash.
func (h filter) each(id journey.ID, f func(at int, bit byte) bool) {
	first, step := binary.LittleEndian.Uint64(id[:8]), binary.LittleEndian.Uint64(id[8:])|1
	for range probes {
		at := first % uint64(8*len(h))
		if !f(int(at/8), 1<<(at%8)) { //nolint:gosec // within the filter
			return
		}
		first += step
	}
}

func (h filter) add(id journey.ID) {
	h.each(id, func(at int, bit byte) bool {
		h[at] |= bit
		return true
	})
}

func (h filter) has(id journey.ID) bool {
	all := true
	h.each(id, func(at int, bit byte) bool {
		all = h[at]&bit != 0
		return all
	})
	return all
}

// errForgetful is the answer of a member that had too many ended journeys to remember
// them all.
var errForgetful = errors.New("some logins were evicted before they expired")

// Holdings tells of which journeys anything is held here.
func (s *table) Holdings(now time.Time) (filter, error) {
	if now.Unix() < s.forgot.Load() {
		return nil, errForgetful
	}
	all := newFilter(s.waiting.Load() + s.ended.Load())
	for i := range s.shards {
		shard := &s.shards[i]
		shard.RLock()
		for id := range shard.byID {
			all.add(id)
		}
		for id := range shard.over {
			all.add(id)
		}
		shard.RUnlock()
	}
	return all, nil
}
