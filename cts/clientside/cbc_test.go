package clientside

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"testing"

	josecipher "github.com/go-jose/go-jose/v4/cipher"

	"sojourn/internal/hmacpool"
)

// FuzzContent compares our content encryption with go-jose's. Both must produce the same ciphertext, and reject the
// same modified input.
func FuzzContent(f *testing.F) {
	f.Add([]byte("key"), "header", []byte("nonce"), []byte("claims"), uint16(3))
	f.Add([]byte{1}, "", []byte{2}, bytes.Repeat([]byte{3}, 64), uint16(70))
	f.Fuzz(func(t *testing.T, secret []byte, header string, iv, claims []byte, at uint16) {
		key, nonce := make([]byte, contentKeySize), make([]byte, ivSize)
		copy(key, secret)
		copy(nonce, iv)
		ours, err := newContentCipher(key, hmacpool.NewKey)
		if err != nil {
			t.Fatal(err)
		}
		theirs, err := josecipher.NewCBCHMAC(key, aes.NewCipher)
		if err != nil {
			t.Fatal(err)
		}
		ciphertext, tag := ours.seal(header, nonce, claims)
		sealed := theirs.Seal(nil, nonce, claims, []byte(header))
		if got := append(bytes.Clone(ciphertext), tag[:tagSize]...); !bytes.Equal(got, sealed) {
			t.Fatalf("our ciphertext is %x, go-jose's is %x", got, sealed)
		}
		open := func(sealed []byte) ([]byte, bool) {
			size := len(sealed) - tagSize
			return ours.open(header, size, sealed[size:], func(n, c []byte) bool {
				copy(n, nonce)
				copy(c, sealed)
				return true
			})
		}
		if got, ok := open(sealed); !ok || !bytes.Equal(got, claims) {
			t.Fatalf("open = %x, %v; want %x", got, ok, claims)
		}
		sealed[int(at)%len(sealed)] ^= byte(1 + at>>8)
		got, ok := open(sealed)
		want, err := theirs.Open(nil, nonce, sealed, []byte(header))
		if ok != (err == nil) || !bytes.Equal(got, want) {
			t.Fatalf("for modified input, open = %x, %v, but go-jose returns %x, %v", got, ok, want, err)
		}
	})
}

// A ciphertext with a valid tag and invalid padding is rejected. Only other software with the same key could create
// one.
func TestWrongPadding(t *testing.T) {
	c, err := newContentCipher(secretOf("padding", contentKeySize), hmacpool.NewKey)
	if err != nil {
		t.Fatal(err)
	}
	block := func(last ...byte) []byte { return append(make([]byte, aes.BlockSize-len(last)), last...) }
	for name, tc := range map[string]struct {
		plain []byte
		good  bool
	}{
		"one byte":          {block(1), true},
		"a whole block":     {bytes.Repeat([]byte{aes.BlockSize}, aes.BlockSize), true},
		"none":              {block(0), false},
		"more than a block": {block(17), false},
		"bytes that differ": {block(3, 2, 3), false},
	} {
		frame, at := newMACBuffer("h", len(tc.plain))
		ciphertext := frame[at : len(frame)-8]
		cipher.NewCBCEncrypter(c.block, frame[at-ivSize:at]).CryptBlocks(ciphertext, tc.plain)
		tag := c.macKey.Sum(frame)
		_, ok := c.open("h", len(ciphertext), tag[:tagSize], func(_, into []byte) bool { copy(into, ciphertext); return true })
		if ok != tc.good {
			t.Errorf("%s: opened %v, want %v", name, ok, tc.good)
		}
	}
	for _, size := range []int{0, 1, aes.BlockSize - 1, aes.BlockSize + 1} {
		if _, ok := c.open("h", size, make([]byte, tagSize), func(_, _ []byte) bool { return true }); ok {
			t.Errorf("open accepted a ciphertext of %d bytes", size)
		}
	}
}
