package testenv

import "os"

const (
	folder = "/dev/shm"
	// least is the room that it must have, in bytes: a container's may be 64 MiB. The
	// tests of one package take some 400 MiB at once, and others run beside them.
	least = 4 << 30
)

// InMemory makes T.TempDir choose folders in memory, for the whole process, if the
// system has room for that: a flush costs nothing there. It is for TestMain.
//
// A test loses nothing by it that it could see: power cuts are played by copies of
// files, and a killed process loses no page on a disk either. Members that run as
// processes of their own, and those of the command line's scripts, stay on the disk.
func InMemory() {
	if room(folder) < least {
		return
	}
	dir, err := os.MkdirTemp(folder, "") // may it be written?
	if err != nil {
		return
	}
	_ = os.Remove(dir)
	_ = os.Setenv("TMPDIR", folder) // fails for names that are none
}
