// Package passkeytest provides a software WebAuthn authenticator for tests.
package passkeytest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/big"
	"strings"

	"github.com/go-webauthn/webauthn/protocol/webauthncbor"

	"sojourn/internal/users/passkey"
)

// Authenticator simulates a browser and a WebAuthn authenticator with one credential.
type Authenticator struct {
	// Key is the credential's private key, either ECDSA P-256 or RSA.
	Key crypto.Signer
	// ID is the WebAuthn credential ID.
	ID []byte
	// SignCount is the number of assertions that the authenticator has signed.
	SignCount uint32
	// Origin is the origin that the browser reports. Domain is the relying party ID.
	Origin, Domain string
	// Unverified clears the user verification (UV) flag in responses.
	Unverified bool
	// Packed selects self attestation in the "packed" format instead of no attestation.
	Packed bool
	// UserHandle is the user handle that Register received.
	UserHandle string
}

// New returns an authenticator whose key and signatures are deterministic for a given seed.
func New(seed byte) *Authenticator {
	scalar := make([]byte, 32)
	scalar[0], scalar[31] = 1, seed
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar)
	if err != nil {
		panic(err)
	}
	return &Authenticator{Key: key, ID: []byte{seed, 200, 3}, Origin: "https://login.example", Domain: "login.example"}
}

// Register returns the response that a browser submits for a WebAuthn registration, given the data
// of the registration callback.
func (a *Authenticator) Register(callbackData map[string]any) string {
	a.UserHandle, _ = callbackData["userId"].(string)
	clientData := a.clientDataJSON("webauthn.create", callbackData)
	key, algorithm := a.cosePublicKey()
	authData := a.authenticatorData(0x40)
	authData = append(authData, make([]byte, 16)...)
	authData = binary.BigEndian.AppendUint16(authData, uint16(len(a.ID))) //nolint:gosec // credential IDs in tests are a few bytes long
	authData = append(append(authData, a.ID...), key...)
	format, statement := "none", map[string]any{}
	if a.Packed {
		format, statement = "packed", map[string]any{"alg": algorithm, "sig": a.sign(authData, clientData)}
	}
	object := encodeCBOR(map[string]any{"fmt": format, "attStmt": statement, "authData": authData})
	return strings.Join([]string{clientData, formatByteList(object), a.encodedID()}, "::")
}

// Authenticate returns the assertion that a browser submits for a WebAuthn login, given the data of
// the authentication callback.
func (a *Authenticator) Authenticate(callbackData map[string]any) string {
	a.SignCount++
	clientData := a.clientDataJSON("webauthn.get", callbackData)
	authData := a.authenticatorData(0)
	parts := []string{clientData, formatByteList(authData), formatByteList(a.sign(authData, clientData)), a.encodedID()}
	if a.UserHandle != "" {
		parts = append(parts, a.UserHandle)
	}
	return strings.Join(parts, "::")
}

func (a *Authenticator) encodedID() string { return base64.RawURLEncoding.EncodeToString(a.ID) }

// clientDataJSON builds the WebAuthn client data that a browser would send for the challenge in
// callbackData. kind is its type, "webauthn.create" or "webauthn.get".
func (a *Authenticator) clientDataJSON(kind string, callbackData map[string]any) string {
	challenge, err := base64.StdEncoding.DecodeString(fmt.Sprint(callbackData["challenge"]))
	if err != nil {
		panic(err)
	}
	encoded, err := json.Marshal(map[string]any{
		"type": kind, "challenge": base64.RawURLEncoding.EncodeToString(challenge), "origin": a.Origin, "crossOrigin": false,
	})
	if err != nil {
		panic(err)
	}
	return string(encoded)
}

// authenticatorData builds the WebAuthn authenticator data: the relying party ID hash, the flags
// and the signature counter.
func (a *Authenticator) authenticatorData(flags byte) []byte {
	rpIDHash := sha256.Sum256([]byte(a.Domain))
	if flags |= 0x01; !a.Unverified {
		flags |= 0x04
	}
	return binary.BigEndian.AppendUint32(append(rpIDHash[:], flags), a.SignCount)
}

// sign returns the WebAuthn signature over authData followed by the SHA-256 hash of clientData.
func (a *Authenticator) sign(authData []byte, clientData string) []byte {
	sum := sha256.Sum256([]byte(clientData))
	digest := sha256.Sum256(append(append([]byte{}, authData...), sum[:]...))
	signature, err := a.Key.Sign(nil, digest[:], crypto.SHA256)
	if err != nil {
		panic(err)
	}
	return signature
}

// cosePublicKey returns the public key in COSE format, and its COSE algorithm identifier.
func (a *Authenticator) cosePublicKey() (key []byte, algorithm int) {
	switch key := a.Key.Public().(type) {
	case *rsa.PublicKey:
		return encodeCBOR(map[int]any{1: 3, 3: -257, -1: key.N.Bytes(), -2: big.NewInt(int64(key.E)).Bytes()}), -257
	case *ecdsa.PublicKey:
		point, err := key.Bytes()
		if err != nil {
			panic(err)
		}
		return encodeCBOR(map[int]any{1: 2, 3: -7, -1: 1, -2: point[1:33], -3: point[33:]}), -7
	}
	panic(fmt.Sprintf("a key of type %T", a.Key))
}

func encodeCBOR(value any) []byte {
	raw, err := webauthncbor.Marshal(value)
	if err != nil {
		panic(err)
	}
	return raw
}

func formatByteList(raw []byte) string {
	return strings.ReplaceAll(passkey.FormatByteList(raw), " ", "")
}
