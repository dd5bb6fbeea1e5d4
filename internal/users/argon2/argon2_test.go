package argon2

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/crypto/argon2"

	"sojourn/internal/testenv"
)

// hashers returns one Hasher for each kernel that this CPU supports.
func hashers(tb testing.TB) map[string]*Hasher {
	tb.Helper()
	all := map[string]*Hasher{}
	for _, k := range kernels() {
		all[k.name] = newHasher(Config{Log: slog.New(slog.DiscardHandler)}, []*kernel{k})
		if all[k.name].Kernel() != k.name {
			tb.Fatalf("kernel %s failed its self-test", k.name)
		}
	}
	for _, h := range all {
		tb.Cleanup(h.Close)
	}
	return all
}

// TestRFC9106Vectors checks the test vectors of RFC 9106, section 5.
func TestRFC9106Vectors(t *testing.T) {
	in := input{
		password: bytes.Repeat([]byte{1}, 32), salt: bytes.Repeat([]byte{2}, 16),
		secret: bytes.Repeat([]byte{3}, 8), data: bytes.Repeat([]byte{4}, 12),
	}
	for _, k := range kernels() {
		for v, want := range map[variant]string{
			variantI:  "c814d9d1dc7f37aa13f0d77f2494bda1c8de6b016dd388d29952a4c4672b6ce8",
			variantID: "0d640df58d78766c08c037a34a8b53c9d01ef0452d75b65eb52520e96b01e659",
		} {
			d := newDerivation(k, v, params{time: 3, memory: 32, threads: 4})
			if got := hex.EncodeToString(d.derive(make([]block, d.blockCount()), in, 32)); got != want {
				t.Errorf("%s, variant %d: %s, want %s", k.name, v, got, want)
			}
		}
	}
}

// request holds the inputs of one key derivation.
type request struct {
	password, salt []byte
	time, memory   uint32
	threads        uint8
	keyLen         uint32
}

// compare checks that every hasher derives the same keys as golang.org/x/crypto.
func (q request) compare(t *testing.T, all map[string]*Hasher) {
	t.Helper()
	id := argon2.IDKey(q.password, q.salt, q.time, q.memory, q.threads, q.keyLen)
	i := argon2.Key(q.password, q.salt, q.time, q.memory, q.threads, q.keyLen)
	for name, h := range all {
		if got, err := h.IDKey(t.Context(), q.password, q.salt, q.time, q.memory, q.threads, q.keyLen); err != nil || !bytes.Equal(got, id) {
			t.Errorf("%s: IDKey of %+v = %x, %v; want %x", name, q, got, err, id)
		}
		if got, err := h.Key(t.Context(), q.password, q.salt, q.time, q.memory, q.threads, q.keyLen); err != nil || !bytes.Equal(got, i) {
			t.Errorf("%s: Key of %+v = %x, %v; want %x", name, q, got, err, i)
		}
	}
}

// TestKeysMatchXCrypto compares keys with those of golang.org/x/crypto, for random parameters.
func TestKeysMatchXCrypto(t *testing.T) {
	all := hashers(t)
	r := rand.New(rand.NewPCG(3, 4))
	text := func(most int) []byte {
		b := make([]byte, r.IntN(most+1))
		for i := range b {
			b[i] = byte(r.Uint32())
		}
		return b
	}
	for n := range testenv.ChooseSize(10_000, 60) {
		q := request{
			password: text(300), salt: text(64), keyLen: 1 + r.Uint32N(200),
			time: 1 + r.Uint32N(4), memory: r.Uint32N(1 << r.UintN(12)), threads: 1,
		}
		if n%3 == 0 {
			q.threads += uint8(r.UintN(8))
		}
		if n%1000 == 999 {
			q.memory += 1 << 16
		}
		if q.compare(t, all); t.Failed() {
			return
		}
	}
}

