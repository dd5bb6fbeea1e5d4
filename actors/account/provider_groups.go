package account

import (
	"maps"
	"slices"
	"strings"

	"sojourn/internal/users/identity"
)

// withdrawUnlinkedGroups extends the attributes that an edit writes. If the edit unlinks an
// identity provider, the result also withdraws the groups that this provider granted. No later
// login could withdraw them.
func withdrawUnlinkedGroups(before identity.Identity, attributes map[string][]string) map[string][]string {
	records := before.ProviderGroups()
	if len(records) == 0 {
		return attributes
	}
	after := identity.Apply(before, identity.SetAttributes{Attributes: attributes})
	remaining := after.Links()
	removed := slices.DeleteFunc(before.Links(), func(link string) bool { return slices.Contains(remaining, link) })
	extended, seen := maps.Clone(attributes), map[string]bool{}
	for _, record := range records {
		if !seen[record.Provider] && slices.ContainsFunc(removed, func(link string) bool { return strings.HasPrefix(link, record.Provider+"-") }) {
			changed := after.SyncProviderGroups(record.Provider, nil)
			maps.Copy(extended, changed)
			after = identity.Apply(after, identity.SetAttributes{Attributes: changed})
		}
		seen[record.Provider] = true
	}
	return extended
}
