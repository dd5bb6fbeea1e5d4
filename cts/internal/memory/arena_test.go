package memory

import (
	"bytes"
	"encoding/binary"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
)

// The arena reclaims the memory of removed sessions and of replaced records.
func TestArenaReclaimsMemory(t *testing.T) {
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
		t.Errorf("%d live bytes in an arena of %d, want %d in at most twice as many", s.arena.liveBytes, cap(s.arena.block), live)
	}
	for n := 10; n < singleShardLimit; n++ {
		m.Remove(one(n, "").ID)
	}
	if s.arena.liveBytes > live/50 || cap(s.arena.block) > 2*minArenaSize {
		t.Errorf("after removing most sessions, %d live bytes remain in an arena of %d; before, %d were live", s.arena.liveBytes, cap(s.arena.block), live)
	}
	for n := range 10 {
		if got, ok := m.Get(one(n, "").ID); !ok || got.Properties["p"] != "0" {
			t.Errorf("session %d is %+v, %v", n, got, ok)
		}
	}
}

// A record's bytes never change, because readers use them without the lock while other records are added and moved.
func TestArenaRecordsAreImmutable(t *testing.T) {
	r := newArena(0)
	held := r.get(r.add([]byte("first")))
	for r.fits(6) {
		r.add([]byte("second"))
	}
	if !bytes.Equal(held, []byte("first")) || cap(held) != len(held) {
		t.Errorf("the record is %q with capacity %d, want it unchanged and without spare capacity", held, cap(held))
	}
}
