package record

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"

	"sojourn/actors/callback"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
	"sojourn/internal/octets"
	"sojourn/internal/redact"
)

// Version is the first byte of a message, and Version3 that of one whose
// reference says more than that of a journey in memory: where it waits, what its
// client carries, its allowlisting. A member refuses a message of a
// version that it does not know with an Answer of its own.
const (
	Version  = 1
	Version3 = 3
)

// MaxSize bounds a message, in bytes. A client's request is far smaller
// (http/api bounds its body), and so is what a tree asks.
const MaxSize = 4 << 20

// Message is what one member asks of another: a *Start, *Advance, *Promise,
// *Accept, *Survey, *Holdings or *Heir. An *Answer is one as well.
type Message interface {
	// kind is the second byte; more says that the message needs Version3.
	kind() (kind byte, more bool)
	pass(f *octets.Codec)
}

// Start begins a journey that must be kept. The receiver runs the tree's start
// itself: nothing of the sender's attempt has left it.
type Start struct {
	// ID is the journey's. The same Start twice is one journey.
	ID journey.ID
	// Request is without Username and Password: the first callbacks are filled
	// where the client's request arrived.
	Request journey.StartRequest
}

// Answer is what came of a Message. That of a Start or Advance is a
// Reply, or an error of package journey's list, of callback or identity, a
// *unavailable.Error, ErrNotHere, a *FencedError, ErrCutOff or a
// *RefusedError; any other error keeps its text alone. A Promise that was not
// refused has Promised, an Accept Accepted, a Survey Surveyed, Holdings Held, a Heir
// Stands.
type Answer struct {
	Reply journey.Reply
	Err   error
	// Record, when not nil, is not committed without the receiver: the reply
	// is good if the receiver accepts it.
	Record []byte

	Promised *Promised
	Accepted []Accepted
	Surveyed *Surveyed
	Held     []byte // never empty
	Stands   *bool
}

func (s *Start) kind() (byte, bool) { return kindStart, s.Request.Transaction != nil }

func (s *Start) pass(f *octets.Codec) {
	r := &s.Request
	f.SerializeBytes(s.ID[:])
	f.Serialize((*string)(&r.Realm), &r.Tree, &r.IndexType, &r.IndexValue)
	passRequest(f, &r.Request)
	octets.SerializeOptional(f, &r.Session, passSession)
	f.Serialize(&r.NoSession, &r.ForceAuth)
	if f.Version == Version3 {
		octets.SerializeOptional(f, &r.Transaction, passTransaction)
	}
}

func (s *Start) String() string   { return fmt.Sprintf("start of journey %s %s", s.ID, redact.Mark) }
func (s *Start) GoString() string { return s.String() }
func (Answer) String() string     { return redact.Mark }
func (Answer) GoString() string   { return redact.Mark }

// LogValue redacts.
func (s *Start) LogValue() slog.Value { return slog.StringValue(s.String()) }

// LogValue redacts.
func (Answer) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// ErrMalformed says that bytes are not a message of this version.
var ErrMalformed = errors.New("not a message about a journey")

// ErrSize says that a message is larger than MaxSize or holds values nested
// deeper than maxDepth.
var ErrSize = errors.New("a message about a journey is too large")

// VersionError says that a message is of a version that this member does not
// speak.
type VersionError struct{ Version byte }

func (e *VersionError) Error() string {
	return fmt.Sprintf("a message of version %d, not %d", e.Version, Version)
}

// The second byte of a message; 2 is not used.
const (
	kindStart    = 1
	kindReply    = 3
	kindError    = 4
	kindAdvance  = 5
	kindPromise  = 6
	kindAccept   = 7
	kindPromised = 8
	kindAccepted = 9
	kindSurvey   = 10
	kindSurveyed = 11
	kindCarried  = 12
	kindNewcomer = 13 // kindAdvance with Newcomer
	kindHoldings = 14
	kindHeld     = 15
	kindHeir     = 16
	kindStands   = 17
)

// Encode writes a message: its version, its kind and its fields.
func Encode(m Message) ([]byte, error) {
	f := octets.NewEncoder(make([]byte, 0, 256), ErrMalformed) // room for most
	var more bool
	if f.Kind, more = m.kind(); more {
		f.Version = Version3
	} else {
		f.Version = Version
	}
	f.Serialize(&f.Version, &f.Kind)
	m.pass(&f)
	err := f.Err()
	if errors.Is(err, octets.ErrDepth) || err == nil && len(f.Bytes()) > MaxSize {
		err = ErrSize
	}
	return f.Bytes(), err
}

