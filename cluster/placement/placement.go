// Package placement assigns keys to cluster members by rendezvous hashing.
//
// The package is pure: package cluster publishes a View, and the ranking is a function of that
// view. Members may briefly have different views, and no caller depends on their being equal.
package placement

import (
	"cmp"
	"encoding/binary"
	"hash/fnv"
	"slices"
)

// MemberID identifies one incarnation of a server process. A restarted process gets a new ID.
type MemberID string

// Member describes one server process in the cluster.
type Member struct {
	ID MemberID
	// Name is the display name that the operator chose. It need not be unique.
	Name string
	// Address is the HOST:PORT at which other members reach this member, and is empty for a
	// standalone server. HTTP is the HOST:PORT at which it serves clients.
	Address, HTTP string
	// Store is the ID of the member's data directory. It survives restarts and changes when the
	// disk is replaced. Cluster is the ID of the cluster that the directory belongs to, or zero if
	// it has not joined one.
	Store   string
	Cluster [16]byte
	// Expect is the number of members that must bootstrap a new cluster together, as configured on
	// this member.
	Expect int
	// Protocol is the newest version of the cluster protocol that the member supports.
	Protocol int
	// HeldLevel is the feature level above which the member's configuration keeps the cluster from
	// rising, or 0 if it sets no limit.
	HeldLevel int
	// Draining is true while the member shuts down, and Starting is true until it is ready for
	// work. In both states the member is the last choice for running a login.
	Draining, Starting bool
	// Disk is the member's disk space level: 0 if there is enough space, 1 if new data is rejected,
	// and 2 if all writes are rejected.
	Disk int
	// Zone is the member's availability zone. A member without one counts as a zone of its own.
	Zone string
	// Standby is true for a member of a standby site for disaster recovery. It neither runs logins
	// nor holds replicas of them.
	Standby bool
	// Epoch shows which disaster recovery failover the member's data descends from. Each promotion
	// of a standby site to primary starts a higher epoch. It is 0 if no site was ever promoted.
	Epoch uint64
	// ClockSkewed is true while the member's clock is far from the clocks of most other members.
	// Such a member is not chosen to run logins.
	ClockSkewed bool

	idHash uint64
}

// IsActive reports whether the member can own keys or become the leader: it is not starting up,
// shutting down or on standby, and its clock is right.
func (m *Member) IsActive() bool { return !m.Draining && !m.Starting && !m.Standby && !m.ClockSkewed }

// MayRunLogins reports whether the member may run a login step, if only as a last resort.
func (m *Member) MayRunLogins() bool { return !m.Standby && !m.ClockSkewed }

// View is an immutable snapshot of the members that one member considers alive. The zero View has
// no members.
type View struct {
	Version uint64
	members []Member
	primary []Member // the members that are not on standby
	zoned   bool     // see usesZones
}

