package nodes

import (
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// Outcomes of the Retry Limit Decision node.
const (
	outcomeRetry  tree.Outcome = "Retry"
	outcomeReject tree.Outcome = "Reject"
)

// retryLimitDecision is the node that counts how often a login passes through it, and returns
// Reject once the limit is exceeded. The count is stored in the login state.
//
// With saveToUser, the count is also stored in the user's profile, so that it outlives the login.
// The profile's count then decides, unless the user does not exist or the store rejects the update.
// The store increments and checks the count atomically, so concurrent logins cannot exceed the
// limit. While the store is unavailable, no login passes.
//
// Reject resets the profile's count, and so does a successful login: the node adds its ID to
// Ending.ClearRetries, and the engine clears the counters listed there.
type retryLimitDecision struct {
	limit      int
	saveToUser bool
}

// retryLimitDecisionType returns the Retry Limit Decision node type, which limits how often a user
// may try again, for example after a wrong password.
func retryLimitDecisionType() node.Type {
	return node.Type{
		Name:          "RetryLimitDecisionNode",
		Title:         "Retry Limit Decision",
		Help:          describeRetryLimitDecision(),
		CountsRetries: true,
		Inert:         true,
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(string(c.ID)+retryCountSuffix, node.KeyUsername)
			c.Outcomes(outcomeRetry, outcomeReject)
			return retryLimitDecision{
				limit:      c.Int("retryLimit", "Retry Limit", node.Default(3), node.AtLeast(1)),
				saveToUser: c.Bool("incrementUserAttributeOnFailure", "Save Retry Limit to User", node.Default(true)),
			}, nil
		},
	}
}

func describeRetryLimitDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Limits the number of retries, for example after a wrong password or code. " +
			"The node counts how many times the login has passed through it.",
		Attributes: map[string]string{
			"retryLimit": "The number of retries allowed.",
			"incrementUserAttributeOnFailure": "Stores the count in the user's profile, so that a new login does not reset it. " +
				"The stored count is reset by the outcome `Reject` and by a successful login. " +
				"If false, each login has a separate count.",
		},
		Outcomes: map[string]string{
			"Retry":  "The limit has not been reached.",
			"Reject": "All retries have been used.",
		},
		Example: []string{"retryLimit: 3", "then: {Retry: Ask password, Reject: failure}"},
	}
}

// retryCountSuffix is appended to the node ID to form the state key for the number of retries so
// far.
const retryCountSuffix = ".retryCount"

// Process counts one retry and takes the outcome Retry, or takes Reject if all retries have been
// used. If n.saveToUser is set, the count is stored in the user's account, so that it outlives the
// login.
func (n retryLimitDecision) Process(c *node.Context) (node.Action, error) {
	id, key := string(c.ID), string(c.ID)+retryCountSuffix
	count := int(c.State.GetNumber(key))
	if n.saveToUser && c.User() != "" {
		updated := node.Do(c, node.Update{User: c.User(), Change: identity.CountRetry{Node: id, Limit: n.limit}})
		if updated.OK {
			c.Ending.ResetRetriesOnSuccess(id)
			if count = updated.Identity.Retries[id] - 1; count < 0 {
				return node.Goto(outcomeReject), nil
			}
		}
	}
	if count >= n.limit {
		return node.Goto(outcomeReject), nil
	}
	c.State.PutShared(key, count+1)
	return node.Goto(outcomeRetry), nil
}