// Decode reads what Encode wrote. Its errors are ErrMalformed, ErrSize and
// *VersionError. The records of an Accept are copies.
func Decode(raw []byte) (Message, error) {
	switch {
	case len(raw) > MaxSize:
		return nil, ErrSize
	case len(raw) > 0 && raw[0] != Version && raw[0] != Version3:
		return nil, &VersionError{raw[0]}
	case len(raw) < 2:
		return nil, ErrMalformed
	}
	f := octets.NewDecoder(raw[2:], ErrMalformed)
	f.Version, f.Kind = raw[0], raw[1]
	var m Message
	switch f.Kind {
	case kindStart:
		m = &Start{}
	case kindAdvance, kindNewcomer:
		m = &Advance{Newcomer: f.Kind == kindNewcomer}
	case kindPromise:
		m = &Promise{}
	case kindAccept:
		m = &Accept{}
	case kindSurvey:
		m = &Survey{}
	case kindHoldings:
		m = &Holdings{}
	case kindHeir:
		m = &Heir{}
	default:
		m = &Answer{}
	}
	m.pass(&f)
	if err := f.Finish(); err != nil {
		return nil, err
	}
	return m, nil
}

// Encode writes an answer. One that is too large is an error to its receiver
// too: there is always something to send.
func (a Answer) Encode() []byte {
	raw, err := Encode(&a)
	if err != nil && a.Err == nil {
		return Answer{Err: err}.Encode()
	}
	return raw
}

// DecodeAnswer is Decode for who waits for an answer.
func DecodeAnswer(raw []byte) (Answer, error) {
	m, err := Decode(raw)
	if a, ok := m.(*Answer); ok {
		return *a, nil
	}
	return Answer{}, cmp.Or(err, ErrMalformed)
}

func (a *Answer) kind() (kind byte, more bool) {
	switch {
	case a.Err != nil:
		return kindError, false
	case a.Promised != nil:
		return kindPromised, false
	case a.Accepted != nil:
		return kindAccepted, false
	case a.Surveyed != nil:
		return kindSurveyed, false
	case a.Held != nil:
		return kindHeld, false
	case a.Stands != nil:
		return kindStands, false
	case a.Record != nil:
		kind = kindCarried
	default:
		kind = kindReply
	}
	ask, done := a.Reply.Ask, a.Reply.Done
	return kind, refNeedsVersion3(&a.Reply.Ref) || ask != nil && (ask.Cookies != nil || ask.Because != "") ||
		done != nil && (done.Cookies != nil || done.Because != "" || done.Transaction)
}

func (a *Answer) pass(f *octets.Codec) {
	switch f.Kind {
	case kindError:
		passError(f, &a.Err)
	case kindPromised:
		octets.AllocIfNil(&a.Promised).pass(f)
	case kindAccepted:
		counted(f, &a.Accepted, func(f *octets.Codec, a *Accepted) {
			if f.SerializeFlags(&a.OK, &a.Over, &a.Full); !a.OK {
				a.Epoch.Pass(f, nil)
			}
		})
	case kindSurveyed:
		octets.AllocIfNil(&a.Surveyed).pass(f)
	case kindHeld:
		if f.Serialize(&a.Held); a.Held == nil {
			f.Fail("not a value")
		}
	case kindStands:
		f.Serialize(octets.AllocIfNil(&a.Stands))
	case kindCarried:
		if f.Serialize(&a.Record); a.Record == nil {
			f.Fail("not a value")
		}
		fallthrough
	case kindReply:
		r := &a.Reply
		passRef(f, &r.Ref)
		octets.SerializeOptional(f, &r.Ask, func(f *octets.Codec, a *journey.Ask) {
			octets.SerializeList(f, &a.Callbacks, callback.Pass)
			f.Serialize(&a.Header, &a.Description, &a.Stage)
			passCookies(f, &a.Cookies, &a.Because)
		})
		octets.SerializeOptional(f, &r.Done, passDone)
		f.Serialize((*string)(&r.Realm), (*string)(&r.Token), &r.Existing)
	default:
		f.Abort(ErrMalformed)
	}
}

// The messages below are between members that hold replicas of journeys. The
// records in them are as register.Record.Encode wrote them.

// Advance answers the current step of a journey. The receiver leads the
// journey, or takes it over: whoever is asked acts.
type Advance struct {
	// Digest recognises the same answers when they come again.
	Digest [16]byte
	// Asker is the sender, if it may be given the record to accept with the
	// reply; empty if not.
	Asker placement.MemberID
	// Newcomer says that the journey began with the client's request that gives
	// these answers too: where there is a queue, journeys in progress come first.
	Newcomer bool
	Request  journey.ResumeRequest
}

// Promise asks the receiver to accept no record of an epoch before this one.
type Promise struct {
	ID    journey.ID
	Epoch register.Epoch
	// Expires is when the journey ends, in seconds of Unix time: what was
	// promised need not be remembered for much longer.
	Expires int64
}

