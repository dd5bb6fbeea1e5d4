package factor

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"sojourn/internal/users/identity"
)

// Kind is a sort of device: the attribute of an identity that has one text of JSON for each
// device, as AM writes them.
type Kind string

// The kinds of devices.
const (
	WebAuthn Kind = "webauthnDeviceProfiles"
	OATH     Kind = "oathDeviceProfiles"
	Push     Kind = "pushDeviceProfiles"
	Bound    Kind = "boundDevices"   // keys of applications on somebody's phones
	Profiles Kind = "deviceProfiles" // see Profile
)

// Recovers reports whether devices of the kind have recovery codes, and a Choice.
func (k Kind) Recovers() bool { return k == WebAuthn || k == OATH || k == Push }

// Choice is the attribute in which AM keeps whether a user wants a device of the kind: Chosen
// or Declined, and neither who was not asked.
func (k Kind) Choice() string { return strings.TrimSuffix(string(k), "DeviceProfiles") + "2faEnabled" }

// What Choice has, which is not what its name says.
const (
	Declined = "1"
	Chosen   = "2"
)

// Shares reports whether an attribute has what devices share with the server: who reads that can
// make their codes.
func Shares(attribute string) bool {
	return strings.EqualFold(attribute, string(OATH)) || strings.EqualFold(attribute, string(Push))
}

// Belongs reports whether an attribute says something about somebody's devices.
func Belongs(attribute string) bool {
	return slices.ContainsFunc([]Kind{WebAuthn, OATH, Push, Bound, Profiles}, func(k Kind) bool {
		return strings.EqualFold(attribute, string(k)) || k.Recovers() && strings.EqualFold(attribute, k.Choice())
	})
}

// Device is what is kept of a device, under AM's names.
type Device struct {
	UUID       string `json:"uuid"`
	Name       string `json:"deviceName,omitempty"`
	Created    int64  `json:"createdDate,omitempty"` // milliseconds since 1970, as LastAccess
	LastAccess int64  `json:"lastAccessDate,omitempty"`
	// RecoveryCodes are hashes, or AM's codes as they are. A code that was used leaves a receipt
	// in its place, and so does the last login by an app: AM bears no members of others here.
	RecoveryCodes []string `json:"recoveryCodes,omitempty"`
	// Credential is the credential's id in base64url, Key its public key, and SignCount how
	// many signatures it has made by its own account. Only WebAuthn devices have them.
	Credential string `json:"credentialId,omitempty"`
	Key        *Key   `json:"key,omitempty"`
	SignCount  uint32 `json:"signCount,omitempty"`
	// Generator makes the codes of an OATH device.
	Generator

	// Later is what others keep beside all these: it stays with the device.
	Later map[string]json.RawMessage `json:"-"`
}

// Key is a public key as a JSON Web Key, the form in which AM keeps it. Numbers are in
// base64url.
type Key struct {
	ID        string `json:"kid,omitempty"`
	Type      string `json:"kty"`
	Algorithm string `json:"alg"`
	Curve     string `json:"crv,omitempty"`
	X         string `json:"x,omitempty"`
	Y         string `json:"y,omitempty"`
	N         string `json:"n,omitempty"`
	E         string `json:"e,omitempty"`
}

// plain is a Device without methods.
type plain Device

// UnmarshalJSON reads a device and keeps what it does not know.
func (d *Device) UnmarshalJSON(raw []byte) error {
	var known plain
	var all, own map[string]json.RawMessage
	if err := errors.Join(json.Unmarshal(raw, &known), json.Unmarshal(raw, &all)); err != nil {
		return err
	}
	written, err := json.Marshal(known)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(written, &own); err != nil {
		return err
	}
	maps.DeleteFunc(all, func(name string, _ json.RawMessage) bool { return own[name] != nil })
	*d = Device(known)
	if len(all) > 0 {
		d.Later = all
	}
	return nil
}

// MarshalJSON writes what UnmarshalJSON reads.
func (d Device) MarshalJSON() ([]byte, error) {
	own, err := json.Marshal(plain(d))
	if err != nil || len(d.Later) == 0 {
		return own, err
	}
	all := maps.Clone(d.Later)
	if err := json.Unmarshal(own, &all); err != nil {
		return nil, err
	}
	return json.Marshal(all)
}

// Of are somebody's devices of a kind. One that cannot be read is left out.
func Of(who identity.Identity, kind Kind) []Device {
	var all []Device
	for _, text := range who.Attributes[string(kind)] {
		if d, ok := read(text); ok {
			all = append(all, d)
		}
	}
	return all
}

func read(text string) (d Device, ok bool) {
	err := json.Unmarshal([]byte(text), &d)
	return d, err == nil && d.UUID != ""
}

// Put stores a device beside the others of who, in the place of one with its UUID or its
// credential. The change is made only if nobody has changed who meanwhile.
func (d Device) Put(who identity.Identity, kind Kind, now time.Time) (identity.Matched, error) {
	text, err := json.Marshal(d)
	if err != nil {
		return identity.Matched{}, err
	}
	stored := slices.Clone(who.Attributes[string(kind)])
	at := slices.IndexFunc(stored, func(text string) bool {
		other, ok := read(text)
		return ok && d.Replaces(other)
	})
	if at < 0 {
		stored = append(stored, string(text))
	} else {
		stored[at] = string(text)
	}
	return identity.Matched{Seen: who.Shown(now), At: now, Attributes: map[string][]string{string(kind): stored}}, nil
}

// Replaces reports whether other is the same device, be it as it was.
func (d Device) Replaces(other Device) bool {
	return other.UUID == d.UUID || d.Credential != "" && other.Credential == d.Credential
}

// Same reports whether other is d as it is stored.
func (d Device) Same(other Device) bool {
	return other.UUID == d.UUID && other.LastAccess == d.LastAccess && slices.Equal(other.RecoveryCodes, d.RecoveryCodes)
}

// Find is the device with a credential.
func Find(all []Device, credential string) (Device, bool) {
	at := slices.IndexFunc(all, func(d Device) bool { return d.Credential == credential && credential != "" })
	if at < 0 {
		return Device{}, false
	}
	return all[at], true
}

// maxName bounds the name of a device, in characters.
const maxName = 100

// NameOf is a text as the name of a device: one line, and never empty.
func NameOf(text string) string {
	text = strings.Join(strings.Fields(strings.ToValidUTF8(text, "")), " ")
	if letters := []rune(text); len(letters) > maxName {
		text = string(letters[:maxName])
	}
	if text == "" {
		return "New Security Key"
	}
	return text
}

// Credentials returns what identifies the given stored devices, and their unused recovery codes. A
// device that cannot be read is identified by its whole text.
func Credentials(stored []string) (devices, recoveryCodes map[string]bool) {
	devices, recoveryCodes = map[string]bool{}, map[string]bool{}
	for _, text := range stored {
		d, ok := read(text)
		if !ok {
			devices[text] = true
			continue
		}
		key, _ := json.Marshal(d.Key) // a struct of strings
		devices[short(d.UUID, d.Credential, string(d.Secret), string(key))] = true
		for _, code := range d.RecoveryCodes {
			if !isReceipt(code) {
				recoveryCodes[code] = true
			}
		}
	}
	return devices, recoveryCodes
}
