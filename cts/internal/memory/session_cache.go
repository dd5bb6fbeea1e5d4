// Package memory keeps sessions, identities and denials in memory, so that a validation
// costs no look-up in Badger.
//
// The applier keeps it exact: it reports every change after it is committed
// and before it is published. A reader that missed fills in what it read, unless
// a change came between: Generation, then read, then Fill.
//
// Sessions are kept as bytes, one behind the other, without what they have in common,
// and decoded when they are read. Every collection of garbage would look at each text
// and map of each session again, thousands of times while the session lives; so it
// finds a few large blocks that have no pointers.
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
	// few is the size up to which one shard does.
	few = 1024
	// SessionBytes is how much memory one takes, about.
	SessionBytes = 250
)

// Sessions holds up to a fixed number of sessions. All methods may be called
// concurrently.
type Sessions struct {
	shards []shard
	texts  *packer
	// unwritten is told of the latest access of a session that is forgotten before
	// the store has it.
	unwritten func(session.ID, time.Time)
	misses    atomic.Uint64
}

// A shard evicts by a clock hand: an entry that was used since the hand passed
// it stays for another round.
type shard struct {
	mu         sync.RWMutex
	index      index // of the ring
	ring       []entry
	free       []int32
	records    records
	hand       int
	limit      int
	generation uint64
	unwritten  func(session.ID, time.Time)
	_          [64]byte // a cache line of its own
}

// entry is a session's place. It has no pointers.
type entry struct {
	id       session.ID
	record   extent // the session but for LastAccess, packed; empty in a free place
	interval time.Duration
	used     atomic.Bool
	last     atomic.Int64 // latest access, nanoseconds since 1970
	stored   atomic.Int64 // latest access that the store has or is about to
}

// NewSessions returns a memory of at most limit sessions, with none. unwritten is told of each
// latest access that would be lost, since its session is forgotten and Touch did not
// call it due: it must not block, nor call the model.
func NewSessions(limit int, unwritten func(session.ID, time.Time)) *Sessions {
	n := shardCount
	if limit <= few {
		n = 1
	}
	m := &Sessions{shards: make([]shard, n), texts: newPacker(), unwritten: unwritten}
	for i := range m.shards {
		m.shards[i] = shard{limit: max(1, limit/n), unwritten: unwritten}
	}
	return m
}

func (m *Sessions) shard(id session.ID) *shard { return &m.shards[int(id[15])%len(m.shards)] }

// Get returns a session with its exact latest access. What it returns is the
// caller's own.
func (m *Sessions) Get(id session.ID) (session.Session, bool) {
	s := m.shard(id)
	s.mu.RLock()
	e := s.find(id)
	if e == nil {
		s.mu.RUnlock()
		m.misses.Add(1)
		return session.Session{}, false
	}
	if !e.used.Load() {
		e.used.Store(true)
	}
	packed, last := s.records.at(e.record), e.last.Load()
	s.mu.RUnlock()
	var room [usual]byte
	found, err := record.ReadSession(m.texts.unpack(room[:0], packed))
	if err != nil {
		panic(fmt.Sprintf("model: cached session %v was modified: %v", id, err))
	}
	found.LastAccess = time.Unix(0, last).UTC()
	return found, true
}

// Generation counts the changes around an id. Take it before reading what is
// to be filled in.
func (m *Sessions) Generation(id session.ID) uint64 {
	s := m.shard(id)
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.generation
}

// Fill adds what was read from the store, unless something near it has changed
// since generation.
func (m *Sessions) Fill(found session.Session, generation uint64) {
	s := m.shard(found.ID)
	var room, more [usual]byte
	packed := m.texts.pack(room[:0], record.AppendSession(more[:0], found))
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.generation == generation && s.find(found.ID) == nil {
		s.add(found, packed)
	}
}

// Stored reports that the store has a session in this form. record is what
// record.AppendSession makes of it, but for LastAccess; it is copied.
func (m *Sessions) Stored(found session.Session, record []byte) {
	s := m.shard(found.ID)
	var room [usual]byte
	packed := m.texts.pack(room[:0], record)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.generation++
	e := s.find(found.ID)
	if e == nil {
		s.add(found, packed)
		return
	}
	s.drop(e)
	s.set(e, found, packed)
	e.used.Store(true)
	raise(&e.last, found.LastAccess.UnixNano())
	raise(&e.stored, found.LastAccess.UnixNano())
}

// Gone reports that the store has a session no more.
func (m *Sessions) Gone(id session.ID) {
	s := m.shard(id)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.generation++
	if slot := s.index.get(s.ring, id); slot >= 0 {
		s.remove(slot)
		s.free = append(s.free, slot)
		if s.records.sparse() {
			s.move(0)
		}
	}
}

// Touched reports that the store knows of an access.
func (m *Sessions) Touched(id session.ID, at time.Time) {
	s := m.shard(id)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.generation++
	if e := s.find(id); e != nil {
		raise(&e.last, at.UnixNano())
		raise(&e.stored, at.UnixNano())
	}
}

// Last is a session's latest access as far as it is known here.
func (m *Sessions) Last(id session.ID) (at time.Time, found bool) {
	s := m.shard(id)
	s.mu.RLock()
	defer s.mu.RUnlock()
	if e := s.find(id); e != nil {
		return time.Unix(0, e.last.Load()).UTC(), true
	}
	return time.Time{}, false
}

