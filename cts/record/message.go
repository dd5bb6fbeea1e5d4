package record

import (
	"fmt"
	"math"
)

const messageVersion = 1

// Message kinds on the wire, first requests and then responses. A number must never be reused.
const (
	kindWrite             = 1
	kindLeaseRequest      = 3
	kindBarrier           = 4
	kindBootstrapVote     = 5
	kindStatusRequest     = 6
	kindLastAccessRequest = 7
	kindTermRequest       = 8
	kindLeaderLostRequest = 9
	kindLeaseRelease      = 10
	kindDepartureRequest  = 14
	kindSiteRequest       = 20
	kindTakeOverRequest   = 21

	kindTermRequestWithExtension = 30 // a TermRequest that asks for an extended lease
	kindLeaseRequestWithDelays   = 31 // a LeaseRequest that reports measurements and accepts a read index

	kindFingerprintRequest  = 34
	kindFingerprintResponse = 94

	kindResult                 = 65
	kindTermResponse           = 66
	kindLeaseResponse          = 67
	kindAck                    = 68
	kindStatusResponse         = 70
	kindFailure                = 71
	kindResultWithToken        = 72 // an OperationResult that contains a token
	kindResultWithEnded        = 73 // an OperationResult that lists ended sessions
	kindLastAccessResponse     = 74
	kindTermResponseWithLeader = 75 // a TermResponse that names the previous leader
	kindLeaderLostResponse     = 76
	kindDepartureResponse      = 80
	kindSiteResponse           = 90

	kindReadIndexResponse = 85 // a LeaseResponse that grants only a read index
)

// Maximum lengths of the lists in one message. Decoding enforces them, so senders must not exceed
// them.
const (
	MaxTombstones = 4096
	MaxStores     = 1024
	maxWrites     = math.MaxInt32 // in effect, only the size of the data limits a transaction
)

// Message is a request or response between the stores of two members. The types are defined in
// request.go, response.go, site.go and history.go.
type Message interface {
	kind() byte
	// serialize encodes or decodes the message's payload, depending on the direction of c. It
	// returns the message with any decoded fields set.
	serialize(c *recordCodec) Message
}

// zeroMessage returns the zero value of the message type for kind, or nil if kind is unknown.
func zeroMessage(kind byte) Message {
	messages := [...]Message{
		kindWrite:                  WriteRequest{},
		kindTermRequest:            TermRequest{},
		kindLeaseRequest:           LeaseRequest{},
		kindBarrier:                BarrierRequest{},
		kindBootstrapVote:          BootstrapVoteRequest{},
		kindStatusRequest:          StatusRequest{},
		kindLastAccessRequest:      LastAccessRequest{},
		kindLeaderLostRequest:      LeaderLostRequest{},
		kindLeaseRelease:           LeaseReleaseRequest{},
		kindDepartureRequest:       DepartureRequest{},
		kindDepartureResponse:      DepartureResponse{},
		kindSiteRequest:            SiteRequest{},
		kindTakeOverRequest:        TakeOverRequest{},
		kindSiteResponse:           SiteResponse{},
		kindResult:                 OperationResult{},
		kindResultWithEnded:        OperationResult{},
		kindResultWithToken:        OperationResult{},
		kindTermResponse:           TermResponse{},
		kindTermResponseWithLeader: TermResponse{},
		kindLeaseResponse:          LeaseResponse{},
		kindAck:                    Ack{},
		kindStatusResponse:         StatusResponse{},
		kindLastAccessResponse:     LastAccessResponse{},
		kindLeaderLostResponse:     LeaderLostResponse{},

		kindTermRequestWithExtension: TermRequest{},
		kindLeaseRequestWithDelays:   LeaseRequest{},
		kindReadIndexResponse:        LeaseResponse{},

		kindFingerprintRequest:  FingerprintRequest{},
		kindFingerprintResponse: FingerprintResponse{},
	}
	switch {
	case kind == kindFailure:
		return &Failure{}
	case int(kind) >= len(messages):
		return nil
	}
	return messages[kind]
}

// AppendMessage appends the encoding of msg to b. It returns ErrTooLarge if the message contains an
// operation that exceeds the store's size limits.
func AppendMessage(b []byte, msg Message) ([]byte, error) {
	c, version := newEncoder(b), byte(messageVersion)
	c.Version = msg.kind()
	c.Serialize(&version, &c.Version)
	msg.serialize(c)
	return c.Bytes(), c.Err()
}

// DecodeMessage decodes a message from another member. The result does not alias data.
func DecodeMessage(data []byte) (Message, error) {
	c, version := newDecoder(data), byte(0)
	if c.Serialize(&version, &c.Version); c.Err() == nil && version != messageVersion {
		c.Fail("unsupported version %d, this release supports %d", version, messageVersion)
	}
	kind, msg := c.Version, zeroMessage(c.Version)
	if msg == nil {
		c.Fail("unknown kind")
	} else {
		msg = msg.serialize(c)
	}
	if err := c.Finish(); err != nil {
		return nil, fmt.Errorf("message %d: %w", kind, err)
	}
	return msg, nil
}
