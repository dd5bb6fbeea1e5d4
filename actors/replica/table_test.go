package replica

import (
	"bytes"
	"encoding/binary"
	"errors"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

func idOf(n uint64) (id journey.ID) {
	binary.BigEndian.PutUint64(id[8:], n)
	id[1] = byte(n) // spreads over the shards
	return id
}

// newTestRecord returns a record with the initial epoch of writer.
func newTestRecord(writer placement.MemberID, seq uint64, kind record.Kind, expires time.Time) *register.Record {
	b := record.Status{Kind: kind, Step: uint32(seq), Expires: expires, ReplicaCount: 3} //nolint:gosec // small
	if kind > record.Waiting {
		b.FinalReply = &record.FinalReply{Message: "over"}
	}
	return &register.Record{
		Epoch: register.InitialEpoch(writer), Seq: seq, Replicas: register.ReplicaSet{"a", "b", "c"}, Expires: expires.Unix() + 1, Body: b.Encode(),
	}
}

func (s *table) acceptOne(id journey.ID, r *register.Record, now time.Time) bool {
	return s.accept(id, r, r.Encode(), false, now).OK
}

func TestTableFollowsAcceptorRules(t *testing.T) {
	s, now := newTestTable(10, 10), time.Unix(1000, 0)
	id, end := idOf(1), now.Add(time.Minute)
	one, two := newTestRecord("a", 1, record.Waiting, end), newTestRecord("a", 2, record.Waiting, end)
	if !s.acceptOne(id, two, now) || !s.acceptOne(id, one, now) {
		t.Error("records of the promised epoch were refused")
	}
	if got := s.Lookup(id); got.Record.Compare(two) != 0 || got.Record.String() != two.String() || got.Committed {
		t.Errorf("got record %v, committed %v; want the newer record, uncommitted", got.Record, got.Committed)
	}
	later := register.Epoch{Counter: 5, Member: "b"}
	if said, err := s.promise(id, later, end.Unix()); err != nil || !said.OK || said.Record == nil {
		t.Errorf("promise: %+v, %v", said, err)
	}
	said := s.accept(id, newTestRecord("a", 3, record.Waiting, end), nil, false, now)
	if said.OK || said.Epoch != later {
		t.Errorf("a record with a fenced epoch: got %+v, want a rejection with the higher epoch", said)
	}
	if said := s.accept(id, newTestRecord(s.config.Self, 3, record.Waiting, end), nil, false, now); said.OK {
		t.Error("a fenced leader's own record was accepted")
	}
	if e, h, err := s.promiseNextEpoch(id, "a", end.Unix()); err != nil || e.Compare(later) <= 0 || h.Record.Compare(two) != 0 {
		t.Errorf("promiseNextEpoch: got %+v with record %v, %v; want a higher epoch and the newest record", e, h.Record, err)
	}
	s.markCommitted(id, one)
	if s.Lookup(id).Committed {
		t.Error("committing an older record marked the newer one as committed")
	}
	s.markCommitted(id, two)
	if !s.Lookup(id).Committed || s.waiting.Load() != 1 || s.ended.Load() != 0 {
		t.Errorf("%+v, %d waiting, %d ended", s.Lookup(id), s.waiting.Load(), s.ended.Load())
	}
}

// TestTableEvictsOldestFinishedLogins: above the limit, the table evicts the oldest finished logins, but never a waiting
// login or a promise.
func TestTableEvictsOldestFinishedLogins(t *testing.T) {
	s, start := newTestTable(100, 5), time.Unix(1000, 0)
	waiting, promised := idOf(99), idOf(98)
	s.acceptOne(waiting, newTestRecord("a", 1, record.Waiting, start.Add(time.Minute)), start)
	if _, err := s.promise(promised, register.InitialEpoch("b"), start.Add(time.Minute).Unix()); err != nil {
		t.Fatal(err)
	}
	for n := range uint64(8) {
		at := start.Add(time.Duration(n) * time.Second)
		s.acceptOne(idOf(n), newTestRecord("a", 1, record.Ended, at.Add(5*time.Minute)), at)
	}
	s.expireDue(start.Add(10 * time.Second))
	if s.ended.Load() != 5 {
		t.Errorf("%d ended journeys known, want 5", s.ended.Load())
	}
	for n := range uint64(8) {
		if known := s.Contains(idOf(n)); known != (n >= 4) {
			t.Errorf("journey %d known: %v", n, known)
		}
	}
	if !s.Contains(waiting) || !s.Contains(promised) {
		t.Error("a waiting journey or a promise was forgotten with the ended ones")
	}
}

// TestPromisesAreBounded: promises cannot be evicted, so the table refuses new ones at its limit, as well as stubs
// of unknown logins. Promises do not displace known logins, and a known login can still get a promise.
func TestPromisesAreBounded(t *testing.T) {
	s, now := newTestTable(100, 10), time.Unix(1000, 0)
	end, next := now.Add(5*time.Minute), register.Epoch{Counter: 2, Member: "b"}
	s.acceptOne(idOf(1), newTestRecord("a", 1, record.Ended, end), now)
	given := 0
	for n := range uint64(1000) {
		id := idOf(1000 + n)
		var err error
		switch n % 3 {
		case 0:
			_, err = s.promise(id, next, end.Unix())
		case 1:
			_, _, err = s.promiseNextEpoch(id, "a", end.Unix())
		case 2:
			if !s.acceptOne(id, newTestRecord("a", 1, record.Waiting, end).WithoutBody(), now) {
				err = ErrFull
			}
		}
		if err == nil {
			given++
		} else if !errors.Is(err, ErrFull) {
			t.Fatal(err)
		}
	}
	s.expireDue(now.Add(time.Second))
	if given != 5 || s.ended.Load() != 6 {
		t.Errorf("got %d promises and stubs and %d entries in total, want 5 and 6 with a limit of 10", given, s.ended.Load())
	}
	if !s.Contains(idOf(1)) {
		t.Error("a journey that ended a second ago is forgotten")
	}
	if said, err := s.promise(idOf(1), next, end.Unix()); err != nil || !said.OK {
		t.Errorf("a promise for a known login was refused: %+v, %v", said, err)
	}
	s.expireDue(end.Add(2 * time.Minute))
	if s.ended.Load() != 0 || s.bare.Load() != 0 {
		t.Errorf("after all entries expired, %d remain, of which %d are promises; want 0", s.ended.Load(), s.bare.Load())
	}
	if _, err := s.promise(idOf(2), next, end.Unix()); err != nil {
		t.Errorf("a promise when there is room again: %v", err)
	}
}

// TestBodiesFromLaterReleasesAreRetained: a body from a later release is retained unchanged until the login expires. If its
// version or kind is unknown, it counts as a waiting login.
func TestBodiesFromLaterReleasesAreRetained(t *testing.T) {
	now := time.Unix(1000, 0)
	end := now.Add(5 * time.Minute)
	for name, change := range map[string]func(body []byte) []byte{
		"another version":      func(b []byte) []byte { b[0] = 9; return b },
		"another kind":         func(b []byte) []byte { b[1] = 9; return b },
		"more than there was":  func(b []byte) []byte { return append(b, 9) },
		"nothing known at all": func([]byte) []byte { return []byte{} },
	} {
		t.Run(name, func(t *testing.T) {
			s := newTestTable(100, 100)
			r := newTestRecord("a", 1, record.Ended, end)
			r.Body = change(r.Body)
			if !s.acceptOne(idOf(1), r, now) {
				t.Fatal("the record was rejected")
			}
			s.expireDue(now.Add(ReplyRetention + 2*time.Second))
			if got := s.Lookup(idOf(1)); got.Finished || got.Record == nil || !bytes.Equal(got.Record.Body, r.Body) {
				t.Errorf("after ReplyRetention: got %+v, want the unchanged record", got)
			}
			want := int64(1)
			if name == "more than there was" {
				want = 0
			}
			if s.waiting.Load() != want {
				t.Errorf("%d wait, want %d", s.waiting.Load(), want)
			}
			s.expireDue(end.Add(2 * time.Minute))
			if s.Contains(idOf(1)) || s.waiting.Load()+s.ended.Load() != 0 {
				t.Error("the record is retained after it expired")
			}
		})
	}
}

func TestTableIsBounded(t *testing.T) {
	s, now := newTestTable(4, 10), time.Unix(1000, 0)
	for n := range uint64(8) {
		r := newTestRecord("a", 1, record.Waiting, now.Add(time.Minute))
		if said := s.accept(idOf(n), r, r.Encode(), false, now); said.OK != (n < 5) || said.Full == said.OK {
			t.Errorf("copy %d: %+v", n, said)
		}
	}
	if s.waiting.Load() < s.config.MaxWaiting {
		t.Error("the table still has room for a new login, want it full")
	}
	if !s.acceptOne(idOf(1), newTestRecord("a", 2, record.Waiting, now.Add(time.Minute)), now) {
		t.Error("a full table rejected the next record of a login that it holds")
	}
}

// TestTableMatchesModel compares the table with a simple map, as records are accepted and time passes.
func TestTableMatchesModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newTestTable(1<<20, 1<<20)
		now := time.Unix(1_000_000, 0)
		type fact struct {
			r       *register.Record
			kind    record.Kind
			since   time.Time
			certain bool
		}
		model, past := map[journey.ID]fact{}, map[journey.ID]bool{}
		for range rapid.IntRange(1, 60).Draw(t, "operations") {
			id := idOf(rapid.Uint64Range(0, 9).Draw(t, "id"))
			switch rapid.IntRange(0, 2).Draw(t, "operation") {
			case 0, 1:
				old, known := model[id]
				if known && old.kind > record.Waiting || past[id] {
					continue // a final record has no successor, and IDs are never reused
				}
				kind := rapid.SampledFrom([]record.Kind{record.Waiting, record.Waiting, record.SessionCreated, record.Ended}).Draw(t, "kind")
				seq, expires := uint64(1), now.Add(time.Duration(rapid.IntRange(1, 300).Draw(t, "life"))*time.Second)
				if known {
					seq, expires = old.r.Seq+1, time.Unix(old.r.Expires, 0)
				}
				r := newTestRecord("a", seq, kind, expires)
				if !s.acceptOne(id, r, now) {
					t.Fatal("a record was refused")
				}
				f := fact{r, kind, now, rapid.Bool().Draw(t, "certain")}
				if f.certain {
					s.markCommitted(id, r)
				}
				model[id] = f
			case 2:
				now = now.Add(time.Duration(rapid.IntRange(0, 90).Draw(t, "pause")) * time.Second)
				s.expireDue(now)
				for id, f := range model {
					if retentionEnd(f.r.Expires) <= now.Unix() {
						delete(model, id)
						past[id] = true
					}
				}
			}
			var waiting, ended int64
			for n := range uint64(10) {
				f, known := model[idOf(n)]
				h := s.Lookup(idOf(n))
				aged := now.Sub(f.since) > ReplyRetention+2*time.Second
				switch {
				case known != s.Contains(idOf(n)):
					t.Fatalf("journey %d known: %v, want %v", n, s.Contains(idOf(n)), known)
				case !known:
				case f.kind == record.Waiting:
					waiting++
					if h.Record.Compare(f.r) != 0 || h.Finished {
						t.Fatalf("login %d: got record %v, finished %v; want the waiting record", n, h.Record, h.Finished)
					}
				default:
					ended++
					if h.Finished && f.kind == record.Ended && !f.certain {
						t.Fatalf("login %d is marked as finished although its final record is not committed", n)
					}
					if h.Finished && now.Sub(f.since) < ReplyRetention {
						t.Fatalf("the reply of journey %d was forgotten after %v", n, now.Sub(f.since))
					}
					if b, err := decodeBodyOf(h); !h.Finished && (err != nil || aged && b.FinalReply != nil && s.dueBy(now)) {
						t.Fatalf("journey %d: %+v, %v, %v after its end", n, b, err, now.Sub(f.since))
					}
				}
			}
			if s.waiting.Load() != waiting || s.ended.Load() != ended {
				t.Fatalf("counts %d waiting %d ended, want %d and %d", s.waiting.Load(), s.ended.Load(), waiting, ended)
			}
		}
	})
}

func decodeBodyOf(h LocalState) (record.Status, error) {
	if h.Record == nil {
		return record.Status{}, nil
	}
	return record.DecodeStatus(h.Record.Body)
}

// dueBy reports whether all entries that are due by now have been processed.
func (s *table) dueBy(now time.Time) bool {
	for at := range s.due {
		if at <= now.Unix() {
			return false
		}
	}
	return true
}

// newTestTable returns the table of a member that knows of no exited members.
func newTestTable(maxWaiting, maxEnded int64) *table {
	return newTable(Config{Self: "self", MaxWaiting: maxWaiting, MaxEnded: maxEnded}, func(placement.MemberID) bool { return false })
}
