package identity

import (
	_ "embed"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"sojourn/internal/realm"
)

// commonPasswords lists the most frequently used passwords in lower case, each with a newline
// before and after it: the top 3,000 of at least eight characters, and the top 1,000 shorter ones.
// They come from Mark Burnett's ten million passwords, which he released to the public domain, as
// ranked by zxcvbn-ts (github.com/zxcvbn-ts/zxcvbn, MIT license).
//
//go:embed common.txt
var commonPasswords string

// productName is rejected as a password because it is an obvious guess on this server.
const productName = "sojourn"

// CheckNewPassword validates a new password against the realm's password policy. name is the
// username, or empty if it is not known yet. The error wraps ErrPassword and gives the reason.
func CheckNewPassword(password Secret, name string, rules realm.PasswordPolicy) error {
	if err := CheckPassword(password); err != nil {
		return err
	}
	switch n := utf8.RuneCountInString(string(password)); {
	case n < rules.MinLength:
		return fmt.Errorf("%w: it is too short, use at least %d characters", ErrPassword, rules.MinLength)
	case rules.RejectCommon && IsCommonPassword(password, name):
		return fmt.Errorf("%w: it is a common password or the user's name, choose one that is harder to guess", ErrPassword)
	}
	return nil
}

// IsCommonPassword reports whether a password is easy to guess: it is on the list of common
// passwords, or it is the username or the product name, optionally surrounded by digits and
// punctuation.
func IsCommonPassword(password Secret, name string) bool {
	lower := strings.ToLower(string(password))
	if !strings.Contains(lower, "\n") && strings.Contains(commonPasswords, "\n"+lower+"\n") {
		return true
	}
	notLetter := func(r rune) bool { return !unicode.IsLetter(r) }
	word := strings.TrimFunc(lower, notLetter)
	if word == "" {
		return false
	}
	name = strings.ToLower(StripInvisible(name))
	localPart, _, _ := strings.Cut(name, "@")
	for _, guessable := range []string{productName, name, localPart} {
		if lower == guessable || word == strings.TrimFunc(guessable, notLetter) {
			return true
		}
	}
	return false
}
