package record_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"reflect"
	"strings"
	"testing"

	"sojourn/cts/record"
	"sojourn/internal/realm"
)

func TestRequestEncoding(t *testing.T) {
	for _, test := range requests() {
		t.Run(test.name, func(t *testing.T) {
			b, err := record.AppendMessage(nil, test.request)
			if err != nil {
				t.Fatal(err)
			}
			if got := hex.EncodeToString(b); got != test.golden {
				t.Errorf("encoded as\n%s, want\n%s", got, test.golden)
			}
			got, err := record.DecodeMessage(b)
			if err != nil || !reflect.DeepEqual(got, test.request) {
				t.Errorf("DecodeMessage = %+v, %v; want the original request", got, err)
			}
			for n := range b {
				if _, err := record.DecodeMessage(b[:n]); err == nil {
					t.Errorf("DecodeMessage accepted a message truncated to %d bytes", n)
				}
			}
		})
	}
}

func TestResponseEncoding(t *testing.T) {
	for _, test := range answers() {
		t.Run(test.name, func(t *testing.T) {
			b, err := record.AppendMessage(nil, test.answer)
			if err != nil {
				t.Fatal(err)
			}
			if got := hex.EncodeToString(b); got != test.golden {
				t.Errorf("encoded as\n%s, want\n%s", got, test.golden)
			}
			got, err := record.DecodeMessage(b)
			if err != nil || !reflect.DeepEqual(got, test.answer) {
				t.Errorf("DecodeMessage = %+v, %v; want the original response", got, err)
			}
			if _, err := record.DecodeMessage(append(b, 0)); err == nil {
				t.Error("DecodeMessage accepted a trailing byte")
			}
		})
	}
}

func TestMalformed(t *testing.T) {
	for name, text := range map[string]string{
		"empty": "", "another version": "0206", "unknown kind": "0140", "unknown operation": "010163",
		"another command": "0101010101", "a quota without a limit": "01011000000301", "a quota beyond all": "010110ffffffffff0f000301", "a password that is no JSON": "010107012f017506" + hex.EncodeToString([]byte(`{"Hash":"secret`)),
	} {
		t.Run(name, func(t *testing.T) {
			b, err := hex.DecodeString(text)
			if err != nil {
				t.Fatal(err)
			}
			if _, err = record.DecodeMessage(b); !errors.Is(err, record.ErrMalformed) || strings.Contains(err.Error(), "secret") {
				t.Errorf("DecodeMessage = %v, want ErrMalformed without the secret in its text", err)
			}
		})
	}
}

func TestTooLargeIsRefusedBeforeItIsSent(t *testing.T) {
	d := realm.Document{Kind: "tree", Realm: "/", ID: "L", Body: make([]byte, realm.MaxDocumentBytes+1)}
	if _, err := record.AppendMessage(nil, record.WriteRequest{Operation: record.StoreDocument{Document: d}}); !errors.Is(err, record.ErrTooLarge) {
		t.Errorf("AppendMessage = %v, want ErrTooLarge", err)
	}
}

func TestIdempotent(t *testing.T) {
	for name, test := range map[string]struct {
		operation record.Operation
		want      bool
	}{
		"a journey's session":  {record.Create{Session: sentSession()}, true},
		"a session of none":    {record.Create{}, false},
		"delete":               {record.DeleteSessions{}, true},
		"touch":                {record.Touch{}, true},
		"put a token":          {record.PutToken{}, true},
		"deny":                 {record.RevokeSessions{}, true},
		"deny a user's":        {record.RevokeBefore{}, true},
		"count a login":        {record.UpdateIdentity{}, false},
		"put with a condition": {record.StoreDocument{}, false},
	} {
		if got := record.IsIdempotent(test.operation); got != test.want {
			t.Errorf("%s: IsIdempotent = %v, want the opposite", name, got)
		}
	}
}

// FuzzMessage checks that re-encoding a decoded message is stable. JSON has many encodings, so the test compares
// the first re-encoding with the second, not with the input.
func FuzzMessage(f *testing.F) {
	add := func(m record.Message) {
		b, err := record.AppendMessage(nil, m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	for _, r := range requests() {
		add(r.request)
	}
	for _, a := range answers() {
		add(a.answer)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := record.DecodeMessage(data)
		if err != nil {
			return
		}
		once, err := record.AppendMessage(nil, m)
		if err != nil {
			return // too large for the store
		}
		again, err := record.DecodeMessage(once)
		if err != nil {
			t.Fatalf("%x decodes, but its re-encoding %x does not: %v", data, once, err)
		}
		if twice, err := record.AppendMessage(nil, again); err != nil || !bytes.Equal(once, twice) {
			t.Fatalf("%x is re-encoded as %x, and then as %x", data, once, twice)
		}
	})
}
