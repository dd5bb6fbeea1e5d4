// Package secret parses the cluster secret and derives all other keys from it.
//
// An operator manages one secret, which is the same for all members: at least 32 random bytes in
// base64. A separate key for each purpose is derived with HKDF-SHA256 (RFC 5869) and the purpose's
// label, so that no key reveals anything about another. The package does no I/O: the caller
// provides the bytes and the source of randomness.
package secret

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"runtime"

	"sojourn/internal/redact"
)

// Size is the length in bytes of a new secret and of every key that Derive returns. MaxSize is the
// maximum length of a secret.
const (
	Size    = 32
	MaxSize = 1024
)

// These errors are returned by Parse, ParseKey and CheckFileMode.
var (
	ErrEmpty    = errors.New("secret is empty")
	ErrEncoding = errors.New("secret is not base64")
	ErrShort    = fmt.Errorf("secret is shorter than %d bytes", Size)
	ErrLong     = fmt.Errorf("secret is longer than %d bytes", MaxSize)
	ErrWeak     = errors.New("secret is not random")
	ErrMode     = errors.New("secret file is readable by others")
)

// Secret is the cluster secret. It prints as [redacted]. The zero value is invalid, and deriving a
// key from it panics.
type Secret struct {
	root   []byte
	others []otherSecret // inactive secrets in file order: the next or old secret of a rotation, then earlier ones
}

// Generate reads Size bytes from the given source of randomness and returns them in base64, as a
// new cluster secret that Parse accepts.
func Generate(random io.Reader) (string, error) {
	raw := make([]byte, Size)
	if _, err := io.ReadFull(random, raw); err != nil {
		return "", fmt.Errorf("read random bytes: %w", err)
	}
	return base64.StdEncoding.EncodeToString(raw), nil
}

// Parse parses the content of a secret file or variable: base64 in the standard or URL alphabet,
// with optional padding and surrounding white space. Additional lines written by AdvanceRotation
// hold inactive secrets. Parse rejects a secret that is empty, too short or obviously not random.
// Its errors never include the input.
func Parse(content []byte) (Secret, error) {
	if len(content) > 4*MaxSize {
		return Secret{}, ErrLong
	}
	active, others, err := splitSecrets(content)
	if err != nil {
		return Secret{}, err
	}
	s := Secret{others: others}
	if s.root, err = extractRootKey(active); err != nil {
		return Secret{}, err
	}
	for i := range others {
		if others[i].root, err = extractRootKey([]byte(others[i].encoded)); err != nil {
			return Secret{}, err
		}
		others[i].encoded = "" // only the root key is needed from here on
	}
	return s, nil
}

// extractRootKey decodes a base64 secret and returns the result of HKDF-Extract, from which all
// keys are derived.
func extractRootKey(encoded []byte) ([]byte, error) {
	raw, err := ParseKey(encoded)
	if err != nil {
		return nil, err
	}
	root, err := hkdf.Extract(sha256.New, raw, []byte("sojourn cluster secret"))
	if err != nil {
		return nil, fmt.Errorf("extract: %w", err)
	}
	return root, nil
}

// ParseKey decodes a base64 key that is used instead of a derived key. It applies the same format
// and strength checks as Parse, but returns the decoded bytes without key derivation.
func ParseKey(encoded []byte) ([]byte, error) {
	encoded = bytes.TrimSpace(encoded)
	if len(encoded) == 0 {
		return nil, ErrEmpty
	}
	if len(encoded) > 2*MaxSize {
		return nil, ErrLong
	}
	encoded = bytes.TrimRight(encoded, "=")
	encoding := base64.RawStdEncoding
	if bytes.ContainsAny(encoded, "-_") {
		encoding = base64.RawURLEncoding
	}
	raw := make([]byte, encoding.DecodedLen(len(encoded)))
	n, err := encoding.Strict().Decode(raw, encoded)
	raw = raw[:n]
	switch {
	case err != nil:
		return nil, ErrEncoding
	case n < Size:
		return nil, ErrShort
	case n > MaxSize:
		return nil, ErrLong
	case isWeak(raw):
		return nil, ErrWeak
	}
	return raw, nil
}

