package nodes

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/factor"
	"sojourn/actors/node"
)

// Nodes that judge what a device says of where and what it is. Nothing proves that. What a device does not say counts
// against it: people may keep their location from a browser.

// decimal reads an attribute that AM keeps as a text, and that lies between 0 and most.
func decimal(c *node.Config, name, title, preset string, most float64) (float64, error) {
	text := c.Text(name, title, node.Default(preset))
	n, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || !(n >= 0 && n <= most) {
		return 0, fmt.Errorf("%s: %.40q is no number such as %s", name, text, preset)
	}
	return n, nil
}

// geofence asks whether a device is near one of some places.
type geofence struct {
	places []factor.Place
	radius float64 // in kilometres
}

func geofenceType() node.Type {
	return node.Type{
		Name:     "DeviceGeoFencingNode",
		Title:    "Device Geofencing",
		Refusals: node.Refusals{node.False: {Text: "the device is at none of the trusted locations, or does not say where it is"}},
		New: func(c *node.Config) (_ node.Node, err error) {
			c.Reads(keyDeviceProfile)
			c.Leaves(node.True, node.False)
			var n geofence
			texts := c.List("locations", "Trusted Locations", node.Required)
			n.radius, err = decimal(c, "distance", "Geofence Radius (km)", "10", math.MaxFloat64)
			for _, text := range texts {
				at, ok := factor.ParsePlace(text)
				if n.places = append(n.places, at); !ok {
					err = errors.Join(err, fmt.Errorf("locations: %.80q is no latitude and longitude such as 52.52,13.405", text))
				}
			}
			return n, err
		},
	}
}

func (n geofence) Process(c *node.Context) (node.Action, error) {
	told, err := collectedProfile(c)
	at, known := told.Place()
	return node.Truth(known && slices.ContainsFunc(n.places, func(p factor.Place) bool { return p.From(at) < n.radius })), err
}

// locationMatch asks whether a device is near where it was when its profile was saved.
type locationMatch struct{ radius float64 }

func locationMatchType() node.Type {
	return node.Type{
		Name:     "DeviceLocationMatchNode",
		Title:    "Device Location Match",
		Refusals: node.Refusals{node.False: {Text: "the device is too far from where it was"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Reads(keyDeviceProfile, node.KeyUsername)
			c.Leaves(node.True, node.False, unknownDevice)
			radius, err := decimal(c, "distance", "Maximum Radius (km)", "10", math.MaxFloat64)
			return locationMatch{radius}, err
		},
	}
}

func (n locationMatch) Process(c *node.Context) (node.Action, error) {
	told, _ := collectedProfile(c) // without one the device is not known
	at, known := told.Place()
	if !known || c.User() == "" {
		return node.Goto(unknownDevice), nil
	}
	for _, saved := range factor.ProfilesOf(node.Do(c, node.Lookup{User: c.User()}).Identity) {
		if was, known := saved.Place(); known && saved.ID() == told.ID() {
			return node.Truth(was.From(at) < n.radius), nil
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
		Refusals: node.Refusals{node.False: {Text: "the device may be rooted, or does not say"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Reads(keyDeviceProfile)
			c.Leaves(node.True, node.False)
			most, err := decimal(c, "score", "Score Threshold", "0", 1)
			return tampering{most}, err
		},
	}
}

func (n tampering) Process(c *node.Context) (node.Action, error) {
	told, err := collectedProfile(c)
	metadata, _ := told[factor.ProfileMetadata].(map[string]any)
	platform, _ := metadata["platform"].(map[string]any)
	score, said := platform["jailBreakScore"].(float64)
	return node.Truth(said && score <= n.most), err
}