// Accept asks the receiver to keep records, each as if it came alone.
type Accept struct{ Copies []Copy }

// Copy is one journey's record.
type Copy struct {
	ID     journey.ID
	Record []byte
}

// Promised answers a Promise.
type Promised struct {
	// OK says that it was promised. Epoch is the newest promise, this one or
	// the one in its way.
	OK    bool
	Epoch register.Epoch
	// Over says that the journey is over for good, whatever others know.
	Over bool
	// Record is what the receiver keeps, nil for nothing.
	Record []byte
}

// Accepted answers one Copy of an Accept, in its place.
type Accepted struct {
	OK bool
	// Epoch, when not OK, is the promise in the way.
	Epoch register.Epoch
	// Over says that the journey is over for good.
	Over bool
	// Full says that the receiver keeps as many journeys as it may, and this is
	// not one of them.
	Full bool
}

func (a *Advance) kind() (byte, bool) {
	more := refNeedsVersion3(&a.Request.Ref)
	if a.Newcomer {
		return kindNewcomer, more
	}
	return kindAdvance, more
}
func (*Promise) kind() (byte, bool) { return kindPromise, false }
func (*Accept) kind() (byte, bool)  { return kindAccept, false }

func (a *Advance) String() string {
	return fmt.Sprintf("answers for journey %s %s", a.Request.Ref.Journey, redact.Mark)
}
func (a *Advance) GoString() string { return a.String() }
func (a *Accept) String() string {
	return fmt.Sprintf("records of %d journeys %s", len(a.Copies), redact.Mark)
}
func (a *Accept) GoString() string { return a.String() }

// LogValue redacts.
func (a *Advance) LogValue() slog.Value { return slog.StringValue(a.String()) }

// LogValue redacts.
func (a *Accept) LogValue() slog.Value { return slog.StringValue(a.String()) }

// maxCopies bounds the records of one Accept.
const maxCopies = 1 << 14

func (a *Advance) pass(f *octets.Codec) {
	f.SerializeBytes(a.Digest[:])
	f.Serialize((*string)(&a.Asker))
	r := &a.Request
	passRef(f, &r.Ref)
	octets.SerializeList(f, &r.Answers, func(f *octets.Codec, a *callback.Answer) { f.Serialize((*string)(&a.Type), &a.Values) })
	passRequest(f, &r.Request)
	octets.SerializeOptional(f, &r.Session, passSession)
}

func (p *Promise) pass(f *octets.Codec) {
	f.SerializeBytes(p.ID[:])
	p.Epoch.Pass(f, nil)
	f.Serialize(&p.Expires)
}

func (a *Accept) pass(f *octets.Codec) {
	counted(f, &a.Copies, func(f *octets.Codec, c *Copy) {
		f.SerializeBytes(c.ID[:])
		f.Serialize(&c.Record)
	})
}

// counted passes at most maxCopies items.
func counted[T any](f *octets.Codec, all *[]T, pass func(*octets.Codec, *T)) {
	n := len(*all)
	f.SerializeCount(&n, maxCopies, 1)
	octets.SerializeItems(f, all, n, pass)
}

func (p *Promised) pass(f *octets.Codec) {
	f.SerializeFlags(&p.OK, &p.Over)
	p.Epoch.Pass(f, nil)
	f.Serialize(&p.Record)
}

// Holdings asks the receiver of which journeys it holds anything, as a member asks
// all others that follows a run of its data folder that is over.
type Holdings struct{}

// Heir asks the receiver whether it may promise and accept, for one journey, in place
// of the runs before it.
type Heir struct{ ID journey.ID }

func (*Holdings) kind() (byte, bool) { return kindHoldings, false }
func (*Heir) kind() (byte, bool)     { return kindHeir, false }

func (*Holdings) pass(*octets.Codec) {}
func (h *Heir) pass(f *octets.Codec) { f.SerializeBytes(h.ID[:]) }

// Survey asks the receiver how its journeys stand.
type Survey struct {
	// Leaving is a member that is about to leave; empty for none.
	Leaving placement.MemberID
}

// Surveyed answers a Survey.
type Surveyed struct {
	// Waiting journeys wait for their client, those included that others lead.
	// Those that are Outstanding ought to have other replicas; Naming are those
	// that name the leaving member, and ought not to once it has left.
	Waiting, Outstanding, Naming int64
}

// maxMember bounds the id of a member, in bytes, as membership does.
const maxMember = 64

func (*Survey) kind() (byte, bool) { return kindSurvey, false }

func (s *Survey) pass(f *octets.Codec) {
	if f.Serialize((*string)(&s.Leaving)); len(s.Leaving) > maxMember {
		f.Fail("not a value")
	}
}

func (s *Surveyed) pass(f *octets.Codec) {
	f.Serialize(&s.Waiting, &s.Outstanding, &s.Naming)
}
