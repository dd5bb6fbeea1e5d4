package replica

import (
	"bytes"
	"iter"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
	"sojourn/internal/unavailable"
)

// ErrFull says that there is no room for another journey.
var ErrFull = &unavailable.Error{Reason: "too many logins in progress", RetryAfter: 5 * time.Second}

// table is what this member holds of journeys as one of their replicas: what it
// promised and the newest record that it accepted, by the rules of package
// register. A journey between two requests is its record, as bytes, and little
// else.
//
// It is bounded: a journey that would wait beyond MaxWaiting is not begun, and
// a copy that another member sends is refused a quarter beyond it, so that
// journeys already begun go first; of ended ones beyond MaxEnded the oldest are
// forgotten (the session that one created still names it). A promise may not be
// forgotten: of journeys that are not here half of MaxEnded are promised, and no
// more.
type table struct {
	config Config
	// over reports whether a member is certainly over: its records are taken no more.
	over func(placement.MemberID) bool

	// ended counts all that do not wait, bare those of them of which nothing is
	// here but a promise or a stub.
	waiting, ended, bare atomic.Int64
	shards               [shards]section
	timedOut, carried    atomic.Int64
	names
	// forgot is the second until which a journey may have been forgotten too early.
	forgot atomic.Int64

	// due lists, by the second, journeys whose replica is to be looked at then.
	mu  sync.Mutex
	due map[int64][]journey.ID
}

const shards = 64

type section struct {
	sync.RWMutex
	byID map[journey.ID]kept
	// over holds journeys that are over for good and whose last reply is kept
	// no longer, as the second from which they need not be known.
	over map[journey.ID]int64
}

// kept is never changed, only replaced.
type kept struct {
	record []byte // encoded; nil for none
	// promise is set when it is another than that of the record.
	promise *promise
	kind    record.Kind // of the record's body; zero for none
	// certain says that a majority has accepted the record.
	certain bool
	// lean, when not zero, is the second of Unix time from which the record need
	// not have what it keeps for requests that come again: the last reply, or the
	// state of a journey that is suspended or with its client.
	lean uint32
}

type promise struct {
	epoch   register.Epoch
	expires int64
}

// Held is a replica as register knows it.
type Held struct {
	register.Slot
	Certain, Over bool
}

// newTable returns that of a member that has promised and accepted nothing.
func newTable(c Config, over func(placement.MemberID) bool) *table {
	s := &table{config: c, over: over, due: map[int64][]journey.ID{}}
	for i := range s.shards {
		s.shards[i].byID = map[journey.ID]kept{}
		s.shards[i].over = map[journey.ID]int64{}
	}
	return s
}

// Full reports whether no further journey may begin to wait here.
func (s *table) Full() bool { return s.waiting.Load() >= s.config.MaxWaiting }

func (s *table) shard(id journey.ID) *section { return &s.shards[id[1]%shards] }

// Held is what this member holds of a journey.
func (s *table) Held(id journey.ID) Held {
	shard := s.shard(id)
	shard.RLock()
	kept := shard.byID[id]
	_, over := shard.over[id]
	shard.RUnlock()
	h := s.open(kept)
	h.Over = over
	return h
}

// open decodes a replica. Its record was checked when it was accepted.
func (s *table) open(kept kept) Held {
	h := Held{Certain: kept.certain}
	if kept.record != nil {
		r, err := register.ReadRecord(kept.record, s.Name)
		if err != nil {
			panic("a record that was accepted cannot be read")
		}
		h.Record, h.Promised = r, r.Epoch
	}
	if kept.promise != nil {
		h.Promised = kept.promise.epoch
	}
	return h
}

// crowded reports whether nothing may be promised of further journeys.
func (s *table) crowded() bool { return s.bare.Load() >= s.config.MaxEnded/2 }