// isWeak reports whether raw is obviously not random: printable text, a repeated byte or pattern,
// or an arithmetic sequence. The probability of rejecting a random secret is below 2^-40.
func isWeak(raw []byte) bool {
	var seen [256]bool
	distinct, printable := 0, 0
	for _, b := range raw {
		if !seen[b] {
			seen[b] = true
			distinct++
		}
		if b >= ' ' && b < 0x7f {
			printable++
		}
	}
	if distinct < Size/2 || printable == len(raw) {
		return true
	}
	equalSteps := 0 // number of adjacent byte pairs with the same difference as the pair before
	for i := 2; i < len(raw); i++ {
		if raw[i]-raw[i-1] == raw[i-1]-raw[i-2] {
			equalSteps++
		}
	}
	return equalSteps > len(raw)/2
}

// CheckFileMode returns an error if a secret file's mode gives any access to group or others. It
// accepts every mode on Windows, where the owner must protect the file with an ACL.
func CheckFileMode(mode fs.FileMode) error {
	if mode.Perm()&0o077 != 0 && runtime.GOOS != "windows" {
		return fmt.Errorf("%w (mode %#o): run chmod 600 on the file", ErrMode, mode.Perm())
	}
	return nil
}

// Purpose is the HKDF label that identifies what a derived key is used for.
type Purpose string

// These are the purposes of derived keys. Never change a label, because that invalidates everything
// that its key protects. A new purpose gets a new label.
const (
	AuthID       Purpose = "sojourn/1/authid-signing"
	TokenSecret  Purpose = "sojourn/1/token-secret"
	TokenMark    Purpose = "sojourn/1/token-mark"
	Handle       Purpose = "sojourn/1/session-handle"
	AnswerDigest Purpose = "sojourn/1/answer-digest"
	PageAnswers  Purpose = "sojourn/1/page-answers"
	AppSecrets   Purpose = "sojourn/1/app-secrets"
	Operator     Purpose = "sojourn/1/operator-token"
	AtRest       Purpose = "sojourn/1/at-rest"
	Backup       Purpose = "sojourn/1/backup"
	Gossip       Purpose = "sojourn/1/gossip"
	MemberCA     Purpose = "sojourn/1/member-ca"
	UserMark     Purpose = "sojourn/1/user-mark"
	Jobs         Purpose = "sojourn/1/job-payload"
	ACME         Purpose = "sojourn/1/acme"
	ClusterProof Purpose = "sojourn/1/cluster-proof"
	LocalTLS     Purpose = "sojourn/1/local-tls"
)

// Derive returns the key for a purpose. The key has Size bytes and is always the same for the same
// secret.
func (s Secret) Derive(p Purpose) []byte {
	return s.Expand(string(p), Size)
}

// Expand derives a key for label from the secret with HKDF-Expand. The key has size bytes, at most
// 255 * 32. Use it for labels other than this package's Purpose constants, such as those that
// package clientside defines.
func (s Secret) Expand(label string, size int) []byte {
	if len(s.root) == 0 {
		panic("secret: cannot derive a key from an empty secret")
	}
	key, err := hkdf.Expand(sha256.New, s.root, label, size)
	if err != nil {
		panic(fmt.Sprintf("secret: expand %s: %v", label, err)) // fails only if size exceeds HKDF's limit
	}
	return key
}

// OperatorToken returns the bearer token with which the command line authenticates to a member. The
// member derives the same token to verify it. The token grants access to the whole administration
// API.
func (s Secret) OperatorToken() Text {
	return Text(operatorTokenPrefix + base64.RawURLEncoding.EncodeToString(s.Derive(Operator)))
}

// operatorTokenPrefix lets secret scanners recognize a leaked operator token.
const operatorTokenPrefix = "sojourn_op_"

// Text is a sensitive string, such as a bearer token. It prints as [redacted], or as nothing if it
// is empty. Use Reveal to get the value.
type Text string

// Reveal returns the unredacted string.
func (t Text) Reveal() string { return string(t) }

// Format implements fmt.Formatter. It writes [redacted] for every verb, so that no format string
// can print the secret.
func (Secret) Format(f fmt.State, _ rune)   { _, _ = io.WriteString(f, redact.Mark) }
func (Secret) LogValue() slog.Value         { return slog.StringValue(redact.Mark) }
func (Secret) MarshalText() ([]byte, error) { return []byte(redact.Mark), nil }

// Format implements fmt.Formatter. It writes [redacted] for every verb, or nothing if t is empty.
func (t Text) Format(f fmt.State, _ rune) {
	if t != "" {
		_, _ = io.WriteString(f, redact.Mark)
	}
}
func (Text) LogValue() slog.Value         { return slog.StringValue(redact.Mark) }
func (Text) MarshalText() ([]byte, error) { return []byte(redact.Mark), nil }
