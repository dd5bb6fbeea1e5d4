package memory

import (
	"bytes"
	"encoding/binary"
	"sync"
	"sync/atomic"
)

const (
	// maxDictionaryBytes is the maximum size of a compression dictionary.
	maxDictionaryBytes = 4 << 10
	// minMatchLen is the length in bytes of the shortest substring that compression replaces with a
	// reference into the dictionary, which takes about four bytes. It is also the length of the
	// prefix that is hashed to find such a substring.
	minMatchLen = 6
	// minLearnedLen is the length in bytes of the shortest substring that is added to the
	// compression dictionary. Sessions often share shorter substrings only by chance.
	minLearnedLen  = 12
	prefixHashBits = 12
)

// dictionary is a shared compression dictionary. It holds substrings that many encoded sessions
// have in common, such as realm and property names. A compressed record refers to those substrings
// by offset and length, which almost halves its size.
//
// A dictionary is immutable. Each new dictionary extends the previous one, so it can decompress all
// earlier records.
type dictionary struct {
	data []byte
	// offsets is a hash table for finding substrings in the dictionary. It maps the hash of a
	// substring's first bytes to its offset plus one, so that 0 means no entry. On a hash
	// collision, the earliest offset wins.
	offsets [1 << prefixHashBits]uint16
}

func newDictionary(data []byte) *dictionary {
	d := &dictionary{data: data}
	for i := 0; i+8 <= len(data); i++ {
		if offset := &d.offsets[prefixHash(data[i:])]; *offset == 0 {
			*offset = uint16(i + 1) //nolint:gosec // offsets in a dictionary fit in 16 bits
		}
	}
	return d
}

// prefixHash hashes the first minMatchLen bytes of b, which must be at least 8 bytes long.
func prefixHash(b []byte) uint64 {
	const multiplier = 0x9E3779B97F4A7C15
	return binary.LittleEndian.Uint64(b) << (64 - 8*minMatchLen) * multiplier >> (64 - prefixHashBits)
}

// matchPrefix looks up a prefix of b in the dictionary and returns the offset and size of the
// match. The size is 0 if no match of at least minMatchLen bytes is found.
func (d *dictionary) matchPrefix(b []byte) (offset, size int) {
	if len(b) < 8 {
		return 0, 0
	}
	offset = int(d.offsets[prefixHash(b)]) - 1
	if offset < 0 {
		return 0, 0
	}
	candidate := d.data[offset:]
	for size < len(b) && size < len(candidate) && b[size] == candidate[size] {
		size++
	}
	if size < minMatchLen {
		return 0, 0
	}
	return offset, size
}

// nextMatch finds the first substring of record that is in the dictionary. It returns the number of
// unmatched bytes before it, and the match's dictionary offset and size. The size is 0 if there is
// no match.
func (d *dictionary) nextMatch(record []byte) (literalLen, offset, size int) {
	for literalLen < len(record) {
		if offset, size = d.matchPrefix(record[literalLen:]); size > 0 {
			return literalLen, offset, size
		}
		literalLen++
	}
	return literalLen, 0, 0
}

// compress appends the compressed form of record to dst, and also returns how many bytes had to be
// copied literally. The output alternates between length-prefixed literals and dictionary
// references (offset, length), and ends with a literal.
func (d *dictionary) compress(dst, record []byte) (compressed []byte, literalLen int) {
	for {
		n, offset, size := d.nextMatch(record)
		dst = append(binary.AppendUvarint(dst, uint64(n)), record[:n]...) //nolint:gosec // a length is never negative
		literalLen += n
		if size == 0 {
			return dst, literalLen
		}
		dst = binary.AppendUvarint(dst, uint64(offset)) //nolint:gosec // an offset is never negative
		dst = binary.AppendUvarint(dst, uint64(size))   //nolint:gosec // a size is never negative
		record = record[n+size:]
	}
}

// decompress reverses compress and appends the original record to dst.
func (d *dictionary) decompress(dst, compressed []byte) []byte {
	readUvarint := func() int {
		v, n := binary.Uvarint(compressed)
		compressed = compressed[n:]
		return int(v) //nolint:gosec // compress wrote this value from an int
	}
	for {
		literalLen := readUvarint()
		dst = append(dst, compressed[:literalLen]...)
		if compressed = compressed[literalLen:]; len(compressed) == 0 {
			return dst
		}
		offset := readUvarint()
		dst = append(dst, d.data[offset:offset+readUvarint()]...)
	}
}

// learn returns a copy of d extended with the substrings that two records have in common. It
// returns d itself if there is nothing to add or the result would exceed maxDictionaryBytes.
func (d *dictionary) learn(first, second []byte) *dictionary {
	data := bytes.Clone(d.data)
	firstDict := newDictionary(first)
	for len(second) > 0 {
		literalLen, _, matchLen := d.nextMatch(second)
		for unmatched := second[:literalLen]; len(unmatched) > 0; {
			skipped, _, commonLen := firstDict.nextMatch(unmatched)
			if commonLen >= minLearnedLen {
				data = append(data, unmatched[skipped:skipped+commonLen]...)
			}
			unmatched = unmatched[skipped+commonLen:]
		}
		second = second[literalLen+matchLen:]
	}
	if len(data) == len(d.data) || len(data) > maxDictionaryBytes {
		return d
	}
	return newDictionary(data)
}

// compressor compresses records with a dictionary that it builds from the records it sees.
type compressor struct {
	dictionary       atomic.Pointer[dictionary]
	poorlyCompressed atomic.Uint64 // number of records that barely matched the dictionary

	mu         sync.Mutex
	lastSample []byte // the last poorly compressed record that was sampled
}

func newCompressor() *compressor {
	c := &compressor{}
	c.dictionary.Store(newDictionary(nil))
	return c
}

// compress appends the compressed form of record to dst. A record that compresses poorly may be
// used to extend the dictionary.
func (c *compressor) compress(dst, record []byte) []byte {
	compressed, literalLen := c.dictionary.Load().compress(dst, record)
	if 4*literalLen > 3*len(record) {
		c.maybeLearn(record)
	}
	return compressed
}

func (c *compressor) decompress(dst, compressed []byte) []byte {
	return c.dictionary.Load().decompress(dst, compressed)
}

// maybeLearn samples a poorly compressed record to extend the dictionary. It samples the first 16
// such records and then two consecutive ones in every 64, because some records never have anything
// in common with others.
func (c *compressor) maybeLearn(record []byte) {
	const initialSamples, sampleInterval = 16, 64
	if n := c.poorlyCompressed.Add(1); len(record) > maxDictionaryBytes || n > initialSamples && n%sampleInterval > 1 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dictionary.Store(c.dictionary.Load().learn(c.lastSample, record))
	c.lastSample = bytes.Clone(record)
}
