package nodes

import (
	"errors"
	"reflect"
	"slices"
	"time"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
)

// errNoDeviceProfile ends a login that reaches a device node before a device profile has been
// collected.
var errNoDeviceProfile = errors.New("the device profile is missing or incomplete: add a Device Profile Collector before this node")

// collectedDeviceProfile returns the device profile that the client submitted earlier in this
// login, or errNoDeviceProfile.
func collectedDeviceProfile(c *node.Context) (factor.Profile, error) {
	collected, _ := c.State.Get(keyDeviceProfile).(map[string]any)
	if factor.Profile(collected).ID() == "" {
		return nil, errNoDeviceProfile
	}
	return collected, nil
}

// updateDeviceProfiles applies modify to the user's saved device profiles and stores the result
// with compare-and-set, retrying after a concurrent update. It returns false if the user store
// rejects the change.
func updateDeviceProfiles(c *node.Context, user node.UserResult, modify func([]factor.Profile) []factor.Profile) (bool, error) {
	for {
		wanted := modify(factor.ProfilesOf(user.Identity))
		change, err := factor.ReplaceProfiles(user.Identity, wanted, c.Now)
		if err != nil {
			return false, err
		}
		updated := node.Do(c, node.Update{User: user.Identity.Name, Change: change})
		stored := factor.ProfilesOf(updated.Identity)
		missing := slices.ContainsFunc(wanted, func(p factor.Profile) bool {
			return !slices.ContainsFunc(stored, func(other factor.Profile) bool { return reflect.DeepEqual(p, other) })
		})
		if !updated.OK || !missing || updated.Identity.Fingerprint(c.Now) == user.Identity.Fingerprint(c.Now) {
			return updated.OK && !missing, nil
		}
		user = updated
	}
}

// unknownDevice is the outcome for a device for which the user has no saved profile.
const unknownDevice tree.Outcome = "unknownDevice"

// maxProfileAgeDays caps the configurable expiration of a saved device profile.
const maxProfileAgeDays = 100 * 365

// deviceMatch is the node that compares the collected device profile with the profile saved for
// that device. A saved profile that has been unused for longer than maxAge does not match.
type deviceMatch struct {
	maxDifferences int
	maxAge         time.Duration
}

