package form

import (
	"slices"
	"strings"
	"unicode"
)

// HTML autocomplete tokens that tell password managers what a password field is for.
const (
	autocompleteCurrentPassword = "current-password"
	autocompleteNewPassword     = "new-password"
)

// passwordAutocomplete returns the HTML autocomplete token for a password field:
// "current-password", "new-password" or "off". Journeys use one callback type for all of these, so
// it guesses from the prompt's wording and the step's other callbacks.
func (b *builder) passwordAutocomplete(prompt string) string {
	n := b.typeCounts["PasswordCallback"]
	asksForOld := func(prompt string) bool { return hasWordWithPrefix(prompt, oldPasswordWords()) }
	switch {
	case isQuestion(prompt):
		return "off"
	case asksForOld(prompt):
		return autocompleteCurrentPassword
	case b.stage.displayFor("PasswordCallback", n).ConfirmPassword, hasWordWithPrefix(prompt, newPasswordWords()), b.CollectsProfile:
		return autocompleteNewPassword
	case len(b.passwordPrompts) > 2 && n == 0 && !slices.ContainsFunc(b.passwordPrompts, asksForOld):
		return autocompleteCurrentPassword // the first of three passwords; the new one and its confirmation follow
	case len(b.passwordPrompts) > 1:
		return autocompleteNewPassword
	}
	return autocompleteCurrentPassword
}

// isQuestion reports whether prompt ends in a question mark, which indicates a security question
// rather than a password.
func isQuestion(prompt string) bool {
	prompt = strings.TrimSpace(prompt)
	return strings.HasSuffix(prompt, "?") || strings.HasSuffix(prompt, "؟")
}

// hasWordWithPrefix reports whether any word of prompt starts with one of the lowercase prefixes,
// ignoring case.
func hasWordWithPrefix(prompt string, prefixes []string) bool {
	words := strings.FieldsFunc(strings.ToLower(prompt), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsMark(r) })
	return slices.ContainsFunc(words, func(word string) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(word, prefix) })
	})
}

func oldPasswordWords() []string {
	return []string{"old", "current", "existing", "alt", "aktuell", "bisherig", "ancien", "actuel", "actual", "antigu", "الحالي", "القديم"}
}

func newPasswordWords() []string {
	return []string{"new", "create", "choose", "neu", "wähl", "nouve", "choisi", "nuev", "elij", "cree", "جديد", "الجديد"}
}
