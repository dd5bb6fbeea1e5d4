package record

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"sojourn/actors/journey"
	"sojourn/internal/octets"
)

// Status is what a record says of a journey: how it waits, or how it ended.
type Status struct {
	Kind Kind
	// Step is the current step of a waiting journey, the last one of an ended
	// one. Digest is of the answers that led here, so that a repeat of the same
	// request is known for what it is.
	Step   uint32
	Digest Digest
	// Expires is when the journey ends unfinished.
	Expires time.Time
	// Replicas is how many members its realm wanted to hold it.
	Replicas int
	State    []byte // encoded, of a waiting journey
	// Carried says that the client carries the state. Then Sum is a keyed digest
	// of it, and State may be missing.
	Carried bool
	Sum     Digest
	// Taken says that a session is being made of the answers to the current
	// step that Chosen is the digest of: no others count any more.
	Taken  bool
	Chosen Digest
	End    *End // of an ended one, until its reply is no longer kept
}

// Digest tells whether two requests gave the same answers. It is keyed, so
// that a record holds nothing that a password could be guessed against.
type Digest [16]byte

type Kind byte

const (
	Waits Kind = 1
	// Decided is an end that the token store has decided: the journey's session
	// was created there.
	Decided Kind = 2
	// Failed is any other end, also a success whose session its holder keeps or a
	// quota may have denied: the record itself decides it.
	Failed Kind = 3
	// Suspends is a journey that somebody must come back to. Its state is kept for
	// a minute, like a reply.
	Suspends Kind = 4
	// unread is a body that only a later release can read. It may be that of a
	// journey which waits, and is kept as it is for as long.
	unread Kind = 255
)

// Ends reports whether a body of this kind is the end of its journey, Lives
// whether somebody may still answer that.
func (k Kind) Ends() bool  { return k == Decided || k == Failed }
func (k Kind) Lives() bool { return k == Waits || k == unread }

// The encoding is: version byte, kind, step (uvarint), digest (16), expires
// (varint, nanoseconds of Unix time), replicas (a byte, whose highest bit says
// that answers are taken); then the digest of those (16), if it says so, and the
// state as the rest, or one byte that says whether a reply is kept, and the reply:
// flags, its texts, then what the flags say of details, the replaced session and
// cookies (JSON). A waiting journey that its client carries is of version 2:
// before the state stands its sum (16).
const (
	bodyVersion = 1
	bodyCarried = 2
	bodyTaken   = 1 << 7
)

var errStatus = errors.New("not the body of a journey's record")

// ErrNewer says that a later release has written what is known of a journey. Its
// members can go on with it.
var ErrNewer = fmt.Errorf("the journey is as a later release writes it: %w", ErrCutOff)

func (b *Status) Encode() []byte {
	room := 60 + len(b.Sum) + len(b.State)
	if b.End != nil {
		room += 8 + len(b.End.URL) + len(b.End.Message) + len(b.End.Token)
	}
	f := octets.NewEncoder(make([]byte, 0, room), errStatus)
	b.pass(&f)
	return f.Bytes()
}

// KindOf is the kind of an encoded body, zero for none. It looks at no more than
// the first bytes.
func KindOf(raw []byte) Kind {
	switch {
	case raw == nil:
		return 0
	case len(raw) < 2 || raw[0] != bodyVersion && raw[0] != bodyCarried || raw[1] < byte(Waits) || raw[1] > byte(Suspends):
		return unread
	}
	return Kind(raw[1])
}

// Decode reads what Encode wrote, in this release or one before.
func DecodeStatus(raw []byte) (Status, error) {
	f, b := octets.NewDecoder(raw, errStatus), Status{}
	b.pass(&f)
	if err := f.Finish(); err != nil {
		return Status{}, err
	}
	return b, nil
}

