package realm

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"sojourn/internal/redact"
)

// SecretHash is the stored hash of an OAuth client secret, in the format "rounds$salt$digest". The
// digest is PBKDF2-SHA256, or a single salted SHA-256 if rounds is 0. A SecretHash prints as
// [redacted].
type SecretHash string

func (SecretHash) String() string { return redact.Mark }

// GoString hides the hash from the %#v verb.
func (SecretHash) GoString() string { return redact.Mark }

// LogValue hides the hash from slog output.
func (SecretHash) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

const (
	// MinStrongSecretBytes is the length from which a client secret is assumed to be randomly
	// generated. Such a secret cannot be brute-forced, so it is hashed without a work factor, which
	// speeds up each token request. Shorter secrets are hashed with PBKDF2.
	MinStrongSecretBytes = 20
	pbkdf2Rounds         = 20_000
	maxSecretBytes       = 1024
)

// CheckClientSecret returns an error if secret is not acceptable as an OAuth client secret.
func CheckClientSecret(secret string) error {
	switch {
	case secret == "":
		return errors.New("a secret is required")
	case len(secret) > maxSecretBytes:
		return fmt.Errorf("the secret must not be longer than %d bytes", maxSecretBytes)
	case !utf8.ValidString(secret) || strings.ContainsFunc(secret, unicode.IsControl):
		return errors.New("the secret must be valid UTF-8 without control characters")
	case strings.HasPrefix(secret, "&{") && strings.HasSuffix(secret, "}"):
		return errors.New("the secret is a placeholder without a value: set it in the server's scripts.values")
	case (strings.HasPrefix(secret, "${") || strings.HasPrefix(secret, "{{")) && strings.HasSuffix(secret, "}"):
		return errors.New("the secret is a variable that nothing has replaced: in realm.yaml, write {fromEnv: NAME}")
	}
	return nil
}

// HashClientSecret hashes an OAuth client secret for storage. The salt must be random.
func HashClientSecret(secret string, salt [16]byte) (SecretHash, error) {
	rounds := 0
	if len(secret) < MinStrongSecretBytes {
		rounds = pbkdf2Rounds
	}
	digest, err := computeSecretDigest(secret, salt[:], rounds)
	if err != nil {
		return "", fmt.Errorf("hash client secret: %w", err)
	}
	b64 := base64.RawStdEncoding.EncodeToString
	return SecretHash(strconv.Itoa(rounds) + "$" + b64(salt[:]) + "$" + b64(digest[:])), nil
}

// computeSecretDigest hashes secret with PBKDF2-SHA256, or with a single salted SHA-256 if rounds
// is 0.
func computeSecretDigest(secret string, salt []byte, rounds int) (digest [sha256.Size]byte, err error) {
	if rounds > 0 {
		key, err := pbkdf2.Key(sha256.New, secret, slices.Clone(salt), rounds, sha256.Size) // the copy keeps the caller's salt on the stack
		copy(digest[:], key)
		return digest, err
	}
	var buf [128]byte // avoids an allocation for a generated secret
	return sha256.Sum256(append(append(buf[:0], salt...), secret...)), nil
}

// Verify reports whether h is the hash of secret, using a constant-time comparison.
func (h SecretHash) Verify(secret string) bool {
	if len(secret) > maxSecretBytes {
		return false
	}
	// The stored hash has the form "rounds$salt$digest". It is parsed without allocations, because
	// every token introspection verifies a client secret. With a missing or an extra "$", the
	// digest is invalid and verification fails.
	roundsText, rest, _ := strings.Cut(string(h), "$")
	saltText, digestText, _ := strings.Cut(rest, "$")
	var saltBuf, digestBuf [2 * sha256.Size]byte
	rounds, err := strconv.Atoi(roundsText)
	salt, saltErr := base64.RawStdEncoding.AppendDecode(saltBuf[:0], []byte(saltText))
	want, wantErr := base64.RawStdEncoding.AppendDecode(digestBuf[:0], []byte(digestText))
	if errors.Join(err, saltErr, wantErr) != nil || rounds < 0 || rounds > pbkdf2Rounds || len(want) != sha256.Size {
		return false
	}
	got, err := computeSecretDigest(secret, salt, rounds)
	return err == nil && subtle.ConstantTimeCompare(got[:], want) == 1
}

// isGuessable reports whether h is the hash of a short secret, which a person may have chosen.
func (h SecretHash) isGuessable() bool { return h != "" && !strings.HasPrefix(string(h), "0$") }

// HasGuessableSecret reports whether the client's current or previous secret is short enough to be
// brute-forced.
func (c *Client) HasGuessableSecret() bool {
	return c.Secret.isGuessable() || c.OldSecret.isGuessable()
}

// VerifySecret reports whether secret is the client's current secret, or its previous one if that
// has not expired at now. It returns false for public clients.
func (c *Client) VerifySecret(secret string, now time.Time) bool {
	if c.Public {
		return false
	}
	return c.Secret.Verify(secret) || now.Before(c.OldSecretExpiry) && c.OldSecret.Verify(secret)
}

// IsOldSecret reports whether secret, which VerifySecret has accepted, is the client's previous
// secret. known is false if the client has only one valid secret at now, or if the check would need a
// slow hash.
func (c *Client) IsOldSecret(secret string, now time.Time) (isOld, known bool) {
	if !now.Before(c.OldSecretExpiry) || c.Secret.isGuessable() {
		return false, false
	}
	return !c.Secret.Verify(secret), true
}
