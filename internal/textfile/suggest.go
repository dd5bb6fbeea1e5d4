package textfile

import (
	"fmt"
	"strings"
	"unicode"
)

// DidYouMean returns the suffix "; did you mean NAME?" for an error message, where NAME is the key
// of known that name most likely misspells (see Closest). It returns "" if there is no such key.
func DidYouMean[V any](name string, known map[string]V) string {
	if best := Closest(name, known); best != "" {
		return fmt.Sprintf("; did you mean %s?", best)
	}
	return ""
}

// Closest returns the key of known that name is a misspelling of. It returns "" if there is none or
// if two are equally likely, because a wrong suggestion is worse than none.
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

// countTypos returns the edit distance between a typed name and a known name, and whether it is
// small enough for a plausible misspelling. Case and separators are ignored. Longer names may have
// more typos, but shared leading and trailing words do not count toward the length, so "http.cors"
// is not similar to "http.hsts".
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
	target := strings.Join(words, "")
	if len(rest) < 2 || len(target) < 2 {
		return 0, false
	}
	typos = editDistance(rest, target)
	swapped := typos == 1 && hasSameLetters(rest, target)
	switch {
	case swapped:
		return typos, true
	case rest[0] != target[0]:
		return typos, false
	case len(target) <= shortWord && len(rest) == len(target): // in a short word, replacing a letter often gives a different word
		return typos, typos == 1 && len(target) == shortWord && rest[shortWord-1] == target[shortWord-1]
	case len(target) < longWord:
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

// editDistance returns the Damerau-Levenshtein distance (optimal string alignment) between a and b:
// the number of insertions, deletions, substitutions and swaps of adjacent bytes.
func editDistance(a, b string) int {
	twoRowsUp, previousRow, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		twoRowsUp, previousRow, row = previousRow, row, twoRowsUp
		row[0] = i + 1
		for j := range len(b) {
			substitution := previousRow[j]
			if a[i] != b[j] {
				substitution++
			}
			row[j+1] = min(substitution, row[j]+1, previousRow[j+1]+1)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], twoRowsUp[j-1]+1)
			}
		}
	}
	return row[len(b)]
}
