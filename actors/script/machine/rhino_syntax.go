package machine

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// readable is a script as QuickJS reads it. AM's engine, Rhino, passes over invisible marks, knows
// "for each", and lets an assignment to a constant pass without effect. In the first generation a
// text of Java is an object: compared with a text between quotes it is that text. Lines stay lines.
func readable(text string, next bool) string { return translated(text, next).edited() }

func translated(text string, next bool) *source {
	s := &source{text: text}
	s.read()
	s.forEach()
	s.constants()
	s.catches()
	if !next {
		s.comparisons()
	}
	return s
}

// columnOf is the column in a script of a place in what readable has made of it.
func columnOf(text string, next bool, line, column int) int {
	s := translated(text, next)
	at := offsetOf(s.edited(), line, column)
	for _, e := range s.edits {
		if e.from > at || e.from == at && e.by != "" {
			break
		}
		at = max(e.from, at-len(e.by)+e.to-e.from)
	}
	return utf8.RuneCountInString(text[offsetOf(text, line, 1):min(at, len(text))]) + 1
}

// source is a script in its tokens, with what is to be changed in it.
type source struct {
	text   string
	tokens []token
	edits  []edit
}

type token struct {
	kind     kind
	from, to int
	// pair is the bracket that belongs to this one, parent the one that it stands in; -1 without one.
	pair, parent int
}

type kind byte

const (
	word kind = iota
	number
	quoted // a text, or a template without places to fill
	other  // a regular expression, or any other template
	punctuation
)

type edit struct {
	from, to int
	by       string
}

func (s *source) change(from, to int, by string) { s.edits = append(s.edits, edit{from, to, by}) }

