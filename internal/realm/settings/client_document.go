package settings

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// DecodeStoredClient decodes an OAuth client from its stored document. It always returns a client:
// invalid attributes keep their defaults and are reported in the error.
func DecodeStoredClient(id string, stored json.RawMessage) (*realm.Client, error) {
	c, _, err := InspectStoredClient(id, stored)
	return c, err
}

// InspectStoredClient is like DecodeStoredClient, and also returns the client's settings without effect.
func InspectStoredClient(id string, stored json.RawMessage) (*realm.Client, []Ineffective, error) {
	return NewClientDecoder().DecodeStored(id, stored)
}

// ClientDecoder decodes many OAuth clients with one table of attributes, because building that takes longer than
// decoding a client. It is not safe for concurrent use.
type ClientDecoder struct {
	builder    *clientBuilder
	attributes []attribute // of builder
}

// NewClientDecoder returns a ClientDecoder.
func NewClientDecoder() ClientDecoder {
	b := newClientBuilder("")
	return ClientDecoder{builder: b, attributes: clientAttributes(b)}
}

// DecodeStored is like InspectStoredClient.
func (d ClientDecoder) DecodeStored(id string, stored json.RawMessage) (*realm.Client, []Ineffective, error) {
	groups, _ := splitClientGroups(stored) // decoding reports invalid JSON
	return d.decode(id, document{id: clientDocument, raw: stored, attributes: d.attributes}, ineffectiveInGroups(groups))
}

// DecodeAPI is like DecodeAPIClient, and also returns the client's settings without effect.
func (d ClientDecoder) DecodeAPI(id string, body json.RawMessage) (*realm.Client, []Ineffective, error) {
	groups, err := splitClientGroups(body)
	if err != nil {
		return nil, nil, err
	}
	return d.decode(id, documentFromGroups(groups, d.attributes), ineffectiveInGroups(groups))
}

func (d ClientDecoder) decode(id string, doc document, ineffective []Ineffective) (*realm.Client, []Ineffective, error) {
	b := d.builder
	*b = *newClientBuilder(id)
	err := errors.Join(doc.decode()...)
	if len(b.shortName) > 0 {
		b.Name = b.shortName
	}
	if b.maxAgeEnabled {
		b.MaxAge = b.maxAge
	}
	switch b.keyLocation {
	case keysByURL:
		b.JWKSURL = b.keysURL
	case keysInSet:
		b.KeySet = b.keySet
	case keysInCertificate:
		b.KeySet = b.certificate
	}
	for _, list := range []*[]string{&b.RedirectURIs, &b.PostLogoutRedirectURIs} { // lists exported from AM contain empty entries
		*list = slices.DeleteFunc(*list, func(uri string) bool { return uri == "" })
	}
	for i, origin := range b.Origins { // normalize to the form of a browser's Origin header
		b.Origins[i] = strings.ToLower(strings.TrimSuffix(origin, "/"))
	}
	if b.overridesEnabled {
		b.Overrides = new(b.overrides)
	}
	b.Unenforceable = blockingPaths(ineffective)
	b.Secret, b.OldSecret, b.OldSecretExpiry = parseStoredSecrets(b.secrets)
	return new(b.Client), ineffective, err
}

// defaultClientAttributes holds the attributes of a client with default settings. They are shared,
// because building them takes longer than decoding a client, so nothing may be decoded into them.
var defaultClientAttributes = clientAttributes(newClientBuilder("")) //nolint:gochecknoglobals // read-only

// clientAttributePaths maps the lowercase names of a client's groups and attributes to their paths.
var clientAttributePaths = indexAttributePaths(defaultClientAttributes) //nolint:gochecknoglobals // read-only

func indexAttributePaths(attributes []attribute) map[string]string {
	paths := map[string]string{}
	for _, a := range attributes {
		paths[strings.ToLower(a.group)] = a.group
		paths[strings.ToLower(a.name)] = a.path()
	}
	return paths
}

// GroupOfClientAttribute returns the group in which an OAuth client has the named attribute. For an unknown name it
// returns the advanced group and false.
func GroupOfClientAttribute(name string) (group string, isKnown bool) {
	if group, _, isKnown = strings.Cut(clientAttributePaths[strings.ToLower(name)], "."); !isKnown {
		return groupClientAdvanced, false
	}
	return group, true
}

func (b *clientBuilder) document(raw json.RawMessage) document {
	return document{id: clientDocument, raw: raw, attributes: clientAttributes(b)}
}

// documentFromGroups returns the document of a client that parseClientGroups has parsed.
func documentFromGroups(groups map[string]map[string]json.RawMessage, attributes []attribute) document {
	c := &parsedDocument{top: map[string]json.RawMessage{}, groups: map[string]map[string]json.RawMessage{}}
	for name, fields := range groups {
		if clientAttributePaths[strings.ToLower(name)] == name && name != "" {
			c.top[name] = nil
			c.groups[name] = fields
		} else {
			c.top[name], _ = amjson.Marshal(fields) // cannot fail, because the fields were decoded from JSON
		}
	}
	return document{id: clientDocument, attributes: attributes, parsed: c}
}

