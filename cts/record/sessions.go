package record

import (
	"slices"
	"time"

	"sojourn/cts/session"
)

const (
	// sweepSlack is added to an idle session's end before it is deleted: its
	// latest accesses may still be on their way to the log from other members.
	// Reads do not wait for it.
	sweepSlack = 30 * time.Second
	// remembered is how long the journey of a session without a longest life is
	// known after the session has ended.
	remembered = 24 * time.Hour
)

// PutSession stores a session. The journey that it came from creates it once:
// for as long as the session can live, a second PutSession of that journey
// yields the first one's session and index.
type PutSession struct {
	Session session.Session
	// Replaces, when not nil, is the session that this one takes the place of;
	// it ends in the same instant.
	Replaces *session.ID
}

func (PutSession) op() Op { return OpPutSession }

func (c PutSession) pass(f *form) Command {
	optional(f, &c.Replaces, func(id *session.ID) { f.SerializeBytes(id[:]) })
	start := len(f.Bytes())
	f.session(&c.Session)
	f.bound("a session", start, MaxRecord)
	return c
}

func (c PutSession) apply(a *applier) Result {
	s := c.Session
	fromJourney := s.Journey != [16]byte{}
	if fromJourney {
		if value, ok := a.Get(JourneyKey(s.Journey)); ok {
			o, err := decodeOrigin(value)
			if a.check(err) {
				return Result{}
			}
			return a.existing(o.session, o.index)
		}
	}
	key := SessionKey(s.ID)
	if _, ok := a.Get(key); ok {
		return a.existing(s.ID, 0)
	}
	record := sessionRecord(a.index, s)
	a.Insert(key, record)
	a.Insert(userKey(s), []byte{present})
	if minute := dueMinute(s); minute != 0 {
		a.Insert(dueKey(Due{Minute: minute, Kind: DueSession, ID: s.ID}), []byte{present})
	}
	if fromJourney {
		a.Insert(JourneyKey(s.Journey), origin{session: s.ID, index: a.index}.record())
	}
	a.report(SessionStored{Session: s, Encoded: record[sessionHead:], New: true, Index: a.index})
	if c.Replaces != nil && *c.Replaces != s.ID {
		a.deleteSession(*c.Replaces, session.Upgraded, s.Created)
	}
	return Result{Session: s, Index: a.index}
}

// CreateSession is a PutSession that, if it stores the session, also ends others
// of its user's in the same instant, to make room for it.
type CreateSession struct {
	Put  PutSession
	Ends []End // at most MaxDelete
}

// End ends a session for a reason.
type End struct {
	ID     session.ID
	Reason session.Reason
}

func (CreateSession) op() Op { return OpCreateSession }

func (c CreateSession) pass(f *form) Command {
	list(f, &c.Ends, MaxDelete, 17, func(e *End) {
		f.SerializeBytes(e.ID[:])
		f.reason(&e.Reason)
	})
	c.Put, _ = c.Put.pass(f).(PutSession)
	return c
}

func (c CreateSession) apply(a *applier) Result {
	result := c.Put.apply(a)
	if result.Existed {
		return result
	}
	result.Found = make([]bool, len(c.Ends))
	for i, e := range c.Ends {
		if e.ID != c.Put.Session.ID {
			_, result.Found[i] = a.deleteSession(e.ID, e.Reason, c.Put.Session.Created)
		}
	}
	return result
}

// DeleteSessions ends sessions. At is when that was decided; it only bounds how
// long the journeys of sessions without a longest life are remembered.
type DeleteSessions struct {
	// Reason is session.Logout where it is not written down; zero is the same.
	Reason session.Reason
	IDs    []session.ID
	At     time.Time
}

func (DeleteSessions) op() Op { return OpDeleteSessions }

// reasoned reports whether the reason must be written down.
func (c DeleteSessions) reasoned() bool { return c.Reason != 0 && c.Reason != session.Logout }

func (c DeleteSessions) pass(f *form) Command {
	if f.Version == reasonVersion {
		if f.reason(&c.Reason); !c.reasoned() {
			f.Fail("invalid logout reason for version %d", f.Version)
		}
	} else if !f.IsEncoding() {
		c.Reason = session.Logout
	}
	f.time(&c.At)
	list(f, &c.IDs, MaxDelete, 16, func(id *session.ID) { f.SerializeBytes(id[:]) })
	return c
}

