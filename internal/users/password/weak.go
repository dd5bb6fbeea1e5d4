package password

import (
	"context"
	"crypto/md5" //nolint:gosec // MD5 is used only to verify imported LDAP hashes
	"crypto/pbkdf2"
	"crypto/sha1" //nolint:gosec // SHA-1 is used only to verify imported LDAP hashes
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"hash"
	"io"
	"strings"

	"sojourn/internal/users/identity"
)

// minIterations is the iteration count below which a PBKDF2 or crypt(3) hash is weak and is wrapped
// before it is stored.
const minIterations = 10_000

// weakHasher is a password hash function that can be fast enough to crack by brute force: a
// digest without a work factor, or PBKDF2, MD5 crypt or SHA-crypt with few iterations.
type weakHasher struct {
	name       string // name of the algorithm, such as "SHA" or "pbkdf2-sha256"
	iterations uint32 // iteration count, or zero for a plain digest of password and salt
	size       uint32 // length of the digest in bytes
	salt       []byte
}

// ldapDigests returns the plain hash functions that LDAP servers use for passwords, keyed by their
// scheme names (RFC 2307 and its extensions).
func ldapDigests() map[string]func() hash.Hash {
	return map[string]func() hash.Hash{"MD5": md5.New, "SHA": sha1.New, "SHA256": sha256.New, "SHA384": sha512.New384, "SHA512": sha512.New}
}

// compute returns the digest of the password and the salt.
func (w weakHasher) compute(password identity.Secret) ([]byte, error) {
	if w.isCrypt() {
		return w.computeCrypt(password)
	}
	if w.iterations > 0 {
		return pbkdf2.Key(digestKindByName(w.name).info().newHash, string(password), w.salt, int(w.iterations), int(w.size))
	}
	h := ldapDigests()[w.name]()
	h.Write([]byte(password))
	h.Write(w.salt)
	return h.Sum(nil), nil
}

func (w weakHasher) cost() Cost {
	if w.isCrypt() {
		return Cost{Memory: 4 << 10, Time: scaleDuration(float64(w.iterations), cryptTimePerRound)}
	}
	return Cost{Memory: 4 << 10, Time: scaleDuration(float64(w.iterations)+1, digestKindByName(w.name).info().timePerIteration)}
}

// weakHash is a parsed LDAP hash without a work factor, such as {SSHA}, or an MD5 crypt or SHA-crypt
// hash. It is stored as a wrappedHash unless it has at least minIterations rounds.
type weakHash struct {
	weakHasher
	digest []byte
}

// parseWeakHash parses the value that follows a scheme such as {SSHA}: base64 of the digest
// followed by the salt.
func parseWeakHash(kind, encoded string) (scheme, error) {
	name := kind
	if _, known := ldapDigests()[name]; !known {
		name = strings.TrimPrefix(kind, "S") // the leading S of a scheme such as SSHA means "salted"
	}
	combined, err := decodeBase64(encoded)
	size := ldapDigests()[name]().Size()
	if err != nil || len(combined) < size || len(combined) > size+maxSaltBytes {
		return nil, fmt.Errorf("%w: {%s} requires base64 of a %d-byte digest followed by its salt", ErrHash, kind, size)
	}
	return weakHash{weakHasher{name: name, size: uint32(size), salt: combined[size:]}, combined[:size]}, nil //nolint:gosec // a digest has at most 64 bytes
}

func (h weakHash) verify(_ context.Context, _ Argon2, password identity.Secret) (bool, error) {
	got, err := h.compute(password)
	return err == nil && subtle.ConstantTimeCompare(got, h.digest) == 1, err
}

// wrappedHash is the Argon2id hash of a weak hash's digest, which is as hard to crack as an
// Argon2id hash of the password itself. Its format is
// "$wrapped$SHA$i=0,l=20$<salt>$argon2id$v=19$m=19456,t=2,p=1$<salt>$<digest>".
type wrappedHash struct {
	inner weakHasher
	outer argon2Hash
}

const wrappedPrefix = "$wrapped$"

