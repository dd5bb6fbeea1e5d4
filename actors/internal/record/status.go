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
	"sojourn/internal/codec"
)

// Status is the body of a login's record. It holds the state of a login that waits for its client,
// or the result of a finished login.
type Status struct {
	Kind Kind
	// Step is the number of the step at which the login waits, or of its last step if it has
	// finished. Digest is the hash of the client's most recent answers; a request that repeats them
	// is recognized as a retry.
	Step   uint32
	Digest Digest
	// Expires is the time at which the login times out if it has not finished.
	Expires time.Time
	// ReplicaCount is the number of members that should hold the login, according to its realm.
	ReplicaCount int
	State        []byte // the encoded journey.State of an unfinished login
	// ClientSide is true if the client holds the login's state. StateDigest is then a keyed hash of
	// that state, and State may be empty.
	ClientSide  bool
	StateDigest Digest
	// AnswersChosen is true once one request's answers, whose hash is ChosenDigest, were picked to
	// finish the login and create its session. Requests with different answers to the same step are
	// then rejected.
	AnswersChosen bool
	ChosenDigest  Digest
	FinalReply    *FinalReply // the last reply of a finished login; nil once it is no longer retained
}

// Digest is a keyed hash that shows whether two requests submitted the same answers. The key
// prevents offline password guessing against a stored record.
type Digest [16]byte

// Kind classifies a Status: the login is waiting for its client's answers, is suspended, or has
// finished. The values are part of the wire format.
type Kind byte

const (
	Waiting Kind = 1
	// SessionCreated marks a login that finished by creating a server-side session. The session in
	// the token store is authoritative, so this record needs no quorum.
	SessionCreated Kind = 2
	// Ended marks a login that failed, or that succeeded without a stored session that proves the
	// result. This record is then the only proof, so it needs a quorum. Such a success has no
	// session, a client-side session, or a session that a quota could have denied.
	Ended Kind = 3
	// Suspended marks a login that is paused until the user opens a resume link. Its state is saved
	// separately for that link, so this record retains the state for only one minute, to respond to
	// retries of the last request.
	Suspended Kind = 4
	// unknownKind marks a record body that only a later release can decode. The body is retained
	// unchanged, as if the login were still waiting.
	unknownKind Kind = 255
)

// IsFinal reports whether the login has finished, successfully or not.
func (k Kind) IsFinal() bool { return k == SessionCreated || k == Ended }

// InProgress reports whether the login may still accept answers from its client.
func (k Kind) InProgress() bool { return k == Waiting || k == unknownKind }

// An encoded Status consists of:
//   - the version byte, the kind, the step (uvarint), the digest (16 bytes) and the expiry (varint,
//     Unix nanoseconds);
//   - the replica count (one byte), whose highest bit is AnswersChosen, followed by ChosenDigest
//     (16 bytes) if that bit is set;
//   - StateDigest (16 bytes), only in version 2, which is used for a waiting client-side login;
//   - for an unfinished login, the state, up to the end of the input;
//   - for a finished login, a byte that says whether the reply follows. The reply consists of flags
//     and strings, and then, depending on the flags, the details, the replaced session and the
//     cookies (JSON).
const (
	bodyVersion           = 1
	bodyVersionClientSide = 2
	flagAnswersChosen     = 1 << 7
)

var errMalformedStatus = errors.New("not the body of a journey's record")

// ErrNewerFormat means that a later release wrote the login's state, so only a member of that
// release can continue it. It wraps ErrNoQuorum, which makes the router try another member.
var ErrNewerFormat = fmt.Errorf("the journey is as a later release writes it: %w", ErrNoQuorum)

// Encode returns the binary form of the status, for use as the body of a login's record.
func (s *Status) Encode() []byte {
	capacity := 60 + len(s.StateDigest) + len(s.State)
	if s.FinalReply != nil {
		capacity += 8 + len(s.FinalReply.URL) + len(s.FinalReply.Message) + len(s.FinalReply.Token)
	}
	c := codec.NewEncoder(make([]byte, 0, capacity), errMalformedStatus)
	s.serialize(&c)
	return c.Bytes()
}

// KindOf returns the Kind of an encoded Status by reading only its first two bytes. It returns zero
// for a nil body.
func KindOf(body []byte) Kind {
	switch {
	case body == nil:
		return 0
	case len(body) < 2 || body[0] != bodyVersion && body[0] != bodyVersionClientSide || body[1] < byte(Waiting) || body[1] > byte(Suspended):
		return unknownKind
	}
	return Kind(body[1])
}

// DecodeStatus parses a Status that this release or an earlier one encoded.
func DecodeStatus(raw []byte) (Status, error) {
	c, s := codec.NewDecoder(raw, errMalformedStatus), Status{}
	s.serialize(&c)
	if err := c.Finish(); err != nil {
		return Status{}, err
	}
	return s, nil
}

