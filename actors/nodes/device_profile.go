package nodes

import (
	"errors"
	"reflect"
	"slices"
	"time"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
)

// errNoProfile ends a journey that comes to a node for a device before the device was asked.
var errNoProfile = errors.New("the device profile is missing or incomplete: add a Device Profile Collector before this node")

// collectedProfile is what the device has told in this journey.
func collectedProfile(c *node.Context) (factor.Profile, error) {
	told, _ := c.State.Get(keyDeviceProfile).(map[string]any)
	if factor.Profile(told).ID() == "" {
		return nil, errNoProfile
	}
	return told, nil
}

// changeProfiles has a user's profiles changed, and again where somebody else was faster. It is false
// where the store does not take them.
func changeProfiles(c *node.Context, found node.UserResult, change func([]factor.Profile) []factor.Profile) (bool, error) {
	for {
		wanted := change(factor.ProfilesOf(found.Identity))
		put, err := factor.ReplaceProfiles(found.Identity, wanted, c.Now)
		if err != nil {
			return false, err
		}
		now := node.Do(c, node.Update{User: found.Identity.Name, Change: put})
		stored := factor.ProfilesOf(now.Identity)
		missing := slices.ContainsFunc(wanted, func(p factor.Profile) bool {
			return !slices.ContainsFunc(stored, func(other factor.Profile) bool { return reflect.DeepEqual(p, other) })
		})
		if !now.OK || !missing || now.Identity.Fingerprint(c.Now) == found.Identity.Fingerprint(c.Now) {
			return now.OK && !missing, nil
		}
		found = now
	}
}

// unknownDevice is the outcome for a device that the user has no profile of.
const unknownDevice tree.Outcome = "unknownDevice"

// maxDays bounds how long a node may take a profile.
const maxDays = 100 * 365

// deviceMatch compares what a device tells of itself with what it told when its profile was saved. A
// profile that was not used for a time is no match.
type deviceMatch struct {
	variance int
	keeps    time.Duration
}

func deviceMatchType() node.Type {
	return node.Type{
		Name:     "DeviceMatchNode",
		Title:    "Device Match",
		Help:     describeDeviceMatch(),
		Suspends: true, // as its script may
		New: func(c *node.Config) (node.Node, error) {
			n := deviceMatch{
				variance: c.Int("acceptableVariance", "Acceptable Variance"),
				keeps:    time.Duration(min(c.Int("expiration", "Expiration", node.Default(30), node.AtLeast(1)), maxDays)) * 24 * time.Hour,
			}
			byScript := c.Bool("useScript", "Use Custom Matching Script")
			id := c.String("script", "Custom Matching Script")
			c.Inputs(keyDeviceProfile, node.KeyUsername)
			c.Outcomes(node.True, node.False, unknownDevice)
			r, err := runningOf(c, id)
			if !byScript {
				return n, nil
			}
			r.device = true
			return &decision{running: r, outcomes: []string{string(node.True), string(node.False), string(unknownDevice)}}, err
		},
	}
}

func describeDeviceMatch() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Compares the collected device profile with the user's saved profiles, to recognize a known device. " +
			"The journey must first run a Device Profile Collector node with `deviceMetadata` enabled.",
		Attributes: map[string]string{
			"acceptableVariance": "The number of metadata values that may differ from the saved profile.",
			"expiration":         "The number of days after its last use for which a saved profile can match.",
			"useScript":          "Lets `script` choose the outcome instead of the built-in comparison.",
			"script":             "The matching script, used if `useScript` is true. " + scriptReferenceHelp,
		},
		Outcomes: map[string]string{
			"true":          "The device matches its saved profile.",
			"false":         "The device differs too much, or its saved profile has expired.",
			"unknownDevice": "The user has no saved profile for this device.",
		},
	}
}

func (n deviceMatch) Process(c *node.Context) (node.Action, error) {
	told, err := collectedProfile(c)
	if err != nil {
		return nil, err
	}
	metadata, ok := told[factor.ProfileMetadata]
	if !ok {
		return nil, errNoProfile
	}
	found := node.Do(c, node.Lookup{User: c.User()})
	if !found.OK {
		return nil, errNobody
	}
	known := func(p factor.Profile) bool { return p.ID() == told.ID() && p[factor.ProfileMetadata] != nil }
	all := factor.ProfilesOf(found.Identity)
	at := slices.IndexFunc(all, known)
	switch {
	case at < 0:
		return node.Goto(unknownDevice), nil
	case all[at].LastUsed().Add(n.keeps).Before(c.Now):
		return node.Goto(node.False), nil
	}
	// A store that does not take the date has the profile all the same.
	_, err = changeProfiles(c, found, func(all []factor.Profile) []factor.Profile {
		if at := slices.IndexFunc(all, known); at >= 0 {
			all[at][factor.ProfileLastUsed] = float64(c.Now.UnixMilli())
		}
		return all
	})
	return node.BoolOutcome(differences(all[at][factor.ProfileMetadata], metadata) <= n.variance), err
}

