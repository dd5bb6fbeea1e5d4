package logins

import (
	"context"

	"sojourn/cluster/placement"
)

// MemberStatus is the version and recent login latency that a member reports to other members.
type MemberStatus struct {
	ID placement.MemberID `json:"id"`
	// Version is the version of the member's binary.
	Version string `json:"version"`
	// Median is the median duration of a login, and Flush is that of a disk flush, both in seconds.
	// Each is nil if there are no recent measurements.
	Median *float64 `json:"median,omitempty"`
	Flush  *float64 `json:"flush,omitempty"`
	// RoundTrip is the member's network round-trip time in seconds to the leader or, for the
	// leader, to the nearest quorum of voters. It is nil if unknown. ReadIndex is true if the
	// member is too slow for a read lease, and confirms its reads with the leader instead.
	RoundTrip *float64 `json:"roundTrip,omitempty"`
	ReadIndex bool     `json:"readIndex,omitempty"`
}

// MemberStatuses returns the status of every member that responds. Members of releases that do not
// support the request are omitted.
func (c Cluster) MemberStatuses(ctx context.Context) map[placement.MemberID]MemberStatus {
	statuses := map[placement.MemberID]MemberStatus{}
	responses, _ := c.broadcast(ctx, peerRequest{Member: true}) // only the local query can return an error, and a status query never fails
	for _, resp := range responses {
		if resp.Member != nil {
			statuses[resp.Member.ID] = *resp.Member
		}
	}
	return statuses
}
