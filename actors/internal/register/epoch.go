package register

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"math"
	"math/bits"
	"slices"
	"strings"

	"sojourn/cluster/placement"
	"sojourn/internal/codec"
)

// Epoch is a Paxos ballot number, under which one member proposes the records of a login. Epochs
// are unique per member, and a member uses each one for only one takeover (see
// Acceptor.PromiseNextEpoch). The zero Epoch is lower than all others.
type Epoch struct {
	Counter uint64
	// Member is the proposer that owns this epoch. It breaks ties between equal counters.
	Member placement.MemberID
}

// minTakeoverCounter is the lowest epoch counter of a takeover. Counter 1 is reserved for the one
// member that may skip Paxos phase 1 (see InitialEpoch), which is safe only if no lower epoch
// exists.
const minTakeoverCounter = 2

// maxCounter limits the counter of a decoded epoch, so that later takeovers cannot overflow it.
const maxCounter = math.MaxInt64

// InitialEpoch returns the lowest Paxos ballot, with which self can start a login without running
// phase 1. Only the first member of the login's initial replica set may use it.
func InitialEpoch(self placement.MemberID) Epoch { return Epoch{Counter: 1, Member: self} }

// IsZero reports whether e is the zero epoch, which means that nothing was promised or accepted.
func (e Epoch) IsZero() bool { return e == Epoch{} }

// Compare returns a negative number if e is lower than other, zero if they are equal, and a
// positive number otherwise.
func (e Epoch) Compare(other Epoch) int {
	if c := cmp.Compare(e.Counter, other.Counter); c != 0 {
		return c
	}
	return cmp.Compare(e.Member, other.Member)
}

// Next returns a new epoch (Paxos ballot) for the member self that is higher than e and than every
// epoch in seen.
func (e Epoch) Next(self placement.MemberID, seen ...Epoch) Epoch {
	highest := e.Counter
	for _, s := range seen {
		highest = max(highest, s.Counter)
	}
	return Epoch{Counter: max(highest+1, minTakeoverCounter), Member: self}
}

// ReplicaSet lists the members that hold a login's record, in rendezvous hashing order and without
// duplicates. It is immutable.
type ReplicaSet []placement.MemberID

// Has reports whether the member m is in the set.
func (s ReplicaSet) Has(m placement.MemberID) bool { return slices.Contains(s, m) }

// SameMembers reports whether both sets have the same members, in any order.
func (s ReplicaSet) SameMembers(other ReplicaSet) bool {
	if len(s) != len(other) {
		return false
	}
	for _, m := range s {
		if !other.Has(m) {
			return false
		}
	}
	return true
}

// memberMask is a subset of a ReplicaSet: bit i is set if the member at index i is included.
type memberMask uint32

// MaxSetSize is the maximum number of members in a ReplicaSet, which is the number of bits in a
// memberMask.
const MaxSetSize = 32

// maskOf returns the bitmask of the members for which include returns true. A nil function selects
// no member.
func (s ReplicaSet) maskOf(include func(placement.MemberID) bool) memberMask {
	var mask memberMask
	for i, m := range s {
		if include != nil && include(m) {
			mask |= 1 << i
		}
	}
	return mask
}

// addToMask sets the bit of the member m in mask. It does nothing if m is not in the set.
func (s ReplicaSet) addToMask(mask *memberMask, m placement.MemberID) {
	for i, x := range s {
		if x == m {
			*mask |= 1 << i
		}
	}
}

// hasMajority reports whether votes covers more than half of the set. In a set of two, one vote is
// enough if the other member was known to have exited before the vote was requested, because
// the survivor has accepted every committed record.
func (s ReplicaSet) hasMajority(votes, retired memberMask) bool {
	votes &= 1<<len(s) - 1
	n := bits.OnesCount32(uint32(votes))
	return 2*n > len(s) || len(s) == 2 && n == 1 && retired&^votes != 0
}

