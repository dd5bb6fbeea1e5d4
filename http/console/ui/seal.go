package ui

import (
	"bytes"
	"compress/flate"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
)

// The state of an import includes the file's passwords, and the next request may reach any member. No
// member stores that state. It travels in a hidden form field, encrypted with a key that is derived from
// the viewer's session token.

const maxOpenedStateBytes = 64 << 20

// newStateCipher returns the cipher for one kind of state, in the viewer's session and the selected realm.
func (r *Request) newStateCipher(state any) (cipher.AEAD, error) {
	const keyBytes = 32
	token, _ := r.Raw.Token()
	key, err := hkdf.Key(sha256.New, []byte(token), nil, fmt.Sprintf("sojourn console %T %s", state, r.Realm), keyBytes)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// SealState encrypts the state of an import, and returns it as the value for the hidden form field
// "state". The argument state is a pointer to a struct.
func (r *Request) SealState(state any) (string, error) {
	aead, err := r.newStateCipher(state)
	if err != nil {
		return "", err
	}
	var packed bytes.Buffer
	compressor, err := flate.NewWriter(&packed, flate.BestSpeed)
	if err != nil {
		return "", err
	}
	if err := errors.Join(gob.NewEncoder(compressor).Encode(state), compressor.Close()); err != nil {
		return "", err
	}
	return base64.RawURLEncoding.EncodeToString(aead.Seal(nil, nil, packed.Bytes(), nil)), nil //nolint:gosec // the cipher generates its own random nonce
}

// OpenState decrypts the submitted form field "state" into the argument state, which must have the type
// that was passed to SealState.
func (r *Request) OpenState(state any) error {
	aead, err := r.newStateCipher(state)
	if err != nil {
		return err
	}
	packed, err := base64.RawURLEncoding.DecodeString(r.Field("state"))
	if err == nil {
		packed, err = aead.Open(nil, nil, packed, nil)
	}
	if err == nil {
		err = gob.NewDecoder(io.LimitReader(flate.NewReader(bytes.NewReader(packed)), maxOpenedStateBytes)).Decode(state)
	}
	if err != nil {
		return Invalid("", "This import was started in another session, or its form is damaged. Choose the file again: repeating an import is safe.")
	}
	return nil
}
