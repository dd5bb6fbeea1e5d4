package nodes

import (
	"errors"
	"fmt"
	"time"

	"sojourn/actors/node"
)

type updateJourneyTimeout struct {
	add   bool
	value time.Duration
}

// updateJourneyTimeoutType returns the Update Journey Timeout node type, which changes how long the
// current login may take.
func updateJourneyTimeoutType() node.Type {
	return node.Type{
		Name:  "UpdateJourneyTimeoutNode",
		Title: "Update Journey Timeout",
		Help:  describeUpdateJourneyTimeout(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			n := updateJourneyTimeout{
				add:   c.String("operation", "Operation", node.Required, node.OneOf("SET", "MODIFY")) == "MODIFY",
				value: c.Minutes("value", "Value", node.Required),
			}
			if !n.add && n.value <= 0 {
				return nil, errors.New("value: SET needs a positive number of minutes")
			}
			return n, nil
		},
	}
}

func describeUpdateJourneyTimeout() node.Help {
	return node.Help{
		Category: node.CategoryFlow,
		Purpose:  "Changes how long the current login may take before it times out.",
		Attributes: map[string]string{
			"operation": "`SET` replaces the timeout with `value`. `MODIFY` adds `value` to the timeout.",
			"value":     "A number of minutes. It must be positive for `SET`, and may be negative for `MODIFY`.",
		},
		Example: []string{"operation: SET", "value: 15"},
	}
}

// Process sets the login's timeout to the configured duration, or adds that duration to it, and
// continues. It returns an error if the resulting timeout is not positive.
func (n updateJourneyTimeout) Process(c *node.Context) (node.Action, error) {
	limit := n.value
	if n.add {
		limit += c.LoginTimeout
	}
	if limit <= 0 {
		return nil, fmt.Errorf("the login timeout of %v is no longer positive after adding %v", c.LoginTimeout, n.value)
	}
	c.Ending.MaxDuration = limit
	return node.Goto(node.Next), nil
}

// TimeLimit returns the configured duration, and whether the node adds it to the login timeout
// instead of replacing the timeout. It implements node.TimeLimiter.
func (n updateJourneyTimeout) TimeLimit() (d time.Duration, adds bool) { return n.value, n.add }
