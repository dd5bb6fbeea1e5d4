package machine

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"
)

// translateRhino rewrites a script for Rhino, PingAM's JavaScript engine, so that it behaves the
// same in QuickJS. Line numbers are preserved.
//
// Rhino ignores invisible format characters, supports "for each" loops and conditional catch
// clauses, and ignores assignments to constants. In legacy scripts, a Java string is an object but
// still equals a string literal with the same content.
func translateRhino(src string, nextGen bool) string {
	return planRhinoEdits(src, nextGen).applyEdits()
}

// planRhinoEdits collects, without applying them, the source edits that make a script written for
// Rhino, PingAM's JavaScript engine, behave the same in QuickJS. If nextGen is true (evaluator
// version 2.0), string comparisons are not rewritten.
func planRhinoEdits(src string, nextGen bool) *rewriter {
	r := &rewriter{src: src}
	r.tokenize()
	r.rewriteForEach()
	r.dropConstAssignments()
	r.rewriteCatches()
	if !nextGen {
		r.rewriteStringComparisons()
	}
	return r
}

// originalColumn maps a position in a script that has been rewritten from Rhino's JavaScript
// dialect for QuickJS back to its column in the original source code, src.
func originalColumn(src string, nextGen bool, line, column int) int {
	r := planRhinoEdits(src, nextGen)
	offset := byteOffset(r.applyEdits(), line, column)
	for _, e := range r.edits {
		if e.from > offset || e.from == offset && e.replacement != "" {
			break
		}
		offset = max(e.from, offset-len(e.replacement)+e.to-e.from)
	}
	return utf8.RuneCountInString(src[byteOffset(src, line, 1):min(offset, len(src))]) + 1
}

// rewriter holds a script's source code, its tokens and the pending edits to it.
type rewriter struct {
	src    string
	tokens []token
	edits  []edit
}

type token struct {
	kind     tokenKind
	from, to int
	// pair is, for a token that is a bracket, the index of the token that matches it. parent is the
	// index of the opening bracket that encloses this token. Each is -1 if there is none.
	pair, parent int
}

type tokenKind byte

const (
	tokenWord tokenKind = iota
	tokenNumber
	tokenString // a string literal, or a template literal without substitutions
	tokenOther  // a regular expression, or a template literal with substitutions
	tokenPunctuation
)

type edit struct {
	from, to    int
	replacement string
}

func (r *rewriter) addEdit(from, to int, replacement string) {
	r.edits = append(r.edits, edit{from, to, replacement})
}

