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

// What is wrong with a hash. None of the texts holds any of it.
var (
	// ErrHash says that a text is no hash that can be checked: of a kind that
	// is not supported, or malformed.
	ErrHash = errors.New("not a supported password hash")
	// ErrCost says that a hash asks for more work or memory than a check may
	// take.
	ErrCost = errors.New("password hash is too expensive to verify")
)

// Cost is what one check of a hash takes.
type Cost struct {
	// Memory is held during the check, in bytes.
	Memory int64
	// Time is what the check takes on one core of a server of 2023. It is an
	// estimate from the parameters alone, for limits and for operators.
	Time time.Duration
}

// MaxCost bounds every check. A hash comes from outside (an import, a stolen
// administrator's session), and each check of it is work that anybody may ask
// for, so what a hash says of its own cost is not believed beyond this. It
// lets through bcrypt up to cost 14, argon2 up to 256 MiB with 9 passes,
// scrypt with N=2^17, r=8, p=5 and 7.5 million rounds of PBKDF2-SHA256.
func MaxCost() Cost {
	return Cost{Memory: 256 << 20, Time: 1500 * time.Millisecond}
}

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

// scheme is a parsed hash: everything that a check needs but the password.
type scheme interface {
	// cost is known before any work is done.
	cost() Cost
	// verify compares in constant time. Its error is a fault of the hash
	// function itself, or ctx's.
	verify(ctx context.Context, a Argon2, password identity.Secret) (bool, error)
}

// Verification is a password and the hash that it is compared with, both
// understood.
type Verification struct {
	scheme   scheme
	password identity.Secret
}

// Prepare reads a hash to verify a password by. It costs no hashing.
// identity.ErrPassword, ErrHash and ErrCost say that there is nothing to compare.
//
// Understood are argon2id and argon2i as PHC strings, bcrypt ($2a, $2b, $2x, $2y),
// scrypt and PBKDF2 as passlib writes them, the directory forms {PBKDF2},
// {PBKDF2-HMAC-SHA256}, {PBKDF2-HMAC-SHA512}, {BCRYPT}, {ARGON2}, {SSHA} and its family,
// what Canonical puts into these words, and what Wrap has made.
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

// Cost is what Run takes.
func (v Verification) Cost() Cost { return v.scheme.cost() }

