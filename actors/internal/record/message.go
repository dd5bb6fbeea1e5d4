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
	"sojourn/internal/codec"
	"sojourn/internal/redact"
)

// The first byte of a message is its version. Version3 is used only if the message needs fields
// that version 1 lacks, such as the login's store, client-side state or allowlist value. A member
// responds to an unknown version with a RefusedError.
const (
	Version  = 1
	Version3 = 3
)

// MaxSize limits the size of a message between members, in bytes. Client requests, which http/api
// limits, and login prompts are far smaller.
const MaxSize = 4 << 20

// Message is a request or response between members. The requests are *ForwardedStart,
// *ForwardedStep, *PrepareRequest, *AcceptRequest, *StatsRequest, *LoginFilterRequest and
// *SubstituteRequest. The only response type is *Response.
type Message interface {
	// kind returns the type code that identifies the message on the wire. needsVersion3 is true if
	// the message has data that wire formats before version 3 cannot carry.
	kind() (kind byte, needsVersion3 bool)
	serialize(c *codec.Codec)
}

// ForwardedStart asks another member to start a login that needs a stored record. The receiver runs
// the journey from the beginning, because the sender's attempt had no side effects.
type ForwardedStart struct {
	// ID identifies the new login, so a duplicate of this message cannot start a second one.
	ID journey.ID
	// Request is the client's request to start a login, without any username and password from its
	// headers. The forwarding member submits those afterward, as answers.
	Request journey.StartRequest
}

// Response is a member's response to a Message. Err, or else the field for the type of the request,
// is set: Reply for a forwarded start or step, Promised for a PrepareRequest, Accepted for an
// AcceptRequest, and so on.
//
// Err keeps its identity across the network if it has an error code (see errors.go). Any other
// error keeps only its text.
type Response struct {
	Reply journey.Reply
	Err   error
	// DelegatedRecord, if not nil, is the login's next record, which is one vote short of a Paxos
	// quorum. The member that receives this response must accept the record before it passes the
	// reply on to the client.
	DelegatedRecord []byte

	Promised      *PromiseResponse
	Accepted      []AcceptResult
	Stats         *StatsResponse
	LoginFilter   []byte // Bloom filter of the responder's login IDs; never empty if set
	CanSubstitute *bool
}

func (s *ForwardedStart) kind() (byte, bool) { return kindStart, s.Request.Transaction != nil }

// serialize encodes or decodes the new login's ID and start request, without its credentials and
// answers. The transaction is included only in the message format Version3.
func (s *ForwardedStart) serialize(c *codec.Codec) {
	r := &s.Request
	c.SerializeBytes(s.ID[:])
	c.Serialize((*string)(&r.Realm), &r.Tree, &r.IndexType, &r.IndexValue)
	serializeRequest(c, &r.Request)
	codec.SerializeOptional(c, &r.Session, serializeSession)
	c.Serialize(&r.NoSession, &r.ForceAuth)
	if c.Version == Version3 {
		codec.SerializeOptional(c, &r.Transaction, serializeTransaction)
	}
}

func (s *ForwardedStart) String() string {
	return fmt.Sprintf("start of journey %s %s", s.ID, redact.Mark)
}
func (s *ForwardedStart) GoString() string { return s.String() }
func (Response) String() string            { return redact.Mark }
func (Response) GoString() string          { return redact.Mark }

// LogValue implements slog.LogValuer. It logs only the login ID, because the request may contain
// secrets.
func (s *ForwardedStart) LogValue() slog.Value { return slog.StringValue(s.String()) }

// LogValue implements slog.LogValuer. It hides the response, which may contain a session token.
func (Response) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// ErrMalformed means that the input is not a valid message.
var ErrMalformed = errors.New("not a message about a journey")

// ErrTooLarge means that a message exceeds MaxSize or contains values that are nested too deeply.
var ErrTooLarge = errors.New("a message about a journey is too large")

// VersionError reports a message whose version this release does not support.
type VersionError struct{ Version byte }

func (e *VersionError) Error() string {
	return fmt.Sprintf("a message of version %d, not %d", e.Version, Version)
}

// The message kinds, which are sent as the second byte of a message. 2 is unused.
const (
	kindStart              = 1
	kindReply              = 3
	kindError              = 4
	kindStep               = 5
	kindPrepare            = 6
	kindAccept             = 7
	kindPromised           = 8
	kindAccepted           = 9
	kindStatsRequest       = 10
	kindStats              = 11
	kindDelegatedReply     = 12
	kindNewLoginStep       = 13 // same layout as kindStep, for a ForwardedStep with NewLogin set
	kindLoginFilterRequest = 14
	kindLoginFilter        = 15
	kindSubstituteRequest  = 16
	kindCanSubstitute      = 17
)

