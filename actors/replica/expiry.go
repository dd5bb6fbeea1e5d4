package replica

import (
	"maps"
	"slices"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
)

// ReplyRetention is how long a login's last reply is retained for retries. It is longer than
// clients retry after a broken connection. After that, members remember only that the login has
// finished.
const ReplyRetention = time.Minute

// ExpiryGrace is how long a login's record and promises are retained after the login expires. It
// allows for clock skew: an acceptor that forgets a login too early could give a promise that it
// must refuse.
const ExpiryGrace = time.Minute

// scheduleExpiry schedules an expiry check of the login id for the given Unix time in seconds.
func (t *table) scheduleExpiry(second int64, id journey.ID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.due[second] = append(t.due[second], id)
}

// expireDue runs all expiry checks that are due, and evicts finished logins if there are more than
// MaxEnded. It is called about once a second.
func (t *table) expireDue(now time.Time) {
	for _, id := range t.takeDue(now.Unix()) {
		if nextCheck := t.expire(id, now.Unix()); nextCheck != 0 {
			t.scheduleExpiry(nextCheck, id)
		}
	}
	if t.ended.Load() > t.config.MaxEnded {
		t.evictFinished()
	}
}

// takeDue removes and returns the IDs of the logins whose expiry check is scheduled at or before
// the given Unix second.
func (t *table) takeDue(second int64) []journey.ID {
	t.mu.Lock()
	defer t.mu.Unlock()
	var ids []journey.ID
	for at, list := range t.due {
		if at <= second {
			ids = append(ids, list...)
			delete(t.due, at)
		}
	}
	return ids
}

// expire deletes a login whose retention period is over, or drops the data that only retries need.
// The entry may have changed since the check was scheduled, so all deadlines are tested again. The
// result is the Unix time of a further check that the caller must schedule, or 0.
func (t *table) expire(id journey.ID, now int64) (nextCheck int64) {
	shard := t.shard(id)
	shard.Lock()
	defer shard.Unlock()
	stored, ok := shard.byID[id]
	if !ok {
		if end, finished := shard.finished[id]; finished && end <= now {
			delete(shard.finished, id)
			t.ended.Add(-1)
		}
		return 0
	}
	state := t.decodeEntry(stored)
	var end int64
	if state.Record != nil {
		end = retentionEnd(state.Record.Expires)
	}
	if p := stored.promise; p != nil && retentionEnd(p.expires) > end {
		end = retentionEnd(p.expires)
		nextCheck = end
	}
	switch {
	case end <= now:
		delete(shard.byID, id)
		t.updateCounts(stored, tableEntry{})
		if stored.kind.InProgress() && state.Record.Epoch.Member == t.config.Self {
			t.countTimeout(state.Record.Body)
		}
		return 0
	case stored.trimAt == 0 || int64(stored.trimAt) > now:
	case stored.kind == record.SessionCreated, stored.kind == record.Ended && stored.committed:
		delete(shard.byID, id)
		shard.finished[id] = end
	default:
		stored.record, stored.trimAt = encodeWithoutRetryData(state.Record), 0
		shard.byID[id] = stored
	}
	return nextCheck
}

// countTimeout updates the metrics for a login that expired unfinished while this member was its
// leader. body is the body of its record.
func (t *table) countTimeout(body []byte) {
	if status, err := record.DecodeStatus(body); err == nil && status.ClientSide {
		t.timedOutClientSide.Add(1)
		return
	}
	t.timedOut.Add(1)
}

// retentionEnd returns the Unix time in seconds at which a login with the given expiry time may be
// deleted.
func retentionEnd(expires int64) int64 { return expires + int64(ExpiryGrace/time.Second) + 1 }

// encodeWithoutRetryData encodes r without the reply or state that only retries need. The result
// has the same Epoch and Seq, so Paxos treats it as the same record.
func encodeWithoutRetryData(r *register.Record) []byte {
	trimmed := *r
	trimmed.Body = record.DropRetryData(r.Body)
	return trimmed.Encode()
}

// evictFinished deletes finished logins, in the order of their scheduled expiry checks, until at
// most MaxEnded remain.
func (t *table) evictFinished() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, at := range slices.Sorted(maps.Keys(t.due)) {
		if t.ended.Load() <= t.config.MaxEnded {
			return
		}
		t.due[at] = slices.DeleteFunc(t.due[at], t.evictIfFinished)
		if len(t.due[at]) == 0 {
			delete(t.due, at)
		}
	}
}

// evictIfFinished deletes the login id if it has finished or is suspended, and reports whether it
// did. The caller must hold t.mu.
func (t *table) evictIfFinished(id journey.ID) bool {
	shard := t.shard(id)
	shard.Lock()
	defer shard.Unlock()
	_, ended := shard.finished[id]
	stored, ok := shard.byID[id]
	if ended = ended || ok && (stored.kind.IsFinal() || stored.kind == record.Suspended); !ended {
		return false
	}
	end := shard.finished[id]
	if ok {
		end = retentionEnd(t.decodeEntry(stored).Record.Expires)
	}
	t.evictedUntil.Store(max(t.evictedUntil.Load(), end)) // no race: the caller holds t.mu
	delete(shard.finished, id)
	delete(shard.byID, id)
	t.ended.Add(-1)
	return true
}
