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

// DeriveFunc deterministically derives a key of size bytes for label from the cluster secret that
// secretID identifies. Keys for different labels are independent.
type DeriveFunc func(secretID, label string, size int) []byte

func (d DeriveFunc) forSecret(secretID string) labelDeriveFunc {
	return func(label string, size int) []byte { return d(secretID, label, size) }
}

type labelDeriveFunc func(label string, size int) []byte

// Labels for key derivation. They must never change, because a new label would invalidate
// everything that the old keys protect.
const (
	labelAuthID      = "sojourn/1/authid-signing"
	labelTokenMAC    = "sojourn/1/token-mark"
	labelGrants      = "sojourn/1/oauth2-encryption"
	labelTokens      = "sojourn/1/client-side/" // prefix; the token purpose and algorithm are appended
	labelPrivateKeys = "sojourn/1/private-keys"
)

// secretSize is the length of the keys in the AuthID, TokenMAC and GrantEncryption rings, in bytes.
const secretSize = 32

// Secrets holds the currently accepted symmetric keys of the AuthID, TokenMAC or GrantEncryption
// ring. It prints as [redacted].
type Secrets struct {
	Active []byte
	// Others holds the keys that are accepted for verifying or decrypting, but do not protect new
	// tokens.
	Others [][]byte
}

// Format prints [redacted] for every verb, so that key material never reaches logs.
func (Secrets) Format(f fmt.State, _ rune)   { _, _ = io.WriteString(f, redact.Mark) }
func (Secrets) LogValue() slog.Value         { return slog.StringValue(redact.Mark) }
func (Secrets) MarshalText() ([]byte, error) { return []byte(redact.Mark), nil }

// DeriveSecrets derives the symmetric keys of all key generations that are valid at the time now.
// id must name the ring that signs login authIds (AuthID), authenticates server-side session tokens
// (TokenMAC) or encrypts OAuth tokens (GrantEncryption).
func (r Ring) DeriveSecrets(id RingID, derive DeriveFunc, now time.Time) Secrets {
	label := map[RingID]string{AuthID: labelAuthID, TokenMAC: labelTokenMAC, GrantEncryption: labelGrants}[id]
	var s Secrets
	for _, g := range r.Accepted(now) {
		key := derive(g.Secret, generationLabel(label, g.Number), secretSize)
		if g.Number == r.Active {
			s.Active = key
		} else {
			s.Others = append(s.Others, key)
		}
	}
	return s
}

// generationLabel returns the key derivation label for a generation. Generation 1 uses the label
// without a suffix, so that keys from before rotation was supported stay the same.
func generationLabel(label string, number uint32) string {
	if number == 1 {
		return label
	}
	return label + "/" + strconv.FormatUint(uint64(number), 10)
}

// ClientSideKeys returns the keys for client-side tokens from all generations that are accepted at
// now. It derives the symmetric keys and decrypts the private keys.
func (r Ring) ClientSideKeys(id RingID, derive DeriveFunc, now time.Time) ([]Key, error) {
	purpose, algorithms := id.PurposeAndAlgorithms()
	var keys []Key
	for _, g := range r.Accepted(now) {
		for _, a := range algorithms {
			k := Key{Purpose: purpose, Algorithm: a, Generation: g.Number, Active: g.Number == r.Active}
			if size := a.SecretSize(); size > 0 {
				k.Secret = derive(g.Secret, generationLabel(labelTokens+purpose.String()+"/"+string(a), g.Number), size)
			} else if sealed := g.Private[a]; len(sealed) > 0 {
				private, err := openPrivateKey(derive.forSecret(g.Secret), k.ID(), sealed)
				if err != nil {
					return nil, fmt.Errorf("private key %s: %w", k.ID(), err)
				}
				k.Private = private
			} else {
				continue
			}
			keys = append(keys, k)
		}
	}
	return keys, nil
}

// WithoutUnreadableKeys returns a copy of the ring without the private keys that cannot be
// decrypted. Such keys exist if the store was restored from the backup of a cluster with a
// different secret.
func (r Ring) WithoutUnreadableKeys(id RingID, derive DeriveFunc) Ring {
	generations := slices.Clone(r.Generations)
	for i, g := range generations {
		generations[i].Private = maps.Clone(g.Private)
		for a, sealed := range g.Private {
			if _, err := openPrivateKey(derive.forSecret(g.Secret), id.keyID(a, g.Number), sealed); err != nil {
				delete(generations[i].Private, a)
			}
		}
	}
	return Ring{r.Active, generations}
}

