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
	"sojourn/internal/cache"
	"sojourn/internal/unavailable"
)

// ErrFull means that this member cannot hold another login in memory.
var ErrFull = &unavailable.Error{Reason: "too many logins in progress", RetryAfter: 5 * time.Second}

// table stores this member's Paxos acceptor state for all logins: the highest promise and the
// newest accepted record of each, according to the rules of package register. Records are stored
// encoded, to save memory.
//
// The table is bounded:
//   - No new login starts once MaxWaiting logins are in progress.
//   - Records from other members are accepted up to 25% above MaxWaiting, which favors logins that
//     have already started.
//   - Above MaxEnded, the oldest finished logins are evicted. A login's session still records its
//     ID.
//   - Promises must never be evicted, so promises for unknown logins are refused once half of
//     MaxEnded is reached.
type table struct {
	config Config
	// isRetired reports whether a member's process is known to have exited. The table rejects login
	// records that such a process proposed and that arrive late.
	isRetired func(placement.MemberID) bool

	// waiting counts the table's entries for logins in progress, and ended counts all other
	// entries. bare counts those among the ended entries that have no login state: they hold only a
	// Paxos promise, or only the list of members to which the login has moved.
	waiting, ended, bare         atomic.Int64
	shards                       [shardCount]tableShard
	timedOut, timedOutClientSide atomic.Int64
	memberInterner
	// evictedUntil is the latest expiry, as Unix time in seconds, of any login that was evicted
	// from the table to make room. Until then, the table cannot list all unexpired logins that this
	// member has seen.
	evictedUntil atomic.Int64

	// mu guards due, which maps a Unix time in seconds to the logins whose expiry must be checked
	// then.
	mu  sync.Mutex
	due map[int64][]journey.ID
}

const shardCount = 64

// tableShard is an independently locked part of the table.
type tableShard struct {
	sync.RWMutex
	byID map[journey.ID]tableEntry
	// finished remembers completed logins after their record, with its final response, has been
	// discarded, so that late writes for them are rejected. Each value is the Unix time in seconds
	// at which the login can be forgotten.
	finished map[journey.ID]int64
}

// tableEntry is the compact form of one login's acceptor state. It is replaced as a whole, never
// modified in place.
type tableEntry struct {
	record []byte // the encoded register.Record, or nil if there is only a promise
	// promise is the highest Paxos ballot (epoch) that this member has promised for the login. It
	// is nil if that is the ballot of the stored record.
	promise *storedPromise
	kind    record.Kind // the kind of the record's body; zero for a stub or no record
	// committed is true if a majority of the replicas is known to have accepted the record.
	committed bool
	// trimAt, if not zero, is the Unix time in seconds at which the login's record is shrunk by
	// discarding data that is needed only if the client retries a request. That data is the last
	// response, or the state of a suspended or client-side login.
	trimAt uint32
}

type storedPromise struct {
	epoch   register.Epoch
	expires int64
}

// LocalState is this member's decoded acceptor state for one login. Committed is true if a majority
// is known to have accepted the record. Finished is true if only a tombstone of the login remains.
type LocalState struct {
	register.Acceptor
	Committed, Finished bool
}

// newTable returns an empty table of Paxos acceptor state. isRetired reports whether a member is
// known to have exited.
func newTable(c Config, isRetired func(placement.MemberID) bool) *table {
	t := &table{config: c, isRetired: isRetired, due: map[int64][]journey.ID{}}
	for i := range t.shards {
		t.shards[i].byID = map[journey.ID]tableEntry{}
		t.shards[i].finished = map[journey.ID]int64{}
	}
	return t
}

// IsFull reports whether this member holds MaxWaiting logins in progress, and so must not start
// another.
func (t *table) IsFull() bool { return t.waiting.Load() >= t.config.MaxWaiting }

func (t *table) shard(id journey.ID) *tableShard { return &t.shards[id[1]%shardCount] }

// Lookup returns this member's acceptor state for a login. The result is the zero value if the
// login is unknown.
func (t *table) Lookup(id journey.ID) LocalState {
	shard := t.shard(id)
	shard.RLock()
	entry := shard.byID[id]
	_, finished := shard.finished[id]
	shard.RUnlock()
	state := t.decodeEntry(entry)
	state.Finished = finished
	return state
}

// decodeEntry converts a table entry to acceptor state. It panics if the record is malformed,
// because records are validated before they are stored.
func (t *table) decodeEntry(entry tableEntry) LocalState {
	state := LocalState{Committed: entry.committed}
	if entry.record != nil {
		r, err := register.DecodeRecord(entry.record, t.InternMemberID)
		if err != nil {
			panic("a record that was accepted cannot be read")
		}
		state.Record, state.Promised = r, r.Epoch
	}
	if entry.promise != nil {
		state.Promised = entry.promise.epoch
	}
	return state
}

// promisesFull reports whether the table has reached its limit of entries that hold only a promise
// or a stub.
func (t *table) promisesFull() bool { return t.bare.Load() >= t.config.MaxEnded/2 }

