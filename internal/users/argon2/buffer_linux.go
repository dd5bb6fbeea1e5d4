package argon2

import (
	"fmt"
	"math"
	"runtime/debug"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

const hugePageBytes = 2 << 20

// newBuffer maps anonymous memory for the given number of blocks, rounded up and aligned to huge
// pages.
func newBuffer(blocks int) (*buffer, error) {
	size := (blocks*blockSize + hugePageBytes - 1) &^ (hugePageBytes - 1)
	// The buffer must start at a huge page boundary, which mmap does not guarantee. Map one huge
	// page more than needed, so that an aligned range fits inside. The excess is never touched.
	raw, err := unix.Mmap(-1, 0, size+hugePageBytes, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return nil, fmt.Errorf("argon2: map %d MiB of memory: %w", size>>20, err)
	}
	start := unsafe.Pointer(unsafe.SliceData(raw)) //nolint:gosec // the pointer refers to the memory that was just mapped
	skip := -uintptr(start) % hugePageBytes
	// Ask the kernel to back the buffer with huge pages, which speeds up hashing, and to leave it
	// out of core dumps. Both are only hints, so errors are ignored.
	_ = unix.Madvise(raw[skip:][:size], unix.MADV_HUGEPAGE)
	_ = unix.Madvise(raw, unix.MADV_DONTDUMP)
	reserved := reserveMemory(int64(size))
	return &buffer{
		blocks: unsafe.Slice((*block)(unsafe.Add(start, skip)), size/blockSize), //nolint:gosec // the slice lies entirely within the mapping
		free: func() {
			reserveMemory(-reserved)
			_ = unix.Munmap(raw) // fails only for memory that is not mapped
		},
	}, nil
}

// memoryLimitMu serializes changes to the Go runtime's memory limit.
var memoryLimitMu sync.Mutex //nolint:gochecknoglobals // the memory limit is global to the process

// reserveMemory lowers the Go runtime's memory limit, if one is set, to account for memory outside
// the heap. It returns the amount subtracted, which is at most half of the current limit so that
// the garbage collector does not run constantly. A negative argument raises the limit again.
func reserveMemory(bytes int64) int64 {
	memoryLimitMu.Lock()
	defer memoryLimitMu.Unlock()
	current := debug.SetMemoryLimit(-1)
	if current == math.MaxInt64 {
		return 0
	}
	bytes = min(bytes, current/2)
	debug.SetMemoryLimit(current - bytes)
	return bytes
}
