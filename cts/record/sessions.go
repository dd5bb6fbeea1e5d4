package record

import (
	"slices"
	"time"

	"sojourn/cts/session"
)

const (
	// idleSweepDelay postpones the deletion of an idle session, because other members may not have
	// written their latest access times to the raft log yet. Reads ignore this delay when they
	// check for expiry.
	idleSweepDelay = 30 * time.Second
	// journeyRetention is how long the store remembers, after a session has ended, which login
	// created it. This keeps a late retry of that login from recreating the session. It applies
	// only to sessions without a maximum lifetime.
	journeyRetention = 24 * time.Hour
)

// PutSession is the command that stores a session. Each login creates at most one session: until
// the session's maximum lifetime ends, another PutSession for the same login returns the original
// session and raft index.
type PutSession struct {
	Session session.Session
	// Replaces, if not nil, is the ID of the session that the new session supersedes. The command
	// deletes that session atomically.
	Replaces *session.ID
}

func (PutSession) op() Op { return OpPutSession }

// serialize encodes or decodes the command that stores a session, depending on the direction of the
// codec c. It returns the command with any decoded fields set. A session larger than MaxRecordBytes
// sets an error on c.
func (cmd PutSession) serialize(c *recordCodec) Command {
	serializeOptional(c, &cmd.Replaces, func(id *session.ID) { c.SerializeBytes(id[:]) })
	start := len(c.Bytes())
	c.serializeSession(&cmd.Session)
	c.checkSize("a session", start, MaxRecordBytes)
	return cmd
}

// apply stores the session with its index entries and deletes the session that it replaces. If the
// login has already created a session, it returns that session instead.
func (cmd PutSession) apply(a *applier) Result {
	s := cmd.Session
	fromJourney := s.Journey != [16]byte{}
	if fromJourney {
		if value, ok := a.Get(JourneyKey(s.Journey)); ok {
			link, err := decodeJourneyLink(value)
			if a.failed(err) {
				return Result{}
			}
			return a.existingSessionResult(link.session, link.index)
		}
	}
	key := SessionKey(s.ID)
	if _, ok := a.Get(key); ok {
		return a.existingSessionResult(s.ID, 0)
	}
	encoded := encodeSessionRecord(a.index, s)
	a.Insert(key, encoded)
	a.Insert(userSessionKey(s), []byte{presenceMarker})
	if minute := sessionExpiryMinute(s); minute != 0 {
		a.Insert(expiryKey(ExpiryEntry{Minute: minute, Kind: ExpirySession, ID: s.ID}), []byte{presenceMarker})
	}
	if fromJourney {
		a.Insert(JourneyKey(s.Journey), journeyLink{session: s.ID, index: a.index}.encode())
	}
	a.report(SessionStored{Session: s, Encoded: encoded[sessionHeaderLen:], New: true, Index: a.index})
	if cmd.Replaces != nil && *cmd.Replaces != s.ID {
		a.deleteSession(*cmd.Replaces, session.Upgraded, s.Created)
	}
	return Result{Session: s, Index: a.index}
}

// CreateSession is a PutSession command that also evicts other sessions of the user atomically, to
// enforce a session quota. It evicts nothing if the session already exists.
type CreateSession struct {
	Put       PutSession
	Evictions []Eviction // sessions to end; at most MaxDelete
}

// Eviction identifies a session that CreateSession ends, and the reason.
type Eviction struct {
	ID     session.ID
	Reason session.EndReason
}

func (CreateSession) op() Op { return OpCreateSession }

// serialize encodes or decodes the new session and the list of sessions that it evicts to enforce
// the user's quota. The codec c determines the direction. It returns the command with any decoded
// fields set.
func (cmd CreateSession) serialize(c *recordCodec) Command {
	serializeList(c, &cmd.Evictions, MaxDelete, 17, func(e *Eviction) {
		c.SerializeBytes(e.ID[:])
		c.serializeReason(&e.Reason)
	})
	cmd.Put, _ = cmd.Put.serialize(c).(PutSession)
	return cmd
}

// apply stores the new session and deletes the sessions that the user's quota evicts. If the login
// has already created a session, it changes nothing.
func (cmd CreateSession) apply(a *applier) Result {
	result := cmd.Put.apply(a)
	if result.Existed {
		return result
	}
	result.Found = make([]bool, len(cmd.Evictions))
	for i, e := range cmd.Evictions {
		if e.ID != cmd.Put.Session.ID {
			_, result.Found[i] = a.deleteSession(e.ID, e.Reason, cmd.Put.Session.Created)
		}
	}
	return result
}