// Settle tells of all latest accesses that the store does not have.
func (m *Sessions) Settle() {
	for i := range m.shards {
		s := &m.shards[i]
		s.mu.RLock()
		for i := range s.ring {
			if e := &s.ring[i]; e.record.size() > 0 {
				s.settle(e)
			}
		}
		s.mu.RUnlock()
	}
}

func (s *shard) settle(e *entry) {
	last := e.last.Load()
	if stored := e.stored.Load(); last > stored && e.stored.CompareAndSwap(stored, last) {
		s.unwritten(e.id, time.Unix(0, last))
	}
}

// Clear forgets everything.
func (m *Sessions) Clear() {
	for i := range m.shards {
		s := &m.shards[i]
		s.mu.Lock()
		s.generation++
		s.index, s.ring, s.free, s.hand, s.records = index{}, nil, nil, 0, records{}
		s.mu.Unlock()
	}
}

// Touch notes an access. due says that it must be written to the store, which
// is said once per the session's touch interval; found, that the session is
// here.
func (m *Sessions) Touch(id session.ID, at time.Time) (due, found bool) {
	s := m.shard(id)
	s.mu.RLock()
	defer s.mu.RUnlock() // entries move and change under the lock
	e := s.find(id)
	if e == nil {
		return false, false
	}
	raise(&e.last, at.UnixNano())
	every := session.Policy{TouchInterval: e.interval}
	for {
		stored := e.stored.Load()
		if !every.TouchDue(time.Unix(0, stored), at) {
			return false, true
		}
		if e.stored.CompareAndSwap(stored, at.UnixNano()) {
			return true, true
		}
	}
}

// Len is how many sessions are here.
func (m *Sessions) Len() int {
	n := 0
	for i := range m.shards {
		s := &m.shards[i]
		s.mu.RLock()
		n += s.index.count
		s.mu.RUnlock()
	}
	return n
}

// Bytes is how much memory they take.
func (m *Sessions) Bytes() uint64 {
	n := 0
	for i := range m.shards {
		s := &m.shards[i]
		s.mu.RLock()
		n += cap(s.ring)*int(unsafe.Sizeof(entry{})) + 4*cap(s.index.places) + 4*cap(s.free) + cap(s.records.block)
		s.mu.RUnlock()
	}
	return uint64(n) //nolint:gosec // a size
}

// Misses counts calls of Get that found nothing.
func (m *Sessions) Misses() uint64 { return m.misses.Load() }

func raise(v *atomic.Int64, to int64) {
	for {
		old := v.Load()
		if old >= to || v.CompareAndSwap(old, to) {
			return
		}
	}
}

// find returns the entry of an id, nil for none. Its place may move as soon as
// the lock is given up.
func (s *shard) find(id session.ID) *entry {
	if slot := s.index.get(s.ring, id); slot >= 0 {
		return &s.ring[slot]
	}
	return nil
}

// add puts a session in, in the place of another when the shard is full.
func (s *shard) add(found session.Session, packed []byte) {
	var slot int32
	switch {
	case len(s.free) > 0:
		slot = s.free[len(s.free)-1]
		s.free = s.free[:len(s.free)-1]
	case len(s.ring) < s.limit:
		slot = int32(len(s.ring)) //nolint:gosec // a shard's limit is far below
		s.lengthen()
	default:
		slot = s.victim()
		s.settle(&s.ring[slot])
		s.remove(slot)
	}
	e := &s.ring[slot]
	s.set(e, found, packed)
	e.used.Store(false)
	e.last.Store(found.LastAccess.UnixNano())
	e.stored.Store(found.LastAccess.UnixNano())
	s.index.add(s.ring, slot)
}

// lengthen adds a place to the ring, which has never room for more than its limit.
func (s *shard) lengthen() {
	if n := len(s.ring); n == cap(s.ring) {
		longer := make([]entry, n, min(s.limit, n+n/4+8))
		copy(longer, s.ring)
		s.ring = longer
	}
	s.ring = s.ring[:len(s.ring)+1]
}

// set gives an entry, which has no record, a session.
func (s *shard) set(e *entry, found session.Session, packed []byte) {
	if !s.records.fits(len(packed)) {
		s.move(len(packed))
	}
	e.id, e.interval = found.ID, found.Policy.TouchEvery()
	e.record = s.records.add(packed)
}

// victim moves the hand on to an entry that was not used since it last passed.
func (s *shard) victim() int32 {
	for {
		slot := s.hand
		s.hand = (s.hand + 1) % len(s.ring)
		if !s.ring[slot].used.Swap(false) {
			return int32(slot) //nolint:gosec // add made it
		}
	}
}

func (s *shard) remove(slot int32) {
	e := &s.ring[slot]
	s.index.remove(s.ring, e.id)
	s.drop(e)
}

func (s *shard) drop(e *entry) {
	s.records.drop(e.record)
	e.record = 0
}

// move brings the records together in a block with room for one more and for a quarter
// as many again.
func (s *shard) move(more int) {
	next := newRecords(s.records.live + more)
	for i := range s.ring {
		if e := &s.ring[i]; e.record.size() > 0 {
			e.record = next.add(s.records.at(e.record))
		}
	}
	s.records = next
}
