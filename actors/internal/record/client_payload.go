package record

import (
	"errors"

	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/internal/codec"
)

// ClientPayload is the data in the authId of a client-side login, whose state the client carries.
type ClientPayload struct {
	// Set lists the members that track which step this login has reached. The client carries the
	// login's state, so without their record it could replay an older authId.
	Set   register.ReplicaSet
	State []byte // the output of journey.State.Encode; never empty
}

// clientPayloadVersion is the first byte of an encoded ClientPayload. The replica set follows, and
// then the state, up to the end of the input.
const clientPayloadVersion = 1

var errMalformedPayload = errors.New("not what a client carries of a journey")

// Encode returns the binary form of the payload. The HTTP layer encrypts it into the authId.
func (p ClientPayload) Encode() journey.ClientState {
	c := codec.NewEncoder(append(make([]byte, 0, 2+17*len(p.Set)+len(p.State)), clientPayloadVersion), errMalformedPayload)
	p.Set.Serialize(&c, nil)
	raw := c.Bytes()
	return append(raw, p.State...)
}

// DecodeClientPayload parses the state that a client-side login's authId carries. It rejects an
// empty replica set or state. decodeID decodes member IDs; nil selects the default decoder.
func DecodeClientPayload(raw journey.ClientState, decodeID register.MemberDecoder) (*ClientPayload, error) {
	c, p := codec.NewDecoder(raw, errMalformedPayload), &ClientPayload{}
	var version byte
	if c.Serialize(&version); version != clientPayloadVersion {
		return nil, errMalformedPayload
	}
	p.Set.Serialize(&c, decodeID)
	if c.SerializeRest(&p.State); c.Err() != nil || len(p.Set) == 0 || len(p.State) == 0 {
		return nil, errMalformedPayload
	}
	return p, nil
}
