//go:build !linux

package testenv

// freeBytes returns zero, because only Linux has /dev/shm.
func freeBytes(string) uint64 { return 0 }
