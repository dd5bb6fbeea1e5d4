package config

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/cmd/internal/textfile"
)

// walker goes through the file's mappings and reads every value as the text that
// it is, with the rules that hold for variables and flags: YAML's own guesses at
// types differ between its versions. It notes the line of every key.
type walker struct {
	file    string
	config  *Config
	fields  map[string]field // by key
	origins map[string]string
	empty   map[string]string
	faults  []Fault
}

const ldapKey = "ldap"

// directoryFields are those of an entry of the ldap list, "ldap.realm" the first.
func directoryFields() map[string]field {
	known := map[string]field{}
	for _, f := range collect(reflect.TypeFor[LDAP](), "", nil, nil) {
		known[ldapKey+"."+f.key] = f
	}
	return known
}

func (w *walker) fault(line int, key, format string, args ...any) {
	w.faults = append(w.faults, Fault{Origin: fmt.Sprintf("%s:%d", w.file, line), Key: key, Message: fmt.Sprintf(format, args...)})
}

func (w *walker) section(key string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(w.fields)), func(k string) bool { return strings.HasPrefix(k, key+".") })
}

// mapping reads one mapping whose keys stand under prefix ("" or "http.").
func (w *walker) mapping(n *yaml.Node, prefix string) {
	w.each(n, prefix, func(name string, at, value *yaml.Node) {
		key := prefix + name
		f, known := w.fields[key]
		switch {
		case key == ldapKey:
			w.origins[key] = fmt.Sprintf("%s:%d", w.file, at.Line)
			w.directories(value)
		case w.section(key):
			w.mapping(value, key+".")
		case known:
			w.value(at, value, key, f.in(w.config))
		default:
			w.fault(at.Line, "", "unknown key %q%s", name, suggestKey(key, w.fields))
		}
	})
}

func (w *walker) directories(list *yaml.Node) {
	if list.Kind != yaml.SequenceNode {
		if list.ShortTag() != nullTag {
			w.fault(list.Line, ldapKey, "expected a list: start each LDAP directory with \"- \"")
		}
		return
	}
	known := directoryFields()
	for i, n := range list.Content {
		entry, at := defaultLDAP(), fmt.Sprintf("%s[%d]", ldapKey, i)
		w.origins[at] = fmt.Sprintf("%s:%d", w.file, n.Line)
		w.each(n, at+".", func(name string, key, value *yaml.Node) {
			if f, ok := known[ldapKey+"."+name]; ok {
				w.value(key, value, at+"."+name, f.in(&entry))
				return
			}
			w.fault(key.Line, "", "unknown key %q%s", name, suggestKey(ldapKey+"."+name, known))
		})
		w.config.LDAP = append(w.config.LDAP, entry)
	}
}

// value reads a value into what target points at.
func (w *walker) value(at, value *yaml.Node, key string, target any) {
	w.origins[key] = fmt.Sprintf("%s:%d", w.file, at.Line)
	if value.ShortTag() == nullTag {
		w.empty[key] = w.origins[key]
	}
	if err := decode(target, value); err != nil {
		w.fault(at.Line, key, "%s", err.Error())
	}
}

const nullTag = "!!null"

// decode is assign for a value of the file. A null leaves what is there.
func decode(target any, n *yaml.Node) error {
	list, several := target.(*[]string)
	switch {
	case n.Kind == yaml.MappingNode:
		return errors.New("expected a value, not a mapping: check the indentation")
	case n.Kind == yaml.SequenceNode && !several:
		return errors.New("expected a single value, not a list")
	case n.Kind == yaml.SequenceNode:
		*list = nil
		for _, one := range n.Content {
			if one.Kind != yaml.ScalarNode {
				return errors.New("expected a list of strings")
			}
			if one.ShortTag() != nullTag {
				*list = append(*list, one.Value)
			}
		}
		return nil
	case n.ShortTag() == nullTag:
		return nil
	}
	if _, number := target.(*int); number && octal(n.Value) {
		return fmt.Errorf("%q is octal in YAML 1.1 but decimal in YAML 1.2: remove the leading zero", n.Value)
	}
	return assign(target, n.Value)
}

// each visits the members of a mapping whose keys stand under prefix.
func (w *walker) each(n *yaml.Node, prefix string, visit func(name string, at, value *yaml.Node)) {
	if n.Kind != yaml.MappingNode {
		if n.ShortTag() != nullTag {
			w.fault(n.Line, strings.TrimSuffix(prefix, "."), "expected a mapping (key: value): \"sojourn config sample\" shows the keys of this section")
		}
		return
	}
	all, err := textfile.Pairs(n)
	for _, twice := range textfile.Faults(err) {
		w.fault(twice.Line, "", "%s", twice.Text)
	}
	for _, p := range all {
		visit(p.Name(), p.Key, p.Value)
	}
}
