package identity

import (
	_ "embed"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"sojourn/internal/realm"
)

// common are the passwords that are used most, in small letters, each between two line
// ends: the first 3,000 of eight characters and more, and the first 1,000 of fewer. They
// are from Mark Burnett's ten million passwords, which he released to the public domain,
// in the order of zxcvbn-ts (github.com/zxcvbn-ts/zxcvbn, MIT licence).
//
//go:embed common.txt
var common string

// product is a word that is guessed here sooner than elsewhere.
const product = "sojourn"

// CheckNew judges a new password by the rules of its user's realm. name is the user's,
// empty when it is not known yet. The error is ErrPassword and says what is wrong.
func CheckNew(password Secret, name string, rules realm.PasswordPolicy) error {
	if err := CheckPassword(password); err != nil {
		return err
	}
	switch n := utf8.RuneCountInString(string(password)); {
	case n < rules.MinLength:
		return fmt.Errorf("%w: it is too short, use at least %d characters", ErrPassword, rules.MinLength)
	case rules.RejectCommon && IsCommon(password, name):
		return fmt.Errorf("%w: it is a common password or the user's name, choose one that is harder to guess", ErrPassword)
	}
	return nil
}

// IsCommon reports whether a password is among those that are guessed first: the most
// common ones, and the names of the user and of the product, with or without digits and
// signs around them.
func IsCommon(password Secret, name string) bool {
	text := strings.ToLower(string(password))
	if !strings.Contains(text, "\n") && strings.Contains(common, "\n"+text+"\n") {
		return true
	}
	notLetter := func(r rune) bool { return !unicode.IsLetter(r) }
	word := strings.TrimFunc(text, notLetter)
	if word == "" {
		return false
	}
	name = strings.ToLower(Unmarked(name))
	mailbox, _, _ := strings.Cut(name, "@")
	for _, own := range []string{product, name, mailbox} {
		if text == own || word == strings.TrimFunc(own, notLetter) {
			return true
		}
	}
	return false
}
