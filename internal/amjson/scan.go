package amjson

import (
	"bytes"
	"encoding/json"
	"slices"
	"unicode/utf8"
)

// The functions in this file are several times faster than encoding/json, which decides every case that they do
// not. Those that take a document require it to be valid JSON.

const whiteSpace = " \t\r\n"

// endOfString returns the index after the string whose opening quote is at start.
func endOfString(valid []byte, start int) int {
	i := start + 1
	for ; valid[i] != '"'; i++ {
		if valid[i] == '\\' {
			i++
		}
	}
	return i + 1
}

// unquotePlain returns the content of a JSON string that has no escape sequence, and false for any other text.
func unquotePlain(raw []byte) (string, bool) {
	if len(raw) < 2 || raw[0] != '"' || raw[len(raw)-1] != '"' {
		return "", false
	}
	content := raw[1 : len(raw)-1]
	for _, b := range content {
		if b < ' ' || b == '"' || b == '\\' {
			return "", false
		}
	}
	return string(content), utf8.Valid(content)
}

// hasPlainStructure reports whether a document is within MaxDepth, and all keys of each object are plain and distinct.
func hasPlainStructure(valid []byte) bool {
	type member struct {
		object int // the index of its opening brace
		key    string
	}
	var open []int
	seen := map[member]bool{}
	var lastString []byte
	for i := 0; i < len(valid); i++ {
		switch valid[i] {
		case '{', '[':
			if open = append(open, i); len(open) > MaxDepth {
				return false
			}
		case '}', ']':
			open = open[:len(open)-1]
		case '"':
			lastString = valid[i:endOfString(valid, i)]
			i += len(lastString) - 1
		case ':':
			key, isPlain := unquotePlain(lastString)
			m := member{object: open[len(open)-1], key: key}
			if !isPlain || seen[m] {
				return false
			}
			seen[m] = true
		}
	}
	return true
}

// splitObject returns the fields of an object, which share its memory. It returns false unless all keys are plain.
func splitObject(valid []byte) (map[string]json.RawMessage, bool) {
	fields := map[string]json.RawMessage{}
	var key string
	depth := 0
	valueStart := 0 // zero between two fields
	for i := 0; i < len(valid); i++ {
		switch b := valid[i]; {
		case b == '"':
			end := endOfString(valid, i)
			if valueStart == 0 {
				var isPlain bool
				if key, isPlain = unquotePlain(valid[i:end]); !isPlain {
					return nil, false
				}
			}
			i = end - 1
		case depth == 1 && b == ':':
			valueStart = i + 1
		case depth == 1 && valueStart > 0 && (b == ',' || b == '}'):
			fields[key] = slices.Clip(bytes.Trim(valid[valueStart:i], whiteSpace))
			valueStart = 0
		case b == '{' || b == '[':
			depth++
		case b == '}' || b == ']':
			depth--
		}
	}
	return fields, true
}