// serialize encodes or decodes the status in binary form: a header with the format version, kind,
// step, digests, expiry and replica count, and then the state of an unfinished login or the reply
// of a finished one.
func (s *Status) serialize(c *codec.Codec) {
	version, expires, replicas := byte(bodyVersion), s.Expires.UnixNano(), byte(s.ReplicaCount) //nolint:gosec // the replica count is small
	if s.ClientSide && s.Kind == Waiting {
		version = bodyVersionClientSide
	}
	if s.AnswersChosen {
		replicas |= flagAnswersChosen
	}
	c.Serialize(&version, (*byte)(&s.Kind), &s.Step)
	c.SerializeBytes(s.Digest[:])
	c.Serialize(&expires, &replicas)
	if !c.IsEncoding() {
		s.Expires = time.Unix(0, expires).UTC()
		s.ClientSide, s.AnswersChosen, s.ReplicaCount = version == bodyVersionClientSide, replicas&flagAnswersChosen != 0, int(replicas&^flagAnswersChosen)
	}
	if s.AnswersChosen {
		c.SerializeBytes(s.ChosenDigest[:])
	}
	if version == bodyVersionClientSide {
		c.SerializeBytes(s.StateDigest[:])
	}
	switch {
	case version != bodyVersion && version != bodyVersionClientSide, version == bodyVersionClientSide && s.Kind != Waiting:
		c.Fail("version %d of kind %d", version, s.Kind)
	case s.Kind == Waiting, s.Kind == Suspended:
		c.SerializeRest(&s.State)
	case s.Kind == SessionCreated, s.Kind == Ended:
		hasReply := s.FinalReply != nil
		if c.Serialize(&hasReply); hasReply {
			if s.FinalReply == nil {
				s.FinalReply = &FinalReply{}
			}
			s.FinalReply.serialize(c)
		}
	default:
		c.Fail("kind %d", s.Kind)
	}
}

// serialize encodes or decodes a finished login's reply in binary form. Leading flags mark which
// optional fields are present.
func (r *FinalReply) serialize(c *codec.Codec) {
	details, replaced, cookies := r.Details != nil, r.Replaced != "", len(r.Cookies) > 0
	c.SerializeFlags(&r.Success, &r.NoSession, &r.Lockout, &details, &replaced, &cookies, &r.Transaction)
	if c.Serialize(&r.URL, &r.Message, (*string)(&r.Token)); details {
		r.serializeDetails(c)
	}
	if replaced {
		c.Serialize((*string)(&r.Replaced))
	}
	if cookies {
		r.serializeCookies(c)
	}
}

// serializeDetails encodes or decodes the Details map as a count followed by name-value pairs,
// sorted by name.
func (r *FinalReply) serializeDetails(c *codec.Codec) {
	n := len(r.Details)
	if c.SerializeCount(&n, math.MaxInt32, 2); c.IsEncoding() {
		for _, name := range slices.Sorted(maps.Keys(r.Details)) {
			value := r.Details[name]
			c.Serialize(&name, &value)
		}
		return
	}
	r.Details = map[string]string{}
	for range n {
		var name, value string
		c.Serialize(&name, &value)
		r.Details[name] = value
	}
}

// serializeCookies encodes or decodes the reply's cookies as one JSON string. Decoding rejects an
// empty list.
func (r *FinalReply) serializeCookies(c *codec.Codec) {
	var encoded string
	if c.IsEncoding() {
		raw, err := json.Marshal(r.Cookies)
		if err != nil {
			panic(err) // cannot happen: cookies hold only strings, numbers and booleans
		}
		encoded = string(raw)
	}
	if c.Serialize(&encoded); !c.IsEncoding() && (json.Unmarshal([]byte(encoded), &r.Cookies) != nil || len(r.Cookies) == 0) {
		c.Fail("no cookies")
	}
}

// HasRetryData reports whether an encoded Status may hold data that only retries need, and that can
// therefore be dropped early. That data is the last reply of a finished login, or the state of a
// suspended or client-side login.
func HasRetryData(body []byte) bool {
	if k := KindOf(body); k.IsFinal() || k == Suspended {
		return true
	}
	if len(body) == 0 || body[0] != bodyVersionClientSide {
		return false
	}
	s, err := DecodeStatus(body)
	return err == nil && len(s.State) > 0
}

// DropRetryData returns an encoded Status without its last reply and login state. A body that this
// release cannot decode is returned unchanged.
func DropRetryData(body []byte) []byte {
	s, err := DecodeStatus(body)
	if err != nil {
		return body
	}
	s.FinalReply, s.State = nil, nil
	return s.Encode()
}

// ReplicaCount returns the number of replicas that an encoded Status asks for. It returns 0 if this
// release cannot decode the body, which leaves the login's repair to members that can.
func ReplicaCount(body []byte) int {
	s, err := DecodeStatus(body)
	if err != nil {
		return 0
	}
	return s.ReplicaCount
}

// DecodeState decodes the state of an unfinished login. Its errors wrap ErrNewerFormat, because the
// likely cause is that a later release wrote the state.
func (s *Status) DecodeState() (journey.State, error) {
	state, err := journey.Decode(s.State)
	if err != nil {
		return state, fmt.Errorf("%w: %w", ErrNewerFormat, err)
	}
	return state, nil
}
