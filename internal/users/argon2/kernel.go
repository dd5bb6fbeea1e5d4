package argon2

import (
	"bytes"
	"errors"

	"golang.org/x/crypto/argon2"
)

// kernel implements the compression function G of RFC 9106 for one instruction set. It does no
// bounds checks, so the caller must ensure that every block exists.
type kernel struct {
	name string
	// fill applies Argon2's compression function G to the blocks prev and ref. It stores the result
	// in out, or XORs it into out if xor is set. The inputs may alias out. It also prefetches the
	// block next, which a later call will read.
	fill func(out, prev, ref, next *block, xor bool)
	// chain computes n consecutive Argon2 blocks in one call, starting at out. lane points to the
	// row of Argon2's memory that contains them, which is size blocks long. Each block is computed
	// from its predecessor (prev for the first) and from an earlier block, which the predecessor's
	// first word selects from a window of candidates. For the first block, that window has count
	// blocks and ends at the index last, modulo size. The window grows by one with each block.
	chain func(out, prev, lane *block, n, count, last, size uint64, xor bool)
}

// maxChainBlocks limits the blocks that one call of kernel.chain computes. Assembly cannot be
// preempted, so this limits the delay for the garbage collector to about 8 µs.
const maxChainBlocks = 64

var errSelfTestFailed = errors.New("its output differs from that of golang.org/x/crypto")

// selfTest checks that this assembly implementation of Argon2 derives the same keys as
// golang.org/x/crypto. The test parameters exercise all of its code, and the test takes about a
// millisecond.
func (k *kernel) selfTest() error {
	password, salt := []byte("correct horse battery staple"), []byte("sixteen bytes...")
	for _, p := range []params{{time: 2, memory: 1024, threads: 1}, {time: 2, memory: 64, threads: 2}} {
		d := newDerivation(k, variantID, p)
		got := d.derive(make([]block, d.blockCount()), input{password: password, salt: salt}, 32)
		if !bytes.Equal(got, argon2.IDKey(password, salt, p.time, p.memory, p.threads, 32)) {
			return errSelfTestFailed
		}
	}
	return nil
}
