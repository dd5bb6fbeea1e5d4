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
	"sojourn/internal/octets"
)

// Epoch is the number under which one member writes a journey's records. No
// two members share one, and a member uses one for one take-over only: it
// draws it with Slot.Campaign. The zero Epoch is before all others.
type Epoch struct {
	Counter uint64
	// Member wrote, or means to write, under this epoch. It orders epochs of
	// one counter.
	Member placement.MemberID
}

// firstTakeover is the lowest counter of a take-over. Counter 1 belongs to the
// one member that may begin without asking (First): whatever is lower than its
// epoch must not exist.
const firstTakeover = 2

// maxCounter leaves room for take-overs after any epoch that can be received.
const maxCounter = math.MaxInt64

// First is the epoch under which the first member of a journey's first set
// begins it without asking anybody. Nobody else may use counter 1.
func First(self placement.MemberID) Epoch { return Epoch{Counter: 1, Member: self} }

// IsZero says that nobody has promised or written anything.
func (e Epoch) IsZero() bool { return e == Epoch{} }

// Compare orders epochs: negative if e is before o.
func (e Epoch) Compare(o Epoch) int {
	if c := cmp.Compare(e.Counter, o.Counter); c != 0 {
		return c
	}
	return cmp.Compare(e.Member, o.Member)
}

// Next is an epoch of self that comes after e and all that were seen.
func (e Epoch) Next(self placement.MemberID, seen ...Epoch) Epoch {
	top := e.Counter
	for _, s := range seen {
		top = max(top, s.Counter)
	}
	return Epoch{Counter: max(top+1, firstTakeover), Member: self}
}

// Set is the members that hold a journey, sorted by rank; none stands in it
// twice. It is never mutated.
type Set []placement.MemberID

// Has says whether m is in s.
func (s Set) Has(m placement.MemberID) bool { return slices.Contains(s, m) }

// Same says whether s and o have the same members, in any order.
func (s Set) Same(o Set) bool {
	if len(s) != len(o) {
		return false
	}
	for _, m := range s {
		if !o.Has(m) {
			return false
		}
	}
	return true
}

// marks are some members of a set: bit i is its member i.
type marks uint32

// MaxSet is how many members a set may have.
const MaxSet = 32

// marked marks those of whom have is true; nil: nobody.
func (s Set) marked(have func(placement.MemberID) bool) marks {
	var had marks
	for i, m := range s {
		if have != nil && have(m) {
			had |= 1 << i
		}
	}
	return had
}

// mark adds m to the marks if it is in s.
func (s Set) mark(had *marks, m placement.MemberID) {
	for i, x := range s {
		if x == m {
			*had |= 1 << i
		}
	}
}

// majority says whether the marked are more than half of s. Of a pair, one is
// enough if the other was certainly dead before it was asked: whatever was
// decided, both have accepted or this one alone.
func (s Set) majority(had, dead marks) bool {
	had &= 1<<len(s) - 1
	n := bits.OnesCount32(uint32(had))
	return 2*n > len(s) || len(s) == 2 && n == 1 && dead&^had != 0
}

// Pass passes an epoch: the counter as a varint, the member.
func (e *Epoch) Pass(f *octets.Codec, names Names) {
	if f.Serialize(&e.Counter); e.Counter > maxCounter {
		f.Fail("no room for a later epoch")
	}
	passMember(f, &e.Member, names)
}

// Pass passes a set: how many as a varint, then the members. A set of more than MaxSet,
// or one with an empty or a doubled member, is refused; one of none is nil.
func (s *Set) Pass(f *octets.Codec, names Names) {
	n := uint64(len(*s))
	if f.Serialize(&n); f.IsEncoding() {
		for i := range *s {
			passMember(f, &(*s)[i], names)
		}
		return
	}
	if n > MaxSet {
		f.Fail("%d members in a set", n)
	}
	if f.Err() != nil || n == 0 {
		return
	}
	*s = make(Set, 0, n)
	for range n {
		var m placement.MemberID
		if passMember(f, &m, names); m == "" || s.Has(m) {
			f.Fail("not a set")
			return
		}
		*s = append(*s, m)
	}
}

// What stands before a member: 0 for the empty one, rawMember before sixteen
// bytes (what the thirty-two hex digits of a process's id say), n+2 before
// any other id of n bytes.
const (
	noMember   = 0
	rawMember  = 1
	textMember = 2
)

const rawSize = 16

// Names gives the id of a member for its encoding, which it does not keep: so
// all records that name a member can share one string. Member is one that
// shares none. An encoding that is none of a member gives the empty id.
type Names func(encoded []byte) placement.MemberID

// Member reads the encoding of a member's id, as Names gets it.
func Member(encoded []byte) placement.MemberID {
	n, size := binary.Uvarint(encoded)
	if size <= 0 {
		return ""
	}
	id := placement.MemberID(encoded[size:])
	if n == rawMember && len(id) == rawSize {
		return placement.MemberID(hex.EncodeToString(encoded[size:]))
	}
	if _, shorter := unhex(id); shorter || n != uint64(len(id))+textMember {
		return ""
	}
	return id
}

// passMember passes an id. With names, one that is read is checked once for each that is new.
func passMember(f *octets.Codec, m *placement.MemberID, names Names) {
	if f.IsEncoding() {
		kind := uint64(len(*m)) + textMember
		raw, short := unhex(*m)
		switch {
		case short:
			kind = rawMember
		case *m == "":
			kind = noMember
		}
		if f.Serialize(&kind); short {
			f.SerializeBytes(raw[:])
		} else {
			f.SerializeBytes([]byte(*m))
		}
		return
	}
	encoded := f.Bytes()
	var kind uint64
	switch f.Serialize(&kind); kind {
	case noMember:
		return
	case rawMember:
		f.ReadN(rawSize)
	default:
		f.ReadN(int(kind - textMember)) //nolint:gosec // nothing is taken for what is no length
	}
	if f.Err() != nil {
		return
	}
	if names == nil {
		names = Member
	}
	if *m = names(encoded[:len(encoded)-len(f.Bytes())]); *m == "" {
		f.Fail("not a member")
	}
}

// unhex reads an id of thirty-two lower-case hex digits.
func unhex(m placement.MemberID) (raw [rawSize]byte, ok bool) {
	if len(m) != 2*rawSize || strings.ToLower(string(m)) != string(m) {
		return raw, false
	}
	_, err := hex.Decode(raw[:], []byte(m))
	return raw, err == nil
}
