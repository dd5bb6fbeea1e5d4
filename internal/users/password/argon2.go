package password

import (
	"context"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"math"
	"strings"
	"time"

	"golang.org/x/crypto/argon2"

	"sojourn/internal/users/identity"
)

// Params are the parameters of argon2id, which new hashes are made with.
type Params struct {
	Memory  uint32 // KiB
	Time    uint32 // passes over the memory
	Threads uint8  // lanes
}

// DefaultParams is OWASP's first choice for argon2id (Password Storage Cheat
// Sheet): 19 MiB, two passes, one lane.
func DefaultParams() Params { return Params{Memory: 19456, Time: 2, Threads: 1} }

// Check reports whether hashes can be made with p, by the limits of RFC 9106
// (ErrHash) and by MaxCost (ErrCost).
func (p Params) Check() error {
	if p.Time < 1 || p.Threads < 1 || p.Memory < 8*uint32(p.Threads) {
		return fmt.Errorf("%w: argon2 requires at least one pass, one lane and 8 KiB of memory per lane", ErrHash)
	}
	return p.cost().check()
}

// Argon2 derives keys with the functions of golang.org/x/crypto/argon2. They return
// ctx's error when it ends before they have begun.
type Argon2 interface {
	IDKey(ctx context.Context, password, salt []byte, time, memory uint32, threads uint8, keyLen uint32) ([]byte, error)
	Key(ctx context.Context, password, salt []byte, time, memory uint32, threads uint8, keyLen uint32) ([]byte, error)
}

// Crypto is golang.org/x/crypto's Argon2, for whoever hashes now and then.
type Crypto struct{}

// IDKey is argon2id.
func (Crypto) IDKey(_ context.Context, password, salt []byte, time, memory uint32, threads uint8, keyLen uint32) ([]byte, error) {
	return argon2.IDKey(password, salt, time, memory, threads, keyLen), nil
}

// Key is argon2i.
func (Crypto) Key(_ context.Context, password, salt []byte, time, memory uint32, threads uint8, keyLen uint32) ([]byte, error) {
	return argon2.Key(password, salt, time, memory, threads, keyLen), nil
}

// argon2Pass is what one pass over one KiB takes golang.org/x/crypto. It is no
// measurement: every member must judge a hash alike, whatever it computes it with.
const argon2Pass = 650 * time.Nanosecond

func (p Params) cost() Cost {
	return Cost{
		Memory: int64(p.Memory) << 10,
		Time:   times(float64(p.Memory)*float64(p.Time), argon2Pass),
	}
}

// times is n times d, or a year where it is more.
func times(n float64, d time.Duration) time.Duration {
	const year = 365 * 24 * time.Hour
	return time.Duration(min(n*float64(d), float64(year)))
}

// argon2Kind is a variant of argon2, as PHC strings name it.
type argon2Kind string

const (
	argon2id argon2Kind = "argon2id"
	argon2i  argon2Kind = "argon2i"
)

// argon2Hash is "$argon2id$v=19$m=19456,t=2,p=1$<salt>$<digest>".
type argon2Hash struct {
	kind         argon2Kind
	params       Params
	salt, digest []byte
}

func parseArgon2(text string) (scheme, error) {
	parts := strings.Split(text, "$")
	if len(parts) != 6 || parts[0] != "" {
		return nil, fmt.Errorf("%w: expected $argon2id$v=19$m=…,t=…,p=…$salt$digest", ErrHash)
	}
	kind := argon2Kind(parts[1])
	if kind != argon2id && kind != argon2i {
		return nil, fmt.Errorf("%w: expected argon2id or argon2i", ErrHash)
	}
	if parts[2] != "v=19" {
		return nil, fmt.Errorf("%w: expected argon2 version 19", ErrHash)
	}
	n, err := phcParams(parts[3], "m", "t", "p")
	if err != nil {
		return nil, err
	}
	lanes := n[2]
	if lanes > math.MaxUint8 {
		return nil, fmt.Errorf("%w: %d lanes, the maximum is %d", ErrHash, lanes, math.MaxUint8)
	}
	h := argon2Hash{kind: kind, params: Params{Memory: n[0], Time: n[1], Threads: uint8(lanes)}}
	if err := h.params.Check(); err != nil {
		return nil, err
	}
	h.salt, h.digest, err = saltAndDigest(parts[4], parts[5])
	return h, err
}

func (h argon2Hash) cost() Cost { return h.params.cost() }

func (h argon2Hash) verify(ctx context.Context, a Argon2, password identity.Secret) (bool, error) {
	derive := a.IDKey
	if h.kind == argon2i {
		derive = a.Key
	}
	size := uint32(len(h.digest)) //nolint:gosec // at most maxDigest
	got, err := derive(ctx, []byte(password), h.salt, h.params.Time, h.params.Memory, h.params.Threads, size)
	return err == nil && subtle.ConstantTimeCompare(got, h.digest) == 1, err
}

// Sizes of what Make makes, in bytes (RFC 9106, section 4).
const madeSalt, madeDigest = 16, 32

func formatArgon2id(p Params, salt, digest []byte) identity.Hash {
	b64 := base64.RawStdEncoding
	return identity.Hash(fmt.Sprintf("$%s$v=%d$m=%d,t=%d,p=%d$%s$%s", argon2id, argon2.Version,
		p.Memory, p.Time, p.Threads, b64.EncodeToString(salt), b64.EncodeToString(digest)))
}
