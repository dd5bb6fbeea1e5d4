package nodes

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/node"
	"sojourn/internal/users/factor"
)

// The nodes in this file evaluate the location and integrity that a device reports about itself,
// which the server cannot verify. A value that the device does not report counts against it, for
// example if the user denies the browser access to the location.

// readDecimalAttribute reads a node attribute that PingAM stores as a string, and parses it as a
// number. It returns an error unless the number is between 0 and limit.
func readDecimalAttribute(c *node.Config, name, title, defaultValue string, limit float64) (float64, error) {
	value := c.String(name, title, node.Default(defaultValue))
	n, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
	if err != nil || !(n >= 0 && n <= limit) {
		return 0, fmt.Errorf("%s: %.40q is not a number in the allowed range, such as %s", name, value, defaultValue)
	}
	return n, nil
}

// geofence is the node that checks whether the device is within a radius of a trusted location.
type geofence struct {
	locations []factor.Location
	radiusKm  float64
}

// geofenceType returns the Device Geofencing node type, which checks whether the device reports a
// location near a trusted one.
func geofenceType() node.Type {
	return node.Type{
		Name:     "DeviceGeoFencingNode",
		Title:    "Device Geofencing",
		Help:     describeGeofence(),
		Inert:    true,
		Refusals: node.Refusals{node.False: {Text: "the device is not at a trusted location, or did not report its location"}},
		New: func(c *node.Config) (_ node.Node, err error) {
			c.Inputs(keyDeviceProfile)
			c.Outcomes(node.True, node.False)
			var n geofence
			locations := c.StringList("locations", "Trusted Locations", node.Required)
			n.radiusKm, err = readDecimalAttribute(c, "distance", "Geofence Radius (km)", "10", math.MaxFloat64)
			for _, value := range locations {
				location, ok := factor.ParseLocation(value)
				if n.locations = append(n.locations, location); !ok {
					err = errors.Join(err, fmt.Errorf("locations: %.80q must be a latitude and longitude, such as 52.52,13.405", value))
				}
			}
			return n, err
		},
	}
}

func describeGeofence() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Checks whether the device is near a trusted location. " +
			"The journey must first run a Device Profile Collector node with `deviceLocation` enabled. " +
			"The device reports its own location, so an attacker can fake it. " +
			"A device that reports no location gives the outcome `false`.",
		Attributes: map[string]string{
			"locations": "The trusted locations, each as `latitude,longitude`.",
			"distance":  "The radius around each location, in kilometers. Decimals are allowed.",
		},
		Example: []string{`locations: ["52.52,13.405"]`},
	}
}

func (n geofence) Process(c *node.Context) (node.Action, error) {
	profile, err := collectedDeviceProfile(c)
	location, hasLocation := profile.Location()
	return node.BoolOutcome(hasLocation && slices.ContainsFunc(n.locations, func(p factor.Location) bool { return p.DistanceKm(location) < n.radiusKm })), err
}

// locationMatch is the node that checks whether the device is near the location in its saved
// profile.
type locationMatch struct{ radiusKm float64 }

// locationMatchType returns the Device Location Match node type, which checks whether the device is
// near the location in its saved profile.
func locationMatchType() node.Type {
	return node.Type{
		Name:     "DeviceLocationMatchNode",
		Title:    "Device Location Match",
		Help:     describeLocationMatch(),
		Inert:    true,
		Refusals: node.Refusals{node.False: {Text: "the device is too far from its saved location"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(keyDeviceProfile, node.KeyUsername)
			c.Outcomes(node.True, node.False, unknownDevice)
			radius, err := readDecimalAttribute(c, "distance", "Maximum Radius (km)", "10", math.MaxFloat64)
			return locationMatch{radius}, err
		},
	}
}

func describeLocationMatch() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Checks whether the device is near the location in its saved profile. " +
			"The journey must first run a Device Profile Collector node with `deviceLocation` enabled. " +
			"The device reports its own location, so an attacker can fake it.",
		Attributes: map[string]string{
			"distance": "The maximum distance from the saved location, in kilometers. Decimals are allowed.",
		},
		Outcomes: map[string]string{
			"true":          "The device is within the distance.",
			"false":         "The device is too far from the saved location.",
			"unknownDevice": "The device reported no location, or the user has no saved location for it.",
		},
	}
}

// Process takes the outcome "true" if the device's reported location is within the configured
// radius of its saved location, and "false" otherwise. It takes "unknownDevice" if either location
// is missing.
func (n locationMatch) Process(c *node.Context) (node.Action, error) {
	profile, _ := collectedDeviceProfile(c) // a missing device profile gives the outcome unknownDevice below
	location, hasLocation := profile.Location()
	if !hasLocation || c.User() == "" {
		return node.Goto(unknownDevice), nil
	}
	for _, saved := range factor.ProfilesOf(node.Do(c, node.Lookup{User: c.User()}).Identity) {
		if savedLocation, hasLocation := saved.Location(); hasLocation && saved.ID() == profile.ID() {
			return node.BoolOutcome(savedLocation.DistanceKm(location) < n.radiusKm), nil
		}
	}
	return node.Goto(unknownDevice), nil
}

// tamperingCheck is the node that compares the jailbreak (root detection) score reported by a
// mobile app with a threshold.
type tamperingCheck struct{ maxScore float64 }

// tamperingCheckType returns the Device Tampering Verification node type, which checks the
// jailbreak (root detection) score that a mobile app reports.
func tamperingCheckType() node.Type {
	return node.Type{
		Name:     "DeviceTamperingVerificationNode",
		Title:    "Device Tampering Verification",
		Help:     describeTamperingCheck(),
		Inert:    true,
		Refusals: node.Refusals{node.False: {Text: "the device may be rooted, or did not report a tampering score"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(keyDeviceProfile)
			c.Outcomes(node.True, node.False)
			limit, err := readDecimalAttribute(c, "score", "Score Threshold", "0", 1)
			return tamperingCheck{limit}, err
		},
	}
}

// describeTamperingCheck returns the reference documentation of the Device Tampering Verification
// node type.
func describeTamperingCheck() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Checks the device's jailbreak or root detection score. Requires an earlier Device Profile Collector. " +
			"The app reports its own score, so an attacker can fake it.",
		Attributes: map[string]string{
			"score": "The highest accepted score, from 0 (no sign of tampering) to 1.",
		},
		Outcomes: map[string]string{
			"true":  "The score is at most `score`.",
			"false": "The score is higher, or the device reported none.",
		},
	}
}

// Process takes the outcome "true" if the jailbreak (root detection) score in the collected device
// profile is at most n.maxScore. It takes "false" if the score is higher or missing.
func (n tamperingCheck) Process(c *node.Context) (node.Action, error) {
	profile, err := collectedDeviceProfile(c)
	metadata, _ := profile[factor.ProfileMetadata].(map[string]any)
	platform, _ := metadata["platform"].(map[string]any)
	score, hasScore := platform["jailBreakScore"].(float64)
	return node.BoolOutcome(hasScore && score <= n.maxScore), err
}
