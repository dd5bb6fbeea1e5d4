package factor

import (
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"sojourn/internal/users/identity"
)

// Tag distinguishes a device from the others of its account, in few enough bytes for a cookie. It is a
// checksum of the UUID, which only someone who may enroll a device can choose. Zero names no device.
type Tag uint32

// Tag returns the tag of the device.
func (d Device) Tag() Tag { return TagOf(d.UUID) }

// TagOf returns the tag for the UUID of a device, or for a link to an identity provider.
func TagOf(id string) Tag { return Tag(crc32.ChecksumIEEE([]byte(id))) }

// HasDevice reports whether the user has a device with the given tag. It runs for each request that
// requires MFA, so it decodes a device only if searching its JSON does not find the UUID.
func HasDevice(user identity.Identity, kind Kind, tag Tag) bool {
	for _, value := range user.Attributes[string(kind)] {
		_, rest, _ := strings.Cut(value, `"uuid":"`) // the quotation marks in a device's name are escaped
		if uuid, _, _ := strings.Cut(rest, `"`); TagOf(uuid) == tag {
			return true
		}
	}
	return slices.ContainsFunc(Devices(user, kind), func(d Device) bool { return d.Tag() == tag })
}

// DeviceSince returns the tag of a device that the user enrolled by the given time, or at an unknown time.
func DeviceSince(user identity.Identity, kind Kind, at time.Time) (Tag, bool) {
	for _, value := range user.Values(string(kind)) {
		if d, _ := parseDevice(value); d.Created <= at.UnixMilli() {
			return d.Tag(), true
		}
	}
	return 0, false
}
