package password

import (
	"context"
	"crypto/md5" //nolint:gosec // what old directories hold; nothing new is made with it
	"crypto/pbkdf2"
	"crypto/sha1" //nolint:gosec // the same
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

// minRounds is how many iterations PBKDF2 has at least where its hash is stored as it is.
const minRounds = 10_000

// quick is a function of a password that whoever has its result undoes the same day: a
// digest without a work factor, or PBKDF2 of few iterations.
type quick struct {
	name   string // of the function
	rounds uint32 // of PBKDF2; zero for a digest of password and salt
	size   uint32 // of the result, in bytes
	salt   []byte
}

// digests are the functions that directories hash passwords with, by the names that RFC 2307
// and its followers give them.
func digests() map[string]func() hash.Hash {
	return map[string]func() hash.Hash{"MD5": md5.New, "SHA": sha1.New, "SHA256": sha256.New, "SHA384": sha512.New384, "SHA512": sha512.New}
}

func (q quick) of(password identity.Secret) ([]byte, error) {
	if q.rounds > 0 {
		return pbkdf2.Key(digestOf(q.name).traits().make, string(password), q.salt, int(q.rounds), int(q.size))
	}
	h := digests()[q.name]()
	h.Write([]byte(password))
	h.Write(q.salt)
	return h.Sum(nil), nil
}

func (q quick) cost() Cost {
	return Cost{Memory: 4 << 10, Time: times(float64(q.rounds)+1, digestOf(q.name).traits().round)}
}

// quickHash is the result of a quick function as directories keep it. It is stored as a
// wrappedHash alone.
type quickHash struct {
	quick
	digest []byte
}

// parseQuick reads what stands behind {SSHA} and its like: base64 of the digest and, behind
// it, the salt.
func parseQuick(kind, text string) (scheme, error) {
	name := kind
	if _, known := digests()[name]; !known {
		name = strings.TrimPrefix(kind, "S") // salted
	}
	both, err := decodeBase64(text)
	size := digests()[name]().Size()
	if err != nil || len(both) < size || len(both) > size+maxSalt {
		return nil, fmt.Errorf("%w: {%s} requires base64 of a %d-byte digest followed by its salt", ErrHash, kind, size)
	}
	return quickHash{quick{name: name, size: uint32(size), salt: both[size:]}, both[:size]}, nil //nolint:gosec // at most 64
}

func (h quickHash) verify(_ context.Context, _ Argon2, password identity.Secret) (bool, error) {
	got, err := h.of(password)
	return err == nil && subtle.ConstantTimeCompare(got, h.digest) == 1, err
}

// wrappedHash is argon2id of the result of a quick function: it costs as much to undo as
// argon2id of the password itself. Its text is
// "$wrapped$SHA$i=0,l=20$<salt>$argon2id$v=19$m=19456,t=2,p=1$<salt>$<digest>".
type wrappedHash struct {
	inner quick
	outer argon2Hash
}

const wrapped = "$wrapped$"

func parseWrapped(text string) (scheme, error) {
	parts := strings.SplitN(text, "$", 6)
	if len(parts) != 6 {
		return nil, fmt.Errorf("%w: expected %skind$i=…,l=…$salt$argon2id$…", ErrHash, wrapped)
	}
	n, err := phcParams(parts[3], "i", "l")
	if err != nil {
		return nil, err
	}
	salt, err := base64.RawStdEncoding.Strict().DecodeString(parts[4])
	_, digest := digests()[parts[2]]
	isPBKDF2 := parts[2] == "pbkdf2" || parts[2] == "pbkdf2-sha256" || parts[2] == "pbkdf2-sha512"
	if err != nil || len(salt) > maxSalt || digest != (n[0] == 0) || isPBKDF2 == digest || n[1] < minDigest || n[1] > maxDigest {
		return nil, fmt.Errorf("%w: the wrapped hash function is unknown", ErrHash)
	}
	outer, err := parseArgon2("$" + parts[5])
	if err != nil {
		return nil, err
	}
	return wrappedHash{quick{parts[2], n[0], n[1], salt}, outer.(argon2Hash)}, nil //nolint:forcetypeassert // it makes no other
}

func (h wrappedHash) text() identity.Hash {
	in, out := h.inner, h.outer
	return identity.Hash(fmt.Sprintf("%s%s$i=%d,l=%d$%s", wrapped, in.name, in.rounds, in.size, base64.RawStdEncoding.EncodeToString(in.salt))) +
		formatArgon2id(out.params, out.salt, out.digest)
}

func (h wrappedHash) cost() Cost {
	inner, outer := h.inner.cost(), h.outer.cost()
	return Cost{Memory: outer.Memory, Time: inner.Time + outer.Time}
}

func (h wrappedHash) verify(ctx context.Context, a Argon2, password identity.Secret) (bool, error) {
	inner, err := h.inner.of(password)
	if err != nil {
		return false, err
	}
	return h.outer.verify(ctx, a, identity.Secret(inner))
}

// Weak reports whether h has no work factor, or next to none: whoever reads it has the
// password the same day. It is stored as Wrap makes it.
func Weak(h identity.Hash) bool {
	_, _, weak := weakness(h)
	return weak
}

func weakness(h identity.Hash) (q quick, digest []byte, weak bool) {
	s, _, err := parse(h)
	if err != nil {
		return quick{}, nil, false
	}
	switch s := s.(type) {
	case quickHash:
		return s.quick, s.digest, true
	case pbkdf2Hash:
		return quick{s.kind.traits().name, s.iterations, uint32(len(s.digest)), s.salt}, s.digest, s.iterations < minRounds //nolint:gosec // at most 64
	}
	return quick{}, nil, false
}

// Wrapped reports whether h is one that Wrap has made.
func Wrapped(h identity.Hash) bool { return strings.HasPrefix(string(h), wrapped) }

// Wrap hashes a weak hash with argon2id: the same password matches, and what is stored is
// as hard to undo as a new hash. Any other hash stays as it is.
func Wrap(ctx context.Context, a Argon2, h identity.Hash, p Params, rand io.Reader) (identity.Hash, error) {
	q, digest, weak := weakness(h)
	if !weak {
		return h, nil
	}
	salt := make([]byte, madeSalt)
	if _, err := io.ReadFull(rand, salt); err != nil {
		return "", fmt.Errorf("generate salt: %w", err)
	}
	outer, err := a.IDKey(ctx, digest, salt, p.Time, p.Memory, p.Threads, madeDigest)
	if err != nil {
		return "", err
	}
	return wrappedHash{q, argon2Hash{argon2id, p, salt, outer}}.text(), nil
}
