package redact

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// MaxMessageRunes is the maximum length of a result of Message.
const MaxMessageRunes = 300

const (
	// maxScannedBytes limits how much of a message is searched for secrets.
	maxScannedBytes = 64 << 10
	// A secret that is shorter than minSubstringBytes is redacted only as a whole word. Otherwise the
	// redaction marks inside ordinary words would reveal the secret.
	minSubstringBytes = 8
)

// tokenPattern matches what may be a token that the caller does not know: a JWT, or a word that is
// longer than the UUIDs with which services identify requests.
var tokenPattern = regexp.MustCompile(`eyJ[\w.-]{8,}|[\w~+=%-]{40,}`)

// Message makes an error message from an outside service safe to log. It replaces the given secrets,
// also in URL encoding, and anything that looks like a token with Mark. The result is one line of at
// most MaxMessageRunes printable characters.
func Message(text string, secrets ...string) string {
	if len(text) > maxScannedBytes {
		return "(a message that is too long to show)"
	}
	var forms []string
	for _, secret := range secrets {
		if secret != "" {
			forms = append(forms, secret, url.QueryEscape(secret), url.PathEscape(secret))
		}
	}
	slices.SortFunc(forms, func(a, b string) int { return cmp.Compare(len(b), len(a)) }) // one secret may contain another
	var redacted strings.Builder
	for i := 0; i < len(text); {
		if n := secretLengthAt(text, i, forms); n > 0 {
			redacted.WriteString(Mark)
			i += n
			continue
		}
		redacted.WriteByte(text[i])
		i++
	}
	words := strings.FieldsFunc(tokenPattern.ReplaceAllString(redacted.String(), Mark), func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) })
	line := []rune(strings.Join(words, " "))
	if len(line) > MaxMessageRunes {
		line = append(line[:MaxMessageRunes-1], '…')
	}
	return string(line)
}

// secretLengthAt returns the length of the first of the given secrets that starts at text[i], or 0.
func secretLengthAt(text string, i int, secrets []string) int {
	isWordByte := func(at int) bool {
		return at >= 0 && at < len(text) && (unicode.IsLetter(rune(text[at])) || unicode.IsDigit(rune(text[at])))
	}
	for _, secret := range secrets {
		if strings.HasPrefix(text[i:], secret) && (len(secret) >= minSubstringBytes || !isWordByte(i-1) && !isWordByte(i+len(secret))) {
			return len(secret)
		}
	}
	return 0
}
