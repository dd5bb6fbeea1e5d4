package nodes

import (
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// accountActiveDecision asks whether the journey's user may log in: neither
// inactive nor under a running lock.
type accountActiveDecision struct{}

func accountActiveDecisionType() node.Type {
	return node.Type{
		Name:     "AccountActiveDecisionNode",
		Title:    "Account Active Decision",
		Help:     describeAccountActiveDecision(),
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
			"If the user's account is not found, the login stops with an error.",
	}
}

func (accountActiveDecision) Process(c *node.Context) (node.Action, error) {
	if c.User() == "" {
		return nil, errNobody
	}
	found := node.Do(c, node.Lookup{User: c.User()})
	if !found.OK {
		return nil, errNobody
	}
	return node.BoolOutcome(!found.Identity.Locked(c.Now)), nil
}

// accountLockout makes the journey's user inactive, or active again. A step
// that is run again does so again, which changes nothing more, but for what an
// administrator did in between.
type accountLockout struct{ status identity.Status }

func accountLockoutType() node.Type {
	return node.Type{
		Name:  "AccountLockoutNode",
		Title: "Account Lockout",
		Help:  describeAccountLockout(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername)
			if c.String("lockAction", "Lock Action", node.Default("LOCK"), node.OneOf("LOCK", "UNLOCK")) == "UNLOCK" {
				return accountLockout{identity.Active}, nil
			}
			return accountLockout{identity.Inactive}, nil
		},
	}
}

func describeAccountLockout() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose:  "Locks or unlocks the user's account by setting its status. If the user's account is not found, the login stops with an error.",
		Attributes: map[string]string{
			"lockAction": "`LOCK` disables the account until it is unlocked. `UNLOCK` makes the account active again.",
		},
	}
}

// Unlocks implements node.Unlocker.
func (n accountLockout) Unlocks() bool { return n.status == identity.Active }

func (n accountLockout) Process(c *node.Context) (node.Action, error) {
	if c.User() == "" {
		return nil, errNobody
	}
	if changed := node.Do(c, node.Update{User: c.User(), Change: identity.SetStatus{Status: n.status}}); !changed.OK {
		return nil, errNobody
	}
	return node.Goto(node.Next), nil
}
