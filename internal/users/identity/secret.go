package identity

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"sojourn/internal/redact"
)

// Secret is a plaintext password. It prints as [redacted].
type Secret string

// Hash is an encoded password hash in a format that package password parses, such as
// "$argon2id$v=19$…", "$2b$…" or "{PBKDF2-HMAC-SHA256}…". It prints as [redacted].
type Hash string

func (Secret) String() string { return redact.Mark }

func (Secret) GoString() string { return redact.Mark }

func (Secret) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

func (Secret) MarshalText() ([]byte, error) { return []byte(redact.Mark), nil }

func (Hash) String() string { return redact.Mark }

func (Hash) GoString() string { return redact.Mark }

func (Hash) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// MaxPasswordBytes is the maximum length of a password. It allows any realistic passphrase, and
// limits the hashing work that a client can cause.
const MaxPasswordBytes = 1024

// ErrPassword means that a password is malformed, or is rejected by the store or the password
// policy. Error messages never contain the password.
var ErrPassword = errors.New("password rejected")

// CheckPassword returns an error unless the password has 1 to MaxPasswordBytes bytes and no NUL
// byte. Other bcrypt implementations truncate at a NUL byte, so a longer password would match a
// shorter one.
//
// Passwords are not normalized: hashes and LDAP binds use the bytes that the client sent. Hash
// verification also tries the other Unicode normalization forms.
func CheckPassword(password Secret) error {
	switch {
	case password == "":
		return fmt.Errorf("%w: it is empty", ErrPassword)
	case len(password) > MaxPasswordBytes:
		return fmt.Errorf("%w: it has %d bytes, the maximum is %d", ErrPassword, len(password), MaxPasswordBytes)
	case strings.IndexByte(string(password), 0) >= 0:
		return fmt.Errorf("%w: it contains a NUL byte", ErrPassword)
	}
	return nil
}
