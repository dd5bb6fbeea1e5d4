package argon2

import (
	"encoding/binary"
	"runtime"

	"golang.org/x/crypto/argon2"
	"golang.org/x/crypto/blake2b"
)

// The words here are those of RFC 9106: memory is as many lanes as there are threads,
// a pass goes through it in four slices, and where a slice meets a lane is a segment.
const (
	slicesPerPass = 4
	blockWords    = 128
	blockSize     = 8 * blockWords // bytes
)

// block is 8 rows of 16 words, and a row is four quarters. They stand quarter by
// quarter: the first ones of all rows, then the second ones. So registers of any width
// can permute rows and columns alike.
type block [blockWords]uint64

// place is where a block has a word that the RFC counts row by row.
func place(word uint32) uint32 {
	row, quarter, inQuarter := word/16, word/4%4, word%4
	return 32*quarter + 4*row + inQuarter
}

// variant is y of the RFC.
type variant uint32

const (
	variantI  variant = 1
	variantID variant = 2
)

type params struct {
	time, memory uint32
	threads      uint8
}

// input is what a key is made of. Secret and data are in the RFC's examples alone.
type input struct {
	password, salt, secret, data []byte
}

// derivation is one key in the making.
type derivation struct {
	kernel  *kernel
	variant variant
	params  params
	pause   func() // called after each slice

	lanes         uint32
	segment, lane uint32 // blocks of each
	memory        []block

	// addresses are random words that say where references are while they must not
	// depend on the password; zero and counter are what they are made of.
	zero, counter, addresses block
}

func newDerivation(k *kernel, v variant, p params) *derivation {
	lanes := uint32(p.threads)
	segment := max(p.memory/(slicesPerPass*lanes), 2)
	return &derivation{kernel: k, variant: v, params: p, pause: runtime.Gosched, lanes: lanes, segment: segment, lane: slicesPerPass * segment}
}

// blocks is how much memory derive needs.
func (d *derivation) blocks() int { return int(d.lane) * int(d.lanes) }

// derive needs no zeroes in memory: it reads no block that it has not written.
func (d *derivation) derive(memory []block, in input, keyLen uint32) []byte {
	d.memory = memory
	d.begin(in, keyLen)
	for pass := range d.params.time {
		for slice := range uint32(slicesPerPass) {
			for lane := range d.lanes {
				d.fill(segment{pass, slice, lane})
			}
			d.pause()
		}
	}
	return d.end(keyLen)
}

// begin makes the first two blocks of each lane from all that goes into the key.
func (d *derivation) begin(in input, keyLen uint32) {
	var seed [blake2b.Size + 8]byte // H0, the number of a block and of a lane
	h, _ := blake2b.New512(nil)
	text := make([]byte, 0, 4*6)
	for _, n := range []uint32{d.lanes, keyLen, d.params.memory, d.params.time, argon2.Version, uint32(d.variant)} {
		text = binary.LittleEndian.AppendUint32(text, n)
	}
	h.Write(text)
	for _, b := range [][]byte{in.password, in.salt, in.secret, in.data} {
		h.Write(binary.LittleEndian.AppendUint32(nil, uint32(len(b)))) //nolint:gosec // nobody has 4 GiB of password
		h.Write(b)
	}
	h.Sum(seed[:0])

	var raw [blockSize]byte
	for lane := range d.lanes {
		binary.LittleEndian.PutUint32(seed[blake2b.Size+4:], lane)
		for i := range uint32(2) {
			binary.LittleEndian.PutUint32(seed[blake2b.Size:], i)
			longHash(raw[:], seed[:])
			b := &d.memory[lane*d.lane+i]
			for word := range uint32(blockWords) {
				b[place(word)] = binary.LittleEndian.Uint64(raw[8*word:])
			}
		}
	}
}

// end makes the key from the last blocks of all lanes.
func (d *derivation) end(keyLen uint32) []byte {
	var raw [blockSize]byte
	for word := range uint32(blockWords) {
		var sum uint64
		for lane := range d.lanes {
			sum ^= d.memory[(lane+1)*d.lane-1][place(word)]
		}
		binary.LittleEndian.PutUint64(raw[8*word:], sum)
	}
	key := make([]byte, keyLen)
	longHash(key, raw[:])
	return key
}