// Serialize encodes or decodes the epoch: the counter as a varint, then the member ID. decodeID
// decodes that ID; nil selects the default decoder.
func (e *Epoch) Serialize(c *codec.Codec, decodeID MemberDecoder) {
	if c.Serialize(&e.Counter); e.Counter > maxCounter {
		c.Fail("no room for a later epoch")
	}
	serializeMemberID(c, &e.Member, decodeID)
}

// Serialize encodes or decodes the set: the count as a varint, then the member IDs. Decoding
// rejects empty IDs, duplicates and more than MaxSetSize members. An empty set decodes as nil.
func (s *ReplicaSet) Serialize(c *codec.Codec, decodeID MemberDecoder) {
	n := uint64(len(*s))
	if c.Serialize(&n); c.IsEncoding() {
		for i := range *s {
			serializeMemberID(c, &(*s)[i], decodeID)
		}
		return
	}
	if n > MaxSetSize {
		c.Fail("%d members in a set", n)
	}
	if c.Err() != nil || n == 0 {
		return
	}
	*s = make(ReplicaSet, 0, n)
	for range n {
		var m placement.MemberID
		if serializeMemberID(c, &m, decodeID); m == "" || s.Has(m) {
			c.Fail("not a set")
			return
		}
		*s = append(*s, m)
	}
}

// An encoded member ID starts with a varint tag. The empty ID is only tagEmptyID. An ID of 32 hex
// digits is tagHexID followed by 16 bytes. Any other ID of n bytes is n+tagStringID followed by
// those bytes.
const (
	tagEmptyID  = 0
	tagHexID    = 1
	tagStringID = 2
)

const hexIDBytes = 16

// MemberDecoder converts an encoded member ID to a string, and returns "" if the encoding is
// invalid. It must not retain encoded. An implementation can intern the IDs, so that all records
// share one string per member. DecodeMemberID is the implementation without interning.
type MemberDecoder func(encoded []byte) placement.MemberID

// DecodeMemberID decodes one member ID, including its leading tag. It returns "" if the encoding is
// invalid or not canonical.
func DecodeMemberID(encoded []byte) placement.MemberID {
	n, size := binary.Uvarint(encoded)
	if size <= 0 {
		return ""
	}
	id := placement.MemberID(encoded[size:])
	if n == tagHexID && len(id) == hexIDBytes {
		return placement.MemberID(hex.EncodeToString(encoded[size:]))
	}
	if _, isHex := parseHexID(id); isHex || n != uint64(len(id))+tagStringID {
		return ""
	}
	return id
}

// serializeMemberID encodes or decodes the member ID m. Decoding uses decodeID, which can intern
// IDs and so validate each only once, or DecodeMemberID if decodeID is nil.
func serializeMemberID(c *codec.Codec, m *placement.MemberID, decodeID MemberDecoder) {
	if c.IsEncoding() {
		tag := uint64(len(*m)) + tagStringID
		raw, isHex := parseHexID(*m)
		switch {
		case isHex:
			tag = tagHexID
		case *m == "":
			tag = tagEmptyID
		}
		if c.Serialize(&tag); isHex {
			c.SerializeBytes(raw[:])
		} else {
			c.SerializeBytes([]byte(*m))
		}
		return
	}
	encoded := c.Bytes()
	var tag uint64
	switch c.Serialize(&tag); tag {
	case tagEmptyID:
		return
	case tagHexID:
		c.ReadN(hexIDBytes)
	default:
		c.ReadN(int(tag - tagStringID)) //nolint:gosec // Take rejects a negative or oversized length
	}
	if c.Err() != nil {
		return
	}
	if decodeID == nil {
		decodeID = DecodeMemberID
	}
	if *m = decodeID(encoded[:len(encoded)-len(c.Bytes())]); *m == "" {
		c.Fail("not a member")
	}
}

// parseHexID converts a member ID of 32 lowercase hex digits to its 16 bytes. It returns false for
// any other ID.
func parseHexID(m placement.MemberID) (raw [hexIDBytes]byte, ok bool) {
	if len(m) != 2*hexIDBytes || strings.ToLower(string(m)) != string(m) {
		return raw, false
	}
	_, err := hex.Decode(raw[:], []byte(m))
	return raw, err == nil
}
