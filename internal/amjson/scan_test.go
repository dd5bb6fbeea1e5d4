package amjson

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"
)

// FuzzScanAgreesWithEncodingJSON compares the fast paths with the slow ones.
func FuzzScanAgreesWithEncodingJSON(f *testing.F) {
	for _, seed := range []string{
		` { "a" : [1, {"a": "}\\"}] , "b":{"c":"\":,"} ,"":null} `, `{}`, `{"a":1,"a":2}`, `{"a":1,"\u0061":2}`, `[{"a":1},{"a":{"a":1}}]`,
		`"a"`, `"a\n"`, `"a""b"`, "{\"\xff\":1}", strings.Repeat("[", MaxDepth+1) + strings.Repeat("]", MaxDepth+1),
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		var wantFields map[string]json.RawMessage
		wantErr := json.Unmarshal(raw, &wantFields)
		if got, err := Object(raw); !IsAbsent(raw) && ((err == nil) != (wantErr == nil) || err == nil && !reflect.DeepEqual(got, wantFields)) {
			t.Errorf("Object: got %q, %v, want %q, %v", got, err, wantFields, wantErr)
		}
		var wantText string
		if got, isPlain := unquotePlain(raw); isPlain && (json.Unmarshal(raw, &wantText) != nil || got != wantText) {
			t.Errorf("unquotePlain: got %q, want %q", got, wantText)
		}
		if utf8.Valid(raw) && json.Valid(raw) && hasPlainStructure(raw) {
			c := checker{Decoder: json.NewDecoder(bytes.NewReader(raw)), raw: raw}
			c.UseNumber()
			if err := c.checkValue(); err != nil {
				t.Errorf("hasPlainStructure accepts an invalid document: %v", err)
			}
		}
	})
}
