package realm

import (
	"strings"
	"unicode"
)

// GroupKey returns the form of a group name under which groups are indexed. Two names have the same
// key exactly if strings.EqualFold holds for them, which is how RoleGroups compares groups.
func GroupKey(name string) string {
	return strings.Map(func(r rune) rune {
		smallest := r
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			smallest = min(smallest, other)
		}
		if 'A' <= smallest && smallest <= 'Z' {
			return unicode.ToLower(smallest)
		}
		return smallest
	}, name)
}