// promise handles a Paxos prepare request for a login, and promises the epoch e unless a higher one
// was promised. It returns ErrFull if the login is unknown and the table holds too many promises.
func (t *table) promise(id journey.ID, e register.Epoch, expires int64) (record.PromiseResponse, error) {
	var resp register.PromiseResponse
	before, state, err := t.updatePromise(id, expires, func(acceptor register.Acceptor) (register.Acceptor, bool) {
		acceptor, resp = acceptor.Promise(e)
		return acceptor, resp.OK
	})
	return record.PromiseResponse{OK: resp.OK, Finished: state.Finished, Epoch: resp.Epoch, Record: before.record}, err
}

// promiseNextEpoch begins Paxos phase 1 for this member: it picks an epoch (ballot) higher than the
// current promise and all epochs in the list seen, and promises it locally. It returns the epoch
// and the updated acceptor state, or ErrFull if there is no room for the promise.
func (t *table) promiseNextEpoch(id journey.ID, self placement.MemberID, expires int64, seen ...register.Epoch) (e register.Epoch, state LocalState, err error) {
	_, state, err = t.updatePromise(id, expires, func(acceptor register.Acceptor) (register.Acceptor, bool) {
		acceptor, e = acceptor.PromiseNextEpoch(self, seen...)
		return acceptor, true
	})
	return e, state, err
}

// updatePromise atomically applies update to a login's acceptor, and stores the resulting promise
// if update returns true. It returns the previous entry and the new state. For a finished login it
// only sets state.Finished. It returns ErrFull if the login is unknown and the table holds too many
// promises.
func (t *table) updatePromise(id journey.ID, expires int64, update func(register.Acceptor) (register.Acceptor, bool)) (before tableEntry, state LocalState, err error) {
	shard := t.shard(id)
	shard.Lock()
	if _, finished := shard.finished[id]; finished {
		shard.Unlock()
		return tableEntry{}, LocalState{Finished: true}, nil
	}
	before = shard.byID[id]
	if before.isEmpty() && t.promisesFull() {
		shard.Unlock()
		return tableEntry{}, LocalState{}, ErrFull
	}
	state = t.decodeEntry(before)
	next, ok := update(state.Acceptor)
	after := before
	if state.Acceptor = next; ok && (next.Record == nil || next.Promised != next.Record.Epoch) {
		after.promise = &storedPromise{next.Promised, expires}
		shard.byID[id] = after
	}
	shard.Unlock()
	t.updateCounts(before, after)
	if before.isEmpty() && !after.isEmpty() {
		t.scheduleExpiry(retentionEnd(expires), id)
	}
	return before, state, nil
}

// accept is the Paxos acceptor's phase 2: it stores the record r, whose encoding is raw, unless a
// higher epoch was promised. This member's own record is accepted only if the member is still the
// login's leader or is starting the login. If committed is true, r is marked as committed without
// waiting for other replicas.
func (t *table) accept(id journey.ID, r *register.Record, raw []byte, committed bool, now time.Time) record.AcceptResult {
	kind, trimAt := record.KindOf(r.Body), uint32(0)
	if record.HasRetryData(r.Body) {
		trimAt = uint32(now.Add(ReplyRetention).Unix() + 1) //nolint:gosec // fits in a uint32 until the year 2106
	}
	shard := t.shard(id)
	shard.Lock()
	if _, finished := shard.finished[id]; finished {
		shard.Unlock()
		return record.AcceptResult{Finished: true}
	}
	before := shard.byID[id]
	// Reject a login record if the member process that proposed it has exited. Check this under the
	// shard lock, because BuildFilter may be listing this table's logins for a restarted member.
	// That member relies on the list, so a late record must not add a login just after the list was
	// built.
	own := r.Epoch.Member == t.config.Self
	if !own && (t.isRetired(r.Epoch.Member) || t.lacksRoomFor(before, kind)) {
		shard.Unlock()
		return record.AcceptResult{Full: true}
	}
	old := t.decodeEntry(before)
	if own && old.IsLeader(t.config.Self) && bytes.Equal(before.record, raw) { // the leader is proposing the same record again
		shard.Unlock()
		return record.AcceptResult{OK: true}
	}
	acceptor, acceptFunc := old.Acceptor, register.Acceptor.Accept
	if own {
		acceptFunc = register.Acceptor.Propose
		if r.Seq == 1 && r.Epoch == register.InitialEpoch(t.config.Self) {
			acceptor, _, _ = acceptor.PromiseInitialEpoch(t.config.Self)
		}
	}
	next, resp := acceptFunc(acceptor, r)
	if !resp.OK {
		shard.Unlock()
		return record.AcceptResult{Epoch: resp.Epoch}
	}
	after := before
	after.promise = nil
	if next.Record == r {
		after.record, after.kind, after.committed, after.trimAt = raw, kind, committed, trimAt
	}
	if next.Record.Epoch != next.Promised {
		after.promise = &storedPromise{next.Promised, r.Expires}
	}
	shard.byID[id] = after
	shard.Unlock()
	t.updateCounts(before, after)
	if after.trimAt != before.trimAt && after.trimAt != 0 {
		t.scheduleExpiry(int64(after.trimAt), id)
	}
	if old.Record == nil || old.Record.Expires != r.Expires {
		t.scheduleExpiry(retentionEnd(r.Expires), id)
	}
	return record.AcceptResult{OK: true}
}

