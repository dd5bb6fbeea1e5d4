package config

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/internal/textfile"
	"sojourn/internal/users/ldap"
)

// fileDecoder decodes the YAML configuration file into a Config and records the line of every key.
// It parses each scalar as a string, with the same rules as environment variables and flags,
// because YAML's own type inference differs between YAML versions.
type fileDecoder struct {
	file        string
	config      *Config
	fields      map[string]field // by dotted key, such as "http.addr"
	origins     map[string]string
	nullOrigins map[string]string
	problems    []Problem
}

const ldapKey = "ldap"

// ldapFields returns the settings that one LDAP directory can have in the configuration file's
// "ldap" list, keyed by names such as "ldap.realm".
func ldapFields() map[string]field {
	known := map[string]field{}
	for _, f := range collectFields(reflect.TypeFor[LDAP](), "", nil, nil) {
		known[ldapKey+"."+f.key] = f
	}
	return known
}

func (d *fileDecoder) addProblem(line int, key, format string, args ...any) {
	d.problems = append(d.problems, Problem{Origin: fmt.Sprintf("%s:%d", d.file, line), Key: key, Message: fmt.Sprintf(format, args...)})
}

func (d *fileDecoder) isSection(key string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(d.fields)), func(k string) bool { return strings.HasPrefix(k, key+".") })
}

// decodeMapping decodes the YAML mapping n into the configuration, descending into nested sections.
// prefix is the key prefix of the mapping, such as "http.", or "" at the top level.
func (d *fileDecoder) decodeMapping(n *yaml.Node, prefix string) {
	d.forEachPair(n, prefix, func(name string, keyNode, value *yaml.Node) {
		key := prefix + name
		f, known := d.fields[key]
		switch {
		case key == ldapKey:
			d.origins[key] = fmt.Sprintf("%s:%d", d.file, keyNode.Line)
			d.decodeLDAPList(value)
		case d.isSection(key):
			d.decodeMapping(value, key+".")
		case known:
			d.decodeValue(keyNode, value, key, f.pointerIn(d.config))
		default:
			d.addProblem(keyNode.Line, "", "unknown key %q%s", name, suggestKey(key, d.fields))
		}
	})
}

// decodeLDAPList decodes the file's "ldap" list, which has one entry per LDAP directory, and
// appends the entries to the configuration. Omitted keys get their defaults, and unknown keys are
// recorded as problems.
func (d *fileDecoder) decodeLDAPList(list *yaml.Node) {
	if list.Kind != yaml.SequenceNode {
		if list.ShortTag() != nullTag {
			d.addProblem(list.Line, ldapKey, "expected a list: start each LDAP directory with \"- \"")
		}
		return
	}
	known := ldapFields()
	for i, n := range list.Content {
		entry, entryKey := ldap.DefaultSettings(), fmt.Sprintf("%s[%d]", ldapKey, i)
		d.origins[entryKey] = fmt.Sprintf("%s:%d", d.file, n.Line)
		d.forEachPair(n, entryKey+".", func(name string, key, value *yaml.Node) {
			if f, ok := known[ldapKey+"."+name]; ok {
				d.decodeValue(key, value, entryKey+"."+name, f.pointerIn(&entry))
				return
			}
			d.addProblem(key.Line, "", "unknown key %q%s", name, suggestKey(ldapKey+"."+name, known))
		})
		entry.ApplyPreset(func(name string) bool { return d.origins[entryKey+"."+name] != "" })
		d.config.LDAP = append(d.config.LDAP, entry)
	}
}

// decodeValue decodes the YAML node value into the pointer target, and records the line of keyNode
// as the origin of key.
func (d *fileDecoder) decodeValue(keyNode, value *yaml.Node, key string, target any) {
	d.origins[key] = fmt.Sprintf("%s:%d", d.file, keyNode.Line)
	if value.ShortTag() == nullTag {
		d.nullOrigins[key] = d.origins[key]
	}
	if err := decodeInto(target, value); err != nil {
		d.addProblem(keyNode.Line, key, "%s", err.Error())
	}
}

const nullTag = "!!null"

// decodeInto stores a YAML scalar or list of strings in the pointer target. A scalar is parsed
// according to the target's type, in the same way as a flag or environment variable. A null leaves
// target unchanged.
func decodeInto(target any, n *yaml.Node) error {
	list, isList := target.(*[]string)
	switch {
	case n.Kind == yaml.MappingNode:
		return errors.New("expected a value, not a mapping: check the indentation")
	case n.Kind == yaml.SequenceNode && !isList:
		return errors.New("expected a single value, not a list")
	case n.Kind == yaml.SequenceNode:
		*list = nil
		for _, item := range n.Content {
			if item.Kind != yaml.ScalarNode {
				return errors.New("expected a list of strings")
			}
			if item.ShortTag() != nullTag {
				*list = append(*list, item.Value)
			}
		}
		return nil
	case n.ShortTag() == nullTag:
		return nil
	}
	if _, isInt := target.(*int); isInt && isAmbiguousOctal(n.Value) {
		return fmt.Errorf("%q is octal in YAML 1.1 but decimal in YAML 1.2: remove the leading zero", n.Value)
	}
	return parseInto(target, n.Value)
}

// forEachPair calls visit for each key and value of the YAML mapping n. It records a problem for
// each duplicate key, and if n is neither a mapping nor null. The argument prefix, such as "http.",
// names the section in that last problem.
func (d *fileDecoder) forEachPair(n *yaml.Node, prefix string, visit func(name string, keyNode, value *yaml.Node)) {
	if n.Kind != yaml.MappingNode {
		if n.ShortTag() != nullTag {
			d.addProblem(n.Line, strings.TrimSuffix(prefix, "."), "expected a mapping (key: value): \"sojourn config sample\" shows the keys of this section")
		}
		return
	}
	pairs, err := textfile.MappingPairs(n)
	for _, keyErr := range textfile.SplitErrors(err) {
		d.addProblem(keyErr.Line, "", "%s", keyErr.Message)
	}
	for _, p := range pairs {
		visit(p.Name(), p.Key, p.Value)
	}
}
