package testenv

import "os"

const (
	tmpfsDir = "/dev/shm"
	// minFreeBytes is how much space must be free on the in-memory file system (tmpfs) for tests to
	// put their temporary files there. A container may offer only 64 MiB, while the tests of one
	// package use about 400 MiB and packages run in parallel.
	minFreeBytes = 4 << 30
)

// UseTmpfs makes T.TempDir create directories in memory, where fsync is free, if /dev/shm has
// enough space. It affects the whole process, so call it from TestMain.
//
// Tests lose no coverage: they simulate power failures by copying files, and a killed process loses
// no written pages on a disk either. Members that run as separate processes, including those of the
// CLI's script tests, still use the disk.
func UseTmpfs() {
	if freeBytes(tmpfsDir) < minFreeBytes {
		return
	}
	dir, err := os.MkdirTemp(tmpfsDir, "") // checks that the directory is writable
	if err != nil {
		return
	}
	_ = os.Remove(dir)
	_ = os.Setenv("TMPDIR", tmpfsDir) // fails only for an invalid variable name
}
