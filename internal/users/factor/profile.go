package factor

import (
	"encoding/json"
	"slices"
	"time"

	"sojourn/internal/users/identity"
)

// Profile is what a browser or an application has told of the device that somebody logs in with,
// under AM's names, with all that others have put there. It is no second factor: nothing proves it.
type Profile map[string]any

// Members of a Profile.
const (
	ProfileID       = "identifier"
	ProfileName     = "alias"
	ProfileUsed     = "lastSelectedDate" // milliseconds since 1970
	ProfileMetadata = "metadata"
	ProfileLocation = "location"
)

// ID tells the device from others of its user.
func (p Profile) ID() string {
	id, _ := p[ProfileID].(string)
	return id
}

// Used is when the device was last seen.
func (p Profile) Used() time.Time {
	at, _ := p[ProfileUsed].(float64)
	return time.UnixMilli(int64(at))
}

// ProfilesOf are the profiles of somebody's devices. One that cannot be read is left out.
func ProfilesOf(who identity.Identity) []Profile {
	var all []Profile
	for _, text := range who.Attributes[string(Profiles)] {
		if p, ok := readProfile(text); ok {
			all = append(all, p)
		}
	}
	return all
}

func readProfile(text string) (p Profile, ok bool) {
	err := json.Unmarshal([]byte(text), &p)
	return p, err == nil && p.ID() != ""
}

// PutProfiles stores all in the place of those that ProfilesOf has found. The change is made only if
// nobody has changed who meanwhile.
func PutProfiles(who identity.Identity, all []Profile, now time.Time) (identity.Change, error) {
	texts := slices.DeleteFunc(slices.Clone(who.Attributes[string(Profiles)]), func(text string) bool {
		_, ok := readProfile(text)
		return ok
	})
	for _, p := range all {
		text, err := json.Marshal(p)
		if err != nil {
			return nil, err
		}
		texts = append(texts, string(text))
	}
	return identity.Matched{Seen: who.Shown(now), At: now, Attributes: map[string][]string{string(Profiles): texts}}, nil
}
