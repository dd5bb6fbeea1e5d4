package disk

import (
	"os"

	"golang.org/x/sys/unix"
)

// preallocate reserves size bytes of disk space for the empty file f.
func preallocate(f *os.File, size uint64) error {
	return unix.Fallocate(int(f.Fd()), 0, 0, int64(size)) //nolint:gosec // the size is far below MaxInt64
}
