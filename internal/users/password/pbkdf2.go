package password

import (
	"context"
	"crypto/pbkdf2"
	"crypto/sha1" //nolint:gosec // SHA-1 is used only to verify imported PBKDF2 hashes
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"hash"
	"strings"
	"time"

	"sojourn/internal/users/identity"
)

// digestKind identifies the hash function that PBKDF2 uses.
type digestKind int

const (
	sha1Digest digestKind = iota
	sha256Digest
	sha512Digest
)

// digestInfo describes a hash function for use with PBKDF2.
type digestInfo struct {
	name             string // scheme name in passlib's format
	newHash          func() hash.Hash
	size             int
	timePerIteration time.Duration // estimated time of one PBKDF2 iteration
}

// info returns the PBKDF2 scheme name, constructor, digest size and estimated time per iteration of
// the hash function d.
func (d digestKind) info() digestInfo {
	switch d {
	case sha1Digest:
		return digestInfo{"pbkdf2", sha1.New, sha1.Size, 200 * time.Nanosecond}
	case sha256Digest:
		return digestInfo{"pbkdf2-sha256", sha256.New, sha256.Size, 200 * time.Nanosecond}
	default:
		return digestInfo{"pbkdf2-sha512", sha512.New, sha512.Size, 500 * time.Nanosecond}
	}
}

// pbkdf2Hash is a parsed PBKDF2 hash, from passlib's or the LDAP format. The digest is at most one
// output block long, so the iteration count alone determines the cost.
type pbkdf2Hash struct {
	kind         digestKind
	iterations   uint32
	salt, digest []byte
}

// parsePasslibPBKDF2 parses "$pbkdf2-sha256$29000$<salt>$<digest>", whose base64 has no padding and
// uses "." for "+". The prefix "$pbkdf2$" means SHA-1.
func parsePasslibPBKDF2(encoded string) (scheme, error) {
	parts := strings.Split(encoded, "$")
	if len(parts) != 5 {
		return nil, fmt.Errorf("%w: expected $pbkdf2-sha256$iterations$salt$digest", ErrHash)
	}
	kind := sha1Digest
	switch parts[1] {
	case "pbkdf2-sha256":
		kind = sha256Digest
	case "pbkdf2-sha512":
		kind = sha512Digest
	}
	plus := strings.NewReplacer(".", "+")
	salt, digest, err := decodeSaltAndDigest(plus.Replace(parts[3]), plus.Replace(parts[4]))
	if err != nil {
		return nil, err
	}
	return newPBKDF2(kind, parts[2], salt, digest)
}

// parseLDAPPBKDF2 parses "10000:<base64 of digest followed by salt>", the format of ForgeRock and
// Ping directory servers.
func parseLDAPPBKDF2(value string, kind digestKind) (scheme, error) {
	iterations, encoded, ok := strings.Cut(value, ":")
	if !ok {
		return nil, fmt.Errorf("%w: expected {PBKDF2…}iterations:base64", ErrHash)
	}
	combined, err := base64.StdEncoding.Strict().DecodeString(encoded)
	if err != nil {
		return nil, fmt.Errorf("%w: digest and salt are not base64", ErrHash)
	}
	size := kind.info().size
	if len(combined) < size+minSaltBytes || len(combined) > size+maxSaltBytes {
		return nil, fmt.Errorf("%w: digest and salt have %d bytes, expected %d to %d",
			ErrHash, len(combined), size+minSaltBytes, size+maxSaltBytes)
	}
	return newPBKDF2(kind, iterations, combined[size:], combined[:size])
}

// newPBKDF2 builds a verifiable PBKDF2 hash from its parsed parts. It returns ErrHash if the
// decimal iteration count or the digest's length is invalid.
func newPBKDF2(kind digestKind, iterations string, salt, digest []byte) (scheme, error) {
	n, err := parseDecimal(iterations)
	if err != nil || n == 0 {
		return nil, fmt.Errorf("%w: the iteration count must be a positive decimal number", ErrHash)
	}
	if len(digest) < minDigestBytes || len(digest) > kind.info().size {
		return nil, fmt.Errorf("%w: the digest has %d bytes, expected %d to %d", ErrHash, len(digest), minDigestBytes, kind.info().size)
	}
	return pbkdf2Hash{kind: kind, iterations: n, salt: salt, digest: digest}, nil
}

func (h pbkdf2Hash) cost() Cost {
	return Cost{Memory: 4 << 10, Time: scaleDuration(float64(h.iterations), h.kind.info().timePerIteration)}
}

func (h pbkdf2Hash) verify(_ context.Context, _ Argon2, password identity.Secret) (bool, error) {
	got, err := pbkdf2.Key(h.kind.info().newHash, string(password), h.salt, int(h.iterations), len(h.digest))
	if err != nil {
		return false, fmt.Errorf("derive with PBKDF2: %w", err)
	}
	return subtle.ConstantTimeCompare(got, h.digest) == 1, nil
}
