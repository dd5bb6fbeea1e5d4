package nodes

import (
	"encoding/json"
	"fmt"

	"sojourn/actors/callback"
	"sojourn/actors/node"
)

// deviceProfileCollector asks the client's script or application what it knows of its
// device. A profile that is too long, or names no device, is malformed.
type deviceProfileCollector struct {
	maxBytes           int
	metadata, location bool
	message            map[string]string
}

func deviceProfileCollectorType() node.Type {
	return node.Type{
		Name:  "DeviceProfileCollectorNode",
		Title: "Device Profile Collector",
		Help:  describeDeviceProfileCollector(),
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			return deviceProfileCollector{
				maxBytes: min(c.Int("maximumSize", "Maximum Profile Size (KB)", node.Default(3), node.AtLeast(1)), maxProfile) << 10,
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
			"The device profile comes from the browser or app, and Sojourn cannot verify its contents.",
		Attributes: map[string]string{
			"maximumSize":    "The maximum size of the profile, in KiB, capped at 64. A larger profile is rejected.",
			"deviceMetadata": "Requests device metadata, such as the platform and browser.",
			"deviceLocation": "Requests the device's location. Users can decline to share it.",
			"message":        "The message shown while the profile is collected, by locale.",
		},
	}
}

const (
	// keyDeviceProfile is where later nodes and scripts look for the profile.
	keyDeviceProfile = "forgeRock.device.profile"
	// maxProfile bounds what a node may allow, in KB: the journey keeps the profile.
	maxProfile = 64
)

func (n deviceProfileCollector) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		message := c.Localize(n.message, "Collecting information about your device")
		return node.Ask{Callbacks: []callback.Callback{callback.NewDeviceProfile(n.metadata, n.location, message)}}, nil
	}
	text, err := c.Answer(0).Text(0)
	if err != nil {
		return nil, err
	}
	refused := func(why string) (node.Action, error) {
		return nil, &callback.ValueError{Type: callback.DeviceProfile, Detail: why}
	}
	if len(text) > n.maxBytes {
		return refused(fmt.Sprintf("the profile is longer than %d KB", n.maxBytes>>10))
	}
	var profile map[string]any
	if json.Unmarshal([]byte(text), &profile) != nil {
		return refused("the profile is not a JSON object")
	}
	if id, _ := profile["identifier"].(string); id == "" {
		return refused("the profile has no identifier")
	}
	c.State.PutShared(keyDeviceProfile, profile)
	return node.Goto(node.Next), nil
}
