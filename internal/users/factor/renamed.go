package factor

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	"sojourn/internal/users/identity"
)

// AttributeFormerNames lists the names under which a renamed user registered devices. Passkeys, bound
// apps and phones store that name and continue to present it. Each value comes from FormerNameValue.
const AttributeFormerNames = "sojournDeviceNames"

// FormerNameValue returns the value of AttributeFormerNames for a device that knows its user by the
// given name. deviceID is what the device identifies itself with: a WebAuthn credential ID, the key
// ID of a bound app, or a push mechanism ID. Including it distinguishes users who had the same name.
func FormerNameValue(deviceID, name string) string {
	sum := sha256.Sum256([]byte(strings.NewReplacer("+", "-", "/", "_", "=", "").Replace(deviceID)))
	return hex.EncodeToString(sum[:16]) + " " + name
}

// RegisteredName returns the username under which one of the user's devices was registered.
func RegisteredName(user identity.Identity, deviceID string) string {
	prefix := FormerNameValue(deviceID, "")
	for _, value := range user.Attributes[AttributeFormerNames] {
		if name, ok := strings.CutPrefix(value, prefix); ok {
			return name
		}
	}
	return user.Name
}

// DeviceIDs returns an ID for each of the user's devices of one kind: the credential ID of a passkey, the key ID
// of a bound device, or the mechanism ID of a push device.
func DeviceIDs(user identity.Identity, kind Kind) (ids []string) {
	for _, d := range Devices(user, kind) {
		id := d.CredentialID
		if kind == Bound && d.Key != nil {
			id = d.Key.ID
		}
		if kind == Push {
			_ = json.Unmarshal(d.ExtraFields[FieldMechanismID], &id) // a phone without this ID cannot refresh its token
		}
		if id != "" {
			ids = append(ids, id)
		}
	}
	return ids
}

// FormerNames returns the values of AttributeFormerNames that the user needs after being renamed.
func FormerNames(user identity.Identity) (values []string) {
	for _, id := range slices.Concat(DeviceIDs(user, WebAuthn), DeviceIDs(user, Bound), DeviceIDs(user, Push)) {
		values = append(values, FormerNameValue(id, RegisteredName(user, id)))
	}
	return values
}
