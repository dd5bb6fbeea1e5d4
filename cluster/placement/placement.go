// Package placement says which member owns a key.
//
// It is pure: a View is a value that membership publishes, and Rank is a
// function of it. Views may differ between members for a while; nothing that
// builds on them depends on their being equal.
package placement

import (
	"cmp"
	"encoding/binary"
	"hash/fnv"
	"slices"
)

// MemberID names one run of one process: a restarted process is a new member.
type MemberID string

// Member is a process in the cluster.
type Member struct {
	ID MemberID
	// Name is what its operator calls it; any two members may share one.
	Name string
	// Address is where other members reach it, HTTP where clients do; both
	// HOST:PORT. Address is empty for a member alone.
	Address, HTTP string
	// Store names the member's data folder: it outlives the process, and is
	// another one when the disk was replaced. Cluster is the cluster that the
	// folder belongs to, zero for none yet.
	Store   string
	Cluster [16]byte
	// Expect is how many members are to found a new cluster together, as this
	// one was told.
	Expect int
	// Protocol is the newest version of the protocol between members that it
	// speaks.
	Protocol int
	// Draining members are leaving, Starting ones are not ready yet: both rank
	// last.
	Draining, Starting bool
	// Disk is how full its disk is: 0 if there is room, 1 if nothing new is stored, 2 if
	// nothing is written.
	Disk int

	mix uint64
}

// Settled members neither start nor leave: they can take an office.
func (m *Member) Settled() bool { return !m.Draining && !m.Starting }

// View is the member set as one member sees it at one time. It is never
// mutated. The zero View has no members.
type View struct {
	Version uint64
	members []Member
}

// NewView returns a view of members, in any order.
func NewView(version uint64, members ...Member) View {
	own := slices.Clone(members)
	for i := range own {
		h := fnv.New64a()
		h.Write([]byte(own[i].ID))
		own[i].mix = h.Sum64()
	}
	slices.SortFunc(own, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return View{Version: version, members: own}
}

// Members returns the view's members by id.
func (v View) Members() []Member { return slices.Clone(v.members) }

// Len is the number of members.
func (v View) Len() int { return len(v.members) }

// Owner is the member that ranks first for key; false in an empty view. It
// allocates nothing.
func (v View) Owner(key [16]byte) (Member, bool) {
	if len(v.members) == 0 {
		return Member{}, false
	}
	best := &v.members[0]
	for i := range v.members {
		if m := &v.members[i]; m.before(best, key) {
			best = m
		}
	}
	return *best, true
}

// Protocol is the version of what members say to each other that this release
// speaks. It grows when the stores of members write to their log, or members tell
// each other, what the release before does not know.
const Protocol = AccountSecurity

// Oldest is the protocol of the oldest release whose members this one works with: 0.2.0.
const Oldest = 5

// FifthRelease is the first protocol that releases before the fifth do not speak. What they
// would not read is written for all once every member speaks it.
const FifthRelease = 7

// SeventhRelease is that of the seventh, whose members end with a session what applications were
// given in it.
const SeventhRelease = 8

// AccountSecurity is the protocol of release 0.4.0, whose members record authentication methods and
// check revocation markers.
const AccountSecurity = 9

// AllSpeak reports whether every member speaks a protocol.
func (v View) AllSpeak(protocol int) bool {
	return !slices.ContainsFunc(v.members, func(m Member) bool { return m.Protocol < protocol })
}

// Replicas appends to set the ids of the first n members for key that may hold
// replicas, the first by rank first: those that are neither
// draining nor starting, then, as long as these are too few, those that start: they hold what they are given, and a set of one has no second copy.
// Those that drain are taken only where there is nobody else, for a set is not
// to wait for who is about to go. It allocates nothing but what set lacks in
// capacity.
func (v View) Replicas(set []MemberID, key [16]byte, n int) []MemberID {
	allDrain := !slices.ContainsFunc(v.members, func(m Member) bool { return !m.Draining })
	var last *Member
	for range n {
		var best *Member
		for i := range v.members {
			m := &v.members[i]
			if m.Draining != allDrain || last != nil && !last.before(m, key) { // or taken
				continue
			}
			if best == nil || m.before(best, key) {
				best = m
			}
		}
		if best == nil {
			break
		}
		set = append(set, best.ID)
		last = best
	}
	return set
}

// Member is the view's member of an id; false when it has none.
func (v View) Member(id MemberID) (Member, bool) {
	i, ok := slices.BinarySearchFunc(v.members, id, func(m Member, id MemberID) int { return cmp.Compare(m.ID, id) })
	if !ok {
		return Member{}, false
	}
	return v.members[i], true
}

// Rank returns all members for key by rendezvous hashing: the owner, then its
// standbys. Members that are draining or starting come after all others.
func (v View) Rank(key [16]byte) []Member {
	ranked := slices.Clone(v.members)
	slices.SortFunc(ranked, func(a, b Member) int {
		if a.before(&b, key) {
			return -1
		}
		return 1
	})
	return ranked
}

// before reports whether m ranks before another member for key.
func (m *Member) before(o *Member, key [16]byte) bool {
	if m.Settled() != o.Settled() {
		return m.Settled()
	}
	if a, b := m.score(key), o.score(key); a != b {
		return a > b
	}
	return m.ID < o.ID
}

// score ranks a member for a key, the highest first, by the finaliser of splitmix64: every input
// bit moves every output bit, so that ids which differ in one character rank independently.
func (m *Member) score(key [16]byte) uint64 {
	x := binary.LittleEndian.Uint64(key[:8]) ^ binary.LittleEndian.Uint64(key[8:]) ^ m.mix
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	x ^= x >> 31
	return x
}
