//go:build !linux

package state

// ReleaseMappedPages does nothing on systems other than Linux, where the kernel alone decides which
// memory-mapped pages stay resident.
func (*Machine) ReleaseMappedPages() error { return nil }