// promise promises an epoch, if that is possible. Its error is that of pledge.
func (s *table) promise(id journey.ID, e register.Epoch, expires int64) (record.Promised, error) {
	var said register.Promised
	before, h, err := s.pledge(id, expires, func(at register.Slot) (register.Slot, bool) {
		at, said = at.Promise(e)
		return at, said.OK
	})
	return record.Promised{OK: said.OK, Over: h.Over, Epoch: said.Epoch, Record: before.record}, err
}

// ballot promises an epoch of this member's own, newer than all it knows of,
// and returns it with what is held. Its error is that of pledge.
func (s *table) ballot(id journey.ID, self placement.MemberID, expires int64, seen ...register.Epoch) (e register.Epoch, h Held, err error) {
	_, h, err = s.pledge(id, expires, func(at register.Slot) (register.Slot, bool) {
		at, e = at.Campaign(self, seen...)
		return at, true
	})
	return e, h, err
}

// pledge has draw promise an epoch, and returns what was held before and is now. Nothing is
// promised for what is over. The error is ErrFull when nothing is known of the journey and too
// much is promised of others.
func (s *table) pledge(id journey.ID, expires int64, draw func(register.Slot) (register.Slot, bool)) (before kept, h Held, err error) {
	shard := s.shard(id)
	shard.Lock()
	if _, over := shard.over[id]; over {
		shard.Unlock()
		return kept{}, Held{Over: true}, nil
	}
	before = shard.byID[id]
	if before.empty() && s.crowded() {
		shard.Unlock()
		return kept{}, Held{}, ErrFull
	}
	h = s.open(before)
	next, ok := draw(h.Slot)
	after := before
	if h.Slot = next; ok && (next.Record == nil || next.Promised != next.Record.Epoch) {
		after.promise = &promise{next.Promised, expires}
		shard.byID[id] = after
	}
	shard.Unlock()
	s.count(before, after)
	if before.empty() && !after.empty() {
		s.plan(endOf(expires), id)
	}
	return before, h, nil
}

// accept keeps a record as the bytes raw: one of this member's own if it still leads the journey,
// or begins it. certain says that no other replica has to accept it.
func (s *table) accept(id journey.ID, r *register.Record, raw []byte, certain bool, now time.Time) record.Accepted {
	kind, lean := record.KindOf(r.Body), uint32(0)
	if record.Sheds(r.Body) {
		lean = uint32(now.Add(ReplyGrace).Unix() + 1) //nolint:gosec // until the year 2106
	}
	shard := s.shard(id)
	shard.Lock()
	if _, over := shard.over[id]; over {
		shard.Unlock()
		return record.Accepted{Over: true}
	}
	before := shard.byID[id]
	// Asked under the lock: who tells an heir what is held here knows who is over, and what
	// comes from those afterwards is not in it.
	own := r.Epoch.Member == s.config.Self
	if !own && (s.over(r.Epoch.Member) || s.refuses(before, kind)) {
		shard.Unlock()
		return record.Accepted{Full: true}
	}
	was := s.open(before)
	if own && was.Leads(s.config.Self) && bytes.Equal(before.record, raw) { // it is sent again
		shard.Unlock()
		return record.Accepted{OK: true}
	}
	slot, take := was.Slot, register.Slot.Accept
	if own {
		take = register.Slot.Propose
		if r.Seq == 1 && r.Epoch == register.First(s.config.Self) {
			slot, _, _ = slot.Begin(s.config.Self)
		}
	}
	next, said := take(slot, r)
	if !said.OK {
		shard.Unlock()
		return record.Accepted{Epoch: said.Epoch}
	}
	after := before
	after.promise = nil
	if next.Record == r {
		after.record, after.kind, after.certain, after.lean = raw, kind, certain, lean
	}
	if next.Record.Epoch != next.Promised {
		after.promise = &promise{next.Promised, r.Expires}
	}
	shard.byID[id] = after
	shard.Unlock()
	s.count(before, after)
	if after.lean != before.lean && after.lean != 0 {
		s.plan(int64(after.lean), id)
	}
	if was.Record == nil || was.Record.Expires != r.Expires {
		s.plan(endOf(r.Expires), id)
	}
	return record.Accepted{OK: true}
}

