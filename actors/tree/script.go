package tree

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// Script is a script that nodes refer to by its ID.
type Script struct {
	ID, Name, Language string
	Text               string
	// Attributes holds the script's remaining JSON fields, such as context, description and
	// evaluatorVersion.
	Attributes map[string]json.RawMessage
}

// DecodeScript parses a script from JSON. The source code may be an array of lines, base64 (as in
// PingAM's API), or a string that is JSON-quoted twice (as the export tool frodo can write it).
func DecodeScript(raw []byte) (Script, error) {
	if err := amjson.Check(raw, realm.MaxDocumentBytes); err != nil {
		return Script{}, err
	}
	return decodeScript(raw)
}

// decodeScript parses a script's JSON into its ID, name, language, source code and other
// attributes. The caller must already have checked the enclosing document for size, depth and
// duplicate keys with amjson.Check.
func decodeScript(raw json.RawMessage) (Script, error) {
	fields, err := amjson.Object(raw)
	if err != nil {
		return Script{}, err
	}
	s := Script{Attributes: make(map[string]json.RawMessage, len(fields))}
	for name, value := range fields {
		switch name {
		case "_rev":
		case "_id":
			s.ID, err = optionalString(value)
		case "name":
			s.Name, err = optionalString(value)
		case "language":
			s.Language, err = optionalString(value)
		case "script":
			s.Text, err = decodeScriptSource(value)
		default:
			s.Attributes[name] = value
		}
		if err != nil {
			return Script{}, fmt.Errorf("%s: %w", name, err)
		}
	}
	return s, nil
}

// decodeScriptSource returns a script's source code from an array of lines, a doubly quoted string,
// base64 or a plain string.
func decodeScriptSource(raw json.RawMessage) (string, error) {
	if amjson.IsAbsent(raw) {
		return "", nil
	}
	var lines []string
	if json.Unmarshal(raw, &lines) == nil {
		return strings.Join(lines, "\n"), nil
	}
	var text string
	if json.Unmarshal(raw, &text) != nil {
		return "", errors.New("expected a string or a list of lines")
	}
	var quoted string
	if strings.HasPrefix(text, `"`) && json.Unmarshal([]byte(text), &quoted) == nil {
		return quoted, nil
	}
	if decoded, err := base64.StdEncoding.DecodeString(text); err == nil && utf8.Valid(decoded) {
		return string(decoded), nil
	}
	return text, nil
}

// EncodeScript returns a script as JSON in the format of PingAM's API, with the source code in
// base64.
func EncodeScript(s Script) ([]byte, error) {
	return s.encode(base64.StdEncoding.EncodeToString([]byte(s.Text)))
}

// ExportScript returns a script as JSON in frodo's export format, with the source code as an array
// of lines.
func ExportScript(s Script) ([]byte, error) {
	return s.encode(strings.Split(s.Text, "\n"))
}

// encode returns the script as JSON, with code as the value of the field "script".
func (s Script) encode(code any) ([]byte, error) {
	doc := newDocument(s.Attributes)
	doc["_id"], doc["name"], doc["language"], doc["script"] = s.ID, s.Name, s.Language, code
	out, err := amjson.Marshal(doc)
	if err != nil {
		return nil, fmt.Errorf("encode script %s: %w", s.ID, err)
	}
	return out, nil
}

// IsScriptID reports whether s has the form of a script ID. That is a UUID, whose last digit may be
// missing, as it is for one of PingAM's default scripts.
func IsScriptID(s string) bool { return IsUUID(NodeID(s)) || IsUUID(NodeID(s+"0")) }

// ScriptIDs returns the sorted IDs of the scripts that the journey's nodes and identity providers
// refer to.
func (j Journey) ScriptIDs() []string {
	var ids []string
	for _, c := range j.Nodes {
		if id := c.ScriptID(); IsScriptID(id) {
			ids = append(ids, id)
		}
	}
	for name, raw := range j.Providers {
		if p, err := realm.DecodeIdentityProvider(name, raw); err == nil && IsScriptID(p.TransformScript) {
			ids = append(ids, p.TransformScript)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
