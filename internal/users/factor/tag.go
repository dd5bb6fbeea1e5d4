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

// TagOf returns the tag for the UUID of a device, or for the name of an identity provider.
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

// HasDeviceSince reports whether the user has a device that was enrolled by the given time, or at an
// unknown time.
func HasDeviceSince(user identity.Identity, kind Kind, at time.Time) bool {
	return slices.ContainsFunc(user.Values(string(kind)), func(value string) bool {
		d, _ := parseDevice(value)
		return d.Created <= at.UnixMilli()
	})
}
