package password

import (
	"context"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"time"

	"golang.org/x/crypto/scrypt"

	"sojourn/internal/users/identity"
)

// Size limits for salts and digests. Salts under 8 bytes would repeat between users, and a digest
// under 16 bytes could be matched by brute force without the real password.
const (
	minSaltBytes, maxSaltBytes     = 8, 128
	minDigestBytes, maxDigestBytes = 16, 64
)

// parsePHCParams parses a PHC parameter list such as "m=65536,t=3,p=4". The list must have exactly
// the given names, in that order. Each value is a 32-bit decimal number without a sign or leading
// zeros.
func parsePHCParams(encoded string, names ...string) ([]uint32, error) {
	fields := strings.Split(encoded, ",")
	if len(fields) != len(names) {
		return nil, fmt.Errorf("%w: expected the parameters %s", ErrHash, strings.Join(names, ","))
	}
	values := make([]uint32, len(names))
	for i, want := range names {
		name, digits, _ := strings.Cut(fields[i], "=")
		if name != want {
			return nil, fmt.Errorf("%w: expected the parameters %s", ErrHash, strings.Join(names, ","))
		}
		n, err := parseDecimal(digits)
		if err != nil {
			return nil, fmt.Errorf("parameter %s: %w", name, err)
		}
		values[i] = n
	}
	return values, nil
}

// parseDecimal parses an unsigned 32-bit decimal number and rejects leading zeros.
func parseDecimal(digits string) (uint32, error) {
	n, err := strconv.ParseUint(digits, 10, 32)
	if err != nil || strconv.FormatUint(n, 10) != digits {
		return 0, fmt.Errorf("%w: expected a decimal number below 2^32", ErrHash)
	}
	return uint32(n), nil
}

// decodeSaltAndDigest decodes the salt and digest of a hash from unpadded base64, and checks their
// lengths.
func decodeSaltAndDigest(salt64, digest64 string) (salt, digest []byte, err error) {
	salt, err = base64.RawStdEncoding.Strict().DecodeString(salt64)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: the salt is not base64", ErrHash)
	}
	digest, err = base64.RawStdEncoding.Strict().DecodeString(digest64)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: the digest is not base64", ErrHash)
	}
	if len(salt) < minSaltBytes || len(salt) > maxSaltBytes {
		return nil, nil, fmt.Errorf("%w: the salt has %d bytes, expected %d to %d", ErrHash, len(salt), minSaltBytes, maxSaltBytes)
	}
	if len(digest) < minDigestBytes || len(digest) > maxDigestBytes {
		return nil, nil, fmt.Errorf("%w: the digest has %d bytes, expected %d to %d", ErrHash, len(digest), minDigestBytes, maxDigestBytes)
	}
	return salt, digest, nil
}

// scryptHash is a parsed hash in passlib's format, "$scrypt$ln=17,r=8,p=1$<salt>$<digest>".
type scryptHash struct {
	ln, r, p     uint32
	salt, digest []byte
}

// The limits on ln and on r*p prevent overflow in the cost estimate. They also keep scrypt's two
// PBKDF2 steps negligible compared with its memory-hard step.
const (
	scryptMaxLn        = 30
	scryptMaxProduct   = 1 << 10
	scryptBlockBytes   = 128 // scrypt needs this much memory times N*r
	scryptTimePerBlock = 260 * time.Nanosecond
)

// parseScrypt parses and validates a scrypt hash of the form
// "$scrypt$ln=…,r=…,p=…$salt$digest".
func parseScrypt(encoded string) (scheme, error) {
	parts := strings.Split(encoded, "$")
	if len(parts) != 5 {
		return nil, fmt.Errorf("%w: expected $scrypt$ln=…,r=…,p=…$salt$digest", ErrHash)
	}
	n, err := parsePHCParams(parts[2], "ln", "r", "p")
	if err != nil {
		return nil, err
	}
	h := scryptHash{ln: n[0], r: n[1], p: n[2]}
	if h.ln < 1 || h.ln > scryptMaxLn || h.r < 1 || h.p < 1 || uint64(h.r)*uint64(h.p) > scryptMaxProduct {
		return nil, fmt.Errorf("%w: ln must be 1 to %d, and r times p must be 1 to %d",
			ErrHash, scryptMaxLn, scryptMaxProduct)
	}
	h.salt, h.digest, err = decodeSaltAndDigest(parts[3], parts[4])
	return h, err
}

// cost estimates the memory and time needed to verify a password against the hash.
func (h scryptHash) cost() Cost {
	blocks := int64(h.r) << h.ln
	return Cost{
		Memory: (blocks + int64(h.r)*int64(h.p)) * scryptBlockBytes,
		Time:   scaleDuration(float64(blocks)*float64(h.p), scryptTimePerBlock),
	}
}

func (h scryptHash) verify(_ context.Context, _ Argon2, password identity.Secret) (bool, error) {
	got, err := scrypt.Key([]byte(password), h.salt, 1<<h.ln, int(h.r), int(h.p), len(h.digest))
	if err != nil {
		return false, fmt.Errorf("derive with scrypt: %w", err)
	}
	return subtle.ConstantTimeCompare(got, h.digest) == 1, nil
}
