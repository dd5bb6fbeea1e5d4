package logins

import (
	"context"

	"sojourn/cluster/placement"
)

// Member is what a member says of itself when another one wants to know how logins go there.
type Member struct {
	ID placement.MemberID `json:"id"`
	// Version is that of its program.
	Version string `json:"version"`
	// Median is how many seconds a login takes there, and Flush one of its disk; nil when there
	// was none lately.
	Median *float64 `json:"median,omitempty"`
	Flush  *float64 `json:"flush,omitempty"`
}

// Members are what all say of themselves. Those of a release that is not asked so are missing.
func (c Cluster) Members(ctx context.Context) map[placement.MemberID]Member {
	all := map[placement.MemberID]Member{}
	answers, _ := c.ask(ctx, question{Member: true}) // this one always answers
	for _, a := range answers {
		if a.Member != nil {
			all[a.Member.ID] = *a.Member
		}
	}
	return all
}
