package api

import (
	"bytes"
	"encoding/base64"
	"iter"
	"strconv"
	"strings"

	"sojourn/cts/clientside"
)

// tokenKind classifies a possible token by its format, without verifying it.
type tokenKind int

const (
	opaqueToken           tokenKind = iota // any long base64url word, such as the operator token or an OAuth token
	sessionToken                           // the token of a server-side or client-side session
	bareSessionToken                       // the JWT of a client-side session without its prefix
	persistentCookieToken                  // a remember-me cookie
)

const (
	// minTokenLength is the length below which a string is not searched for credentials. Every
	// credential that this server issues is longer.
	minTokenLength = 48
	// minWordLength is the shortest run of base64url characters that findTokens treats as a
	// possible credential. Shorter runs are skipped, because every credential that this server
	// issues contains a longer run.
	minWordLength = 24
	// minOAuthTokenLength is the length below which a string cannot be one of this server's OAuth
	// tokens, and need not be checked. Even a token with an empty payload is longer.
	minOAuthTokenLength = 90
	// sessionSecretLength is the number of characters before the first "*" in a server-side session
	// token.
	sessionSecretLength = 28
	// sessionExtensionsPrefix is the fixed text that follows the first "*" in a session token.
	// findTokens recognizes session tokens by it.
	sessionExtensionsPrefix = "AAJTS"
)

// findTokens yields the substrings of s that have the format of one of this server's credentials,
// after undoing percent-encoding.
func findTokens(s string) iter.Seq2[tokenKind, string] {
	return func(yield func(tokenKind, string) bool) {
		s := decodePercent(s)
		for start := 0; start < len(s); {
			end := start
			for end < len(s) && isBase64URL(s[end]) {
				end++
			}
			next := end + 1
			if end-start >= minWordLength {
				kind, from, to := classifyWord(s, start, end)
				if !yield(kind, s[from:to]) {
					return
				}
				next = max(next, to)
			}
			start = next
		}
	}
}

// classifyWord determines which kind of credential the run of base64url characters s[start:end]
// belongs to. It also returns the bounds of the whole token in s, which can extend past the run
// because tokens contain dots and asterisks.
func classifyWord(s string, start, end int) (kind tokenKind, from, to int) {
	word := s[start:end]
	switch {
	case start > 0 && s[start-1] == '*' && strings.HasPrefix(word, sessionExtensionsPrefix):
		from, to = start-1, skipDotted(s, end)
		if to < len(s) && s[to] == '*' {
			to++
		}
		if clientside.Session.HasTokenPrefix(s[to:]) {
			return sessionToken, from, skipDotted(s, to)
		}
		return sessionToken, max(0, from-sessionSecretLength), to
	case !strings.HasPrefix(word, "eyJ"): // every JWT starts with "eyJ"
	case clientside.PersistentCookie.HasTokenPrefix(word):
		return persistentCookieToken, start, skipDotted(s, end)
	case clientside.Session.HasTokenPrefix(word):
		return bareSessionToken, start, skipDotted(s, end)
	case isAccessTokenHeader(word):
		return opaqueToken, start, skipDotted(s, end)
	}
	return opaqueToken, start, end
}

// skipDotted returns the index after the run of base64url characters and dots that starts at s[i].
func skipDotted(s string, i int) int {
	for i < len(s) && (isBase64URL(s[i]) || s[i] == '.') {
		i++
	}
	return i
}

// looksLikeOAuthToken reports whether word may be an OAuth token of this server. The first byte of
// an opaque token is a small version number, which base64 encodes as "A". A word with dots is a JWT
// access token.
func looksLikeOAuthToken(word string) bool {
	return len(word) >= minOAuthTokenLength && (word[0] == 'A' || strings.Contains(word, "."))
}

// isAccessTokenHeader reports whether word is the encoded header of a JWT access token (RFC 9068).
func isAccessTokenHeader(word string) bool {
	header, _ := base64.RawURLEncoding.DecodeString(word) // a word that does not decode is no header
	return bytes.Contains(header, []byte(`"at+jwt"`))
}

func isBase64URL(c byte) bool {
	return c|0x20-'a' < 26 || c-'0' < 10 || c == '-' || c == '_'
}

// decodePercent undoes all layers of percent-encoding in one pass, since nested redirect URLs are
// encoded several times. Unlike url.PathUnescape, it keeps malformed escapes, so that they cannot
// hide an adjacent token.
func decodePercent(s string) string {
	if strings.IndexByte(s, '%') < 0 {
		return s
	}
	out := make([]byte, 0, len(s))
	for i := range len(s) {
		out = append(out, s[i])
		for n := len(out); n >= 3 && out[n-3] == '%' && isHex(out[n-2]) && isHex(out[n-1]); n = len(out) {
			c, _ := strconv.ParseUint(string(out[n-2:]), 16, 8)
			out = append(out[:n-3], byte(c))
		}
	}
	return string(out)
}
