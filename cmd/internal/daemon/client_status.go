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
	for _, m := range members {
		if !m.Alive {
			_, m.Name, _ = s.members.describeAbsent(m)
		}
		if !m.Self && !slices.Contains(responded, m.Name) && !s.members.store.Site.IsStandbyStore(m.ID) {
			report.MissingMembers = append(report.MissingMembers, cmp.Or(m.Name, m.ID))
		}
	}
	return report, membersErr
}
