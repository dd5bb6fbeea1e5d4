package attacker

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// attributes holds a user's attributes by name.
type attributes = map[string][]string

// userStore gives the test direct access to a realm's users.
type userStore interface {
	// addUser creates a user, without a password if that is empty.
	addUser(t *testing.T, name, password string, values attributes)
	// readUser returns all attributes, with the password's hash as userPassword.
	readUser(t *testing.T, name string) attributes
	writeAttribute(t *testing.T, name, attribute string, values []string)
	// setReadable changes whether the server can read the devices in an attribute.
	setReadable(t *testing.T, name, attribute string, readable bool)
	deleteUsers(t *testing.T)
}

// hiddenMarker is the attribute of an LDAP entry that lists its attributes that the ACL hides.
const hiddenMarker = "description"

// deviceKind describes one kind of second factor.
type deviceKind struct {
	method                   methods
	attribute, path, journey string
}

var deviceKinds = []deviceKind{
	{app, "oathDeviceProfiles", "oath", "AddAuthenticatorApp"},
	{passkey, "webauthnDeviceProfiles", "webauthn", "AddPasskey"},
	{phone, "pushDeviceProfiles", "push", "AddPhone"},
}

// account is the part of a stored account that matters for its security.
type account struct {
	passwordHash, email string
	devices             []storedDevice
	links, groups       []string
}

type storedDevice struct {
	kind     deviceKind
	readable bool

	UUID          string
	RecoveryCodes []string // hashes of the unused ones
}

func readAccount(t *testing.T, store userStore, name string) account {
	t.Helper()
	values := store.readUser(t, name)
	a := account{passwordHash: strings.Join(values["userPassword"], " "), email: strings.Join(values["mail"], " "), links: slices.Sorted(slices.Values(values["aliasList"]))}
	a.groups = slices.Concat(values["isMemberOf"], values["memberOf"])
	for _, kind := range deviceKinds {
		for _, text := range values[kind.attribute] {
			plain := decryptDevice(text)
			d := storedDevice{kind: kind, readable: plain == text && !slices.Contains(values[hiddenMarker], kind.attribute)}
			must(t, json.Unmarshal([]byte(plain), &d))
			d.RecoveryCodes = slices.DeleteFunc(d.RecoveryCodes, func(entry string) bool { return strings.Contains(entry, " ") }) // receipts
			a.devices = append(a.devices, d)
		}
	}
	return a
}

// encryptDevice returns a text that the server cannot parse, like a device that PingAM has encrypted.
func encryptDevice(text string) string {
	return base64.StdEncoding.EncodeToString([]byte(decryptDevice(text)))
}

func decryptDevice(text string) string {
	if plain, err := base64.StdEncoding.DecodeString(text); err == nil {
		return string(plain)
	}
	return text
}

// rewindApps makes the server forget which TOTP codes a user has used. Otherwise each login would have
// to wait for the next code.
func rewindApps(t *testing.T, store userStore, name string) {
	t.Helper()
	attribute := deviceKinds[0].attribute
	devices := store.readUser(t, name)[attribute]
	for i, text := range devices {
		var d object
		if json.Unmarshal([]byte(text), &d) == nil {
			delete(d, "lastLogin")
			delete(d, "clockDriftSeconds")
			devices[i] = string(encodeJSON(d))
		}
	}
	if len(devices) > 0 {
		store.writeAttribute(t, name, attribute, devices)
	}
}

// embeddedStore is a userStore that uses the operator's REST API.
type embeddedStore struct {
	operator *client.Client
	realm    string
}

func (s embeddedStore) addUser(t *testing.T, name, password string, values attributes) {
	must(t, s.operator.CreateUser(t.Context(), s.realm, wire.User{Name: name, Password: wire.Password(password), Attributes: values}))
}

func (s embeddedStore) readUser(t *testing.T, name string) (values attributes) {
	for user, err := range s.operator.ExportUsers(t.Context(), s.realm, true) { // only an export has the secrets
		must(t, err)
		if user.Name == name {
			values = user.Attributes
			values["userPassword"] = []string{string(user.Hash)}
		}
	}
	return values
}

func (s embeddedStore) writeAttribute(t *testing.T, name, attribute string, values []string) {
	_, err := s.operator.UpdateUser(t.Context(), s.realm, wire.User{Name: name, Attributes: attributes{attribute: values}})
	must(t, err)
}

func (s embeddedStore) setReadable(t *testing.T, name, attribute string, readable bool) {
	devices := s.readUser(t, name)[attribute]
	for i, text := range devices {
		if devices[i] = encryptDevice(text); readable {
			devices[i] = decryptDevice(text)
		}
	}
	s.writeAttribute(t, name, attribute, devices)
}

func (s embeddedStore) deleteUsers(t *testing.T) {
	for user, err := range s.operator.Users(t.Context(), s.realm) {
		must(t, err)
		must(t, s.operator.DeleteUser(t.Context(), s.realm, user.Name))
	}
}

// recordStore is a userStore for LDAP users whose devices and links the server stores itself.
type recordStore struct {
	embeddedStore

	entries userStore
}

// addUser puts the devices and links into the LDAP entry, if its schema has a place for them.
func (s recordStore) addUser(t *testing.T, name, password string, values attributes) {
	s.entries.addUser(t, name, password, values)
	for _, attribute := range []string{deviceKinds[0].attribute, "aliasList"} {
		if len(values[attribute]) > 0 {
			s.writeAttribute(t, name, attribute, values[attribute])
		}
	}
}

func (s recordStore) readUser(t *testing.T, name string) attributes {
	values := s.embeddedStore.readUser(t, name)
	values["memberOf"] = slices.DeleteFunc(values["memberOf"], func(group string) bool { return group == "Domain Users" || group == "Users" }) // every user in a domain has these groups
	values["userPassword"] = s.entries.readUser(t, name)["userPassword"]
	return values
}

func (s recordStore) writeAttribute(t *testing.T, name, attribute string, values []string) {
	if attribute == "mail" {
		s.entries.writeAttribute(t, name, attribute, values)
		return
	}
	s.embeddedStore.writeAttribute(t, name, attribute, values)
}

func (s recordStore) deleteUsers(t *testing.T) { s.entries.deleteUsers(t) }
