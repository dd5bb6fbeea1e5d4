package wire

import (
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strconv"
	"unicode/utf8"

	"sojourn/actors/callback"
)

// Raw is a value that is already encoded as JSON. AppendValue inserts it verbatim.
type Raw []byte

// ReasonHeader is the response header that explains why a step is repeated, a login failed or a
// password cannot be changed now. Its values are those of actors/node.Reason. It is a Sojourn
// extension that PingAM's clients ignore.
const ReasonHeader = "Sojourn-Reason"

// Failure is the body of every error response: the error object of CREST (PingAM's Common REST
// conventions).
type Failure struct {
	// Code is the HTTP status code. Reason is its standard phrase, such as "Unauthorized".
	Code            int
	Reason, Message string
	// Detail holds the key-value pairs of the error response's "detail" object, in output order.
	// Nil omits the object. The values are encoded as JSON by AppendValue.
	Detail []callback.Entry
}

// AppendFailure appends f to b as a JSON error object with the keys code, reason, message and
// detail.
func AppendFailure(b []byte, f Failure) []byte {
	b = append(b, `{"code":`...)
	b = strconv.AppendInt(b, int64(f.Code), 10)
	b = append(b, `,"reason":`...)
	b = AppendString(b, f.Reason)
	b = append(b, `,"message":`...)
	b = AppendString(b, f.Message)
	if f.Detail != nil {
		b = append(b, `,"detail":{`...)
		b = appendObjectMembers(b, f.Detail)
		b = append(b, '}')
	}
	return append(b, '}')
}

// AppendFailureV1 appends f to b in the error format of API resource version 1:
// {"errorMessage","failureUrl"}. failureUrl is included only if f.Detail contains it.
func AppendFailureV1(b []byte, f Failure) []byte {
	b = append(b, `{"errorMessage":`...)
	b = AppendString(b, f.Message)
	for _, d := range f.Detail {
		if d.Name == "failureUrl" {
			b = append(b, `,"failureUrl":`...)
			b = AppendValue(b, d.Value)
		}
	}
	return append(b, '}')
}

// appendObjectMembers appends comma-separated "name":value pairs to b, without the enclosing
// braces.
func appendObjectMembers(b []byte, members []callback.Entry) []byte {
	for i, m := range members {
		if i > 0 {
			b = append(b, ',')
		}
		b = AppendString(b, m.Name)
		b = append(b, ':')
		b = AppendValue(b, m.Value)
	}
	return b
}

// AppendValue appends v to b as JSON. It directly encodes nil, strings, booleans, numbers, Raw, and
// slices and maps of these, with map keys sorted. Other types are passed to encoding/json. NaN,
// infinities and values that encoding/json rejects become null.
func AppendValue(b []byte, v any) []byte {
	switch v := v.(type) {
	case nil:
		return append(b, "null"...)
	case string:
		return AppendString(b, v)
	case bool:
		return strconv.AppendBool(b, v)
	case int:
		return strconv.AppendInt(b, int64(v), 10)
	case float64:
		return appendFloat(b, v)
	case Raw:
		if len(v) == 0 {
			return append(b, "null"...)
		}
		return append(b, v...)
	case []string:
		return appendList(b, v, AppendString)
	case []any:
		return appendList(b, v, AppendValue)
	case map[string]any:
		return appendMap(b, v)
	}
	encoded, err := json.Marshal(v)
	if err != nil {
		return append(b, "null"...)
	}
	return append(b, encoded...)
}

// appendList appends list to b as a JSON array, encoding each element with appendElement.
func appendList[T any](b []byte, list []T, appendElement func([]byte, T) []byte) []byte {
	b = append(b, '[')
	for i, v := range list {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendElement(b, v)
	}
	return append(b, ']')
}

// appendMap appends m to b as a JSON object with sorted keys.
func appendMap(b []byte, m map[string]any) []byte {
	b = append(b, '{')
	for i, name := range slices.Sorted(maps.Keys(m)) {
		if i > 0 {
			b = append(b, ',')
		}
		b = AppendString(b, name)
		b = append(b, ':')
		b = AppendValue(b, m[name])
	}
	return append(b, '}')
}

// appendFloat appends f to b as a JSON number. Whole numbers below 2^53 are written as integers,
// and NaN and infinities as null.
func appendFloat(b []byte, f float64) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return append(b, "null"...)
	}
	if f == math.Trunc(f) && math.Abs(f) < 1<<53 {
		return strconv.AppendInt(b, int64(f), 10)
	}
	return strconv.AppendFloat(b, f, 'g', -1, 64)
}

const hexDigits = "0123456789abcdef"

// AppendString appends s to b as a JSON string. It escapes control characters and also U+2028 and
// U+2029, which older JavaScript does not allow in strings. Invalid UTF-8 becomes U+FFFD.
func AppendString(b []byte, s string) []byte {
	b = append(b, '"')
	b = appendEscaped(b, s)
	return append(b, '"')
}

// appendEscaped appends s to b with JSON string escaping, but without the enclosing quotes.
func appendEscaped(b []byte, s string) []byte {
	start := 0
	for i := 0; i < len(s); {
		c := s[i]
		if c >= 0x20 && c != '"' && c != '\\' && c < utf8.RuneSelf {
			i++
			continue
		}
		if c < utf8.RuneSelf {
			b = append(b, s[start:i]...)
			b = appendEscapedByte(b, c)
			i++
			start = i
			continue
		}
		r, size := utf8.DecodeRuneInString(s[i:])
		switch {
		case r == utf8.RuneError && size == 1:
			b = append(b, s[start:i]...)
			b = append(b, "\ufffd"...)
			start = i + size
		case r == '\u2028' || r == '\u2029':
			b = append(b, s[start:i]...)
			b = append(b, `\u202`...)
			b = append(b, hexDigits[r&0xf])
			start = i + size
		}
		i += size
	}
	return append(b, s[start:]...)
}

// appendEscapedByte appends the JSON escape sequence for the ASCII character c to b.
func appendEscapedByte(b []byte, c byte) []byte {
	switch c {
	case '"', '\\':
		return append(b, '\\', c)
	case '\n':
		return append(b, '\\', 'n')
	case '\r':
		return append(b, '\\', 'r')
	case '\t':
		return append(b, '\\', 't')
	}
	return append(b, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&0xf])
}
