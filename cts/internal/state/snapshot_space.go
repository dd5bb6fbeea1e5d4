package state

import "fmt"

// SpaceError means that the disk is too small for a snapshot from another member.
type SpaceError struct{ Needed, Free uint64 }

func (e *SpaceError) Error() string {
	return fmt.Sprintf("receiving the cluster's data requires %d MiB of free disk space, and this member has %d MiB: %s", e.Needed>>20+1, e.Free>>20, e.Remedy())
}

// Remedy returns what the operator should do.
func (*SpaceError) Remedy() string { return "enlarge the disk or free some space" }

// CheckSnapshotSpace returns a *SpaceError if installing a snapshot of size bytes could fill the
// disk. Badger maps its files into memory, so it would crash the process instead of failing.
//
// The snapshot is saved to a file and then loaded into the emptied database, which takes up to half
// as much again. Afterward the disk must not count as full, or the member could apply nothing.
func (f *Files) CheckSnapshotSpace(size uint64) error {
	growth := size + size/2
	_, levels := f.State.TableStats()
	for _, bytes := range levels {
		growth -= min(growth, uint64(bytes)) //nolint:gosec // a size is never negative
	}
	return f.requireSpace(size + growth + max(f.opts.DiskMin/2, MinFreeToOpen))
}

// requireSpace returns a *SpaceError if fewer than needed bytes are free.
func (f *Files) requireSpace(needed uint64) error {
	f.SpaceMonitor.Refresh()
	if free := f.SpaceMonitor.FreeBytes(); free < needed {
		return &SpaceError{Needed: needed, Free: free}
	}
	return nil
}
