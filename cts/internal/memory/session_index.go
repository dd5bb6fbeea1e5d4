package memory

import (
	"encoding/binary"

	"sojourn/cts/session"
)

// sessionIndex maps session IDs to slots in a cache shard's ring of entries. It is an
// open-addressing hash table with linear probing, and needs about seven bytes per session.
type sessionIndex struct {
	buckets []int32 // ring slot plus one; 0 marks a free bucket
	count   int
}

const minIndexBuckets = 16

// homeBucket returns the hash table bucket at which linear probing for id starts.
func (idx *sessionIndex) homeBucket(id session.ID) int {
	hash := binary.BigEndian.Uint64(id[:8])*0x9E3779B97F4A7C15 + binary.BigEndian.Uint64(id[8:])
	return int(hash * 0x9E3779B97F4A7C15 >> 32 & uint64(len(idx.buckets)-1)) //nolint:gosec // masked to the table's length
}

// findBucket returns the bucket that holds id, or else the free bucket where id would be inserted.
// The table must have a free bucket.
func (idx *sessionIndex) findBucket(ring []entry, id session.ID) int {
	i := idx.homeBucket(id)
	for idx.buckets[i] != 0 && ring[idx.buckets[i]-1].id != id {
		i = (i + 1) & (len(idx.buckets) - 1)
	}
	return i
}

// get returns the position in ring of the session with this ID, or -1 if it is not indexed.
func (idx *sessionIndex) get(ring []entry, id session.ID) int32 {
	if idx.count == 0 {
		return -1
	}
	return idx.buckets[idx.findBucket(ring, id)] - 1
}

// add indexes the session in ring[slot], which must not be indexed yet. It grows the table if
// necessary.
func (idx *sessionIndex) add(ring []entry, slot int32) {
	if 4*(idx.count+1) > 3*len(idx.buckets) {
		old := idx.buckets
		idx.buckets = make([]int32, max(minIndexBuckets, 2*len(old)))
		for _, p := range old {
			if p != 0 {
				idx.buckets[idx.findBucket(ring, ring[p-1].id)] = p
			}
		}
	}
	idx.buckets[idx.findBucket(ring, ring[slot].id)] = slot + 1
	idx.count++
}

// remove deletes id from the index. The ID must be indexed, and its entry must still be in ring.
func (idx *sessionIndex) remove(ring []entry, id session.ID) {
	free := idx.findBucket(ring, id)
	idx.count--
	// Backward-shift deletion: move later entries of the probe sequence into the freed bucket, so
	// that lookups still find them.
	for i := free; ; {
		i = (i + 1) & (len(idx.buckets) - 1)
		if idx.buckets[i] == 0 {
			idx.buckets[free] = 0
			return
		}
		home := idx.homeBucket(ring[idx.buckets[i]-1].id)
		if (i-home)&(len(idx.buckets)-1) >= (i-free)&(len(idx.buckets)-1) {
			idx.buckets[free] = idx.buckets[i]
			free = i
		}
	}
}