func (s *source) edited() string {
	if len(s.edits) == 0 {
		return s.text
	}
	slices.SortStableFunc(s.edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	var out strings.Builder
	at := 0
	s.edits = slices.DeleteFunc(s.edits, func(e edit) bool {
		within := e.from < at // what another one has replaced
		if !within {
			at = e.to
		}
		return within
	})
	at = 0
	for _, e := range s.edits {
		out.WriteString(s.text[at:e.from])
		out.WriteString(e.by)
		at = e.to
	}
	out.WriteString(s.text[at:])
	return out.String()
}

// is reports whether a token is one of these. There is none before the first and after the last.
func (s *source) is(i int, texts ...string) bool {
	return i >= 0 && i < len(s.tokens) && s.tokens[i].kind != quoted && slices.Contains(texts, s.at(i))
}

func (s *source) at(i int) string { return s.text[s.tokens[i].from:s.tokens[i].to] }

func (s *source) kind(i int, k kind) bool {
	return i >= 0 && i < len(s.tokens) && s.tokens[i].kind == k
}

// read takes the text apart, and takes invisible marks out.
func (s *source) read() {
	var open []int
	for at := 0; at < len(s.text); {
		c, size := utf8.DecodeRuneInString(s.text[at:])
		switch {
		case unicode.Is(unicode.Cf, c):
			s.change(at, at+size, "")
			at += size
			continue
		case unicode.IsSpace(c):
			at += size
			continue
		case strings.HasPrefix(s.text[at:], "//"):
			at = s.until(at, "\n")
			continue
		case strings.HasPrefix(s.text[at:], "/*"):
			at = s.until(at+2, "*/")
			continue
		}
		t := token{from: at, pair: -1, parent: -1}
		if len(open) > 0 {
			t.parent = open[len(open)-1]
		}
		t.kind, t.to = s.token(at, size, c)
		s.tokens = append(s.tokens, t)
		if t.kind == punctuation {
			open = s.match(open)
		}
		at = t.to
	}
}

// match finds the pair of the last token, if that is a bracket; open are those that have none yet.
func (s *source) match(open []int) []int {
	last := len(s.tokens) - 1
	switch s.at(last) {
	case "(", "[", "{":
		return append(open, last)
	case ")", "]", "}":
		if len(open) > 0 {
			partner := open[len(open)-1]
			s.tokens[last].pair, s.tokens[partner].pair = partner, last
			return open[:len(open)-1]
		}
	}
	return open
}

func (s *source) until(at int, end string) int {
	if i := strings.Index(s.text[at:], end); i >= 0 {
		return at + i + len(end)
	}
	return len(s.text)
}

// punctuations are those of more than one character that matter here, the longest first.
var punctuations = []string{">>>=", "===", "!==", "**=", "<<=", ">>=", ">>>", "&&=", "||=", "??=", "...", "=>", "==", "!=", "<=", ">=", "&&", "||", "??", "?.", "++", "--", "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^=", "<<", ">>", "**"} //nolint:gochecknoglobals // a table

func (s *source) token(at, size int, c rune) (kind, int) {
	switch {
	case c == '_' || c == '$' || c == '\\' || c == '#' || unicode.IsLetter(c):
		return word, s.while(at, func(c rune) bool {
			return c == '_' || c == '$' || c == '\\' || c == '#' || unicode.IsLetter(c) || unicode.IsDigit(c) || unicode.Is(unicode.Mn, c)
		})
	case unicode.IsDigit(c):
		return number, s.while(at, func(c rune) bool { return c == '.' || c == '_' || unicode.IsLetter(c) || unicode.IsDigit(c) })
	case c == '"' || c == '\'':
		return quoted, s.closed(at+1, c)
	case c == '`':
		return s.template(at + 1)
	case c == '/' && s.expressionBegins():
		return other, s.while(s.closed(at+1, '/'), unicode.IsLetter)
	}
	for _, one := range punctuations {
		if strings.HasPrefix(s.text[at:], one) {
			return punctuation, at + len(one)
		}
	}
	return punctuation, at + size
}

func (s *source) while(at int, good func(rune) bool) int {
	for at < len(s.text) {
		c, size := utf8.DecodeRuneInString(s.text[at:])
		if !good(c) {
			break
		}
		at += size
	}
	return at
}

// closed is where a text or a regular expression ends, which neither goes over its line.
func (s *source) closed(at int, end rune) int {
	for class := false; at < len(s.text); at++ {
		switch c := s.text[at]; {
		case c == '\\':
			at++
		case c == '\n':
			return at
		case end == '/' && c == '[':
			class = true
		case end == '/' && c == ']':
			class = false
		case rune(c) == end && !class:
			return at + 1
		}
	}
	return len(s.text)
}

func (s *source) template(at int) (kind, int) {
	k := quoted
	for ; at < len(s.text); at++ {
		switch {
		case s.text[at] == '\\':
			at++
		case s.text[at] == '`':
			return k, at + 1
		case strings.HasPrefix(s.text[at:], "${"):
			k = other
			for depth := 0; at < len(s.text); at++ {
				if c := s.text[at]; c == '{' {
					depth++
				} else if c == '}' {
					if depth--; depth == 0 {
						break
					}
				} else if c == '"' || c == '\'' {
					at = s.closed(at+1, rune(c)) - 1
				} else if c == '`' {
					_, end := s.template(at + 1)
					at = end - 1
				}
			}
		}
	}
	return k, len(s.text)
}

// expressionBegins reports whether a slash after the last token begins a regular expression.
func (s *source) expressionBegins() bool {
	last := len(s.tokens) - 1
	switch {
	case last < 0:
		return true
	case s.tokens[last].kind == word:
		return s.is(last, "return", "typeof", "case", "in", "of", "delete", "void", "throw", "new", "else", "do", "instanceof")
	}
	return s.tokens[last].kind == punctuation && !s.is(last, ")", "]", "++", "--")
}

// forEach makes "for (… of Object.values(…))" of "for each (… in …)".
func (s *source) forEach() {
	for i := range s.tokens {
		if !s.is(i, "for") || !s.is(i+1, "each") || !s.is(i+2, "(") {
			continue
		}
		end := s.tokens[i+2].pair
		for j := i + 3; j < end; j++ {
			if s.is(j, "in") {
				s.change(s.tokens[i+1].from, s.tokens[i+1].to, "")
				s.change(s.tokens[j].from, s.tokens[j].to, "of Object.values(")
				s.change(s.tokens[end].from, s.tokens[end].from, " ?? [])")
				break
			}
			if s.tokens[j].pair > j {
				j = s.tokens[j].pair
			}
		}
	}
}

// catches has errors speak as Rhino's do, and lets a guarded one go on: "catch (e if …)".
func (s *source) catches() {
	for i := range s.tokens {
		if !s.is(i, "catch") || !s.is(i+1, "(") || !s.kind(i+2, word) {
			continue
		}
		end := s.tokens[i+1].pair
		if end < 0 || !s.is(end+1, "{") {
			continue
		}
		name := s.at(i + 2)
		first := name + "?.inWordsOfRhino?.();"
		if s.is(i+3, "if") {
			from, to := s.tokens[i+3].from, s.tokens[end].from
			first += " if (!(" + s.text[s.tokens[i+3].to:to] + ")) throw " + name + ";"
			s.change(from, to, "")
		}
		s.change(s.tokens[end+1].to, s.tokens[end+1].to, first)
	}
}

// constants takes assignments to constants away. What is assigned is computed all the same. A name
// that is also something else in the script stays as it is.
func (s *source) constants() {
	if !strings.Contains(s.text, "const") {
		return
	}
	constant := s.declared()
	for i := range s.tokens {
		if !s.kind(i, word) || !constant[s.at(i)] || !s.assigns(i) {
			continue
		}
		name, after := s.tokens[i], i+1
		switch {
		case s.is(after, "="):
			s.change(name.from, s.tokens[after].to, strings.Repeat(" ", s.tokens[after].to-name.from))
		case s.is(after, "+=", "-=", "*=", "/=", "%=", "**=", "&=", "|=", "^=", "<<=", ">>=", ">>>="):
			s.change(s.tokens[after].to-1, s.tokens[after].to, " ")
		case s.is(after, "++", "--"):
			s.change(s.tokens[after].from, s.tokens[after].to, "  ")
		}
	}
}

// assigns reports whether a name stands where a value can be assigned to it: neither in a pattern or a
// list of parameters, nor as a field.
func (s *source) assigns(i int) bool {
	if parent := s.tokens[i].parent; s.is(parent, "{") && s.isClass(parent) {
		return false
	}
	switch before := i - 1; {
	case s.is(before, "{"):
		return before == 0 || s.is(before-1, ")", "=>", ";", "{", "}", "else", "try", "do", "finally")
	case s.is(before, "("):
		return !s.takesParameters(before)
	}
	return !s.is(i-1, ".", "?.", "const", ",", "[", "*", "get", "set", "static", "async")
}

// takesParameters reports whether a bracket opens what a function or a catch takes.
func (s *source) takesParameters(open int) bool {
	return s.tokens[open].pair > 0 && s.is(s.tokens[open].pair+1, "{", "=>") && !s.is(open-1, "if", "while", "for", "switch", "with")
}

// isClass reports whether a bracket opens the body of a class.
func (s *source) isClass(open int) bool {
	for i := open - 1; i >= 0 && !s.is(i, ";", "{", "}", "=>"); i-- {
		if s.is(i, "class") {
			return true
		}
	}
	return false
}

// declared are the names that are constants wherever the script declares them.
func (s *source) declared() map[string]bool {
	constant := map[string]bool{}
	also := func(i int) {
		if s.kind(i, word) {
			constant[s.at(i)] = false
		}
	}
	for i := range s.tokens {
		switch {
		case s.is(i, "const") && s.kind(i+1, word):
			if _, seen := constant[s.at(i+1)]; !seen {
				constant[s.at(i+1)] = true
			}
		case s.is(i, "var", "let"):
			for j := i + 1; j < len(s.tokens) && s.tokens[j].parent >= s.tokens[i].parent && !s.is(j, ";"); j++ {
				first := j == i+1 || s.is(j-1, ",") && s.tokens[j].parent == s.tokens[i].parent
				if end := s.tokens[j].pair; end > j && !first {
					j = end // what a variable is set to
				} else if first || s.tokens[j].parent > s.tokens[i].parent { // a name, or one in a pattern
					also(j)
				}
			}
		case s.is(i, "function", "class"):
			also(i + 1)
		case s.is(i, "=>"):
			also(i - 1)
		case s.is(i, "(") && s.takesParameters(i):
			for j := i; j < s.tokens[i].pair; j++ {
				also(j)
			}
		}
	}
	return constant
}

// plain is what makes a text of JavaScript of one of Java, and leaves any other value as it is.
const plain = "?.valueOf?.()"

// comparisons has what is compared with a text between quotes compared as one, a sign of a text and
// its length too: both are others in Java.
func (s *source) comparisons() {
	for i := range s.tokens {
		switch {
		case s.is(i, "charAt") && s.is(i-1, ".") && s.is(i+1, "(") && s.is(s.tokens[i+1].pair+1, "==", "!=", "===", "!==") && s.kind(s.tokens[i+1].pair+2, quoted):
			s.change(s.tokens[i].from, s.tokens[i].to, "at")
		case s.is(i, "length") && s.is(i-1, ".") && s.is(i+1, "===", "!=="):
			s.change(s.tokens[i].to, s.tokens[i].to, plain)
		case s.is(i, "length") && s.is(i-1, ".") && s.is(i+1, "(") && s.is(i+2, ")"):
			s.lengthOfEmpty(i)
		case s.is(i, "===", "!==") && s.kind(i+1, quoted) && s.operandBefore(i):
			s.change(s.tokens[i-1].to, s.tokens[i-1].to, plain)
		case s.is(i, "===", "!==") && s.kind(i-1, quoted):
			if end := s.operandAfter(i); end > i {
				s.change(s.tokens[end].to, s.tokens[end].to, plain)
			}
		case s.is(i, "switch") && s.is(i+1, "(") && s.tokens[i+1].pair > 0 && s.choosesTexts(s.tokens[i+1].pair+1):
			s.change(s.tokens[i+1].to, s.tokens[i+1].to, "(")
			s.change(s.tokens[s.tokens[i+1].pair].from, s.tokens[s.tokens[i+1].pair].from, ")"+plain)
		}
	}
}

// inJava is a function that an empty text is handed to, so that it has a length to call as in Java.
const inJava = "inJava"

func (s *source) lengthOfEmpty(i int) {
	begin := s.calleeBegin(i - 2)
	if s.is(begin-1, "new") {
		begin--
	}
	if begin >= 0 && !s.is(begin, "}") { // an object is no text
		s.change(s.tokens[begin].from, s.tokens[begin].from, inJava+"(")
		s.change(s.tokens[i-1].from, s.tokens[i-1].from, ")")
	}
}

// choosesTexts reports whether the first case of a block is a text.
func (s *source) choosesTexts(open int) bool {
	for i := open + 1; s.is(open, "{") && i < s.tokens[open].pair; i++ {
		if s.is(i, "case") {
			return s.kind(i+1, quoted)
		}
	}
	return false
}

// reserved are words that are no names of values.
func (s *source) reserved(i int) bool {
	return s.is(i, "typeof", "void", "delete", "new", "function", "class", "await", "yield", "async", "super", "import", "return", "case", "in", "of", "instanceof", "throw", "else", "do")
}

// operandBefore reports whether names, calls and brackets end before a token, to which a call can
// be added.
func (s *source) operandBefore(i int) bool {
	for i--; i >= 0; i-- {
		if s.is(i, ")", "]") {
			if i = s.tokens[i].pair; i < 0 {
				return false
			}
			if s.kind(i-1, word) && !s.reserved(i-1) || s.is(i-1, ")", "]") {
				continue
			}
			return !s.reserved(i-1) || s.is(i-1, "return", "case", "in", "of", "throw", "else", "do")
		}
		if !s.kind(i, word) || s.reserved(i) && !s.is(i-1, ".", "?.") {
			return false
		}
		if !s.is(i-1, ".", "?.") {
			return !s.is(i-1, "typeof", "void", "delete", "new", "await", "yield")
		}
		i--
	}
	return false
}

// operandAfter is the last token of the names, calls and brackets that follow a token, or that
// token itself.
func (s *source) operandAfter(i int) int {
	end := i + 1
	switch {
	case s.is(end, "("):
		end = s.tokens[end].pair
	case !s.kind(end, word) || s.reserved(end):
		return i
	}
	for end > i {
		switch {
		case s.is(end+1, ".", "?.") && s.kind(end+2, word):
			end += 2
		case s.is(end+1, "(", "["):
			end = s.tokens[end+1].pair
		case s.is(end+1, "++", "--", "=>"):
			return i
		default:
			return end
		}
	}
	return i
}
