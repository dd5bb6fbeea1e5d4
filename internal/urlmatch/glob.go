package urlmatch

import "strings"

// segmentWildcard matches any text without a slash.
const segmentWildcard = "-*-"

// literalPrefix returns the part of a glob before its first wildcard.
func literalPrefix(glob string) string {
	i := strings.IndexByte(glob, '*')
	switch {
	case i < 0:
		return glob
	case i > 0 && strings.HasPrefix(glob[i-1:], segmentWildcard):
		return glob[:i-1]
	}
	return glob[:i]
}

// Glob reports whether s matches pattern, in which "*" matches any string and "-*-" any string
// without a slash. It does not backtrack, and takes O(len(pattern) * len(s)) time for any input.
func Glob(pattern, s string) bool {
	if pattern == s || pattern == "*" {
		return true
	}
	prefix := literalPrefix(pattern)
	pattern = pattern[len(prefix):]
	s, hasPrefix := strings.CutPrefix(s, prefix)
	if !hasPrefix || pattern == "" || pattern == "*" {
		return hasPrefix && (pattern == "*" || s == "")
	}
	// The rest is matched by dynamic programming, one pattern element at a time. matched[i] is true
	// if the elements processed so far match the first i bytes of the input s.
	matched := make([]bool, len(s)+1)
	matched[0] = true
	for len(pattern) > 0 {
		switch {
		case strings.HasPrefix(pattern, segmentWildcard):
			pattern = pattern[len(segmentWildcard):]
			for i := range len(s) {
				matched[i+1] = matched[i+1] || matched[i] && s[i] != '/'
			}
		case pattern[0] == '*':
			pattern = pattern[1:]
			for i := range len(s) {
				matched[i+1] = matched[i+1] || matched[i]
			}
		default:
			for i := len(s); i > 0; i-- {
				matched[i] = matched[i-1] && s[i-1] == pattern[0]
			}
			matched[0] = false
			pattern = pattern[1:]
		}
	}
	return matched[len(s)]
}
