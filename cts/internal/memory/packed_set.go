package memory

import (
	"strings"

	"github.com/google/btree"
)

const (
	// maxBlockBytes is the size above which a block of a PackedSet is split.
	maxBlockBytes = 1024
	// terminator follows each item in a block.
	terminator = "\x00"
)

// PackedSet is an ordered set of strings that contain no zero byte. It concatenates neighboring
// items, so millions of short items take little more memory than their text, and the garbage
// collector has few pointers to follow. It is not safe for concurrent use.
type PackedSet struct {
	blocks *btree.BTreeG[*block]
	bytes  int
}

// block holds a sorted range of a PackedSet's items. The field low is the range's lower bound, and the
// range ends at the next block's low. The first block has an empty low and is never removed.
type block struct{ low, items string }

// NewPackedSet returns an empty set.
func NewPackedSet() *PackedSet {
	const degree = 32
	s := &PackedSet{blocks: btree.NewG(degree, func(a, b *block) bool { return a.low < b.low })}
	s.blocks.ReplaceOrInsert(&block{})
	return s
}

// Bytes returns the total size of the items.
func (s *PackedSet) Bytes() int { return s.bytes }

// locate returns the block in which item belongs, and the offset of the block's first string that is
// not less than item. found is true if that string equals item.
func (s *PackedSet) locate(item string) (b *block, offset int, found bool) {
	s.blocks.DescendLessOrEqual(&block{low: item}, func(candidate *block) bool {
		b = candidate
		return false
	})
	for offset < len(b.items) {
		next, _, _ := strings.Cut(b.items[offset:], terminator)
		if next >= item {
			return b, offset, next == item
		}
		offset += len(next) + len(terminator)
	}
	return b, offset, false
}

// Add adds item, unless the set has it.
func (s *PackedSet) Add(item string) {
	b, offset, found := s.locate(item)
	if found {
		return
	}
	b.items = b.items[:offset] + item + terminator + b.items[offset:]
	s.bytes += len(item) + len(terminator)
	if len(b.items) <= maxBlockBytes {
		return
	}
	middle := len(b.items) / 2
	if middle += strings.Index(b.items[middle:], terminator) + len(terminator); middle < len(b.items) {
		low, _, _ := strings.Cut(b.items[middle:], terminator)
		s.blocks.ReplaceOrInsert(&block{strings.Clone(low), strings.Clone(b.items[middle:])})
		b.items = strings.Clone(b.items[:middle])
	}
}

// Remove removes item, if the set has it.
func (s *PackedSet) Remove(item string) {
	b, offset, found := s.locate(item)
	if !found {
		return
	}
	size := len(item) + len(terminator)
	b.items, s.bytes = b.items[:offset]+b.items[offset+size:], s.bytes-size
	if b.items == "" && b.low != "" {
		s.blocks.Delete(b)
	}
}

// Ascend calls visit in order for each item that is not less than from, until visit returns false.
func (s *PackedSet) Ascend(from string, visit func(item string) bool) {
	first, offset, _ := s.locate(from)
	s.blocks.AscendGreaterOrEqual(first, func(b *block) bool {
		for rest := b.items[offset:]; rest != ""; {
			var item string
			if item, rest, _ = strings.Cut(rest, terminator); !visit(item) {
				return false
			}
		}
		offset = 0
		return true
	})
}
