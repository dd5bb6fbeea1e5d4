package argon2

import (
	"bytes"
	"errors"

	"golang.org/x/crypto/argon2"
)

// kernel is the compression function G of RFC 9106 for one kind of processor. It
// does as it is told without looking: the caller answers for every block being there.
type kernel struct {
	name string
	// fill makes out of prev and ref, which may be out as well, and XORs into it what
	// out had if xor is set. It asks the memory for next, which a later call will read.
	fill func(out, prev, ref, next *block, xor bool)
	// chain makes n blocks of a lone lane, out and those that follow, each from the
	// one before and from one that its first word picks. The first may refer to count
	// blocks, up to the one with index last (which counts on where the lane of size
	// blocks starts again), and each further one to one more.
	chain func(out, prev, lane *block, n, count, last, size uint64, xor bool)
}

// burst is how many blocks a call of chain makes. Nothing interrupts it, and a
// collection of garbage may have to wait for it: some 8 µs.
const burst = 64

var errWrong = errors.New("its output differs from that of golang.org/x/crypto")

// prove compares keys with those of golang.org/x/crypto, which takes a millisecond.
// The parameters let all parts of a kernel work.
func (k *kernel) prove() error {
	password, salt := []byte("correct horse battery staple"), []byte("sixteen bytes...")
	for _, p := range []params{{time: 2, memory: 1024, threads: 1}, {time: 2, memory: 64, threads: 2}} {
		d := newDerivation(k, variantID, p)
		got := d.derive(make([]block, d.blocks()), input{password: password, salt: salt}, 32)
		if !bytes.Equal(got, argon2.IDKey(password, salt, p.time, p.memory, p.threads, 32)) {
			return errWrong
		}
	}
	return nil
}
