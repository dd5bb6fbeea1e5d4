package realm

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/text/unicode/norm"

	"sojourn/internal/stringprep"
)

// Name is a realm's slash path in canonical form: it starts with a slash, has
// no empty part and no trailing slash. The zero value is not a realm.
type Name string

// Root is the top level realm. It always exists.
const Root Name = "/"

// MaxDepth and MaxPart bound a realm path: parts, and bytes in each.
const (
	MaxDepth = 8
	MaxPart  = 64
)

// ErrName says that a text is not a realm path.
var ErrName = errors.New("invalid realm name")

// Parse reads a realm path as people write it: "", "/", "root" and "/root" are
// the top level; a leading slash is optional. It returns ErrName for anything
// that could not be a realm: control characters, empty or oversized parts.
func Parse(text string) (Name, error) {
	trimmed := strings.Trim(text, "/")
	if trimmed == "" || trimmed == "root" {
		return Root, nil
	}
	parts := strings.Split(strings.TrimPrefix(trimmed, "root/"), "/")
	if len(parts) > MaxDepth {
		return "", fmt.Errorf("%w: %q is nested deeper than %d levels", ErrName, text, MaxDepth)
	}
	for _, part := range parts {
		if !validPart(part) {
			return "", fmt.Errorf("%w: %q", ErrName, text)
		}
	}
	return Name("/" + strings.Join(parts, "/")), nil
}

func validPart(part string) bool {
	if part == "" || len(part) > MaxPart || part == "." || part == ".." {
		return false
	}
	for _, r := range part {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9':
		case r == '-', r == '_', r == '.', r > 0x7f:
		default:
			return false
		}
	}
	return true
}

// Key is what names have in common that mean one realm: letters are composed, and
// marks that nobody sees are left out. New realms have such names. Older ones may have
// others, and keep them.
func (n Name) Key() Name {
	return Name(norm.NFC.String(stringprep.Unmarked(string(n))))
}

// Within reports whether a realm is another one, or below it.
func (n Name) Within(other Name) bool {
	key, top := string(n.Key()), string(other.Key())
	return other == Root || key == top || strings.HasPrefix(key, top+"/")
}

// Parts returns the path's parts, none for Root.
func (n Name) Parts() []string {
	if n == Root || n == "" {
		return nil
	}
	return strings.Split(strings.TrimPrefix(string(n), "/"), "/")
}
