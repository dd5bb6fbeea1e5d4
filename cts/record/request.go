package record

import (
	"time"

	"sojourn/cts/session"
)

// WriteRequest forwards a whole write operation to the leader. The response is an OperationResult
// or a Failure.
type WriteRequest struct{ Operation Operation }

func (WriteRequest) kind() byte { return kindWrite }

// serialize encodes or decodes a write that is forwarded to the leader, depending on the direction
// of the codec c. The first byte identifies the operation, and an unknown operation sets an error
// on c. It returns the request with any decoded fields set.
func (req WriteRequest) serialize(c *recordCodec) Message {
	if c.IsEncoding() {
		c.Version = req.Operation.operationCode()
	}
	if c.Serialize(&c.Version); !c.IsEncoding() {
		req.Operation = zeroOperation(c.Version)
	}
	if req.Operation == nil {
		c.Fail("unknown operation %d", c.Version)
		return req
	}
	req.Operation = req.Operation.serializeOperation(c)
	return req
}

// TermRequest asks a voter for its current raft term, so that the sender can confirm that it is
// still the leader of Term. LeaseDuration is the duration of the read leases that the leader
// grants. The response is a TermResponse, or a Failure if the voter is configured with different
// lease durations.
type TermRequest struct {
	Term          uint64
	LeaseDuration time.Duration
	// From is the store ID of the leader that sends the request. LeaderLeaseDuration is the
	// duration of that leader's own read lease.
	From                string
	LeaderLeaseDuration time.Duration
	// Extend is true if the leader wants the voter's response to cover a longer read lease for the
	// leader itself: the LeaseDuration that other members get, instead of LeaderLeaseDuration. It
	// requires version 9 of the cluster protocol.
	Extend bool
}

func (req TermRequest) kind() byte {
	if req.Extend {
		return kindTermRequestWithExtension
	}
	return kindTermRequest
}

// serialize encodes or decodes the leader's request for a voter's raft term, depending on the
// direction of the codec c. It returns the request with any decoded fields set. The Extend flag is
// conveyed by the message kind instead of the payload.
func (req TermRequest) serialize(c *recordCodec) Message {
	req.Extend = c.Version == kindTermRequestWithExtension
	c.SerializeUint64(&req.Term)
	c.serializeDuration(&req.LeaseDuration)
	c.serializeDuration(&req.LeaderLeaseDuration)
	c.Serialize(&req.From)
	return req
}

// LeaseRequest asks the leader for a read lease of LeaseDuration. From is the store ID of the
// sender, which has applied the raft log up to the index Applied. The response is a LeaseResponse
// or a Failure.
type LeaseRequest struct {
	From          string
	Applied       uint64
	LeaseDuration time.Duration
	// AcceptsReadIndex is true if the leader may respond with a raft read index, which covers only
	// reads that have already started, instead of a lease. Only such a request carries the sender's
	// latencies: its round trips to the leader and to the nearest quorum, and its disk flush time.
	AcceptsReadIndex                        bool
	LeaderRoundTrip, QuorumRoundTrip, Flush time.Duration
}

func (req LeaseRequest) kind() byte {
	if req.AcceptsReadIndex {
		return kindLeaseRequestWithDelays
	}
	return kindLeaseRequest
}

// serialize encodes or decodes a request for a read lease, depending on the direction of the codec
// c. It returns the request with any decoded fields set. Only the message kind
// kindLeaseRequestWithDelays includes the sender's latency measurements.
func (req LeaseRequest) serialize(c *recordCodec) Message {
	c.SerializeUint64(&req.Applied)
	c.serializeDuration(&req.LeaseDuration)
	c.Serialize(&req.From)
	if req.AcceptsReadIndex = c.Version == kindLeaseRequestWithDelays; req.AcceptsReadIndex {
		c.serializeDuration(&req.LeaderRoundTrip)
		c.serializeDuration(&req.QuorumRoundTrip)
		c.serializeDuration(&req.Flush)
	}
	return req
}

