package machine

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// tokenize splits the source code into tokens, pairs up the brackets, and adds edits that delete
// invisible Unicode format characters.
func (r *rewriter) tokenize() {
	var open []int
	for offset := 0; offset < len(r.src); {
		c, size := utf8.DecodeRuneInString(r.src[offset:])
		switch {
		case unicode.Is(unicode.Cf, c):
			r.addEdit(offset, offset+size, "")
			offset += size
			continue
		case unicode.IsSpace(c):
			offset += size
			continue
		case strings.HasPrefix(r.src[offset:], "//"):
			offset = r.skipPast(offset, "\n")
			continue
		case strings.HasPrefix(r.src[offset:], "/*"):
			offset = r.skipPast(offset+2, "*/")
			continue
		}
		t := token{from: offset, pair: -1, parent: -1}
		if len(open) > 0 {
			t.parent = open[len(open)-1]
		}
		t.kind, t.to = r.scanToken(offset, size, c)
		r.tokens = append(r.tokens, t)
		if t.kind == tokenPunctuation {
			open = r.matchBracket(open)
		}
		offset = t.to
	}
}

// matchBracket updates open, the stack of unmatched opening brackets, for the most recent token. If
// that token is a closing bracket, matchBracket links it to its opening bracket.
func (r *rewriter) matchBracket(open []int) []int {
	last := len(r.tokens) - 1
	switch r.tokenText(last) {
	case "(", "[", "{":
		return append(open, last)
	case ")", "]", "}":
		if len(open) > 0 {
			partner := open[len(open)-1]
			r.tokens[last].pair, r.tokens[partner].pair = partner, last
			return open[:len(open)-1]
		}
	}
	return open
}

// skipPast searches the source code from offset for the string end, and returns the offset just
// after it. It returns the length of the source code if the string does not occur.
func (r *rewriter) skipPast(offset int, end string) int {
	if i := strings.Index(r.src[offset:], end); i >= 0 {
		return offset + i + len(end)
	}
	return len(r.src)
}

// multiCharOperators lists the operators with several characters that the rewriter must recognize,
// longest first.
var multiCharOperators = []string{">>>=", "===", "!==", "**=", "<<=", ">>=", ">>>", "&&=", "||=", "??=", "...", "=>", "==", "!=", "<=", ">=", "&&", "||", "??", "?.", "++", "--", "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^=", "<<", ">>", "**"} //nolint:gochecknoglobals // read-only lookup table

// scanToken returns the kind and end offset of the token that starts at offset. c is the token's
// first character, and size is the length of c in bytes.
func (r *rewriter) scanToken(offset, size int, c rune) (tokenKind, int) {
	switch {
	case c == '_' || c == '$' || c == '\\' || c == '#' || unicode.IsLetter(c):
		return tokenWord, r.scanWhile(offset, func(c rune) bool {
			return c == '_' || c == '$' || c == '\\' || c == '#' || unicode.IsLetter(c) || unicode.IsDigit(c) || unicode.Is(unicode.Mn, c)
		})
	case unicode.IsDigit(c):
		return tokenNumber, r.scanWhile(offset, func(c rune) bool { return c == '.' || c == '_' || unicode.IsLetter(c) || unicode.IsDigit(c) })
	case c == '"' || c == '\'':
		return tokenString, r.scanLiteral(offset+1, c)
	case c == '`':
		return r.scanTemplate(offset + 1)
	case c == '/' && r.slashStartsRegexp():
		return tokenOther, r.scanWhile(r.scanLiteral(offset+1, '/'), unicode.IsLetter)
	}
	for _, operator := range multiCharOperators {
		if strings.HasPrefix(r.src[offset:], operator) {
			return tokenPunctuation, offset + len(operator)
		}
	}
	return tokenPunctuation, offset + size
}

// scanWhile skips characters, starting at offset, while the function accept returns true, and
// returns the offset at which it stopped.
func (r *rewriter) scanWhile(offset int, accept func(rune) bool) int {
	for offset < len(r.src) {
		c, size := utf8.DecodeRuneInString(r.src[offset:])
		if !accept(c) {
			break
		}
		offset += size
	}
	return offset
}

// scanLiteral returns the end offset of a string or regular expression literal whose closing
// delimiter is end. An unterminated literal stops at the end of its line.
func (r *rewriter) scanLiteral(offset int, end rune) int {
	for inClass := false; offset < len(r.src); offset++ {
		switch c := r.src[offset]; {
		case c == '\\':
			offset++
		case c == '\n':
			return offset
		case end == '/' && c == '[':
			inClass = true
		case end == '/' && c == ']':
			inClass = false
		case rune(c) == end && !inClass:
			return offset + 1
		}
	}
	return len(r.src)
}

// scanTemplate returns the kind and end offset of the template literal whose content starts at
// offset.
func (r *rewriter) scanTemplate(offset int) (tokenKind, int) {
	k := tokenString
	for ; offset < len(r.src); offset++ {
		switch {
		case r.src[offset] == '\\':
			offset++
		case r.src[offset] == '`':
			return k, offset + 1
		case strings.HasPrefix(r.src[offset:], "${"):
			k = tokenOther
			for depth := 0; offset < len(r.src); offset++ {
				if c := r.src[offset]; c == '{' {
					depth++
				} else if c == '}' {
					if depth--; depth == 0 {
						break
					}
				} else if c == '"' || c == '\'' {
					offset = r.scanLiteral(offset+1, rune(c)) - 1
				} else if c == '`' {
					_, end := r.scanTemplate(offset + 1)
					offset = end - 1
				}
			}
		}
	}
	return k, len(r.src)
}

// slashStartsRegexp reports whether a slash after the most recent token starts a regular expression
// instead of a division.
func (r *rewriter) slashStartsRegexp() bool {
	last := len(r.tokens) - 1
	switch {
	case last < 0:
		return true
	case r.tokens[last].kind == tokenWord:
		return r.tokenIs(last, "return", "typeof", "case", "in", "of", "delete", "void", "throw", "new", "else", "do", "instanceof")
	}
	return r.tokens[last].kind == tokenPunctuation && !r.tokenIs(last, ")", "]", "++", "--")
}
