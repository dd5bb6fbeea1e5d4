package config

import (
	"encoding"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"

	"sojourn/cmd/internal/secret"
	"sojourn/internal/textfile"
)

// field describes one configuration value that can be set from a string.
type field struct {
	key   string // dotted configuration key, such as "http.addr"
	index []int  // index path for reflect.Value.FieldByIndex
	layer string // the only layer ("env" or "flag") that may set the field; empty if any layer may
}

// listFields returns all leaf fields of Config in declaration order, except the ldap list.
func listFields() []field {
	return collectFields(reflect.TypeFor[Config](), "", nil, nil)
}

// collectFields appends the leaf fields of the struct type t to out, descending into nested structs
// and skipping slices of structs. prefix and index are the key and the reflect index path of t
// itself.
func collectFields(t reflect.Type, prefix string, index []int, out []field) []field {
	for f := range t.Fields() {
		key := prefix + yamlName(f)
		fieldIndex := slices.Concat(index, f.Index)
		switch {
		case !f.IsExported():
		case f.Type.Kind() == reflect.Struct:
			out = collectFields(f.Type, key+".", fieldIndex, out)
		case f.Type.Kind() == reflect.Slice && f.Type.Elem().Kind() == reflect.Struct:
		default:
			out = append(out, field{key: key, index: fieldIndex, layer: f.Tag.Get("layer")})
		}
	}
	return out
}

// yamlName returns the configuration key of a struct field. That is its yaml tag or, if the tag is
// "-", its Go name with a lowercase first letter.
func yamlName(f reflect.StructField) string {
	if name := f.Tag.Get("yaml"); name != "-" {
		return name
	}
	return strings.ToLower(f.Name[:1]) + f.Name[1:]
}

// envVar returns the name of the field's environment variable, such as SOJOURN_HTTP_TLS_CERT for
// the key http.tlsCert.
func (f field) envVar() string {
	var b strings.Builder
	b.WriteString(envPrefix)
	var previous rune
	for _, r := range f.key {
		switch {
		case r == '.':
			r = '_'
		case unicode.IsUpper(r) && unicode.IsLower(previous):
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToUpper(r))
		previous = r
	}
	return b.String()
}

func (f field) formatValue(c *Config) string {
	return formatReflectValue(f.valueIn(c))
}

// valueIn returns the value of this field in the struct that structPtr points to.
func (f field) valueIn(structPtr any) reflect.Value {
	return reflect.ValueOf(structPtr).Elem().FieldByIndex(f.index)
}

// formatReflectValue formats a configuration value as text, joining a list of strings with commas.
func formatReflectValue(v reflect.Value) string {
	if list, ok := reflect.TypeAssert[[]string](v); ok {
		return strings.Join(list, ",")
	}
	return fmt.Sprint(v.Interface())
}

// pointerIn returns a pointer to this field in the struct that structPtr points to, for use with
// parseInto.
func (f field) pointerIn(structPtr any) any {
	return f.valueIn(structPtr).Addr().Interface()
}

// parseInto parses s according to the type of the pointer target and stores the result there. The
// file, environment variables and flags all use these rules. It panics if the type is not
// supported.
func parseInto(target any, s string) error {
	s = strings.TrimRight(s, "\r\n") // left by a file with Windows line endings, or by a command's output
	switch p := target.(type) {
	case encoding.TextUnmarshaler:
		return p.UnmarshalText([]byte(s))
	case *secret.Text:
		*p = secret.Text(s)
	case *string:
		*p = s
	case *[]string:
		*p = splitList(s)
	case *bool:
		return parseBool(p, s)
	case *int:
		n, err := parseInt(s)
		if err == nil && int64(int(n)) != n {
			err = fmt.Errorf("%q is too large", s)
		}
		if err != nil {
			return err
		}
		*p = int(n)
	case *time.Duration:
		d, err := textfile.ParseDuration(s)
		if err != nil {
			return err
		}
		*p = d
	default:
		panic(fmt.Sprintf("config: a field has type %T, which no text can set", target))
	}
	return nil
}

func parseBool(target *bool, s string) error {
	switch strings.ToLower(strings.TrimSpace(s)) {
	case "true", "t", "yes", "y", "on", "1":
		*target = true
	case "false", "f", "no", "n", "off", "0":
		*target = false
	default:
		return fmt.Errorf("%q is not a boolean: use true or false", s)
	}
	return nil
}

// splitList splits a comma-separated list, trims white space and drops empty items.
func splitList(s string) []string {
	var out []string
	for part := range strings.SplitSeq(s, ",") {
		if part = strings.TrimSpace(part); part != "" {
			out = append(out, part)
		}
	}
	return out
}
