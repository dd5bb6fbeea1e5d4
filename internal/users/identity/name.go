package identity

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"sojourn/internal/stringprep"
)

// MaxNameBytes is the maximum length of a username.
const MaxNameBytes = 255

// ErrName means that a string is not a valid username.
var ErrName = errors.New("invalid user name")

// forbiddenNameChars are the characters that would allow injection where a username is used: in a
// distinguished name ("id=<name>,ou=user,…", which the realm's DN does not escape), in a REST
// path and in AM's wildcard search. "+" and "#" are allowed because they occur in email addresses,
// which are common usernames.
const forbiddenNameChars = `,=<>;"\*/`

// CheckName validates the name of a new user. A name has 1 to MaxNameBytes bytes of UTF-8, with no
// control or invisible characters, no leading or trailing space, and none of , = < > ; " \ * /. The
// error wraps ErrName and gives the reason.
func CheckName(name string) error {
	switch {
	case name == "":
		return fmt.Errorf("%w: it is empty", ErrName)
	case len(name) > MaxNameBytes:
		return fmt.Errorf("%w: it has %d bytes, the maximum is %d", ErrName, len(name), MaxNameBytes)
	case !utf8.ValidString(name):
		return fmt.Errorf("%w: it is not UTF-8", ErrName)
	case name == "." || name == "..":
		return fmt.Errorf("%w: %q is reserved for paths", ErrName, name)
	case strings.TrimSpace(name) != name:
		return fmt.Errorf("%w: %q starts or ends with a space", ErrName, name)
	}
	for _, r := range name {
		if !unicode.IsPrint(r) {
			return fmt.Errorf("%w: %q contains the character %U", ErrName, name, r)
		}
		if strings.ContainsRune(forbiddenNameChars, r) {
			return fmt.Errorf("%w: %q contains the character %q", ErrName, name, r)
		}
	}
	return nil
}

// CheckExternalName validates a username that comes from another system, such as an LDAP directory.
// It must have 1 to MaxNameBytes bytes of UTF-8 without control characters. The error does not wrap
// ErrName, because the user who is logging in did not cause it.
func CheckExternalName(name string) error {
	switch {
	case strings.TrimSpace(name) == "":
		return errors.New("the name is empty")
	case len(name) > MaxNameBytes:
		return fmt.Errorf("the name has %d bytes, the maximum is %d", len(name), MaxNameBytes)
	case !utf8.ValidString(name):
		return errors.New("the name is not valid UTF-8")
	case strings.ContainsFunc(name, unicode.IsControl):
		return errors.New("the name contains a control character")
	}
	return nil
}

// StripInvisible removes the invisible characters that are often pasted along with a username (RFC
// 4518, section 2.2). New users are stored without them. Older names may contain variation
// selectors, so a lookup tries the name as typed first, and then the stripped name.
func StripInvisible(name string) string { return stringprep.StripInvisible(name) }

// SameName reports whether two usernames identify the same user, ignoring case, Unicode
// normalization and invisible characters.
func SameName(a, b string) bool { return a == b || Key(StripInvisible(a)) == Key(StripInvisible(b)) }

// Key returns the canonical form of a username, under which users are stored and compared. As for
// LDAP's caseIgnoreMatch (RFC 4518), the name is NFKC-normalized, case-folded and trimmed, and
// inner spaces are collapsed. Key is idempotent.
//
// Every member computes store keys from the result, so it must be the same in every release.
func Key(name string) string {
	if key, ok := asciiKey(name); ok {
		return key
	}
	// Apply case folding and Unicode NFKC normalization to the username until it no longer changes,
	// because each can undo the other. The loop's limit of four rounds is more than any name needs.
	key := name
	for range 4 {
		next := norm.NFKC.String(cases.Fold().String(norm.NFKC.String(key)))
		if next == key {
			break
		}
		key = next
	}
	return strings.Join(strings.Fields(key), " ")
}

// asciiKey is the fast path of Key. It returns false unless the name has only printable ASCII
// characters and no spaces.
func asciiKey(name string) (string, bool) {
	for i := range len(name) {
		if name[i] <= ' ' || name[i] >= 0x7f {
			return "", false
		}
	}
	return strings.ToLower(name), true
}
