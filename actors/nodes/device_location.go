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

// Nodes that judge what a device says of where and what it is. Nothing proves that. What a device does not say counts
// against it: people may keep their location from a browser.

// decimal reads an attribute that AM keeps as a text, and that lies between 0 and most.
func decimal(c *node.Config, name, title, preset string, most float64) (float64, error) {
	text := c.String(name, title, node.Default(preset))
	n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || !(n >= 0 && n <= most) {
		return 0, fmt.Errorf("%s: %.40q is not a number in the allowed range, such as %s", name, text, preset)
	}
	return n, nil
}

// geofence asks whether a device is near one of some places.
type geofence struct {
	places []factor.Location
	radius float64 // in kilometres
}

func geofenceType() node.Type {
	return node.Type{
		Name:     "DeviceGeoFencingNode",
		Title:    "Device Geofencing",
		Help:     describeGeofence(),
		Refusals: node.Refusals{node.False: {Text: "the device is not at a trusted location, or did not report its location"}},
		New: func(c *node.Config) (_ node.Node, err error) {
			c.Inputs(keyDeviceProfile)
			c.Outcomes(node.True, node.False)
			var n geofence
			texts := c.StringList("locations", "Trusted Locations", node.Required)
			n.radius, err = decimal(c, "distance", "Geofence Radius (km)", "10", math.MaxFloat64)
			for _, text := range texts {
				at, ok := factor.ParseLocation(text)
				if n.places = append(n.places, at); !ok {
					err = errors.Join(err, fmt.Errorf("locations: %.80q must be a latitude and longitude, such as 52.52,13.405", text))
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
			"The device reports its own location, so an attacker can fake the location. " +
			"A device that reports no location gives the outcome `false`.",
		Attributes: map[string]string{
			"locations": "The trusted locations, each as `latitude,longitude`.",
			"distance":  "The radius around each location, in kilometers. Decimals are allowed.",
		},
		Example: []string{`locations: ["52.52,13.405"]`},
	}
}

func (n geofence) Process(c *node.Context) (node.Action, error) {
	told, err := collectedProfile(c)
	at, known := told.Location()
	return node.BoolOutcome(known && slices.ContainsFunc(n.places, func(p factor.Location) bool { return p.DistanceKm(at) < n.radius })), err
}

// locationMatch asks whether a device is near where it was when its profile was saved.
type locationMatch struct{ radius float64 }

func locationMatchType() node.Type {
	return node.Type{
		Name:     "DeviceLocationMatchNode",
		Title:    "Device Location Match",
		Help:     describeLocationMatch(),
		Refusals: node.Refusals{node.False: {Text: "the device is too far from its saved location"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(keyDeviceProfile, node.KeyUsername)
			c.Outcomes(node.True, node.False, unknownDevice)
			radius, err := decimal(c, "distance", "Maximum Radius (km)", "10", math.MaxFloat64)
			return locationMatch{radius}, err
		},
	}
}

func describeLocationMatch() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Checks whether the device is near the location in its saved profile. " +
			"The journey must first run a Device Profile Collector node with `deviceLocation` enabled. " +
			"The device reports its own location, so an attacker can fake the location.",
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

func (n locationMatch) Process(c *node.Context) (node.Action, error) {
	told, _ := collectedProfile(c) // without one the device is not known
	at, known := told.Location()
	if !known || c.User() == "" {
		return node.Goto(unknownDevice), nil
	}
	for _, saved := range factor.ProfilesOf(node.Do(c, node.Lookup{User: c.User()}).Identity) {
		if was, known := saved.Location(); known && saved.ID() == told.ID() {
			return node.BoolOutcome(was.DistanceKm(at) < n.radius), nil
		}
	}
	return node.Goto(unknownDevice), nil
}

// tampering asks how sure an application is that nobody has taken its phone's guards away.
type tampering struct{ most float64 }

func tamperingType() node.Type {
	return node.Type{
		Name:     "DeviceTamperingVerificationNode",
		Title:    "Device Tampering Verification",
		Help:     describeTampering(),
		Refusals: node.Refusals{node.False: {Text: "the device may be rooted, or did not report a tampering score"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(keyDeviceProfile)
			c.Outcomes(node.True, node.False)
			most, err := decimal(c, "score", "Score Threshold", "0", 1)
			return tampering{most}, err
		},
	}
}

func describeTampering() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Checks the device's jailbreak or root detection score. Requires an earlier Device Profile Collector. " +
			"The app reports its own jailbreak score, so an attacker can fake the score.",
		Attributes: map[string]string{
			"score": "The highest accepted score, from 0 (no sign of tampering) to 1.",
		},
		Outcomes: map[string]string{
			"true":  "The score is at most `score`.",
			"false": "The score is higher, or the device reported none.",
		},
	}
}

func (n tampering) Process(c *node.Context) (node.Action, error) {
	told, err := collectedProfile(c)
	metadata, _ := told[factor.ProfileMetadata].(map[string]any)
	platform, _ := metadata["platform"].(map[string]any)
	score, said := platform["jailBreakScore"].(float64)
	return node.BoolOutcome(said && score <= n.most), err
}
