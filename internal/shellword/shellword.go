// Package shellword formats commands that are shown to people, so that they can be pasted into a
// POSIX shell.
package shellword

import "strings"

// unquotedCharacters have no special meaning to a shell in an argument.
const unquotedCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_./:@%+=,-"

// Quote returns s as a single shell word, and adds quotes only if s needs them.
func Quote(s string) string {
	if s != "" && strings.Trim(s, unquotedCharacters) == "" {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// Join returns a command line that a shell splits into exactly the given words.
func Join(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = Quote(word)
	}
	return strings.Join(quoted, " ")
}
