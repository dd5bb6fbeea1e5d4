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

// The names of the kernels, which are assembly implementations of Argon2's compression function.
const (
	AVX512 = "avx512"
	AVX2   = "avx2"
)

// Kernels returns the names of all assembly implementations, including those that this CPU does not
// support.
func Kernels() []string { return []string{AVX512, AVX2} }

// Config configures a Hasher.
type Config struct {
	// DisabledKernels names the assembly implementations that must not be used. If all are
	// disabled, golang.org/x/crypto is used.
	DisabledKernels []string
	// Log receives the selected implementation and any self-test failures. Required.
	Log *slog.Logger
}

// Hasher derives Argon2 keys. It runs at most one derivation per core, because more would only
// compete for CPU caches; further callers wait. It is safe for concurrent use.
type Hasher struct {
	kernel        *kernel // nil if golang.org/x/crypto is used instead of assembly
	memory        *bufferPool
	poller        *netPoller
	yieldInterval time.Duration // minimum time that a hash runs before it yields to other goroutines
}

// defaultYieldInterval is how often a hash yields the CPU. It is short enough that other requests
// do not notice the wait, and long enough to limit the cache misses that each switch causes. With
// 0.5 ms, a login costs 10% more.
const defaultYieldInterval = 2 * time.Millisecond

// New returns a Hasher that uses the fastest assembly implementation that this CPU supports and
// that passes a self-test. The self-test takes a few milliseconds.
func New(c Config) *Hasher { return newHasher(c, kernels()) }

// newHasher returns a Hasher that uses the first assembly implementation in candidates that is not
// disabled and passes its self-test. If there is none, the Hasher uses golang.org/x/crypto.
func newHasher(c Config, candidates []*kernel) *Hasher {
	h := &Hasher{memory: newBufferPool(runtime.GOMAXPROCS(0)), poller: newNetPoller(), yieldInterval: defaultYieldInterval}
	for _, k := range candidates {
		if slices.Contains(c.DisabledKernels, k.name) {
			continue
		}
		if err := k.selfTest(); err != nil {
			c.Log.Error("an optimized Argon2 implementation failed its self-test on this CPU and is disabled", "kernel", k.name, "err", err)
			continue
		}
		h.kernel = k
		break
	}
	c.Log.Debug("selected Argon2 implementation", "kernel", cmp.Or(h.Kernel(), "none"))
	return h
}

// Kernel returns the name of the assembly implementation in use, or "" if golang.org/x/crypto is
// used.
func (h *Hasher) Kernel() string {
	if h.kernel == nil {
		return ""
	}
	return h.kernel.name
}

// Close frees all idle buffers. Buffers that are in use are freed when their hash completes.
func (h *Hasher) Close() {
	h.memory.close()
	h.poller.close()
}

// IDKey derives the same Argon2id key as golang.org/x/crypto/argon2.IDKey. memory is in KiB. The
// assembly implementations compute all lanes on the calling goroutine. IDKey returns an error if
// the parameters are invalid, or if ctx ends while it waits for a core.
func (h *Hasher) IDKey(ctx context.Context, password, salt []byte, time, memory uint32, threads uint8, keyLen uint32) ([]byte, error) {
	return h.derive(ctx, variantID, password, salt, params{time, memory, threads}, keyLen)
}

// Key is like IDKey but uses Argon2i. It is needed for hashes imported from other systems.
func (h *Hasher) Key(ctx context.Context, password, salt []byte, time, memory uint32, threads uint8, keyLen uint32) ([]byte, error) {
	return h.derive(ctx, variantI, password, salt, params{time, memory, threads}, keyLen)
}

// derive validates the parameters, waits for a free core, and computes an Argon2 key with the
// selected implementation.
func (h *Hasher) derive(ctx context.Context, v variant, password, salt []byte, p params, keyLen uint32) ([]byte, error) {
	if err := p.check(keyLen); err != nil {
		return nil, err
	}
	if err := h.memory.acquireSlot(ctx); err != nil {
		return nil, err
	}
	defer h.memory.releaseSlot()
	if h.kernel == nil {
		derive := argon2.IDKey
		if v == variantI {
			derive = argon2.Key
		}
		return derive(password, salt, p.time, p.memory, p.threads, keyLen), nil
	}
	d := newDerivation(h.kernel, v, p)
	buf, err := h.memory.get(d.blockCount())
	if err != nil {
		return nil, err
	}
	defer h.memory.put(buf)
	resumed := time.Now()
	d.yield = func() {
		if time.Since(resumed) >= h.yieldInterval {
			h.yield()
			resumed = time.Now()
		}
	}
	return d.derive(buf.blocks, input{password: password, salt: salt}, keyLen), nil
}

// yield lets other goroutines run during a hash. They would otherwise wait up to 10 ms for the
// scheduler to preempt it.
func (h *Hasher) yield() {
	if h.memory.allSlotsBusy() { // if any core is idle, the Go runtime polls the network by itself
		h.poller.poll()
	}
	runtime.Gosched()
}

const (
	// maxMemoryKiB is the largest Argon2 memory parameter that is accepted. It equals 2 GiB, the
	// most that RFC 9106 recommends.
	maxMemoryKiB = 2 << 20
	maxKeyBytes  = 1 << 20
)

// check returns an error if the Argon2 passes, threads, memory or key length are out of range.
func (p params) check(keyLen uint32) error {
	switch {
	case p.time < 1, p.threads < 1:
		return fmt.Errorf("argon2: %d passes with %d threads: both must be at least 1", p.time, p.threads)
	case p.memory > maxMemoryKiB:
		return fmt.Errorf("argon2: %d KiB of memory, the maximum is %d", p.memory, maxMemoryKiB)
	case keyLen < 1 || keyLen > maxKeyBytes:
		return fmt.Errorf("argon2: key length is %d bytes, must be 1 to %d", keyLen, maxKeyBytes)
	}
	return nil
}
