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

// MaxName bounds a user's name, in bytes.
const MaxName = 255

// ErrName says that a text cannot be the name of a user.
var ErrName = errors.New("invalid user name")

// notInNames lists what would break out of the places a name is written to: a
// distinguished name ("id=<name>,ou=user,…", where the realm's DN does not
// escape), a REST path and AM's wildcard search. "+" and "#" stay allowed,
// since mail addresses are names and carry them.
const notInNames = `,=<>;"\*/`

// CheckName reports whether a user may be created under name: 1 to MaxName
// bytes of UTF-8 without control or invisible characters, without a space at
// either end and without any of , = < > ; " \ * /. The error is ErrName with
// the reason.
func CheckName(name string) error {
	switch {
	case name == "":
		return fmt.Errorf("%w: it is empty", ErrName)
	case len(name) > MaxName:
		return fmt.Errorf("%w: it has %d bytes, the maximum is %d", ErrName, len(name), MaxName)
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
		if strings.ContainsRune(notInNames, r) {
			return fmt.Errorf("%w: %q contains the character %q", ErrName, name, r)
		}
	}
	return nil
}

// CheckForeign reports whether somebody can log in whom another system calls name:
// 1 to MaxName bytes of UTF-8 without control characters. The error is not ErrName:
// it is no fault of who logs in.
func CheckForeign(name string) error {
	switch {
	case strings.TrimSpace(name) == "":
		return errors.New("the name is empty")
	case len(name) > MaxName:
		return fmt.Errorf("the name has %d bytes, the maximum is %d", len(name), MaxName)
	case !utf8.ValidString(name):
		return errors.New("the name is not valid UTF-8")
	case strings.ContainsFunc(name, unicode.IsControl):
		return errors.New("the name contains a control character")
	}
	return nil
}

// Unmarked is name without characters that nobody sees and that are pasted along
// with it: whoever types a name means the one without (RFC 4518, section 2.2).
// New users have such a name. Older ones may have variation selectors in theirs, so
// that a user is looked up as the name stands, and then without.
func Unmarked(name string) string { return stringprep.StripInvisible(name) }

// Same reports whether two texts name one user, however they were typed.
func Same(a, b string) bool { return a == b || Key(Unmarked(a)) == Key(Unmarked(b)) }

// Key is the form under which names are stored and compared: two names with one key
// are one user. It is part of the store's keys, which every member makes by itself:
// it must give the same in every release. As a directory's caseIgnoreMatch prepares strings (RFC 4518), it is
// compatibility-normalised, case-folded, without spaces at the ends and with
// single spaces inside. Key of a key is that key.
func Key(name string) string {
	if key, ok := plainKey(name); ok {
		return key
	}
	// Folding can undo normal form and normal form can undo folding, so both
	// run until nothing changes; three rounds are more than Unicode needs.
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

// plainKey is Key for names of ASCII letters, digits and signs, which nearly
// all are.
func plainKey(name string) (string, bool) {
	for i := range len(name) {
		if name[i] <= ' ' || name[i] >= 0x7f {
			return "", false
		}
	}
	return strings.ToLower(name), true
}
