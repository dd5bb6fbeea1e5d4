package form

import (
	"slices"
	"strings"
	"unicode"
)

// What password managers are told of a field.
const (
	currentPassword = "current-password"
	newPassword     = "new-password"
)

// purpose says whether a password is the user's own or one that is chosen. A journey has one
// type of callback for both: its other callbacks tell them apart, and the words of prompts.
func (b *builder) purpose(prompt string) string {
	n := b.seen["PasswordCallback"]
	old := func(prompt string) bool { return speaksOf(prompt, oldWords()) }
	switch {
	case asks(prompt):
		return "off"
	case old(prompt):
		return currentPassword
	case b.stage.of("PasswordCallback", n).ConfirmPassword, speaksOf(prompt, newWords()), b.profile:
		return newPassword
	case len(b.secrets) > 2 && n == 0 && !slices.ContainsFunc(b.secrets, old):
		return currentPassword // then the new one, and that again
	case len(b.secrets) > 1:
		return newPassword
	}
	return currentPassword
}

// asks reports whether a prompt is a question, whose answer is no password.
func asks(prompt string) bool {
	prompt = strings.TrimSpace(prompt)
	return strings.HasSuffix(prompt, "?") || strings.HasSuffix(prompt, "؟")
}

// speaksOf reports whether a word of a prompt begins with one of these.
func speaksOf(prompt string, beginnings []string) bool {
	words := strings.FieldsFunc(strings.ToLower(prompt), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsMark(r) })
	return slices.ContainsFunc(words, func(word string) bool {
		return slices.ContainsFunc(beginnings, func(b string) bool { return strings.HasPrefix(word, b) })
	})
}

func oldWords() []string {
	return []string{"old", "current", "existing", "alt", "aktuell", "bisherig", "ancien", "actuel", "actual", "antigu", "الحالي", "القديم"}
}

func newWords() []string {
	return []string{"new", "create", "choose", "neu", "wähl", "nouve", "choisi", "nuev", "elij", "cree", "جديد", "الجديد"}
}
