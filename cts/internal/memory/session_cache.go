// Package memory caches sessions, identities and revocations in memory, so that validating a
// session needs no Badger lookup.
//
// The caches are never stale, because the state machine reports every change after committing it
// and before publishing its log index. After a cache miss, a reader calls Generation, reads from
// Badger and calls Fill. Fill discards the value if a change happened in between.
//
// Sessions are stored as dictionary-compressed bytes in a few large pointer-free blocks, and are
// decoded on each read. Otherwise the garbage collector would scan every string and map of a
// session thousands of times during its lifetime.
package memory

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"sojourn/cts/record"
	"sojourn/cts/session"
)

const (
	shardCount = 64
	// singleShardLimit is the largest cache capacity, in sessions, for which only one shard is
	// used.
	singleShardLimit = 1024
	// BytesPerSession is the approximate amount of memory that one cached session uses.
	BytesPerSession = 250
)

// SessionCache is a bounded, sharded cache of sessions and their last access times. It is safe for
// concurrent use.
type SessionCache struct {
	shards     []shard
	compressor *compressor
	// onUnwrittenAccess is called with a session's last access time if the session leaves the cache
	// before that time has been written to the store.
	onUnwrittenAccess func(session.ID, time.Time)
	misses            atomic.Uint64
}

// shard is one partition of a SessionCache. It evicts with the CLOCK (second-chance) algorithm: an
// entry that was used since the clock hand last passed it survives another round.
type shard struct {
	mu                sync.RWMutex
	index             sessionIndex // maps session IDs to slots in ring
	ring              []entry
	freeSlots         []int32
	arena             arena
	clockHand         int
	limit             int
	generation        uint64
	onUnwrittenAccess func(session.ID, time.Time)
	_                 [64]byte // padding against false sharing between shards
}

// entry is the cache slot of one session. It has no pointers, so the garbage collector does not
// scan it.
type entry struct {
	id            session.ID
	record        extent // the compressed session, whose LastAccess is ignored; 0 in a free slot
	touchInterval time.Duration
	referenced    atomic.Bool
	lastAccess    atomic.Int64 // last access time, in Unix nanoseconds
	storedAccess  atomic.Int64 // last access time that was written to the store or queued for writing
}

// NewSessionCache returns an empty cache for at most limit sessions. If a session leaves the cache
// with a last access time that has not been saved, the cache passes that time to onUnwrittenAccess,
// so that it is not lost. The callback must not block or call the cache.
func NewSessionCache(limit int, onUnwrittenAccess func(session.ID, time.Time)) *SessionCache {
	n := shardCount
	if limit <= singleShardLimit {
		n = 1
	}
	c := &SessionCache{shards: make([]shard, n), compressor: newCompressor(), onUnwrittenAccess: onUnwrittenAccess}
	for i := range c.shards {
		c.shards[i] = shard{limit: max(1, limit/n), onUnwrittenAccess: onUnwrittenAccess}
	}
	return c
}

func (c *SessionCache) shard(id session.ID) *shard { return &c.shards[int(id[15])%len(c.shards)] }

// Get returns a copy of the cached session, with the latest access time known to this member. The
// caller may modify the copy.
func (c *SessionCache) Get(id session.ID) (session.Session, bool) {
	s := c.shard(id)
	s.mu.RLock()
	e := s.find(id)
	if e == nil {
		s.mu.RUnlock()
		c.misses.Add(1)
		return session.Session{}, false
	}
	if !e.referenced.Load() {
		e.referenced.Store(true)
	}
	compressed, last := s.arena.get(e.record), e.lastAccess.Load()
	s.mu.RUnlock()
	var buf [typicalRecordSize]byte
	sess, err := record.ReadSession(c.compressor.decompress(buf[:0], compressed))
	if err != nil {
		panic(fmt.Sprintf("model: cached session %v was modified: %v", id, err))
	}
	sess.LastAccess = time.Unix(0, last).UTC()
	return sess, true
}

// Generation returns the change counter of the shard that holds id. Call it before reading a
// session from the store, and pass the result to Fill.
func (c *SessionCache) Generation(id session.ID) uint64 {
	s := c.shard(id)
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.generation
}

