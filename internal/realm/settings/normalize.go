package settings

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// Arrange makes a settings document of what people write: names as lists of
// settings print them, "dynamic.maxIdleTime", go into their groups, and the
// attributes of a document of the whole deployment to where AM has them. found
// are the paths of the attributes that it sets, unknown the names that nobody
// knows, AM included; both sorted.
func Arrange(id string, global bool, body json.RawMessage) (arranged json.RawMessage, found, unknown []string, err error) {
	all := places(global)
	at := slices.IndexFunc(all, func(p place) bool { return p.id == id })
	if at < 0 {
		return nil, nil, nil, realm.ErrNoDocument
	}
	d := all[at].open(newDraft(realm.DefaultDeployment()), nil)
	if err := amjson.Check(body, realm.MaxDocument); err != nil {
		return nil, nil, nil, d.fault("", err)
	}
	top, err := amjson.Object(body)
	if err != nil {
		return nil, nil, nil, d.fault("", err)
	}
	around := map[string]json.RawMessage{}
	for _, name := range []string{"_id", "_rev", "_type"} {
		delete(top, name)
	}
	if inner, ok := top[d.within]; ok && d.within != "" {
		delete(top, d.within)
		around = top
		if top, err = amjson.Object(inner); err != nil {
			return nil, nil, nil, d.fault(d.within, err)
		}
	}
	if err := d.group(top); err != nil {
		return nil, nil, nil, err
	}
	if d.raw, err = amjson.Marshal(top); err != nil {
		return nil, nil, nil, err
	}
	if d.within != "" {
		around[d.within] = d.raw
		if d.raw, err = amjson.Marshal(around); err != nil {
			return nil, nil, nil, err
		}
	}
	c, err := d.contents()
	if err != nil {
		return nil, nil, nil, err
	}
	for _, a := range d.attributes {
		value := c.value(a)
		if value == nil {
			continue
		}
		found = append(found, a.path())
		if err := a.several(value); err != nil {
			return nil, nil, nil, d.fault(a.path(), err)
		}
	}
	slices.Sort(found)
	return d.raw, slices.Compact(found), d.unknown(), nil
}

// several refuses one text that may be several: "a, b" would be an entry that
// nothing matches.
func (a attribute) several(raw json.RawMessage) error {
	if !a.list || amjson.Shape(raw) != "a string" {
		return nil
	}
	text, err := amjson.Text(raw)
	if err != nil || !strings.ContainsAny(text, ",;\n") {
		return err
	}
	parts := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(",; \r\n\t", r) })
	list, err := amjson.Marshal(parts)
	if err != nil {
		return err
	}
	return fmt.Errorf("%.200s is ambiguous: write %.200s for several values, or [%.200s] for one value", raw, list, raw)
}

// group moves members with dotted names into their groups.
func (d document) group(top map[string]json.RawMessage) error {
	for _, a := range d.attributes {
		value, there := top[a.path()]
		if a.group == "" || !there {
			continue
		}
		members, err := amjson.Object(top[a.group])
		if err != nil {
			return d.fault(a.group, err)
		}
		if _, twice := members[a.name]; twice {
			return d.fault(a.path(), errors.New("the setting is specified twice"))
		}
		if members == nil {
			members = map[string]json.RawMessage{}
		}
		members[a.name] = value
		if top[a.group], err = amjson.Marshal(members); err != nil {
			return err
		}
		delete(top, a.path())
	}
	return nil
}
