package record

import (
	"crypto/sha256"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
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

// RevokeBefore is the command that revokes all client-side sessions of a user that were created
// before the time Before. The revocation is retained until Until, by which all those sessions must
// have expired.
type RevokeBefore struct {
	Realm         realm.Name
	Username      string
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

// UserRevoked is the effect of revoking all client-side sessions of a user that were created before
// the time Before.
type UserRevoked struct {
	User   UserDigest
	Before time.Time
}

// RevocationExpired is the effect of deleting a session's expired entry from the revocation list.
type RevocationExpired struct{ ID session.ID }

// UserRevocationExpired is the effect of deleting a user's expired entry from the revocation list.
type UserRevocationExpired struct{ User UserDigest }

func (SessionRevoked) effect()        {}
func (UserRevoked) effect()           {}
func (RevocationExpired) effect()     {}
func (UserRevocationExpired) effect() {}

// UserDigest identifies a user in the revocation list. It is a hash of the realm and the username.
type UserDigest [16]byte

// DigestUser returns the hash that identifies a user in the revocation list. The username is
// normalized with identity.Key.
func DigestUser(r realm.Name, username string) UserDigest {
	sum := sha256.Sum256(UserSessionsPrefix(r, username))
	return UserDigest(sum[:16])
}

// RevocationsPrefix returns the common prefix of the database keys of single-session revocations.
// UserRevocationsPrefix does the same for per-user revocations.
func RevocationsPrefix() []byte     { return []byte{tagRevocation} }
func UserRevocationsPrefix() []byte { return []byte{tagUserRevocation} }

// RevocationKey returns the database key of a client-side session's revocation. The key's value is
// the minute in which the revocation expires.
func RevocationKey(id session.ID) []byte { return taggedKey(tagRevocation, id) }

func userRevocationKey(u UserDigest) []byte { return taggedKey(tagUserRevocation, u) }

// revocationExpiryMinute returns the minute in which a revocation may be deleted, given the expiry
// time of the revoked session. It adds a full minute, so that a member whose clock is a minute
// behind still rejects the session.
func revocationExpiryMinute(expiry time.Time) uint64 { return UnixMinute(expiry) + 2 }

func encodeRevocation(minute uint64) []byte {
	c := newRecordEncoder(revocationVersion, 9)
	c.SerializeUint64(&minute)
	return c.Bytes()
}

// DecodeRevocation decodes the value of a RevocationKey and returns the minute in which the
// revocation may be deleted.
func DecodeRevocation(value []byte) (minute uint64, err error) {
	c, err := newRecordDecoder("a denylist entry", revocationVersion, value)
	if err != nil {
		return 0, err
	}
	c.SerializeUint64(&minute)
	return minute, c.Finish()
}

// userRevocation is the stored form of a per-user revocation. It invalidates the sessions created
// before the cutoff time before, and is listed in the expiry index under minute.
type userRevocation struct {
	minute uint64
	before time.Time
}

func (rev *userRevocation) serialize(c *recordCodec) {
	c.SerializeUint64(&rev.minute)
	c.serializeTime(&rev.before)
}

func (rev userRevocation) encode() []byte {
	c := newRecordEncoder(userRevocationVersion, 17)
	rev.serialize(&c)
	return c.Bytes()
}

// DecodeUserRevocation decodes the value of a key under UserRevocationsPrefix and returns its
// cutoff time. The user's client-side sessions that were created before that time are revoked.
func DecodeUserRevocation(value []byte) (before time.Time, err error) {
	rev, err := decodeUserRevocation(value)
	return rev.before, err
}

func decodeUserRevocation(value []byte) (rev userRevocation, err error) {
	c, err := newRecordDecoder("a user's denylist entry", userRevocationVersion, value)
	if err != nil {
		return rev, err
	}
	rev.serialize(&c)
	return rev, c.Finish()
}

func (RevokeSessions) op() Op { return OpRevokeSessions }

func (cmd RevokeSessions) serialize(c *recordCodec) Command {
	c.serializeReason(&cmd.Reason)
	c.serializeTime(&cmd.At)
	serializeList(c, &cmd.Revocations, MaxRevocations, 24, func(rev *session.Revocation) {
		c.SerializeBytes(rev.ID[:])
		c.serializeTime(&rev.Until)
	})
	return cmd
}

func (RevokeBefore) op() Op { return OpRevokeBefore }

func (cmd RevokeBefore) serialize(c *recordCodec) Command {
	c.Serialize((*string)(&cmd.Realm), &cmd.Username)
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

// apply stores the user's revocation cutoff time. If the user already has a revocation, it keeps
// the later cutoff time and the longer retention.
func (cmd RevokeBefore) apply(a *applier) Result {
	user := DigestUser(cmd.Realm, cmd.Username)
	next := userRevocation{minute: revocationExpiryMinute(cmd.Until), before: cmd.Before}
	key := userRevocationKey(user)
	if old, ok := a.Get(key); ok {
		prev, err := decodeUserRevocation(old)
		if a.failed(err) {
			return Result{}
		}
		// Keep the later of the two cutoff times, because it covers the sessions of both
		// revocations.
		if prev.before.After(next.before) {
			next.before = prev.before
		}
		next.minute = max(next.minute, prev.minute)
		if next.minute != prev.minute {
			a.Remove(expiryKey(ExpiryEntry{Minute: prev.minute, Kind: ExpiryUserRevocation, ID: user}), []byte{presenceMarker})
			a.Insert(expiryKey(ExpiryEntry{Minute: next.minute, Kind: ExpiryUserRevocation, ID: user}), []byte{presenceMarker})
		}
		a.Replace(key, old, next.encode())
	} else {
		a.Insert(key, next.encode())
		a.Insert(expiryKey(ExpiryEntry{Minute: next.minute, Kind: ExpiryUserRevocation, ID: user}), []byte{presenceMarker})
	}
	a.report(UserRevoked{User: user, Before: next.before})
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

// expireUserRevocation deletes a per-user revocation and its expiry index entry, unless the
// revocation has been extended since the entry was read.
func (a *applier) expireUserRevocation(entry ExpiryEntry) {
	key := userRevocationKey(entry.ID)
	value, ok := a.Get(key)
	if !ok {
		return
	}
	if prev, err := decodeUserRevocation(value); a.failed(err) || prev.minute != entry.Minute {
		return
	}
	a.Remove(key, value)
	a.Remove(expiryKey(entry), []byte{presenceMarker})
	a.report(UserRevocationExpired{User: entry.ID})
}
