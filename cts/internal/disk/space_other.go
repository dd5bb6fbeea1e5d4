//go:build !windows

package disk

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// Free is the space that this process may still use on dir's file system.
func Free(dir string) (uint64, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, fmt.Errorf("get free disk space of %s: %w", dir, err)
	}
	return s.Bavail * uint64(s.Bsize), nil //nolint:gosec // block sizes are positive
}
