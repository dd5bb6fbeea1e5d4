package nodes

import (
	"errors"
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// Outcomes of the Create Object and Patch Object nodes. outcomeFailureUpper, which Push Sender also
// uses, differs from outcomeFailure only in case.
const (
	outcomePatched      tree.Outcome = "PATCHED"
	outcomeCreated      tree.Outcome = "CREATED"
	outcomeFailureUpper tree.Outcome = "FAILURE"
)

// declareIdentityResource declares the node attribute declareIdentityResource, which selects the
// kind of object in PingIDM. Sojourn has only users, so any value is accepted and ignored.
func declareIdentityResource(c *node.Config) {
	c.String("identityResource", "Identity Resource", node.Default("managed/user"))
}

// patchObject is the node that saves the collected data in the user's profile. If an earlier node
// has identified the user, that user is always the target, so entering another person's email
// address cannot modify that person's account.
type patchObject struct {
	ignored           []string
	identityAttribute string
}

// patchObjectType returns the Patch Object node type, which updates the user's account with the
// data that the login has collected.
func patchObjectType() node.Type {
	return node.Type{
		Name:  "PatchObjectNode",
		Title: "Patch Object",
		Help:  describePatchObject(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(append(objectStateKeys(), keyCopiedLinks)...)
			c.Outcomes(outcomePatched, outcomeFailureUpper)
			c.Bool("patchAsObject", "Patch as Object")
			n := patchObject{ignored: c.StringList("ignoredFields", "Ignored Fields")}
			declareIdentityResource(c)
			n.identityAttribute = readIdentityAttribute(c, "userName")
			var stored fact.Credentials
			if n.StoresPassword() {
				stored = fact.Password
			}
			c.Always(fact.IdentifiedOrFoundBy(n.identityAttribute), fact.MayIdentify)
			c.On(outcomePatched, fact.IdentifiedOrFoundBy(n.identityAttribute), fact.Stores(stored))
			return n, nil
		},
	}
}

func describePatchObject() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Updates the user's profile with the attributes, password, security answers, consents and accepted terms that the journey has collected. " +
			"An empty string removes an attribute. If an LDAP directory's password policy refuses the password, the node prompts for another one.",
		Attributes: map[string]string{
			"patchAsObject":     node.NoEffect,
			"ignoredFields":     "The collected attributes that must not be stored.",
			"identityResource":  identityResourceHelp,
			"identityAttribute": identifiedAttributeHelp,
		},
		Outcomes: map[string]string{
			"PATCHED": "The profile was updated.",
			"FAILURE": "The change would rename the user, another user has the email address, or the user store rejected it, as a read-only LDAP directory does.",
		},
	}
}

// Process updates the user's account with the data that the login has collected. It takes the
// outcome PATCHED, or FAILURE if the change is rejected. If an LDAP directory's policy refuses the
// password, it prompts for another one, because no earlier node can check that policy.
func (n patchObject) Process(c *node.Context) (node.Action, error) {
	collector := validatedPassword{validate: true, attribute: node.KeyPassword}
	if len(c.Answers) > 0 {
		action, err := collector.Process(c)
		if _, isCollected := action.(node.Goto); !isCollected {
			return action, err
		}
	}
	lookup, ok := buildIdentifiedUserLookup(c, n.identityAttribute)
	if !ok {
		return nil, errNoUser
	}
	object := buildCollectedObject(c.State, n.ignored)
	if len(c.Answers) > 0 { // the refused password may be in another attribute
		object.Password = identity.Secret(c.State.GetString(node.KeyPassword))
	}
	if object.Name == lookup.User || object.Name == c.State.GetString(node.KeyUsername) {
		object.Name = "" // the name only identified the user and may be an alias, so do not treat it as a rename
	}
	// An account lists the identities at external identity providers that are linked to it, and an
	// earlier node may have copied that list into the login state. Do not write an unchanged copy
	// back to the account: that would restore links that were removed in the meantime.
	if copied := toStrings(c.State.Get(keyCopiedLinks)); len(copied) > 0 && slices.Equal(object.Attributes[identity.AttributeLinks], copied) {
		delete(object.Attributes, identity.AttributeLinks)
	}
	if !slices.Contains(n.ignored, identity.AttributeLinks) && !addPendingLink(c, &object, lookup) {
		return node.Goto(outcomeFailureUpper), nil
	}
	result := node.Do(c, node.PatchObject{User: lookup, Object: object, NameFollowsEmail: c.Settings.NameFollowsEmail()})
	if violation, ok := errors.AsType[*identity.PasswordPolicyError](result.Rejection); ok {
		ask := collector.buildPrompt(passwordPolicies(collector.attribute, c.State.GetString(node.KeyUsername), c.Settings.Passwords), nil)
		ask.Callbacks = append(ask.Callbacks, callback.NewTextOutput(callback.ErrorText, violation.Prompt()))
		return ask, nil
	}
	return storeOutcome(result, outcomePatched), nil
}

// StoresPassword implements node.PasswordStorer.
func (n patchObject) StoresPassword() bool {
	return !slices.ContainsFunc(n.ignored, isPasswordAttribute)
}

// createObject is the node that creates an account from the collected data, provided that all
// required attributes are present.
type createObject struct{}

// createObjectType returns the Create Object node type, which creates a user account from the data
// that the login has collected (self-registration).
func createObjectType() node.Type {
	return node.Type{
		Name:  "CreateObjectNode",
		Title: "Create Object",
		Help:  describeCreateObject(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(objectStateKeys()...)
			c.Outcomes(outcomeCreated, outcomeFailureUpper)
			declareIdentityResource(c)
			c.On(outcomeCreated, fact.FoundBy(attributeUserName), fact.Creates)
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
			"FAILURE": "A required attribute is missing, the username or email address is in use, or the user store rejected the account, as a read-only LDAP directory does.",
		},
	}
}

// Process creates a user account from the data that the login has collected. It takes the outcome
// CREATED, or FAILURE if a required attribute is missing or the account is rejected.
func (createObject) Process(c *node.Context) (node.Action, error) {
	object := buildCollectedObject(c.State, nil)
	if !hasRequiredAttributes(c.State.Attribute) || !addPendingLink(c, &object, node.Lookup{}) {
		return node.Goto(outcomeFailureUpper), nil
	}
	return storeOutcome(createAccount(c, object), outcomeCreated), nil
}

// createAccount stores a new account and records its user as authenticated: by the password that they
// just chose, by the identity provider that the account is linked to, or else as its creator.
func createAccount(c *node.Context, object node.Object) node.UserResult {
	entered := object.Name
	object.Name = identity.NameForAddress(entered)
	created := node.Do(c, node.CreateObject{Object: object, At: c.Now})
	if created.OK && object.Name != entered {
		c.State.ReplaceUsername(entered, object.Name)
	}
	switch {
	case created.OK && object.Password != "":
		c.Verified(created.Identity.Name, account.Password)
	case created.OK && c.State.GetString(keyPendingLink) != "":
		recordProviderLogin(c, created.Identity.Name, c.State.GetString(keyPendingLink))
	case created.OK:
		c.Verified(created.Identity.Name, account.Registration)
	}
	return created
}

// storeOutcome returns the outcome for an attempt to create or update an account: the one passed as
// success if the user store accepted the write, and FAILURE otherwise.
func storeOutcome(result node.UserResult, success tree.Outcome) node.Goto {
	if result.OK {
		return node.Goto(success)
	}
	return node.Goto(outcomeFailureUpper)
}
