package password

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"sojourn/internal/users/identity"
)

// Errors for invalid hashes. Their messages never contain any part of the hash.
var (
	// ErrHash means that a password hash is malformed or uses an unsupported scheme.
	ErrHash = errors.New("not a supported password hash")
	// ErrCost means that verifying a hash would need more time or memory than MaxCost allows.
	ErrCost = errors.New("password hash is too expensive to verify")
)

// Cost is the memory and CPU time needed to verify a password against a hash.
type Cost struct {
	// Memory is the number of bytes in use during the verification.
	Memory int64
	// Time is the estimated duration on one core of a 2023 server. It is computed only from the
	// hash's parameters, and is used for limits and in messages to operators.
	Time time.Duration
}

// MaxCost returns the limit on the cost of verifying one hash. It prevents denial of service: a
// hash can come from an import or a stolen administrator session, and any client can trigger its
// verification. The limit allows bcrypt up to cost 14, Argon2 up to 256 MiB with 9 passes, scrypt
// with N=2^17, r=8, p=5, 7.5 million rounds of PBKDF2-SHA256, and 750,000 rounds of SHA-crypt.
func MaxCost() Cost {
	return Cost{Memory: 256 << 20, Time: 1500 * time.Millisecond}
}

// check returns ErrCost if the cost exceeds MaxCost.
func (c Cost) check() error {
	limit := MaxCost()
	switch {
	case c.Memory > limit.Memory:
		return fmt.Errorf("%w: %d MiB per check, the maximum is %d MiB", ErrCost, c.Memory>>20, limit.Memory>>20)
	case c.Time > limit.Time:
		return fmt.Errorf("%w: about %s per check, the maximum is %s",
			ErrCost, c.Time.Round(10*time.Millisecond), limit.Time)
	}
	return nil
}

// scheme is a parsed password hash of one of the supported algorithms.
type scheme interface {
	// cost estimates the cost of verify from the hash's parameters, without hashing.
	cost() Cost
	// verify hashes the password and does a constant-time comparison with the stored digest. It
	// returns an error only if the hash function fails or ctx ends.
	verify(ctx context.Context, a Argon2, password identity.Secret) (bool, error)
}

// Verification is a validated password and a parsed hash, ready to be compared by Run.
type Verification struct {
	scheme   scheme
	password identity.Secret
}

// Prepare validates a password and parses the hash to compare it with, but does no hashing. It
// returns identity.ErrPassword, ErrHash or ErrCost if no comparison is possible.
//
// The supported formats are Argon2id and Argon2i as PHC strings, bcrypt ($2a, $2b, $2x, $2y),
// scrypt and PBKDF2 in passlib's format, MD5 crypt ($1, $apr1), SHA-crypt ($5, $6), yescrypt ($y),
// the LDAP schemes {PBKDF2}, {PBKDF2-HMAC-SHA256}, {PBKDF2-HMAC-SHA512}, {BCRYPT}, {ARGON2}, {SSHA}
// and its relatives, the formats that Canonical converts, and the output of Wrap.
func Prepare(h identity.Hash, password identity.Secret) (Verification, error) {
	if err := identity.CheckPassword(password); err != nil {
		return Verification{}, err
	}
	s, _, err := parse(h)
	if err != nil {
		return Verification{}, err
	}
	return Verification{scheme: s, password: password}, nil
}

// Cost returns the estimated memory and time that Run needs.
func (v Verification) Cost() Cost { return v.scheme.cost() }

