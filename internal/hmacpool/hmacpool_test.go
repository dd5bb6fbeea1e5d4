package hmacpool_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"testing"

	"sojourn/internal/hmacpool"
)

// FuzzSum compares Sum with a new crypto/hmac state, also when a pooled state is reused.
func FuzzSum(f *testing.F) {
	f.Add([]byte{}, []byte{})
	f.Add([]byte("key"), []byte("message"))
	f.Add(bytes.Repeat([]byte("key"), 50), bytes.Repeat([]byte("message"), 100))
	f.Fuzz(func(t *testing.T, secret, message []byte) {
		want := hmac.New(sha256.New, secret)
		want.Write(message)
		pooled := hmacpool.NewKey(secret)
		for i, key := range []hmacpool.Key{pooled, pooled, hmacpool.NewSingleUseKey(secret)} {
			if got := key.Sum(message); !bytes.Equal(got[:], want.Sum(nil)) {
				t.Errorf("call %d: got %x, want %x", i, got, want.Sum(nil))
			}
		}
	})
}
