package clientside

import (
	"crypto"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"time"

	"sojourn/internal/redact"
)

// Derive returns the key of a label, size bytes, always the same, of the cluster secret that a
// generation names. Keys of two labels tell nothing about each other.
type Derive func(secret, label string, size int) []byte

func (d Derive) of(secret string) derived {
	return func(label string, size int) []byte { return d(secret, label, size) }
}

type derived func(label string, size int) []byte

// Labels of derived keys. One that changes makes everything worthless that its
// keys protect, so they never do.
const (
	labelAuthID    = "sojourn/1/authid-signing"
	labelTokenMark = "sojourn/1/token-mark"
	labelGrants    = "sojourn/1/oauth2-encryption"
	labelTokens    = "sojourn/1/client-side/" // purpose and algorithm follow
	labelSealing   = "sojourn/1/private-keys"
)

// secretSize is the length of the keys of AuthID, TokenMark and GrantEncryption, in bytes.
const secretSize = 32

// Secrets are the keys of AuthID, TokenMark or GrantEncryption at a time. They print as
// [redacted].
type Secrets struct {
	Active []byte
	// Others are accepted.
	Others [][]byte
}

// Format writes [redacted] for every verb, so that no format shows the bytes.
func (Secrets) Format(f fmt.State, _ rune)   { _, _ = io.WriteString(f, redact.Mark) }
func (Secrets) LogValue() slog.Value         { return slog.StringValue(redact.Mark) }
func (Secrets) MarshalText() ([]byte, error) { return []byte(redact.Mark), nil }

// Secrets derives the keys of p, which is AuthID, TokenMark or GrantEncryption.
func (r Ring) Secrets(p RingID, derive Derive, now time.Time) Secrets {
	label := map[RingID]string{AuthID: labelAuthID, TokenMark: labelTokenMark, GrantEncryption: labelGrants}[p]
	var s Secrets
	for _, g := range r.Accepted(now) {
		key := derive(g.Secret, generationOf(label, g.Number), secretSize)
		if g.Number == r.Active {
			s.Active = key
		} else {
			s.Others = append(s.Others, key)
		}
	}
	return s
}

// generationOf is the label of a generation. That of the first is what it was
// when there was no other.
func generationOf(label string, number uint32) string {
	if number == 1 {
		return label
	}
	return label + "/" + strconv.FormatUint(uint64(number), 10)
}

// ClientSide returns the keys of client-side tokens in the ring of p.
func (r Ring) ClientSide(p RingID, derive Derive, now time.Time) ([]Key, error) {
	tokens, algorithms := p.Tokens()
	var all []Key
	for _, g := range r.Accepted(now) {
		for _, a := range algorithms {
			k := Key{Purpose: tokens, Algorithm: a, Generation: g.Number, Active: g.Number == r.Active}
			if size := a.SecretSize(); size > 0 {
				k.Secret = derive(g.Secret, generationOf(labelTokens+tokens.String()+"/"+string(a), g.Number), size)
			} else if sealed := g.Private[a]; len(sealed) > 0 {
				private, err := unseal(derive.of(g.Secret), k.ID(), sealed)
				if err != nil {
					return nil, fmt.Errorf("private key %s: %w", k.ID(), err)
				}
				k.Private = private
			} else {
				continue
			}
			all = append(all, k)
		}
	}
	return all, nil
}

// Readable is the ring without private keys that do not open: the store may have been restored
// from a backup of another cluster, whose secret is not here.
func (r Ring) Readable(p RingID, derive Derive) Ring {
	all := slices.Clone(r.Generations)
	for i, g := range all {
		all[i].Private = maps.Clone(g.Private)
		for a, sealed := range g.Private {
			if _, err := unseal(derive.of(g.Secret), p.keyID(a, g.Number), sealed); err != nil {
				delete(all[i].Private, a)
			}
		}
	}
	return Ring{r.Active, all}
}

// rsaBits is the length of new RSA keys: 128 bits of strength (NIST SP 800-57).
const rsaBits = 3072

// grantRSABits is that of keys which sign with each sign-in, for some hours, and go: they take a
// third of the time.
const grantRSABits = 2048

// MakePrivate makes a private key for an algorithm of the purpose's next
// generation, sealed under a secret. An RSA key takes a second or so.
func (r Ring) MakePrivate(p RingID, a Algorithm, secret string, derive Derive, random io.Reader) ([]byte, error) {
	var private crypto.Signer
	var err error
	bits := rsaBits
	if p == GrantSigning {
		bits = grantRSABits
	}
	switch a {
	case RS256, PS256, OAEP:
		private, err = rsa.GenerateKey(random, bits)
	case ES256:
		private, err = ecdsa.GenerateKey(elliptic.P256(), random)
	case ES384:
		private, err = ecdsa.GenerateKey(elliptic.P384(), random)
	case ES512:
		private, err = ecdsa.GenerateKey(elliptic.P521(), random)
	default:
		return nil, fmt.Errorf("%s has no private key", a)
	}
	if err != nil {
		return nil, fmt.Errorf("generate a key for %s: %w", a, err)
	}
	return seal(derive.of(secret), p.keyID(a, r.Next()), private, random)
}

// keyID is what a sealed key is bound to.
func (p RingID) keyID(a Algorithm, generation uint32) string {
	tokens, _ := p.Tokens()
	if tokens == 0 {
		return string(p) + "." + string(a) + "." + strconv.FormatUint(uint64(generation), 10)
	}
	return Key{Purpose: tokens, Algorithm: a, Generation: generation}.ID()
}

// A sealed key is a version byte, a nonce, and the key in PKCS #8, encrypted
// with AES-256-GCM under a derived key; the key's id is authenticated with it.
const (
	sealVersion  = 1
	sealingNonce = 12
)

var errSealed = errors.New("it was not encrypted with this cluster's secret")

func sealing(derive derived) (cipher.AEAD, error) {
	block, err := aes.NewCipher(derive(labelSealing, secretSize))
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

func seal(derive derived, id string, private crypto.Signer, random io.Reader) ([]byte, error) {
	plain, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return nil, err
	}
	gcm, err := sealing(derive)
	if err != nil {
		return nil, err
	}
	out := make([]byte, 1+sealingNonce, 1+sealingNonce+len(plain)+gcm.Overhead())
	out[0] = sealVersion
	if _, err := io.ReadFull(random, out[1:]); err != nil {
		return nil, err
	}
	return gcm.Seal(out, out[1:], plain, []byte(id)), nil
}

func unseal(derive derived, id string, sealed []byte) (crypto.Signer, error) {
	if len(sealed) < 1+sealingNonce || sealed[0] != sealVersion {
		return nil, errSealed
	}
	gcm, err := sealing(derive)
	if err != nil {
		return nil, err
	}
	plain, err := gcm.Open(nil, sealed[1:1+sealingNonce], sealed[1+sealingNonce:], []byte(id))
	if err != nil {
		return nil, errSealed
	}
	key, err := x509.ParsePKCS8PrivateKey(plain)
	if err != nil {
		return nil, errSealed
	}
	private, ok := key.(crypto.Signer)
	if !ok {
		return nil, errSealed
	}
	return private, nil
}
