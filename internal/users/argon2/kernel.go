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
	// fill computes G(prev, ref) and stores it in out, or XORs it into out if xor is set. The
	// inputs may alias out. It prefetches next, which a later call will read.
	fill func(out, prev, ref, next *block, xor bool)
	// chain computes n consecutive blocks, starting at out, in a single lane of size blocks. Each
	// block depends on the previous block and on a reference block that the previous block's first
	// word selects. The first block's reference window has count blocks and ends at index last,
	// modulo size. The window grows by one with each block.
	chain func(out, prev, lane *block, n, count, last, size uint64, xor bool)
}

// maxChainBlocks limits the blocks that one call of kernel.chain computes. Assembly cannot be
// preempted, so this limits the delay for the garbage collector to about 8 µs.
const maxChainBlocks = 64

var errSelfTestFailed = errors.New("its output differs from that of golang.org/x/crypto")

// selfTest checks that the kernel derives the same keys as golang.org/x/crypto. Its parameters
// exercise all parts of the kernel, and it takes about a millisecond.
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
