package logins

import (
	"context"

	"sojourn/http/clientstatus"
)

// clientReport is one member's report about OAuth clients.
type clientReport struct {
	clientstatus.Report

	Member string `json:"member"`
}

// ClientActivity returns the activity of OAuth clients, merged over the members that respond, and
// the names of those members. keys must not be empty.
func (c Cluster) ClientActivity(ctx context.Context, keys []clientstatus.Key) (merged clientstatus.Report, members []string, err error) {
	merged.Clients = make([]clientstatus.Activity, len(keys))
	responses, err := c.broadcast(ctx, peerRequest{Clients: keys})
	for _, resp := range responses {
		if resp.Clients != nil {
			merged.Add(resp.Clients.Report)
			members = append(members, resp.Clients.Member)
		}
	}
	return merged, members, err
}
