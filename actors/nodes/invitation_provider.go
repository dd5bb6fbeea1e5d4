package nodes

import (
	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// firstLinkName is the name of the node type with which an invitation links an identity provider.
const firstLinkName = "FirstLinkNode"

// chooseProvider is the outcome of a credentialChoice node when the invited user chooses an identity provider.
const chooseProvider tree.Outcome = "provider"

// invitationProviderNodes returns the nodes that link the invited account to an identity provider, starting at
// entry. They return to choose if the login there fails. The profile stays as the administrator has entered it.
func invitationProviderNodes(entry, choose tree.NodeID) []stepUpNode {
	const link = "Link the account"
	profile := []string{"userName", "password", "mail", "givenName", "sn", "telephoneNumber", "postalAddress", "city", "stateProvince", "postalCode", "country"}
	return []stepUpNode{
		{id: entry, typeName: "SocialProviderHandlerNodeV2", next: connections{noAccount: link, accountExists: tree.Success, outcomeInterrupted: choose}},
		{id: link, typeName: firstLinkName, attributes: attributes{"ignoredFields": profile}, next: connections{outcomePatched: tree.Success, outcomeFailureUpper: tree.Failure}},
	}
}

// firstLink is a Patch Object node after which the login counts as one at the identity provider that it has linked.
type firstLink struct{ node.Node }

func firstLinkType() node.Type {
	t := patchObjectType()
	newPatch := t.New
	t.Name = firstLinkName
	t.New = func(c *node.Config) (node.Node, error) {
		n, err := newPatch(c)
		return firstLink{Node: n}, err
	}
	return t
}

// Process links the account to the identity that an earlier node has authenticated.
func (n firstLink) Process(c *node.Context) (node.Action, error) {
	action, err := n.Node.Process(c)
	if action == node.Goto(outcomePatched) {
		recordProviderLogin(c, c.User(), c.State.GetString(keyPendingLink))
	}
	return action, err
}