// Run hashes the password, by a where the hash is argon2, and reports whether it is the
// one that the hash was made of. A wrong password is no error.
//
// Systems write an accented letter as one character or as two, and the hash may have
// been made on another one. So a password with such letters that does not match is
// tried composed and decomposed as well: a wrong one costs a second hash, and a third
// if it mixes both.
func (v Verification) Run(ctx context.Context, a Argon2) (bool, error) {
	ok, err := v.scheme.verify(ctx, a, v.password)
	if ok || err != nil {
		return ok, err
	}
	for _, form := range []norm.Form{norm.NFC, norm.NFD} {
		if form.IsNormalString(string(v.password)) {
			continue
		}
		if ok, err := v.scheme.verify(ctx, a, identity.Secret(form.String(string(v.password)))); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

// Verify is Prepare and Run by golang.org/x/crypto.
func Verify(h identity.Hash, password identity.Secret) (bool, error) {
	v, err := Prepare(h, password)
	if err != nil {
		return false, err
	}
	return v.Run(context.Background(), Crypto{})
}

// Check reports whether h can be verified: whether Prepare understands it and a
// verification may spend what it costs. One that is Weak is stored as Wrap makes it.
func Check(h identity.Hash) error {
	_, _, err := parse(h)
	return err
}

// Make is MakeBy golang.org/x/crypto.
func Make(password identity.Secret, p Params, rand io.Reader) (identity.Hash, error) {
	return MakeBy(context.Background(), Crypto{}, password, p, rand)
}

// MakeBy hashes password with argon2id by a, and a salt that is read from rand. Its
// errors are identity.ErrPassword, those of Params.Check, and a's and rand's own.
func MakeBy(ctx context.Context, a Argon2, password identity.Secret, p Params, rand io.Reader) (identity.Hash, error) {
	if err := identity.CheckPassword(password); err != nil {
		return "", err
	}
	if err := p.Check(); err != nil {
		return "", err
	}
	salt := make([]byte, madeSalt)
	if _, err := io.ReadFull(rand, salt); err != nil {
		return "", fmt.Errorf("generate salt: %w", err)
	}
	digest, err := a.IDKey(ctx, []byte(password), salt, p.Time, p.Memory, p.Threads, madeDigest)
	if err != nil {
		return "", err
	}
	return formatArgon2id(p, salt, digest), nil
}

// Decoy is a hash of no password, to verify one against where there is no user: it
// takes as long as a hash that was made with p.
func Decoy(p Params, rand io.Reader) (identity.Hash, error) {
	var random [madeSalt + madeDigest]byte
	if _, err := io.ReadFull(rand, random[:]); err != nil {
		return "", fmt.Errorf("generate decoy hash: %w", err)
	}
	return formatArgon2id(p, random[:madeSalt], random[madeSalt:]), nil
}

// Outdated reports whether h is weaker than a hash that Make would give under
// p: of another kind, or of less memory or fewer passes. A text that is no
// hash is not outdated; it matches nothing.
func Outdated(h identity.Hash, p Params) bool {
	s, _, err := parse(h)
	if err != nil {
		return false
	}
	a, ok := s.(argon2Hash)
	return !ok || a.kind != argon2id || a.params.Memory < p.Memory || a.params.Time < p.Time
}

// maxHash bounds the text of a hash, in bytes; the longest that the limits on
// salt and digest allow is about 450.
const maxHash = 512

// parse reads a hash, which text is in our words, and refuses one that costs too much.
func parse(h identity.Hash) (s scheme, text string, err error) {
	if len(h) > maxHash {
		return nil, "", fmt.Errorf("%w: it has %d bytes, the maximum is %d", ErrHash, len(h), maxHash)
	}
	// Go's base64 skips line ends, which no hash has.
	if strings.ContainsFunc(string(h), func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, "", fmt.Errorf("%w: it contains spaces, control characters or non-ASCII characters", ErrHash)
	}
	s, text, err = understand(string(h))
	if err == nil {
		err = s.cost().check()
	}
	if err != nil {
		return nil, "", err
	}
	return s, text, nil
}

func parseText(text string) (scheme, error) {
	switch {
	case text == "":
		return nil, fmt.Errorf("%w: it is empty", ErrHash)
	case Wrapped(identity.Hash(text)):
		return parseWrapped(text)
	case text[0] == '{':
		return parseDirectory(text)
	case strings.HasPrefix(text, "$2"):
		return parseBcrypt(text)
	case text[0] != '$':
		return nil, fmt.Errorf("%w: expected $scheme$… or {SCHEME}…; plaintext passwords are not accepted", ErrHash)
	}
	kind, _, _ := strings.Cut(text[1:], "$")
	switch kind {
	case string(argon2id), string(argon2i):
		return parseArgon2(text)
	case "scrypt":
		return parseScrypt(text)
	case "pbkdf2", "pbkdf2-sha1", "pbkdf2-sha256", "pbkdf2-sha512":
		return parsePasslibPBKDF2(text)
	}
	return nil, fmt.Errorf("%w: unknown scheme", ErrHash)
}

// parseDirectory reads RFC 2307's {KIND} forms, whose kinds compare without
// case.
func parseDirectory(text string) (scheme, error) {
	kind, rest, ok := strings.Cut(text[1:], "}")
	if !ok {
		return nil, fmt.Errorf("%w: the scheme has no closing brace", ErrHash)
	}
	switch strings.ToUpper(kind) {
	case "PBKDF2", "PBKDF2-HMAC-SHA1":
		return parseDirectoryPBKDF2(rest, sha1Digest)
	case "PBKDF2-HMAC-SHA256":
		return parseDirectoryPBKDF2(rest, sha256Digest)
	case "PBKDF2-HMAC-SHA512":
		return parseDirectoryPBKDF2(rest, sha512Digest)
	case "BCRYPT":
		return parseBcrypt(rest)
	case "ARGON2":
		return parseArgon2(rest)
	case "SHA", "SSHA", "SHA256", "SSHA256", "SHA384", "SSHA384", "SHA512", "SSHA512", "MD5", "SMD5":
		return parseQuick(strings.ToUpper(kind), rest)
	case "CRYPT", "CLEAR":
		return nil, fmt.Errorf("%w: {%s} cannot be verified; set a new password for this user", ErrHash, strings.ToUpper(kind))
	}
	return nil, fmt.Errorf("%w: unknown scheme", ErrHash)
}
