package argon2

import (
	"encoding/binary"
	"runtime"

	"golang.org/x/crypto/argon2"
	"golang.org/x/crypto/blake2b"
)

// This file uses the terms of RFC 9106. Memory is divided into one lane per thread, and each pass
// over it has four slices. A segment is the part of one lane in one slice.
const (
	slicesPerPass = 4
	blockWords    = 128
	blockSize     = 8 * blockWords // size of a block in bytes
)

// block is an Argon2 block of 8 rows with 16 words each. It is stored by quarter rows: the first
// quarters of all rows, then the second quarters, and so on. This layout lets SIMD registers of any
// width permute both rows and columns.
type block [blockWords]uint64

// wordIndex converts a word's row-major index in RFC 9106 to its index in a block, which is stored
// by quarter rows.
func wordIndex(word uint32) uint32 {
	row, quarter, inQuarter := word/16, word/4%4, word%4
	return 32*quarter + 4*row + inQuarter
}

// variant is the Argon2 type, called y in RFC 9106.
type variant uint32

const (
	variantI  variant = 1
	variantID variant = 2
)

type params struct {
	time, memory uint32
	threads      uint8
}

// input holds the inputs of a derivation. secret and data are used only by the RFC's test vectors.
type input struct {
	password, salt, secret, data []byte
}

// derivation is the state of one Argon2 computation.
type derivation struct {
	kernel  *kernel
	variant variant
	params  params
	yield   func() // called after each slice, to let other goroutines run

	lanes               uint32
	segmentLen, laneLen uint32 // number of blocks in a segment and in a lane
	memory              []block

	// These blocks serve Argon2i addressing, in which the choice of earlier blocks to mix in does
	// not depend on the password. addresses holds the pseudorandom values that make this choice. It
	// is computed from zero, an all-zero block, and counter, which encodes the current position
	// (RFC 9106).
	zero, counter, addresses block
}

func newDerivation(k *kernel, v variant, p params) *derivation {
	lanes := uint32(p.threads)
	segment := max(p.memory/(slicesPerPass*lanes), 2)
	return &derivation{kernel: k, variant: v, params: p, yield: runtime.Gosched, lanes: lanes, segmentLen: segment, laneLen: slicesPerPass * segment}
}

// blockCount returns the number of memory blocks that derive needs.
func (d *derivation) blockCount() int { return int(d.laneLen) * int(d.lanes) }

// derive computes the Argon2 key in the given memory. The memory need not be zeroed, because every
// block is written before it is read.
func (d *derivation) derive(memory []block, in input, keyLen uint32) []byte {
	d.memory = memory
	d.initBlocks(in, keyLen)
	for pass := range d.params.time {
		for slice := range uint32(slicesPerPass) {
			for lane := range d.lanes {
				d.fill(segment{pass, slice, lane})
			}
			d.yield()
		}
	}
	return d.finalize(keyLen)
}

// initBlocks computes the first two blocks of each lane from the parameters and inputs (RFC 9106,
// section 3.2).
func (d *derivation) initBlocks(in input, keyLen uint32) {
	var seed [blake2b.Size + 8]byte // the initial hash H0, followed by a block index and a lane index
	h, _ := blake2b.New512(nil)
	header := make([]byte, 0, 4*6)
	for _, n := range []uint32{d.lanes, keyLen, d.params.memory, d.params.time, argon2.Version, uint32(d.variant)} {
		header = binary.LittleEndian.AppendUint32(header, n)
	}
	h.Write(header)
	for _, b := range [][]byte{in.password, in.salt, in.secret, in.data} {
		h.Write(binary.LittleEndian.AppendUint32(nil, uint32(len(b)))) //nolint:gosec // no input is anywhere near 4 GiB
		h.Write(b)
	}
	h.Sum(seed[:0])

	var raw [blockSize]byte
	for lane := range d.lanes {
		binary.LittleEndian.PutUint32(seed[blake2b.Size+4:], lane)
		for i := range uint32(2) {
			binary.LittleEndian.PutUint32(seed[blake2b.Size:], i)
			longHash(raw[:], seed[:])
			b := &d.memory[lane*d.laneLen+i]
			for word := range uint32(blockWords) {
				b[wordIndex(word)] = binary.LittleEndian.Uint64(raw[8*word:])
			}
		}
	}
}

// finalize computes the key by hashing the XOR of the last blocks of all lanes.
func (d *derivation) finalize(keyLen uint32) []byte {
	var raw [blockSize]byte
	for word := range uint32(blockWords) {
		var sum uint64
		for lane := range d.lanes {
			sum ^= d.memory[(lane+1)*d.laneLen-1][wordIndex(word)]
		}
		binary.LittleEndian.PutUint64(raw[8*word:], sum)
	}
	key := make([]byte, keyLen)
	longHash(key, raw[:])
	return key
}

// longHash fills out with the variable-length hash H' of in (RFC 9106, section 3.3).
func longHash(out, in []byte) {
	size := binary.LittleEndian.AppendUint32(nil, uint32(len(out))) //nolint:gosec // out is at most one block or one key long
	if len(out) <= blake2b.Size {
		shortHash(out, size, in)
		return
	}
	var v [blake2b.Size]byte
	shortHash(v[:], size, in)
	for {
		out = out[copy(out, v[:blake2b.Size/2]):]
		if len(out) <= blake2b.Size {
			shortHash(out, v[:])
			return
		}
		v = blake2b.Sum512(v[:])
	}
}

