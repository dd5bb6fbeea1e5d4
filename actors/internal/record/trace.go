package record

import (
	"encoding/json"
	"errors"

	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/codec"
)

// Trace holds the data needed to replay the start of a login whose first page is not stored on the
// server. It travels in the signed authId, and contains no secrets.
type Trace struct {
	Tree      string
	Version   journey.Version
	NoSession bool
	Request   node.Request // only the locales and parameters of the login's first request
	// Set is the login's initial replica set, in rendezvous hashing order. It is empty if the login
	// is stored in the token store.
	Set         register.ReplicaSet
	Attribution journey.Attribution
}

// traceJSON is the end of an encoded Trace that has a request.
type traceJSON struct {
	node.Request
	journey.Attribution
}

// MaxTraceBytes limits the size of an encoded Trace. A login with a larger trace gets a stored
// record from its first page on.
const MaxTraceBytes = 2 << 10

// An encoded Trace consists of the version byte, the flags, the tree's version (16 bytes), the
// replica set, the tree's name with a uvarint length, and the request as JSON unless it is empty.
// Version 1 has no replica set. The attribution is where earlier releases ignore it: in the JSON, or
// in binary form instead of the JSON.
const (
	traceVersion   = 2
	traceNoSession = 1 << 0
	traceRequest   = 1 << 1
)

var errMalformedTrace = errors.New("not a journey's trace")

// Encode returns the binary form of the trace, the data from which any member can replay a login's
// start. It goes into the authId of the login's first page.
func (t Trace) Encode() ([]byte, error) {
	var request []byte
	if len(t.Request.Locales) > 0 || len(t.Request.Parameters) > 0 {
		var err error
		if request, err = json.Marshal(traceJSON{t.Request, t.Attribution}); err != nil {
			return nil, err
		}
	}
	c := codec.NewEncoder(make([]byte, 0, 28+17*len(t.Set)+len(t.Tree)+len(request)), errMalformedTrace)
	t.serialize(&c, nil, request != nil)
	if request == nil && t.Attribution != (journey.Attribution{}) {
		t.Attribution.Serialize(&c)
	}
	raw, err := c.Bytes(), c.Err()
	return append(raw, request...), err
}

// DecodeTrace parses the data from which a login's start is replayed, as Trace.Encode wrote it into
// the first authId. It rejects input longer than MaxTraceBytes. decodeID decodes member IDs; nil
// selects the default decoder.
func DecodeTrace(raw []byte, decodeID register.MemberDecoder) (Trace, error) {
	var t Trace
	c := codec.NewDecoder(raw, errMalformedTrace)
	hasRequest := t.serialize(&c, decodeID, false)
	var rest []byte
	if c.SerializeRest(&rest); c.Err() != nil || len(raw) > MaxTraceBytes || t.decodeRest(rest, hasRequest) != nil {
		return t, errMalformedTrace
	}
	if len(t.Request.Locales) == 0 {
		t.Request.Locales = nil
	}
	if len(t.Request.Parameters) == 0 {
		t.Request.Parameters = nil
	}
	return t, nil
}

// decodeRest decodes the request and the attribution from the end of an encoded trace.
func (t *Trace) decodeRest(rest []byte, hasRequest bool) error {
	if hasRequest {
		var decoded traceJSON
		err := json.Unmarshal(rest, &decoded)
		t.Request, t.Attribution = decoded.Request, decoded.Attribution
		return err
	}
	c := codec.NewDecoder(rest, errMalformedTrace)
	if len(rest) > 0 {
		t.Attribution.Serialize(&c)
	}
	return c.Err()
}

// serialize encodes or decodes all fields of t except Request and Attribution, which the caller
// handles. When encoding, hasRequest sets the flag that announces trailing JSON. The result is the
// value of that flag.
func (t *Trace) serialize(c *codec.Codec, decodeID register.MemberDecoder, hasRequest bool) bool {
	version, flags := byte(1), byte(0)
	if len(t.Set) > 0 {
		version = traceVersion
	}
	if t.NoSession {
		flags |= traceNoSession
	}
	if hasRequest {
		flags |= traceRequest
	}
	c.Serialize(&version, &flags)
	c.SerializeBytes(t.Version[:])
	switch version {
	case 1:
	case traceVersion:
		t.Set.Serialize(c, decodeID)
	default:
		c.Fail("version %d", version)
	}
	if c.Serialize(&t.Tree); !c.IsEncoding() {
		t.NoSession = flags&traceNoSession != 0
	}
	return flags&traceRequest != 0
}
