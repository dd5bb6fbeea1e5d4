package argon2

import (
	"fmt"
	"math"
	"runtime/debug"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

const hugePage = 2 << 20

// newPiece maps whole huge pages.
func newPiece(blocks int) (*piece, error) {
	size := (blocks*blockSize + hugePage - 1) &^ (hugePage - 1)
	// One more, since the kernel need not begin with a whole one. It stays untouched.
	raw, err := unix.Mmap(-1, 0, size+hugePage, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return nil, fmt.Errorf("argon2: map %d MiB of memory: %w", size>>20, err)
	}
	start := unsafe.Pointer(unsafe.SliceData(raw)) //nolint:gosec // of memory that is mapped
	skip := -uintptr(start) % hugePage
	// Both are wishes: without them hashes are slower, and core dumps larger.
	_ = unix.Madvise(raw[skip:][:size], unix.MADV_HUGEPAGE)
	_ = unix.Madvise(raw, unix.MADV_DONTDUMP)
	reserved := reserve(int64(size))
	return &piece{
		blocks: unsafe.Slice((*block)(unsafe.Add(start, skip)), size/blockSize), //nolint:gosec // all of it within raw
		free: func() {
			reserve(-reserved)
			_ = unix.Munmap(raw) // fails for what is not mapped alone
		},
	}, nil
}

// limit is held by who changes the runtime's memory limit.
var limit sync.Mutex //nolint:gochecknoglobals // there is one limit for the process

// reserve takes bytes off the runtime's memory limit, if there is one, and says how
// many: half of what is left at most, or the collector would do nothing but collect.
// Less than none gives them back.
func reserve(bytes int64) int64 {
	limit.Lock()
	defer limit.Unlock()
	now := debug.SetMemoryLimit(-1)
	if now == math.MaxInt64 {
		return 0
	}
	bytes = min(bytes, now/2)
	debug.SetMemoryLimit(now - bytes)
	return bytes
}
