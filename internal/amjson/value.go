package amjson

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// IsAbsent reports whether a JSON value is missing or null. AM treats both alike.
func IsAbsent(raw json.RawMessage) bool {
	raw = bytes.TrimSpace(raw)
	return len(raw) == 0 || bytes.Equal(raw, []byte("null"))
}

// DescribeType returns the JSON type of raw as a phrase for error messages, such as "an object" or
// "a string".
func DescribeType(raw json.RawMessage) string {
	raw = bytes.TrimSpace(raw)
	if len(raw) == 0 {
		return "nothing"
	}
	switch raw[0] {
	case '{':
		return "an object"
	case '[':
		return "a list"
	case '"':
		return "a string"
	case 't', 'f':
		return "a boolean"
	case 'n':
		return "null"
	}
	return "a number"
}

// Object decodes a JSON object into its raw fields. It returns nil for a missing or null value.
func Object(raw json.RawMessage) (map[string]json.RawMessage, error) {
	if IsAbsent(raw) {
		return nil, nil
	}
	if DescribeType(raw) == "an object" && json.Valid(raw) {
		if fields, isPlain := splitObject(bytes.Clone(raw)); isPlain {
			return fields, nil
		}
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(raw, &fields) != nil {
		return nil, fmt.Errorf("expected an object, not %s", DescribeType(raw))
	}
	return fields, nil
}

// String decodes a JSON string. It also accepts a number or boolean, and returns its literal text.
func String(raw json.RawMessage) (string, error) {
	raw = bytes.TrimSpace(raw)
	switch DescribeType(raw) {
	case "a string":
		if s, isPlain := unquotePlain(raw); isPlain {
			return s, nil
		}
		var s string
		err := json.Unmarshal(raw, &s)
		return s, err
	case "a boolean", "a number":
		return string(raw), nil
	}
	return "", fmt.Errorf("expected a string, not %s", DescribeType(raw))
}

// Bool decodes a JSON boolean. It also accepts the strings "true" and "false" in any letter case,
// and a one-element list, which is how AM stores booleans.
func Bool(raw json.RawMessage) (bool, error) {
	s, err := String(unwrapSingleton(raw))
	if err == nil {
		switch strings.ToLower(strings.TrimSpace(s)) {
		case "true":
			return true, nil
		case "false":
			return false, nil
		}
	}
	return false, errors.New("expected true or false")
}

// Int decodes an integer from low to high, inclusive. It also accepts a string of digits, a
// one-element list (which is how AM stores numbers) and a zero fraction such as 5.0.
func Int(raw json.RawMessage, low, high int64) (int64, error) {
	s, err := String(unwrapSingleton(raw))
	if err == nil {
		digits, fraction, _ := strings.Cut(strings.TrimSpace(s), ".")
		n, err := strconv.ParseInt(digits, 10, 64)
		if err == nil && strings.Trim(fraction, "0") == "" && n >= low && n <= high {
			return n, nil
		}
	}
	return 0, fmt.Errorf("expected an integer from %d to %d", low, high)
}

// DurationUnits decodes a duration setting as a count of its unit, such as minutes, and rejects a
// count below low. Counts above MaxCount are clamped to MaxCount, because AM administrators write
// the largest 32-bit or 64-bit integer to mean "never expires".
func DurationUnits(raw json.RawMessage, low int64) (int64, error) {
	n, err := Int(raw, low, math.MaxInt64)
	if err != nil {
		_, err = Int(raw, low, MaxCount) // makes the error message show AM's range
		return 0, err
	}
	return min(n, MaxCount), nil
}

// unwrapSingleton returns the element of a one-element JSON array, and any other value unchanged.
func unwrapSingleton(raw json.RawMessage) json.RawMessage {
	var items []json.RawMessage
	if json.Unmarshal(raw, &items) == nil && len(items) == 1 {
		return items[0]
	}
	return raw
}

// Strings decodes a JSON array of strings. It treats a single value as a one-element list, and
// returns nil for a missing or null value.
func Strings(raw json.RawMessage) ([]string, error) {
	if IsAbsent(raw) {
		return nil, nil
	}
	var items []json.RawMessage
	if json.Unmarshal(raw, &items) != nil {
		items = []json.RawMessage{raw}
	}
	values := make([]string, len(items))
	for i, item := range items {
		s, err := String(item)
		if err != nil {
			return nil, err
		}
		values[i] = s
	}
	return values, nil
}

// MaxCount is the largest number that AM accepts for a duration, in any unit. That many minutes
// would overflow time.Duration, so such durations are capped at MaxDuration.
const MaxCount = math.MaxInt32

// MaxDuration represents "forever". It is small enough that now plus MaxDuration still fits in
// int64 Unix nanoseconds, the format in which many records store times.
const MaxDuration = 200 * 365 * 24 * time.Hour

// Duration returns count times unit, capped at MaxDuration.
func Duration(count int64, unit time.Duration) time.Duration {
	return time.Duration(min(count, int64(MaxDuration/unit))) * unit
}

// CountUnits returns d divided by unit, rounded up. For MaxDuration or longer, which means
// "forever", it returns MaxCount, the largest number that AM accepts for a duration.
func CountUnits(d, unit time.Duration) int64 {
	if d >= MaxDuration {
		return MaxCount
	}
	n := int64(d / unit)
	if d%unit > 0 {
		n++
	}
	return n
}

// Marshal encodes v as single-line JSON without HTML escaping. The result is for files and JSON
// bodies, and must not be embedded in HTML.
func Marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(v); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

// MarshalWithoutMetadata encodes a JSON object after deleting _id, _rev and _outcomes from fields,
// which the store and the API generate. It also deletes _type unless keepType is set.
func MarshalWithoutMetadata(fields map[string]json.RawMessage, keepType bool) ([]byte, error) {
	for _, name := range []string{"_id", "_rev", "_outcomes"} {
		delete(fields, name)
	}
	if !keepType {
		delete(fields, "_type")
	}
	return Marshal(fields)
}
