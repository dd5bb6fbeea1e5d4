package node

import (
	"encoding/json"
	"maps"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"sojourn/actors/tree"
	"sojourn/internal/amjson"
)

// Secret returns a rule that marks an attribute as secret: exports omit it and imports keep its
// stored value. In a StringMap, such as HTTP headers, only the entries whose names suggest a secret
// are secret. destination names the attributes that determine which server gets the secret, and
// over which kind of connection.
func Secret(destination ...string) Rule {
	return func(p *Property) { p.Secret, p.Destination = true, destination }
}

var (
	// secretEntryName matches the names of headers and query parameters that carry secrets.
	secretEntryName = regexp.MustCompile(`(?i)auth|cookie|credential|key|passw|secret|signature|token|^(code|sig)$`)
	// secretAttributeName matches attribute names that suggest a secret. It is used for node
	// attributes that have no declaration to mark them as secret: those of custom (Node Designer)
	// and unknown node types, and the "-encrypted" copies in PingAM's exports.
	secretAttributeName = regexp.MustCompile(`(?i)(password|secret|token|(api|secret|private|signing)[_-]?key|-encrypted)$`)
	// secretReference matches a configured value that contains no secret itself, but only names
	// one: a placeholder without a default, such as &{name}, or a variable of the login's state,
	// such as {{name}}.
	secretReference = regexp.MustCompile(`(?i)^((basic|bearer|token) )?(&\{[^{}|]+\}|\$\{[^{}]+\}|\{\{[^{}]+\}\})$`)
)

// OmitSecrets returns a node's configuration with each secret, such as a password, replaced by
// null, as PingAM displays it. It also returns the names of the omitted secrets.
func (r *Registry) OmitSecrets(c tree.Config) (_ tree.Config, omitted []string) {
	for _, s := range findSecrets(c, r.listProperties(c.Type)) {
		c = s.set(c, json.RawMessage("null"))
		omitted = append(omitted, s.String())
	}
	return c, omitted
}

// OmitJourneySecrets returns j with the secrets of all its nodes replaced by null. It does not modify j.
func (r *Registry) OmitJourneySecrets(j tree.Journey) tree.Journey {
	j.Nodes = maps.Clone(j.Nodes)
	for id, c := range j.Nodes {
		j.Nodes[id], _ = r.OmitSecrets(c)
	}
	return j
}

// KeepSecrets lets a node be updated without resending its secrets: it returns the new
// configuration c with omitted secrets copied from the old configuration, stored. An empty string
// removes a secret. If c would send a secret to a different server, the secret is not copied and
// its name is returned in dropped.
func (r *Registry) KeepSecrets(c, stored tree.Config) (_ tree.Config, dropped []string) {
	if tree.BaseType(c.Type) != tree.BaseType(stored.Type) {
		return c, nil
	}
	properties := r.listProperties(c.Type)
	secrets, merged := findSecrets(stored, properties), c
	for _, s := range secrets {
		// A node's new configuration may omit a secret in order to keep the stored one. For a map
		// entry, or an attribute that the node type does not declare, only an explicit null means
		// "keep": a missing key means that the author has deleted the secret.
		value, present := s.get(c)
		if !amjson.IsAbsent(value) || !present && (s.inMap || !s.declared) {
			continue
		}
		same := s.declared && hasSameDestination(c, stored, properties[s.attribute].Destination, properties) ||
			!s.declared && differsOnlyInSecrets(c, stored, secrets)
		if same {
			merged = s.set(merged, s.value)
		} else {
			dropped = append(dropped, s.String())
		}
	}
	return merged, dropped
}

// DroppedSecretReason explains why KeepSecrets has dropped a secret, and what to do.
const DroppedSecretReason = "the node's destination server may have changed: set the secret again"

// KeepDocumentSecrets returns body, a node's new JSON configuration, with omitted secrets copied
// from its old JSON configuration, stored, which is nil for a new node. If the node would now send
// a secret to a different server, the secret is not copied and its name is returned in dropped.
func (r *Registry) KeepDocumentSecrets(body, stored json.RawMessage) (_ json.RawMessage, dropped []string, err error) {
	before, err := tree.DecodeNode(stored)
	if err != nil {
		return body, nil, nil //nolint:nilerr // there are no secrets to keep
	}
	c, err := tree.DecodeNode(body)
	if err != nil {
		return nil, nil, err
	}
	c, dropped = r.KeepSecrets(c, before)
	fields, _ := amjson.Object(body) // cannot fail, because DecodeNode has parsed the same JSON
	maps.Copy(fields, c.Attributes)
	body, err = amjson.MarshalWithoutMetadata(fields, true)
	return body, dropped, err
}

// listProperties returns the attributes that a type declares, and none for an unknown type.
func (r *Registry) listProperties(typeName string) map[string]Property {
	properties := map[string]Property{}
	if t, ok := r.Type(typeName); ok {
		for _, p := range t.Properties() {
			properties[p.Name] = p
		}
	}
	return properties
}

// secret is one secret value in a node's configuration.
type secret struct {
	attribute string
	entry     string // the key within the attribute's map, if inMap is true
	inMap     bool
	declared  bool
	value     json.RawMessage
}

