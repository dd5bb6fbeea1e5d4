package nodes

import (
	"encoding/json"
	"fmt"

	"sojourn/actors/callback"
	"sojourn/actors/node"
)

// deviceProfileCollector is the node that asks the browser or app for a device profile (device
// fingerprint). A profile that is too large or has no identifier is rejected as malformed input.
type deviceProfileCollector struct {
	maxBytes           int
	metadata, location bool
	message            map[string]string
}

// deviceProfileCollectorType returns the Device Profile Collector node type, which asks the browser
// or app for a device profile (device fingerprint).
func deviceProfileCollectorType() node.Type {
	return node.Type{
		Name:  "DeviceProfileCollectorNode",
		Title: "Device Profile Collector",
		Help:  describeDeviceProfileCollector(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			return deviceProfileCollector{
				maxBytes: min(c.Int("maximumSize", "Maximum Profile Size (KB)", node.Default(3), node.AtLeast(1)), maxProfileKB) << 10,
				metadata: c.Bool("deviceMetadata", "Collect Device Metadata", node.Default(true)),
				location: c.Bool("deviceLocation", "Collect Device Location"),
				message:  c.StringMap("message", "Message"),
			}, nil
		},
	}
}

func describeDeviceProfileCollector() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Asks the browser or app for a device profile (device fingerprint), and stores it in shared state as `forgeRock.device.profile`. " +
			"Sojourn cannot verify what the device reports.",
		Attributes: map[string]string{
			"maximumSize":    "The maximum size of the profile, in KiB, capped at 64. A larger profile is rejected.",
			"deviceMetadata": "Requests device metadata, such as the platform and browser.",
			"deviceLocation": "Requests the device's location. Users can decline to share it.",
			"message":        "The message shown while the profile is collected, by locale.",
		},
	}
}

const (
	// keyDeviceProfile is the state key under which later nodes and scripts find the collected
	// device profile.
	keyDeviceProfile = "forgeRock.device.profile"
	// maxProfileKB caps the configurable size of a device profile, in KiB, because the profile is
	// stored in the login state.
	maxProfileKB = 64
)

// Process asks the client for a device profile (device fingerprint), saves it in shared state and
// continues. A profile that is too large, is not a JSON object or has no identifier is rejected as
// malformed input.
func (n deviceProfileCollector) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		message := c.Localize(n.message, "Collecting information about your device")
		return node.Ask{Callbacks: []callback.Callback{callback.NewDeviceProfile(n.metadata, n.location, message)}}, nil
	}
	profileJSON, err := c.Answer(0).Text(0)
	if err != nil {
		return nil, err
	}
	invalidProfile := func(reason string) (node.Action, error) {
		return nil, &callback.ValueError{Type: callback.DeviceProfile, Detail: reason}
	}
	if len(profileJSON) > n.maxBytes {
		return invalidProfile(fmt.Sprintf("the profile is longer than %d KB", n.maxBytes>>10))
	}
	var profile map[string]any
	if json.Unmarshal([]byte(profileJSON), &profile) != nil {
		return invalidProfile("the profile is not a JSON object")
	}
	if id, _ := profile["identifier"].(string); id == "" {
		return invalidProfile("the profile has no identifier")
	}
	c.State.PutShared(keyDeviceProfile, profile)
	return node.Goto(node.Next), nil
}