// parseStoredSecrets parses a client's stored secret hashes. The format is "<hash>", or "<hash>
// <old hash> <expiry in Unix seconds>" after a secret rotation.
func parseStoredSecrets(stored string) (current, old realm.SecretHash, oldExpiry time.Time) {
	parts := strings.Fields(stored)
	if len(parts) == 3 {
		if seconds, err := strconv.ParseInt(parts[2], 10, 64); err == nil {
			old, oldExpiry = realm.SecretHash(parts[1]), time.Unix(seconds, 0).UTC()
		}
	}
	if len(parts) > 0 {
		current = realm.SecretHash(parts[0])
	}
	return current, old, oldExpiry
}

// ClientWrite holds what PrepareClientForStorage needs in addition to the request's body.
type ClientWrite struct {
	// Previous is the currently stored document of the client, or nil for a new client.
	Previous json.RawMessage
	// Salt is a random salt for hashing a new client secret.
	Salt [16]byte
	// OldSecretExpiry is the time until which the previous secret stays valid if the secret
	// changes. Zero invalidates it immediately.
	OldSecretExpiry time.Time
	// NewID is a random UUID that becomes the OAuth client's permanent ID if this write creates the
	// client. The next field, Now, then becomes the client's creation time.
	NewID uuid.UUID
	Now   time.Time
}

// PrepareClientForStorage validates an OAuth client's JSON and returns the document to store, with
// plain values and a hashed secret. The values in body may be plain or in AM's {"inherited",
// "value"} wrappers. If body has no secret, the previous one is kept.
func PrepareClientForStorage(id string, body json.RawMessage, w ClientWrite) (json.RawMessage, error) {
	if err := realm.CheckClientID(id); err != nil {
		return nil, &realm.SettingError{Document: clientDocument, Attribute: "_id", Detail: err.Error()}
	}
	groups, err := parseClientGroups(body)
	if err != nil {
		return nil, err
	}
	core := groups[groupClientCore]
	secrets, err := w.secretsToStore(core[attributeClientSecret])
	if err != nil {
		return nil, err
	}
	delete(core, attributeClientSecret)
	identity, err := w.identityAttributes(groups[groupSojourn][attributeStableID])
	if err != nil {
		return nil, err
	}
	if w.Previous != nil {
		delete(groups[groupSojourn], attributeStableID)
	}
	delete(groups[groupSojourn], attributeCreated)
	plain, err := amjson.Marshal(groups)
	if err != nil {
		return nil, err
	}
	d := newClientBuilder(id).document(plain)
	if errs := d.decode(); len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	rendered, err := d.render(true, clientAttributes(newClientBuilder(id)))
	if err != nil {
		return nil, err
	}
	stored, err := normalizeAsRendered(plain, rendered)
	if err == nil {
		stored, err = withAttributes(stored, groupSojourn, identity)
	}
	if err != nil || secrets == "" {
		return stored, err
	}
	hashes, err := amjson.Marshal(secrets)
	if err != nil {
		return nil, err
	}
	return withAttributes(stored, groupClientCore, map[string]json.RawMessage{attributeClientSecret: hashes})
}

// parseClientGroups parses an OAuth client's JSON into its attributes by group, and removes AM's
// {"inherited", "value"} wrappers.
func parseClientGroups(body json.RawMessage) (map[string]map[string]json.RawMessage, error) {
	if err := amjson.Check(body, realm.MaxDocumentBytes); err != nil {
		return nil, document{id: clientDocument}.settingError("", err)
	}
	return splitClientGroups(body)
}

// splitClientGroups is like parseClientGroups for JSON that a server has encoded, which needs no strict check.
func splitClientGroups(body json.RawMessage) (map[string]map[string]json.RawMessage, error) {
	settingErr := document{id: clientDocument}.settingError
	top, err := amjson.Object(body)
	if err != nil {
		return nil, settingErr("", err)
	}
	for _, name := range []string{"_id", "_rev", "_type", "_provider"} { // _provider is added by frodo exports
		delete(top, name)
	}
	groups := map[string]map[string]json.RawMessage{groupClientCore: {}}
	for _, name := range slices.Sorted(maps.Keys(top)) {
		if canonical, ok := clientAttributePaths[strings.ToLower(name)]; ok && canonical != name {
			return nil, settingErr(name, fmt.Errorf("wrong position or spelling: write it as %s", canonical))
		}
		fields, err := amjson.Object(top[name])
		if err != nil {
			return nil, settingErr(name, err)
		}
		for attribute, value := range fields {
			fields[attribute] = unwrapInherited(value)
		}
		if fields != nil {
			groups[name] = fields
		}
	}
	return groups, nil
}

// unwrapInherited returns X from AM's wrapper {"inherited":false,"value":X}, and any other value
// unchanged.
func unwrapInherited(raw json.RawMessage) json.RawMessage {
	var wrapped map[string]json.RawMessage
	if amjson.DescribeType(raw) != "an object" || json.Unmarshal(raw, &wrapped) != nil || wrapped["inherited"] == nil {
		return raw
	}
	if value := wrapped["value"]; value != nil {
		return value
	}
	return json.RawMessage("null")
}

