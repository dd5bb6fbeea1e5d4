package record

import (
	"bytes"
	"encoding/hex"
	"reflect"
	"testing"
	"time"

	"sojourn/actors/node"
)

func TestBodyRoundTrip(t *testing.T) {
	at := time.Unix(1_700_000_000, 5).UTC()
	for name, b := range map[string]Status{
		"waits":         {Kind: Waiting, Step: 7, Digest: Digest{1, 15: 2}, Expires: at, ReplicaCount: 3, State: []byte("\x01{}")},
		"taken":         {Kind: Waiting, Step: 7, Expires: at, ReplicaCount: 5, AnswersChosen: true, ChosenDigest: Digest{3, 15: 4}, State: []byte("\x01{}")},
		"carried":       {Kind: Waiting, Step: 7, Expires: at, ReplicaCount: 3, ClientSide: true, StateDigest: Digest{5, 15: 6}, State: []byte("\x01{}")},
		"lean":          {Kind: Waiting, Step: 7, Expires: at, ClientSide: true, StateDigest: Digest{5}, AnswersChosen: true, ChosenDigest: Digest{3}, State: []byte{}},
		"suspends":      {Kind: Suspended, Step: 7, Digest: Digest{1}, Expires: at, ReplicaCount: 3, State: []byte("\x01{}")},
		"and later":     {Kind: Suspended, Step: 7, Digest: Digest{1}, Expires: at, ReplicaCount: 3, State: []byte{}},
		"decided":       {Kind: SessionCreated, Step: 1, Expires: at, ReplicaCount: 5, FinalReply: &FinalReply{Success: true, URL: "/x", Token: "t"}},
		"failed":        {Kind: Ended, Expires: at, FinalReply: &FinalReply{Lockout: true, Message: "no", Details: map[string]string{"b": "2", "a": ""}}},
		"transaction":   {Kind: Ended, Expires: at, FinalReply: &FinalReply{Success: true, NoSession: true, Transaction: true, URL: "/"}},
		"cookies":       {Kind: SessionCreated, Expires: at, FinalReply: &FinalReply{Success: true, Cookies: []node.Cookie{{Name: "a", Value: "b", MaxAge: time.Hour, Secure: true}}}},
		"no session":    {Kind: Ended, Expires: at, FinalReply: &FinalReply{Success: true, NoSession: true, Details: map[string]string{}}},
		"without reply": {Kind: SessionCreated, Step: 300, Expires: at},
	} {
		t.Run(name, func(t *testing.T) {
			raw := b.Encode()
			got, err := DecodeStatus(raw)
			if err != nil || !reflect.DeepEqual(got, b) {
				t.Errorf("%+v came back as %+v, %v", b, got, err)
			}
			if KindOf(raw) != b.Kind {
				t.Errorf("kind %v", KindOf(raw))
			}
			if !b.Kind.IsFinal() {
				return // the state is the rest of the body, so any length is valid
			}
			for _, bad := range [][]byte{raw[:len(raw)-1], append(bytes.Clone(raw), 0)} {
				if got, err := DecodeStatus(bad); err == nil {
					t.Errorf("%x was read as %+v", bad, got)
				}
			}
		})
	}
}

// TestGoldenGuard pins the encoding of a client-side login's guard record, which other releases depend on.
func TestGoldenGuard(t *testing.T) {
	b := Status{
		Kind: Waiting, Step: 300, Digest: Digest{1}, Expires: time.Unix(0, 5), ReplicaCount: 3,
		AnswersChosen: true, ChosenDigest: Digest{2}, ClientSide: true, StateDigest: Digest{3}, State: []byte("s"),
	}
	const rest = "000000000000000000000000000000"
	want := "02" + "01" + "ac02" + "01" + rest + "0a" + "83" + "02" + rest + "03" + rest + "73"
	if got := hex.EncodeToString(b.Encode()); got != want {
		t.Errorf("encoded as %s, want %s", got, want)
	}
}

func FuzzDecodeBody(f *testing.F) {
	f.Add((&Status{Kind: Waiting, Step: 1, State: []byte("x")}).Encode())
	f.Add((&Status{Kind: SessionCreated, FinalReply: &FinalReply{Cookies: []node.Cookie{{Name: "a", HTTPOnly: true}}}}).Encode())
	f.Add((&Status{Kind: Waiting, Step: 1, ClientSide: true, StateDigest: Digest{1}, State: []byte("x")}).Encode())
	f.Add((&Status{Kind: Ended, FinalReply: &FinalReply{Message: "no", Details: map[string]string{"a": "b"}}}).Encode())
	f.Add((&Status{Kind: SessionCreated}).Encode())
	f.Fuzz(func(t *testing.T, raw []byte) {
		b, err := DecodeStatus(raw)
		if err != nil {
			return
		}
		again, err := DecodeStatus(b.Encode())
		if err != nil || !reflect.DeepEqual(again, b) {
			t.Fatalf("%+v became %+v, %v", b, again, err)
		}
	})
}