func FuzzAgainstCrypto(f *testing.F) {
	all := hashers(f)
	f.Add([]byte("password"), []byte("somesalt"), uint16(64), uint8(1), uint8(0), uint8(32))
	f.Add([]byte{}, []byte{}, uint16(0), uint8(0), uint8(1), uint8(0))
	f.Add([]byte("x"), []byte("y"), uint16(1036), uint8(32), uint8(0), uint8(64)) // segments that need more than one address block
	f.Add([]byte("x"), []byte("y"), uint16(65), uint8(0), uint8(2), uint8(95))
	f.Fuzz(func(t *testing.T, password, salt []byte, memory uint16, time, threads, keyLen uint8) {
		if memory %= 2048; time%32 > 0 { // keep most inputs cheap
			memory %= 64
		}
		request{password, salt, 1 + uint32(time%3), uint32(memory), 1 + threads%4, 1 + uint32(keyLen)}.compare(t, all)
	})
}

func TestParametersAreChecked(t *testing.T) {
	all := hashers(t)
	all["none"] = newHasher(Config{Log: slog.New(slog.DiscardHandler)}, nil)
	for name, h := range all {
		for what, q := range map[string]request{
			"no pass":         {time: 0, memory: 64, threads: 1, keyLen: 32},
			"no thread":       {time: 1, memory: 64, threads: 0, keyLen: 32},
			"too much memory": {time: 1, memory: 1<<32 - 1, threads: 1, keyLen: 32},
			"no key":          {time: 1, memory: 64, threads: 1, keyLen: 0},
			"too long a key":  {time: 1, memory: 64, threads: 1, keyLen: 1<<32 - 1},
		} {
			if key, err := h.IDKey(t.Context(), nil, nil, q.time, q.memory, q.threads, q.keyLen); err == nil {
				t.Errorf("%s: %s: got a key of %d bytes, want an error", name, what, len(key))
			}
		}
	}
}

// TestSelfTestSkipsBrokenKernel breaks the fastest kernel in several ways. Each time, the self-test at startup must detect it
// and fall back to the next kernel, so that keys are correct.
func TestSelfTestSkipsBrokenKernel(t *testing.T) {
	have := kernels()
	if len(have) == 0 {
		t.Skip("no kernel supports this CPU")
	}
	good := have[0]
	for name, wrong := range map[string]kernel{
		"a bit of a block": {fill: func(out, prev, ref, next *block, xor bool) {
			good.fill(out, prev, ref, next, xor)
			out[77] ^= 1 << 40
		}, chain: good.chain},
		"the second pass": {fill: func(out, prev, ref, next *block, _ bool) {
			good.fill(out, prev, ref, next, false)
		}, chain: good.chain},
		"the last word of a chain": {fill: good.fill, chain: func(out, prev, lane *block, n, count, last, size uint64, xor bool) {
			good.chain(out, prev, lane, n, count, last, size, xor)
			out[127]++
		}},
		"a reference": {fill: good.fill, chain: func(out, prev, lane *block, n, count, last, size uint64, xor bool) {
			good.chain(out, prev, lane, n, count-1, last, size, xor)
		}},
		"the end of a lane": {fill: good.fill, chain: func(out, prev, lane *block, n, count, last, size uint64, xor bool) {
			good.chain(out, prev, lane, n, count, last%size, size, xor)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			wrong.name = "wrong"
			var log bytes.Buffer
			h := newHasher(Config{Log: slog.New(slog.NewTextHandler(&log, nil))}, append([]*kernel{&wrong}, have[1:]...))
			defer h.Close()
			if h.Kernel() == wrong.name || !strings.Contains(log.String(), "level=ERROR") || !strings.Contains(log.String(), "kernel=wrong") {
				t.Errorf("kernel %q is used; the log has %q", h.Kernel(), &log)
			}
			request{[]byte("password"), []byte("somesalt"), 2, 256, 1, 32}.compare(t, map[string]*Hasher{name: h})
		})
	}
}

