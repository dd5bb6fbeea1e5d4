//go:build unix

package machine

import (
	"os"

	"golang.org/x/sys/unix"
)

// releasePages returns the whole pages between two addresses to the operating system.
func releasePages(from, to uintptr) {
	page := uintptr(os.Getpagesize())
	from = (from + page - 1) &^ (page - 1)
	to &^= page - 1
	if from < to {
		_ = unix.Madvise(bytesAt(from, to-from), unix.MADV_DONTNEED) // on failure, the pages just stay resident
	}
}
