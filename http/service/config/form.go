package config

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"sojourn/http/service"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
)

// Form describes how the files of a realms directory hold the documents of one kind. It is zero for realms,
// settings and the parts of journeys, which give a file its structure.
type Form struct {
	// Section is the top-level key of a JSON file, and Suffix ends the name of an exported one.
	Section, Suffix string
	// Render, if set, returns a body as a JSON file has it.
	Render func(d realm.Document) (json.RawMessage, error)

	// Key is the top-level key of a YAML file, and Shape describes one entry below it.
	Key   string
	Shape func() *Shape
	// Shorten returns the entry for a minimal document, and Expand is its inverse. Without them, an entry is the
	// document's body under its ID.
	Shorten func(id string, body Object) (name string, entry Object)
	Expand  func(name string, entry Object) (id string, body Object)
}

// Shape describes the keys that a value in a YAML file may have. The zero value allows anything.
type Shape struct {
	Description string
	// Fields, if not nil, holds the keys of a mapping. Each, if not nil, describes its values under any other key.
	Fields map[string]*Shape
	Each   *Shape
	// Lenient allows other keys than Fields, unless they look like a misspelling.
	Lenient bool
	// Choices lists the usual values.
	Choices []string
}

// newShape returns the shape of a mapping with the given keys and descriptions.
func newShape(descriptions map[string]string) *Shape {
	s := &Shape{Fields: map[string]*Shape{}}
	for key, description := range descriptions {
		s.Fields[key] = &Shape{Description: description}
	}
	return s
}

// Object is a decoded JSON object, whose numbers keep their digits.
type Object = map[string]any

// DecodeObject returns the fields of a JSON object. The result is empty for anything else, and never nil.
func DecodeObject(body []byte) Object {
	var fields Object
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if decoder.Decode(&fields) != nil || fields == nil {
		return Object{}
	}
	return fields
}

// EncodeValue returns the JSON of a value that was decoded from JSON, with sorted keys.
func EncodeValue(value any) json.RawMessage {
	encoded, _ := amjson.Marshal(value) // cannot fail for such a value
	return encoded
}

// selectFields returns the fields that have one of the given names and are not null.
func selectFields(fields Object, names ...string) Object {
	maps.DeleteFunc(fields, func(name string, value any) bool { return value == nil || !slices.Contains(names, name) })
	return fields
}

// renameField moves a field of an object, if it is present.
func renameField(fields Object, from, to string) {
	if value, isSet := fields[from]; isSet {
		delete(fields, from)
		fields[to] = value
	}
}

// checkKnown refuses a key of fields that is not among the known ones. If onlyTypos is true, it accepts a key that
// resembles none, because PingAM may have added it. It also accepts the keys of stored. path names the object.
func checkKnown[V any](path string, fields, stored Object, known map[string]V, onlyTypos bool) error {
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		_, isKnown := known[key]
		_, isStored := stored[key]
		if isKnown || isStored || strings.HasPrefix(key, "_") {
			continue
		}
		if hint := textfile.DidYouMean(key, known); hint != "" || !onlyTypos {
			return &realm.SettingError{Attribute: strings.TrimPrefix(path+"."+key, "."), Detail: "unknown key" + hint}
		}
	}
	return nil
}

// withoutMetadata removes the fields that the REST API adds to a document, such as _rev.
func withoutMetadata(body json.RawMessage, keepType bool) (json.RawMessage, error) {
	fields, err := amjson.Object(body)
	if err != nil {
		return nil, service.Invalid("", "The document is not a JSON object")
	}
	return amjson.MarshalWithoutMetadata(fields, keepType)
}
