package record

import (
	"time"

	"sojourn/cts/session"
)

// MaxRevocations is the maximum number of revocations in one RevokeSessions command.
const MaxRevocations = 500

// RevokeSessions is the command that adds client-side sessions to the revocation list.
type RevokeSessions struct {
	Reason session.EndReason
	// At is the time at which the sessions were revoked.
	At          time.Time
	Revocations []session.Revocation
}

// RevokeBefore is the command that revokes everything that was issued under Key before the cutoff
// time Before. The cutoff is retained until Until, by which all that it revokes must have expired.
type RevokeBefore struct {
	Key           session.RevocationKey
	Before, Until time.Time
}

// SessionRevoked is the effect of adding a client-side session to the revocation list, where it
// stays until Minute. Extended is true if the session was already listed with an earlier minute.
type SessionRevoked struct {
	ID       session.ID
	Minute   uint64
	Reason   session.EndReason
	At       time.Time
	Extended bool
	Index    uint64 // raft index of the log entry that revoked the session
}

// CutoffStored is the effect of storing a revocation cutoff. Replaced is true if the key already had
// a cutoff.
type CutoffStored struct {
	ID       CutoffID
	Before   time.Time
	Replaced bool
}

// RevocationExpired is the effect of deleting a session's expired entry from the revocation list.
type RevocationExpired struct{ ID session.ID }

// CutoffExpired is the effect of deleting an expired cutoff from the revocation list.
type CutoffExpired struct{ ID CutoffID }

func (SessionRevoked) effect()    {}
func (CutoffStored) effect()      {}
func (RevocationExpired) effect() {}
func (CutoffExpired) effect()     {}

// RevocationsPrefix returns the common prefix of the database keys of single-session revocations.
// CutoffsPrefix does the same for revocation cutoffs.
func RevocationsPrefix() []byte { return []byte{tagRevocation} }
func CutoffsPrefix() []byte     { return []byte{tagCutoff} }

// RevocationKey returns the database key of a client-side session's revocation. The key's value is
// the minute in which the revocation expires.
func RevocationKey(id session.ID) []byte { return taggedKey(tagRevocation, id) }

// CutoffKey returns the database key of a revocation cutoff.
func CutoffKey(id CutoffID) []byte { return taggedKey(tagCutoff, id) }

// IsCutoffKey reports whether key is the database key of a revocation cutoff.
func IsCutoffKey(key []byte) bool { return len(key) > 0 && key[0] == tagCutoff }

// revocationExpiryMinute returns the minute in which a revocation may be deleted, given the expiry
// time of the revoked session. It adds a full minute, so that a member whose clock is a minute
// behind still rejects the session.
func revocationExpiryMinute(expiry time.Time) uint64 { return UnixMinute(expiry) + 2 }

func encodeRevocation(minute uint64) []byte {
	c := newRecordEncoder(revocationVersion, 9)
	c.SerializeUint64(&minute)
	return c.Bytes()
}

// DecodeRevocation decodes the stored record of a revoked client-side session, and returns the Unix
// minute in which the record may be deleted.
func DecodeRevocation(value []byte) (minute uint64, err error) {
	c, err := newRecordDecoder("a denylist entry", revocationVersion, value)
	if err != nil {
		return 0, err
	}
	c.SerializeUint64(&minute)
	return minute, c.Finish()
}

// storedCutoff is the stored form of a revocation cutoff. It invalidates what was issued
// before the cutoff time before, and is listed in the expiry index under minute.
type storedCutoff struct {
	minute uint64
	before time.Time
}

func (rev *storedCutoff) serialize(c *recordCodec) {
	c.SerializeUint64(&rev.minute)
	c.serializeTime(&rev.before)
}

func (rev storedCutoff) encode() []byte {
	c := newRecordEncoder(cutoffVersion, 17)
	rev.serialize(&c)
	return c.Bytes()
}

// DecodeCutoff decodes the value of a key under CutoffsPrefix and returns its
// cutoff time.
func DecodeCutoff(value []byte) (before time.Time, err error) {
	rev, err := decodeStoredCutoff(value)
	return rev.before, err
}

func decodeStoredCutoff(value []byte) (rev storedCutoff, err error) {
	c, err := newRecordDecoder("a user's denylist entry", cutoffVersion, value)
	if err != nil {
		return rev, err
	}
	rev.serialize(&c)
	return rev, c.Finish()
}

func (RevokeSessions) op() Op { return OpRevokeSessions }

// serialize encodes or decodes the command that revokes client-side sessions, depending on the
// direction of the codec c. It returns the command with any decoded fields set.
func (cmd RevokeSessions) serialize(c *recordCodec) Command {
	c.serializeReason(&cmd.Reason)
	c.serializeTime(&cmd.At)
	c.serializeRevocations(&cmd.Revocations)
	return cmd
}

func (c *recordCodec) serializeRevocations(list *[]session.Revocation) {
	serializeList(c, list, MaxRevocations, 24, func(rev *session.Revocation) {
		c.SerializeBytes(rev.ID[:])
		c.serializeTime(&rev.Until)
	})
}

func (RevokeBefore) op() Op { return OpRevokeBefore }

// serialize encodes or decodes the command that revokes sessions and tokens issued before a cutoff
// time, depending on the direction of the codec c. It returns the command with any decoded fields
// set.
func (cmd RevokeBefore) serialize(c *recordCodec) Command {
	scope, name := encodeRevocationKey(cmd.Key)
	c.Serialize(&scope, &name)
	cmd.Key = decodeRevocationKey(scope, name)
	c.serializeTime(&cmd.Before)
	c.serializeTime(&cmd.Until)
	return cmd
}

