package nodes

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Limits on the profile that a login carries from an identity provider to the account.
const (
	maxSyncedAttributes = 64
	maxSyncedValueBytes = 2048
)

// notAllowedError returns the error that ends the login of a user whom an identity provider's
// restriction excludes. It is not an outcome, so that no journey can continue with that identity.
func notAllowedError(provider *realm.IdentityProvider, federated node.FederatedIdentity) node.Refusal {
	refusal := providerAuthError(provider, federated.NotAllowed)
	refusal.Reason = node.NotAllowed
	return refusal
}

// takeMappedGroups removes the attributes that can give a role from the result of a claim mapping,
// and returns the groups that they named.
func takeMappedGroups(attributes map[string]any) (groups []string) {
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		if identity.IsGroupAttribute(name) {
			groups = append(groups, toStrings(attributes[name])...)
		}
		if identity.GrantsRole(name) {
			delete(attributes, name)
		}
	}
	return groups
}

// grantGroups maps the groups that an identity provider has named to the groups that the user gets, and
// logs the refused ones. It fails if there are too many groups, because any subset would be arbitrary.
func grantGroups(c *node.Context, provider *realm.IdentityProvider, link string, named []string) ([]identity.GrantedGroup, error) {
	mapping := provider.Sync.GroupMapping
	if provider.Sync.MappedOnly {
		named = slices.DeleteFunc(slices.Clone(named), func(name string) bool { return len(mapping[name]) == 0 })
	}
	granted, refused := identity.GrantGroups(named, mapping, c.Settings.Roles)
	if slices.ContainsFunc(refused, func(group identity.RefusedGroup) bool { return errors.Is(group.Reason, identity.ErrTooManyGroups) }) {
		return nil, fmt.Errorf("identity provider %q: %w: map the groups that you need, and set mappedGroupsOnly", provider.Name, identity.ErrTooManyGroups)
	}
	if len(refused) > 0 {
		node.Do(c, node.ReportRefusedGroups{Provider: provider.Name, Link: link, Groups: refused})
	}
	return granted, nil
}

// storeProviderGroups replaces the groups that a linked account has from an identity provider. It
// runs directly after the login at the provider, so that later nodes see the current groups and a
// withdrawal takes effect even if the login is abandoned.
func storeProviderGroups(c *node.Context, provider *realm.IdentityProvider, linked node.UserResult, groups []identity.GrantedGroup) {
	if linked.OK && linked.Identity.SyncProviderGroups(provider.Name, groups) != nil {
		node.Do(c, node.SyncGroups{User: linked.Identity.Name, Provider: provider.Name, Groups: groups})
	}
}

// deferProviderUpdate records what the journey engine must store if the login succeeds: the groups
// of an account that is not linked yet, and the profile.
func deferProviderUpdate(c *node.Context, provider *realm.IdentityProvider, update node.ProviderUpdate, attributes map[string]any, verifiedEmail string) {
	if provider.Sync.Profile {
		update.Profile = selectSyncedProfile(attributes, verifiedEmail)
	}
	if update.SetGroups || len(update.Profile) > 0 {
		c.ProviderUpdate = &update
	}
}

// selectSyncedProfile returns the mapped attributes that a login may copy to an existing account.
// It omits empty values, phone numbers, an address that the identity provider has not verified, and
// everything that controls login or administration.
func selectSyncedProfile(attributes map[string]any, verifiedEmail string) map[string][]string {
	flat := map[string][]string{}
	for name, value := range attributes {
		flattenAttribute(flat, name, value, []string{attributeStatus})
	}
	profile := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(flat)) {
		values := flat[name]
		switch {
		case len(values) == 0 || len(strings.Join(values, " ")) > maxSyncedValueBytes || len(profile) == maxSyncedAttributes:
		case name == identity.AttributeEmail && len(values) == 1 && strings.EqualFold(values[0], verifiedEmail):
			profile[name] = values
		case realm.CheckEditableAttribute(name) == nil && !realm.IsContactAttribute(name) && !identity.IsLinkAttribute(name):
			profile[name] = values
		}
	}
	return profile
}

// keepRoleAttributes prevents a mapping script from granting a role. It returns the login state after
// the script, with the collected attributes that can give a role reset to their values from before the
// script. A later node would otherwise store them in the account. For the same reason, it drops the
// profile in the legacy nodes' format.
func keepRoleAttributes(before, after node.Values) node.Values {
	after = maps.Clone(after)
	delete(after, keyUserInfo)
	collected, isObject := after[node.KeyAttributes].(map[string]any)
	if !isObject {
		return after
	}
	collected = maps.Clone(collected)
	maps.DeleteFunc(collected, func(name string, _ any) bool { return identity.GrantsRole(name) })
	original, _ := before[node.KeyAttributes].(map[string]any)
	for name, value := range original {
		if identity.GrantsRole(name) {
			collected[name] = value
		}
	}
	after[node.KeyAttributes] = collected
	return after
}

// filterLegacyGroups applies the rule for groups from identity providers to the attributes that a
// legacy social login node has mapped for a new account.
func filterLegacyGroups(c *node.Context, provider *realm.IdentityProvider, subject string, attributes map[string]any) error {
	granted, err := grantGroups(c, provider, provider.LinkID(subject), takeMappedGroups(attributes))
	for name, values := range (identity.Identity{}).SyncProviderGroups(provider.Name, granted) {
		attributes[name] = toAnySlice(values)
	}
	return err
}
