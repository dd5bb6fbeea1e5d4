package password

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/bcrypt"

	"sojourn/internal/users/identity"
)

// bcryptHash is a parsed bcrypt hash: a prefix such as "$2b$12$", 22 characters of salt and 31 of
// digest.
type bcryptHash struct {
	encoded   []byte
	logRounds int // the bcrypt cost: log2 of the number of rounds
}

// The layout of a bcrypt hash, and the estimated cost of verifying one.
const (
	bcryptLength           = 60
	bcryptDigestOffset     = 29
	bcryptSaltOffset       = 7
	bcryptMaxPasswordBytes = 72 // bcrypt ignores the rest of a longer password
	bcryptMemory           = 4 << 10
	bcryptTimePerRound     = 62 * time.Microsecond
	bcryptAlphabet         = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
	bcryptMaxLogRounds     = 31
)

// parseBcrypt parses and validates a bcrypt hash with the prefix $2a$, $2b$, $2x$ or $2y$.
func parseBcrypt(encoded string) (scheme, error) {
	if len(encoded) != bcryptLength || encoded[:2] != "$2" || encoded[3] != '$' || encoded[6] != '$' {
		return nil, fmt.Errorf("%w: expected $2b$, a two-digit cost, $ and 53 characters", ErrHash)
	}
	if !strings.Contains("abxy", encoded[2:3]) {
		return nil, fmt.Errorf("%w: expected the bcrypt prefix $2a, $2b, $2x or $2y", ErrHash)
	}
	tens, ones := encoded[4]-'0', encoded[5]-'0'
	rounds := int(tens)*10 + int(ones)
	if tens > 9 || ones > 9 || rounds < bcrypt.MinCost || rounds > bcryptMaxLogRounds {
		return nil, fmt.Errorf("%w: expected a bcrypt cost from %02d to %d", ErrHash, bcrypt.MinCost, bcryptMaxLogRounds)
	}
	// Decode the salt leniently, because some implementations leave garbage in the unused bits of
	// its last base64 character. Decode the digest strictly, because a digest with such garbage
	// could never match a password.
	alphabet := base64.NewEncoding(bcryptAlphabet).WithPadding(base64.NoPadding)
	if _, err := alphabet.DecodeString(encoded[bcryptSaltOffset:bcryptDigestOffset]); err != nil {
		return nil, fmt.Errorf("%w: the salt is not bcrypt's base64", ErrHash)
	}
	if _, err := alphabet.Strict().DecodeString(encoded[bcryptDigestOffset:]); err != nil {
		return nil, fmt.Errorf("%w: the digest is not bcrypt's base64", ErrHash)
	}
	return bcryptHash{encoded: []byte(encoded), logRounds: rounds}, nil
}

func (h bcryptHash) cost() Cost {
	return Cost{Memory: bcryptMemory, Time: scaleDuration(float64(int64(1)<<h.logRounds), bcryptTimePerRound)}
}

// verify reports whether the password matches the bcrypt hash. It uses only the first 72 bytes of
// the password, because the system that created the hash ignored the rest.
func (h bcryptHash) verify(_ context.Context, _ Argon2, password identity.Secret) (bool, error) {
	key := []byte(password[:min(len(password), bcryptMaxPasswordBytes)])
	if h.encoded[2] == 'x' {
		key = signExtendKey(key)
	}
	err := bcrypt.CompareHashAndPassword(h.encoded, key)
	if errors.Is(err, bcrypt.ErrMismatchedHashAndPassword) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("compare with bcrypt: %w", err)
	}
	return true, nil
}

// signExtendKey reproduces the sign extension bug of crypt_blowfish before version 1.1, whose
// hashes have the prefix $2x$. It returns the key with which a correct bcrypt computes the same
// hash. The bug treated password bytes as signed, so a byte above 127 set all higher bits of its
// word. ASCII passwords are unaffected.
func signExtendKey(password []byte) []byte {
	cycle := append(slices.Clip(password), 0)
	key := make([]byte, 0, bcryptMaxPasswordBytes)
	for pos := 0; len(key) < bcryptMaxPasswordBytes; {
		word := uint32(0)
		for range 4 {
			word = word<<8 | uint32(int32(int8(cycle[pos%len(cycle)]))) //nolint:gosec // the sign extension is intentional
			pos++
		}
		key = binary.BigEndian.AppendUint32(key, word)
	}
	return key
}
