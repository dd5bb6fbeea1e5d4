package argon2

import "golang.org/x/sys/cpu"

// kernels returns the assembly implementations that this CPU and operating system support, fastest
// first.
func kernels() []*kernel {
	var all []*kernel
	if cpu.X86.HasAVX512F {
		all = append(all, &kernel{name: AVX512, fill: fillAVX512, chain: chainAVX512})
	}
	if cpu.X86.HasAVX2 {
		all = append(all, &kernel{name: AVX2, fill: fillAVX2, chain: chainAVX2})
	}
	return all
}

//go:noescape
func fillAVX512(out, prev, ref, next *block, xor bool)

//go:noescape
func chainAVX512(out, prev, lane *block, n, count, last, size uint64, xor bool)

//go:noescape
func fillAVX2(out, prev, ref, next *block, xor bool)

//go:noescape
func chainAVX2(out, prev, lane *block, n, count, last, size uint64, xor bool)
