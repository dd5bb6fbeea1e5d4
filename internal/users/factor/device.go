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

// Kind is a type of device. Its value is the name of the user attribute that stores such devices,
// one JSON document per device, in AM's format.
type Kind string

// The kinds of devices.
const (
	WebAuthn Kind = "webauthnDeviceProfiles"
	OATH     Kind = "oathDeviceProfiles"
	Push     Kind = "pushDeviceProfiles"
	Bound    Kind = "boundDevices"   // keys that mobile apps created for device binding
	Profiles Kind = "deviceProfiles" // remembered browsers and apps; see Profile
)

// HasRecoveryCodes reports whether devices of this kind have recovery codes. The same kinds have a
// ChoiceAttribute.
func (k Kind) HasRecoveryCodes() bool { return k == WebAuthn || k == OATH || k == Push }

// ChoiceAttribute returns the name of the attribute in which AM records whether the user opted in
// to this kind of device. Its value is Chosen or Declined, and neither if the user has not been
// asked.
func (k Kind) ChoiceAttribute() string {
	return strings.TrimSuffix(string(k), "DeviceProfiles") + "2faEnabled"
}

// The values of a ChoiceAttribute. Although the attribute's name ends in "2faEnabled", "1" means
// that the user declined.
const (
	Declined = "1"
	Chosen   = "2"
)

// HoldsSharedSecrets reports whether an attribute contains the shared secrets of OATH or push
// devices. Read access to it is enough to impersonate those devices.
func HoldsSharedSecrets(attribute string) bool {
	return strings.EqualFold(attribute, string(OATH)) || strings.EqualFold(attribute, string(Push))
}

// IsDeviceAttribute reports whether a user attribute stores devices or the user's choice to use
// them.
func IsDeviceAttribute(attribute string) bool {
	return slices.ContainsFunc([]Kind{WebAuthn, OATH, Push, Bound, Profiles}, func(k Kind) bool {
		return strings.EqualFold(attribute, string(k)) || k.HasRecoveryCodes() && strings.EqualFold(attribute, k.ChoiceAttribute())
	})
}

// Device is a stored authenticator. Its JSON field names are the same as in AM.
type Device struct {
	UUID       string `json:"uuid"`
	Name       string `json:"deviceName,omitempty"`
	Created    int64  `json:"createdDate,omitempty"` // Created and LastAccess are Unix times in milliseconds
	LastAccess int64  `json:"lastAccessDate,omitempty"`
	// RecoveryCodes holds the device's recovery codes, which are hashed unless AM stored them in
	// plaintext. The list also holds receipts: hashes that record which login attempt used a
	// recovery code or the latest one-time code, so that a retry of that attempt still succeeds.
	// Receipts have no JSON field of their own because AM cannot read a device with unknown fields.
	RecoveryCodes []string `json:"recoveryCodes,omitempty"`
	// CredentialID is the WebAuthn credential ID in base64url, Key is its public key, and SignCount
	// is the signature counter that the authenticator last reported. Only WebAuthn devices have
	// these fields.
	CredentialID string `json:"credentialId,omitempty"`
	Key          *Key   `json:"key,omitempty"`
	SignCount    uint32 `json:"signCount,omitempty"`
	// Generator holds the TOTP or HOTP state of an OATH device.
	Generator

	// ExtraFields holds all other JSON fields of the stored device, so that updates preserve them.
	ExtraFields map[string]json.RawMessage `json:"-"`
}

// Key is a public key in JSON Web Key format, as AM stores it. Its numbers are encoded in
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

// deviceJSON is a Device without its JSON methods, so that they can use the default encoding
// without recursion.
type deviceJSON Device

// UnmarshalJSON decodes a device and preserves unknown fields in ExtraFields.
func (d *Device) UnmarshalJSON(raw []byte) error {
	var known deviceJSON
	var fields, knownFields map[string]json.RawMessage
	if err := errors.Join(json.Unmarshal(raw, &known), json.Unmarshal(raw, &fields)); err != nil {
		return err
	}
	written, err := json.Marshal(known)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(written, &knownFields); err != nil {
		return err
	}
	maps.DeleteFunc(fields, func(name string, _ json.RawMessage) bool { return knownFields[name] != nil })
	*d = Device(known)
	if len(fields) > 0 {
		d.ExtraFields = fields
	}
	return nil
}

