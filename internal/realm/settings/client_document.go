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

// Client reads a client as it is stored. What is at fault counts as absent.
func Client(id string, stored json.RawMessage) (*realm.Client, error) {
	d := newClientDraft(id)
	err := errors.Join(d.document(stored).read()...)
	if len(d.shortName) > 0 {
		d.Name = d.shortName
	}
	if d.asksAge {
		d.MaxAge = d.maxAge
	}
	switch d.keys {
	case keysByURL:
		d.KeysURL = d.keysURL
	case keysInSet:
		d.KeySet = d.keySet
	case keysInCertificate:
		d.KeySet = d.certificate
	}
	for _, list := range []*[]string{&d.Redirects, &d.LogoutRedirects} { // AM's lists have empty entries
		*list = slices.DeleteFunc(*list, func(address string) bool { return address == "" })
	}
	for i, origin := range d.Origins { // as browsers tell theirs
		d.Origins[i] = strings.ToLower(strings.TrimSuffix(origin, "/"))
	}
	if d.overridden {
		d.Overrides = &d.overrides
	}
	d.Secret, d.OldSecret, d.OldUntil = secretsIn(d.secrets)
	return &d.Client, err
}

func (d *clientDraft) document(raw json.RawMessage) document {
	return document{clientDocument, "", raw, clientAttributes(d)}
}

// secretsIn are a client's secrets as one text: the hash, and while another one is still taken its
// hash and the second until which it is.
func secretsIn(text string) (now, old realm.SecretHash, until time.Time) {
	parts := strings.Fields(text)
	if len(parts) == 3 {
		if seconds, err := strconv.ParseInt(parts[2], 10, 64); err == nil {
			old, until = realm.SecretHash(parts[1]), time.Unix(seconds, 0).UTC()
		}
	}
	if len(parts) > 0 {
		now = realm.SecretHash(parts[0])
	}
	return now, old, until
}

// ClientWrite holds what StoredClient needs in addition to the request's body.
type ClientWrite struct {
	// Before is the client as it is stored, if it is.
	Before json.RawMessage
	// Salt is random.
	Salt [16]byte
	// OldUntil is until when the secret of before is taken beside a new one; zero: no longer.
	OldUntil time.Time
	// NewID is a random UUID and Now is the time, for a client that is new.
	NewID uuid.UUID
	Now   time.Time
}

// StoredClient is a client as it is to be stored: its values plain, whichever of AM's shapes they
// came in, and the hash of its secret, which is that of before when it has none.
func StoredClient(id string, body json.RawMessage, w ClientWrite) (json.RawMessage, error) {
	if err := realm.CheckClientID(id); err != nil {
		return nil, &realm.SettingError{Document: clientDocument, Attribute: "_id", Detail: err.Error()}
	}
	groups, err := clientGroups(body)
	if err != nil {
		return nil, err
	}
	core := groups[coreClient]
	secrets, err := w.secrets(core[secretOfClient])
	if err != nil {
		return nil, err
	}
	delete(core, secretOfClient)
	identity, err := w.identity(groups[ownConfig][attributeStableID])
	if err != nil {
		return nil, err
	}
	if w.Before != nil {
		delete(groups[ownConfig], attributeStableID)
	}
	delete(groups[ownConfig], attributeCreated)
	plain, err := amjson.Marshal(groups)
	if err != nil {
		return nil, err
	}
	d := newClientDraft(id).document(plain)
	if faults := d.read(); len(faults) > 0 {
		return nil, errors.Join(faults...)
	}
	shown, err := d.show(true, clientAttributes(newClientDraft(id)))
	if err != nil {
		return nil, err
	}
	stored, err := asShown(plain, shown)
	if err == nil {
		stored, err = withAttributes(stored, ownConfig, identity)
	}
	if err != nil || secrets == "" {
		return stored, err
	}
	hashes, err := amjson.Marshal(secrets)
	if err != nil {
		return nil, err
	}
	return withAttributes(stored, coreClient, map[string]json.RawMessage{secretOfClient: hashes})
}

