package nodes

import (
	"errors"
	"fmt"
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// Outcomes of the social login nodes.
const (
	accountExists tree.Outcome = "ACCOUNT_EXISTS"
	noAccount     tree.Outcome = "NO_ACCOUNT"
)

// keyPendingLink is the state key for the link to an external identity that has been authenticated
// but has no account yet. A later node adds the link to an account.
const keyPendingLink = "socialLink"

// keyCopiedLinks is the state key for the identity provider links that the Identify Existing User
// node copied from the account.
const keyCopiedLinks = "copiedLinks"

// findLinkedAccount returns the account that is linked to an external identity, or an error if
// several are. The parameter link identifies a user at an identity provider and, unlike most
// attribute values, must match exactly.
func findLinkedAccount(c *node.Context, link string) (node.UserResult, error) {
	for _, attribute := range identity.LinkAttributes() {
		switch found := node.Do(c, node.Lookup{Attribute: attribute, Value: link}); {
		case errors.Is(found.Rejection, identity.ErrAmbiguous):
			return found, fmt.Errorf("several accounts have %.200q in %s", link, attribute)
		case slices.Contains(found.Identity.Links(), link):
			return found, nil
		}
	}
	return node.UserResult{}, nil
}

// acceptLinkedAccount records that the linked account's user has authenticated at an identity
// provider, and returns ACCOUNT_EXISTS. It fails if an earlier node has identified a different
// user.
func acceptLinkedAccount(c *node.Context, linked node.UserResult, link string) (node.Action, error) {
	if c.Ending.User != "" && !identity.SameName(c.Ending.User, linked.Identity.Name) {
		return nil, node.Refusal{Reason: node.LinkedElsewhere, Text: "the account at the identity provider is linked to another user"}
	}
	setIdentifiedUser(c, linked.Identity, linked.UniversalID)
	recordProviderLogin(c, linked.Identity.Name, link)
	c.State.PutShared(node.KeyUsername, linked.Identity.Name)
	return node.Goto(accountExists), nil
}

// recordProviderLogin records that a user has authenticated as the external identity link. The provider of a
// legacy node is not among those of the realm, so its tag matches none of theirs.
func recordProviderLogin(c *node.Context, user, link string) {
	tag := account.LegacyProviderTag()
	if provider := c.Settings.IdentityProviders.FindByLink(link); provider != nil {
		tag = account.ProviderTag(provider.Name, link)
	}
	c.VerifiedDevice(user, account.IdentityProvider, tag)
}

// addPendingLink links the account being saved (object) to the external identity that this login
// has authenticated, if that identity had no account. It returns false if another account has been
// linked to the identity in the meantime. Existing links are reloaded from the account that lookup
// finds, because other nodes may have changed the list in the login state. Pass a zero lookup for a
// new account.
func addPendingLink(c *node.Context, object *node.Object, lookup node.Lookup) bool {
	link := c.State.GetString(keyPendingLink)
	if link == "" {
		return true
	}
	var user identity.Identity
	if lookup != (node.Lookup{}) {
		user = node.Do(c, lookup).Identity
		object.Attributes[identity.AttributeLinks] = slices.Clone(user.Attributes[identity.AttributeLinks])
	} else {
		user.Name = object.Name // a retried step finds the account that its first attempt created, which is not a conflict
	}
	if links := object.Attributes[identity.AttributeLinks]; !slices.Contains(links, link) {
		object.Attributes[identity.AttributeLinks] = append(links, link)
	}
	other, err := findLinkedAccount(c, link)
	if err != nil || other.OK && !identity.SameName(other.Identity.Name, user.Name) {
		c.Reason = "the account at the identity provider is linked to another user"
		return false
	}
	return true
}

// declareProviderLogin declares what a login at an identity provider proves.
func declareProviderLogin(c *node.Config) {
	c.On(accountExists, fact.CredentialOwner, fact.Proves(fact.IdentityProvider), fact.Identifies, fact.Sets(node.KeyUsername))
	c.On(noAccount, fact.Stranger, fact.Proves(fact.IdentityProvider))
}
