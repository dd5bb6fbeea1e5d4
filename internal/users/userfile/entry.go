package userfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// isNativeFormat reports whether an entry is in Sojourn's own format: it has a "name" that is not
// an object, and no other username or email field. In other systems' formats, "name" is the
// person's full name.
func (r *Reader) isNativeFormat(fields []field) bool {
	native := false
	for _, f := range fields {
		if f.name == "name" {
			native = !f.isObject()
		} else if r.canNameUser(f.name) {
			return false
		}
	}
	return native
}

// decodeNative decodes a user in Sojourn's own format, and rejects fields other than name,
// attributes, hash, status and admin. It does not interpret the attributes, so that an export is
// restored exactly, with its roles and groups. The field admin is copied to Identity.Admin,
// regardless of the realm into which the user will be imported.
func (r *Reader) decodeNative(fields []field) (decoded, error) {
	u := r.newEntry()
	for _, f := range fields {
		if targets, isMapped := r.mapping.find(f.name); isMapped {
			if len(targets) > 0 {
				return decoded{}, fmt.Errorf("%s: in Sojourn's own format, only attributes can be mapped", f.name)
			}
			u.leaveOut(f, reasonDropped)
		} else if err := u.decodeNativeField(f); err != nil {
			return decoded{}, err
		}
	}
	return u.decoded, nil
}

func (u *entry) decodeNativeField(f field) (err error) {
	switch f.name {
	case "name":
		u.store(f, targetUsername)
		err = json.Unmarshal(f.raw, &u.Name)
	case "attributes":
		err = u.decodeNativeAttributes(f)
	case "hash":
		if !f.isEmpty() {
			err = u.decodePassword(f, fieldName{})
		}
	case "status":
		u.store(f, targetStatus)
		u.Status, err = decodeStatus(f)
	case "admin":
		u.store(f, "administrator role")
		err = json.Unmarshal(f.raw, &u.Admin)
	default:
		return fmt.Errorf("unknown field %q; expected name, attributes, hash, status or admin", f.name)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f.name, err)
	}
	return nil
}

func (u *entry) decodeNativeAttributes(object field) error {
	fields, err := object.children()
	if err != nil {
		return errors.New("expected an object of strings or lists of strings, without duplicate names")
	}
	attributes := make(map[string][]string, len(fields))
	for _, f := range fields {
		if !f.isText() {
			return fmt.Errorf("%q must be a string, a number, a boolean, or a list of these", f.name)
		}
		targets, isMapped := u.reader.mapping.find(f.label(), f.name)
		switch {
		case !isMapped:
			attributes[f.name] = f.values
			u.recordNativeAttribute(f)
		case len(targets) == 0:
			u.leaveOut(f, reasonDropped)
		}
		for _, target := range targets {
			if name := u.reader.parseName(target); name.kind != plainField {
				return fmt.Errorf("%s: in Sojourn's own format, an attribute can be mapped only to an ordinary attribute", f.name)
			}
			u.decodeAttribute(f, u.reader.parseName(target).mappedFrom(u.reader.parseName(f.name)))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(u.Attributes)) {
		attributes[name] = slices.Concat(attributes[name], u.Attributes[name])
	}
	u.Attributes = attributes
	return nil
}

// recordNativeAttribute records the use of an attribute that is restored unchanged.
func (u *entry) recordNativeAttribute(f field) {
	name := u.reader.parseName(f.name)
	switch {
	case name.kind == loginField, name.kind == roleField, name.key == "pwdreset", name.isCommon && name.attribute == f.name:
		u.store(f, f.name)
		return
	case name.kind == passwordField, name.kind == secretField, slices.ContainsFunc(f.values, looksLikeSecret):
		u.warn(fmt.Sprintf("the attribute %s looks like a secret, but is restored as it was exported: if it is one, drop it", f.name))
	}
	u.uses = append(u.uses, FieldUse{Field: f.label(), Use: Kept, Detail: f.name})
}
