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

// document is a settings document and what its attributes mean.
type document struct {
	id         string
	within     string // the member that holds the attributes; empty for the top
	raw        json.RawMessage
	attributes []attribute
}

func (d document) fault(attribute string, err error) error {
	return &realm.SettingError{Document: d.id, Attribute: attribute, Detail: err.Error()}
}

// contents is a document taken apart: the attributes at the top, and those of
// the groups that it should have. around are the members beside the attributes.
type contents struct {
	around, top map[string]json.RawMessage
	groups      map[string]map[string]json.RawMessage
}

func (d document) contents() (contents, error) {
	c := contents{groups: map[string]map[string]json.RawMessage{}}
	if len(d.raw) == 0 {
		return c, nil
	}
	if err := amjson.Check(d.raw, realm.MaxDocument); err != nil {
		return c, d.fault("", err)
	}
	var err error
	if c.top, err = amjson.Object(d.raw); err != nil {
		return c, d.fault("", err)
	}
	if d.within != "" {
		c.around = c.top
		if c.top, err = amjson.Object(c.around[d.within]); err != nil {
			return c, d.fault(d.within, err)
		}
	}
	var faults []error
	for _, a := range d.attributes {
		if _, seen := c.groups[a.group]; seen || a.group == "" {
			continue
		}
		if c.groups[a.group], err = amjson.Object(c.top[a.group]); err != nil {
			faults = append(faults, d.fault(a.group, err))
		}
	}
	return c, errors.Join(faults...)
}

func (c contents) value(a attribute) json.RawMessage {
	if a.group == "" {
		return c.top[a.name]
	}
	return c.groups[a.group][a.name]
}

func (d document) read() []error {
	c, err := d.contents()
	if err != nil {
		return []error{err}
	}
	var faults []error
	for _, a := range d.attributes {
		raw := c.value(a)
		if amjson.Absent(raw) {
			continue
		}
		if err := a.read(raw); err != nil {
			faults = append(faults, d.fault(a.path(), err))
		}
	}
	return faults
}

// errInMemory is what AM says of its stores: only journeys may be in memory.
var errInMemory = errors.New("in-memory storage is not supported for authenticated sessions: they are stored in the token store (CTS) or client-side " +
	"(general.statelessSessionsEnabled); only journeys can be stored in memory (trees.authenticationSessionsStateManagement)")

// inMemory finds attempts to keep authenticated sessions in memory: AM's word
// for it, in any spelling, as the value of whatever concerns sessions but of the
// store of journeys.
func (d document) inMemory() []error {
	if d.id != realm.DocumentAuthentication && d.id != realm.DocumentSession {
		return nil
	}
	c, err := d.contents()
	if err != nil {
		return nil // read has told
	}
	var faults []error
	look := func(path string, members map[string]json.RawMessage) {
		for _, name := range slices.Sorted(maps.Keys(members)) {
			word, err := amjson.Text(members[name])
			if err != nil || !strings.EqualFold(strings.NewReplacer("-", "", "_", "", " ", "").Replace(word), "inmemory") {
				continue
			}
			concerns := d.id == realm.DocumentSession || strings.Contains(strings.ToLower(name), "session")
			if path+name != "trees.authenticationSessionsStateManagement" && concerns {
				faults = append(faults, d.fault(path+name, errInMemory))
			}
		}
	}
	look("", c.top)
	for _, group := range slices.Sorted(maps.Keys(c.groups)) {
		look(group+".", c.groups[group])
	}
	return faults
}

func (d document) unknown() []string {
	c, err := d.contents()
	if err != nil {
		return nil
	}
	known := map[string]bool{"_id": true, "_rev": true, "_type": true}
	for _, a := range d.attributes {
		known[a.path()] = true
	}
	var names []string
	for _, a := range d.attributes {
		if value := c.value(a); a.unknown != nil && value != nil {
			for _, inner := range a.unknown(value) {
				names = append(names, d.id+": "+a.path()+"."+inner)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.top)) {
		if _, group := c.groups[name]; !group && !known[name] {
			names = append(names, d.id+": "+name)
		}
		for _, inner := range slices.Sorted(maps.Keys(c.groups[name])) {
			if path := name + "." + inner; !known[path] {
				names = append(names, d.id+": "+path)
			}
		}
	}
	return names
}

// show writes the document with every attribute that it has; global is set for
// one of the whole deployment. fresh are the same attributes of other settings,
// which are read into to learn what a stored text is taken for.
func (d document) show(global bool, fresh []attribute) (json.RawMessage, error) {
	c, err := d.contents()
	if err != nil {
		return nil, err
	}
	out := values(c.top)
	for group, members := range c.groups {
		if out[group] = values(members); len(members) == 0 {
			delete(out, group)
		}
	}
	for i, a := range d.attributes {
		value := any(nil)
		switch stored := c.value(a); {
		case amjson.Absent(stored) && a.wide && !global:
			continue
		case amjson.Absent(stored), a.secret:
			value = a.show()
		case !a.none && fresh[i].read(stored) == nil:
			if value = fresh[i].show(); !plain(value) {
				continue
			}
		default:
			continue
		}
		to := out
		if a.group != "" {
			inner, ok := out[a.group].(map[string]any)
			if !ok {
				inner = map[string]any{}
				out[a.group] = inner
			}
			to = inner
		}
		to[a.name] = value
	}
	if d.within != "" {
		outer := values(c.around)
		outer[d.within] = out
		out = outer
	}
	return amjson.Marshal(out)
}

// plain reports whether an attribute is a number or a flag, which people and AM's
// exports write in many ways.
func plain(value any) bool {
	switch value.(type) {
	case int, int64, bool:
		return true
	}
	return false
}

func values(members map[string]json.RawMessage) map[string]any {
	out := make(map[string]any, len(members))
	for name, raw := range members {
		if !amjson.Absent(raw) {
			out[name] = raw
		}
	}
	return out
}

// Stored is a settings document as it is to be stored: without what would never be
// shown, which is AM's secrets, that mean nothing here and would be legible to
// whoever has the store or a backup; and with numbers and flags as every release
// reads them. With global it is one of the whole deployment.
func (l Layers) Stored(id string, body json.RawMessage, global bool) (json.RawMessage, error) {
	alone := map[string]json.RawMessage{id: body}
	var shown json.RawMessage
	var err error
	if global {
		shown, err = Layers{Process: l.Process, Global: alone}.GlobalDocument(id)
	} else {
		shown, err = Layers{Process: l.Process, Own: alone}.Document(id)
	}
	if err != nil {
		return nil, err
	}
	return asShown(body, shown)
}

// asShown takes each value that is there as it is shown, at any depth. Members
// that are shown as null are left out.
func asShown(written, shown json.RawMessage) (json.RawMessage, error) {
	var members, seen map[string]json.RawMessage
	if json.Unmarshal(written, &members) != nil || json.Unmarshal(shown, &seen) != nil {
		return shown, nil // no object
	}
	for name, value := range members {
		as, there := seen[name]
		if string(as) == "null" {
			delete(members, name)
			continue
		}
		if !there || amjson.Absent(value) {
			continue
		}
		var err error
		if members[name], err = asShown(value, as); err != nil {
			return nil, err
		}
	}
	return amjson.Marshal(members)
}
