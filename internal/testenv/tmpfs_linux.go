package testenv

import "syscall"

// freeBytes returns the available space on the file system that contains path, or 0 if that cannot
// be determined.
func freeBytes(path string) uint64 {
	var s syscall.Statfs_t
	if syscall.Statfs(path, &s) != nil {
		return 0
	}
	return s.Bavail * uint64(s.Bsize) //nolint:gosec // a block size is never negative
}
