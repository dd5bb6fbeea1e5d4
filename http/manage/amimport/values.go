package amimport

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/amexport"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// Values holds the values of placeholders by name.
type Values map[string]string

// Parse adds the lines NAME=VALUE of a text. A value may be in quotes, and a line that begins with # is a comment.
func (v Values) Parse(text string) error {
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimPrefix(strings.TrimSpace(line), "export ")
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		name, value, isPair := strings.Cut(line, "=")
		if !isPair || name == "" {
			return fmt.Errorf("line %d is not NAME=VALUE", i+1)
		}
		value = strings.TrimSpace(value)
		if last := len(value) - 1; last > 0 && value[0] == value[last] && strings.Contains(`"'`, value[:1]) {
			value = value[1:last]
		}
		v[strings.TrimSpace(name)] = value
	}
	return nil
}

// lookup also finds "esv.host" under the name of its environment variable, ESV_HOST, as PingAM does.
func (v Values) lookup(name string) (string, bool) {
	if value, exists := v[name]; exists {
		return value, true
	}
	value, exists := v[strings.ToUpper(strings.NewReplacer(".", "_", "-", "_").Replace(name))]
	return value, exists
}

// withVariables returns v with the values of the export's own variables (ESVs) that it lacks.
func (v Values) withVariables(objects []amexport.Object) Values {
	all := Values{}
	maps.Copy(all, v)
	for _, o := range objects {
		if o.Kind != amexport.KindVariable {
			continue
		}
		fields := decodeObject(o.Body)
		value, isKnown := fields["value"].(string)
		if encoded, isText := fields["valueBase64"].(string); isText && !isKnown {
			decoded, err := base64.StdEncoding.DecodeString(encoded)
			value = string(decoded)
			isKnown = err == nil
		}
		name := strings.ReplaceAll(o.ID, "-", ".")
		if _, isGiven := v.lookup(name); isKnown && !isGiven {
			all[name] = value
		}
	}
	return all
}

// object is a decoded JSON object.
type object = map[string]any

func decodeValue(raw json.RawMessage) (value any) {
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	_ = decoder.Decode(&value) // invalid JSON has no value
	return value
}

// decodeObject returns an empty object for anything else.
func decodeObject(raw json.RawMessage) object {
	if fields, isObject := decodeValue(raw).(object); isObject {
		return fields
	}
	return object{}
}

func encode(value any) json.RawMessage {
	raw, _ := amjson.Marshal(value) // cannot fail, because it was decoded from JSON
	return raw
}

// valueAt returns the value at a path, without PingAM's wrapper {"inherited", "value"}, or nil.
func valueAt(value any, path ...string) any {
	for _, name := range path {
		fields, _ := value.(object)
		value = fields[name]
	}
	if wrapper, isObject := value.(object); isObject && wrapper["inherited"] != nil {
		return wrapper["value"]
	}
	return value
}

func textAt(value any, path ...string) string {
	text, _ := valueAt(value, path...).(string)
	return text
}

func listAt(value any, path ...string) []any {
	list, _ := valueAt(value, path...).([]any)
	return list
}

var (
	// toolPlaceholder matches a placeholder of frodo or fr-config-manager. Other names in this notation belong to
	// templates, such as ${goto}.
	toolPlaceholder = regexp.MustCompile(`\$\{([A-Z][A-Z0-9_]*)\}`)
	secretName      = regexp.MustCompile(`(?i)(password|secret|authpw|salt|accessToken|(api|secret|private|signing|aes)_?key)$`)
	// unreadableSecret matches what exports have in place of a secret: ciphertext, a hash or a mask.
	unreadableSecret = regexp.MustCompile(`^(AQIC|AAAAA0FFUw)[\w+/=\s]{16,}$|^\{[A-Z][\w-]*\}|^(?i:[\[<(]?redacted[\]>)]?)$|^\*{3,}$`)
)

// maxPlaceholderDepth limits defaults that are placeholders themselves.
const maxPlaceholderDepth = 4