// String returns the name of the secret's attribute and map entry, never its value.
func (s secret) String() string {
	if s.inMap {
		return s.attribute + "." + s.entry
	}
	return s.attribute
}

// get returns the value that the node configuration c has at the secret's location, which is an
// attribute or an entry of a map attribute.
func (s secret) get(c tree.Config) (value json.RawMessage, present bool) {
	if value, present = c.Attributes[s.attribute]; s.inMap {
		entries, _ := amjson.Object(value) // a value that is not a JSON object has no entries
		value, present = entries[s.entry]
	}
	return value, present
}

// set returns a copy of the node configuration c with the given value at the secret's location,
// which is an attribute or an entry of a map attribute. A map entry must already exist in c.
func (s secret) set(c tree.Config, value json.RawMessage) tree.Config {
	if s.inMap {
		entries, _ := amjson.Object(c.Attributes[s.attribute])
		entries[s.entry] = value
		value, _ = amjson.Marshal(entries) // cannot fail, because all entries were decoded from JSON
	}
	attributes := map[string]json.RawMessage{}
	maps.Copy(attributes, c.Attributes)
	attributes[s.attribute] = value
	c.Attributes = attributes
	return c
}

// findSecrets returns the secrets that c contains, sorted by name.
func findSecrets(c tree.Config, properties map[string]Property) (found []secret) {
	for _, name := range slices.Sorted(maps.Keys(c.Attributes)) {
		value := c.Attributes[name]
		switch p, declared := properties[name]; {
		case !declared:
			if secretAttributeName.MatchString(name) && strings.HasPrefix(string(value), `"`) && isLiteralSecret(value, nil) {
				found = append(found, secret{attribute: name, value: value})
			}
		case !p.Secret:
		case p.Type == "object":
			entries, _ := amjson.Object(value) // a value that is not a JSON object has no entries
			for _, entry := range slices.Sorted(maps.Keys(entries)) {
				if secretEntryName.MatchString(entry) && isLiteralSecret(entries[entry], nil) {
					found = append(found, secret{attribute: name, entry: entry, inMap: true, declared: true, value: entries[entry]})
				}
			}
		case isLiteralSecret(value, p.Default):
			found = append(found, secret{attribute: name, declared: true, value: value})
		}
	}
	return found
}

// isLiteralSecret reports whether the value of a secret attribute contains an actual secret. An
// empty value, the default value and a reference such as "&{esv.password}" do not.
func isLiteralSecret(value json.RawMessage, defaultValue any) bool {
	s, err := parseString(value)
	if err != nil {
		var typed map[string]string // PingAM's typed placeholder, {"$string": "&{name}"}
		if json.Unmarshal(value, &typed) != nil || len(typed) != 1 || typed["$string"] == "" {
			return true
		}
		s = typed["$string"]
	}
	return s != "" && s != defaultValue && !secretReference.MatchString(s)
}

// hasSameDestination reports whether a node's new configuration c sends a secret only to servers
// that its old configuration, stored, already used. The parameter attributes names the attributes
// that specify those servers.
func hasSameDestination(c, stored tree.Config, attributes []string, properties map[string]Property) bool {
	for _, name := range attributes {
		before := listDestinations(stored, properties[name])
		for _, destination := range listDestinations(c, properties[name]) {
			if !slices.Contains(before, destination) {
				return false
			}
		}
	}
	return true
}

// listDestinations returns the servers to which a node sends a secret, as specified by attribute p
// of its configuration c or by that attribute's default. URLs are reduced to scheme, host and port.
// A URL with a placeholder or variable in these parts is returned whole.
func listDestinations(c tree.Config, p Property) []string {
	raw := c.Attributes[p.Name]
	if amjson.IsAbsent(raw) {
		if p.Type == "array" {
			return nil
		}
		raw, _ = json.Marshal(p.Default) // cannot fail, because the default is a string, a number or nil
	}
	values, err := parseStringList(raw)
	if err != nil {
		return []string{strings.Join(strings.Fields(string(raw)), "")} // compare a typed placeholder as JSON, ignoring whitespace
	}
	for i, value := range values {
		if u, err := url.Parse(value); err == nil && u.Host != "" {
			values[i] = u.Scheme + "://" + strings.ToLower(u.Host)
		}
	}
	return values
}

// differsOnlyInSecrets reports whether a node's new configuration c equals its old configuration,
// stored, apart from the given secrets. This is the condition for retaining a secret that the
// node's type does not declare, because any attribute might determine where such a secret is sent.
func differsOnlyInSecrets(c, stored tree.Config, secrets []secret) bool {
	decode := func(c tree.Config) map[string]any {
		values := map[string]any{}
		for name, raw := range c.Attributes {
			var value any
			isSecret := slices.ContainsFunc(secrets, func(s secret) bool { return s.attribute == name })
			if !isSecret && json.Unmarshal(raw, &value) == nil && value != nil {
				values[name] = value
			}
		}
		return values
	}
	return reflect.DeepEqual(decode(c), decode(stored))
}