func (c DeleteSessions) apply(a *applier) Result {
	result := Result{Found: make([]bool, len(c.IDs))}
	for i, id := range c.IDs {
		was, there := a.deleteSession(id, c.Reason, c.At)
		if _, gave := was.Root(); gave {
			result.Gave = append(result.Gave, was)
		}
		result.Found[i] = there
	}
	return result
}

// Access is one latest access of a session.
type Access struct {
	ID session.ID
	At time.Time
}

// Touch moves latest accesses on; time does not run back.
type Touch struct{ Accesses []Access }

func (Touch) op() Op { return OpTouch }

func (c Touch) pass(f *form) Command {
	list(f, &c.Accesses, MaxTouches, 24, func(a *Access) {
		f.SerializeBytes(a.ID[:])
		f.time(&a.At)
	})
	return c
}

func (c Touch) apply(a *applier) Result {
	for _, latest := range c.Accesses {
		was, ok := a.stored(latest.ID)
		if !ok || !latest.At.After(was.session.LastAccess) {
			continue
		}
		a.setAccess(was, access{at: latest.At, minute: was.minute})
		a.report(SessionTouched{Access: latest})
	}
	return Result{}
}

// Due is one entry of the expiry index: look at ID when Minute begins.
type Due struct {
	Minute uint64 // minutes since 1970
	Kind   DueKind
	ID     [16]byte // a session's, a journey's, or a change's key
}

// DueKind says what a Due entry is about.
type DueKind byte

// Kinds of Due entries.
const (
	DueSession DueKind = 1
	DueJourney DueKind = 2
	// DueChange entries are all that is remembered of a change: they are there
	// until their minute begins.
	DueChange DueKind = 3
	// DueDenial entries are about denied sessions, DueUserDenial ones about users.
	DueDenial     DueKind = 4
	DueUserDenial DueKind = 5
)

// Expire looks at entries of the expiry index as of At: what has ended is
// deleted, what has been accessed meanwhile is filed under a later minute.
type Expire struct {
	At   time.Time
	Dues []Due
}

func (Expire) op() Op { return OpExpire }

func (c Expire) pass(f *form) Command {
	f.time(&c.At)
	list(f, &c.Dues, MaxExpire, 25, func(d *Due) {
		f.SerializeUint64(&d.Minute)
		f.Serialize((*byte)(&d.Kind))
		f.SerializeBytes(d.ID[:])
	})
	return c
}

func (c Expire) apply(a *applier) Result {
	for _, d := range c.Dues {
		switch d.Kind {
		case DueSession:
			a.expireSession(d, c.At)
		case DueJourney:
			a.expireJourney(d)
		case DueChange:
			if value, ok := a.Get(dueKey(d)); ok {
				a.Remove(dueKey(d), value)
			}
		case DueDenial:
			a.expireDenial(d)
		case DueUserDenial:
			a.expireUserDenial(d)
		default:
			if d.Kind > dueTokens && d.Kind <= dueTokens+maxKind {
				a.expireToken(d, c.At)
			}
		}
	}
	return Result{}
}

// SetProperties replaces the properties of a session as a whole.
type SetProperties struct {
	ID         session.ID
	Properties map[string]string
}

func (SetProperties) op() Op { return OpSetProperties }

func (c SetProperties) pass(f *form) Command {
	f.SerializeBytes(c.ID[:])
	start := len(f.Bytes())
	f.strings(&c.Properties)
	f.bound("a list of properties", start, MaxRecord)
	return c
}

func (c SetProperties) apply(a *applier) Result {
	was, ok := a.stored(c.ID)
	if !ok {
		return Result{Err: ErrNoSession}
	}
	created, _, err := DecodeSession(was.record)
	if a.check(err) {
		return Result{}
	}
	created.Properties = c.Properties
	record := sessionRecord(was.index, created)
	a.Replace(SessionKey(c.ID), was.record, record)
	s := was.session
	s.Properties = c.Properties
	a.report(SessionStored{Session: s, Encoded: record[sessionHead:], Changed: changed(was.session.Properties, s.Properties), Index: a.index})
	return Result{Session: s, Index: was.index}
}

// SweepAt is when a session can be deleted for having ended, zero for never.
func SweepAt(s session.Session) time.Time {
	longest, idle := s.MaxExpires(), s.IdleExpires()
	if !idle.IsZero() {
		idle = idle.Add(s.Policy.TouchInterval + sweepSlack)
	}
	if longest.IsZero() || (!idle.IsZero() && idle.Before(longest)) {
		return idle
	}
	return longest
}