// applyEdits returns the source code with all edits applied. It discards edits that start inside an
// earlier edit.
func (r *rewriter) applyEdits() string {
	if len(r.edits) == 0 {
		return r.src
	}
	slices.SortStableFunc(r.edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	var out strings.Builder
	offset := 0
	r.edits = slices.DeleteFunc(r.edits, func(e edit) bool {
		overlaps := e.from < offset // an earlier edit already replaced this range
		if !overlaps {
			offset = e.to
		}
		return overlaps
	})
	offset = 0
	for _, e := range r.edits {
		out.WriteString(r.src[offset:e.from])
		out.WriteString(e.replacement)
		offset = e.to
	}
	out.WriteString(r.src[offset:])
	return out.String()
}

// tokenIs reports whether token i equals one of the candidates and is not a string literal. It
// returns false if i is out of range.
func (r *rewriter) tokenIs(i int, candidates ...string) bool {
	return i >= 0 && i < len(r.tokens) && r.tokens[i].kind != tokenString && slices.Contains(candidates, r.tokenText(i))
}

func (r *rewriter) tokenText(i int) string { return r.src[r.tokens[i].from:r.tokens[i].to] }

func (r *rewriter) hasKind(i int, k tokenKind) bool {
	return i >= 0 && i < len(r.tokens) && r.tokens[i].kind == k
}

// rewriteForEach rewrites Rhino's "for each (x in y)" to "for (x of Object.values(y))".
func (r *rewriter) rewriteForEach() {
	for i := range r.tokens {
		if !r.tokenIs(i, "for") || !r.tokenIs(i+1, "each") || !r.tokenIs(i+2, "(") {
			continue
		}
		end := r.tokens[i+2].pair
		for j := i + 3; j < end; j++ {
			if r.tokenIs(j, "in") {
				r.addEdit(r.tokens[i+1].from, r.tokens[i+1].to, "")
				r.addEdit(r.tokens[j].from, r.tokens[j].to, "of Object.values(")
				r.addEdit(r.tokens[end].from, r.tokens[end].from, " ?? [])")
				break
			}
			if r.tokens[j].pair > j {
				j = r.tokens[j].pair
			}
		}
	}
}

// rewriteCatches inserts code at the start of each catch block that converts the error message to
// Rhino's wording. It also rewrites Rhino's "catch (e if condition)" to rethrow if the condition is
// false.
func (r *rewriter) rewriteCatches() {
	for i := range r.tokens {
		if !r.tokenIs(i, "catch") || !r.tokenIs(i+1, "(") || !r.hasKind(i+2, tokenWord) {
			continue
		}
		end := r.tokens[i+1].pair
		if end < 0 || !r.tokenIs(end+1, "{") {
			continue
		}
		name := r.tokenText(i + 2)
		prologue := name + "?.inWordsOfRhino?.();"
		if r.tokenIs(i+3, "if") {
			from, to := r.tokens[i+3].from, r.tokens[end].from
			prologue += " if (!(" + r.src[r.tokens[i+3].to:to] + ")) throw " + name + ";"
			r.addEdit(from, to, "")
		}
		r.addEdit(r.tokens[end+1].to, r.tokens[end+1].to, prologue)
	}
}

// dropConstAssignments removes assignments to constants, which Rhino ignores but QuickJS rejects.
// The right-hand side is still evaluated. Names that the script also declares as a variable,
// function or parameter are left unchanged.
func (r *rewriter) dropConstAssignments() {
	if !strings.Contains(r.src, "const") {
		return
	}
	constant := r.findConstants()
	for i := range r.tokens {
		if !r.hasKind(i, tokenWord) || !constant[r.tokenText(i)] || !r.isAssignmentTarget(i) {
			continue
		}
		name, after := r.tokens[i], i+1
		switch {
		case r.tokenIs(after, "="):
			r.addEdit(name.from, r.tokens[after].to, strings.Repeat(" ", r.tokens[after].to-name.from))
		case r.tokenIs(after, "+=", "-=", "*=", "/=", "%=", "**=", "&=", "|=", "^=", "<<=", ">>=", ">>>="):
			r.addEdit(r.tokens[after].to-1, r.tokens[after].to, " ")
		case r.tokenIs(after, "++", "--"):
			r.addEdit(r.tokens[after].from, r.tokens[after].to, "  ")
		}
	}
}

// isAssignmentTarget reports whether the name at token i is in a position where a variable can be
// assigned. It excludes destructuring patterns, parameter lists, properties and class fields.
func (r *rewriter) isAssignmentTarget(i int) bool {
	if parent := r.tokens[i].parent; r.tokenIs(parent, "{") && r.opensClassBody(parent) {
		return false
	}
	switch before := i - 1; {
	case r.tokenIs(before, "{"):
		return before == 0 || r.tokenIs(before-1, ")", "=>", ";", "{", "}", "else", "try", "do", "finally")
	case r.tokenIs(before, "("):
		return !r.opensParameterList(before)
	}
	return !r.tokenIs(i-1, ".", "?.", "const", ",", "[", "*", "get", "set", "static", "async")
}

// opensParameterList reports whether the parenthesis at token index open starts the parameters of a
// function or a catch clause.
func (r *rewriter) opensParameterList(open int) bool {
	return r.tokens[open].pair > 0 && r.tokenIs(r.tokens[open].pair+1, "{", "=>") && !r.tokenIs(open-1, "if", "while", "for", "switch", "with")
}

// opensClassBody reports whether the brace at token index open starts the body of a class.
func (r *rewriter) opensClassBody(open int) bool {
	for i := open - 1; i >= 0 && !r.tokenIs(i, ";", "{", "}", "=>"); i-- {
		if r.tokenIs(i, "class") {
			return true
		}
	}
	return false
}

// findConstants returns a map that is true for each name that the script declares only with const.
func (r *rewriter) findConstants() map[string]bool {
	constant := map[string]bool{}
	markNonConstant := func(i int) {
		if r.hasKind(i, tokenWord) {
			constant[r.tokenText(i)] = false
		}
	}
	for i := range r.tokens {
		switch {
		case r.tokenIs(i, "const") && r.hasKind(i+1, tokenWord):
			if _, seen := constant[r.tokenText(i+1)]; !seen {
				constant[r.tokenText(i+1)] = true
			}
		case r.tokenIs(i, "var", "let"):
			for j := i + 1; j < len(r.tokens) && r.tokens[j].parent >= r.tokens[i].parent && !r.tokenIs(j, ";"); j++ {
				first := j == i+1 || r.tokenIs(j-1, ",") && r.tokens[j].parent == r.tokens[i].parent
				if end := r.tokens[j].pair; end > j && !first {
					j = end // skip the brackets of an initializer
				} else if first || r.tokens[j].parent > r.tokens[i].parent { // a declared name, possibly in a destructuring pattern
					markNonConstant(j)
				}
			}
		case r.tokenIs(i, "function", "class"):
			markNonConstant(i + 1)
		case r.tokenIs(i, "=>"):
			markNonConstant(i - 1)
		case r.tokenIs(i, "(") && r.opensParameterList(i):
			for j := i; j < r.tokens[i].pair; j++ {
				markNonConstant(j)
			}
		}
	}
	return constant
}

// unwrapStringSuffix is appended to an expression to convert an emulated Java string to a
// JavaScript string. It leaves other values unchanged.
const unwrapStringSuffix = "?.valueOf?.()"

// rewriteStringComparisons makes emulated Java strings compare by value with string literals, in
// strict comparisons and switch statements. It also adapts uses of charAt and length, which behave
// differently on Java strings.
func (r *rewriter) rewriteStringComparisons() {
	for i := range r.tokens {
		switch {
		case r.tokenIs(i, "charAt") && r.tokenIs(i-1, ".") && r.tokenIs(i+1, "(") && r.tokenIs(r.tokens[i+1].pair+1, "==", "!=", "===", "!==") && r.hasKind(r.tokens[i+1].pair+2, tokenString):
			r.addEdit(r.tokens[i].from, r.tokens[i].to, "at")
		case r.tokenIs(i, "length") && r.tokenIs(i-1, ".") && r.tokenIs(i+1, "===", "!=="):
			r.addEdit(r.tokens[i].to, r.tokens[i].to, unwrapStringSuffix)
		case r.tokenIs(i, "length") && r.tokenIs(i-1, ".") && r.tokenIs(i+1, "(") && r.tokenIs(i+2, ")"):
			r.rewriteLengthCall(i)
		case r.tokenIs(i, "===", "!==") && r.hasKind(i+1, tokenString) && r.hasSimpleOperandBefore(i):
			r.addEdit(r.tokens[i-1].to, r.tokens[i-1].to, unwrapStringSuffix)
		case r.tokenIs(i, "===", "!==") && r.hasKind(i-1, tokenString):
			if end := r.endOfOperandAfter(i); end > i {
				r.addEdit(r.tokens[end].to, r.tokens[end].to, unwrapStringSuffix)
			}
		case r.tokenIs(i, "switch") && r.tokenIs(i+1, "(") && r.tokens[i+1].pair > 0 && r.switchesOnStrings(r.tokens[i+1].pair+1):
			r.addEdit(r.tokens[i+1].to, r.tokens[i+1].to, "(")
			r.addEdit(r.tokens[r.tokens[i+1].pair].from, r.tokens[r.tokens[i+1].pair].from, ")"+unwrapStringSuffix)
		}
	}
}

// javaStringWrapper names the prelude function that converts an empty JavaScript string to a Java
// string, so that length() can be called on it.
const javaStringWrapper = "inJava"

// rewriteLengthCall rewrites x.length() to javaStringWrapper(x).length(), so that the call also
// works if x is an empty JavaScript string. i is the index of the token "length".
func (r *rewriter) rewriteLengthCall(i int) {
	begin := r.calleeStart(i - 2)
	if r.tokenIs(begin-1, "new") {
		begin--
	}
	if begin >= 0 && !r.tokenIs(begin, "}") { // an object literal cannot be a string
		r.addEdit(r.tokens[begin].from, r.tokens[begin].from, javaStringWrapper+"(")
		r.addEdit(r.tokens[i-1].from, r.tokens[i-1].from, ")")
	}
}

// switchesOnStrings reports whether the first case of the switch block that starts at token index
// open is a string literal.
func (r *rewriter) switchesOnStrings(open int) bool {
	for i := open + 1; r.tokenIs(open, "{") && i < r.tokens[open].pair; i++ {
		if r.tokenIs(i, "case") {
			return r.hasKind(i+1, tokenString)
		}
	}
	return false
}

// isKeyword reports whether token i is a JavaScript keyword that cannot name a value.
func (r *rewriter) isKeyword(i int) bool {
	return r.tokenIs(i, "typeof", "void", "delete", "new", "function", "class", "await", "yield", "async", "super", "import", "return", "case", "in", "of", "instanceof", "throw", "else", "do")
}

// hasSimpleOperandBefore reports whether token i is preceded by a chain of names, calls and index
// expressions, to which a method call can safely be appended.
func (r *rewriter) hasSimpleOperandBefore(i int) bool {
	for i--; i >= 0; i-- {
		if r.tokenIs(i, ")", "]") {
			if i = r.tokens[i].pair; i < 0 {
				return false
			}
			if r.hasKind(i-1, tokenWord) && !r.isKeyword(i-1) || r.tokenIs(i-1, ")", "]") {
				continue
			}
			return !r.isKeyword(i-1) || r.tokenIs(i-1, "return", "case", "in", "of", "throw", "else", "do")
		}
		if !r.hasKind(i, tokenWord) || r.isKeyword(i) && !r.tokenIs(i-1, ".", "?.") {
			return false
		}
		if !r.tokenIs(i-1, ".", "?.") {
			return !r.tokenIs(i-1, "typeof", "void", "delete", "new", "await", "yield")
		}
		i--
	}
	return false
}

// endOfOperandAfter returns the index of the last token in the chain of names, calls and index
// expressions that follows token i. It returns i if there is no such chain.
func (r *rewriter) endOfOperandAfter(i int) int {
	end := i + 1
	switch {
	case r.tokenIs(end, "("):
		end = r.tokens[end].pair
	case !r.hasKind(end, tokenWord) || r.isKeyword(end):
		return i
	}
	for end > i {
		switch {
		case r.tokenIs(end+1, ".", "?.") && r.hasKind(end+2, tokenWord):
			end += 2
		case r.tokenIs(end+1, "(", "["):
			end = r.tokens[end+1].pair
		case r.tokenIs(end+1, "++", "--", "=>"):
			return i
		default:
			return end
		}
	}
	return i
}
