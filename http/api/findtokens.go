package api

import (
	"iter"
	"strconv"
	"strings"

	"sojourn/cts/clientside"
)

// tokenKind is what a part of a text may be, judged only by its format.
type tokenKind int

const (
	opaqueToken           tokenKind = iota // any long base64url word: the operator token, an OAuth token
	sessionToken                           // server-side or client-side
	bareSessionToken                       // the JWT of a client-side session without its prefix
	persistentCookieToken                  // a remember-me cookie
)

const (
	// minTokenLength is less than the length of every credential that this server issues.
	minTokenLength = 48
	// minWordLength is less than the length of the base64url word by which each is recognized.
	minWordLength = 24
	// minOAuthTokenLength is less than the length of an OAuth token without any content.
	minOAuthTokenLength = 90
	// sessionSecretLength is the length of the part of a server-side session token in front
	// of its first "*".
	sessionSecretLength = 28
	// sessionExtensionsPrefix starts the part of a session token between its two "*".
	sessionExtensionsPrefix = "AAJTS"
)

// findTokens yields the parts of text that have the format of one of this server's
// credentials, after undoing percent-encoding.
func findTokens(text string) iter.Seq2[tokenKind, string] {
	return func(yield func(tokenKind, string) bool) {
		text := decodePercent(text)
		for start := 0; start < len(text); {
			end := start
			for end < len(text) && isBase64URL(text[end]) {
				end++
			}
			next := end + 1
			if end-start >= minWordLength {
				kind, from, to := classifyWord(text, start, end)
				if !yield(kind, text[from:to]) {
					return
				}
				next = max(next, to)
			}
			start = next
		}
	}
}

// classifyWord returns the kind and the bounds of the token that contains the base64url word
// text[start:end].
func classifyWord(text string, start, end int) (kind tokenKind, from, to int) {
	word := text[start:end]
	switch {
	case start > 0 && text[start-1] == '*' && strings.HasPrefix(word, sessionExtensionsPrefix):
		from, to = start-1, skipDotted(text, end)
		if to < len(text) && text[to] == '*' {
			to++
		}
		if clientside.Session.HasTokenPrefix(text[to:]) {
			return sessionToken, from, skipDotted(text, to)
		}
		return sessionToken, max(0, from-sessionSecretLength), to
	case !strings.HasPrefix(word, "eyJ"): // as every JWT starts
	case clientside.PersistentCookie.HasTokenPrefix(word):
		return persistentCookieToken, start, skipDotted(text, end)
	case clientside.Session.HasTokenPrefix(word):
		return bareSessionToken, start, skipDotted(text, end)
	}
	return opaqueToken, start, end
}

// skipDotted returns the end of the base64url words and dots that start at text[i].
func skipDotted(text string, i int) int {
	for i < len(text) && (isBase64URL(text[i]) || text[i] == '.') {
		i++
	}
	return i
}

// looksLikeOAuthToken reports whether word may be an OAuth token of this server. Their first
// byte is a small version number, which base64 writes as "A".
func looksLikeOAuthToken(word string) bool {
	return len(word) >= minOAuthTokenLength && word[0] == 'A'
}

func isBase64URL(c byte) bool {
	return c|0x20-'a' < 26 || c-'0' < 10 || c == '-' || c == '_'
}

// decodePercent undoes all layers of percent-encoding in one pass: a goto inside a goto has
// several. Unlike url.PathUnescape it keeps malformed escapes, so that they cannot hide a token
// next to them.
func decodePercent(text string) string {
	if strings.IndexByte(text, '%') < 0 {
		return text
	}
	out := make([]byte, 0, len(text))
	for i := range len(text) {
		out = append(out, text[i])
		for n := len(out); n >= 3 && out[n-3] == '%' && isHex(out[n-2]) && isHex(out[n-1]); n = len(out) {
			c, _ := strconv.ParseUint(string(out[n-2:]), 16, 8)
			out = append(out[:n-3], byte(c))
		}
	}
	return string(out)
}
