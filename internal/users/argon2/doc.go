// Package argon2 implements the Argon2 key derivation function (RFC 9106). Its output is identical
// to that of golang.org/x/crypto/argon2, and it takes a fifth of the time.
//
// The speed comes from kernels (assembly implementations of the compression function) for AVX-512
// and AVX2, and from reusing memory between hashes. On other CPUs the package falls back to
// golang.org/x/crypto, which has assembly for SSE4.1 and LoongArch. There is no well-maintained Go
// implementation that uses NEON on ARM.
//
// # Self-test
//
// A faulty kernel would lock users out, or store hashes that no other implementation can verify.
// New therefore compares each kernel's output with golang.org/x/crypto before using it, and logs
// and skips a kernel that differs. [Config].DisabledKernels turns kernels off by name. The tests
// compare millions of random blocks and thousands of random parameter sets, for every kernel that
// the CPU supports. They have run only on AMD Zen 5, so on Intel and older AMD CPUs the self-test
// at startup is the only protection.
//
// # Scheduling
//
// A hash occupies a core for milliseconds, which would delay short requests. It therefore yields to
// runnable goroutines every 2 ms. When all cores are hashing, it also makes the Go runtime poll the
// network every 4 ms. The runtime would otherwise poll only when a core is idle, or every 10 to 20
// ms.
//
// # Memory
//
// Each core has one reusable buffer outside the Go heap, in huge pages if the system has them.
// Allocating a buffer for each hash would cost a quarter of the hash's time and trigger a garbage
// collection every few logins. A buffer is returned to the system after 30 seconds without use. Its
// size is subtracted from the runtime's memory limit (GOMEMLIMIT), so that the process and its
// container stay within their limits.
//
// Buffers are not wiped after a hash, which would take 8% more time. An attacker who can read a
// buffer can test guesses for that one password cheaply, until the buffer is reused or freed.
// However, an attacker who can read the process's memory can also find the password itself in the
// remains of the request. Buffers are excluded from core dumps.
package argon2
