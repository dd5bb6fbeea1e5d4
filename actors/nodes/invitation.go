package nodes

import (
	"maps"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// Names of the node types that only the journey for invitations uses.
const (
	invitationCheckName  = "InvitationCheckNode"
	credentialChoiceName = "CredentialChoiceNode"
	firstPasswordName    = "FirstPasswordNode"
)

// choosePassword is the outcome of a credentialChoice node when the invited user chooses a password
// rather than a passkey.
const choosePassword tree.Outcome = "password"

// errInvalidInvitation ends a login whose link is not a pending invitation. It is the same for an unknown
// user, which prevents account enumeration.
var errInvalidInvitation = node.Refusal{ //nolint:gochecknoglobals // sentinel error
	Reason: node.Revoked, Text: "the invitation is unknown, was accepted, replaced or revoked, or has expired",
}

// newInvitationBuilder returns the function that builds the journey in which an invited user chooses a
// password, a passkey or an identity provider.
func newInvitationBuilder(publicTypes *node.Registry) node.InvitationBuilder {
	types := publicTypes.Extend(invitationCheckType(), credentialChoiceType(), firstPasswordType(), firstLinkType()).WithStepUps(newStepUpBuilder(publicTypes))
	return func(siteName string, loginNodes map[tree.NodeID]tree.Config) (*tree.Set, *node.Registry) {
		names, nodes := map[tree.NodeID]string{}, invitationNodes(siteName, loginNodes)
		for i, n := range nodes { // a main journey needs UUIDs as node IDs
			nodes[i].id = tree.DerivedID(tree.InvitationJourney, string(n.id))
			names[nodes[i].id] = string(n.id)
			for outcome, next := range n.next {
				if next != tree.Success && next != tree.Failure {
					n.next[outcome] = tree.DerivedID(tree.InvitationJourney, string(next))
				}
			}
		}
		set := &tree.Set{Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
		addStepUpTree(set, tree.InvitationJourney, nodes)
		t := set.Trees[tree.InvitationJourney]
		for id, vertex := range t.Nodes {
			vertex.DisplayName = names[id]
			t.Nodes[id] = vertex
		}
		t.MustRun = true
		return set, types
	}
}

// invitationNodes returns the nodes of the journey for invitations. It offers a passkey only if one of
// loginNodes lets users sign in with only a passkey, because the user could not sign in again
// otherwise. The same holds for identity providers.
func invitationNodes(siteName string, loginNodes map[tree.NodeID]tree.Config) []stepUpNode {
	const check, choose, password, store, passkey, codes = "Check the invitation", "Password or passkey", "Choose a password", "Store the password", "Create a passkey", "Show recovery codes"
	passkeyLogins := maps.Clone(loginNodes)
	maps.DeleteFunc(passkeyLogins, func(_ tree.NodeID, c tree.Config) bool {
		usernameless := string(c.Attributes["requiresResidentKey"]) == "true" || string(c.Attributes["residentKeyRequirement"]) == `"REQUIRED"`
		return tree.BaseType(c.Type) != "WebAuthnAuthenticationNode" || !usernameless
	})
	registration := inheritAttributes(passkeyLogins, "WebAuthn", "relyingPartyDomain", "origins", "asScript")
	maps.Copy(registration, attributes{"relyingPartyName": siteName, "requiresResidentKey": true, "userVerificationRequirement": "REQUIRED"})
	offers := attributes{"offerPasskey": len(passkeyLogins) > 0}
	choices := connections{choosePassword: password, choosePasskey: passkey}
	var providerNodes []stepUpNode
	if slices.ContainsFunc(slices.Collect(maps.Values(loginNodes)), isProviderHandler) {
		offers["offerProviders"] = true
		choices[chooseProvider] = "Sign in at the identity provider"
		providerNodes = invitationProviderNodes(choices[chooseProvider], choose)
	}
	return append([]stepUpNode{
		{check, invitationCheckName, nil, connections{node.Next: choose}},
		{choose, credentialChoiceName, offers, choices},
		{password, firstPasswordName, attributes{"validateInput": true}, connections{node.Next: store}},
		{store, "PatchObjectNode", nil, connections{outcomePatched: tree.Success, outcomeFailureUpper: password}},
		{passkey, "WebAuthnRegistrationNode", registration, connections{outcomeSuccess: codes, outcomeFailure: choose, outcomeClientError: choose, outcomeUnsupported: choose}},
		{codes, "RecoveryCodeDisplayNode", nil, connections{node.Next: tree.Success}},
	}, providerNodes...)
}

func isProviderHandler(c tree.Config) bool {
	return strings.HasPrefix(tree.BaseType(c.Type), "SocialProviderHandlerNode")
}

// invitationCheck is the node that validates the invitation in the login's first request, and
// identifies its user. It changes nothing, so opening an invitation does not use it up.
type invitationCheck struct{}

func invitationCheckType() node.Type {
	return node.Type{Name: invitationCheckName, New: func(*node.Config) (node.Node, error) { return invitationCheck{}, nil }}
}

// Process continues as the invited user, or fails the login if the invitation is not pending.
func (invitationCheck) Process(c *node.Context) (node.Action, error) {
	name, secret, ok := account.ParseInvitationToken(strings.Join(c.Request.Headers[node.InvitationHeader], ","))
	if !ok {
		return nil, errInvalidInvitation
	}
	found := node.Do(c, node.Lookup{User: name})
	invitation, _ := account.PendingInvitation(found.Identity, c.Settings, c.Now)
	if !invitation.Matches(secret.String()) {
		return nil, errInvalidInvitation
	}
	setIdentifiedUser(c, found.Identity, found.UniversalID)
	c.State.PutShared(node.KeyUsername, found.Identity.Name)
	c.State.PutShared(node.KeyInvitation, secret.String())
	if invitation.Setup {
		c.State.PutShared(node.KeySetupLink, true)
	}
	c.Verified(found.Identity.Name, account.EmailLink)
	if invitation.Emailed {
		c.VerifiedEmail = firstAttributeValue(found.Identity, identity.AttributeEmail)
	}
	return node.Goto(node.Next), nil
}

// firstPassword is a Platform Password node with the heading of an invitation.
type firstPassword struct{ node.Node }

func firstPasswordType() node.Type {
	t := validatedPasswordType()
	newPassword := t.New
	t.Name = firstPasswordName
	t.New = func(c *node.Config) (node.Node, error) {
		n, err := newPassword(c)
		return firstPassword{n}, err
	}
	return t
}

// Process prompts for a new password until it meets the realm's password policy.
func (n firstPassword) Process(c *node.Context) (node.Action, error) {
	action, err := n.Node.Process(c)
	if ask, prompts := action.(node.Ask); prompts {
		ask.Header = lookupChoiceTexts(c).password
		return ask, err
	}
	return action, err
}
