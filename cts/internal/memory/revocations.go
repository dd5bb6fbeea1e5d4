package memory

import (
	"encoding/binary"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
)

// Revocations is the complete in-memory revocation list: a session or user that is not listed is
// not revoked. It is safe for concurrent use.
//
// Each revoked session is stored as a 64-bit fingerprint in a pointer-free table. Session IDs are
// hashes, so with n revoked sessions, a valid session is mistaken for a revoked one with
// probability n/2^64. Such a session ends early.
type Revocations struct {
	shards       [shardCount]fingerprintSet
	sessionCount atomic.Int64

	userCount atomic.Int64
	mu        sync.RWMutex
	cutoffs   map[record.CutoffID]int64 // revocation cutoff per user, in Unix nanoseconds
}

// NewRevocations returns an empty revocation list.
func NewRevocations() *Revocations { return &Revocations{cutoffs: map[record.CutoffID]int64{}} }

// fingerprintSet is an open-addressing hash set of session fingerprints, with linear probing. A
// slot that holds 0 is free.
type fingerprintSet struct {
	mu    sync.RWMutex
	slots []uint64
	count int
	// collisions counts, for each fingerprint, the additional sessions that share it. It is nil
	// until the first collision.
	collisions map[uint64]int
	_          [64]byte // padding against false sharing between shards
}

// minFingerprintSlots is the smallest size of a non-empty fingerprintSet.
const minFingerprintSlots = 16

// fingerprint returns a nonzero 64-bit hash of a session ID.
func fingerprint(id session.ID) uint64 {
	return max(binary.BigEndian.Uint64(id[:8])*0x9E3779B97F4A7C15+binary.BigEndian.Uint64(id[8:]), 1)
}

func (rev *Revocations) shard(id session.ID) *fingerprintSet {
	return &rev.shards[int(id[15])%shardCount]
}

// Add adds a session to the revocation list. The session must not already be on the list.
func (rev *Revocations) Add(id session.ID) {
	s := rev.shard(id)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.add(fingerprint(id))
	rev.sessionCount.Add(1)
}

// Remove removes a session from the revocation list.
func (rev *Revocations) Remove(id session.ID) {
	s := rev.shard(id)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.remove(fingerprint(id)) {
		rev.sessionCount.Add(-1)
	}
}

// Has reports whether the session with this ID has been revoked individually.
func (rev *Revocations) Has(id session.ID) bool {
	if rev.sessionCount.Load() == 0 {
		return false
	}
	s := rev.shard(id)
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.count == 0 {
		return false
	}
	return s.slots[s.findSlot(fingerprint(id))] != 0
}

// AddUser revokes all sessions of a user that were created before cutoff.
func (rev *Revocations) AddUser(user record.CutoffID, cutoff time.Time) {
	rev.mu.Lock()
	defer rev.mu.Unlock()
	rev.cutoffs[user] = cutoff.UnixNano()
	rev.userCount.Store(int64(len(rev.cutoffs)))
}

// RemoveUser removes the revocation cutoff that AddUser set for a user.
func (rev *Revocations) RemoveUser(user record.CutoffID) {
	rev.mu.Lock()
	defer rev.mu.Unlock()
	delete(rev.cutoffs, user)
	rev.userCount.Store(int64(len(rev.cutoffs)))
}

// RevokedByCutoff reports whether sess was created before its user's revocation cutoff, which
// AddUser sets.
func (rev *Revocations) RevokedByCutoff(sess session.Session) bool {
	cutoff, ok := rev.cutoffNanos(session.UserKey(sess.Principal.Realm, sess.Principal.Username))
	return ok && sess.Created.UnixNano() < cutoff
}

// Cutoff returns a user's revocation cutoff: sessions created before that time are revoked. It
// returns the zero time if the user has no cutoff.
func (rev *Revocations) Cutoff(key session.RevocationKey) time.Time {
	cutoff, ok := rev.cutoffNanos(key)
	if !ok {
		return time.Time{}
	}
	return time.Unix(0, cutoff).UTC()
}

