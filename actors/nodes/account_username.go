package nodes

import (
	"errors"
	"strings"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/internal/users/identity"
)

// anonymousUserType returns the node type that continues the login as a fixed account, for guest
// access. The engine looks up that account's profile when the journey succeeds.
func anonymousUserType() node.Type {
	return node.Type{
		Name:  "AnonymousUserNode",
		Title: "Anonymous User Mapping",
		Help:  describeAnonymousUser(),
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			name := c.String("anonymousUserName", "Anonymous User Name", node.Default("anonymous"), node.Required)
			c.Always(fact.AnyUser, fact.Sets(node.KeyUsername), fact.Identifies)
			return anonymousUser{name: name}, nil
		},
	}
}

type anonymousUser struct{ name string }

// GuestName implements node.GuestMapper.
func (n anonymousUser) GuestName() string { return n.name }

// Process makes the guest account the login's user.
func (n anonymousUser) Process(c *node.Context) (node.Action, error) {
	c.State.PutShared(node.KeyUsername, n.name)
	c.State.Remove(node.KeyUniversalID)
	c.Ending.User = n.name
	c.Ending.UniversalID = ""
	c.Ending.AddNodeType(node.AnonymousNodeType)
	return node.Goto(node.Next), nil
}

func describeAnonymousUser() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose:  "Continues the login as a fixed account, for example for guest access. The node does not verify any credentials.",
		Attributes: map[string]string{
			"anonymousUserName": "The username of the account that the session is created for.",
		},
	}
}

// displayUserName is the node that shows the username. If no username has been collected, it finds
// the user by the identity attribute.
type displayUserName struct{ nameAttribute, identityAttribute string }

// displayUserNameType returns the Display Username node type, which shows users their username, for
// example in a forgotten-username journey.
func displayUserNameType() node.Type {
	return node.Type{
		Name:  "DisplayUserNameNode",
		Title: "Display Username",
		Help:  describeDisplayUserName(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			n := displayUserName{
				nameAttribute:     c.String("userName", "Username", node.Default("userName"), node.Required),
				identityAttribute: readIdentityAttribute(c, "mail"),
			}
			c.Inputs(n.nameAttribute)
			return n, nil
		},
	}
}

func describeDisplayUserName() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Shows the user's username, for example in a forgotten-username journey. " +
			"If no earlier node has collected it, the node looks up the account.",
		Attributes: map[string]string{
			"userName":          "The attribute that contains the name to show.",
			"identityAttribute": "The attribute used to find the user if no username has been collected.",
		},
	}
}

// Process shows the username, and continues when the client submits the page. If no username has
// been collected, it reads the name from the user's account.
func (n displayUserName) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		return node.Goto(node.Next), nil
	}
	name, _ := c.State.Attribute(n.nameAttribute).(string)
	if name == "" {
		name = c.State.GetString(n.nameAttribute)
	}
	if name == "" {
		user, err := findUser(c, n.identityAttribute)
		if err != nil {
			return nil, err
		}
		values := userAttributeValues(user, n.nameAttribute)
		if len(values) == 0 {
			return nil, errors.New("the user has no name to show")
		}
		name = values[0]
	}
	return node.Ask{Callbacks: []callback.Callback{callback.NewTextOutput(callback.Information, name)}}, nil
}

// identifyExistingUser is the node that looks up a user by a collected attribute, such as an email
// address, and continues the login as that user.
type identifyExistingUser struct{ identifier, identityAttribute string }

// identifyExistingUserType returns the Identify Existing User node type, which finds a user by a
// collected attribute, such as an email address, without verifying any credential.
func identifyExistingUserType() node.Type {
	return node.Type{
		Name:  "IdentifyExistingUserNode",
		Title: "Identify Existing User",
		Help:  describeIdentifyExistingUser(),
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			n := identifyExistingUser{
				identifier:        c.String("identifier", "Identifier", node.Default("userName")),
				identityAttribute: readIdentityAttribute(c, "mail"),
			}
			n.declareFacts(c)
			return n, nil
		},
	}
}

func describeIdentifyExistingUser() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Looks up a user by a collected attribute, such as an email address, and continues the login as that user. " +
			"The outcome is `true` if the user is found. The node does not verify any credentials.",
		Attributes: map[string]string{
			"identifier": "The profile attribute whose value is stored as `username` in shared state.",
			"identityAttribute": "The attribute to search by. " +
				"The node searches for the value collected for this attribute, or else for the collected username.",
		},
	}
}

// Process looks up a user by a collected attribute, such as an email address. If there is one, the
// login continues as that user with the outcome "true"; otherwise the outcome is "false". No
// credential is verified.
func (n identifyExistingUser) Process(c *node.Context) (node.Action, error) {
	lookup, ok := buildUserLookup(c, n.identityAttribute)
	if !ok {
		return node.Goto(node.False), nil
	}
	if strings.EqualFold(lookup.Attribute, identity.AttributeEmail) {
		// An address that is also the collected userName is about to name a new account. Another
		// user's unverified claim to it must not stop that registration.
		collected, _ := c.State.Attribute(lookup.Attribute).(string)
		lookup.Entered = collected == "" && lookup.Value == c.State.GetString(node.KeyUsername)
		lookup.VerifiedOnly = collected != "" && c.State.Attribute(attributeUserName) == any(collected)
	}
	found := node.Do(c, lookup)
	if !found.OK {
		return node.Goto(node.False), nil
	}
	setIdentifiedUser(c, found.Identity, found.UniversalID)
	c.State.PutShared(node.KeyObjectID, found.Identity.Name)
	if values := userAttributeValues(found.Identity, n.identifier); len(values) > 0 {
		c.State.PutShared(node.KeyUsername, values[0])
		c.State.PutSharedAttribute(n.identifier, values[0])
	}
	if aliases := found.Identity.Attributes[identity.AttributeLinks]; len(aliases) > 0 {
		c.State.PutTransientAttribute(identity.AttributeLinks, toAnySlice(aliases))
		c.State.PutTransient(keyCopiedLinks, toAnySlice(aliases))
	}
	return node.Goto(node.True), nil
}

func (n identifyExistingUser) declareFacts(c *node.Config) {
	c.On(node.False, fact.FoundBy(n.identityAttribute), fact.NotFound)
	c.On(node.True, fact.FoundBy(n.identityAttribute), fact.Identifies, fact.Sets(node.KeyObjectID))
	if isUsernameAttribute(n.identifier) {
		c.On(node.True, fact.Sets(node.KeyUsername), fact.Sets(n.identifier))
	} else { // the profile may lack the attribute, or hold another account's name in it
		c.On(node.True, fact.Maybe, fact.Sets(n.identifier), fact.AnyUser, fact.Sets(node.KeyUsername))
	}
}
