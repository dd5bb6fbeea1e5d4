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

// Normalize converts a hand-written settings document to AM's structure. It moves dotted names such
// as "dynamic.maxIdleTime" into their groups and, for a global document, nests the attributes where
// AM expects them. It also returns the sorted paths of the attributes that are set (found), and of
// those that neither Sojourn nor AM knows (unknown).
func Normalize(id string, global bool, body json.RawMessage) (normalized json.RawMessage, found, unknown []string, err error) {
	specs := documentSpecs(global)
	i := slices.IndexFunc(specs, func(p documentSpec) bool { return p.id == id })
	if i < 0 {
		return nil, nil, nil, realm.ErrNoDocument
	}
	d := specs[i].bind(newBuilder(realm.DefaultDeployment()), nil)
	if err := amjson.Check(body, realm.MaxDocumentBytes); err != nil {
		return nil, nil, nil, d.settingError("", err)
	}
	top, err := amjson.Object(body)
	if err != nil {
		return nil, nil, nil, d.settingError("", err)
	}
	outer := map[string]json.RawMessage{}
	for _, name := range []string{"_id", "_rev", "_type"} {
		delete(top, name)
	}
	if inner, ok := top[d.wrapperKey]; ok && d.wrapperKey != "" {
		delete(top, d.wrapperKey)
		outer = top
		if top, err = amjson.Object(inner); err != nil {
			return nil, nil, nil, d.settingError(d.wrapperKey, err)
		}
	}
	if err := d.nestDottedNames(top); err != nil {
		return nil, nil, nil, err
	}
	if d.raw, err = amjson.Marshal(top); err != nil {
		return nil, nil, nil, err
	}
	if d.wrapperKey != "" {
		outer[d.wrapperKey] = d.raw
		if d.raw, err = amjson.Marshal(outer); err != nil {
			return nil, nil, nil, err
		}
	}
	c, err := d.parse()
	if err != nil {
		return nil, nil, nil, err
	}
	for _, a := range d.attributes {
		value := c.value(a)
		if value == nil {
			continue
		}
		found = append(found, a.path())
		if err := a.checkAmbiguousList(value); err != nil {
			return nil, nil, nil, d.settingError(a.path(), err)
		}
	}
	slices.Sort(found)
	return d.raw, slices.Compact(found), d.unknownAttributes(), nil
}

// checkAmbiguousList returns an error if a list attribute is given one string that looks like
// several values. "a, b" would otherwise become a single entry that matches nothing.
func (a attribute) checkAmbiguousList(raw json.RawMessage) error {
	if !a.isList || amjson.DescribeType(raw) != "a string" {
		return nil
	}
	s, err := amjson.String(raw)
	if err != nil || !strings.ContainsAny(s, ",;\n") {
		return err
	}
	parts := strings.FieldsFunc(s, func(r rune) bool { return strings.ContainsRune(",; \r\n\t", r) })
	list, err := amjson.Marshal(parts)
	if err != nil {
		return err
	}
	return fmt.Errorf("%.200s is ambiguous: write %.200s for several values, or [%.200s] for one value", raw, list, raw)
}

// nestDottedNames moves each top-level field with a dotted name, such as "dynamic.maxIdleTime",
// into the object of its group.
func (d document) nestDottedNames(top map[string]json.RawMessage) error {
	for _, a := range d.attributes {
		value, ok := top[a.path()]
		if a.group == "" || !ok {
			continue
		}
		fields, err := amjson.Object(top[a.group])
		if err != nil {
			return d.settingError(a.group, err)
		}
		if _, duplicate := fields[a.name]; duplicate {
			return d.settingError(a.path(), errors.New("the setting is specified twice"))
		}
		if fields == nil {
			fields = map[string]json.RawMessage{}
		}
		fields[a.name] = value
		if top[a.group], err = amjson.Marshal(fields); err != nil {
			return err
		}
		delete(top, a.path())
	}
	return nil
}