// DeleteSessions is the command that ends sessions. At is the time of the deletion. For sessions
// without a maximum lifetime, it determines how long the link from the login to the session is
// retained.
type DeleteSessions struct {
	// Reason is why the sessions are being ended. Zero means session.Logout, the default, which is
	// omitted from the encoded command.
	Reason session.EndReason
	IDs    []session.ID
	At     time.Time
}

func (DeleteSessions) op() Op { return OpDeleteSessions }

// hasExplicitReason reports whether Reason differs from the default, session.Logout, and must
// therefore be encoded.
func (cmd DeleteSessions) hasExplicitReason() bool {
	return cmd.Reason != 0 && cmd.Reason != session.Logout
}

// serialize encodes or decodes the command that ends sessions, depending on the direction of the
// codec c. It returns the command with any decoded fields set. A command that was encoded without a
// reason is decoded as a logout.
func (cmd DeleteSessions) serialize(c *recordCodec) Command {
	if c.Version == deleteWithReasonVersion {
		if c.serializeReason(&cmd.Reason); !cmd.hasExplicitReason() {
			c.Fail("invalid logout reason for version %d", c.Version)
		}
	} else if !c.IsEncoding() {
		cmd.Reason = session.Logout
	}
	c.serializeTime(&cmd.At)
	serializeList(c, &cmd.IDs, MaxDelete, 16, func(id *session.ID) { c.SerializeBytes(id[:]) })
	return cmd
}

// apply deletes the sessions. The result reports which of them existed, and lists those that had
// OAuth grants.
func (cmd DeleteSessions) apply(a *applier) Result {
	result := Result{Found: make([]bool, len(cmd.IDs))}
	for i, id := range cmd.IDs {
		deleted, found := a.deleteSession(id, cmd.Reason, cmd.At)
		if _, mayHaveGrants := deleted.OIDCSessionID(); mayHaveGrants {
			result.EndedWithGrants = append(result.EndedWithGrants, deleted)
		}
		result.Found[i] = found
	}
	return result
}

// Access is the last access time of one session.
type Access struct {
	ID session.ID
	At time.Time
}

// Touch is the command that advances the last access times of sessions. It never moves a time
// backward.
type Touch struct{ Accesses []Access }

func (Touch) op() Op { return OpTouch }

// serialize encodes or decodes a list of session IDs with their last access times, depending on the
// direction of the codec c. It returns the command with any decoded fields set.
func (cmd Touch) serialize(c *recordCodec) Command {
	serializeList(c, &cmd.Accesses, MaxTouches, 24, func(a *Access) {
		c.SerializeBytes(a.ID[:])
		c.serializeTime(&a.At)
	})
	return cmd
}

// apply advances the stored last access times of the sessions. It skips missing sessions and times
// that are not newer.
func (cmd Touch) apply(a *applier) Result {
	for _, access := range cmd.Accesses {
		stored, ok := a.loadSession(access.ID)
		if !ok || !access.At.After(stored.session.LastAccess) {
			continue
		}
		a.putLastAccess(stored, accessRecord{at: access.At, minute: stored.minute})
		a.report(SessionTouched{Access: access})
	}
	return Result{}
}

// ExpiryEntry is an entry in the expiry index. When Minute begins, the store checks whether the
// record with this ID has expired.
type ExpiryEntry struct {
	Minute uint64 // minutes since the Unix epoch
	Kind   ExpiryKind
	ID     [16]byte // ID or key of the expiring record, depending on Kind
}

// ExpiryKind is the type of record that an ExpiryEntry refers to.
type ExpiryKind byte

// Kinds of entries in the expiry index.
const (
	ExpirySession ExpiryKind = 1
	ExpiryJourney ExpiryKind = 2
	// ExpiryChange is the kind of expiry index entry that stores the idempotency key of a change to
	// a user. Unlike other entries, it does not point to a separate record. The entry is deleted
	// when its expiry minute begins.
	ExpiryChange ExpiryKind = 3
	// ExpiryRevocation is the kind of expiry index entry that schedules the deletion of one
	// client-side session's revocation record. ExpiryCutoff does the same for a cutoff: a record
	// that revokes all sessions and tokens of a user or grant that were issued before a given time.
	ExpiryRevocation ExpiryKind = 4
	ExpiryCutoff     ExpiryKind = 5
)

// Expire is the command that processes entries of the expiry index as of the time At. It deletes
// expired records, and moves records that have been extended to a later minute.
type Expire struct {
	At      time.Time
	Entries []ExpiryEntry
}

func (Expire) op() Op { return OpExpire }

