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

// bcryptHash is "$2b$12$" with 22 characters of salt and 31 of digest.
type bcryptHash struct {
	text   []byte
	rounds int // log2
}

// Shape of a bcrypt hash, and what the function takes.
const (
	bcryptLength    = 60
	bcryptDigestAt  = 29
	bcryptSaltAt    = 7
	bcryptPassword  = 72 // bytes of a password that bcrypt reads
	bcryptMemory    = 4 << 10
	bcryptRound     = 62 * time.Microsecond
	bcryptAlphabet  = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
	bcryptMaxRounds = 31
)

func parseBcrypt(text string) (scheme, error) {
	if len(text) != bcryptLength || text[:2] != "$2" || text[3] != '$' || text[6] != '$' {
		return nil, fmt.Errorf("%w: expected $2b$, a two-digit cost, $ and 53 characters", ErrHash)
	}
	if !strings.Contains("abxy", text[2:3]) {
		return nil, fmt.Errorf("%w: expected the bcrypt prefix $2a, $2b, $2x or $2y", ErrHash)
	}
	tens, ones := text[4]-'0', text[5]-'0'
	rounds := int(tens)*10 + int(ones)
	if tens > 9 || ones > 9 || rounds < bcrypt.MinCost || rounds > bcryptMaxRounds {
		return nil, fmt.Errorf("%w: expected a bcrypt cost from %02d to %d", ErrHash, bcrypt.MinCost, bcryptMaxRounds)
	}
	// Some makers leave rubbish in the unused bits of the salt, which do no
	// harm. In the digest they would match no password ever.
	alphabet := base64.NewEncoding(bcryptAlphabet).WithPadding(base64.NoPadding)
	if _, err := alphabet.DecodeString(text[bcryptSaltAt:bcryptDigestAt]); err != nil {
		return nil, fmt.Errorf("%w: the salt is not bcrypt's base64", ErrHash)
	}
	if _, err := alphabet.Strict().DecodeString(text[bcryptDigestAt:]); err != nil {
		return nil, fmt.Errorf("%w: the digest is not bcrypt's base64", ErrHash)
	}
	return bcryptHash{text: []byte(text), rounds: rounds}, nil
}

func (h bcryptHash) cost() Cost {
	return Cost{Memory: bcryptMemory, Time: times(float64(int64(1)<<h.rounds), bcryptRound)}
}

// verify compares with the first 72 bytes of a password: what made the hash has read
// no more of it.
func (h bcryptHash) verify(_ context.Context, _ Argon2, password identity.Secret) (bool, error) {
	key := []byte(password[:min(len(password), bcryptPassword)])
	if h.text[2] == 'x' {
		key = signExtended(key)
	}
	err := bcrypt.CompareHashAndPassword(h.text, key)
	if errors.Is(err, bcrypt.ErrMismatchedHashAndPassword) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("compare with bcrypt: %w", err)
	}
	return true, nil
}

// signExtended is the key by which bcrypt gives what crypt_blowfish gave before its
// release 1.1, whose hashes are marked $2x$: it took the bytes of a password for
// signed numbers, so that one above 127 sets all bits before it in its word. For others
// nothing differs.
func signExtended(password []byte) []byte {
	cycle := append(slices.Clip(password), 0)
	key := make([]byte, 0, bcryptPassword)
	for at := 0; len(key) < bcryptPassword; {
		word := uint32(0)
		for range 4 {
			word = word<<8 | uint32(int32(int8(cycle[at%len(cycle)]))) //nolint:gosec // the signs are the point
			at++
		}
		key = binary.BigEndian.AppendUint32(key, word)
	}
	return key
}
