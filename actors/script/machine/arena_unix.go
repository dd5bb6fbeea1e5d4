//go:build unix

package machine

import (
	"os"

	"golang.org/x/sys/unix"
)

// giveBack lets the system have the whole pages between two addresses.
func giveBack(from, to uintptr) {
	page := uintptr(os.Getpagesize())
	from = (from + page - 1) &^ (page - 1)
	to &^= page - 1
	if from < to {
		_ = unix.Madvise(bytesAt(from, to-from), unix.MADV_DONTNEED) // else it stays in use
	}
}
