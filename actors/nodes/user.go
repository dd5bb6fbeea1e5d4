package nodes

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// buildUserLookup returns the query that finds the account of the user named in the login state
// (PingAM's "identity in state"). The query matches the given profile attribute against the value
// collected for it, or else against the collected username. Without either, it selects the existing
// session's user. It returns false if there is no session either.
func buildUserLookup(c *node.Context, attribute string) (node.Lookup, bool) {
	value, _ := c.State.Attribute(attribute).(string)
	byUsername := isUsernameAttribute(attribute)
	if value = cmp.Or(value, c.State.GetString(attribute)); value == "" {
		sessionUser := c.Request.Session[node.PropertyUser]
		value = cmp.Or(c.State.GetString(node.KeyUsername), sessionUser)
		byUsername = byUsername || identity.SameName(value, sessionUser)
	}
	if value == "" {
		return node.Lookup{}, false
	}
	if byUsername {
		return node.Lookup{User: value}, true
	}
	return node.Lookup{Attribute: attribute, Value: value, IsUsername: identity.SameName(value, c.State.GetString(node.KeyUsername))}, true
}

// buildIdentifiedUserLookup returns the query that finds the account of the user whom an earlier
// node has identified, ignoring anything collected since. If no user has been identified, the query
// uses the collected value of the given attribute, the collected username or the existing session's
// user.
func buildIdentifiedUserLookup(c *node.Context, attribute string) (node.Lookup, bool) {
	if c.Ending.User != "" {
		return node.Lookup{User: c.Ending.User}, true
	}
	return buildUserLookup(c, attribute)
}

// findUser loads the user whose attribute matches the value collected during the login (see
// buildUserLookup). It returns errNoUser if there is no such user.
func findUser(c *node.Context, attribute string) (identity.Identity, error) {
	lookup, ok := buildUserLookup(c, attribute)
	return runUserLookup(c, lookup, ok)
}

// findIdentifiedUser loads the user whom an earlier node has identified, or else the user whose
// attribute matches the collected value. It returns errNoUser if there is no such user.
func findIdentifiedUser(c *node.Context, attribute string) (identity.Identity, error) {
	lookup, ok := buildIdentifiedUserLookup(c, attribute)
	return runUserLookup(c, lookup, ok)
}

// runUserLookup loads the user that lookup selects. It returns errNoUser if there is no such user,
// or if ok is false because no lookup could be built.
func runUserLookup(c *node.Context, lookup node.Lookup, ok bool) (identity.Identity, error) {
	if !ok {
		return identity.Identity{}, errNoUser
	}
	found := node.Do(c, lookup)
	if !found.OK {
		return identity.Identity{}, errNoUser
	}
	return found.Identity, nil
}

// readIdentityAttribute reads the node setting identityAttribute, which names the profile attribute
// used to find the user. It also declares the state keys that such a lookup reads.
func readIdentityAttribute(c *node.Config, defaultAttribute string) string {
	attribute := c.String("identityAttribute", "Identity Attribute", node.Default(defaultAttribute))
	c.Inputs(node.KeyAttributes, attribute, node.KeyUsername)
	return attribute
}

// errNoUser ends a login at a node that needs a user but finds none.
var errNoUser = errors.New("the node needs a user, but none has been identified or the user does not exist")

// setIdentifiedUser records user as the login's user, for later nodes and for the session.
func setIdentifiedUser(c *node.Context, user identity.Identity, universalID string) {
	c.Ending.User, c.Ending.UniversalID = user.Name, universalID
	c.State.PutShared(node.KeyUniversalID, universalID)
}

// useAccountName replaces the entered username in the login state with the account's name if the user
// entered something else, such as an email address. Call it only after the password was verified.
func useAccountName(c *node.Context, name string) {
	if entered := c.State.GetString(node.KeyUsername); name != "" && !identity.SameName(entered, name) {
		c.State.ReplaceUsername(entered, name)
	}
}

// findDeviceOwner returns the account of a device that presents the given username. The account has
// another name if it was renamed after the device was registered.
func findDeviceOwner(c *node.Context, kind factor.Kind, name, deviceID string) node.UserResult {
	found := node.Do(c, node.Lookup{User: name})
	isDevice := func(id string) bool { return factor.FormerNameValue(id, "") == factor.FormerNameValue(deviceID, "") }
	if slices.ContainsFunc(factor.DeviceIDs(found.Identity, kind), isDevice) {
		return found
	}
	if renamed := node.Do(c, node.Lookup{Attribute: factor.AttributeFormerNames, Value: factor.FormerNameValue(deviceID, name)}); renamed.OK {
		return renamed
	}
	return found
}

// errTooManyAttempts ends a login whose authenticator is locked after too many wrong codes. No node
// has an outcome for this case, and prompting again would only report a correct code as wrong.
var errTooManyAttempts = node.Refusal{ //nolint:gochecknoglobals // sentinel error
	Reason: node.TooManyAttempts, Text: "too many wrong codes: the authenticator is temporarily locked",
}

// applyProofResult reports whether a checked code or security answer was correct and, if so,
// records method as verified. It returns errTooManyAttempts if the authenticator is locked. A
// locked or disabled account passes here, and is rejected at the end of the journey.
func applyProofResult(c *node.Context, result node.ProofResult, method account.Method) (valid bool, err error) {
	switch result.Verdict {
	case identity.Locked:
		return false, errTooManyAttempts
	case identity.Match, identity.MatchButLocked:
		c.VerifiedDevice(result.Identity.Name, method, result.Device)
		return true, nil
	default:
		return false, nil
	}
}

// randomBytes returns size bytes from the login's random source. purpose describes the bytes in the
// error message.
func randomBytes(c *node.Context, size int, purpose string) ([]byte, error) {
	buf := make([]byte, size)
	if _, err := io.ReadFull(c.Rand, buf); err != nil {
		return nil, fmt.Errorf("generate %s: %w", purpose, err)
	}
	return buf, nil
}

// toAnySlice converts strings to []any, the type in which the login state holds JSON arrays.
func toAnySlice(values []string) []any {
	list := make([]any, len(values))
	for i, value := range values {
		list[i] = value
	}
	return list
}

// toOutcomes converts the outcome names in a node's configuration to tree.Outcome values.
func toOutcomes(names []string) []tree.Outcome {
	outcomes := make([]tree.Outcome, len(names))
	for i, name := range names {
		outcomes[i] = tree.Outcome(name)
	}
	return outcomes
}
