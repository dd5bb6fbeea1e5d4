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
	"sojourn/cmd/internal/textfile"
)

// field is one value of a Config that a single text can set.
type field struct {
	key   string // "http.addr"
	index []int  // where it stands in Config
	layer string // the only layer that may set it; empty for all
}

// fields lists every field of Config in the order of the struct. The ldap list
// is not among them.
func fields() []field {
	return collect(reflect.TypeFor[Config](), "", nil, nil)
}

func collect(t reflect.Type, prefix string, index []int, out []field) []field {
	for f := range t.Fields() {
		key := prefix + yamlName(f)
		at := slices.Concat(index, f.Index)
		switch {
		case f.Type.Kind() == reflect.Struct:
			out = collect(f.Type, key+".", at, out)
		case f.Type.Kind() == reflect.Slice && f.Type.Elem().Kind() == reflect.Struct:
		default:
			out = append(out, field{key: key, index: at, layer: f.Tag.Get("layer")})
		}
	}
	return out
}

func yamlName(f reflect.StructField) string {
	if name := f.Tag.Get("yaml"); name != "-" {
		return name
	}
	return strings.ToLower(f.Name[:1]) + f.Name[1:]
}

func (f field) env() string {
	var b strings.Builder
	b.WriteString(envPrefix)
	var before rune
	for _, r := range f.key {
		switch {
		case r == '.':
			r = '_'
		case unicode.IsUpper(r) && unicode.IsLower(before):
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToUpper(r))
		before = r
	}
	return b.String()
}

func (f field) text(c *Config) string {
	return textOf(f.valueIn(c))
}

// valueIn returns the field of the struct that c points to.
func (f field) valueIn(c any) reflect.Value { return reflect.ValueOf(c).Elem().FieldByIndex(f.index) }

func textOf(v reflect.Value) string {
	if list, ok := reflect.TypeAssert[[]string](v); ok {
		return strings.Join(list, ",")
	}
	return fmt.Sprint(v.Interface())
}

// in is where the field stands in c: a pointer, as assign wants it.
func (f field) in(c any) any {
	return f.valueIn(c).Addr().Interface()
}

// assign reads text into what target points at, whatever layer the text is from.
// The error says what would be right.
func assign(target any, text string) error {
	text = strings.TrimRight(text, "\r\n") // of a file with Windows' line ends, or of a command's output
	switch p := target.(type) {
	case encoding.TextUnmarshaler:
		return p.UnmarshalText([]byte(text))
	case *secret.Text:
		*p = secret.Text(text)
	case *string:
		*p = text
	case *[]string:
		*p = splitList(text)
	case *bool:
		return readBool(p, text)
	case *int:
		n, err := whole(text)
		if err == nil && int64(int(n)) != n {
			err = fmt.Errorf("%q is too large", text)
		}
		if err != nil {
			return err
		}
		*p = int(n)
	case *time.Duration:
		d, err := textfile.ParseDuration(text)
		if err != nil {
			return err
		}
		*p = d
	default:
		panic(fmt.Sprintf("config: a field has type %T, which no text can set", target))
	}
	return nil
}

func readBool(to *bool, text string) error {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "t", "yes", "y", "on", "1":
		*to = true
	case "false", "f", "no", "n", "off", "0":
		*to = false
	default:
		return fmt.Errorf("%q is not a boolean: use true or false", text)
	}
	return nil
}

func splitList(text string) []string {
	var out []string
	for part := range strings.SplitSeq(text, ",") {
		if part = strings.TrimSpace(part); part != "" {
			out = append(out, part)
		}
	}
	return out
}
