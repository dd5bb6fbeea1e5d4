package identity

import (
	"strings"
	"unicode"

	"golang.org/x/net/idna"
)

// SameAddress is like SameName, but distinguishes email addresses at different domains. Key folds a few
// characters that matter in a domain, such as "ß" to "ss". Stored keys cannot change, so confirm a match
// by Key with this function.
func SameAddress(a, b string) bool {
	return a == b || SameName(NameForAddress(a), NameForAddress(b))
}

// NameForAddress returns the username of an account that is named after an email address. That is the
// address itself, unless its Key belongs to another domain. The domain then has the ASCII form to which email is
// delivered. Any other text is returned unchanged.
func NameForAddress(address string) string {
	start := strings.LastIndexByte(address, '@') + 1
	domain := strings.TrimFunc(address[start:], func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }) // as for delivery
	if _, isASCII := asciiKey(domain); start == 0 || isASCII {
		return address
	}
	delivered, err := idna.Lookup.ToASCII(domain)
	if err != nil {
		return address
	}
	if folded, err := idna.Lookup.ToASCII(Key(StripInvisible(domain))); err == nil && folded == delivered {
		return address
	}
	return address[:start] + delivered
}
