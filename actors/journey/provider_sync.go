package journey

import (
	"slices"

	"sojourn/actors/node"
)

// This file stores what an identity provider has reported about the user, regardless of the
// journey's nodes. It runs at the Success node, where the account exists and is linked even if the
// journey has only just created or linked it.

// pendingUpdateFor returns the login's unstored update from an identity provider, if the account is
// linked to the external identity that it describes. Otherwise it returns nil.
func (e *executor) pendingUpdateFor(profile node.UserResult) *node.ProviderUpdate {
	if update := e.state.Login.ProviderUpdate; update != nil && slices.Contains(profile.Identity.Links(), update.Link) {
		return update
	}
	return nil
}

// syncProviderGroups stores the user's groups from an identity provider, and returns the account.
// Call it before checking the MFA policy, which depends on the groups.
func (e *executor) syncProviderGroups(profile node.UserResult) node.UserResult {
	update := e.pendingUpdateFor(profile)
	if update == nil || !update.SetGroups {
		return profile
	}
	stored := node.Do(&e.context, node.SyncGroups{User: profile.Identity.Name, Provider: update.Provider, Groups: update.Groups})
	if stored.OK { // after a step-up, these groups must not overwrite those of a later login
		e.state.Login.ProviderUpdate = &node.ProviderUpdate{Provider: update.Provider, Link: update.Link, Profile: update.Profile}
	}
	return stored
}

// syncProviderProfile stores the user's profile from an identity provider, and returns the account.
// Call it only after the login has met the MFA policy.
func (e *executor) syncProviderProfile(profile node.UserResult) node.UserResult {
	update := e.pendingUpdateFor(profile)
	if update == nil || len(update.Profile) == 0 {
		return profile
	}
	return node.Do(&e.context, node.SyncProfile{User: profile.Identity.Name, Provider: update.Provider, Attributes: update.Profile})
}
