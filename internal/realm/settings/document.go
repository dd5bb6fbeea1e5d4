package settings

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// document is the JSON of a settings document together with the definitions of its attributes.
type document struct {
	id         string
	wrapperKey string // JSON key under which the attributes are nested, or empty if they are top-level
	raw        json.RawMessage
	attributes []attribute
	// parsed, if set, is used instead of raw.
	parsed *parsedDocument
}

func (d document) settingError(attribute string, err error) error {
	return &realm.SettingError{Document: d.id, Attribute: attribute, Detail: err.Error()}
}

// parsedDocument is a settings document split into its top-level attributes and its known groups.
// If the document has a wrapperKey, outer holds the object around the attributes.
type parsedDocument struct {
	outer, top map[string]json.RawMessage
	groups     map[string]map[string]json.RawMessage
}

// parse splits the document's JSON into top-level attributes and groups, without decoding their
// values.
func (d document) parse() (parsedDocument, error) {
	if d.parsed != nil {
		return *d.parsed, nil
	}
	c := parsedDocument{groups: map[string]map[string]json.RawMessage{}}
	if len(d.raw) == 0 {
		return c, nil
	}
	if err := amjson.Check(d.raw, realm.MaxDocumentBytes); err != nil {
		return c, d.settingError("", err)
	}
	var err error
	if c.top, err = amjson.Object(d.raw); err != nil {
		return c, d.settingError("", err)
	}
	if d.wrapperKey != "" {
		c.outer = c.top
		if c.top, err = amjson.Object(c.outer[d.wrapperKey]); err != nil {
			return c, d.settingError(d.wrapperKey, err)
		}
	}
	var errs []error
	for _, a := range d.attributes {
		if _, seen := c.groups[a.group]; seen || a.group == "" {
			continue
		}
		if c.groups[a.group], err = amjson.Object(c.top[a.group]); err != nil {
			errs = append(errs, d.settingError(a.group, err))
		}
	}
	return c, errors.Join(errs...)
}

// value returns the raw JSON of attribute a, or nil if the document does not set it.
func (c parsedDocument) value(a attribute) json.RawMessage {
	if a.group == "" {
		return c.top[a.name]
	}
	return c.groups[a.group][a.name]
}

// decode parses each setting that is present in the document, and stores its value in the Go field
// that the setting's definition points to. It returns one error for each invalid setting.
func (d document) decode() []error {
	c, err := d.parse()
	if err != nil {
		return []error{err}
	}
	var errs []error
	for _, a := range d.attributes {
		raw := c.value(a)
		if amjson.IsAbsent(raw) {
			continue
		}
		if err := a.decode(raw); err != nil {
			errs = append(errs, d.settingError(a.path(), err))
		}
	}
	return errs
}

// errInMemory rejects in-memory storage for sessions. As in AM, only logins can be stored in
// memory.
var errInMemory = errors.New("in-memory storage is not supported for authenticated sessions: they are stored in the token store (CTS) or client-side " +
	"(general.statelessSessionsEnabled); only journeys can be stored in memory (trees.authenticationSessionsStateManagement)")

// checkInMemorySessions returns an error for each setting that asks to store authenticated sessions
// in memory, which is not supported. It looks for AM's value "In-Memory", in any spelling, in all
// session-related settings except the one for logins in progress, where that value is valid.
func (d document) checkInMemorySessions() []error {
	if d.id != realm.DocumentAuthentication && d.id != realm.DocumentSession {
		return nil
	}
	c, err := d.parse()
	if err != nil {
		return nil // decode reports this error
	}
	var errs []error
	checkFields := func(prefix string, fields map[string]json.RawMessage) {
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			word, err := amjson.String(fields[name])
			if err != nil || !strings.EqualFold(strings.NewReplacer("-", "", "_", "", " ", "").Replace(word), "inmemory") {
				continue
			}
			aboutSessions := d.id == realm.DocumentSession || strings.Contains(strings.ToLower(name), "session")
			if prefix+name != "trees.authenticationSessionsStateManagement" && aboutSessions {
				errs = append(errs, d.settingError(prefix+name, errInMemory))
			}
		}
	}
	checkFields("", c.top)
	for _, group := range slices.Sorted(maps.Keys(c.groups)) {
		checkFields(group+".", c.groups[group])
	}
	return errs
}