// cleaner prepares the values of one object: it resolves placeholders, and removes secrets that cannot be read.
type cleaner struct {
	values Values
	// leavesToServer is true if the server resolves the object's placeholders whenever it uses the object. Only
	// those in values are then replaced.
	leavesToServer bool

	missing    []string // placeholders
	unreadable []string // names of secrets
}

func (v Values) newCleaner(kind realm.DocumentKind) *cleaner {
	live := []realm.DocumentKind{amexport.KindJourney, realm.KindTree, realm.KindNode, realm.KindEmailTemplate, realm.KindIdentityProvider, realm.KindWebhook}
	return &cleaner{values: v, leavesToServer: slices.Contains(live, kind)}
}

// Resolve replaces the placeholders in documents, and removes their unreadable secrets.
func (v Values) Resolve(documents map[string]json.RawMessage) {
	for id, body := range documents {
		c := cleaner{values: v}
		documents[id] = encode(c.clean(decodeValue(body)))
	}
}

func (v Values) resolveText(text string) (_ string, missing []string) {
	c := cleaner{values: v}
	resolved, _ := c.resolve(text).(string)
	return resolved, c.missing
}

func (c *cleaner) clean(value any) any {
	switch value := value.(type) {
	case string:
		return c.resolve(value)
	case []any:
		for i, item := range value {
			value[i] = c.clean(item)
		}
	case object:
		for name, inner := range value {
			if _, isText := inner.(string); isText && len(value) == 1 && strings.HasPrefix(name, "$") {
				return c.resolve(value)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(value)) {
			c.cleanField(value, name)
		}
	}
	return value
}

func (c *cleaner) cleanField(fields object, name string) {
	if name == "script" && !node.HasPlaceholder(textAt(fields, name)) || name == "scripts" {
		return // source code
	}
	if plain, isEncrypted := strings.CutSuffix(name, "-encrypted"); isEncrypted {
		delete(fields, name)
		if fields[plain] == nil {
			c.unreadable = append(c.unreadable, plain)
		}
		return
	}
	known := len(c.missing)
	isEncrypted := valueAt(fields, name, "$crypto") != nil || valueAt(fields, name, "$decrypt") != nil
	fields[name] = c.clean(fields[name])
	if secretName.MatchString(name) && (isEncrypted || unreadableSecret.MatchString(textAt(fields, name)) || len(c.missing) > known && !c.leavesToServer) {
		fields[name] = nil
		c.missing = c.missing[:known]
		c.unreadable = append(c.unreadable, name)
	}
}

// resolve replaces the placeholders in a string or in a typed value such as {"$int": "&{port}"}.
func (c *cleaner) resolve(value any) any {
	if text, isText := value.(string); isText && !strings.Contains(text, "{") {
		return value
	}
	const key = "value"
	raw := json.RawMessage(toolPlaceholder.ReplaceAll(encode(value), []byte("&{$1}")))
	isGiven := false
	lookup := func(name string) (string, bool) {
		text, exists := c.values.lookup(name)
		isGiven = isGiven || exists
		return text, exists
	}
	config := tree.Config{Attributes: map[string]json.RawMessage{key: raw}}
	var missing []string
	for i := 0; i < maxPlaceholderDepth && !isGiven && len(missing) == 0; i++ { // a given value is used as it is
		config, missing = node.ResolvePlaceholders(config, lookup)
	}
	c.missing = append(c.missing, missing...)
	if c.leavesToServer && !isGiven {
		return decodeValue(raw)
	}
	return decodeValue(config.Attributes[key])
}

// omitSecrets sets the fields with these names to null, at any depth, which makes the server retain their stored
// values. It reports whether one had a value.
func omitSecrets(fields object, names []string) (hadValue bool) {
	for name, value := range fields {
		if slices.Contains(names, name) {
			hadValue = hadValue || textAt(value) != "" && !node.HasPlaceholder(textAt(value))
			fields[name] = nil
		} else if inner, isObject := value.(object); isObject {
			hadValue = omitSecrets(inner, names) || hadValue
		}
	}
	return hadValue
}
