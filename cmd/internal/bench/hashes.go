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

// known is the password of the users that bench imports.
const known identity.Secret = "bench knows this password"

// CheapHash makes a bcrypt hash of cost 4, the least there is, with its
// password: that of the user who logs in, and what the echo server verifies.
func CheapHash() (identity.Hash, identity.Secret, error) {
	hash, err := bcrypt.GenerateFromPassword([]byte(known), bcrypt.MinCost)
	if err != nil {
		return "", "", fmt.Errorf("create the cheap hash: %w", err)
	}
	return identity.Hash(hash), known, nil
}

// LeastHash makes a hash that costs a microsecond, PBKDF2 of one round, with its
// password: that of the user whose logins are counted as writes.
func LeastHash() (identity.Hash, identity.Secret, error) {
	salt := []byte(rand.Text())
	digest, err := pbkdf2.Key(sha256.New, string(known), salt, 1, sha256.Size)
	if err != nil {
		return "", "", fmt.Errorf("create the minimal hash: %w", err)
	}
	return identity.Hash("{PBKDF2-HMAC-SHA256}1:" + base64.StdEncoding.EncodeToString(append(digest, salt...))), known, nil
}

// Argon2 computes argon2 with the kernel of that name; empty: with the one that a
// member takes.
func Argon2(kernel string) (password.Argon2, error) {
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
