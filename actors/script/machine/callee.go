package machine

import (
	"strings"
	"unicode/utf8"
)

// calleeAt returns the name of the function that the script calls at the given position, formatted
// as in browser error messages: f, a.b, a["b"] or f(...).c. It returns "" if the callee has no
// name.
//
// QuickJS errors do not name the callee. They give only the position of the argument list, or of
// the "return" whose value is the call.
func calleeAt(src string, line, column int) string {
	offset := byteOffset(src, line, column)
	s := &rewriter{src: src}
	s.tokenize()
	i := 0
	for i < len(s.tokens) && s.tokens[i].from < offset {
		i++
	}
	if s.tokenIs(i, "return") {
		if i = s.endOfStatement(i + 1); i >= 0 {
			i = s.tokens[i].pair
		}
	}
	i--
	if s.tokenIs(i, "?.") {
		i--
	}
	return s.formatCallee(s.calleeStart(i), i)
}

// byteOffset converts a 1-based line and column, counted in characters, to a byte offset in src.
func byteOffset(src string, line, column int) int {
	offset := 0
	for ; line > 1; line-- {
		offset += strings.IndexByte(src[offset:], '\n') + 1
	}
	for ; column > 1 && offset < len(src); column-- {
		_, size := utf8.DecodeRuneInString(src[offset:])
		offset += size
	}
	return offset
}

// endOfStatement returns the index of the last token of the statement that contains token i,
// scanning forward from i.
func (s *rewriter) endOfStatement(i int) int {
	for begin := i; i < len(s.tokens) && !s.tokenIs(i, ";", "}"); i++ {
		afterOperator := s.hasKind(i-1, tokenPunctuation) && !s.tokenIs(i-1, ")", "]") // a newline after an operator does not end the statement
		if i > begin && !afterOperator && !s.hasKind(i, tokenPunctuation) && strings.Contains(s.src[s.tokens[i-1].to:s.tokens[i].from], "\n") {
			break
		}
		i = max(i, s.tokens[i].pair)
	}
	return i - 1
}

// calleeStart returns the index of the first token of the member or call expression, such as
// a.b(c)[d], that ends at token i.
func (s *rewriter) calleeStart(i int) int {
	for i >= 0 {
		switch {
		case s.tokenIs(i, ")", "]"):
			open := s.tokens[i].pair
			if i = open - 1; s.tokenIs(i, "?.") {
				i--
			}
			if !s.tokenIs(i, ")", "]") && (!s.hasKind(i, tokenWord) || s.tokenIs(i, "await", "else", "if", "in", "of", "return", "typeof", "void", "while", "with") && !s.tokenIs(i-1, ".")) {
				return open
			}
		case s.tokenIs(i-1, ".", "?."):
			i -= 2
		default:
			return i
		}
	}
	return i
}

// formatCallee formats a range of tokens for an error message, with call arguments shortened to
// "(...)". It returns "" if the expression is longer than about 100 bytes.
func (s *rewriter) formatCallee(from, to int) string {
	var out strings.Builder
	for i := max(from, 0); i <= to; i++ {
		switch {
		case out.Len() > 100:
			return ""
		case s.tokenIs(i, javaStringWrapper):
			end := s.tokens[i+1].pair
			out.WriteString(s.formatCallee(i+2, end-1))
			i = end
		case !s.tokenIs(i, "("):
			out.WriteString(s.tokenText(i))
		case i == from: // a parenthesized expression has no name
			return ""
		case s.tokens[i].pair == i+1:
			out.WriteString("()")
			i++
		default:
			out.WriteString("(...)")
			i = s.tokens[i].pair
		}
	}
	return out.String()
}
