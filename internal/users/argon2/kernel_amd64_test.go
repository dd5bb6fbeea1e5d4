package argon2

import (
	"math/rand/v2"
	"testing"
	_ "unsafe" // for go:linkname

	"sojourn/internal/testenv"
)

// processBlock and processBlockXOR are the compression functions of golang.org/x/crypto.

//go:linkname processBlock golang.org/x/crypto/argon2.processBlock
func processBlock(out, in1, in2 *block)

//go:linkname processBlockXOR golang.org/x/crypto/argon2.processBlockXOR
func processBlockXOR(out, in1, in2 *block)

// inPlace returns a copy of b with its words in the order that the kernels use.
func inPlace(b *block) (out block) {
	for word := range uint32(blockWords) {
		out[wordIndex(word)] = b[word]
	}
	return out
}

// TestKernelsMatchXCrypto compares each kernel with golang.org/x/crypto on random blocks.
func TestKernelsMatchXCrypto(t *testing.T) {
	for _, k := range kernels() {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(1, 2))
			random := func() (b block) {
				for i := range b {
					b[i] = r.Uint64()
				}
				return b
			}
			for n := range testenv.ChooseSize(10_000_000, 10_000) {
				prev, ref, want := random(), random(), random()
				p, got := inPlace(&prev), inPlace(&want)
				switch n % 3 {
				case 0:
					q := inPlace(&ref)
					k.fill(&got, &p, &q, &q, false)
					processBlock(&want, &prev, &ref)
				case 1:
					q := inPlace(&ref)
					k.fill(&got, &p, &q, &q, true)
					processBlockXOR(&want, &prev, &ref)
				case 2: // out is also the reference block
					k.fill(&got, &p, &got, &got, false)
					processBlock(&want, &prev, &want)
				}
				if got != inPlace(&want) {
					t.Fatalf("block %d differs", n)
				}
			}
		})
	}
}

// BenchmarkBlock measures the compression of blocks that are in the L1 cache.
func BenchmarkBlock(b *testing.B) {
	for _, k := range kernels() {
		b.Run(k.name, func(b *testing.B) {
			var m [4]block
			for i := 0; b.Loop(); i++ {
				k.fill(&m[(i+1)%4], &m[i%4], &m[(i+2)%4], &m[(i+2)%4], false)
			}
		})
	}
}