// serialize encodes or decodes the command that deletes expired records, depending on the direction
// of the codec c. It returns the command with any decoded fields set.
func (cmd Expire) serialize(c *recordCodec) Command {
	c.serializeTime(&cmd.At)
	serializeList(c, &cmd.Entries, MaxExpire, 25, func(entry *ExpiryEntry) {
		c.SerializeUint64(&entry.Minute)
		c.Serialize((*byte)(&entry.Kind))
		c.SerializeBytes(entry.ID[:])
	})
	return cmd
}

// apply processes the given entries of the expiry index, and deletes each session, token,
// revocation or other record that has really expired.
func (cmd Expire) apply(a *applier) Result {
	for _, entry := range cmd.Entries {
		switch entry.Kind {
		case ExpirySession:
			a.expireSession(entry, cmd.At)
		case ExpiryJourney:
			a.expireJourney(entry)
		case ExpiryChange:
			if value, ok := a.Get(expiryKey(entry)); ok {
				a.Remove(expiryKey(entry), value)
			}
		case ExpiryRevocation:
			a.expireRevocation(entry)
		case ExpiryCutoff:
			a.expireCutoff(entry)
		default:
			if entry.Kind > expiryTokenBase && entry.Kind <= expiryTokenBase+maxTokenKind {
				a.expireToken(entry, cmd.At)
			}
		}
	}
	return Result{}
}

// SetProperties is the command that replaces all properties of a session.
type SetProperties struct {
	ID         session.ID
	Properties map[string]string
}

func (SetProperties) op() Op { return OpSetProperties }

// serialize encodes or decodes a session's ID and new properties, depending on the direction of the
// codec c. It returns the command with any decoded fields set. Properties larger than
// MaxRecordBytes in total set an error on c.
func (cmd SetProperties) serialize(c *recordCodec) Command {
	c.SerializeBytes(cmd.ID[:])
	start := len(c.Bytes())
	c.serializeStringMap(&cmd.Properties)
	c.checkSize("a list of properties", start, MaxRecordBytes)
	return cmd
}

// apply replaces all properties of the session. It fails with ErrNoSession if the session does not
// exist.
func (cmd SetProperties) apply(a *applier) Result {
	stored, ok := a.loadSession(cmd.ID)
	if !ok {
		return Result{Err: ErrNoSession}
	}
	created, _, err := DecodeSession(stored.encoded)
	if a.failed(err) {
		return Result{}
	}
	created.Properties = cmd.Properties
	encoded := encodeSessionRecord(stored.index, created)
	a.Replace(SessionKey(cmd.ID), stored.encoded, encoded)
	s := stored.session
	s.Properties = cmd.Properties
	a.report(SessionStored{Session: s, Encoded: encoded[sessionHeaderLen:], Changed: changedProperties(stored.session.Properties, s.Properties), Index: a.index})
	return Result{Session: s, Index: stored.index}
}

// SweepTime returns the time from which an expired session may be deleted, or the zero time if the
// session never expires. An idle session gets extra time, because its stored last access time may
// lag.
func SweepTime(s session.Session) time.Time {
	maxExpiry, idleExpiry := s.MaxExpires(), s.IdleExpires()
	if !idleExpiry.IsZero() {
		idleExpiry = idleExpiry.Add(s.Policy.TouchInterval + idleSweepDelay)
	}
	if maxExpiry.IsZero() || (!idleExpiry.IsZero() && idleExpiry.Before(maxExpiry)) {
		return idleExpiry
	}
	return maxExpiry
}

// sessionExpiryMinute returns the minute under which the expiry index lists a new session, or zero
// if the session never expires.
func sessionExpiryMinute(s session.Session) uint64 {
	expiry := SweepTime(s)
	if expiry.IsZero() {
		return 0
	}
	return UnixMinute(expiry) + 1
}

// existingSessionResult returns the result of a repeated PutSession: the stored session, or
// ErrSessionEnded if that session has since been deleted.
func (a *applier) existingSessionResult(id session.ID, index uint64) Result {
	stored, ok := a.loadSession(id)
	if !ok {
		return Result{Index: index, Existed: true, Err: ErrSessionEnded}
	}
	return Result{Session: stored.session, Index: stored.index, Existed: true}
}

// storedSession is a decoded session together with its raw database values, its creation index and
// its minute in the expiry index.
type storedSession struct {
	session       session.Session // includes the stored last access time
	index         uint64
	encoded       []byte
	encodedAccess []byte // value of the AccessKey; nil if no access has been stored
	minute        uint64
}

