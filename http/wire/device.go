package wire

import (
	"cmp"
	"time"
)

// DeviceKind is a type of device that a user can register, such as a passkey.
type DeviceKind string

// Values of DeviceKind.
const (
	Passkey          DeviceKind = "webauthn"
	AuthenticatorApp DeviceKind = "oath"
	PushPhone        DeviceKind = "push"
	BoundApp         DeviceKind = "binding" // a mobile app that holds a private key (device binding)
	RememberedDevice DeviceKind = "profile" // a saved device profile, which is not a second factor
)

// DeviceKinds returns all device kinds in display order.
func DeviceKinds() []DeviceKind {
	return []DeviceKind{Passkey, AuthenticatorApp, PushPhone, BoundApp, RememberedDevice}
}

// Path returns the API path of a user's devices of this kind, relative to the user's resource.
func (k DeviceKind) Path() string {
	if k == RememberedDevice {
		return "devices/profile"
	}
	return "devices/2fa/" + string(k)
}

// Device is the API's representation of a user's device. A remembered device has Alias and Selected
// instead of Name and LastAccess. Times are Unix milliseconds, and 0 means never.
type Device struct {
	ID         string `json:"_id"`
	Name       string `json:"deviceName"`
	Alias      string `json:"alias"`
	Created    int64  `json:"createdDate"`
	LastAccess int64  `json:"lastAccessDate"`
	Selected   int64  `json:"lastSelectedDate"`
	// RecoveryCodesLeft is the number of unused recovery codes, or nil if the device has no
	// recovery codes.
	RecoveryCodesLeft *int `json:"recoveryCodesLeft"`
}

// Called returns the device's display name, which is its Name or else its Alias. It is empty if the
// device has neither.
func (d Device) Called() string { return cmp.Or(d.Name, d.Alias) }

// Used returns when the device was last used, or the zero time if it never was.
func (d Device) Used() time.Time {
	if at := max(d.LastAccess, d.Selected); at > 0 {
		return time.UnixMilli(at)
	}
	return time.Time{}
}

// RecoveryCodes is the response to a request to generate new recovery codes for a device.
type RecoveryCodes struct {
	Codes []string `json:"recoveryCodes"`
}
