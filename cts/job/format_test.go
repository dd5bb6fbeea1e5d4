package job

import (
	"reflect"
	"testing"
	"time"

	"sojourn/cts/token"
)

func FuzzDecodeJob(f *testing.F) {
	at := time.Unix(1772359200, 0).UTC()
	var format standardFormat
	seed := Job{
		Kind: "email", Realm: "/alpha", Destination: "smtp.example.com:587", Subject: "ann", Payload: []byte{1}, Expires: at,
		State: Failed, Created: at, Attempts: 2, Error: "timeout", NextAttempt: at, origin: "m1",
	}
	body := format.Encode(seed, at).Body
	if decoded, ok := format.Decode(token.Token{Body: body}); !ok || !reflect.DeepEqual(decoded, seed) {
		f.Fatalf("decoded %+v", decoded)
	}
	f.Add([]byte(body))
	f.Fuzz(func(t *testing.T, body []byte) {
		if first, ok := format.Decode(token.Token{Body: body}); ok {
			if second, _ := format.Decode(token.Token{Body: format.Encode(first, at).Body}); !reflect.DeepEqual(first, second) {
				t.Errorf("after encoding and decoding, %+v became %+v", first, second)
			}
		}
	})
}
