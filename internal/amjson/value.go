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

// Absent reports whether a value is missing or null, which AM treats alike.
func Absent(raw json.RawMessage) bool {
	raw = bytes.TrimSpace(raw)
	return len(raw) == 0 || bytes.Equal(raw, []byte("null"))
}

// Shape names what a JSON value is, for messages.
func Shape(raw json.RawMessage) string {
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

// Object reads an object's members; none of an absent value.
func Object(raw json.RawMessage) (map[string]json.RawMessage, error) {
	if Absent(raw) {
		return nil, nil
	}
	var members map[string]json.RawMessage
	if json.Unmarshal(raw, &members) != nil {
		return nil, fmt.Errorf("expected an object, not %s", Shape(raw))
	}
	return members, nil
}

// Text reads a text; numbers and flags stand for the text they are written as.
func Text(raw json.RawMessage) (string, error) {
	raw = bytes.TrimSpace(raw)
	switch Shape(raw) {
	case "a string":
		var text string
		err := json.Unmarshal(raw, &text)
		return text, err
	case "a boolean", "a number":
		return string(raw), nil
	}
	return "", fmt.Errorf("expected a string, not %s", Shape(raw))
}

// Flag reads true or false; the texts "true" and "false" count, in any case of
// letters, and so does a list with one of them, as AM stores flags.
func Flag(raw json.RawMessage) (bool, error) {
	text, err := Text(only(raw))
	if err == nil {
		switch strings.ToLower(strings.TrimSpace(text)) {
		case "true":
			return true, nil
		case "false":
			return false, nil
		}
	}
	return false, errors.New("expected true or false")
}

// Whole reads a whole number between low and high; a text of digits counts, and
// so does a list with one such text, as AM stores numbers. Programs that know no
// whole numbers write 5 as 5.0.
func Whole(raw json.RawMessage, low, high int64) (int64, error) {
	text, err := Text(only(raw))
	if err == nil {
		digits, fraction, _ := strings.Cut(strings.TrimSpace(text), ".")
		n, err := strconv.ParseInt(digits, 10, 64)
		if err == nil && strings.Trim(fraction, "0") == "" && n >= low && n <= high {
			return n, nil
		}
	}
	return 0, fmt.Errorf("expected an integer from %d to %d", low, high)
}

// Units reads a number of units of time, from low. AM's administrators write the
// largest number they know of for what never ends, be it of 32 or of 64 bits:
// whatever is beyond MaxCount is MaxCount.
func Units(raw json.RawMessage, low int64) (int64, error) {
	n, err := Whole(raw, low, math.MaxInt64)
	if err != nil {
		_, err = Whole(raw, low, MaxCount) // tells the range that AM has
		return 0, err
	}
	return min(n, MaxCount), nil
}

// only is the value of a list with one, else raw itself.
func only(raw json.RawMessage) json.RawMessage {
	var one []json.RawMessage
	if json.Unmarshal(raw, &one) == nil && len(one) == 1 {
		return one[0]
	}
	return raw
}

// Texts reads a list of texts; a single value is a list of one.
func Texts(raw json.RawMessage) ([]string, error) {
	if Absent(raw) {
		return nil, nil
	}
	var items []json.RawMessage
	if json.Unmarshal(raw, &items) != nil {
		items = []json.RawMessage{raw}
	}
	texts := make([]string, len(items))
	for i, item := range items {
		text, err := Text(item)
		if err != nil {
			return nil, err
		}
		texts[i] = text
	}
	return texts, nil
}

// MaxCount is the largest number that AM takes for a duration, whatever its
// unit. In minutes it is more than a time.Duration can hold, so Longest stands for
// it and for all that is longer.
const MaxCount = math.MaxInt32

// Longest is as good as for ever: what ends so much later than now still has a
// time in nanoseconds since 1970, which many records hold.
const Longest = 200 * 365 * 24 * time.Hour

// Duration is count units of time.
func Duration(count int64, unit time.Duration) time.Duration {
	return time.Duration(min(count, int64(Longest/unit))) * unit
}

// Count is d in whole units, rounded up; MaxCount for what is not below Longest.
func Count(d, unit time.Duration) int64 {
	if d >= Longest {
		return MaxCount
	}
	n := int64(d / unit)
	if d%unit > 0 {
		n++
	}
	return n
}

// Marshal writes v on one line, as it is: "<" and "&" are not escaped, for
// these texts go into files and JSON bodies, never into a page.
func Marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(v); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

// Bare writes an object without the members that belong to the store or to the API, and with
// its _type only where that is kept.
func Bare(members map[string]json.RawMessage, keepType bool) ([]byte, error) {
	for _, name := range []string{"_id", "_rev", "_outcomes"} {
		delete(members, name)
	}
	if !keepType {
		delete(members, "_type")
	}
	return Marshal(members)
}
