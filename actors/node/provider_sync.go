package node

import (
	"sojourn/internal/codec"
	"sojourn/internal/users/identity"
)

// ProviderUpdate holds the groups and profile that an identity provider has reported, until the login
// stores them in the account that is linked to the external identity Link. It is part of the login's
// state, where scripts cannot change it. It is never modified, only replaced.
type ProviderUpdate struct {
	Provider string `json:"provider"`
	Link     string `json:"link"`
	// If SetGroups is true, Groups replace the groups that the account has from Provider.
	SetGroups bool                    `json:"setGroups,omitempty"`
	Groups    []identity.GrantedGroup `json:"groups,omitempty"`
	// Profile holds the profile attributes to copy. Its email address, if any, is verified.
	Profile map[string][]string `json:"profile,omitempty"`
}

// SerializeProviderUpdate encodes or decodes u in the binary format of the login state.
func SerializeProviderUpdate(c *codec.Codec, u *ProviderUpdate) {
	c.Serialize(&u.Provider, &u.Link, &u.SetGroups, &u.Profile)
	codec.SerializeList(c, &u.Groups, func(c *codec.Codec, group *identity.GrantedGroup) { c.Serialize(&group.Name, &group.Mapped) })
}

// SyncGroups is the effect that replaces the groups that a user has from an identity provider. Its
// result is the account as stored.
type SyncGroups struct {
	User, Provider string
	Groups         []identity.GrantedGroup
}

// SyncProfile is the effect that copies attributes from an identity provider to a user's profile.
// It omits a change that the login may not make or that the user store rejects. Its result is the
// account as stored.
type SyncProfile struct {
	User, Provider string
	Attributes     map[string][]string
}

// ReportRefusedGroups is the effect that logs the groups that an identity provider named but cannot
// grant.
type ReportRefusedGroups struct {
	Provider, Link string
	Groups         []identity.RefusedGroup
}

func (SyncGroups) zeroResult() (zero UserResult)        { return zero }
func (SyncProfile) zeroResult() (zero UserResult)       { return zero }
func (ReportRefusedGroups) zeroResult() (zero struct{}) { return zero }