// deviceMatchType returns the Device Match node type, which recognizes a known device by comparing
// the collected device profile (fingerprint) with the user's saved profiles.
func deviceMatchType() node.Type {
	return node.Type{
		Name:     "DeviceMatchNode",
		Title:    "Device Match",
		Help:     describeDeviceMatch(),
		Suspends: true, // a custom matching script may suspend the login
		New: func(c *node.Config) (node.Node, error) {
			n := deviceMatch{
				maxDifferences: c.Int("acceptableVariance", "Acceptable Variance"),
				maxAge:         time.Duration(min(c.Int("expiration", "Expiration", node.Default(30), node.AtLeast(1)), maxProfileAgeDays)) * 24 * time.Hour,
			}
			useScript := c.Bool("useScript", "Use Custom Matching Script")
			id := c.String("script", "Custom Matching Script")
			c.Inputs(keyDeviceProfile, node.KeyUsername)
			c.Outcomes(node.True, node.False, unknownDevice)
			r, err := newScriptRunner(c, id)
			if !useScript {
				c.Always() // a client can copy the profile of a device
				return n, nil
			}
			c.Always(fact.RunsScript)
			r.isDeviceMatch = true
			return &scriptedDecision{scriptRunner: r, outcomes: []string{string(node.True), string(node.False), string(unknownDevice)}}, err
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

// Process compares the collected device profile with the one saved for that device, and takes the
// outcome "true" if they match. It takes "false" if they differ too much or the saved profile has
// expired, and "unknownDevice" if none is saved.
func (n deviceMatch) Process(c *node.Context) (node.Action, error) {
	collected, err := collectedDeviceProfile(c)
	if err != nil {
		return nil, err
	}
	metadata, ok := collected[factor.ProfileMetadata]
	if !ok {
		return nil, errNoDeviceProfile
	}
	found := node.Do(c, node.Lookup{User: c.User()})
	if !found.OK {
		return nil, errNoUser
	}
	isSameDevice := func(p factor.Profile) bool { return p.ID() == collected.ID() && p[factor.ProfileMetadata] != nil }
	profiles := factor.ProfilesOf(found.Identity)
	i := slices.IndexFunc(profiles, isSameDevice)
	switch {
	case i < 0:
		return node.Goto(unknownDevice), nil
	case profiles[i].LastUsed().Add(n.maxAge).Before(c.Now):
		return node.Goto(node.False), nil
	}
	// Update the device profile's last-used time. The profile can still match if the user store
	// rejects this update.
	_, err = updateDeviceProfiles(c, found, func(profiles []factor.Profile) []factor.Profile {
		if i := slices.IndexFunc(profiles, isSameDevice); i >= 0 {
			profiles[i][factor.ProfileLastUsed] = float64(c.Now.UnixMilli())
		}
		return profiles
	})
	return node.BoolOutcome(countDifferences(profiles[i][factor.ProfileMetadata], metadata) <= n.maxDifferences), err
}

// countDifferences returns the number of differences between two decoded JSON values, counted as
// PingAM does. Objects are compared recursively, field by field. A differing list or a missing
// object counts as one difference.
func countDifferences(a, b any) int {
	objectA, aIsObject := a.(map[string]any)
	objectB, bIsObject := b.(map[string]any)
	if !aIsObject || !bIsObject {
		if reflect.DeepEqual(a, b) {
			return 0
		}
		return 1
	}
	n := 0
	for name, value := range objectA {
		if other, ok := objectB[name]; ok {
			n += countDifferences(value, other)
		} else {
			n++
		}
	}
	for name := range objectB {
		if _, ok := objectA[name]; !ok {
			n++
		}
	}
	return n
}

// deviceSave is the node that saves the collected device profile in the user's account. If the user
// has too many profiles, the least recently used (LRU) ones are removed.
type deviceSave struct {
	nameKey            string
	maxProfiles        int
	metadata, location bool
}

// maxSavedProfiles caps the configurable number of device profiles per user.
const maxSavedProfiles = 20

// deviceSaveType returns the Device Profile Save node type, which stores the collected device
// profile (fingerprint) in the user's account.
func deviceSaveType() node.Type {
	return node.Type{
		Name:  "DeviceSaveNode",
		Title: "Device Profile Save",
		Help:  describeDeviceSave(),
		New: func(c *node.Config) (node.Node, error) {
			n := deviceSave{
				nameKey:     c.String("variableName", "Device Name Variable"),
				maxProfiles: min(c.Int("maxSavedProfiles", "Maximum Saved Profiles", node.Default(5), node.AtLeast(1)), maxSavedProfiles),
				metadata:    c.Bool("saveDeviceMetadata", "Save Device Metadata", node.Default(true)),
				location:    c.Bool("saveDeviceLocation", "Save Device Location", node.Default(true)),
			}
			c.Inputs(keyDeviceProfile, node.KeyUsername)
			if n.nameKey != "" {
				c.Inputs(n.nameKey)
			}
			c.Always(fact.Changes)
			return n, nil
		},
	}
}

func describeDeviceSave() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Saves the collected device profile in the user's `deviceProfiles` attribute, in PingAM's format. " +
			"Requires an earlier Device Profile Collector.",
		Attributes: map[string]string{
			"variableName":       "The state key that contains a name for the device. If empty, a new profile gets the name that the device reports.",
			"maxSavedProfiles":   "The maximum number of profiles per user, capped at 20. The least recently used profiles are removed first.",
			"saveDeviceMetadata": "Saves the device's metadata.",
			"saveDeviceLocation": "Saves the device's location.",
		},
	}
}

// Process stores the collected device profile in the user's account and continues. If the account
// then has too many profiles, the least recently used ones are removed.
func (n deviceSave) Process(c *node.Context) (node.Action, error) {
	collected, err := collectedDeviceProfile(c)
	if err != nil {
		return nil, err
	}
	found := node.Do(c, node.Lookup{User: c.User()})
	if !found.OK {
		return nil, errNoUser
	}
	stored, err := updateDeviceProfiles(c, found, func(profiles []factor.Profile) []factor.Profile {
		device := factor.Profile{}
		same := func(p factor.Profile) bool { return p.ID() == collected.ID() }
		if i := slices.IndexFunc(profiles, same); i >= 0 {
			device = profiles[i]
			profiles = slices.DeleteFunc(profiles, same)
		}
		profiles = append(profiles, n.mergeProfile(c, device, collected))
		slices.SortStableFunc(profiles, func(a, b factor.Profile) int { return a.LastUsed().Compare(b.LastUsed()) })
		return profiles[max(0, len(profiles)-n.maxProfiles):]
	})
	if err == nil && !stored {
		err = errors.New("the user store rejected the device profile: for an LDAP user, the server log gives the cause")
	}
	return node.Goto(node.Next), err
}

// mergeProfile updates the saved device profile in place with the newly collected metadata and
// location, sets its name and last-used time, and returns it.
func (n deviceSave) mergeProfile(c *node.Context, saved, collected factor.Profile) factor.Profile {
	saved[factor.ProfileID], saved[factor.ProfileLastUsed] = collected.ID(), float64(c.Now.UnixMilli())
	for name, enabled := range map[string]bool{factor.ProfileMetadata: n.metadata, factor.ProfileLocation: n.location} {
		if value, ok := collected[name]; ok && enabled {
			saved[name] = value
		}
	}
	metadata, _ := saved[factor.ProfileMetadata].(map[string]any)
	platform, _ := metadata["platform"].(map[string]any)
	name := ""
	if n.nameKey != "" {
		name = c.State.GetString(n.nameKey)
	}
	if _, hasName := saved[factor.ProfileName]; name == "" && !hasName {
		name, _ = platform["deviceName"].(string)
	}
	if name != "" {
		saved[factor.ProfileName] = factor.NormalizeName(name)
	}
	return saved
}