// parseWrapped parses a weak hash that Wrap has strengthened. It consists of the weak hash
// function's name, parameters and salt, followed by an Argon2id hash of the weak digest.
func parseWrapped(encoded string) (scheme, error) {
	parts := strings.SplitN(encoded, "$", 6)
	if len(parts) != 6 {
		return nil, fmt.Errorf("%w: expected %skind$i=…,l=…$salt$argon2id$…", ErrHash, wrappedPrefix)
	}
	n, err := parsePHCParams(parts[3], "i", "l")
	if err != nil {
		return nil, err
	}
	salt, err := base64.RawStdEncoding.Strict().DecodeString(parts[4])
	inner := weakHasher{parts[2], n[0], n[1], salt}
	if err != nil || !inner.isValid() {
		return nil, fmt.Errorf("%w: the wrapped hash function is unknown", ErrHash)
	}
	outer, err := parseArgon2("$" + parts[5])
	if err != nil {
		return nil, err
	}
	return wrappedHash{inner, outer.(argon2Hash)}, nil //nolint:forcetypeassert // parseArgon2 always returns an argon2Hash
}

// isValid reports whether w names a known hash function and has valid parameters for it.
func (w weakHasher) isValid() bool {
	if f, ok := findCryptFunction(w.name); ok {
		return f.accepts(w)
	}
	_, isPlainDigest := ldapDigests()[w.name]
	isPBKDF2 := w.name == "pbkdf2" || w.name == "pbkdf2-sha256" || w.name == "pbkdf2-sha512"
	return len(w.salt) <= maxSaltBytes && isPlainDigest == (w.iterations == 0) && isPBKDF2 != isPlainDigest && w.size >= minDigestBytes && w.size <= maxDigestBytes
}

func (h wrappedHash) encode() identity.Hash {
	in, out := h.inner, h.outer
	return identity.Hash(fmt.Sprintf("%s%s$i=%d,l=%d$%s", wrappedPrefix, in.name, in.iterations, in.size, base64.RawStdEncoding.EncodeToString(in.salt))) +
		formatArgon2id(out.params, out.salt, out.digest)
}

func (h wrappedHash) cost() Cost {
	inner, outer := h.inner.cost(), h.outer.cost()
	return Cost{Memory: outer.Memory, Time: inner.Time + outer.Time}
}

// verify reports whether the password matches. It hashes the password with the original weak
// function, and verifies that digest against the outer Argon2id hash.
func (h wrappedHash) verify(ctx context.Context, a Argon2, password identity.Secret) (bool, error) {
	inner, err := h.inner.compute(password)
	if err != nil {
		return false, err
	}
	return h.outer.verify(ctx, a, identity.Secret(inner))
}

// IsWeak reports whether a hash has little or no work factor, so that it could be cracked quickly
// if it leaked. Such a hash is passed through Wrap before it is stored.
func IsWeak(h identity.Hash) bool {
	_, _, weak := splitWeakHash(h)
	return weak
}

// splitWeakHash returns the hash function and digest of a password hash that is cheap to crack: a
// plain digest such as {SSHA}, or an iterated hash with too few iterations. weak is false for
// strong and invalid hashes.
func splitWeakHash(h identity.Hash) (w weakHasher, digest []byte, weak bool) {
	s, _, err := parse(h)
	if err != nil {
		return weakHasher{}, nil, false
	}
	switch s := s.(type) {
	case weakHash:
		return s.weakHasher, s.digest, s.iterations < minIterations
	case pbkdf2Hash:
		return weakHasher{s.kind.info().name, s.iterations, uint32(len(s.digest)), s.salt}, s.digest, s.iterations < minIterations //nolint:gosec // a digest has at most 64 bytes
	}
	return weakHasher{}, nil, false
}

// IsWrapped reports whether a hash was produced by Wrap.
func IsWrapped(h identity.Hash) bool { return strings.HasPrefix(string(h), wrappedPrefix) }

// Wrap strengthens a weak hash by hashing its digest with Argon2id, without knowing the password.
// The same password matches the result, which is as hard to crack as a new hash. Other hashes are
// returned unchanged.
func Wrap(ctx context.Context, impl Argon2, h identity.Hash, p Params, rand io.Reader) (identity.Hash, error) {
	w, digest, weak := splitWeakHash(h)
	if !weak {
		return h, nil
	}
	salt := make([]byte, newSaltBytes)
	if _, err := io.ReadFull(rand, salt); err != nil {
		return "", fmt.Errorf("generate salt: %w", err)
	}
	outer, err := impl.IDKey(ctx, digest, salt, p.Time, p.Memory, p.Threads, newDigestBytes)
	if err != nil {
		return "", err
	}
	return wrappedHash{w, argon2Hash{argon2id, p, salt, outer}}.encode(), nil
}