func TestKernelsAreTurnedOff(t *testing.T) {
	have := kernels()
	for n := range len(have) + 1 {
		var without []string
		want := ""
		for i, k := range have {
			if i < n {
				without = append(without, k.name)
			} else if i == n {
				want = k.name
			}
		}
		h := New(Config{DisabledKernels: without, Log: slog.New(slog.DiscardHandler)})
		defer h.Close()
		if got := h.Kernel(); got != want {
			t.Errorf("without %v: kernel %q, want %q", without, got, want)
		}
		request{[]byte("password"), []byte("somesalt"), 1, 64, 2, 32}.compare(t, map[string]*Hasher{want: h})
	}
}

// TestConcurrentHashes computes hashes of several sizes concurrently, while the garbage collector runs and idle buffers are
// freed.
func TestConcurrentHashes(t *testing.T) {
	for name, h := range hashers(t) {
		var group sync.WaitGroup
		for n := range 2*runtime.GOMAXPROCS(0) + 1 {
			group.Go(func() {
				for i := range 5 {
					q := request{fmt.Append(nil, n), fmt.Append(nil, "salt", i), 2, uint32(64 << i), 1, 32}
					got, err := h.IDKey(t.Context(), q.password, q.salt, q.time, q.memory, q.threads, q.keyLen)
					runtime.GC()
					if want := argon2.IDKey(q.password, q.salt, q.time, q.memory, q.threads, q.keyLen); err != nil || !bytes.Equal(got, want) {
						t.Errorf("%s: %+v: %x, %v; want %x", name, q, got, err, want)
					}
					h.memory.mu.Lock()
					free := append([]*buffer(nil), h.memory.free...)
					h.memory.mu.Unlock()
					for _, p := range free {
						h.memory.freeIfIdle(p)
					}
				}
			})
		}
		group.Wait()
	}
}

// TestHashYieldsToOtherGoroutines checks that with GOMAXPROCS=1, another goroutine runs between the slices of a hash.
func TestHashYieldsToOtherGoroutines(t *testing.T) {
	all := hashers(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var turns atomic.Int64
	ctx, stop := context.WithCancel(t.Context())
	var other sync.WaitGroup
	other.Go(func() {
		for ctx.Err() == nil {
			turns.Add(1)
			runtime.Gosched()
		}
	})
	for name, h := range all {
		h.yieldInterval = 0
		before := turns.Load()
		if _, err := h.IDKey(ctx, []byte("password"), []byte("somesalt"), 2, 256, 1, 32); err != nil {
			t.Error(err)
		}
		if n := turns.Load() - before; n < 2*slicesPerPass-1 {
			t.Errorf("%s: the other goroutine ran only %d times during two passes", name, n)
		}
	}
	stop()
	other.Wait()
}

func TestContextEndsTheWait(t *testing.T) {
	h := New(Config{Log: slog.New(slog.DiscardHandler)})
	defer h.Close()
	for range cap(h.memory.slots) {
		if err := h.memory.acquireSlot(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	gone := errors.New("the client went away")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(gone)
	if _, err := h.IDKey(ctx, []byte("password"), []byte("somesalt"), 1, 64, 1, 32); !errors.Is(err, gone) {
		t.Errorf("with all slots in use: got %v, want the context's cause", err)
	}
	h.memory.releaseSlot()
	for range 20 { // a canceled context does not matter if there is no wait
		if _, err := h.IDKey(ctx, []byte("password"), []byte("somesalt"), 1, 64, 1, 32); err != nil {
			t.Fatalf("with a free slot: got %v, want no error", err)
		}
	}
}

// BenchmarkHash derives keys sequentially, with the parameters that new passwords get.
func BenchmarkHash(b *testing.B) {
	for name, h := range hashers(b) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				if _, err := h.IDKey(b.Context(), []byte("password"), []byte("sixteen bytes..."), 2, 19456, 1, 32); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
