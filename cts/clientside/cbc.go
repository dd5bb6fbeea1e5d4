package clientside

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/binary"

	"sojourn/internal/hmacpool"
)

// Sizes for A128CBC-HS256 (RFC 7518 section 5.2.3), in bytes.
const (
	contentKeySize = 32 // the first half is the HMAC key, the second half the AES key
	ivSize         = aes.BlockSize
	tagSize        = 16
)

// contentCipher implements the JWE content encryption algorithm A128CBC-HS256 for one key.
type contentCipher struct {
	macKey hmacpool.Key
	block  cipher.Block
}

// newContentCipher returns the cipher for a content encryption key. newMACKey is hmacpool.NewKey
// for a key that encrypts many tokens, and hmacpool.NewSingleUseKey otherwise.
func newContentCipher(key []byte, newMACKey func([]byte) hmacpool.Key) (contentCipher, error) {
	block, err := aes.NewCipher(key[contentKeySize/2:])
	return contentCipher{newMACKey(key[:contentKeySize/2]), block}, err
}

// seal encrypts claims with AES-CBC and returns the ciphertext and the untruncated HMAC tag. The
// tag also authenticates the JWE header and the IV.
func (c contentCipher) seal(header string, iv, claims []byte) (ciphertext []byte, tag [sha256.Size]byte) {
	padding := aes.BlockSize - len(claims)%aes.BlockSize
	buf, offset := newMACBuffer(header, len(claims)+padding)
	copy(buf[offset-ivSize:], iv)
	ciphertext = buf[offset : len(buf)-8]
	for i := copy(ciphertext, claims); i < len(ciphertext); i++ {
		ciphertext[i] = byte(padding)
	}
	cipher.NewCBCEncrypter(c.block, iv).CryptBlocks(ciphertext, ciphertext)
	return ciphertext, c.macKey.Sum(buf)
}

// open verifies the authentication tag in constant time, and then decrypts a ciphertext of size
// bytes. It calls fill to write the IV and the ciphertext directly into its buffer. It returns
// false if fill fails, or if the tag or the padding is invalid.
func (c contentCipher) open(header string, size int, tag []byte, fill func(iv, ciphertext []byte) bool) ([]byte, bool) {
	if size == 0 || size%aes.BlockSize != 0 {
		return nil, false
	}
	buf, offset := newMACBuffer(header, size)
	iv, ciphertext := buf[offset-ivSize:offset], buf[offset:len(buf)-8]
	if !fill(iv, ciphertext) {
		return nil, false
	}
	want := c.macKey.Sum(buf)
	if subtle.ConstantTimeCompare(want[:tagSize], tag) != 1 {
		return nil, false
	}
	// The tag has been verified, so the padding checks after decryption cannot serve as a padding
	// oracle.
	cipher.NewCBCDecrypter(c.block, iv).CryptBlocks(ciphertext, ciphertext)
	padding := int(ciphertext[size-1])
	if padding == 0 || padding > aes.BlockSize {
		return nil, false
	}
	for _, b := range ciphertext[size-padding:] {
		if int(b) != padding {
			return nil, false
		}
	}
	return ciphertext[: size-padding : size-padding], true
}

// newMACBuffer allocates the HMAC input of A128CBC-HS256 for size bytes of ciphertext, and returns
// the offset of the ciphertext in it. The caller fills in the IV and the ciphertext. The layout is:
//
//	header | IV | ciphertext | length of the header in bits
func newMACBuffer(header string, size int) (buf []byte, offset int) {
	offset = len(header) + ivSize
	buf = make([]byte, offset+size+8)
	copy(buf, header)
	binary.BigEndian.PutUint64(buf[offset+size:], 8*uint64(len(header)))
	return buf, offset
}