// dueMinute is the minute under which a session is filed when it is created,
// zero when it never ends by itself.
func dueMinute(s session.Session) uint64 {
	end := SweepAt(s)
	if end.IsZero() {
		return 0
	}
	return Minute(end) + 1
}

// existing is the result for a session that was created before.
func (a *applier) existing(id session.ID, index uint64) Result {
	was, ok := a.stored(id)
	if !ok {
		return Result{Index: index, Existed: true, Err: ErrGone}
	}
	return Result{Session: was.session, Index: was.index, Existed: true}
}

// stored is a session with all that is kept about it.
type stored struct {
	session session.Session // with its latest access
	index   uint64
	record  []byte
	access  []byte // nil without one
	minute  uint64
}

func (a *applier) stored(id session.ID) (stored, bool) {
	record, ok := a.Get(SessionKey(id))
	if !ok {
		return stored{}, false
	}
	s, index, err := DecodeSession(record)
	if a.check(err) {
		return stored{}, false
	}
	was := stored{session: s, index: index, record: record, minute: dueMinute(s)}
	if value, ok := a.Get(AccessKey(id)); ok {
		latest, err := decodeAccess(value)
		if a.check(err) {
			return stored{}, false
		}
		was.session = s.Touched(latest.at)
		was.access, was.minute = value, latest.minute
	}
	return was, true
}

func (a *applier) setAccess(was stored, latest access) {
	if was.access == nil {
		a.Insert(AccessKey(was.session.ID), latest.record())
		return
	}
	a.Replace(AccessKey(was.session.ID), was.access, latest.record())
}

// deleteSession ends a session and returns what it was, if there was one. Its journey
// stays known until the session would have ended at the latest.
func (a *applier) deleteSession(id session.ID, reason session.Reason, now time.Time) (_ session.Session, there bool) {
	was, ok := a.stored(id)
	if !ok {
		return session.Session{}, false
	}
	s := was.session
	a.Remove(SessionKey(id), was.record)
	a.Remove(userKey(s), []byte{present})
	if was.minute != 0 {
		a.Remove(dueKey(Due{Minute: was.minute, Kind: DueSession, ID: id}), []byte{present})
	}
	if was.access != nil {
		a.Remove(AccessKey(id), was.access)
	}
	a.forgetJourney(s, now)
	a.report(SessionGone{Session: s, Reason: reason, At: now, Index: a.index})
	return s, true
}

// forgetJourney files the journey of a session that has ended for deletion.
func (a *applier) forgetJourney(s session.Session, now time.Time) {
	value, ok := a.Get(JourneyKey(s.Journey))
	if !ok {
		return
	}
	o, err := decodeOrigin(value)
	if a.check(err) || o.session != s.ID {
		return
	}
	end := s.MaxExpires()
	if end.IsZero() {
		end = now.Add(remembered)
	}
	o.minute = until(end, now)
	a.Replace(JourneyKey(s.Journey), value, o.record())
	a.Insert(dueKey(Due{Minute: o.minute, Kind: DueJourney, ID: s.Journey}), []byte{present})
}

func (a *applier) expireSession(d Due, now time.Time) {
	was, ok := a.stored(d.ID)
	if !ok || was.minute != d.Minute {
		return // deleted, or filed elsewhere, since the entry was read
	}
	end := SweepAt(was.session)
	if !now.Before(end) {
		reason := session.IdleTimeout
		if longest := was.session.MaxExpires(); !longest.IsZero() && !now.Before(longest) {
			reason = session.MaxTimeout
		}
		a.deleteSession(d.ID, reason, now)
		return
	}
	later := until(end, now)
	if later == d.Minute {
		return
	}
	a.Remove(dueKey(d), []byte{present})
	d.Minute = later
	a.Insert(dueKey(d), []byte{present})
	a.setAccess(was, access{at: was.session.LastAccess, minute: later})
}

func (a *applier) expireJourney(d Due) {
	value, ok := a.Get(JourneyKey(d.ID))
	if !ok {
		return
	}
	o, err := decodeOrigin(value)
	if a.check(err) || o.minute != d.Minute {
		return
	}
	a.Remove(JourneyKey(d.ID), value)
	a.Remove(dueKey(d), []byte{present})
}

// changed names the properties that differ, in order.
func changed(before, after map[string]string) (names []string) {
	for name, value := range after {
		if was, ok := before[name]; !ok || was != value {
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
