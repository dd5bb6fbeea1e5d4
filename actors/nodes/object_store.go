package nodes

import (
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// Outcomes of the nodes that store a managed object.
const (
	patched tree.Outcome = "PATCHED"
	created tree.Outcome = "CREATED"
	failure tree.Outcome = "FAILURE"
)

// identityResource is what IDM calls the kind of object. There is one kind here, so that
// it may say anything.
func identityResource(c *node.Config) {
	c.String("identityResource", "Identity Resource", node.Default("managed/user"))
}

// patchObject stores at the user what the journey has collected. That is the user whom a
// node has identified, if one has: who collects the mail address of somebody else must
// not come to that account.
type patchObject struct {
	ignored   []string
	attribute string
}

func patchObjectType() node.Type {
	return node.Type{
		Name:  "PatchObjectNode",
		Title: "Patch Object",
		Help:  describePatchObject(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(append(objectInputs(), keyCopiedLinks)...)
			c.Outcomes(patched, failure)
			c.Bool("patchAsObject", "Patch as Object")
			n := patchObject{ignored: c.StringList("ignoredFields", "Ignored Fields")}
			identityResource(c)
			n.attribute = identityAttribute(c, "userName")
			return n, nil
		},
	}
}

func describePatchObject() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Updates the user's profile with the attributes, password, security answers, consents and accepted terms that the journey has collected. " +
			"An empty string removes an attribute.",
		Attributes: map[string]string{
			"patchAsObject":     node.NoEffect,
			"ignoredFields":     "The collected attributes that must not be stored.",
			"identityResource":  identityResourceHelp,
			"identityAttribute": identifiedAttributeHelp,
		},
		Outcomes: map[string]string{
			"PATCHED": "The profile was updated.",
			"FAILURE": "The change would rename the user, or the user store rejected it, as a read-only LDAP directory does.",
		},
	}
}

func (n patchObject) Process(c *node.Context) (node.Action, error) {
	user, ok := searchIdentified(c, n.attribute)
	if !ok {
		return nil, errNobody
	}
	o := collectedObject(c.State, n.ignored)
	if o.Name == user.User || o.Name == c.State.GetString(node.KeyUsername) {
		o.Name = "" // by which the user was found, and maybe one of several
	}
	// Writing an unchanged copy back would restore links that were removed while the login waited.
	if copied := texts(c.State.Get(keyCopiedLinks)); len(copied) > 0 && slices.Equal(o.Attributes[identity.AttributeLinks], copied) {
		delete(o.Attributes, identity.AttributeLinks)
	}
	if !slices.Contains(n.ignored, identity.AttributeLinks) && !withLink(c, &o, user) {
		return node.Goto(failure), nil
	}
	return outcome(node.Do(c, node.PatchObject{User: user, Object: o}), patched), nil
}

// createObject makes an account of what the journey has collected, if that is all that a
// managed user must have.
type createObject struct{}

func createObjectType() node.Type {
	return node.Type{
		Name:  "CreateObjectNode",
		Title: "Create Object",
		Help:  describeCreateObject(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(objectInputs()...)
			c.Outcomes(created, failure)
			identityResource(c)
			return createObject{}, nil
		},
	}
}

func describeCreateObject() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Creates a user account from the data that the journey has collected, for self-registration. " +
			"A new account requires the attributes `userName`, `givenName`, `sn` and `mail`.",
		Attributes: map[string]string{
			"identityResource": identityResourceHelp,
		},
		Outcomes: map[string]string{
			"CREATED": "The account was created.",
			"FAILURE": "A required attribute is missing, the username is in use, or the user store rejected the account, as a read-only LDAP directory does.",
		},
	}
}

func (createObject) Process(c *node.Context) (node.Action, error) {
	o := collectedObject(c.State, nil)
	if !isComplete(c.State.Attribute) || !withLink(c, &o, node.Lookup{}) {
		return node.Goto(failure), nil
	}
	return outcome(createAccount(c, o), created), nil
}

// createAccount stores a new account. Its user has just chosen its password, or signed in at the
// identity provider that it is linked to, which counts as authenticating with it.
func createAccount(c *node.Context, o node.Object) node.UserResult {
	made := node.Do(c, node.CreateObject{Object: o, At: c.Now})
	switch {
	case made.OK && o.Password != "":
		c.Verified(made.Identity.Name, account.Password)
	case made.OK && c.State.GetString(keyLink) != "":
		c.Verified(made.Identity.Name, account.IdentityProvider)
	}
	return made
}

func outcome(stored node.UserResult, done tree.Outcome) node.Goto {
	if stored.OK {
		return node.Goto(done)
	}
	return node.Goto(failure)
}