// differences counts what differs between two values, as AM does: members of objects one by one, and
// a list or a missing object once.
func differences(a, b any) int {
	was, object := a.(map[string]any)
	is, both := b.(map[string]any)
	if !object || !both {
		if reflect.DeepEqual(a, b) {
			return 0
		}
		return 1
	}
	n := 0
	for name, value := range was {
		if other, there := is[name]; there {
			n += differences(value, other)
		} else {
			n++
		}
	}
	for name := range is {
		if _, there := was[name]; !there {
			n++
		}
	}
	return n
}

// deviceSave keeps what a device has told with the user. Those go first that were not used for the
// longest time.
type deviceSave struct {
	nameKey            string
	most               int
	metadata, location bool
}

// maxProfiles bounds how many profiles of a user any node may keep.
const maxProfiles = 20

func deviceSaveType() node.Type {
	return node.Type{
		Name:  "DeviceSaveNode",
		Title: "Device Profile Save",
		Help:  describeDeviceSave(),
		New: func(c *node.Config) (node.Node, error) {
			n := deviceSave{
				nameKey:  c.String("variableName", "Device Name Variable"),
				most:     min(c.Int("maxSavedProfiles", "Maximum Saved Profiles", node.Default(5), node.AtLeast(1)), maxProfiles),
				metadata: c.Bool("saveDeviceMetadata", "Save Device Metadata", node.Default(true)),
				location: c.Bool("saveDeviceLocation", "Save Device Location", node.Default(true)),
			}
			c.Inputs(keyDeviceProfile, node.KeyUsername)
			if n.nameKey != "" {
				c.Inputs(n.nameKey)
			}
			return n, nil
		},
	}
}

func describeDeviceSave() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Saves the collected device profile in the user's `deviceProfiles` attribute, in PingAM's format. " +
			"Requires an earlier Device Profile Collector. " + deviceStorageHelp,
		Attributes: map[string]string{
			"variableName":       "The state key that contains a name for the device. If empty, a new profile gets the name that the device reports.",
			"maxSavedProfiles":   "The maximum number of profiles per user, capped at 20. The least recently used profiles are removed first.",
			"saveDeviceMetadata": "Saves the device's metadata.",
			"saveDeviceLocation": "Saves the device's location.",
		},
	}
}

func (n deviceSave) Process(c *node.Context) (node.Action, error) {
	told, err := collectedProfile(c)
	if err != nil {
		return nil, err
	}
	found := node.Do(c, node.Lookup{User: c.User()})
	if !found.OK {
		return nil, errNobody
	}
	stored, err := changeProfiles(c, found, func(all []factor.Profile) []factor.Profile {
		device := factor.Profile{}
		same := func(p factor.Profile) bool { return p.ID() == told.ID() }
		if at := slices.IndexFunc(all, same); at >= 0 {
			device = all[at]
			all = slices.DeleteFunc(all, same)
		}
		all = append(all, n.renew(c, device, told))
		slices.SortStableFunc(all, func(a, b factor.Profile) int { return a.LastUsed().Compare(b.LastUsed()) })
		return all[max(0, len(all)-n.most):]
	})
	if err == nil && !stored {
		err = errors.New("the user store rejected the device profile: for an LDAP directory, add " + string(factor.Profiles) + " to the writable attributes")
	}
	return node.Goto(node.Next), err
}

// renew is a device's profile with what the device tells now.
func (n deviceSave) renew(c *node.Context, device, told factor.Profile) factor.Profile {
	device[factor.ProfileID], device[factor.ProfileLastUsed] = told.ID(), float64(c.Now.UnixMilli())
	for name, wanted := range map[string]bool{factor.ProfileMetadata: n.metadata, factor.ProfileLocation: n.location} {
		if value, there := told[name]; there && wanted {
			device[name] = value
		}
	}
	metadata, _ := device[factor.ProfileMetadata].(map[string]any)
	platform, _ := metadata["platform"].(map[string]any)
	name := ""
	if n.nameKey != "" {
		name = c.State.GetString(n.nameKey)
	}
	if _, named := device[factor.ProfileName]; name == "" && !named {
		name, _ = platform["deviceName"].(string)
	}
	if name != "" {
		device[factor.ProfileName] = factor.NormalizeName(name)
	}
	return device
}
