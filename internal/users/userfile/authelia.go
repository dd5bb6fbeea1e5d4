package userfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// maxYAMLBytes is the maximum size of an Authelia file, which is held in memory.
const maxYAMLBytes = 64 << 20

// isAuthelia reports whether a file is YAML that starts with the key "users".
func isAuthelia(prefix []byte) bool {
	lines := slices.DeleteFunc(firstLines(prefix), func(line string) bool { return strings.HasPrefix(line, "---") || line[0] == '%' })
	if len(lines) == 0 {
		return false
	}
	key, rest, ok := strings.Cut(lines[0], ":")
	rest = strings.TrimSpace(rest)
	return ok && strings.Trim(key, `"' `) == "users" && (rest == "" || rest[0] == '#' || rest[0] == '{' && !looksLikeSecret(rest))
}

// readAuthelia yields the users in Authelia's user database, which maps each username to the user's
// fields. On failure, it also returns the file offset of the error.
func (r *Reader) readAuthelia() (offset int64, err error) {
	r.report.Format = formatAuthelia
	data, err := r.readRest(maxYAMLBytes)
	if err != nil {
		return r.source.offset, err
	}
	firstLine := r.source.lineNumber(r.source.offset)
	for documents := yaml.NewDecoder(bytes.NewReader(data)); ; {
		var file struct{ Users yaml.Node }
		err := documents.Decode(&file)
		_, hasOtherForm := errors.AsType[*yaml.TypeError](err) // this error may quote a value
		switch {
		case errors.Is(err, io.EOF):
			return 0, nil
		case err != nil && !hasOtherForm:
			return r.source.offset, fmt.Errorf("invalid %w; check that line for tabs and no-break spaces", err)
		case hasOtherForm, len(file.Users.Content) > 0 && file.Users.Kind != yaml.MappingNode:
			return r.source.offset, errors.New(`expected one key "users" that maps each user name to the user's fields, as in Authelia's users_database.yml`)
		}
		for pair := range slices.Chunk(file.Users.Content, 2) {
			fields, err := yamlFields(pair[1], 0)
			var d decoded
			if err == nil {
				d, err = r.newEntry().decodeForeign(append([]field{textField("userName", pair[0].Value)}, fields...))
			}
			if !r.emit(d, firstLine+pair[0].Line-1, err) {
				return 0, nil
			}
		}
	}
}

// yamlFields returns the fields of a YAML mapping, including the fields that it merges in with "<<".
// depth is the number of enclosing merges.
func yamlFields(mapping *yaml.Node, depth int) (fields []field, err error) {
	if mapping = resolveAlias(mapping); mapping.Kind != yaml.MappingNode || depth > maxNesting {
		return nil, errors.New("expected the user's fields, such as password and email")
	}
	var merged []field
	seen, size := map[string]bool{}, 0
	for pair := range slices.Chunk(mapping.Content, 2) {
		name := pair[0].Value
		if seen[name] {
			return nil, fmt.Errorf("duplicate field %q", name)
		}
		seen[name] = true
		if name == "<<" {
			if merged, err = yamlFields(pair[1], depth+1); err != nil {
				return nil, err
			}
			continue
		}
		f := yamlField(name, resolveAlias(pair[1]))
		for _, value := range f.values {
			size += len(value) + 1
		}
		if fields = append(fields, f); size > MaxEntryBytes {
			return nil, errEntryTooLong
		}
	}
	return append(fields, slices.DeleteFunc(merged, func(f field) bool { return seen[f.name] })...), nil
}

// yamlField converts a scalar or a list of scalars to a field.
func yamlField(name string, value *yaml.Node) field {
	items := []*yaml.Node{value}
	if value.Kind == yaml.SequenceNode {
		items = value.Content
	}
	f := textField(name)
	for _, item := range items {
		if item = resolveAlias(item); item.Kind != yaml.ScalarNode {
			return field{name: name, unreadable: "nested objects cannot be stored"}
		} else if item.ShortTag() != "!!null" {
			f.values = append(f.values, item.Value)
		}
	}
	return f
}

func resolveAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}