// longHash is H' of the RFC: a hash of any length.
func longHash(out, in []byte) {
	size := binary.LittleEndian.AppendUint32(nil, uint32(len(out))) //nolint:gosec // a block or a key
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

// shortHash fills out, 64 bytes at most.
func shortHash(out []byte, in ...[]byte) {
	h, _ := blake2b.New(len(out), nil) // fails for other sizes alone
	for _, b := range in {
		h.Write(b)
	}
	h.Sum(out[:0])
}

type segment struct{ pass, slice, lane uint32 }

func (d *derivation) fill(s segment) {
	from := uint32(0)
	if s.pass == 0 && s.slice == 0 {
		from = 2 // begin has made these
	}
	switch {
	case d.variant == variantI || s.pass == 0 && s.slice < slicesPerPass/2:
		d.fillByAddresses(s, from)
	case d.lanes == 1:
		d.fillChain(s, from)
	default:
		for i := from; i < d.segment; i++ {
			out, prev := d.at(s, i)
			ref := &d.memory[d.reference(s, i, d.memory[prev][0])]
			d.kernel.fill(&d.memory[out], &d.memory[prev], ref, ref, s.pass > 0)
		}
	}
}

// fillByAddresses fills a segment whose references are known before the blocks are.
func (d *derivation) fillByAddresses(s segment, from uint32) {
	// ahead is how many blocks before its use a reference is asked for.
	const ahead = 2
	d.counter = block{}
	for i, n := range []uint32{s.pass, s.lane, s.slice, d.lane * d.lanes, d.params.time, uint32(d.variant)} {
		d.counter[place(uint32(i))] = uint64(n)
	}
	var refs [blockWords]uint32
	for from < d.segment {
		d.counter[place(6)]++
		d.kernel.fill(&d.addresses, &d.zero, &d.counter, &d.zero, false)
		d.kernel.fill(&d.addresses, &d.zero, &d.addresses, &d.zero, false)
		n := min(blockWords-from%blockWords, d.segment-from)
		for i := range n {
			refs[i] = d.reference(s, from+i, d.addresses[place((from+i)%blockWords)])
		}
		for i := range n {
			out, prev := d.at(s, from+i)
			next := refs[min(i+ahead, n-1)]
			d.kernel.fill(&d.memory[out], &d.memory[prev], &d.memory[refs[i]], &d.memory[next], s.pass > 0)
		}
		from += n
	}
}

// fillChain fills a segment of a lone lane, where each block says what the next one
// refers to.
func (d *derivation) fillChain(s segment, from uint32) {
	for from < d.segment {
		n := min(burst, d.segment-from)
		out, prev := d.at(s, from)
		first, count := d.window(s, from, true)
		d.kernel.chain(&d.memory[out], &d.memory[prev], &d.memory[0],
			uint64(n), uint64(count), uint64(first+count-1), uint64(d.lane), s.pass > 0)
		from += n
	}
}

// at is where a block of a segment is, and the one before it in its lane.
func (d *derivation) at(s segment, index uint32) (out, prev uint32) {
	out = s.lane*d.lane + s.slice*d.segment + index
	if s.slice == 0 && index == 0 {
		return out, out + d.lane - 1
	}
	return out, out - 1
}

// reference is where the block is that random picks for a block of a segment.
func (d *derivation) reference(s segment, index uint32, random uint64) uint32 {
	lane := s.lane
	if s.pass > 0 || s.slice > 0 {
		lane = uint32(random>>32) % d.lanes
	}
	first, count := d.window(s, index, lane == s.lane)
	x := random & 0xffffffff
	x = x * x >> 32
	x = x * uint64(count) >> 32
	return lane*d.lane + (first+count-1-uint32(x))%d.lane
}

// window is what a block of a segment may refer to in a lane, its own or another:
// count blocks from first on, round the lane's end. It is all that was made last but
// for the segments of this slice in other lanes, which are made at the same time.
func (d *derivation) window(s segment, index uint32, own bool) (first, count uint32) {
	if s.pass == 0 {
		count = s.slice * d.segment
	} else {
		first = (s.slice + 1) % slicesPerPass * d.segment
		count = d.lane - d.segment
	}
	switch {
	case own:
		count += index - 1 // not the one before, which is used anyway
	case index == 0:
		count--
	}
	return first, count
}