// shortHash fills out, which has at most 64 bytes, with the BLAKE2b hash of the inputs.
func shortHash(out []byte, in ...[]byte) {
	h, _ := blake2b.New(len(out), nil) // fails only for sizes outside 1 to 64 bytes
	for _, b := range in {
		h.Write(b)
	}
	h.Sum(out[:0])
}

type segment struct{ pass, slice, lane uint32 }

// fill computes all blocks of a segment, with the addressing mode that the Argon2 variant
// prescribes for it.
func (d *derivation) fill(s segment) {
	start := uint32(0)
	if s.pass == 0 && s.slice == 0 {
		start = 2 // initBlocks has already computed the first two blocks
	}
	switch {
	case d.variant == variantI || s.pass == 0 && s.slice < slicesPerPass/2:
		d.fillDataIndependent(s, start)
	case d.lanes == 1:
		d.fillChain(s, start)
	default:
		for i := start; i < d.segmentLen; i++ {
			out, prev := d.blockIndexes(s, i)
			ref := &d.memory[d.referenceIndex(s, i, d.memory[prev][0])]
			d.kernel.fill(&d.memory[out], &d.memory[prev], ref, ref, s.pass > 0)
		}
	}
}

// fillDataIndependent fills a segment with data-independent (Argon2i) addressing. The reference
// blocks are known in advance, so they are prefetched.
func (d *derivation) fillDataIndependent(s segment, start uint32) {
	// While one block is computed, the input of a later block is prefetched into the CPU cache.
	// prefetchDistance is how many blocks later that is.
	const prefetchDistance = 2
	d.counter = block{}
	for i, n := range []uint32{s.pass, s.lane, s.slice, d.laneLen * d.lanes, d.params.time, uint32(d.variant)} {
		d.counter[wordIndex(uint32(i))] = uint64(n)
	}
	var refs [blockWords]uint32
	for start < d.segmentLen {
		d.counter[wordIndex(6)]++
		d.kernel.fill(&d.addresses, &d.zero, &d.counter, &d.zero, false)
		d.kernel.fill(&d.addresses, &d.zero, &d.addresses, &d.zero, false)
		n := min(blockWords-start%blockWords, d.segmentLen-start)
		for i := range n {
			refs[i] = d.referenceIndex(s, start+i, d.addresses[wordIndex((start+i)%blockWords)])
		}
		for i := range n {
			out, prev := d.blockIndexes(s, start+i)
			next := refs[min(i+prefetchDistance, n-1)]
			d.kernel.fill(&d.memory[out], &d.memory[prev], &d.memory[refs[i]], &d.memory[next], s.pass > 0)
		}
		start += n
	}
}

// fillChain fills a segment with data-dependent addressing when there is only one lane. Each block
// determines the reference block for the next one.
func (d *derivation) fillChain(s segment, start uint32) {
	for start < d.segmentLen {
		n := min(maxChainBlocks, d.segmentLen-start)
		out, prev := d.blockIndexes(s, start)
		first, count := d.referenceWindow(s, start, true)
		d.kernel.chain(&d.memory[out], &d.memory[prev], &d.memory[0],
			uint64(n), uint64(count), uint64(first+count-1), uint64(d.laneLen), s.pass > 0)
		start += n
	}
}

// blockIndexes returns the memory index of a segment's block, and that of the preceding block in
// its lane, which wraps around.
func (d *derivation) blockIndexes(s segment, index uint32) (out, prev uint32) {
	out = s.lane*d.laneLen + s.slice*d.segmentLen + index
	if s.slice == 0 && index == 0 {
		return out, out + d.laneLen - 1
	}
	return out, out - 1
}

// referenceIndex returns the memory index of the reference block that the pseudorandom value
// selects for a segment's block (RFC 9106, section 3.4.2).
func (d *derivation) referenceIndex(s segment, index uint32, random uint64) uint32 {
	lane := s.lane
	if s.pass > 0 || s.slice > 0 {
		lane = uint32(random>>32) % d.lanes
	}
	first, count := d.referenceWindow(s, index, lane == s.lane)
	x := random & 0xffffffff
	x = x * x >> 32
	x = x * uint64(count) >> 32
	return lane*d.laneLen + (first+count-1-uint32(x))%d.laneLen
}

// referenceWindow returns the range of blocks in a lane that a segment's block may reference: count
// blocks starting at first, wrapping around at the end of the lane. In other lanes the range
// excludes the current slice, which may be computed concurrently.
func (d *derivation) referenceWindow(s segment, index uint32, sameLane bool) (first, count uint32) {
	if s.pass == 0 {
		count = s.slice * d.segmentLen
	} else {
		first = (s.slice + 1) % slicesPerPass * d.segmentLen
		count = d.laneLen - d.segmentLen
	}
	switch {
	case sameLane:
		count += index - 1 // exclude the previous block, which is always an input anyway
	case index == 0:
		count--
	}
	return first, count
}