// Run hashes the password and reports whether it matches the stored hash. A wrong password is not
// an error. The argument impl is the Argon2 implementation to use. Systems encode an accented
// letter as one or as two code points, so a password that does not match is also tried in Unicode
// forms NFC and NFD. A wrong password with such letters therefore costs two hashes, or three if it
// mixes both forms.
func (v Verification) Run(ctx context.Context, impl Argon2) (bool, error) {
	ok, err := v.scheme.verify(ctx, impl, v.password)
	if ok || err != nil {
		return ok, err
	}
	for _, form := range []norm.Form{norm.NFC, norm.NFD} {
		if form.IsNormalString(string(v.password)) {
			continue
		}
		if ok, err := v.scheme.verify(ctx, impl, identity.Secret(form.String(string(v.password)))); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

// Verify reports whether a password matches a hash. It calls Prepare and Run, with
// golang.org/x/crypto for Argon2.
func Verify(h identity.Hash, password identity.Secret) (bool, error) {
	v, err := Prepare(h, password)
	if err != nil {
		return false, err
	}
	return v.Run(context.Background(), StandardArgon2{})
}

// Check returns an error unless the hash has a supported format and its cost is within MaxCost. A
// hash that passes may still be weak (see IsWeak), and must then be wrapped before it is stored.
func Check(h identity.Hash) error {
	_, _, err := parse(h)
	return err
}

// Hash hashes a password with Argon2id from golang.org/x/crypto. See HashWith.
func Hash(password identity.Secret, p Params, rand io.Reader) (identity.Hash, error) {
	return HashWith(context.Background(), StandardArgon2{}, password, p, rand)
}

// HashWith hashes a password with Argon2id, using the given implementation and a salt from rand. It
// returns identity.ErrPassword for an invalid password, or the error of Params.Check, impl or rand.
func HashWith(ctx context.Context, impl Argon2, password identity.Secret, p Params, rand io.Reader) (identity.Hash, error) {
	if err := identity.CheckPassword(password); err != nil {
		return "", err
	}
	if err := p.Check(); err != nil {
		return "", err
	}
	salt := make([]byte, newSaltBytes)
	if _, err := io.ReadFull(rand, salt); err != nil {
		return "", fmt.Errorf("generate salt: %w", err)
	}
	digest, err := impl.IDKey(ctx, []byte(password), salt, p.Time, p.Memory, p.Threads, newDigestBytes)
	if err != nil {
		return "", err
	}
	return formatArgon2id(p, salt, digest), nil
}

// Decoy returns a dummy hash that matches no password and takes as long to verify as a real hash
// with parameters p. Verifying it for unknown users keeps response times from revealing which users
// exist.
func Decoy(p Params, rand io.Reader) (identity.Hash, error) {
	var random [newSaltBytes + newDigestBytes]byte
	if _, err := io.ReadFull(rand, random[:]); err != nil {
		return "", fmt.Errorf("generate decoy hash: %w", err)
	}
	return formatArgon2id(p, random[:newSaltBytes], random[newSaltBytes:]), nil
}

// NeedsRehash reports whether a hash is weaker than a new hash with parameters p: it is not
// Argon2id, or it uses less memory or fewer passes. It returns false for an invalid hash, which no
// password matches.
func NeedsRehash(h identity.Hash, p Params) bool {
	s, _, err := parse(h)
	if err != nil {
		return false
	}
	a, ok := s.(argon2Hash)
	return !ok || a.kind != argon2id || a.params.Memory < p.Memory || a.params.Time < p.Time
}

// maxHashBytes is the maximum length of an encoded hash. The limits on salt and digest allow about
// 450 bytes.
const maxHashBytes = 512

// parse parses a hash in any supported format, and also returns it in canonical format. It rejects
// a hash whose cost exceeds MaxCost.
func parse(h identity.Hash) (s scheme, encoded string, err error) {
	if len(h) > maxHashBytes {
		return nil, "", fmt.Errorf("%w: it has %d bytes, the maximum is %d", ErrHash, len(h), maxHashBytes)
	}
	// No valid password hash contains whitespace, control characters or non-ASCII characters.
	// Reject them before decoding, because Go's base64 decoder would silently skip newlines.
	if strings.ContainsFunc(string(h), func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, "", fmt.Errorf("%w: it contains spaces, control characters or non-ASCII characters", ErrHash)
	}
	s, encoded, err = parseAnyFormat(string(h))
	if err == nil {
		err = s.cost().check()
	}
	if err != nil {
		return nil, "", err
	}
	return s, encoded, nil
}

// parseCanonical parses a hash in one of the formats that are stored without conversion.
func parseCanonical(encoded string) (scheme, error) {
	switch {
	case encoded == "":
		return nil, fmt.Errorf("%w: it is empty", ErrHash)
	case IsWrapped(identity.Hash(encoded)):
		return parseWrapped(encoded)
	case encoded[0] == '{':
		return parseLDAPScheme(encoded)
	case strings.HasPrefix(encoded, "$2"):
		return parseBcrypt(encoded)
	case encoded[0] != '$':
		return nil, fmt.Errorf("%w: expected $scheme$… or {SCHEME}…; plaintext passwords are not accepted", ErrHash)
	}
	kind, _, _ := strings.Cut(encoded[1:], "$")
	switch kind {
	case string(argon2id), string(argon2i):
		return parseArgon2(encoded)
	case "scrypt":
		return parseScrypt(encoded)
	case "pbkdf2", "pbkdf2-sha1", "pbkdf2-sha256", "pbkdf2-sha512":
		return parsePasslibPBKDF2(encoded)
	case "1", "apr1", "5", "6":
		return parseCrypt(encoded)
	case "y":
		return parseYescrypt(encoded)
	}
	return nil, fmt.Errorf("%w: unknown scheme", ErrHash)
}

// parseLDAPScheme parses a hash of the form "{SCHEME}…" (RFC 2307). The scheme is
// case-insensitive.
func parseLDAPScheme(encoded string) (scheme, error) {
	kind, rest, ok := strings.Cut(encoded[1:], "}")
	if !ok {
		return nil, fmt.Errorf("%w: the scheme has no closing brace", ErrHash)
	}
	switch strings.ToUpper(kind) {
	case "PBKDF2", "PBKDF2-HMAC-SHA1":
		return parseLDAPPBKDF2(rest, sha1Digest)
	case "PBKDF2-HMAC-SHA256":
		return parseLDAPPBKDF2(rest, sha256Digest)
	case "PBKDF2-HMAC-SHA512":
		return parseLDAPPBKDF2(rest, sha512Digest)
	case "BCRYPT":
		return parseBcrypt(rest)
	case "ARGON2":
		return parseArgon2(rest)
	case "SHA", "SSHA", "SHA256", "SSHA256", "SHA384", "SSHA384", "SHA512", "SSHA512", "MD5", "SMD5":
		return parseWeakHash(strings.ToUpper(kind), rest)
	case "CRYPT", "CLEAR":
		return nil, fmt.Errorf("%w: {%s} cannot be verified; set a new password for this user", ErrHash, strings.ToUpper(kind))
	}
	return nil, fmt.Errorf("%w: unknown scheme", ErrHash)
}