// Encode serializes a message between members: its version byte, its kind byte and its fields. It
// returns ErrTooLarge if the message exceeds the limits.
func Encode(m Message) ([]byte, error) {
	c := codec.NewEncoder(make([]byte, 0, 256), ErrMalformed) // 256 bytes fit most messages
	var needsVersion3 bool
	if c.Kind, needsVersion3 = m.kind(); needsVersion3 {
		c.Version = Version3
	} else {
		c.Version = Version
	}
	c.Serialize(&c.Version, &c.Kind)
	m.serialize(&c)
	err := c.Err()
	if errors.Is(err, codec.ErrDepth) || err == nil && len(c.Bytes()) > MaxSize {
		err = ErrTooLarge
	}
	return c.Bytes(), err
}

// Decode parses a message that Encode produced. It returns ErrMalformed, ErrTooLarge or a
// *VersionError for invalid input. The records in an AcceptRequest do not alias raw.
func Decode(raw []byte) (Message, error) {
	switch {
	case len(raw) > MaxSize:
		return nil, ErrTooLarge
	case len(raw) > 0 && raw[0] != Version && raw[0] != Version3:
		return nil, &VersionError{raw[0]}
	case len(raw) < 2:
		return nil, ErrMalformed
	}
	c := codec.NewDecoder(raw[2:], ErrMalformed)
	c.Version, c.Kind = raw[0], raw[1]
	var m Message
	switch c.Kind {
	case kindStart:
		m = &ForwardedStart{}
	case kindStep, kindNewLoginStep:
		m = &ForwardedStep{NewLogin: c.Kind == kindNewLoginStep}
	case kindPrepare:
		m = &PrepareRequest{}
	case kindAccept:
		m = &AcceptRequest{}
	case kindStatsRequest:
		m = &StatsRequest{}
	case kindLoginFilterRequest:
		m = &LoginFilterRequest{}
	case kindSubstituteRequest:
		m = &SubstituteRequest{}
	default:
		m = &Response{}
	}
	m.serialize(&c)
	if err := c.Finish(); err != nil {
		return nil, err
	}
	return m, nil
}

// Encode serializes the response. If that fails, for example because the response is too large, it
// serializes the error instead, so there is always something to send.
func (r Response) Encode() []byte {
	raw, err := Encode(&r)
	if err != nil && r.Err == nil {
		return Response{Err: err}.Encode()
	}
	return raw
}

// DecodeResponse parses another member's response. It returns ErrMalformed if raw holds a request,
// and otherwise the same errors as Decode.
func DecodeResponse(raw []byte) (Response, error) {
	m, err := Decode(raw)
	if resp, ok := m.(*Response); ok {
		return *resp, nil
	}
	return Response{}, cmp.Or(err, ErrMalformed)
}

// kind returns the response's type code on the wire, which depends on the field that is set.
// needsVersion3 is true if the response has data that only the newer message format can carry, such
// as cookies.
func (r *Response) kind() (kind byte, needsVersion3 bool) {
	switch {
	case r.Err != nil:
		return kindError, false
	case r.Promised != nil:
		return kindPromised, false
	case r.Accepted != nil:
		return kindAccepted, false
	case r.Stats != nil:
		return kindStats, false
	case r.LoginFilter != nil:
		return kindLoginFilter, false
	case r.CanSubstitute != nil:
		return kindCanSubstitute, false
	case r.DelegatedRecord != nil:
		kind = kindDelegatedReply
	default:
		kind = kindReply
	}
	ask, done := r.Reply.Ask, r.Reply.Done
	return kind, refNeedsVersion3(&r.Reply.Ref) || ask != nil && (ask.Cookies != nil || ask.Because != "") ||
		done != nil && (done.Cookies != nil || done.Because != "" || done.Transaction)
}

