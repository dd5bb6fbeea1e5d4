package factor

import (
	"encoding/json"
	"slices"
	"time"

	"sojourn/internal/users/identity"
)

// Profile is a device fingerprint that a browser or app reported during a login. It uses AM's field
// names and preserves unknown fields. A profile is not a second factor, because the client can
// forge it.
type Profile map[string]any

// The JSON field names of a Profile.
const (
	ProfileID       = "identifier"
	ProfileName     = "alias"
	ProfileLastUsed = "lastSelectedDate" // Unix time in milliseconds
	ProfileMetadata = "metadata"
	ProfileLocation = "location"
)

// ID returns the identifier that distinguishes the device from the user's other devices.
func (p Profile) ID() string {
	id, _ := p[ProfileID].(string)
	return id
}

// LastUsed returns when the device was last seen.
func (p Profile) LastUsed() time.Time {
	millis, _ := p[ProfileLastUsed].(float64)
	return time.UnixMilli(int64(millis))
}

// ProfilesOf returns the user's device profiles, the fingerprints that browsers and apps reported
// during logins. It skips profiles that cannot be parsed.
func ProfilesOf(user identity.Identity) []Profile {
	var profiles []Profile
	for _, value := range user.Attributes[string(Profiles)] {
		if p, ok := parseProfile(value); ok {
			profiles = append(profiles, p)
		}
	}
	return profiles
}

func parseProfile(value string) (p Profile, ok bool) {
	err := json.Unmarshal([]byte(value), &p)
	return p, err == nil && p.ID() != ""
}

// ReplaceProfiles returns the change that replaces the user's device profiles (fingerprints of
// browsers and apps), preserving stored ones that cannot be parsed. The change fails with a
// conflict if the user has been modified in the meantime.
func ReplaceProfiles(user identity.Identity, profiles []Profile, now time.Time) (identity.Change, error) {
	values := slices.DeleteFunc(slices.Clone(user.Attributes[string(Profiles)]), func(value string) bool {
		_, ok := parseProfile(value)
		return ok
	})
	for _, p := range profiles {
		value, err := json.Marshal(p)
		if err != nil {
			return nil, err
		}
		values = append(values, string(value))
	}
	return identity.CompareAndSet{Fingerprint: user.Fingerprint(now), At: now, Attributes: map[string][]string{string(Profiles): values}}, nil
}
