//go:build !linux

package state

// LockID returns "", because only Linux has a boot ID that identifies a lock.
func (*Files) LockID() string { return "" }
