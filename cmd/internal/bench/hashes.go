package bench

import (
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"log/slog"
	"slices"

	"golang.org/x/crypto/bcrypt"

	"sojourn/internal/users/argon2"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// benchPassword is the password of all users that the benchmark imports.
const benchPassword identity.Secret = "bench knows this password"

// BcryptHash returns a bcrypt hash of the minimum cost, 4, and its password. The "login" benchmark
// and the baseline echo server both verify such a hash.
func BcryptHash() (identity.Hash, identity.Secret, error) {
	hash, err := bcrypt.GenerateFromPassword([]byte(benchPassword), bcrypt.MinCost)
	if err != nil {
		return "", "", fmt.Errorf("create the cheap hash: %w", err)
	}
	return identity.Hash(hash), benchPassword, nil
}

// TrivialHash returns a one-round PBKDF2 hash and its password. Verifying the hash takes about a
// microsecond, so a login with it measures only the server's other work.
func TrivialHash() (identity.Hash, identity.Secret, error) {
	salt := []byte(rand.Text())
	digest, err := pbkdf2.Key(sha256.New, string(benchPassword), salt, 1, sha256.Size)
	if err != nil {
		return "", "", fmt.Errorf("create the minimal hash: %w", err)
	}
	return identity.Hash("{PBKDF2-HMAC-SHA256}1:" + base64.StdEncoding.EncodeToString(append(digest, salt...))), benchPassword, nil
}

// NewArgon2 returns an argon2 implementation that uses the named SIMD kernel, or an error if the
// CPU lacks it. An empty name selects the kernel that a member would use.
func NewArgon2(kernel string) (password.Argon2, error) {
	c := argon2.Config{Log: slog.New(slog.DiscardHandler)}
	if kernel != "" {
		c.DisabledKernels = slices.DeleteFunc(argon2.Kernels(), func(name string) bool { return name == kernel })
	}
	h := argon2.New(c)
	if kernel != "" && h.Kernel() != kernel {
		return nil, fmt.Errorf("this CPU does not support the argon2 implementation %s", kernel)
	}
	return h, nil
}
