// Package argon2 derives keys from passwords (RFC 9106), as golang.org/x/crypto/argon2
// does and byte for byte the same, in a fifth of its time.
//
// What makes it fast are kernels in assembly for AVX-512 and AVX2, and memory that is
// kept from one hash to the next. Where a processor has neither, golang.org/x/crypto
// does the work. It has assembly for SSE4.1 and LoongArch; for ARM there is no
// well-kept package in Go that uses NEON.
//
// # What guards the kernels
//
// A wrong kernel would lock users out, or store hashes that nothing else verifies. So
// New compares the keys of each with those of golang.org/x/crypto before it is used,
// leaves out one that differs, and says so in the log; [Config].Without turns kernels
// off by name. The tests compare millions of random blocks and thousands of random
// parameters, with every kernel that the processor has. They have run on AMD's Zen 5
// alone: on Intel's processors and older ones of AMD the comparison at the start is what
// stands between a fault and the users.
//
// # Others
//
// A hash that takes a core for milliseconds would keep short work waiting. Every 2 ms it
// lets those go first who can run, and every 4 ms, when all cores hash, those whose
// connections have something for them as well: Go's runtime looks at these only when a
// core has nothing to do, or 10 to 20 ms have passed.
//
// # Memory
//
// Each core has one piece, in huge pages where the system has them, outside of Go's
// heap: a new one for each hash would cost a quarter of its time and bring a collection
// of garbage every few logins. A piece goes back to the system when it was not used for
// half a minute. What is held is taken off the runtime's memory limit (GOMEMLIMIT),
// so that process and container keep to theirs.
//
// Memory is not wiped after a hash, which would take 8 % more time. Whoever can read
// it can try passwords of that one login without paying for the hash, until the next
// hash overwrites it or it goes back. But who can read this process's memory finds the
// password itself, in what is left of the request. Pieces stay out of core dumps.
package argon2