// MarshalJSON encodes the device, including its ExtraFields.
func (d Device) MarshalJSON() ([]byte, error) {
	encoded, err := json.Marshal(deviceJSON(d))
	if err != nil || len(d.ExtraFields) == 0 {
		return encoded, err
	}
	fields := maps.Clone(d.ExtraFields)
	if err := json.Unmarshal(encoded, &fields); err != nil {
		return nil, err
	}
	return json.Marshal(fields)
}

// Devices returns the user's devices of one kind. It skips devices that cannot be parsed.
func Devices(user identity.Identity, kind Kind) []Device {
	var devices []Device
	for _, value := range user.Attributes[string(kind)] {
		if d, ok := parseDevice(value); ok {
			devices = append(devices, d)
		}
	}
	return devices
}

func parseDevice(value string) (d Device, ok bool) {
	err := json.Unmarshal([]byte(value), &d)
	return d, err == nil && d.UUID != ""
}

// StoreChange returns the change that adds the device to the user, replacing any device with the
// same UUID or credential ID. The change fails with a conflict if the user has been modified in the
// meantime.
func (d Device) StoreChange(user identity.Identity, kind Kind, now time.Time) (identity.CompareAndSet, error) {
	value, err := json.Marshal(d)
	if err != nil {
		return identity.CompareAndSet{}, err
	}
	stored := slices.Clone(user.Attributes[string(kind)])
	index := slices.IndexFunc(stored, func(value string) bool {
		other, ok := parseDevice(value)
		return ok && d.Replaces(other)
	})
	if index < 0 {
		stored = append(stored, string(value))
	} else {
		stored[index] = string(value)
	}
	return identity.CompareAndSet{Fingerprint: user.Fingerprint(now), At: now, Attributes: map[string][]string{string(kind): stored}}, nil
}

// Replaces reports whether d and other are versions of the same device: they have the same UUID or
// credential ID.
func (d Device) Replaces(other Device) bool {
	return other.UUID == d.UUID || d.CredentialID != "" && other.CredentialID == d.CredentialID
}

// SameVersion reports whether d and other have the same UUID, last access time and recovery codes.
func (d Device) SameVersion(other Device) bool {
	return other.UUID == d.UUID && other.LastAccess == d.LastAccess && slices.Equal(other.RecoveryCodes, d.RecoveryCodes)
}

// FindByCredential returns the device with the given WebAuthn credential ID.
func FindByCredential(devices []Device, credentialID string) (Device, bool) {
	index := slices.IndexFunc(devices, func(d Device) bool { return d.CredentialID == credentialID && credentialID != "" })
	if index < 0 {
		return Device{}, false
	}
	return devices[index], true
}

// maxNameLength is the maximum length of a device name, in characters.
const maxNameLength = 100

// NormalizeName returns a device name as one line of valid UTF-8, truncated to maxNameLength
// characters. An empty name is replaced by a default.
func NormalizeName(name string) string {
	name = strings.Join(strings.Fields(strings.ToValidUTF8(name, "")), " ")
	if runes := []rune(name); len(runes) > maxNameLength {
		name = string(runes[:maxNameLength])
	}
	if name == "" {
		return "New Security Key"
	}
	return name
}

// Credentials summarizes a user's JSON-encoded MFA devices as two sets: one identifier per device,
// which is a hash of its IDs, secret and key, and the unused recovery codes as they are stored. A
// device that cannot be parsed is identified by its whole stored value.
func Credentials(stored []string) (devices, recoveryCodes map[string]bool) {
	devices, recoveryCodes = map[string]bool{}, map[string]bool{}
	for _, value := range stored {
		d, ok := parseDevice(value)
		if !ok {
			devices[value] = true
			continue
		}
		key, _ := json.Marshal(d.Key) // cannot fail: Key has only string fields
		devices[hashStrings(d.UUID, d.CredentialID, string(d.Secret), string(key))] = true
		for _, code := range d.RecoveryCodes {
			if !isReceipt(code) {
				recoveryCodes[code] = true
			}
		}
	}
	return devices, recoveryCodes
}