// clientGroups takes a client apart, and the values out of what AM wraps them in.
func clientGroups(body json.RawMessage) (map[string]map[string]json.RawMessage, error) {
	fault := func(attribute string, err error) error {
		return &realm.SettingError{Document: clientDocument, Attribute: attribute, Detail: err.Error()}
	}
	if err := amjson.Check(body, realm.MaxDocument); err != nil {
		return nil, fault("", err)
	}
	top, err := amjson.Object(body)
	if err != nil {
		return nil, fault("", err)
	}
	for _, name := range []string{"_id", "_rev", "_type", "_provider"} { // the last is frodo's
		delete(top, name)
	}
	known := map[string]string{} // in small letters
	for _, a := range clientAttributes(newClientDraft("")) {
		known[strings.ToLower(a.group)] = a.group
		known[strings.ToLower(a.name)] = a.path()
	}
	groups := map[string]map[string]json.RawMessage{coreClient: {}}
	for _, name := range slices.Sorted(maps.Keys(top)) {
		if place, there := known[strings.ToLower(name)]; there && place != name {
			return nil, fault(name, fmt.Errorf("wrong position or spelling: write it as %s", place))
		}
		members, err := amjson.Object(top[name])
		if err != nil {
			return nil, fault(name, err)
		}
		for attribute, value := range members {
			members[attribute] = unwrapped(value)
		}
		if members != nil {
			groups[name] = members
		}
	}
	return groups, nil
}

// unwrapped is the value in {"inherited":false,"value":X}, or what is no such thing.
func unwrapped(raw json.RawMessage) json.RawMessage {
	var wrapped map[string]json.RawMessage
	if json.Unmarshal(raw, &wrapped) != nil || wrapped["inherited"] == nil {
		return raw
	}
	if value := wrapped["value"]; value != nil {
		return value
	}
	return json.RawMessage("null")
}

// secrets are what is stored of the secret that a client is given.
func (w ClientWrite) secrets(given json.RawMessage) (string, error) {
	before := newClientDraft("")
	before.document(w.Before).read() // faults are those of an earlier release
	if amjson.Absent(given) {
		return before.secrets, nil
	}
	secret, err := amjson.Text(given)
	if err == nil && secret != "" {
		err = realm.CheckClientSecret(secret)
	}
	if err != nil {
		return "", &realm.SettingError{Document: clientDocument, Attribute: coreClient + "." + secretOfClient, Detail: err.Error()}
	}
	old, _, _ := secretsIn(before.secrets)
	if secret == "" || secret == before.secrets || old.Of(secret) { // the second is in what was made of Before
		return before.secrets, nil
	}
	hash, err := realm.HashClientSecret(secret, w.Salt)
	if old == "" || w.OldUntil.IsZero() {
		return string(hash), err
	}
	return fmt.Sprintf("%s %s %d", string(hash), string(old), w.OldUntil.Unix()), err
}

// withAttributes returns a document with more attributes in a group. It skips absent values.
func withAttributes(stored json.RawMessage, group string, attributes map[string]json.RawMessage) (json.RawMessage, error) {
	maps.DeleteFunc(attributes, func(_ string, value json.RawMessage) bool { return amjson.Absent(value) })
	if len(attributes) == 0 {
		return stored, nil
	}
	top, err := amjson.Object(stored)
	if err != nil {
		return nil, err
	}
	if top == nil {
		top = map[string]json.RawMessage{}
	}
	all, err := amjson.Object(top[group])
	if err != nil {
		return nil, err
	}
	if all == nil {
		all = map[string]json.RawMessage{}
	}
	maps.Copy(all, attributes)
	if top[group], err = amjson.Marshal(all); err != nil {
		return nil, err
	}
	return amjson.Marshal(top)
}

// SameButSecret reports whether two stored clients differ in nothing but their secrets.
func SameButSecret(a, b json.RawMessage) bool {
	one, err := ShowClient("", a, false)
	other, otherErr := ShowClient("", b, false)
	return errors.Join(err, otherErr) == nil && bytes.Equal(one, other)
}

// ReadClient reads a client as the configuration API shows it, in either shape.
func ReadClient(id string, shown json.RawMessage) (*realm.Client, error) {
	groups, err := clientGroups(shown)
	if err != nil {
		return nil, err
	}
	plain, err := amjson.Marshal(groups)
	if err != nil {
		return nil, err
	}
	return Client(id, plain)
}

// ShowClient is what the configuration API shows of a stored client: every attribute, and no
// secret. AM wraps the values of a single one, and has those of a list plain.
func ShowClient(id string, stored json.RawMessage, wrapped bool) (json.RawMessage, error) {
	shown, err := newClientDraft(id).document(stored).show(true, clientAttributes(newClientDraft("")))
	if err != nil || !wrapped {
		return shown, err
	}
	groups := map[string]map[string]any{}
	if err := json.Unmarshal(shown, &groups); err != nil {
		return nil, err
	}
	type value struct {
		Inherited bool `json:"inherited"`
		Value     any  `json:"value,omitempty"`
	}
	for name, members := range groups {
		for attribute, now := range members {
			if name != overrides && attribute != secretOfClient && attribute != "agentgroup" {
				members[attribute] = value{Value: now}
			}
		}
	}
	return amjson.Marshal(groups)
}