// secretsToStore hashes an OAuth client's new secret and returns the string to store: "<hash>", or
// "<hash> <old hash> <expiry>" if the old secret stays valid until w.OldSecretExpiry. An absent,
// empty or unchanged secret keeps the previous hashes.
func (w ClientWrite) secretsToStore(newSecret json.RawMessage) (string, error) {
	previous := newClientBuilder("")
	previous.document(w.Previous).decode() // ignore errors in a document that an earlier release stored
	if amjson.IsAbsent(newSecret) {
		return previous.secrets, nil
	}
	secret, err := amjson.String(newSecret)
	if err == nil && secret != "" {
		err = realm.CheckClientSecret(secret)
	}
	if err != nil {
		return "", &realm.SettingError{Document: clientDocument, Attribute: groupClientCore + "." + attributeClientSecret, Detail: err.Error()}
	}
	old, _, _ := parseStoredSecrets(previous.secrets)
	if secret == "" || secret == previous.secrets || old.Verify(secret) { // a body derived from w.Previous contains the stored hashes as its secret
		return previous.secrets, nil
	}
	hash, err := realm.HashClientSecret(secret, w.Salt)
	if old == "" || w.OldSecretExpiry.IsZero() {
		return string(hash), err
	}
	return fmt.Sprintf("%s %s %d", string(hash), string(old), w.OldSecretExpiry.Unix()), err
}

// withAttributes returns the JSON document doc with attributes added to group. It skips missing and
// null values.
func withAttributes(doc json.RawMessage, group string, attributes map[string]json.RawMessage) (json.RawMessage, error) {
	maps.DeleteFunc(attributes, func(_ string, value json.RawMessage) bool { return amjson.IsAbsent(value) })
	if len(attributes) == 0 {
		return doc, nil
	}
	top, err := amjson.Object(doc)
	if err != nil {
		return nil, err
	}
	if top == nil {
		top = map[string]json.RawMessage{}
	}
	merged, err := amjson.Object(top[group])
	if err != nil {
		return nil, err
	}
	if merged == nil {
		merged = map[string]json.RawMessage{}
	}
	maps.Copy(merged, attributes)
	if top[group], err = amjson.Marshal(merged); err != nil {
		return nil, err
	}
	return amjson.Marshal(top)
}

// EqualExceptSecret reports whether two stored OAuth clients are equal apart from their secrets.
func EqualExceptSecret(a, b json.RawMessage) bool {
	renderedA, err := RenderClient("", a, false)
	renderedB, errB := RenderClient("", b, false)
	return errors.Join(err, errB) == nil && bytes.Equal(renderedA, renderedB)
}

// DecodeAPIClient decodes an OAuth client from a response of the configuration API, with wrapped or
// plain values.
func DecodeAPIClient(id string, body json.RawMessage) (*realm.Client, error) {
	c, _, err := NewClientDecoder().DecodeAPI(id, body)
	return c, err
}

// encodedClientDefaults holds the JSON of each of defaultClientAttributes.
var encodedClientDefaults = encodeValues(defaultClientAttributes) //nolint:gochecknoglobals // read-only

func encodeValues(attributes []attribute) [][]byte {
	values := make([][]byte, len(attributes))
	for i, a := range attributes {
		values[i], _ = amjson.Marshal(a.encode()) // a setting's value can always be encoded
	}
	return values
}

// RenderClientWithoutDefaults returns the attributes of a stored OAuth client, except for its secrets and those that
// have their default values.
func RenderClientWithoutDefaults(stored json.RawMessage) (json.RawMessage, error) {
	groups, err := splitClientGroups(stored)
	if err != nil {
		return nil, err
	}
	for i, a := range defaultClientAttributes {
		if a.secret || bytes.Equal(groups[a.group][a.name], encodedClientDefaults[i]) {
			delete(groups[a.group], a.name)
		}
	}
	return amjson.Marshal(groups)
}

// RenderClient returns a stored OAuth client as the configuration API shows it: with every
// attribute, but without the secret. If wrapped is set, values use the {"inherited", "value"}
// format, which AM uses for a single client but not in lists.
func RenderClient(id string, stored json.RawMessage, wrapped bool) (json.RawMessage, error) {
	rendered, err := newClientBuilder(id).document(stored).render(true, clientAttributes(newClientBuilder("")))
	if err != nil || !wrapped {
		return rendered, err
	}
	groups := map[string]map[string]any{}
	if err := json.Unmarshal(rendered, &groups); err != nil {
		return nil, err
	}
	type inheritable struct {
		Inherited bool `json:"inherited"`
		Value     any  `json:"value,omitempty"`
	}
	for name, fields := range groups {
		for attribute, v := range fields {
			if name != groupClientOverrides && attribute != attributeClientSecret && attribute != "agentgroup" {
				fields[attribute] = inheritable{Value: v}
			}
		}
	}
	return amjson.Marshal(groups)
}