// lacksRoomFor reports whether a record from another member must be rejected because the table is
// full. Updates to a record that the table already holds are always allowed.
func (t *table) lacksRoomFor(existing tableEntry, kind record.Kind) bool {
	switch {
	case kind.InProgress():
		return existing.record == nil && t.waiting.Load() >= t.config.MaxWaiting+t.config.MaxWaiting/4
	case kind == 0:
		return existing.isEmpty() && t.promisesFull()
	}
	return false
}

// Contains reports whether this member holds a record, a promise or a tombstone for the login.
func (t *table) Contains(id journey.ID) bool {
	shard := t.shard(id)
	shard.RLock()
	defer shard.RUnlock()
	_, stored := shard.byID[id]
	_, finished := shard.finished[id]
	return stored || finished
}

// markCommitted notes that a majority has accepted r, if r is still the login's stored record.
func (t *table) markCommitted(id journey.ID, r *register.Record) {
	shard := t.shard(id)
	shard.Lock()
	defer shard.Unlock()
	entry, ok := shard.byID[id]
	if ok && !entry.committed && entry.record != nil && t.decodeEntry(entry).Record.Compare(r) == 0 {
		entry.committed = true
		shard.byID[id] = entry
	}
}

// replaceWithStub drops the state of a login that has moved to other members, and retains only the
// pointer to its new replica set. r is the committed record that completed the move. Nothing
// changes unless r is still the stored record.
func (t *table) replaceWithStub(id journey.ID, r *register.Record) {
	shard := t.shard(id)
	shard.Lock()
	before := shard.byID[id]
	state := t.decodeEntry(before)
	if state.Record == nil || state.Record.IsStub() || state.Record.Compare(r) != 0 {
		shard.Unlock()
		return
	}
	after := before
	after.record, after.kind, after.trimAt = state.Record.WithoutBody().Encode(), 0, 0
	shard.byID[id] = after
	shard.Unlock()
	t.updateCounts(before, after)
}

// markFinished replaces a login's record with a tombstone, after another member reported that the
// login has finished.
func (t *table) markFinished(id journey.ID) {
	shard := t.shard(id)
	shard.Lock()
	before, ok := shard.byID[id]
	state := t.decodeEntry(before)
	if !ok || state.Record == nil {
		shard.Unlock()
		return
	}
	delete(shard.byID, id)
	shard.finished[id] = retentionEnd(state.Record.Expires)
	shard.Unlock()
	t.updateCounts(before, tableEntry{})
	t.ended.Add(1)
}

func (e tableEntry) isEmpty() bool { return e.record == nil && e.promise == nil }

// updateCounts adjusts the table's counts of waiting and ended logins when an entry is replaced.
// The parameters are the old and the new entry.
func (t *table) updateCounts(before, after tableEntry) {
	delta := int64(-1)
	for _, e := range [...]tableEntry{before, after} {
		switch {
		case e.isEmpty():
		case e.kind.InProgress():
			t.waiting.Add(delta)
		case e.kind == 0:
			t.bare.Add(delta)
			fallthrough
		default:
			t.ended.Add(delta)
		}
		delta = 1
	}
}

// all iterates over the acceptor state of every login, except tombstones. It copies one shard at a
// time, so it may miss concurrent changes.
func (t *table) all() iter.Seq2[journey.ID, LocalState] {
	return func(yield func(journey.ID, LocalState) bool) {
		for i := range t.shards {
			shard := &t.shards[i]
			shard.RLock()
			entries := maps.Clone(shard.byID)
			shard.RUnlock()
			for id, entry := range entries {
				if !yield(id, t.decodeEntry(entry)) {
					return
				}
			}
		}
	}
}

// memberInterner interns member IDs, so that all decoded records share one string per member.
type memberInterner struct {
	internMu sync.RWMutex
	interned cache.Map[string, placement.MemberID]
}

// maxInternedIDs limits the interned member IDs.
const maxInternedIDs = 1024

// InternMemberID decodes a member ID, and returns the same string for every occurrence to avoid
// allocations. It is a register.MemberDecoder.
func (in *memberInterner) InternMemberID(encoded []byte) placement.MemberID {
	in.internMu.RLock()
	id, ok := in.interned[string(encoded)]
	in.internMu.RUnlock()
	if ok {
		return id
	}
	id = register.DecodeMemberID(encoded)
	in.internMu.Lock()
	defer in.internMu.Unlock()
	in.interned.Put(string(encoded), id, maxInternedIDs)
	return id
}
