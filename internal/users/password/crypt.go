package password

import (
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"fmt"
	"strings"
	"time"

	"github.com/GehirnInc/crypt/apr1_crypt"
	"github.com/go-crypt/x/crypt"
	"github.com/go-crypt/x/yescrypt"

	"sojourn/internal/users/identity"
)

// The names of the iterated crypt(3) functions, as they appear in a wrapped hash.
const (
	md5Crypt    = "md5crypt"
	apr1Crypt   = "apr1"
	sha256Crypt = "sha256crypt"
	sha512Crypt = "sha512crypt"
)

const (
	cryptAlphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	// cryptMaxPasswordBytes is the longest password that can match an MD5 crypt or SHA-crypt hash.
	// Each round hashes the password twice, so without a limit a client could multiply the cost.
	cryptMaxPasswordBytes = 256
	// cryptTimePerRound is the estimated time of one round for a password of the maximum length.
	cryptTimePerRound     = 2 * time.Microsecond
	md5CryptRounds        = 1000 // also the minimum for SHA-crypt
	shaCryptDefaultRounds = 5000
)

// cryptFunction describes an iterated crypt(3) function.
type cryptFunction struct {
	id, name     string // id is the text between the first two dollar signs of a hash
	maxSaltBytes int
	digestLength uint32 // in characters
	hasRounds    bool   // whether a hash can specify its number of rounds
}

// findCryptFunction returns the iterated crypt(3) function with the given ID or name.
func findCryptFunction(idOrName string) (cryptFunction, bool) {
	for _, f := range [...]cryptFunction{
		{"1", md5Crypt, 8, 22, false}, {"apr1", apr1Crypt, 8, 22, false}, {"5", sha256Crypt, 16, 43, true}, {"6", sha512Crypt, 16, 86, true},
	} {
		if idOrName == f.id || idOrName == f.name {
			return f, true
		}
	}
	return cryptFunction{}, false
}

// accepts reports whether the parameters of w are valid for the function.
func (f cryptFunction) accepts(w weakHasher) bool {
	return w.name == f.name && w.size == f.digestLength && len(w.salt) <= f.maxSaltBytes && !strings.Contains(string(w.salt), "$") &&
		(w.iterations == md5CryptRounds || f.hasRounds && w.iterations > md5CryptRounds)
}

// isCrypt reports whether w is MD5 crypt, Apache's variant of it, or SHA-crypt.
func (w weakHasher) isCrypt() bool {
	_, ok := findCryptFunction(w.name)
	return ok
}

// parseCrypt parses "$ID$salt$digest". For SHA-crypt, "rounds=N$" may precede the salt.
func parseCrypt(encoded string) (scheme, error) {
	parts := strings.Split(encoded, "$")[1:]
	f, _ := findCryptFunction(parts[0])
	w := weakHasher{name: f.name, iterations: md5CryptRounds, size: f.digestLength}
	if f.hasRounds {
		w.iterations = shaCryptDefaultRounds
		if len(parts) == 4 {
			n, err := parsePHCParams(parts[1], "rounds")
			if err != nil {
				return nil, err
			}
			w.iterations, parts = n[0], parts[1:]
		}
	}
	if len(parts) != 3 {
		return nil, fmt.Errorf("%w: expected $%s$salt$digest", ErrHash, f.id)
	}
	w.salt = []byte(parts[1])
	if !f.accepts(w) || !isCryptDigest(parts[2], int(f.digestLength)) {
		return nil, fmt.Errorf("%w: %s requires at least %d rounds, a salt of up to %d characters and a digest of %d",
			ErrHash, f.name, md5CryptRounds, f.maxSaltBytes, f.digestLength)
	}
	return weakHash{w, []byte(parts[2])}, nil
}

func isCryptDigest(digest string, length int) bool {
	return len(digest) == length && strings.Trim(digest, cryptAlphabet) == ""
}

// computeCrypt returns the encoded digest of the password. For a password that is too long, it
// returns a value that equals no digest.
func (w weakHasher) computeCrypt(password identity.Secret) ([]byte, error) {
	if len(password) > cryptMaxPasswordBytes {
		return []byte("*"), nil
	}
	switch w.name {
	case md5Crypt:
		return crypt.KeyMD5Crypt([]byte(password), w.salt), nil
	case sha256Crypt:
		return crypt.KeySHACrypt(sha256.New, []byte(password), w.salt, int(w.iterations)), nil
	case sha512Crypt:
		return crypt.KeySHACrypt(sha512.New, []byte(password), w.salt, int(w.iterations)), nil
	}
	encoded, err := apr1_crypt.New().Generate([]byte(password), []byte("$apr1$"+string(w.salt)+"$"))
	if err != nil {
		return nil, fmt.Errorf("derive with apr1: %w", err)
	}
	return []byte(encoded[strings.LastIndexByte(encoded, '$')+1:]), nil
}

// yescryptHash is a parsed hash of the form "$y$j9T$<salt>$<digest>", the default of current Linux
// distributions.
type yescryptHash struct {
	encoded string
	ln, r   int
}

// parseYescrypt parses a yescrypt hash with parameters that libxcrypt can generate.
func parseYescrypt(encoded string) (scheme, error) {
	const digestLength, minLn, maxLn, maxR = 43, 10, 18, 32
	parts := strings.Split(encoded, "$")
	if len(parts) != 5 || len(parts[2]) != 3 || parts[2][0] != 'j' || yescrypt.Decode64([]byte(parts[3])) == nil || !isCryptDigest(parts[4], digestLength) {
		return nil, fmt.Errorf("%w: expected $y$j, two parameter characters, $salt$digest", ErrHash)
	}
	h := yescryptHash{encoded, strings.IndexByte(cryptAlphabet, parts[2][1]) + 1, strings.IndexByte(cryptAlphabet, parts[2][2]) + 1}
	if h.ln < minLn || h.ln > maxLn || h.r < 1 || h.r > maxR {
		return nil, fmt.Errorf("%w: yescrypt's N must be 2^%d to 2^%d, and r at most %d", ErrHash, minLn, maxLn, maxR)
	}
	return h, nil
}

func (h yescryptHash) cost() Cost {
	blocks := int64(h.r) << h.ln
	return Cost{Memory: blocks * scryptBlockBytes, Time: scaleDuration(float64(blocks), scryptTimePerBlock)}
}

func (h yescryptHash) verify(_ context.Context, _ Argon2, password identity.Secret) (bool, error) {
	got, err := yescrypt.Hash([]byte(password), []byte(h.encoded))
	if err != nil {
		return false, fmt.Errorf("derive with yescrypt: %w", err)
	}
	return subtle.ConstantTimeCompare(got, []byte(h.encoded)) == 1, nil
}
