package record

import (
	"encoding/json"
	"errors"

	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/octets"
)

// Trace is all that is needed to replay the start of a journey that is kept
// nowhere: it travels inside the signed authId. It holds no secret.
type Trace struct {
	Tree      string
	Version   journey.Version
	NoSession bool
	Request   node.Request // locales and parameters of the first request
	// Set are the members that may begin the journey, the first by rank first; empty
	// for one that is kept in the replicated store.
	Set register.Set
}

// MaxTrace bounds an encoded trace, in bytes; a start with a longer one is
// kept like any other journey.
const MaxTrace = 2 << 10

// The encoding is: version byte, flags, tree version (16), set, length of the
// tree's name (uvarint), name, then the request as JSON unless it is empty.
// Version 1 has no set.
const (
	traceVersion   = 2
	traceNoSession = 1 << 0
	traceRequest   = 1 << 1
)

var errTrace = errors.New("not a journey's trace")

func (t Trace) Encode() ([]byte, error) {
	var request []byte
	if len(t.Request.Locales) > 0 || len(t.Request.Parameters) > 0 {
		var err error
		if request, err = json.Marshal(t.Request); err != nil {
			return nil, err
		}
	}
	f := octets.NewEncoder(make([]byte, 0, 24+17*len(t.Set)+len(t.Tree)+len(request)), errTrace)
	t.pass(&f, nil, request != nil)
	raw, err := f.Bytes(), f.Err()
	return append(raw, request...), err
}

func DecodeTrace(raw []byte, names register.Names) (Trace, error) {
	var t Trace
	f := octets.NewDecoder(raw, errTrace)
	requested := t.pass(&f, names, false)
	var request []byte
	if f.SerializeRest(&request); f.Err() != nil || len(raw) > MaxTrace || requested && json.Unmarshal(request, &t.Request) != nil {
		return t, errTrace
	}
	if len(t.Request.Locales) == 0 {
		t.Request.Locales = nil
	}
	if len(t.Request.Parameters) == 0 {
		t.Request.Parameters = nil
	}
	return t, nil
}

// pass passes all but the request, of which it says whether there is one.
func (t *Trace) pass(f *octets.Codec, names register.Names, request bool) bool {
	version, flags := byte(1), byte(0)
	if len(t.Set) > 0 {
		version = traceVersion
	}
	if t.NoSession {
		flags |= traceNoSession
	}
	if request {
		flags |= traceRequest
	}
	f.Serialize(&version, &flags)
	f.SerializeBytes(t.Version[:])
	switch version {
	case 1:
	case traceVersion:
		t.Set.Pass(f, names)
	default:
		f.Fail("version %d", version)
	}
	if f.Serialize(&t.Tree); !f.IsEncoding() {
		t.NoSession = flags&traceNoSession != 0
	}
	return flags&traceRequest != 0
}
