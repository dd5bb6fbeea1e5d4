package nodes

import (
	"errors"
	"fmt"
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// Outcomes of the nodes that have somebody sign in at a provider.
const (
	accountExists tree.Outcome = "ACCOUNT_EXISTS"
	noAccount     tree.Outcome = "NO_ACCOUNT"
)

// keyLink has the link of somebody whom a provider has vouched for and no account knows, until one is given it.
const keyLink = "socialLink"

// keyCopiedLinks holds the links that Identify Existing User has copied from the account into the state.
const keyCopiedLinks = "copiedLinks"

// linkedTo finds the account that has a link. Other than most values, that is compared to the letter.
func linkedTo(c *node.Context, link string) (node.UserResult, error) {
	for _, attribute := range identity.LinkAttributes() {
		switch found := node.Do(c, node.Lookup{Attribute: attribute, Value: link}); {
		case errors.Is(found.Refused, identity.ErrAmbiguous):
			return found, fmt.Errorf("several accounts have %.200q in %s", link, attribute)
		case slices.Contains(found.Identity.Links(), link):
			return found, nil
		}
	}
	return node.UserResult{}, nil
}

// signedInElsewhere goes on with the account of somebody whom a provider has vouched for. That is no way for a journey to
// become that of another user.
func signedInElsewhere(c *node.Context, found node.UserResult) (node.Action, error) {
	if c.Ending.User != "" && !identity.SameName(c.Ending.User, found.Identity.Name) {
		return nil, node.Refusal{Reason: node.LinkedElsewhere, Text: "the account at the identity provider is linked to another user"}
	}
	identify(c, found.Identity, found.UniversalID)
	c.Verified(found.Identity.Name, account.IdentityProvider)
	c.State.PutShared(node.KeyUsername, found.Identity.Name)
	return node.Goto(accountExists), nil
}

// withLink gives an object the link that waits for an account, beside those that the account has: nodes on the way may
// have put another list into the state. It is false where somebody else has got the link meanwhile. user finds no account
// for a new one.
func withLink(c *node.Context, o *node.Object, user node.Lookup) bool {
	link := c.State.GetString(keyLink)
	if link == "" {
		return true
	}
	var who identity.Identity
	if user != (node.Lookup{}) {
		who = node.Do(c, user).Identity
		o.Attributes[identity.AttributeLinks] = slices.Clone(who.Attributes[identity.AttributeLinks])
	} else {
		who.Name = o.Name // as it is found when the step is run again
	}
	if links := o.Attributes[identity.AttributeLinks]; !slices.Contains(links, link) {
		o.Attributes[identity.AttributeLinks] = append(links, link)
	}
	other, err := linkedTo(c, link)
	if err != nil || other.OK && !identity.SameName(other.Identity.Name, who.Name) {
		c.Reason = "the account at the identity provider is linked to another user"
		return false
	}
	return true
}
