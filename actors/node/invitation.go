package node

import "sojourn/actors/tree"

// InvitationHeader is the canonical name of the header that holds an invitation's token in the first
// request of tree.InvitationJourney. Unlike parameters, headers are never stored.
const InvitationHeader = "Sojourn-Invitation"

// KeyInvitation is the state key for the hash of the invitation's secret, in hexadecimal.
const KeyInvitation = "invitation"

// KeySetupLink is the state key that is set if the invitation is the first administrator's, who needs a second factor.
const KeySetupLink = "setupLink"

// InvitationBuilder builds tree.InvitationJourney for one realm, and returns it with the node types to
// compile it with. siteName is the name under which browsers save a passkey. loginNodes are the nodes of
// the journeys on the realm's login page.
type InvitationBuilder func(siteName string, loginNodes map[tree.NodeID]tree.Config) (*tree.Set, *Registry)

// WithInvitation returns a copy of the registry that provides the journey for invitations.
func (r *Registry) WithInvitation(build InvitationBuilder) *Registry {
	extended := *r
	extended.buildInvitation = build
	return &extended
}

// InvitationBuilder returns the builder of the journey for invitations, or nil if there is none.
func (r *Registry) InvitationBuilder() InvitationBuilder { return r.buildInvitation }
