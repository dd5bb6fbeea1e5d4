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

// Limits on the parts of a hash, in bytes. Salts under 8 bytes repeat between
// users; a digest under 16 can be guessed instead of the password.
const (
	minSalt, maxSalt     = 8, 128
	minDigest, maxDigest = 16, 64
)

// phcParams reads "m=65536,t=3,p=4": exactly the names given, in that order,
// each a decimal number without sign, leading zero or overflow.
func phcParams(text string, names ...string) ([]uint32, error) {
	fields := strings.Split(text, ",")
	if len(fields) != len(names) {
		return nil, fmt.Errorf("%w: expected the parameters %s", ErrHash, strings.Join(names, ","))
	}
	values := make([]uint32, len(names))
	for i, field := range fields {
		name, digits, _ := strings.Cut(field, "=")
		if name != names[i] {
			return nil, fmt.Errorf("%w: expected the parameters %s", ErrHash, strings.Join(names, ","))
		}
		n, err := decimal(digits)
		if err != nil {
			return nil, fmt.Errorf("parameter %s: %w", name, err)
		}
		values[i] = n
	}
	return values, nil
}

func decimal(digits string) (uint32, error) {
	n, err := strconv.ParseUint(digits, 10, 32)
	if err != nil || strconv.FormatUint(n, 10) != digits {
		return 0, fmt.Errorf("%w: expected a decimal number below 2^32", ErrHash)
	}
	return uint32(n), nil
}

// saltAndDigest decodes the last two fields of a "$"-separated hash, base64
// without padding.
func saltAndDigest(salt64, digest64 string) (salt, digest []byte, err error) {
	salt, err = base64.RawStdEncoding.Strict().DecodeString(salt64)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: the salt is not base64", ErrHash)
	}
	digest, err = base64.RawStdEncoding.Strict().DecodeString(digest64)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: the digest is not base64", ErrHash)
	}
	if len(salt) < minSalt || len(salt) > maxSalt {
		return nil, nil, fmt.Errorf("%w: the salt has %d bytes, expected %d to %d", ErrHash, len(salt), minSalt, maxSalt)
	}
	if len(digest) < minDigest || len(digest) > maxDigest {
		return nil, nil, fmt.Errorf("%w: the digest has %d bytes, expected %d to %d", ErrHash, len(digest), minDigest, maxDigest)
	}
	return salt, digest, nil
}

// scryptHash is "$scrypt$ln=17,r=8,p=1$<salt>$<digest>", as passlib writes it.
type scryptHash struct {
	ln, r, p     uint32
	salt, digest []byte
}

// Bounds on ln, and on r times p: they keep the products below free of
// overflow, and the PBKDF2 at both ends of scrypt small beside its middle.
const (
	scryptMaxLn      = 30
	scryptMaxProduct = 1 << 10
	scryptBlock      = 128 // bytes, for each of N times r
	scryptMix        = 260 * time.Nanosecond
)

func parseScrypt(text string) (scheme, error) {
	parts := strings.Split(text, "$")
	if len(parts) != 5 {
		return nil, fmt.Errorf("%w: expected $scrypt$ln=…,r=…,p=…$salt$digest", ErrHash)
	}
	n, err := phcParams(parts[2], "ln", "r", "p")
	if err != nil {
		return nil, err
	}
	h := scryptHash{ln: n[0], r: n[1], p: n[2]}
	if h.ln < 1 || h.ln > scryptMaxLn || h.r < 1 || h.p < 1 || uint64(h.r)*uint64(h.p) > scryptMaxProduct {
		return nil, fmt.Errorf("%w: ln must be 1 to %d, and r times p must be 1 to %d",
			ErrHash, scryptMaxLn, scryptMaxProduct)
	}
	h.salt, h.digest, err = saltAndDigest(parts[3], parts[4])
	return h, err
}

func (h scryptHash) cost() Cost {
	blocks := int64(h.r) << h.ln
	return Cost{
		Memory: (blocks + int64(h.r)*int64(h.p)) * scryptBlock,
		Time:   times(float64(blocks)*float64(h.p), scryptMix),
	}
}

func (h scryptHash) verify(_ context.Context, _ Argon2, password identity.Secret) (bool, error) {
	got, err := scrypt.Key([]byte(password), h.salt, 1<<h.ln, int(h.r), int(h.p), len(h.digest))
	if err != nil {
		return false, fmt.Errorf("derive with scrypt: %w", err)
	}
	return subtle.ConstantTimeCompare(got, h.digest) == 1, nil
}
