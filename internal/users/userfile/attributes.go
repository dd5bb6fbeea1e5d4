package userfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// decodeCustomAttributes decodes the attributes that a system such as Keycloak or Cognito lets its
// administrators, and often its users, define. A custom attribute named "status" is not the account
// status, and no custom attribute grants groups or a way to log in.
func (u *entry) decodeCustomAttributes(object field) error {
	fields, err := object.children()
	isCognito := !object.isObject()
	if isCognito {
		fields, err = parseNameValuePairs(object)
	}
	for _, f := range fields {
		name := u.reader.parseName(f.name)
		_, isMapped := u.reader.mapping.find(f.label(), f.name)
		isEmail := name.attribute == identity.AttributeEmail || name.kind == verifiedField
		if isMapped || name.kind == factorField || isEmail && isCognito || name.kind == plainField && name.isCommon && !isEmail {
			err = errors.Join(err, u.decodeFields([]field{f}))
		} else if isEmail || name.kind == groupsField {
			u.leaveOut(f, reasonUserControlled)
			u.noteNotImported(f.name)
		} else {
			u.decodeCustomAttribute(f, f.name)
		}
	}
	return err
}

// parseNameValuePairs returns the fields in Amazon Cognito's list of Name and Value objects.
func parseNameValuePairs(list field) (fields []field, err error) {
	var pairs []struct {
		Name  string
		Value json.RawMessage
	}
	if json.Unmarshal(list.raw, &pairs) != nil {
		return nil, errors.New("expected an object of names and values")
	}
	for _, pair := range pairs {
		if pair.Name != "" && pair.Value != nil {
			f := jsonField(pair.Name, pair.Value)
			f.parent = list.label() + "."
			fields = append(fields, f)
		}
	}
	return fields, nil
}

const reasonUserControlled = "it would control logins or roles, and users may have set it themselves: map it if you trust it"

// decodeCustomAttribute stores a field under exactly the given name, unless that attribute controls
// logins or is named like a secret.
func (u *entry) decodeCustomAttribute(f field, attribute string) {
	name := u.reader.parseName(attribute)
	if name.kind == customField { // the attribute's own name starts with the prefix
		name = u.reader.parseName(strings.ReplaceAll(attribute, ".", " "))
	}
	switch {
	case f.isEmpty():
		u.leaveOut(f, reasonEmpty)
	case name.kind == passwordField, name.kind == secretField, name.kind == credentialsField, name.kind == factorField && secretKind(name) != plainField:
		u.leaveOut(f, reasonSecretName)
	case name.kind == metadataField && realm.CheckEditableAttribute(attribute) != nil, identity.IsSystemAttribute(attribute):
		u.leaveOut(f, reasonMetadata)
	case name.kind == loginField, realm.CheckEditableAttribute(attribute) != nil:
		u.leaveOut(f, reasonUserControlled)
		u.noteNotImported(attribute)
	default:
		u.decodeAttribute(f, fieldName{attribute: attribute, key: name.key, words: name.words})
	}
}

// decodeAttribute stores a field as a user attribute, unless it holds a secret or is not text. It
// is the only function that stores ordinary attributes from another system.
func (u *entry) decodeAttribute(f field, name fieldName) {
	values := u.textOf(f, name.attribute)
	switch {
	case values == nil:
		u.leaveOut(f, cmp.Or(f.unreadable, "nested objects cannot be stored: map the fields inside it that you need"))
		u.noteNotImported(f.name)
		u.inspectNested(f)
		return
	case name.holdsPassword:
		u.leaveOut(f, "it holds passwords, which are never stored as an attribute")
		return
	case slices.ContainsFunc(slices.Concat(values, f.values), looksLikeSecret):
		u.leaveOut(f, reasonSecretValue)
		u.noteNotImported(f.name + ", which looks like a secret")
		u.decodeOTPURIs(f)
		return
	case !name.isMapped && slices.ContainsFunc(values, looksLikeDigest) && !name.isIdentifier():
		u.leaveOut(f, "the value may be a password digest: map the field to keep it")
		u.noteNotImported(f.name + ", which looks like a secret")
		return
	}
	u.addValues(name.attribute, values...)
	use := FieldUse{Field: f.label(), Use: Kept, Detail: name.attribute}
	if name.isCommon {
		use.Use = Stored
	}
	if len(values) > len(f.values) && f.isCell {
		use.Detail += " (several values)"
	}
	u.uses = append(u.uses, use)
}

// inspectNested searches a nested JSON object that the import does not store. It looks for data that
// must not be lost: fields that the operator has mapped, and signs of a second factor.
func (u *entry) inspectNested(object field) {
	if !object.isObject() || u.depth == maxNesting {
		return
	}
	u.depth++
	defer func() { u.depth-- }()
	fields, _ := object.children() // an invalid object has no fields to inspect
	for _, f := range fields {
		name := u.reader.parseName(f.name)
		targets, isMapped := u.reader.mapping.find(f.label())
		for _, target := range targets {
			if err := u.decodeField(f, u.reader.parseName(target).mappedFrom(name)); err != nil {
				u.noteNotImported(fmt.Sprintf("%s, which is not valid as %s", f.label(), target))
			}
		}
		if !isMapped && name.kind == factorField {
			u.decodeFactor(f, name)
		} else if !isMapped {
			u.inspectNested(f)
		}
	}
}

// textOf returns the values that a field gives an attribute, or nil if the field is not text.
func (u *entry) textOf(f field, attribute string) []string {
	switch {
	case f.isCell:
		return splitCell(f.values[0], attribute, u.isOwnTable)
	case f.isText() && u.isOwnTable:
		return slices.Clone(f.values)
	case f.isText():
		return slices.DeleteFunc(slices.Clone(f.values), func(s string) bool { return s == "" })
	}
	type contact struct { // the form in which SCIM and Google list email addresses and phone numbers
		Value, Address string
		Primary        bool
	}
	var list []contact
	if json.Unmarshal(f.raw, &list) != nil {
		return nil
	}
	// Google lists unverified contact addresses next to the primary one. These addresses must not
	// become ways to log in or to reset the password.
	primary := slices.IndexFunc(list, func(item contact) bool { return item.Primary && item.Address != "" })
	if attribute == identity.AttributeEmail && primary >= 0 && len(list) > 1 {
		u.noteNotImported("email addresses other than the primary one")
		list = list[primary : primary+1]
	}
	var values []string
	for _, item := range list {
		value := item.Value
		if attribute == identity.AttributeEmail {
			value = cmp.Or(value, item.Address)
		}
		if value == "" {
			return nil
		}
		if values = append(values, value); item.Primary {
			values[0], values[len(values)-1] = value, values[0]
		}
	}
	return values
}

// addValues adds values to an attribute. Duplicate values are retained only if the file is in Sojourn's
// own CSV format.
func (u *entry) addValues(attribute string, values ...string) {
	for _, value := range values {
		if pair := [2]string{attribute, value}; !u.values[pair] || u.isOwnTable {
			u.values[pair] = true
			u.setAttribute(attribute, append(u.Attributes[attribute], value)...)
		}
	}
}

func (u *entry) setAttribute(attribute string, values ...string) {
	if u.Attributes == nil {
		u.Attributes = map[string][]string{}
	}
	if values == nil {
		values = []string{}
	}
	u.Attributes[attribute] = values
}
