package settings

import (
	"time"

	"sojourn/internal/realm"
)

// providerDeviceFlowAttributes defines the OpenID provider settings for the device authorization
// grant. Their decoded values are stored in s.
func providerDeviceFlowAttributes(s *realm.DeviceFlowSettings) []attribute {
	const group = "deviceCodeConfig"
	return []attribute{
		durationAttr(group, "deviceCodeLifetime", &s.Lifetime, time.Second, 1).
			withDescription("The lifetime of a device code and its user code: how long the user has to approve the device."),
		durationAttr(group, "devicePollInterval", &s.PollInterval, time.Second, 0).
			withDescription("How long a device must wait between two polls of the token endpoint. Faster polls get `slow_down`. 0 means no limit."),
		intRangeAttr(group, "deviceUserCodeLength", &s.UserCodeLength, 4, 64).
			withDescription("The number of characters in a user code. Shorter codes are easier to guess."),
		stringAttr(group, "deviceUserCodeCharacterSet", &s.UserCodeCharacters, "at least 10 different characters", realm.CheckUserCodeCharacters).
			withDescription("The characters of user codes. Letter case matters only for letters that the set has in both cases. `sojourn clients add` " +
				"selects `" + realm.RecommendedUserCodeCharacters + "` when it enables OpenID Connect for a realm."),
	}
}