// Fill caches a session that was read from the store. Pass the result of calling Generation before
// that read. If the session's cache shard has changed since then, Fill does nothing, because the
// session may be stale.
func (c *SessionCache) Fill(sess session.Session, generation uint64) {
	s := c.shard(sess.ID)
	var buf, encodeBuf [typicalRecordSize]byte
	compressed := c.compressor.compress(buf[:0], record.AppendSession(encodeBuf[:0], sess))
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.generation == generation && s.find(sess.ID) == nil {
		s.add(sess, compressed)
	}
}

// Put adds or replaces a cached session after it has been written to the store. encoded is the
// session as record.AppendSession encodes it, except that its LastAccess is ignored. Put copies
// encoded.
func (c *SessionCache) Put(sess session.Session, encoded []byte) {
	s := c.shard(sess.ID)
	var buf [typicalRecordSize]byte
	compressed := c.compressor.compress(buf[:0], encoded)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.generation++
	e := s.find(sess.ID)
	if e == nil {
		s.add(sess, compressed)
		return
	}
	s.releaseRecord(e)
	s.setRecord(e, sess, compressed)
	e.referenced.Store(true)
	storeMax(&e.lastAccess, sess.LastAccess.UnixNano())
	storeMax(&e.storedAccess, sess.LastAccess.UnixNano())
}

// Remove drops a session from the cache after it has been deleted from the store.
func (c *SessionCache) Remove(id session.ID) {
	s := c.shard(id)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.generation++
	if slot := s.index.get(s.ring, id); slot >= 0 {
		s.remove(slot)
		s.freeSlots = append(s.freeSlots, slot)
		if s.arena.isSparse() {
			s.compact(0)
		}
	}
}

// MarkAccessStored updates a cached session's last access time after that time has been written to
// the store.
func (c *SessionCache) MarkAccessStored(id session.ID, at time.Time) {
	s := c.shard(id)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.generation++
	if e := s.find(id); e != nil {
		storeMax(&e.lastAccess, at.UnixNano())
		storeMax(&e.storedAccess, at.UnixNano())
	}
}

// LastAccess returns the last access time of a cached session, as far as this member knows it.
func (c *SessionCache) LastAccess(id session.ID) (at time.Time, found bool) {
	s := c.shard(id)
	s.mu.RLock()
	defer s.mu.RUnlock()
	if e := s.find(id); e != nil {
		return time.Unix(0, e.lastAccess.Load()).UTC(), true
	}
	return time.Time{}, false
}

// FlushAccessTimes passes every cached last access time that has not been written to the store to
// the onUnwrittenAccess callback.
func (c *SessionCache) FlushAccessTimes() {
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.RLock()
		for i := range s.ring {
			if e := &s.ring[i]; e.record.size() > 0 {
				s.flushAccessTime(e)
			}
		}
		s.mu.RUnlock()
	}
}

// flushAccessTime passes the entry's last access time to the onUnwrittenAccess callback if it is
// newer than the stored time.
func (s *shard) flushAccessTime(e *entry) {
	last := e.lastAccess.Load()
	if stored := e.storedAccess.Load(); last > stored && e.storedAccess.CompareAndSwap(stored, last) {
		s.onUnwrittenAccess(e.id, time.Unix(0, last))
	}
}

// Clear empties the cache.
func (c *SessionCache) Clear() {
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		s.generation++
		s.index, s.ring, s.freeSlots, s.clockHand, s.arena = sessionIndex{}, nil, nil, 0, arena{}
		s.mu.Unlock()
	}
}

// Touch records that a session was accessed. due reports that the caller must write the access time
// to the store, which happens at most once per touch interval of the session. found reports whether
// the session is cached.
func (c *SessionCache) Touch(id session.ID, at time.Time) (due, found bool) {
	s := c.shard(id)
	s.mu.RLock()
	defer s.mu.RUnlock() // e is valid only while the lock is held
	e := s.find(id)
	if e == nil {
		return false, false
	}
	storeMax(&e.lastAccess, at.UnixNano())
	policy := session.Policy{TouchInterval: e.touchInterval}
	for {
		stored := e.storedAccess.Load()
		if !policy.ShouldPersistAccess(time.Unix(0, stored), at) {
			return false, true
		}
		if e.storedAccess.CompareAndSwap(stored, at.UnixNano()) {
			return true, true
		}
	}
}

