package realm

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/text/unicode/norm"

	"sojourn/internal/stringprep"
)

// Name is a realm's path in canonical form, such as "/alpha/eu". It starts with a slash, and has no
// empty segment or trailing slash. The zero value is not a valid realm.
type Name string

// Root is the top-level realm. It always exists.
const Root Name = "/"

// Limits on a realm path: the number of segments, and the length of each.
const (
	MaxDepth        = 8
	MaxSegmentBytes = 64
)

// ErrName is returned for a string that is not a valid realm path.
var ErrName = errors.New("invalid realm name")

// Parse converts a realm path from user input to its canonical form. The leading slash is optional,
// and "", "/", "root" and "/root" all mean the top-level realm. It returns an error that wraps
// ErrName for invalid characters and for empty, overlong or too many segments.
func Parse(s string) (Name, error) {
	trimmed := strings.Trim(s, "/")
	if trimmed == "" || trimmed == "root" {
		return Root, nil
	}
	segments := strings.Split(strings.TrimPrefix(trimmed, "root/"), "/")
	if len(segments) > MaxDepth {
		return "", fmt.Errorf("%w: %q is nested deeper than %d levels", ErrName, s, MaxDepth)
	}
	for _, segment := range segments {
		if !isValidSegment(segment) {
			return "", fmt.Errorf("%w: %q", ErrName, s)
		}
	}
	return Name("/" + strings.Join(segments, "/")), nil
}

// isValidSegment reports whether one segment of a realm path has 1 to MaxSegmentBytes bytes, is not
// "." or "..", and contains only letters, digits, "-", "_", "." and non-ASCII characters.
func isValidSegment(segment string) bool {
	if segment == "" || len(segment) > MaxSegmentBytes || segment == "." || segment == ".." {
		return false
	}
	for _, r := range segment {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9':
		case r == '-', r == '_', r == '.', r > 0x7f:
		default:
			return false
		}
	}
	return true
}

// Key returns the form in which realm names are compared: Unicode NFC, without invisible
// characters. New realms are created with names in this form, while older realms keep their names.
func (n Name) Key() Name {
	return Name(norm.NFC.String(stringprep.StripInvisible(string(n))))
}

// IsWithin reports whether realm n is ancestor itself or one of its descendants.
func (n Name) IsWithin(ancestor Name) bool {
	key, ancestorKey := string(n.Key()), string(ancestor.Key())
	return ancestor == Root || key == ancestorKey || strings.HasPrefix(key, ancestorKey+"/")
}

// Segments returns the segments of the realm's path, or nil for Root.
func (n Name) Segments() []string {
	if n == Root || n == "" {
		return nil
	}
	return strings.Split(strings.TrimPrefix(string(n), "/"), "/")
}