// unknownAttributes returns the fields of the document that match no known attribute, each as
// "document ID: path".
func (d document) unknownAttributes() []string {
	c, err := d.parse()
	if err != nil {
		return nil
	}
	isKnown := func(path string) bool {
		for i := range d.attributes {
			if d.attributes[i].hasPath(path) {
				return true
			}
		}
		return path == "_id" || path == "_rev" || path == "_type"
	}
	var names []string
	for _, a := range d.attributes {
		if a.unknownKeys != nil && c.value(a) != nil {
			for _, inner := range a.unknownKeys(c.value(a)) {
				names = append(names, d.id+": "+a.path()+"."+inner)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.top)) {
		if _, group := c.groups[name]; !group && !isKnown(name) {
			names = append(names, d.id+": "+name)
		}
		for _, inner := range slices.Sorted(maps.Keys(c.groups[name])) {
			if path := name + "." + inner; !isKnown(path) {
				names = append(names, d.id+": "+path)
			}
		}
	}
	return names
}

// render returns the settings document as the API shows it, with current values filled in for the
// attributes that it does not set. global is true for a document that applies to all realms.
// scratch is a second copy of d.attributes that writes to throwaway settings; render decodes stored
// numbers and booleans into it to normalize their spelling.
func (d document) render(global bool, scratch []attribute) (json.RawMessage, error) {
	c, err := d.parse()
	if err != nil {
		return nil, err
	}
	out := nonNullFields(c.top)
	for group, fields := range c.groups {
		if out[group] = nonNullFields(fields); len(fields) == 0 {
			delete(out, group)
		}
	}
	for i, a := range d.attributes {
		value := any(nil)
		switch stored := c.value(a); {
		case amjson.IsAbsent(stored) && a.globalInAM && !global:
			continue
		case amjson.IsAbsent(stored), a.secret:
			value = a.encode()
		case !a.ignored && scratch[i].decode(stored) == nil:
			if value = scratch[i].encode(); !isNumberOrBool(value) {
				continue
			}
		default:
			continue
		}
		dst := out
		if a.group != "" {
			inner, ok := out[a.group].(map[string]any)
			if !ok {
				inner = map[string]any{}
				out[a.group] = inner
			}
			dst = inner
		}
		dst[a.name] = value
	}
	if d.wrapperKey != "" {
		outer := nonNullFields(c.outer)
		outer[d.wrapperKey] = out
		out = outer
	}
	return amjson.Marshal(out)
}

// isNumberOrBool reports whether value is an integer or a boolean. Users and AM's exports spell
// those in many ways, so they are normalized.
func isNumberOrBool(value any) bool {
	switch value.(type) {
	case int, int64, bool:
		return true
	}
	return false
}

// nonNullFields returns a copy of a JSON object's fields without those whose value is null.
func nonNullFields(fields map[string]json.RawMessage) map[string]any {
	out := make(map[string]any, len(fields))
	for name, raw := range fields {
		if !amjson.IsAbsent(raw) {
			out[name] = raw
		}
	}
	return out
}

// PrepareForStorage returns the settings document to store for body. It removes AM's secrets, which
// Sojourn does not use and which would be readable in the store and in backups. It also normalizes
// numbers and booleans to the form that every release can read. global marks a global document.
func (l Layers) PrepareForStorage(id string, body json.RawMessage, global bool) (json.RawMessage, error) {
	docs := map[string]json.RawMessage{id: body}
	var rendered json.RawMessage
	var err error
	if global {
		rendered, err = Layers{Process: l.Process, Global: docs}.RenderGlobalDocument(id)
	} else {
		rendered, err = Layers{Process: l.Process, Realm: docs}.RenderDocument(id)
	}
	if err != nil {
		return nil, err
	}
	return normalizeAsRendered(body, rendered)
}

// normalizeAsRendered returns the JSON that a caller submitted (written), with each value replaced
// by its normalized form from the API's view of the same document (rendered). It recurses into
// objects, and removes the fields that the API shows as null, such as secrets.
func normalizeAsRendered(written, rendered json.RawMessage) (json.RawMessage, error) {
	var fields, renderedFields map[string]json.RawMessage
	if json.Unmarshal(written, &fields) != nil || json.Unmarshal(rendered, &renderedFields) != nil {
		return rendered, nil // not a JSON object, so use the rendered value
	}
	for name, value := range fields {
		renderedValue, ok := renderedFields[name]
		if string(renderedValue) == "null" {
			delete(fields, name)
			continue
		}
		if !ok || amjson.IsAbsent(value) {
			continue
		}
		var err error
		if fields[name], err = normalizeAsRendered(value, renderedValue); err != nil {
			return nil, err
		}
	}
	return amjson.Marshal(fields)
}