// NewView returns a view of the given members, which may be in any order.
func NewView(version uint64, members ...Member) View {
	sorted := slices.Clone(members)
	for i := range sorted {
		h := fnv.New64a()
		h.Write([]byte(sorted[i].ID))
		sorted[i].idHash = h.Sum64()
	}
	slices.SortFunc(sorted, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	primary := slices.DeleteFunc(slices.Clone(sorted), func(m Member) bool { return m.Standby })
	return View{Version: version, members: sorted, primary: primary, zoned: usesZones(primary)}
}

// Members returns a copy of the view's members, sorted by ID.
func (v View) Members() []Member { return slices.Clone(v.members) }

// WithoutStandby returns the view of the members that are not on standby. It does not allocate.
func (v View) WithoutStandby() View {
	v.members = v.primary
	return v
}

// Len returns the number of members in the view.
func (v View) Len() int { return len(v.members) }

// Owner returns the member that ranks first for key by rendezvous hashing, or false if no member
// may run logins. Zones do not affect the owner. Owner does not allocate.
func (v View) Owner(key [16]byte) (Member, bool) {
	var best *Member
	for i := range v.primary {
		if m := &v.primary[i]; m.MayRunLogins() && (best == nil || m.ranksBefore(best, key)) {
			best = m
		}
	}
	if best == nil {
		return Member{}, false
	}
	return *best, true
}

// Protocol is the newest version of the cluster protocol that this release supports. Increase it
// when raft log entries or messages between members gain content that the previous release does not
// understand.
const Protocol = 10

// OldestProtocol is the protocol version of release 0.4.0, the oldest release that can share a
// cluster with this one.
const OldestProtocol = 9

// usualSetSize is the largest replica set that needs no allocation.
const usualSetSize = 8

// Replicas chooses up to n members to hold the replicas of key, and appends their IDs to set, the
// key's owner first. It allocates only if set lacks capacity. Each replica comes from an
// availability zone that has the fewest so far. With three or more zones, it may choose fewer than
// n members, so that a majority of them survives the loss of any zone. Members that are still
// starting are chosen if active members are too few or cover too few zones. Members with a skewed
// clock are chosen last. Members that are shutting down are chosen only if all members are, so that
// writes do not wait for a member that is about to exit. Standby members are never chosen.
func (v View) Replicas(set []MemberID, key [16]byte, n int) []MemberID {
	allDraining := true
	for i := range v.primary {
		allDraining = allDraining && v.primary[i].Draining
	}
	chosen := make([]*Member, 0, usualSetSize)
	for range n {
		best := v.nextReplica(chosen, key, allDraining)
		if best == nil {
			break
		}
		chosen = append(chosen, best)
	}
	if v.zoned {
		chosen = trimToSurviveZoneLoss(chosen)
	}
	for _, m := range chosen {
		set = append(set, m.ID)
	}
	return set
}

// nextReplica returns the best member to add to the chosen replicas of key, or nil if none is left.
// If draining is true, it considers only members that are shutting down, and otherwise only members
// that are not.
func (v View) nextReplica(chosen []*Member, key [16]byte, draining bool) (best *Member) {
	bestPenalty := 0
	for i := range v.primary {
		m := &v.primary[i]
		if m.Draining != draining || slices.Contains(chosen, m) {
			continue
		}
		penalty := 0
		if v.zoned {
			penalty = m.countInZone(chosen)
		}
		if m.ClockSkewed {
			penalty += len(v.primary) // more than any zone's count
		}
		if best == nil || penalty < bestPenalty || penalty == bestPenalty && m.ranksBefore(best, key) {
			best, bestPenalty = m, penalty
		}
	}
	return best
}

// Member returns the member with the given ID, or false if it is not in the view.
func (v View) Member(id MemberID) (Member, bool) {
	i, ok := v.indexOf(id)
	if !ok {
		return Member{}, false
	}
	return v.members[i], true
}

func (v View) indexOf(id MemberID) (int, bool) {
	return slices.BinarySearchFunc(v.members, id, func(m Member, id MemberID) int { return cmp.Compare(m.ID, id) })
}

// Rank returns the members that may run logins, in the order in which to try them for a request
// with the placement key key. The key's owner comes first, followed by the members that hold its
// other replicas. Availability zones alternate, so that a request does not try the members of a
// failed zone one after another. Members that are shutting down or starting come last.
func (v View) Rank(key [16]byte) []Member {
	ranked, active := make([]Member, 0, len(v.primary)), 0
	for i := range v.primary {
		m := &v.primary[i]
		if m.MayRunLogins() {
			ranked = append(ranked, *m)
		}
		if m.IsActive() {
			active++
		}
	}
	slices.SortFunc(ranked, func(a, b Member) int {
		if a.ranksBefore(&b, key) {
			return -1
		}
		return 1
	})
	if v.zoned {
		alternateZones(ranked[:active])
	}
	return ranked
}

// ranksBefore reports whether m ranks higher than other for key. Active members win, then the
// higher score, then the smaller ID.
func (m *Member) ranksBefore(other *Member, key [16]byte) bool {
	if m.IsActive() != other.IsActive() {
		return m.IsActive()
	}
	if a, b := m.score(key), other.score(key); a != b {
		return a > b
	}
	return m.ID < other.ID
}

// score returns the member's rendezvous hashing score for key. The highest score ranks first. The
// splitmix64 finalizer lets every input bit affect every output bit, so IDs that differ in one
// character rank independently.
func (m *Member) score(key [16]byte) uint64 {
	x := binary.LittleEndian.Uint64(key[:8]) ^ binary.LittleEndian.Uint64(key[8:]) ^ m.idHash
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	x ^= x >> 31
	return x
}