// rsaBits is the size of new RSA keys. It provides 128 bits of security (NIST SP 800-57).
const rsaBits = 3072

// grantRSABits is the size of the RSA keys that sign ID tokens. These keys sign at every login and
// their signatures matter for only a few hours, so a smaller size is used, which signs in a third
// of the time.
const grantRSABits = 2048

// GeneratePrivateKey generates a private key for the ring's next generation, and returns it
// encrypted with a key derived from the cluster secret secretID. Generating an RSA key takes about
// a second.
func (r Ring) GeneratePrivateKey(id RingID, a Algorithm, secretID string, derive DeriveFunc, random io.Reader) ([]byte, error) {
	return Generation{Number: r.NextGeneration(), Secret: secretID}.generatePrivateKey(id, a, derive, random)
}

func (g Generation) generatePrivateKey(id RingID, a Algorithm, derive DeriveFunc, random io.Reader) ([]byte, error) {
	var private crypto.Signer
	var err error
	bits := rsaBits
	if id == GrantSigning {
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
	return sealPrivateKey(derive.forSecret(g.Secret), id.keyID(a, g.Number), private, random)
}

// keyID returns the ID of a private key in this ring. The ID is the additional authenticated data
// when the key is encrypted.
func (id RingID) keyID(a Algorithm, generation uint32) string {
	purpose, _ := id.PurposeAndAlgorithms()
	if purpose == 0 {
		return string(id) + "." + string(a) + "." + strconv.FormatUint(uint64(generation), 10)
	}
	return Key{Purpose: purpose, Algorithm: a, Generation: generation}.ID()
}

// An encrypted private key consists of a version byte, a nonce, and the PKCS #8 key encrypted with
// AES-256-GCM under a derived key. The key's ID is the additional authenticated data.
const (
	sealedKeyVersion   = 1
	sealedKeyNonceSize = 12
)

var errCannotDecryptKey = errors.New("it was not encrypted with this cluster's secret")

// newPrivateKeyAEAD returns the AES-256-GCM cipher that encrypts stored private keys. Its key is
// derived from the cluster secret.
func newPrivateKeyAEAD(derive labelDeriveFunc) (cipher.AEAD, error) {
	block, err := aes.NewCipher(derive(labelPrivateKeys, secretSize))
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

// sealPrivateKey encrypts a private key for storage, and binds the ciphertext to keyID.
func sealPrivateKey(derive labelDeriveFunc, keyID string, private crypto.Signer, random io.Reader) ([]byte, error) {
	plaintext, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return nil, err
	}
	gcm, err := newPrivateKeyAEAD(derive)
	if err != nil {
		return nil, err
	}
	out := make([]byte, 1+sealedKeyNonceSize, 1+sealedKeyNonceSize+len(plaintext)+gcm.Overhead())
	out[0] = sealedKeyVersion
	if _, err := io.ReadFull(random, out[1:]); err != nil {
		return nil, err
	}
	return gcm.Seal(out, out[1:], plaintext, []byte(keyID)), nil
}

// openPrivateKey decrypts a private key that sealPrivateKey encrypted with the same cluster secret
// and keyID.
func openPrivateKey(derive labelDeriveFunc, keyID string, sealed []byte) (crypto.Signer, error) {
	if len(sealed) < 1+sealedKeyNonceSize || sealed[0] != sealedKeyVersion {
		return nil, errCannotDecryptKey
	}
	gcm, err := newPrivateKeyAEAD(derive)
	if err != nil {
		return nil, err
	}
	plaintext, err := gcm.Open(nil, sealed[1:1+sealedKeyNonceSize], sealed[1+sealedKeyNonceSize:], []byte(keyID))
	if err != nil {
		return nil, errCannotDecryptKey
	}
	key, err := x509.ParsePKCS8PrivateKey(plaintext)
	if err != nil {
		return nil, errCannotDecryptKey
	}
	private, ok := key.(crypto.Signer)
	if !ok {
		return nil, errCannotDecryptKey
	}
	return private, nil
}
