package memory

import (
	"bytes"
	"encoding/binary"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
)

// TestSpaceIsGivenBack: neither sessions that have ended nor forms that were
// replaced may fill the memory.
func TestSpaceIsGivenBack(t *testing.T) {
	m, start := NewSessionCache(singleShardLimit, func(session.ID, time.Time) {}), time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)
	one := func(n int, value string) session.Session {
		s := session.New(session.Policy{}, session.Principal{Username: "demo"}, start)
		binary.BigEndian.PutUint64(s.ID[:], uint64(n)) //nolint:gosec // small
		s.Properties = map[string]string{"p": value}
		return s
	}
	for range 20 {
		for n := range singleShardLimit {
			s := one(n, "0")
			m.Put(s, record.AppendSession(nil, s))
		}
	}
	s := &m.shards[0]
	live := 0
	for i := range s.ring {
		live += s.ring[i].record.size()
	}
	if s.arena.liveBytes != live || cap(s.arena.block) > 2*live {
		t.Errorf("%d bytes live in %d, want %d and at most twice as many", s.arena.liveBytes, cap(s.arena.block), live)
	}
	for n := 10; n < singleShardLimit; n++ {
		m.Remove(one(n, "").ID)
	}
	if s.arena.liveBytes > live/50 || cap(s.arena.block) > 2*minArenaSize {
		t.Errorf("%d bytes live in %d, were %d", s.arena.liveBytes, cap(s.arena.block), live)
	}
	for n := range 10 {
		if got, ok := m.Get(one(n, "").ID); !ok || got.Properties["p"] != "0" {
			t.Errorf("session %d is %+v, %v", n, got, ok)
		}
	}
}

// TestRecordsStandStill: who has a record reads it without the lock, while
// others are added and moved.
func TestRecordsStandStill(t *testing.T) {
	r := newArena(0)
	held := r.get(r.add([]byte("first")))
	for r.fits(6) {
		r.add([]byte("second"))
	}
	if !bytes.Equal(held, []byte("first")) || cap(held) != len(held) {
		t.Errorf("the record became %q with room for %d bytes", held, cap(held))
	}
}
