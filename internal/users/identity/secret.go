package identity

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"sojourn/internal/redact"
)

// Secret is a password on its way to a check. It prints as [redacted].
type Secret string

// Hash is a stored password hash in its textual form, which package password reads:
// "$argon2id$v=19$…", "$2b$…", "{PBKDF2-HMAC-SHA256}…" and the like. It prints as
// [redacted].
type Hash string

func (Secret) String() string { return redact.Mark }

func (Secret) GoString() string { return redact.Mark }

func (Secret) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

func (Secret) MarshalText() ([]byte, error) { return []byte(redact.Mark), nil }

func (Hash) String() string { return redact.Mark }

func (Hash) GoString() string { return redact.Mark }

func (Hash) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// MaxPassword bounds a password, in bytes. It lets every passphrase through
// and keeps the work of a check from growing with what a client sends.
const MaxPassword = 1024

// ErrPassword says that no hash, or not this store, can hold the password. Its texts
// have nothing of it.
var ErrPassword = errors.New("password rejected")

// CheckPassword reports whether a text can be a password at all: 1 to
// MaxPassword bytes, none of them zero (a zero byte ends the password in other
// implementations of bcrypt, so that a longer one would match a shorter one).
//
// A hash is made of the bytes that the client sent, and a directory gets such bytes
// in a bind. Verification allows for the other ways to write the same letters.
func CheckPassword(password Secret) error {
	switch {
	case password == "":
		return fmt.Errorf("%w: it is empty", ErrPassword)
	case len(password) > MaxPassword:
		return fmt.Errorf("%w: it has %d bytes, the maximum is %d", ErrPassword, len(password), MaxPassword)
	case strings.IndexByte(string(password), 0) >= 0:
		return fmt.Errorf("%w: it contains a NUL byte", ErrPassword)
	}
	return nil
}
