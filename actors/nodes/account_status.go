package nodes

import (
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/internal/users/identity"
)

// accountActiveDecision is the node that checks whether the user may log in: the account must be
// neither disabled nor currently locked out.
type accountActiveDecision struct{}

// accountActiveDecisionType returns the Account Active Decision node type, which checks that the
// user's account is neither disabled nor locked out.
func accountActiveDecisionType() node.Type {
	return node.Type{
		Name:     "AccountActiveDecisionNode",
		Title:    "Account Active Decision",
		Help:     describeAccountActiveDecision(),
		Inert:    true,
		Refusals: node.Refusals{node.False: {Reason: node.AccountInactive, Text: "the account is inactive"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername)
			c.Outcomes(node.True, node.False)
			return accountActiveDecision{}, nil
		},
	}
}

func describeAccountActiveDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Checks whether the user's account is active: neither disabled nor locked out. " +
			"If the account is not found, the login stops with an error.",
	}
}

// Process takes the outcome "true" if the user's account is neither disabled nor locked out, and
// "false" otherwise. An unknown user ends the login with an error.
func (accountActiveDecision) Process(c *node.Context) (node.Action, error) {
	if c.User() == "" {
		return nil, errNoUser
	}
	found := node.Do(c, node.Lookup{User: c.User(), Entered: c.Ending.User == ""})
	if !found.OK {
		return nil, errNoUser
	}
	return node.BoolOutcome(!found.Identity.Locked(c.Now)), nil
}

// accountLockout is the node that disables or re-enables the user's account. A retried step repeats
// the update, which is idempotent but overwrites a status change that an administrator made in
// between.
type accountLockout struct{ status identity.Status }

// accountLockoutType returns the Account Lockout node type, which locks or unlocks the user's
// account by setting its status.
func accountLockoutType() node.Type {
	return node.Type{
		Name:  "AccountLockoutNode",
		Title: "Account Lockout",
		Help:  describeAccountLockout(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername)
			if c.String("lockAction", "Lock Action", node.Default("LOCK"), node.OneOf("LOCK", "UNLOCK")) == "UNLOCK" {
				c.Always(fact.Changes)
				return accountLockout{identity.Active}, nil
			}
			c.Always() // journeys lock an account because its user has failed to prove anything
			return accountLockout{identity.Inactive}, nil
		},
	}
}

func describeAccountLockout() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose:  "Locks or unlocks the user's account by setting its status. If the account is not found, the login stops with an error.",
		Attributes: map[string]string{
			"lockAction": "`LOCK` disables the account until it is unlocked. `UNLOCK` makes the account active again.",
		},
	}
}

// Unlocks reports whether the node is configured to unlock the account rather than lock it. It
// implements node.Unlocker.
func (n accountLockout) Unlocks() bool { return n.status == identity.Active }

// Process sets the user's account to the configured status, active or inactive, and continues. The
// login ends with an error if the account cannot be found or updated.
func (n accountLockout) Process(c *node.Context) (node.Action, error) {
	if c.User() == "" {
		return nil, errNoUser
	}
	if changed := node.Do(c, node.Update{User: c.User(), Change: identity.SetStatus{Status: n.status}}); !changed.OK {
		return nil, errNoUser
	}
	return node.Goto(node.Next), nil
}
