// Package passkeytest has an authenticator made of software.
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

// Authenticator has one credential, and the browser that asks it.
type Authenticator struct {
	// Key signs: on the curve P-256, or with RSA.
	Key crypto.Signer
	// ID names the credential.
	ID []byte
	// Count is how many signatures were made.
	Count uint32
	// Origin is the page that the browser shows, Domain the relying party's id.
	Origin, Domain string
	// Unverified says that nobody has proven to be the user.
	Unverified bool
	// Packed has the authenticator vouch for itself.
	Packed bool
	// Handle is the user that Make was given.
	Handle string
}

// New is an authenticator whose key and signatures are the same each time.
func New(seed byte) *Authenticator {
	scalar := make([]byte, 32)
	scalar[0], scalar[31] = 1, seed
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar)
	if err != nil {
		panic(err)
	}
	return &Authenticator{Key: key, ID: []byte{seed, 200, 3}, Origin: "https://login.example", Domain: "login.example"}
}

// Make is what a browser posts of a new credential, asked by the data of a callback.
func (a *Authenticator) Make(data map[string]any) string {
	a.Handle, _ = data["userId"].(string)
	client := a.client("webauthn.create", data)
	key, algorithm := a.public()
	about := a.about(0x40)
	about = append(about, make([]byte, 16)...)
	about = binary.BigEndian.AppendUint16(about, uint16(len(a.ID))) //nolint:gosec // some bytes
	about = append(append(about, a.ID...), key...)
	format, statement := "none", map[string]any{}
	if a.Packed {
		format, statement = "packed", map[string]any{"alg": algorithm, "sig": a.sign(about, client)}
	}
	object := encode(map[string]any{"fmt": format, "attStmt": statement, "authData": about})
	return strings.Join([]string{client, list(object), a.id()}, "::")
}

// Use is what a browser posts of a signature.
func (a *Authenticator) Use(data map[string]any) string {
	a.Count++
	client := a.client("webauthn.get", data)
	about := a.about(0)
	parts := []string{client, list(about), list(a.sign(about, client)), a.id()}
	if a.Handle != "" {
		parts = append(parts, a.Handle)
	}
	return strings.Join(parts, "::")
}

func (a *Authenticator) id() string { return base64.RawURLEncoding.EncodeToString(a.ID) }

func (a *Authenticator) client(kind string, data map[string]any) string {
	challenge, err := base64.StdEncoding.DecodeString(fmt.Sprint(data["challenge"]))
	if err != nil {
		panic(err)
	}
	text, err := json.Marshal(map[string]any{
		"type": kind, "challenge": base64.RawURLEncoding.EncodeToString(challenge), "origin": a.Origin, "crossOrigin": false,
	})
	if err != nil {
		panic(err)
	}
	return string(text)
}

// about is the authenticator's data: whom it signs for, how, and how often it has.
func (a *Authenticator) about(flags byte) []byte {
	domain := sha256.Sum256([]byte(a.Domain))
	if flags |= 0x01; !a.Unverified {
		flags |= 0x04
	}
	return binary.BigEndian.AppendUint32(append(domain[:], flags), a.Count)
}

func (a *Authenticator) sign(about []byte, client string) []byte {
	sum := sha256.Sum256([]byte(client))
	digest := sha256.Sum256(append(append([]byte{}, about...), sum[:]...))
	signature, err := a.Key.Sign(nil, digest[:], crypto.SHA256)
	if err != nil {
		panic(err)
	}
	return signature
}

// public is the key as authenticators write it, and its algorithm.
func (a *Authenticator) public() (key []byte, algorithm int) {
	switch key := a.Key.Public().(type) {
	case *rsa.PublicKey:
		return encode(map[int]any{1: 3, 3: -257, -1: key.N.Bytes(), -2: big.NewInt(int64(key.E)).Bytes()}), -257
	case *ecdsa.PublicKey:
		point, err := key.Bytes()
		if err != nil {
			panic(err)
		}
		return encode(map[int]any{1: 2, 3: -7, -1: 1, -2: point[1:33], -3: point[33:]}), -7
	}
	panic(fmt.Sprintf("a key of type %T", a.Key))
}

func encode(value any) []byte {
	raw, err := webauthncbor.Marshal(value)
	if err != nil {
		panic(err)
	}
	return raw
}

func list(raw []byte) string { return strings.ReplaceAll(passkey.Numbers(raw), " ", "") }
