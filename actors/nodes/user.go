package nodes

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// searchUser is the search for AM's "identity in state": the user whose attribute
// has the value that was collected for it, or that the state holds under its
// name, else the collected user name, else who is signed in. It is false when there is none.
func searchUser(c *node.Context, attribute string) (node.Lookup, bool) {
	value, _ := c.State.Attribute(attribute).(string)
	named := isName(attribute)
	if value = cmp.Or(value, c.State.GetString(attribute)); value == "" {
		signedIn := c.Request.Session[node.PropertyUser]
		value = cmp.Or(c.State.GetString(node.KeyUsername), signedIn)
		named = named || identity.SameName(value, signedIn)
	}
	if value == "" {
		return node.Lookup{}, false
	}
	if named {
		return node.Lookup{User: value}, true
	}
	return node.Lookup{Attribute: attribute, Value: value}, true
}

// searchIdentified is searchUser, but for a journey in which a node has identified somebody: then it
// is that user, whatever was collected since.
func searchIdentified(c *node.Context, attribute string) (node.Lookup, bool) {
	if c.Ending.User != "" {
		return node.Lookup{User: c.Ending.User}, true
	}
	return searchUser(c, attribute)
}

// findUser is the user that searchUser finds; errNobody when there is none.
func findUser(c *node.Context, attribute string) (identity.Identity, error) {
	user, ok := searchUser(c, attribute)
	return find(c, user, ok)
}

// findIdentified is the user that searchIdentified finds; errNobody when there is none.
func findIdentified(c *node.Context, attribute string) (identity.Identity, error) {
	user, ok := searchIdentified(c, attribute)
	return find(c, user, ok)
}

func find(c *node.Context, user node.Lookup, ok bool) (identity.Identity, error) {
	if !ok {
		return identity.Identity{}, errNobody
	}
	found := node.Do(c, user)
	if !found.OK {
		return identity.Identity{}, errNobody
	}
	return found.Identity, nil
}

// identityAttribute reads the attribute by which a node finds its user with searchUser.
func identityAttribute(c *node.Config, preset string) string {
	attribute := c.String("identityAttribute", "Identity Attribute", node.Default(preset))
	c.Inputs(node.KeyAttributes, attribute, node.KeyUsername)
	return attribute
}

// errNobody ends a journey at a node that needs a user and finds none.
var errNobody = errors.New("the node needs a user, but none has been identified or the user does not exist")

// identify records the user of the journey, also for the later session.
func identify(c *node.Context, who identity.Identity, universalID string) {
	c.Ending.User, c.Ending.UniversalID = who.Name, universalID
	c.State.PutShared(node.KeyUniversalID, universalID)
}

// errTooManyAttempts ends a journey whose authenticator is locked. No outcome of a node stands for
// that, and asking again would only tell the user that a correct code is wrong.
var errTooManyAttempts = node.Refusal{ //nolint:gochecknoglobals // an error value
	Reason: node.TooManyAttempts, Text: "too many wrong codes: the authenticator is temporarily locked",
}

// acceptProof reports whether a code or answer was correct, and then records the method. An account
// that is locked or inactive passes: the end of the journey refuses it.
func acceptProof(c *node.Context, proven node.ProveResult, m account.Method) (right bool, err error) {
	switch proven.Verdict {
	case identity.Locked:
		return false, errTooManyAttempts
	case identity.Match, identity.MatchButLocked:
		c.Verified(proven.Identity.Name, m)
		return true, nil
	default:
		return false, nil
	}
}

// draw are random bytes. The error says what they were for.
func draw(c *node.Context, size int, what string) ([]byte, error) {
	drawn := make([]byte, size)
	if _, err := io.ReadFull(c.Rand, drawn); err != nil {
		return nil, fmt.Errorf("generate %s: %w", what, err)
	}
	return drawn, nil
}

func listOf(texts []string) []any {
	list := make([]any, len(texts))
	for i, text := range texts {
		list[i] = text
	}
	return list
}

// outcomesOf are the exits that a configuration names.
func outcomesOf(names []string) []tree.Outcome {
	outcomes := make([]tree.Outcome, len(names))
	for i, name := range names {
		outcomes[i] = tree.Outcome(name)
	}
	return outcomes
}