// apply adds the sessions to the revocation list and the expiry index. An existing revocation can
// be extended, but is never shortened.
func (cmd RevokeSessions) apply(a *applier) Result {
	for _, rev := range cmd.Revocations {
		effect := SessionRevoked{ID: rev.ID, Minute: revocationExpiryMinute(rev.Until), Reason: cmd.Reason, At: cmd.At, Index: a.index}
		key := RevocationKey(rev.ID)
		if old, ok := a.Get(key); ok {
			minute, err := DecodeRevocation(old)
			if a.failed(err) {
				return Result{}
			}
			if minute >= effect.Minute {
				continue
			}
			effect.Extended = true
			a.Remove(expiryKey(ExpiryEntry{Minute: minute, Kind: ExpiryRevocation, ID: rev.ID}), []byte{presenceMarker})
			a.Replace(key, old, encodeRevocation(effect.Minute))
		} else {
			a.Insert(key, encodeRevocation(effect.Minute))
		}
		a.Insert(expiryKey(ExpiryEntry{Minute: effect.Minute, Kind: ExpiryRevocation, ID: rev.ID}), []byte{presenceMarker})
		a.report(effect)
	}
	return Result{}
}

// apply stores the cutoff time before which the key's sessions and tokens are revoked. If the key
// already has a cutoff, it keeps the later cutoff time and the longer retention.
func (cmd RevokeBefore) apply(a *applier) Result {
	id := HashRevocationKey(cmd.Key)
	next := storedCutoff{minute: revocationExpiryMinute(cmd.Until), before: cmd.Before}
	key := CutoffKey(id)
	old, replaced := a.Get(key)
	if replaced {
		prev, err := decodeStoredCutoff(old)
		if a.failed(err) {
			return Result{}
		}
		// A revocation cutoff is already stored for this key. Keep the later of the two cutoff
		// times, because it also revokes everything that the earlier one does.
		if prev.before.After(next.before) {
			next.before = prev.before
		}
		next.minute = max(next.minute, prev.minute)
		if next.minute != prev.minute {
			a.Remove(expiryKey(ExpiryEntry{Minute: prev.minute, Kind: ExpiryCutoff, ID: id}), []byte{presenceMarker})
			a.Insert(expiryKey(ExpiryEntry{Minute: next.minute, Kind: ExpiryCutoff, ID: id}), []byte{presenceMarker})
		}
		a.Replace(key, old, next.encode())
	} else {
		a.Insert(key, next.encode())
		a.Insert(expiryKey(ExpiryEntry{Minute: next.minute, Kind: ExpiryCutoff, ID: id}), []byte{presenceMarker})
	}
	a.report(CutoffStored{ID: id, Before: next.before, Replaced: replaced})
	return Result{}
}

// ShortenCutoff is the command that lets the cutoff of Key expire at Until, provided that its time is
// still Before.
type ShortenCutoff RevokeBefore

func (ShortenCutoff) op() Op { return OpShortenCutoff }

func (cmd ShortenCutoff) serialize(c *recordCodec) Command {
	fields, _ := RevokeBefore(cmd).serialize(c).(RevokeBefore)
	return ShortenCutoff(fields)
}

func (cmd ShortenCutoff) apply(a *applier) Result {
	id := HashRevocationKey(cmd.Key)
	old, exists := a.Get(CutoffKey(id))
	if !exists {
		return Result{}
	}
	prev, err := decodeStoredCutoff(old)
	next := storedCutoff{minute: revocationExpiryMinute(cmd.Until), before: cmd.Before}
	if a.failed(err) || !prev.before.Equal(next.before) || prev.minute <= next.minute {
		return Result{}
	}
	a.Remove(expiryKey(ExpiryEntry{Minute: prev.minute, Kind: ExpiryCutoff, ID: id}), []byte{presenceMarker})
	a.Insert(expiryKey(ExpiryEntry{Minute: next.minute, Kind: ExpiryCutoff, ID: id}), []byte{presenceMarker})
	a.Replace(CutoffKey(id), old, next.encode())
	return Result{}
}

// expireRevocation deletes a session's revocation and its expiry index entry, unless the revocation
// has been extended since the entry was read.
func (a *applier) expireRevocation(entry ExpiryEntry) {
	key := RevocationKey(entry.ID)
	value, ok := a.Get(key)
	if !ok {
		return
	}
	if minute, err := DecodeRevocation(value); a.failed(err) || minute != entry.Minute {
		return
	}
	a.Remove(key, value)
	a.Remove(expiryKey(entry), []byte{presenceMarker})
	a.report(RevocationExpired{ID: entry.ID})
}

// expireCutoff deletes an expired revocation cutoff (a record that revokes everything issued before
// a given time) and its expiry index entry. It keeps a cutoff that has been extended since the
// entry was read.
func (a *applier) expireCutoff(entry ExpiryEntry) {
	key := CutoffKey(entry.ID)
	value, ok := a.Get(key)
	if !ok {
		return
	}
	if prev, err := decodeStoredCutoff(value); a.failed(err) || prev.minute != entry.Minute {
		return
	}
	a.Remove(key, value)
	a.Remove(expiryKey(entry), []byte{presenceMarker})
	a.report(CutoffExpired{ID: entry.ID})
}