// serialize encodes or decodes the fields of the response that belong to the message kind in
// c.Kind.
func (r *Response) serialize(c *codec.Codec) {
	switch c.Kind {
	case kindError:
		serializeError(c, &r.Err)
	case kindPromised:
		codec.AllocIfNil(&r.Promised).serialize(c)
	case kindAccepted:
		serializeAcceptList(c, &r.Accepted, func(c *codec.Codec, r *AcceptResult) {
			if c.SerializeFlags(&r.OK, &r.Finished, &r.Full); !r.OK {
				r.Epoch.Serialize(c, nil)
			}
		})
	case kindStats:
		codec.AllocIfNil(&r.Stats).serialize(c)
	case kindLoginFilter:
		if c.Serialize(&r.LoginFilter); r.LoginFilter == nil {
			c.Fail("not a value")
		}
	case kindCanSubstitute:
		c.Serialize(codec.AllocIfNil(&r.CanSubstitute))
	case kindDelegatedReply:
		if c.Serialize(&r.DelegatedRecord); r.DelegatedRecord == nil {
			c.Fail("not a value")
		}
		fallthrough
	case kindReply:
		reply := &r.Reply
		serializeRef(c, &reply.Ref)
		codec.SerializeOptional(c, &reply.Ask, func(c *codec.Codec, r *journey.Ask) {
			codec.SerializeList(c, &r.Callbacks, callback.Pass)
			c.Serialize(&r.Header, &r.Description, &r.Stage)
			serializeCookies(c, &r.Cookies, &r.Because)
		})
		codec.SerializeOptional(c, &reply.Done, serializeDone)
		c.Serialize((*string)(&reply.Realm), (*string)(&reply.Token), &reply.Existing)
	default:
		c.Abort(ErrMalformed)
	}
}

// The messages below are exchanged between the replicas of a login. Records in them are encoded
// with register.Record.Encode.

// ForwardedStep carries a client's answers to the member that should run the login's current step.
// The receiver takes the login over if it is not already its leader.
type ForwardedStep struct {
	// Digest is the keyed hash of the client's answers. A request for the same step with the same
	// digest is treated as a retry.
	Digest [16]byte
	// Forwarder is the ID of the member that forwards this request, if it offers to store the
	// login's next record as a Paxos acceptor; otherwise it is empty. The record then travels back
	// with the reply, which saves a round trip.
	Forwarder placement.MemberID
	// NewLogin is true if the client request that causes this step also started the login. Under
	// overload, logins that were already in progress have priority over such steps.
	NewLogin bool
	Request  journey.ResumeRequest
}

// PrepareRequest is the Paxos phase 1 request. It asks the receiver to promise to reject the
// login's records with an epoch lower than Epoch.
type PrepareRequest struct {
	ID    journey.ID
	Epoch register.Epoch
	// Expires is the Unix time in seconds at which the login times out. Shortly after that, the
	// Paxos acceptor that receives this prepare request may forget its promise.
	Expires int64
}

// AcceptRequest is a batch of independent Paxos phase 2 requests. An empty batch serves as a
// liveness probe.
type AcceptRequest struct{ Entries []AcceptEntry }

// AcceptEntry is the encoded record of one login in an AcceptRequest.
type AcceptEntry struct {
	ID     journey.ID
	Record []byte
}

// PromiseResponse is the response to a PrepareRequest.
type PromiseResponse struct {
	// OK is true if the Paxos acceptor promised to reject ballots lower than the requested one.
	// Epoch is the highest ballot that it has promised: the requested one, or the higher one
	// because of which it refused.
	OK    bool
	Epoch register.Epoch
	// Finished is true if the Paxos acceptor knows that the login has ended permanently. The
	// proposer then treats the login as ended, whatever the other acceptors respond.
	Finished bool
	// Record is the acceptor's newest record of the login, or nil if it has none.
	Record []byte
}

// AcceptResult is the response to the AcceptEntry at the same index of an AcceptRequest.
type AcceptResult struct {
	OK bool
	// Epoch is the higher Paxos promise that made the acceptor reject the record. It is set only if
	// OK is false.
	Epoch register.Epoch
	// Finished is true if the acceptor knows that the login has ended permanently.
	Finished bool
	// Full is true if the Paxos acceptor refused the record because it has no room for another
	// login. The same flag reports two other refusals: the record cannot be decoded, or the member
	// that proposed it has exited.
	Full bool
}

// kind returns the message's type code on the wire, which also encodes NewLogin. The second result
// is true if the message has data that only the newer format, Version3, can carry.
func (s *ForwardedStep) kind() (byte, bool) {
	needsVersion3 := refNeedsVersion3(&s.Request.Ref)
	if s.NewLogin {
		return kindNewLoginStep, needsVersion3
	}
	return kindStep, needsVersion3
}
func (*PrepareRequest) kind() (byte, bool) { return kindPrepare, false }
func (*AcceptRequest) kind() (byte, bool)  { return kindAccept, false }

