package argon2

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"time"

	"golang.org/x/crypto/argon2"
)

// Names of kernels.
const (
	AVX512 = "avx512"
	AVX2   = "avx2"
)

// Kernels are the names of all kernels, whatever this processor has.
func Kernels() []string { return []string{AVX512, AVX2} }

// Config sets up a Hasher.
type Config struct {
	// Without names kernels that are not used. With all of them golang.org/x/crypto
	// does the work.
	Without []string
	// Log is told which kernel is used, and which had to be left out. Required.
	Log *slog.Logger
}

// Hasher derives keys, one for each core at a time: more would only take the caches
// from each other. Whoever comes then waits. Any number of goroutines may use it.
type Hasher struct {
	kernel  *kernel // nil: golang.org/x/crypto
	memory  *memory
	network *network
	every   time.Duration // how far apart pauses are at least
}

// pauseEvery is as long as others wait for a hash without noticing, and as rare as their
// bursts may be: each finds the caches cold, and leaves them so. With half a millisecond
// a login costs a tenth more.
const pauseEvery = 2 * time.Millisecond

// New takes the fastest kernel that this processor has and that proves itself, which
// takes some milliseconds.
func New(c Config) *Hasher { return newHasher(c, kernels()) }

func newHasher(c Config, from []*kernel) *Hasher {
	h := &Hasher{memory: newMemory(runtime.GOMAXPROCS(0)), network: newNetwork(), every: pauseEvery}
	for _, k := range from {
		if slices.Contains(c.Without, k.name) {
			continue
		}
		if err := k.prove(); err != nil {
			c.Log.Error("an optimized Argon2 implementation failed its self-test on this CPU and is disabled", "kernel", k.name, "err", err)
			continue
		}
		h.kernel = k
		break
	}
	c.Log.Debug("selected Argon2 implementation", "kernel", cmp.Or(h.Kernel(), "none"))
	return h
}

// Kernel is the name of the kernel in use, empty for golang.org/x/crypto.
func (h *Hasher) Kernel() string {
	if h.kernel == nil {
		return ""
	}
	return h.kernel.name
}

// Close gives the memory back that no hash uses, and the rest when its hash is done.
func (h *Hasher) Close() {
	h.memory.close()
	h.network.close()
}

// IDKey derives the key of keyLen bytes that golang.org/x/crypto/argon2.IDKey does: time
// passes over memory KiB, in as many lanes as there are threads. It works on all lanes
// itself. Parameters that cannot be are an error, as is the end of ctx while it waits
// for a core.
func (h *Hasher) IDKey(ctx context.Context, password, salt []byte, time, memory uint32, threads uint8, keyLen uint32) ([]byte, error) {
	return h.derive(ctx, variantID, password, salt, params{time, memory, threads}, keyLen)
}

// Key is IDKey with argon2i, for hashes of other systems.
func (h *Hasher) Key(ctx context.Context, password, salt []byte, time, memory uint32, threads uint8, keyLen uint32) ([]byte, error) {
	return h.derive(ctx, variantI, password, salt, params{time, memory, threads}, keyLen)
}

func (h *Hasher) derive(ctx context.Context, v variant, password, salt []byte, p params, keyLen uint32) ([]byte, error) {
	if err := p.check(keyLen); err != nil {
		return nil, err
	}
	if err := h.memory.begin(ctx); err != nil {
		return nil, err
	}
	defer h.memory.end()
	if h.kernel == nil {
		derive := argon2.IDKey
		if v == variantI {
			derive = argon2.Key
		}
		return derive(password, salt, p.time, p.memory, p.threads, keyLen), nil
	}
	d := newDerivation(h.kernel, v, p)
	piece, err := h.memory.take(d.blocks())
	if err != nil {
		return nil, err
	}
	defer h.memory.put(piece)
	resumed := time.Now()
	d.pause = func() {
		if time.Since(resumed) >= h.every {
			h.pause()
			resumed = time.Now()
		}
	}
	return d.derive(piece.blocks, input{password: password, salt: salt}, keyLen), nil
}

// pause lets those go first who have less to do: they would wait for the scheduler to
// interrupt a hash, which takes it 10 ms.
func (h *Hasher) pause() {
	if h.memory.busy() { // else an idle core looks after the network
		h.network.look()
	}
	runtime.Gosched()
}

const (
	// maxMemory is 2 GiB, the most that RFC 9106 recommends, in KiB.
	maxMemory = 2 << 20
	maxKey    = 1 << 20
)

func (p params) check(keyLen uint32) error {
	switch {
	case p.time < 1, p.threads < 1:
		return fmt.Errorf("argon2: %d passes with %d threads: both must be at least 1", p.time, p.threads)
	case p.memory > maxMemory:
		return fmt.Errorf("argon2: %d KiB of memory, the maximum is %d", p.memory, maxMemory)
	case keyLen < 1 || keyLen > maxKey:
		return fmt.Errorf("argon2: key length is %d bytes, must be 1 to %d", keyLen, maxKey)
	}
	return nil
}
