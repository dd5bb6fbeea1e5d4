package record

import "fmt"

const messageVersion = 1

// Kinds of messages. Numbers are never used again.
const (
	kindWrite   = 1
	kindRenew   = 3
	kindBarrier = 4
	kindPromise = 5
	kindStatus  = 6
	kindLatest  = 7
	kindTerm    = 8
	kindLost    = 9
	kindParted  = 10

	kindResult    = 65
	kindTermIs    = 66
	kindLease     = 67
	kindDone      = 68
	kindCondition = 70
	kindFailure   = 71
	kindTokenIs   = 72 // a Result with a token
	kindEnded     = 73 // a Result with sessions that have ended
	kindAccesses  = 74
	kindTermLed   = 75 // a TermIs that says who led before
	kindLostIs    = 76
)

// Limits of one message, checked where it is decoded. A sender keeps to them.
const (
	MaxTombstones = 4096
	MaxStores     = 1024
	MaxWrites     = 4096
)

// Message is what a member asks another, or answers: the types in request.go and answer.go.
type Message interface {
	kind() byte
	// pass passes the payload on its way into bytes, or out of them, and returns the message
	// with what was read.
	pass(f *form) Message
}

// blankMessage is the message of a kind without its payload, nil for one that is not known.
func blankMessage(kind byte) Message {
	all := [...]Message{
		kindWrite:     Write{},
		kindTerm:      Term{},
		kindRenew:     Renew{},
		kindBarrier:   Barrier{},
		kindPromise:   Promise{},
		kindStatus:    Status{},
		kindLatest:    Latest{},
		kindLost:      Lost{},
		kindParted:    Parted{},
		kindResult:    Outcome{},
		kindEnded:     Outcome{},
		kindTokenIs:   Outcome{},
		kindTermIs:    TermIs{},
		kindTermLed:   TermIs{},
		kindLease:     Lease{},
		kindDone:      Ack{},
		kindCondition: Condition{},
		kindAccesses:  Accesses{},
		kindLostIs:    LostIs{},
	}
	switch {
	case kind == kindFailure:
		return &Failure{}
	case int(kind) >= len(all):
		return nil
	}
	return all[kind]
}

// AppendMessage writes a message. It fails with ErrTooLarge when an operation carries more
// than the store takes.
func AppendMessage(b []byte, m Message) ([]byte, error) {
	f, version := write(b), byte(messageVersion)
	f.Version = m.kind()
	f.Serialize(&version, &f.Version)
	m.pass(f)
	return f.Bytes(), f.Err()
}

// DecodeMessage reads a message. It keeps no reference to data.
func DecodeMessage(data []byte) (Message, error) {
	f, version := read(data), byte(0)
	if f.Serialize(&version, &f.Version); f.Err() == nil && version != messageVersion {
		f.Fail("unsupported version %d, this release supports %d", version, messageVersion)
	}
	kind, m := f.Version, blankMessage(f.Version)
	if m == nil {
		f.Fail("unknown kind")
	} else {
		m = m.pass(f)
	}
	if err := f.Finish(); err != nil {
		return nil, fmt.Errorf("message %d: %w", kind, err)
	}
	return m, nil
}