func (s *ForwardedStep) String() string {
	return fmt.Sprintf("answers for journey %s %s", s.Request.Ref.Journey, redact.Mark)
}
func (s *ForwardedStep) GoString() string { return s.String() }
func (a *AcceptRequest) String() string {
	return fmt.Sprintf("records of %d journeys %s", len(a.Entries), redact.Mark)
}
func (a *AcceptRequest) GoString() string { return a.String() }

// LogValue implements slog.LogValuer. It logs only the login ID, because the answers may contain a
// password.
func (s *ForwardedStep) LogValue() slog.Value { return slog.StringValue(s.String()) }

// LogValue implements slog.LogValuer. It logs only the number of records, because they may contain
// passwords.
func (a *AcceptRequest) LogValue() slog.Value { return slog.StringValue(a.String()) }

// maxAcceptEntries limits the number of records in one AcceptRequest.
const maxAcceptEntries = 1 << 14

// serialize encodes or decodes the fields of the forwarded login step, except NewLogin, which the
// message's type code carries.
func (s *ForwardedStep) serialize(c *codec.Codec) {
	c.SerializeBytes(s.Digest[:])
	c.Serialize((*string)(&s.Forwarder))
	r := &s.Request
	serializeRef(c, &r.Ref)
	codec.SerializeList(c, &r.Answers, func(c *codec.Codec, s *callback.Answer) { c.Serialize((*string)(&s.Type), &s.Values) })
	serializeRequest(c, &r.Request)
	codec.SerializeOptional(c, &r.Session, serializeSession)
}

func (p *PrepareRequest) serialize(c *codec.Codec) {
	c.SerializeBytes(p.ID[:])
	p.Epoch.Serialize(c, nil)
	c.Serialize(&p.Expires)
}

// serialize encodes or decodes the entries of a Paxos accept request, each a login ID and an
// encoded record.
func (a *AcceptRequest) serialize(c *codec.Codec) {
	serializeAcceptList(c, &a.Entries, func(c *codec.Codec, entry *AcceptEntry) {
		c.SerializeBytes(entry.ID[:])
		c.Serialize(&entry.Record)
	})
}

// serializeAcceptList encodes or decodes the entries of an AcceptRequest, or their results, as a
// count followed by at most maxAcceptEntries items.
func serializeAcceptList[T any](c *codec.Codec, items *[]T, serializeItem func(*codec.Codec, *T)) {
	n := len(*items)
	c.SerializeCount(&n, maxAcceptEntries, 1)
	codec.SerializeItems(c, items, n, serializeItem)
}

func (p *PromiseResponse) serialize(c *codec.Codec) {
	c.SerializeFlags(&p.OK, &p.Finished)
	p.Epoch.Serialize(c, nil)
	c.Serialize(&p.Record)
}

// LoginFilterRequest asks the receiver for a Bloom filter of all logins that it holds. A member
// sends it to all others at startup, to learn for which logins it may vote in place of its previous
// process.
type LoginFilterRequest struct{}

// SubstituteRequest asks a restarted member whether it may act as a Paxos acceptor for one login in
// place of its previous process.
type SubstituteRequest struct{ ID journey.ID }

func (*LoginFilterRequest) kind() (byte, bool) { return kindLoginFilterRequest, false }
func (*SubstituteRequest) kind() (byte, bool)  { return kindSubstituteRequest, false }

func (*LoginFilterRequest) serialize(*codec.Codec)    {}
func (s *SubstituteRequest) serialize(c *codec.Codec) { c.SerializeBytes(s.ID[:]) }

// StatsRequest asks the receiver to count the logins that it holds.
type StatsRequest struct {
	// Leaving optionally names a member that is handing over its logins before it shuts down. The
	// response then counts the login records that still list that member as a replica.
	Leaving placement.MemberID
}

// StatsResponse is the response to a StatsRequest.
type StatsResponse struct {
	// Waiting counts the logins in progress of which the responding member holds a replica.
	// PendingRepairs counts the logins that need a new replica set. Referencing counts the logins
	// that still have a replica on the departing member that the request named.
	Waiting, PendingRepairs, Referencing int64
}

// maxMemberIDBytes limits the length of a member ID. Cluster membership has the same limit.
const maxMemberIDBytes = 64

func (*StatsRequest) kind() (byte, bool) { return kindStatsRequest, false }

func (s *StatsRequest) serialize(c *codec.Codec) {
	if c.Serialize((*string)(&s.Leaving)); len(s.Leaving) > maxMemberIDBytes {
		c.Fail("not a value")
	}
}

func (s *StatsResponse) serialize(c *codec.Codec) {
	c.Serialize(&s.Waiting, &s.PendingRepairs, &s.Referencing)
}
