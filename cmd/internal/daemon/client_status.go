package daemon

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"sojourn/actors/catalog"
	"sojourn/cts"
	"sojourn/http/clientstatus"
)

// clientStatuses implements admin.ClientStatuses.
type clientStatuses struct {
	*catalog.Catalog

	members memberAdmin
}

// Activity returns the activity of OAuth clients on all members, and names the members that have not
// reported theirs. Standby members serve no clients, so they are never missing.
func (s clientStatuses) Activity(ctx context.Context, keys []clientstatus.Key) (clientstatus.Report, error) {
	if len(keys) == 0 {
		return clientstatus.Report{}, nil
	}
	var members []cts.Member
	var membersErr error
	var wg sync.WaitGroup
	wg.Go(func() { members, membersErr = s.members.store.Cluster.Members(ctx) })
	report, responded, err := s.members.logins.ClientActivity(ctx, keys)
	wg.Wait()
	if err != nil {
		return report, err
	}
	report.MissingMembers = s.members.nameMissing(members, responded)
	return report, membersErr
}

// nameMissing returns the names of the other members that serve requests and are not among those that have responded.
func (m memberAdmin) nameMissing(members []cts.Member, responded []string) (names []string) {
	for _, other := range members {
		if !other.Alive {
			_, other.Name, _ = m.describeAbsent(other)
		}
		if !other.Self && !slices.Contains(responded, other.Name) && !m.store.Site.IsStandbyStore(other.ID) {
			names = append(names, cmp.Or(other.Name, other.ID))
		}
	}
	return names
}
