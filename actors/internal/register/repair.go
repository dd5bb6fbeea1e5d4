package register

import "sojourn/cluster/placement"

// MemberStatus is the state of a cluster member, as the local member currently sees it.
type MemberStatus uint8

// The member statuses, from least to most available. ChooseRepairer depends on this order.
const (
	// Unreachable members are missing from the membership view, but may come back.
	Unreachable MemberStatus = iota
	// Retired members are known to have exited, and never come back.
	Retired
	// Draining members are reachable, but are moving their logins away before they shut down.
	Draining
	// Alive members are reachable and are not shutting down.
	Alive
)

// NeedsRepair reports whether the login with record r needs a new replica set, regardless of which
// member should write it. target is the set that the login would get if it started now. Stubs are
// never repaired.
func NeedsRepair(r *Record, statusOf func(placement.MemberID) MemberStatus, target ReplicaSet) bool {
	return r != nil && !r.IsStub() && needsNewSet(r, statusOf, target)
}

// needsNewSet reports whether the replica set of r must be rewritten, given the ideal set target.
// That is the case if a change of the set is unfinished, the set is smaller than target, or a
// replica is draining or has exited. An unreachable replica is dropped only if target has a
// replacement: it may come back, and a set of two needs as many votes as a set of three. A set of
// live members stays even if target prefers a new member, which moves the login when it receives a
// request for it.
func needsNewSet(r *Record, statusOf func(placement.MemberID) MemberStatus, target ReplicaSet) bool {
	if len(r.PrevReplicas) > 0 {
		return true
	}
	if len(target) == 0 {
		return false
	}
	replacements := 0
	for _, m := range target {
		if !r.Replicas.Has(m) {
			replacements++
		}
	}
	for _, m := range r.Replicas {
		if target.Has(m) {
			continue
		}
		switch statusOf(m) {
		case Draining, Retired:
			return true
		case Unreachable:
			if replacements > 0 {
				return true
			}
		case Alive:
		}
	}
	return len(target) > len(r.Replicas)
}

// ChooseRepairer returns the member that should give the record a new replica set: its leader if
// reachable, otherwise the first alive replica, otherwise the first draining one. It returns "" if
// none is reachable.
//
// That member calls BeginChange or, if a change is in progress, commits r and calls SettleChange.
// Members with different records or views may both act, which is safe and costs one extra round.
func ChooseRepairer(r *Record, statusOf func(placement.MemberID) MemberStatus) placement.MemberID {
	if leader := r.Epoch.Member; statusOf(leader) >= Draining {
		return leader
	}
	for _, status := range []MemberStatus{Alive, Draining} {
		for _, m := range r.Members() {
			if statusOf(m) == status {
				return m
			}
		}
	}
	return ""
}