// cutoffNanos returns the time, in Unix nanoseconds, before which a user's sessions are revoked,
// and whether such a time is set.
func (rev *Revocations) cutoffNanos(key session.RevocationKey) (int64, bool) {
	if rev.userCount.Load() == 0 {
		return 0, false
	}
	user := record.HashRevocationKey(key)
	rev.mu.RLock()
	defer rev.mu.RUnlock()
	cutoff, ok := rev.cutoffs[user]
	return cutoff, ok
}

// SessionCount returns the number of individually revoked sessions. UserCount returns the number of
// users with a revocation cutoff.
func (rev *Revocations) SessionCount() int { return int(rev.sessionCount.Load()) }
func (rev *Revocations) UserCount() int    { return int(rev.userCount.Load()) }

// Bytes returns the memory used by the fingerprints of revoked sessions.
func (rev *Revocations) Bytes() int {
	n := 0
	for i := range rev.shards {
		s := &rev.shards[i]
		s.mu.RLock()
		n += 8 * len(s.slots)
		s.mu.RUnlock()
	}
	return n
}

// homeSlot returns the hash table slot at which linear probing for the fingerprint fp starts.
func (s *fingerprintSet) homeSlot(fp uint64) int {
	return int((fp * 0x9E3779B97F4A7C15) >> 32 & uint64(len(s.slots)-1)) //nolint:gosec // masked to the table's length
}

// findSlot returns the slot that holds the fingerprint fp, or else the free slot where fp would be
// inserted. The table must have a free slot.
func (s *fingerprintSet) findSlot(fp uint64) int {
	i := s.homeSlot(fp)
	for s.slots[i] != 0 && s.slots[i] != fp {
		i = (i + 1) & (len(s.slots) - 1)
	}
	return i
}

// add inserts the fingerprint fp, doubling the table when it would be more than three quarters
// full.
func (s *fingerprintSet) add(fp uint64) {
	if 4*(s.count+1) > 3*len(s.slots) {
		s.resize(max(minFingerprintSlots, 2*len(s.slots)))
	}
	i := s.findSlot(fp)
	if s.slots[i] == fp {
		if s.collisions == nil {
			s.collisions = map[uint64]int{}
		}
		s.collisions[fp]++
		return
	}
	s.slots[i] = fp
	s.count++
}

// remove deletes one occurrence of the fingerprint fp and reports whether it was present. It
// shrinks the table when it is less than one eighth full.
func (s *fingerprintSet) remove(fp uint64) bool {
	if s.count == 0 {
		return false
	}
	i := s.findSlot(fp)
	if s.slots[i] == 0 {
		return false
	}
	switch n := s.collisions[fp]; {
	case n > 1:
		s.collisions[fp]--
		return true
	case n == 1:
		delete(s.collisions, fp)
		return true
	}
	s.count--
	// Backward-shift deletion: move later entries of the probe sequence into the freed slot, so
	// that lookups still find them.
	for j := i; ; {
		j = (j + 1) & (len(s.slots) - 1)
		if s.slots[j] == 0 {
			break
		}
		if home := s.homeSlot(s.slots[j]); (j-home)&(len(s.slots)-1) >= (j-i)&(len(s.slots)-1) {
			s.slots[i] = s.slots[j]
			i = j
		}
	}
	s.slots[i] = 0
	switch {
	case s.count == 0:
		s.slots = nil
	case 8*s.count < len(s.slots) && len(s.slots) > minFingerprintSlots:
		s.resize(len(s.slots) / 2)
	}
	return true
}

// resize rehashes all fingerprints into a new table of size slots, which must be a power of two.
func (s *fingerprintSet) resize(size int) {
	old := s.slots
	s.slots = make([]uint64, size)
	for _, fp := range old {
		if fp != 0 {
			s.slots[s.findSlot(fp)] = fp
		}
	}
}
