package amjson

import "encoding/json"

// MergePatch applies a JSON merge patch (RFC 7396) to a document. Objects are merged
// recursively, null removes a field, and any other value replaces the existing one.
func MergePatch(document, patch json.RawMessage) json.RawMessage {
	var fields, changes map[string]json.RawMessage
	if json.Unmarshal(patch, &changes) != nil || changes == nil {
		return patch
	}
	if json.Unmarshal(document, &fields) != nil || fields == nil {
		fields = map[string]json.RawMessage{}
	}
	for name, change := range changes {
		if string(change) == "null" {
			delete(fields, name)
			continue
		}
		fields[name] = MergePatch(fields[name], change)
	}
	body, err := Marshal(fields)
	if err != nil {
		panic(err) // cannot happen, because all values were just parsed as JSON
	}
	return body
}
