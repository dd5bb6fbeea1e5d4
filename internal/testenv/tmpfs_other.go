//go:build !linux

package testenv

// room is none: other systems have no such folder.
func room(string) uint64 { return 0 }
