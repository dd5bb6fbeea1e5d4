package record

import (
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// OperationResult is the leader's result for a write Operation. Which fields are set depends on the
// operation.
type OperationResult struct {
	Session  *session.Session
	Document *realm.Document
	Identity *identity.Identity
	// Index is the raft index of the log entry that created the session in this result. If the
	// operation only updated the last access times of sessions, it is the raft index of that
	// update.
	Index uint64
	// Existed is true if the record that the operation wrote already existed: a user, a document,
	// or the session that an earlier request for the same login created.
	Existed bool
	// Found reports, for each session in a DeleteSessions or each document in a WriteDocuments,
	// whether it existed.
	Found []bool
	// Ended lists the sessions that a Create evicted to enforce the session quota. For a
	// DeleteSessions, it lists the deleted sessions that had OAuth grants.
	Ended []session.Session
	// Token is the stored token after a PutToken. If Swapped is true, the compare-and-set
	// succeeded, and the token's body is omitted because the caller has it.
	Token   *token.Token
	Swapped bool
}

// kind returns the message type byte for the wire, which also shows whether the result includes a
// token or ended sessions.
func (resp OperationResult) kind() byte {
	switch {
	case resp.Token != nil:
		return kindResultWithToken
	case len(resp.Ended) > 0:
		return kindResultWithEnded
	default:
		return kindResult
	}
}

// serialize encodes or decodes the result. Sessions, documents and users are encoded as the raft
// commands that store them.
func (resp OperationResult) serialize(c *recordCodec) Message {
	switch c.Version {
	case kindResultWithToken:
		if resp.Token == nil {
			resp.Token = &token.Token{}
		}
		t := resp.Token
		c.Serialize(&resp.Swapped, (*byte)(&t.Kind))
		c.SerializeBytes(t.ID[:])
		c.SerializeUint64(&t.Seq, &t.Index)
		c.serializeTime(&t.Expires)
		c.serializeBoundedBytes("a token", (*[]byte)(&t.Body), token.MaxBodyBytes)
		return resp
	case kindResultWithEnded:
		if serializeList(c, &resp.Ended, MaxDelete, 3, c.serializeSessionCommand); len(resp.Ended) == 0 {
			c.Fail("empty list of ended sessions")
		}
	}
	c.SerializeUint64(&resp.Index)
	c.Serialize(&resp.Existed)
	serializeList(c, &resp.Found, maxWrites, 1, func(found *bool) { c.Serialize(found) })
	serializeOptional(c, &resp.Session, c.serializeSessionCommand)
	serializeOptional(c, &resp.Document, c.serializeDocumentCommand)
	serializeOptional(c, &resp.Identity, c.serializeIdentityCommand)
	return resp
}

// serializeOptional encodes or decodes a pointer that may be nil, as a presence flag followed by
// the value.
func serializeOptional[T any](c *recordCodec, v **T, serializeValue func(*T)) {
	isSet := *v != nil
	if c.Serialize(&isSet); !isSet {
		return
	}
	if *v == nil {
		*v = new(T)
	}
	serializeValue(*v)
}

// serializeSessionCommand encodes or decodes a session as a length-prefixed PutSession command.
func (c *recordCodec) serializeSessionCommand(s *session.Session) {
	put := PutSession{Session: *s}
	if serializePrefixedCommand(c, &put); !c.IsEncoding() {
		*s = put.Session
	}
}

// serializeDocumentCommand encodes or decodes a configuration document as a length-prefixed
// PutDocument command.
func (c *recordCodec) serializeDocumentCommand(d *realm.Document) {
	put := PutDocument{*d}
	if serializePrefixedCommand(c, &put); !c.IsEncoding() {
		*d = put.Document
	}
}

// serializeIdentityCommand encodes or decodes a user as a length-prefixed PutIdentity command.
func (c *recordCodec) serializeIdentityCommand(user *identity.Identity) {
	put := PutIdentity{*user}
	if serializePrefixedCommand(c, &put); !c.IsEncoding() {
		*user = put.Identity
	}
}

// TermResponse is a voter's response to a TermRequest, and the wire form of lease.TermResponse. It
// holds the voter's raft term, the index of the latest raft configuration that it has applied
// (ConfigIndex), and for how long it has not confirmed an older term (QuietFor). PrevTerm is the
// last older term that the voter confirmed. It is sent only if PrevLeader, the leader of that term,
// is known.
type TermResponse struct {
	Term, ConfigIndex uint64
	QuietFor          time.Duration
	PrevTerm          uint64
	PrevLeader        string
}

// kind returns the message type byte for the wire, which also shows whether the response names the
// previous leader.
func (resp TermResponse) kind() byte {
	if resp.PrevLeader != "" {
		return kindTermResponseWithLeader
	}
	return kindTermResponse
}

// serialize encodes or decodes a voter's report of its raft term, depending on the direction of the
// codec c. It returns the response with any decoded fields set. Only the message kind
// kindTermResponseWithLeader includes the previous term and its leader.
func (resp TermResponse) serialize(c *recordCodec) Message {
	c.SerializeUint64(&resp.Term, &resp.ConfigIndex)
	c.serializeDuration(&resp.QuietFor)
	if c.Version == kindTermResponseWithLeader {
		c.SerializeUint64(&resp.PrevTerm)
		c.Serialize(&resp.PrevLeader)
	}
	return resp
}

// LeaseResponse grants a read lease from the leader of Term. The lease starts at the time when the
// member sent its request, and can be used once the member has applied the raft log up to
// RequiredIndex.
type LeaseResponse struct {
	Term, RequiredIndex uint64
	// ReadIndexOnly is true if the leader responds with only a raft read index and grants no lease
	// time. The member may then serve only the reads that started before it sent the lease request.
	ReadIndexOnly bool
}

func (resp LeaseResponse) kind() byte {
	if resp.ReadIndexOnly {
		return kindReadIndexResponse
	}
	return kindLeaseResponse
}

func (resp LeaseResponse) serialize(c *recordCodec) Message {
	resp.ReadIndexOnly = c.Version == kindReadIndexResponse
	c.SerializeUint64(&resp.Term, &resp.RequiredIndex)
	return resp
}

// Ack is the empty response that reports a successful request.
type Ack struct{}

func (Ack) kind() byte { return kindAck }

func (resp Ack) serialize(*recordCodec) Message { return resp }

// StatusResponse reports the raft and read lease state of the member that received a StatusRequest.
type StatusResponse struct {
	Store, Name string
	Term        uint64
	// Leader is the store ID of the raft leader as known to this member, or "" if it knows no
	// leader.
	Leader  string
	Applied uint64
	// LeaseRemaining is the remaining duration of the member's read lease. It is zero if the member
	// cannot serve reads.
	LeaseRemaining time.Duration
	// LivePeers lists the store IDs of the members that this member considers alive.
	LivePeers []string
}

func (StatusResponse) kind() byte { return kindStatusResponse }

// serialize encodes or decodes a member's report of its raft and read lease state, depending on the
// direction of the codec c. It returns the response with any decoded fields set.
func (resp StatusResponse) serialize(c *recordCodec) Message {
	c.Serialize(&resp.Store, &resp.Name)
	c.SerializeUint64(&resp.Term)
	c.Serialize(&resp.Leader)
	c.SerializeUint64(&resp.Applied)
	c.serializeDuration(&resp.LeaseRemaining)
	c.serializeStoreIDs(&resp.LivePeers)
	return resp
}

// LastAccessResponse holds the last access time of each session in a LastAccessRequest, in the same
// order. The time is zero for a session that the member does not know.
type LastAccessResponse struct{ At []time.Time }

func (LastAccessResponse) kind() byte { return kindLastAccessResponse }

// serialize encodes or decodes the access times as Unix nanoseconds. The value 0 represents the
// zero time.
func (resp LastAccessResponse) serialize(c *recordCodec) Message {
	serializeList(c, &resp.At, MaxTouches, 8, func(at *time.Time) {
		var nanos uint64
		if !at.IsZero() {
			nanos = uint64(at.UnixNano()) //nolint:gosec // decoding reverses this two's complement conversion
		}
		if c.SerializeUint64(&nanos); nanos != 0 && !c.IsEncoding() {
			*at = time.Unix(0, int64(nanos)).UTC() //nolint:gosec // reverses the conversion made when encoding
		}
	})
	return resp
}

// LeaderLostResponse reports whether a voter has lost contact with the leader. It also holds the
// voter's raft term and the position of its last log entry.
type LeaderLostResponse struct {
	Lost                      bool
	Term, LastTerm, LastIndex uint64
}

func (LeaderLostResponse) kind() byte { return kindLeaderLostResponse }

func (resp LeaderLostResponse) serialize(c *recordCodec) Message {
	c.Serialize(&resp.Lost)
	c.SerializeUint64(&resp.Term, &resp.LastTerm, &resp.LastIndex)
	return resp
}

// DepartureResponse is the leader's response to a DepartureRequest.
type DepartureResponse struct {
	Pending bool // true if the member should wait and ask again, because votes are still moving
}

func (DepartureResponse) kind() byte { return kindDepartureResponse }

func (resp DepartureResponse) serialize(c *recordCodec) Message {
	c.Serialize(&resp.Pending)
	return resp
}
