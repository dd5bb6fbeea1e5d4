package textfile

import (
	"fmt"
	"strings"
	"unicode"
)

// Nearest returns "; did you mean NAME?" for the result of Closest, or "" if there is none.
func Nearest[V any](name string, known map[string]V) string {
	if best := Closest(name, known); best != "" {
		return fmt.Sprintf("; did you mean %s?", best)
	}
	return ""
}

// Closest returns the known name that name is a misspelling of. It returns "" if there is
// none or if two are equally likely, because a wrong suggestion is worse than none.
func Closest[V any](name string, known map[string]V) string {
	best, fewest := "", -1
	for candidate := range known {
		switch typos, ok := countTypos(name, candidate); {
		case !ok:
		case fewest < 0 || typos < fewest:
			best, fewest = candidate, typos
		case typos == fewest:
			best = ""
		}
	}
	return best
}

// countTypos returns the number of typing errors that turn known into typed, and whether
// so many are plausible. Case and separators are ignored. Only the words that differ
// determine the tolerance: a shared "http." does not make "cors" similar to "hsts".
func countTypos(typed, known string) (typos int, plausible bool) {
	const shortWord, longWord = 4, 9
	rest, words := strings.Join(splitWords(typed), ""), splitWords(known)
	if rest == strings.Join(words, "") {
		return 0, true
	}
	for len(words) > 1 && strings.HasPrefix(rest, words[0]) {
		rest, words = rest[len(words[0]):], words[1:]
	}
	for len(words) > 1 && strings.HasSuffix(rest, words[len(words)-1]) {
		rest, words = strings.TrimSuffix(rest, words[len(words)-1]), words[:len(words)-1]
	}
	meant := strings.Join(words, "")
	if len(rest) < 2 || len(meant) < 2 {
		return 0, false
	}
	typos = distance(rest, meant)
	swapped := typos == 1 && hasSameLetters(rest, meant)
	switch {
	case swapped:
		return typos, true
	case rest[0] != meant[0]:
		return typos, false
	case len(meant) <= shortWord && len(rest) == len(meant): // a replaced letter often makes another word
		return typos, typos == 1 && len(meant) == shortWord && rest[shortWord-1] == meant[shortWord-1]
	case len(meant) < longWord:
		return typos, typos == 1
	}
	return typos, typos <= 2
}

func hasSameLetters(a, b string) bool {
	return len(a) == len(b) && !strings.ContainsFunc(a, func(r rune) bool {
		return strings.Count(a, string(r)) != strings.Count(b, string(r))
	})
}

// splitWords splits a name at separators and at camelCase boundaries, in lower case.
func splitWords(name string) []string {
	var spaced strings.Builder
	var previous rune
	for _, r := range name {
		if unicode.IsUpper(r) && unicode.IsLower(previous) {
			spaced.WriteByte(' ')
		}
		spaced.WriteRune(unicode.ToLower(r))
		previous = r
	}
	return strings.FieldsFunc(spaced.String(), func(r rune) bool { return strings.ContainsRune(" ._-", r) })
}

// distance counts the insertions, deletions, replacements and swaps of neighbours between a
// and b.
func distance(a, b string) int {
	before, last, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		before, last, row = last, row, before
		row[0] = i + 1
		for j := range len(b) {
			change := last[j]
			if a[i] != b[j] {
				change++
			}
			row[j+1] = min(change, row[j]+1, last[j+1]+1)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
	}
	return row[len(b)]
}
