// Package stringprep prepares strings for comparison as LDAP directories do (RFC 4518).
package stringprep

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// StripInvisible removes the invisible characters that pasted text often contains: zero-width
// spaces, soft hyphens, directional marks and variation selectors. These are the characters that
// RFC 4518, section 2.2, maps to nothing, plus later Unicode additions of the same kinds. Control
// characters are kept, so that validation can reject them.
func StripInvisible(s string) string {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return strings.Map(func(r rune) rune {
				if unicode.Is(mappedToNothing, r) {
					return -1
				}
				return r
			}, s)
		}
	}
	return s
}

//nolint:gochecknoglobals // read-only table
var mappedToNothing = &unicode.RangeTable{
	R16: []unicode.Range16{
		{Lo: 0x00ad, Hi: 0x00ad, Stride: 1}, // soft hyphen
		{Lo: 0x034f, Hi: 0x034f, Stride: 1}, // combining grapheme joiner
		{Lo: 0x061c, Hi: 0x061c, Stride: 1}, // Arabic letter mark
		{Lo: 0x06dd, Hi: 0x06dd, Stride: 1},
		{Lo: 0x070f, Hi: 0x070f, Stride: 1},
		{Lo: 0x1806, Hi: 0x1806, Stride: 1}, // Mongolian soft hyphen
		{Lo: 0x180b, Hi: 0x180f, Stride: 1}, // Mongolian variation selectors
		{Lo: 0x200b, Hi: 0x200f, Stride: 1}, // zero-width space, joiners, directional marks
		{Lo: 0x202a, Hi: 0x202e, Stride: 1}, // bidirectional embeddings and overrides
		{Lo: 0x2060, Hi: 0x2064, Stride: 1}, // word joiner, invisible operators
		{Lo: 0x2066, Hi: 0x206f, Stride: 1}, // bidirectional isolates
		{Lo: 0xfe00, Hi: 0xfe0f, Stride: 1}, // variation selectors
		{Lo: 0xfeff, Hi: 0xfeff, Stride: 1}, // byte order mark
		{Lo: 0xfff9, Hi: 0xfffc, Stride: 1}, // interlinear annotation, object replacement
	},
	R32: []unicode.Range32{
		{Lo: 0x1d173, Hi: 0x1d17a, Stride: 1},
		{Lo: 0xe0001, Hi: 0xe0001, Stride: 1},
		{Lo: 0xe0020, Hi: 0xe007f, Stride: 1}, // Unicode tag characters
		{Lo: 0xe0100, Hi: 0xe01ef, Stride: 1}, // variation selectors
	},
}