func (b *Status) pass(f *octets.Codec) {
	version, expires, replicas := byte(bodyVersion), b.Expires.UnixNano(), byte(b.Replicas) //nolint:gosec // one of few
	if b.Carried && b.Kind == Waits {
		version = bodyCarried
	}
	if b.Taken {
		replicas |= bodyTaken
	}
	f.Serialize(&version, (*byte)(&b.Kind), &b.Step)
	f.SerializeBytes(b.Digest[:])
	f.Serialize(&expires, &replicas)
	if !f.IsEncoding() {
		b.Expires = time.Unix(0, expires).UTC()
		b.Carried, b.Taken, b.Replicas = version == bodyCarried, replicas&bodyTaken != 0, int(replicas&^bodyTaken)
	}
	if b.Taken {
		f.SerializeBytes(b.Chosen[:])
	}
	if version == bodyCarried {
		f.SerializeBytes(b.Sum[:])
	}
	switch {
	case version != bodyVersion && version != bodyCarried, version == bodyCarried && b.Kind != Waits:
		f.Fail("version %d of kind %d", version, b.Kind)
	case b.Kind == Waits, b.Kind == Suspends:
		f.SerializeRest(&b.State)
	case b.Kind == Decided, b.Kind == Failed:
		kept := b.End != nil
		if f.Serialize(&kept); kept {
			if b.End == nil {
				b.End = &End{}
			}
			b.End.pass(f)
		}
	default:
		f.Fail("kind %d", b.Kind)
	}
}

func (e *End) pass(f *octets.Codec) {
	details, replaced, cookies := e.Details != nil, e.Replaced != "", len(e.Cookies) > 0
	f.SerializeFlags(&e.Success, &e.NoSession, &e.Lockout, &details, &replaced, &cookies, &e.Transaction)
	if f.Serialize(&e.URL, &e.Message, (*string)(&e.Token)); details {
		e.passDetails(f)
	}
	if replaced {
		f.Serialize((*string)(&e.Replaced))
	}
	if cookies {
		e.passCookies(f)
	}
}

func (e *End) passDetails(f *octets.Codec) {
	n := len(e.Details)
	if f.SerializeCount(&n, math.MaxInt32, 2); f.IsEncoding() {
		for _, name := range slices.Sorted(maps.Keys(e.Details)) {
			value := e.Details[name]
			f.Serialize(&name, &value)
		}
		return
	}
	e.Details = map[string]string{}
	for range n {
		var name, value string
		f.Serialize(&name, &value)
		e.Details[name] = value
	}
}

func (e *End) passCookies(f *octets.Codec) {
	var all string
	if f.IsEncoding() {
		raw, err := json.Marshal(e.Cookies)
		if err != nil {
			panic(err) // texts, numbers and flags
		}
		all = string(raw)
	}
	if f.Serialize(&all); !f.IsEncoding() && (json.Unmarshal([]byte(all), &e.Cookies) != nil || len(e.Cookies) == 0) {
		f.Fail("no cookies")
	}
}

// Sheds reports whether an encoded body has something for requests that come again, which
// it need not keep for long: the last reply, or the state of a journey that is suspended or
// with its client.
func Sheds(raw []byte) bool {
	if k := KindOf(raw); k.Ends() || k == Suspends {
		return true
	}
	if len(raw) == 0 || raw[0] != bodyCarried {
		return false
	}
	b, err := DecodeStatus(raw)
	return err == nil && len(b.State) > 0
}

// Shed is an encoded body without that. One that this release cannot read stays as it is.
func Shed(raw []byte) []byte {
	b, err := DecodeStatus(raw)
	if err != nil {
		return raw
	}
	b.End, b.State = nil, nil
	return b.Encode()
}

// Replicas is how many members an encoded body wants to hold it, 0 if this release cannot
// read it: whoever can repairs it.
func Replicas(raw []byte) int {
	b, err := DecodeStatus(raw)
	if err != nil {
		return 0
	}
	return b.Replicas
}

// Waiting decodes what a waiting journey is waiting in.
func (b *Status) Waiting() (journey.State, error) {
	state, err := journey.Decode(b.State)
	if err != nil {
		return state, fmt.Errorf("%w: %w", ErrNewer, err)
	}
	return state, nil
}
