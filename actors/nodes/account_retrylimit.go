package nodes

import (
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// Outcomes of a Retry Limit Decision.
const (
	retry  tree.Outcome = "Retry"
	reject tree.Outcome = "Reject"
)

// retryLimitDecision counts its passes and sends the user away after the
// limit. The count is kept in the state, and on the user as well when it is to
// outlive the journey: then the user's count decides, unless there is no such
// user or the store does not take it. The store counts and decides in one
// change, so that passes at the same time are never more than the limit; a
// store that is away lets nobody pass. A reject resets the user's count. So
// does a success of the tree: for that the node leaves its id in
// Ending.ClearRetries, and the engine clears the counters named there.
type retryLimitDecision struct {
	limit  int
	onUser bool
}

func retryLimitDecisionType() node.Type {
	return node.Type{
		Name:          "RetryLimitDecisionNode",
		Title:         "Retry Limit Decision",
		Help:          describeRetryLimitDecision(),
		CountsRetries: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(string(c.ID)+retryCount, node.KeyUsername)
			c.Outcomes(retry, reject)
			return retryLimitDecision{
				limit:  c.Int("retryLimit", "Retry Limit", node.Default(3), node.AtLeast(1)),
				onUser: c.Bool("incrementUserAttributeOnFailure", "Save Retry Limit to User", node.Default(true)),
			}, nil
		},
	}
}

func describeRetryLimitDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Limits the number of retries, for example after a wrong password or code. " +
			"Retry Limit Decision counts how many times the login has passed through the node.",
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

// retryCount is the suffix to the node's id under which the state has the count
// of earlier passes.
const retryCount = ".retryCount"

func (n retryLimitDecision) Process(c *node.Context) (node.Action, error) {
	id, key := string(c.ID), string(c.ID)+retryCount
	count := int(c.State.GetNumber(key))
	if n.onUser && c.User() != "" {
		counted := node.Do(c, node.Update{User: c.User(), Change: identity.CountRetry{Node: id, Limit: n.limit}})
		if counted.OK {
			c.Ending.ResetRetriesOnSuccess(id)
			if count = counted.Identity.Retries[id] - 1; count < 0 {
				return node.Goto(reject), nil
			}
		}
	}
	if count >= n.limit {
		return node.Goto(reject), nil
	}
	c.State.PutShared(key, count+1)
	return node.Goto(retry), nil
}
