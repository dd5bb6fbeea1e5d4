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

// SecretHash is a client's secret as it is kept: "rounds$salt$digest", of PBKDF2-SHA256 or without
// rounds of SHA-256 alone. It prints as [redacted].
type SecretHash string

func (SecretHash) String() string { return redact.Mark }

// GoString is that of String, as is LogValue.
func (SecretHash) GoString() string { return redact.Mark }

// LogValue is described at GoString.
func (SecretHash) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

const (
	// guessable is below how many bytes a secret may be one that people have thought of. Those that
	// programs make are longer, and nobody finds them by trying: these need no work factor, and
	// each request of their client is spared one.
	guessable  = 20
	slowRounds = 20_000
	maxSecret  = 1024
)

// CheckClientSecret reports whether a text can be a client's secret.
func CheckClientSecret(secret string) error {
	switch {
	case secret == "":
		return errors.New("a secret is required")
	case len(secret) > maxSecret:
		return fmt.Errorf("the secret must not be longer than %d bytes", maxSecret)
	case !utf8.ValidString(secret) || strings.ContainsFunc(secret, unicode.IsControl):
		return errors.New("the secret must be valid UTF-8 without control characters")
	}
	return nil
}

// HashClientSecret makes what is kept of a secret. The salt is random.
func HashClientSecret(secret string, salt [16]byte) (SecretHash, error) {
	rounds := 0
	if len(secret) < guessable {
		rounds = slowRounds
	}
	digest, err := digestOf(secret, salt[:], rounds)
	if err != nil {
		return "", fmt.Errorf("hash client secret: %w", err)
	}
	b64 := base64.RawStdEncoding.EncodeToString
	return SecretHash(strconv.Itoa(rounds) + "$" + b64(salt[:]) + "$" + b64(digest)), nil
}

func digestOf(secret string, salt []byte, rounds int) ([]byte, error) {
	if rounds > 0 {
		return pbkdf2.Key(sha256.New, secret, salt, rounds, sha256.Size)
	}
	sum := sha256.Sum256(slices.Concat(salt, []byte(secret)))
	return sum[:], nil
}

// Of reports whether a hash was made of a secret.
func (h SecretHash) Of(secret string) bool {
	parts := strings.Split(string(h), "$")
	if len(parts) != 3 || len(secret) > maxSecret {
		return false
	}
	rounds, err := strconv.Atoi(parts[0])
	salt, saltErr := base64.RawStdEncoding.DecodeString(parts[1])
	want, wantErr := base64.RawStdEncoding.DecodeString(parts[2])
	if errors.Join(err, saltErr, wantErr) != nil || rounds < 0 || rounds > slowRounds || len(want) != sha256.Size {
		return false
	}
	got, err := digestOf(secret, salt, rounds)
	return err == nil && subtle.ConstantTimeCompare(got, want) == 1
}

// guessable reports whether a hash is of a secret that people may have thought of.
func (h SecretHash) guessable() bool { return h != "" && !strings.HasPrefix(string(h), "0$") }

// Guessable reports whether somebody who tries often enough may find a secret of the client's.
func (c *Client) Guessable() bool { return c.Secret.guessable() || c.OldSecret.guessable() }

// Proves reports whether a secret is the client's at a time. Public clients have none.
func (c *Client) Proves(secret string, now time.Time) bool {
	if c.Public {
		return false
	}
	return c.Secret.Of(secret) || now.Before(c.OldUntil) && c.OldSecret.Of(secret)
}
