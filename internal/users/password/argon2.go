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

// Params are the Argon2id parameters for new password hashes.
type Params struct {
	Memory  uint32 // memory cost in KiB
	Time    uint32 // number of passes over the memory
	Threads uint8  // degree of parallelism (lanes)
}

// DefaultParams returns the Argon2id parameters that the OWASP Password Storage Cheat Sheet
// recommends: 19 MiB, two passes and one lane.
func DefaultParams() Params { return Params{Memory: 19456, Time: 2, Threads: 1} }

// Check validates the parameters. It returns ErrHash if they violate RFC 9106, and ErrCost if they
// exceed MaxCost.
func (p Params) Check() error {
	if p.Time < 1 || p.Threads < 1 || p.Memory < 8*uint32(p.Threads) {
		return fmt.Errorf("%w: argon2 requires at least one pass, one lane and 8 KiB of memory per lane", ErrHash)
	}
	return p.Cost().check()
}

// Argon2 is an implementation of the key derivation functions of golang.org/x/crypto/argon2. Its
// methods may return ctx's error if ctx ends before the computation starts.
type Argon2 interface {
	IDKey(ctx context.Context, password, salt []byte, time, memory uint32, threads uint8, keyLen uint32) ([]byte, error)
	Key(ctx context.Context, password, salt []byte, time, memory uint32, threads uint8, keyLen uint32) ([]byte, error)
}

// StandardArgon2 implements Argon2 with golang.org/x/crypto. It suits callers that hash only
// occasionally.
type StandardArgon2 struct{}

// IDKey derives a key with Argon2id.
func (StandardArgon2) IDKey(_ context.Context, password, salt []byte, time, memory uint32, threads uint8, keyLen uint32) ([]byte, error) {
	return argon2.IDKey(password, salt, time, memory, threads, keyLen), nil
}

// Key derives a key with Argon2i.
func (StandardArgon2) Key(_ context.Context, password, salt []byte, time, memory uint32, threads uint8, keyLen uint32) ([]byte, error) {
	return argon2.Key(password, salt, time, memory, threads, keyLen), nil
}

// argon2TimePerKiB is the estimated time that golang.org/x/crypto needs for one pass over 1 KiB. It
// is a constant and not measured at run time, so that all members accept the same hashes.
const argon2TimePerKiB = 650 * time.Nanosecond

// Cost estimates the memory and time that one Argon2 hash with these parameters takes.
func (p Params) Cost() Cost {
	return Cost{
		Memory: int64(p.Memory) << 10,
		Time:   scaleDuration(float64(p.Memory)*float64(p.Time), argon2TimePerKiB),
	}
}

// scaleDuration returns n times d, capped at one year to avoid overflow.
func scaleDuration(n float64, d time.Duration) time.Duration {
	const year = 365 * 24 * time.Hour
	return time.Duration(min(n*float64(d), float64(year)))
}

// argon2Kind is the name of an Argon2 variant in the PHC string format.
type argon2Kind string

const (
	argon2id argon2Kind = "argon2id"
	argon2i  argon2Kind = "argon2i"
)

// argon2Hash is a parsed hash of the form "$argon2id$v=19$m=19456,t=2,p=1$<salt>$<digest>".
type argon2Hash struct {
	kind         argon2Kind
	params       Params
	salt, digest []byte
}

// parseArgon2 parses and validates an Argon2id or Argon2i hash of the form
// "$argon2id$v=19$m=…,t=…,p=…$salt$digest".
func parseArgon2(encoded string) (scheme, error) {
	parts := strings.Split(encoded, "$")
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
	n, err := parsePHCParams(parts[3], "m", "t", "p")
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
	h.salt, h.digest, err = decodeSaltAndDigest(parts[4], parts[5])
	return h, err
}

func (h argon2Hash) cost() Cost { return h.params.Cost() }

func (h argon2Hash) verify(ctx context.Context, a Argon2, password identity.Secret) (bool, error) {
	derive := a.IDKey
	if h.kind == argon2i {
		derive = a.Key
	}
	size := uint32(len(h.digest)) //nolint:gosec // the digest has at most maxDigestBytes bytes
	got, err := derive(ctx, []byte(password), h.salt, h.params.Time, h.params.Memory, h.params.Threads, size)
	return err == nil && subtle.ConstantTimeCompare(got, h.digest) == 1, err
}

// The salt and digest sizes of new hashes, as RFC 9106, section 4 recommends.
const newSaltBytes, newDigestBytes = 16, 32

func formatArgon2id(p Params, salt, digest []byte) identity.Hash {
	b64 := base64.RawStdEncoding
	return identity.Hash(fmt.Sprintf("$%s$v=%d$m=%d,t=%d,p=%d$%s$%s", argon2id, argon2.Version,
		p.Memory, p.Time, p.Threads, b64.EncodeToString(salt), b64.EncodeToString(digest)))
}
