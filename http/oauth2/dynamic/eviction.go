package dynamic

import (
	"slices"
	"time"

	"sojourn/internal/realm"
)

// protectedClientsPerUser limits how many registered clients one user can protect from eviction by
// being their first user. Without this limit, one account could fill the realm for months.
const protectedClientsPerUser = 20

// planEviction returns the client registrations to delete so that a new one fits within limit: all
// expired ones, and as many others as necessary. ok is false if too few can be evicted.
//
// Unused clients are evicted first, starting with the IP address that registered the most of them, so a
// flood of registrations displaces its own clients.
func planEviction(stored []realm.Registration, limit int, now time.Time) (evict []realm.Registration, ok bool) {
	unusedBySource, usedByUser := registrationGroups{}, registrationGroups{}
	for _, reg := range slices.SortedStableFunc(slices.Values(stored), func(a, b realm.Registration) int { return a.Expires.Compare(b.Expires) }) {
		switch {
		case reg.HasExpired(now):
			evict = append(evict, reg)
		case reg.FirstUser == "":
			unusedBySource[reg.Source] = append(unusedBySource[reg.Source], reg)
		default:
			usedByUser[reg.FirstUser] = append(usedByUser[reg.FirstUser], reg)
		}
	}
	for len(stored)-len(evict) >= limit {
		reg, found := unusedBySource.takeFromLargest(0)
		if !found {
			reg, found = usedByUser.takeFromLargest(protectedClientsPerUser)
		}
		if !found {
			return nil, false
		}
		evict = append(evict, reg)
	}
	return evict, true
}

// registrationGroups holds lists of registrations, each sorted by expiry.
type registrationGroups map[string][]realm.Registration

// takeFromLargest removes and returns the first registration of the largest group, if that group has
// more than keep registrations. Of equally large groups, it picks the one that expires first.
func (g registrationGroups) takeFromLargest(keep int) (realm.Registration, bool) {
	var key string
	var largest []realm.Registration
	for k, group := range g {
		if len(group) > len(largest) || len(group) > 0 && len(group) == len(largest) && group[0].Expires.Before(largest[0].Expires) {
			key, largest = k, group
		}
	}
	if len(largest) <= keep {
		return realm.Registration{}, false
	}
	g[key] = largest[1:]
	return largest[0], true
}