// Len returns the number of cached sessions.
func (c *SessionCache) Len() int {
	n := 0
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.RLock()
		n += s.index.count
		s.mu.RUnlock()
	}
	return n
}

// Bytes returns the amount of memory that the cached sessions use.
func (c *SessionCache) Bytes() uint64 {
	n := 0
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.RLock()
		n += cap(s.ring)*int(unsafe.Sizeof(entry{})) + 4*cap(s.index.buckets) + 4*cap(s.freeSlots) + cap(s.arena.block)
		s.mu.RUnlock()
	}
	return uint64(n) //nolint:gosec // a size is never negative
}

// Misses returns the number of Get calls that found no session.
func (c *SessionCache) Misses() uint64 { return c.misses.Load() }

// storeMax atomically sets v to the greater of its current value and value.
func storeMax(v *atomic.Int64, value int64) {
	for {
		old := v.Load()
		if old >= value || v.CompareAndSwap(old, value) {
			return
		}
	}
}

// find returns the cache entry for id, or nil. The pointer is valid only while the shard's lock is
// held.
func (s *shard) find(id session.ID) *entry {
	if slot := s.index.get(s.ring, id); slot >= 0 {
		return &s.ring[slot]
	}
	return nil
}

// add inserts a session into the shard, evicting another session if the shard is full.
func (s *shard) add(sess session.Session, compressed []byte) {
	var slot int32
	switch {
	case len(s.freeSlots) > 0:
		slot = s.freeSlots[len(s.freeSlots)-1]
		s.freeSlots = s.freeSlots[:len(s.freeSlots)-1]
	case len(s.ring) < s.limit:
		slot = int32(len(s.ring)) //nolint:gosec // a shard's limit is far below MaxInt32
		s.growRing()
	default:
		slot = s.pickVictim()
		s.flushAccessTime(&s.ring[slot])
		s.remove(slot)
	}
	e := &s.ring[slot]
	s.setRecord(e, sess, compressed)
	e.referenced.Store(false)
	e.lastAccess.Store(sess.LastAccess.UnixNano())
	e.storedAccess.Store(sess.LastAccess.UnixNano())
	s.index.add(s.ring, slot)
}

// growRing appends one slot to the ring of cache entries. The ring's capacity never exceeds the
// shard's limit.
func (s *shard) growRing() {
	if n := len(s.ring); n == cap(s.ring) {
		grown := make([]entry, n, min(s.limit, n+n/4+8))
		copy(grown, s.ring)
		s.ring = grown
	}
	s.ring = s.ring[:len(s.ring)+1]
}

// setRecord stores a compressed session in entry e, which must not hold a record yet.
func (s *shard) setRecord(e *entry, sess session.Session, compressed []byte) {
	if !s.arena.fits(len(compressed)) {
		s.compact(len(compressed))
	}
	e.id, e.touchInterval = sess.ID, sess.Policy.EffectiveTouchInterval()
	e.record = s.arena.add(compressed)
}

// pickVictim selects the slot to evict with the CLOCK algorithm: it advances the hand to the first
// entry that has not been used since the hand last passed it.
func (s *shard) pickVictim() int32 {
	for {
		slot := s.clockHand
		s.clockHand = (s.clockHand + 1) % len(s.ring)
		if !s.ring[slot].referenced.Swap(false) {
			return int32(slot) //nolint:gosec // the ring is far shorter than MaxInt32
		}
	}
}

// remove deletes the session in slot from the index and releases its record. The caller must reuse
// the slot or add it to the free list.
func (s *shard) remove(slot int32) {
	e := &s.ring[slot]
	s.index.remove(s.ring, e.id)
	s.releaseRecord(e)
}

func (s *shard) releaseRecord(e *entry) {
	s.arena.release(e.record)
	e.record = 0
}

// compact copies the shard's live records into a new arena, which has space for extraBytes more
// plus 25 percent headroom.
func (s *shard) compact(extraBytes int) {
	next := newArena(s.arena.liveBytes + extraBytes)
	for i := range s.ring {
		if e := &s.ring[i]; e.record.size() > 0 {
			e.record = next.add(s.arena.get(e.record))
		}
	}
	s.arena = next
}