// BarrierRequest makes committed writes visible on a member that holds a read lease. The member
// responds with an Ack once its reads reflect the listed session deletions and all log entries up
// to Applied.
type BarrierRequest struct {
	// Tombstones lists ended sessions that the receiver must reject at once, even before it applies
	// their log entries.
	Tombstones []Tombstone
	// Applied, if not zero, is the raft index that the receiver must have applied before it
	// responds.
	Applied uint64
}

// Tombstone marks a session as ended by the raft log entry at Index, which a member may not have
// applied yet.
type Tombstone struct {
	ID    session.ID
	Index uint64
}

func (BarrierRequest) kind() byte { return kindBarrier }

// serialize encodes or decodes the request, which lists the log index and the ended sessions that
// the receiver's reads must reflect. The codec c determines the direction. It returns the request
// with any decoded fields set.
func (req BarrierRequest) serialize(c *recordCodec) Message {
	c.SerializeUint64(&req.Applied)
	serializeList(c, &req.Tombstones, MaxTombstones, 24, func(t *Tombstone) {
		c.SerializeBytes(t.ID[:])
		c.SerializeUint64(&t.Index)
	})
	return req
}

// BootstrapVoteRequest asks a member that is not in a cluster yet to vote for Candidate to
// bootstrap the cluster. Votes lists the members that have already voted for the candidate. The
// response is an Ack, or a Failure with CodeRefused.
type BootstrapVoteRequest struct {
	Candidate       string
	ExpectedMembers uint64
	Votes           []string
}

func (BootstrapVoteRequest) kind() byte { return kindBootstrapVote }

// serialize encodes or decodes a request to vote for the member that will bootstrap the cluster,
// depending on the direction of the codec c. It returns the request with any decoded fields set.
func (req BootstrapVoteRequest) serialize(c *recordCodec) Message {
	c.Serialize(&req.Candidate)
	c.SerializeUint64(&req.ExpectedMembers)
	c.serializeStoreIDs(&req.Votes)
	return req
}

// StatusRequest asks a member for its raft and read lease state. The response is a StatusResponse.
type StatusRequest struct{}

func (StatusRequest) kind() byte { return kindStatusRequest }

func (req StatusRequest) serialize(*recordCodec) Message { return req }

// LastAccessRequest asks a member for the last access times that it knows for up to MaxTouches
// sessions. The response is a LastAccessResponse or a Failure.
type LastAccessRequest struct{ IDs []session.ID }

func (LastAccessRequest) kind() byte { return kindLastAccessRequest }

func (req LastAccessRequest) serialize(c *recordCodec) Message {
	serializeList(c, &req.IDs, MaxTouches, 16, func(id *session.ID) { c.SerializeBytes(id[:]) })
	return req
}

// LeaderLostRequest asks a voter whether it has also lost contact with Leader, the store ID of the
// leader of Term. The response is a LeaderLostResponse.
type LeaderLostRequest struct {
	Leader string
	Term   uint64
}

func (LeaderLostRequest) kind() byte { return kindLeaderLostRequest }

func (req LeaderLostRequest) serialize(c *recordCodec) Message {
	c.SerializeUint64(&req.Term)
	c.Serialize(&req.Leader)
	return req
}

// LeaseReleaseRequest notifies the leader of Term that the member From, which is in the same term,
// has given up its read lease. That member serves no reads and requests no lease until it restarts.
// The response is an Ack or a Failure.
type LeaseReleaseRequest struct {
	Term uint64
	From string
}

func (LeaseReleaseRequest) kind() byte { return kindLeaseRelease }

func (req LeaseReleaseRequest) serialize(c *recordCodec) Message {
	c.SerializeUint64(&req.Term)
	c.Serialize(&req.From)
	return req
}

// DepartureRequest notifies the leader that the sending process is shutting down, and asks whether
// it may exit. The response is a DepartureResponse, or a refusal if its exit costs the quorum.
type DepartureRequest struct{ From string }

func (DepartureRequest) kind() byte { return kindDepartureRequest }

func (req DepartureRequest) serialize(c *recordCodec) Message {
	c.Serialize(&req.From)
	return req
}