// refuses reports whether there is no room for what another member sends of a
// journey. What is known here has its place.
func (s *table) refuses(known kept, kind record.Kind) bool {
	switch {
	case kind.Lives():
		return known.record == nil && s.waiting.Load() >= s.config.MaxWaiting+s.config.MaxWaiting/4
	case kind == 0:
		return known.empty() && s.crowded()
	}
	return false
}

// Knows reports whether anything is held of a journey.
func (s *table) Knows(id journey.ID) bool {
	shard := s.shard(id)
	shard.RLock()
	defer shard.RUnlock()
	_, kept := shard.byID[id]
	_, over := shard.over[id]
	return kept || over
}

// settle notes that a majority has accepted a record.
func (s *table) settle(id journey.ID, r *register.Record) {
	shard := s.shard(id)
	shard.Lock()
	defer shard.Unlock()
	kept, ok := shard.byID[id]
	if ok && !kept.certain && kept.record != nil && s.open(kept).Record.Compare(r) == 0 {
		kept.certain = true
		shard.byID[id] = kept
	}
}

// shed gives up the body of a journey that has moved to others, if r is still
// what is held of it: its settled record, which a majority has.
func (s *table) shed(id journey.ID, r *register.Record) {
	shard := s.shard(id)
	shard.Lock()
	before := shard.byID[id]
	h := s.open(before)
	if h.Record == nil || h.Record.Stub() || h.Record.Compare(r) != 0 {
		shard.Unlock()
		return
	}
	after := before
	after.record, after.kind, after.lean = h.Record.WithoutBody().Encode(), 0, 0
	shard.byID[id] = after
	shard.Unlock()
	s.count(before, after)
}

// bury notes that a journey is over for good, as another member knows.
func (s *table) bury(id journey.ID) {
	shard := s.shard(id)
	shard.Lock()
	before, ok := shard.byID[id]
	h := s.open(before)
	if !ok || h.Record == nil {
		shard.Unlock()
		return
	}
	delete(shard.byID, id)
	shard.over[id] = endOf(h.Record.Expires)
	shard.Unlock()
	s.count(before, kept{})
	s.ended.Add(1)
}

func (k kept) empty() bool { return k.record == nil && k.promise == nil }

// count moves a replica from one counter to another.
func (s *table) count(before, after kept) {
	n := int64(-1)
	for _, k := range [...]kept{before, after} {
		switch {
		case k.empty():
		case k.kind.Lives():
			s.waiting.Add(n)
		case k.kind == 0:
			s.bare.Add(n)
			fallthrough
		default:
			s.ended.Add(n)
		}
		n = 1
	}
}

// all yields what is held. Replicas may change meanwhile: those that come or go may be
// missed.
func (s *table) all() iter.Seq2[journey.ID, Held] {
	return func(yield func(journey.ID, Held) bool) {
		for i := range s.shards {
			shard := &s.shards[i]
			shard.RLock()
			all := maps.Clone(shard.byID)
			shard.RUnlock()
			for id, kept := range all {
				if !yield(id, s.open(kept)) {
					return
				}
			}
		}
	}
}

// names keeps one string for each member that records name. It holds few more
// than there are members.
type names struct {
	naming sync.RWMutex
	known  map[string]placement.MemberID
}

// maxNames bounds the names that are kept; then they are learnt again.
const maxNames = 1024

// Name keeps one string for each member that is named again and again. It is a register.Names.
func (n *names) Name(encoded []byte) placement.MemberID {
	n.naming.RLock()
	id, ok := n.known[string(encoded)]
	n.naming.RUnlock()
	if ok {
		return id
	}
	id = register.Member(encoded)
	n.naming.Lock()
	defer n.naming.Unlock()
	if n.known == nil || len(n.known) >= maxNames {
		n.known = map[string]placement.MemberID{}
	}
	n.known[string(encoded)] = id
	return id
}
