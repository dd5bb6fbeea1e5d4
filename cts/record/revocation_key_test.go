package record_test

import (
	"encoding/hex"
	"testing"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
)

// The expected values are those of release 0.3.0.
func TestRevocationKeysKeepTheirEncoding(t *testing.T) {
	id := [16]byte{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 255}
	nonce := [24]byte{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 255}
	const header, times = "\x13\x01", "\x00\x00\x00\x00\x3b\x9a\xca\x00\x00\x00\x00\x00\x77\x35\x94\x00"
	for _, c := range []struct {
		key           session.RevocationKey
		hash, encoded string
	}{
		{session.UserKey("/alpha", "Ann"), "ceecb50e44349da5ac463c8545acbec3", "\x06/alpha\x03Ann"},
		{session.GrantKey(id), "1839ca2dd9f8dd406900ce8bf9d0ad13", "\x05grant\x200102030405060708090a0b0c0d0e0fff"},
		{session.AccessTokenKey(nonce), "ed80a75b93fce05ed92709ee2064d05b", "\x05token\x300102030405060708090a0b0c0d0e0f1011121314151617ff"},
		{session.OIDCSessionKey(id), "3d38dd1af399c7b2ad8ababe80a2244d", "\x07session\x200102030405060708090a0b0c0d0e0fff"},
		// A label with an ID of the wrong length is applied as it was written.
		{session.UserKey("token", "0102030405060708090a0bff"), "77e307d1b78c2b7eb5e67623c542cea9", "\x05token\x180102030405060708090a0bff"},
	} {
		if hash := record.HashRevocationKey(c.key); hex.EncodeToString(hash[:]) != c.hash {
			t.Errorf("%+v is stored under %x, want %s", c.key, hash, c.hash)
		}
		cmd := record.RevokeBefore{Key: c.key, Before: time.Unix(1, 0).UTC(), Until: time.Unix(2, 0).UTC()}
		encoded, err := record.AppendCommand(nil, cmd)
		if want := header + c.encoded + times; err != nil || string(encoded) != want {
			t.Errorf("%+v is encoded as %q (%v), want %q", c.key, encoded, err, want)
		}
		if decoded, err := record.DecodeCommand(encoded); err != nil || decoded != record.Command(cmd) {
			t.Errorf("%+v is decoded as %+v (%v)", cmd, decoded, err)
		}
	}
}
