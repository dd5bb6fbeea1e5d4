package identity

import (
	"encoding/json"
	"slices"
	"strings"

	"sojourn/internal/realm"
)

// AttributeProviderGroups records which of a user's groups came from identity providers. Each value
// is a ProviderGroup in JSON. The memberships themselves are in AttributeMemberOf like all others.
// A membership without such a record was made by an administrator.
const AttributeProviderGroups = "sojournProviderGroups"

// ProviderGroup records that an identity provider granted a user a group.
type ProviderGroup struct {
	Provider string `json:"provider"`
	GrantedGroup
}

// ProviderGroups returns the records of the groups that identity providers granted the user.
func (i Identity) ProviderGroups() (records []ProviderGroup) {
	for _, value := range i.Attributes[AttributeProviderGroups] {
		var record ProviderGroup
		if json.Unmarshal([]byte(value), &record) == nil {
			records = append(records, record)
		}
	}
	return records
}

// GroupProviders returns the identity providers that granted the user a group. It returns none if
// an administrator made the membership.
func (i Identity) GroupProviders(group string) (providers []string) {
	for _, record := range i.ProviderGroups() {
		if strings.EqualFold(record.Name, group) {
			providers = append(providers, record.Provider)
		}
	}
	return providers
}

// withProviderGroups returns a copy of the user with these records, in a canonical order.
func (i Identity) withProviderGroups(records []ProviderGroup) Identity {
	var values []string
	for _, record := range records {
		if encoded, err := json.Marshal(record); err == nil {
			values = append(values, string(encoded))
		}
	}
	slices.Sort(values)
	return i.withValues(AttributeProviderGroups, slices.Compact(values))
}

// SyncProviderGroups returns the attribute changes that replace the user's groups from an identity
// provider with the list granted, which is a result of GrantGroups. Memberships that an administrator
// made or that another provider grants stay. The result is nil if nothing changes. Store it with
// CompareAndSet, so that it cannot undo a concurrent change of the user's groups.
func (i Identity) SyncProviderGroups(provider string, granted []GrantedGroup) map[string][]string {
	member, fromProviders, stillGranted := groupKeys(i.Groups()), map[string]bool{}, map[string]bool{}
	var records []ProviderGroup
	for _, record := range i.ProviderGroups() {
		key := realm.GroupKey(record.Name)
		fromProviders[key] = true
		if record.Provider != provider && member[key] {
			records, stillGranted[key] = append(records, record), true
		}
	}
	groups := slices.Clone(i.Attributes[AttributeMemberOf])
	for _, group := range granted {
		key := realm.GroupKey(group.Name)
		if member[key] && !fromProviders[key] {
			continue // an administrator made this membership
		}
		if !member[key] {
			groups = append(groups, group.Name)
		}
		records, stillGranted[key] = append(records, ProviderGroup{Provider: provider, GrantedGroup: group}), true
	}
	groups = slices.DeleteFunc(groups, func(group string) bool {
		return fromProviders[realm.GroupKey(group)] && !stillGranted[realm.GroupKey(group)]
	})
	return i.ChangedAttributes(i.withValues(AttributeMemberOf, groups).withProviderGroups(records))
}

// trustedGroups returns the groups through which the user can have a role. It omits each group that the
// user has only from identity providers and without an explicit mapping. GrantGroups refuses such a
// group if the group already carries a role; this function covers a group that gets its role later.
func (i Identity) trustedGroups() []string {
	groups, records := i.GroupsAndDNs(), i.ProviderGroups()
	if len(records) == 0 {
		return groups
	}
	mapped := map[string]bool{}
	for _, record := range records {
		mapped[realm.GroupKey(record.Name)] = mapped[realm.GroupKey(record.Name)] || record.Mapped
	}
	return slices.DeleteFunc(groups, func(group string) bool {
		isMapped, fromProvider := mapped[realm.GroupKey(group)]
		return fromProvider && !isMapped
	})
}

// GroupsGainedSince returns the groups that can give the user a role, and could not in the earlier state.
// It includes a group that no longer depends on an identity provider.
func (i Identity) GroupsGainedSince(earlier Identity) (gained []string) {
	known := groupKeys(earlier.trustedGroups())
	detached := map[string]bool{}
	for _, record := range earlier.ProviderGroups() {
		detached[realm.GroupKey(record.Name)] = true
	}
	for _, record := range i.ProviderGroups() {
		delete(detached, realm.GroupKey(record.Name))
	}
	for _, group := range i.trustedGroups() {
		if !known[realm.GroupKey(group)] || detached[realm.GroupKey(group)] {
			gained = append(gained, group)
		}
	}
	return gained
}

// RoleVia is like Role, but counts a group from an identity provider only if accepts returns true for that
// provider.
func (i Identity) RoleVia(groups realm.RoleGroups, accepts func(provider string) bool) realm.Role {
	records := i.ProviderGroups()
	if len(records) == 0 {
		return i.Role(groups)
	}
	for n, record := range records {
		records[n].Mapped = record.Mapped && accepts(record.Provider)
	}
	return i.withProviderGroups(records).Role(groups)
}

func groupKeys(groups []string) map[string]bool {
	keys := make(map[string]bool, len(groups))
	for _, group := range groups {
		keys[realm.GroupKey(group)] = true
	}
	return keys
}
