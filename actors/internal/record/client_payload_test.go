package record

import (
	"encoding/hex"
	"testing"

	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
)

// TestClientPayloadRoundTrip: a client payload survives a round trip, and malformed payloads are rejected.
func TestClientPayloadRoundTrip(t *testing.T) {
	want := ClientPayload{register.ReplicaSet{"a", "b"}, []byte("state")}
	raw := want.Encode()
	if hex.EncodeToString(raw) != "01"+"02"+"0361"+"0362"+"7374617465" { // version, set, state
		t.Errorf("encoded as %x", []byte(raw))
	}
	got, err := DecodeClientPayload(raw, register.DecodeMemberID)
	if err != nil || !got.Set.SameMembers(want.Set) || string(got.State) != "state" {
		t.Errorf("%+v, %v", got, err)
	}
	for name, raw := range map[string]journey.ClientState{
		"nothing":         nil,
		"another version": append([]byte{2}, raw[1:]...),
		"no set":          ClientPayload{nil, []byte("x")}.Encode(),
		"no state":        ClientPayload{want.Set, nil}.Encode(),
		"cut":             raw[:3],
	} {
		if got, err := DecodeClientPayload(raw, register.DecodeMemberID); err == nil {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