// loadSession reads a session and its last access time from the transaction. It returns false if
// the session does not exist or cannot be decoded.
func (a *applier) loadSession(id session.ID) (storedSession, bool) {
	encoded, ok := a.Get(SessionKey(id))
	if !ok {
		return storedSession{}, false
	}
	s, index, err := DecodeSession(encoded)
	if a.failed(err) {
		return storedSession{}, false
	}
	stored := storedSession{session: s, index: index, encoded: encoded, minute: sessionExpiryMinute(s)}
	if value, ok := a.Get(AccessKey(id)); ok {
		access, err := decodeAccess(value)
		if a.failed(err) {
			return storedSession{}, false
		}
		stored.session = s.WithLastAccess(access.at)
		stored.encodedAccess, stored.minute = value, access.minute
	}
	return stored, true
}

// putLastAccess creates or replaces the record that holds a session's last access time, which is
// stored separately from the session.
func (a *applier) putLastAccess(stored storedSession, access accessRecord) {
	if stored.encodedAccess == nil {
		a.Insert(AccessKey(stored.session.ID), access.encode())
		return
	}
	a.Replace(AccessKey(stored.session.ID), stored.encodedAccess, access.encode())
}

// deleteSession deletes a session and its index entries, and returns the session if it existed. The
// link from the login to the session is retained until the session's maximum lifetime ends, so that
// a retry cannot recreate the session.
func (a *applier) deleteSession(id session.ID, reason session.EndReason, now time.Time) (_ session.Session, found bool) {
	stored, ok := a.loadSession(id)
	if !ok {
		return session.Session{}, false
	}
	s := stored.session
	a.Remove(SessionKey(id), stored.encoded)
	a.Remove(userSessionKey(s), []byte{presenceMarker})
	if stored.minute != 0 {
		a.Remove(expiryKey(ExpiryEntry{Minute: stored.minute, Kind: ExpirySession, ID: id}), []byte{presenceMarker})
	}
	if stored.encodedAccess != nil {
		a.Remove(AccessKey(id), stored.encodedAccess)
	}
	a.scheduleJourneyExpiry(s, now)
	a.report(SessionDeleted{Session: s, Reason: reason, At: now, Index: a.index})
	return s, true
}

// scheduleJourneyExpiry schedules the deletion of the record that maps a login to the session s,
// which has ended. Until then, the record keeps a retry of that login from recreating the session.
func (a *applier) scheduleJourneyExpiry(s session.Session, now time.Time) {
	value, ok := a.Get(JourneyKey(s.Journey))
	if !ok {
		return
	}
	link, err := decodeJourneyLink(value)
	if a.failed(err) || link.session != s.ID {
		return
	}
	expiry := s.MaxExpires()
	if expiry.IsZero() {
		expiry = now.Add(journeyRetention)
	}
	link.minute = nextExpiryMinute(expiry, now)
	a.Replace(JourneyKey(s.Journey), value, link.encode())
	a.Insert(expiryKey(ExpiryEntry{Minute: link.minute, Kind: ExpiryJourney, ID: s.Journey}), []byte{presenceMarker})
}

// expireSession deletes the session of an expiry index entry if it has expired. If the session has
// been used in the meantime, it moves the entry to a later minute.
func (a *applier) expireSession(entry ExpiryEntry, now time.Time) {
	stored, ok := a.loadSession(entry.ID)
	if !ok || stored.minute != entry.Minute {
		return // the session was deleted or rescheduled after the leader read the entry
	}
	expiry := SweepTime(stored.session)
	if !now.Before(expiry) {
		reason := session.IdleTimeout
		if maxExpiry := stored.session.MaxExpires(); !maxExpiry.IsZero() && !now.Before(maxExpiry) {
			reason = session.MaxTimeout
		}
		a.deleteSession(entry.ID, reason, now)
		return
	}
	nextMinute := nextExpiryMinute(expiry, now)
	if nextMinute == entry.Minute {
		return
	}
	a.Remove(expiryKey(entry), []byte{presenceMarker})
	entry.Minute = nextMinute
	a.Insert(expiryKey(entry), []byte{presenceMarker})
	a.putLastAccess(stored, accessRecord{at: stored.session.LastAccess, minute: nextMinute})
}

// expireJourney deletes the record that maps a login to its ended session, together with that
// record's expiry index entry. The record kept retries of the login from recreating the session.
func (a *applier) expireJourney(entry ExpiryEntry) {
	value, ok := a.Get(JourneyKey(entry.ID))
	if !ok {
		return
	}
	link, err := decodeJourneyLink(value)
	if a.failed(err) || link.minute != entry.Minute {
		return
	}
	a.Remove(JourneyKey(entry.ID), value)
	a.Remove(expiryKey(entry), []byte{presenceMarker})
}

// changedProperties returns the sorted names of the properties that were added, removed or
// modified.
func changedProperties(before, after map[string]string) (names []string) {
	for name, value := range after {
		if old, ok := before[name]; !ok || old != value {
			names = append(names, name)
		}
	}
	for name := range before {
		if _, ok := after[name]; !ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
