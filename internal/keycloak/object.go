package keycloak

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// object is a JSON object of an export that tracks which fields the translation has read. The import
// report lists the unread fields, so a field that a later Keycloak version adds is never lost silently.
// A field of an unexpected type counts as unread.
type object struct {
	fields map[string]any
	read   map[string]bool
}

func newObject(value any) object {
	fields, _ := value.(map[string]any)
	return object{fields, map[string]bool{}}
}

// ignore marks fields that mean nothing outside Keycloak.
func (o object) ignore(names ...string) {
	for _, name := range names {
		o.read[name] = true
	}
}

func (o object) text(name string) string {
	s, ok := o.fields[name].(string)
	o.read[name] = ok
	return s
}

// flag returns a boolean, which Keycloak writes as a string inside "attributes" and "config".
func (o object) flag(name string, otherwise bool) bool {
	value, err := strconv.ParseBool(fmt.Sprint(o.fields[name]))
	if o.read[name] = err == nil; err != nil {
		return otherwise
	}
	return value
}

// number returns a positive integer, or zero if the field has none.
func (o object) number(name string) int {
	text, _ := o.fields[name].(string)
	if value, ok := o.fields[name].(float64); ok {
		text = strconv.FormatFloat(value, 'f', -1, 64)
	}
	n, err := strconv.ParseInt(text, 10, 32)
	if o.read[name] = err == nil && n >= 0; !o.read[name] {
		return 0
	}
	return int(n)
}

func (o object) list(name string) []any {
	items, ok := o.fields[name].([]any)
	o.read[name] = ok
	return items
}

func (o object) texts(name string) (texts []string) {
	for _, item := range o.list(name) {
		texts = append(texts, fmt.Sprint(item))
	}
	return texts
}

func (o object) objects(name string) (objects []object) {
	for _, item := range o.list(name) {
		objects = append(objects, newObject(item))
	}
	return objects
}

// names returns the name of each object in a list.
func (o object) names(list string) (names []string) {
	for _, item := range o.objects(list) {
		names = append(names, item.text("name"))
	}
	return names
}

func (o object) child(name string) object {
	child := newObject(o.fields[name])
	o.read[name] = child.fields != nil
	return child
}

// secret returns a secret, or "" if the export has only a mask or a reference to a vault or a variable.
func (o object) secret(name string) string {
	if s := o.text(name); strings.Trim(s, "*") != "" && !strings.HasPrefix(s, "${") {
		return s
	}
	return ""
}

// unread returns the sorted names of the fields that are set and that the translation has not read.
func (o object) unread() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(o.fields)), func(name string) bool {
		switch value := o.fields[name].(type) {
		case []any:
			return o.read[name] || len(value) == 0
		case map[string]any:
			return o.read[name] || len(value) == 0
		default:
			return o.read[name] || value == nil || value == false || value == "false" || value == "" || value == 0.0 || value == "0"
		}
	})
}
