package state

import (
	"fmt"
	"syscall"

	"github.com/cespare/xxhash/v2"
)

// LockID identifies this process's lock on the data directory by the kernel and the locked file. Two
// processes with the same LockID cannot use the directory at the same time, whereas a copy of the
// directory has another one. It is empty if it is unknown.
func (f *Files) LockID() string {
	var stat syscall.Stat_t
	if f.bootID == "" || syscall.Stat(f.Path(lockFile), &stat) != nil {
		return ""
	}
	return fmt.Sprintf("%016x", xxhash.Sum64(fmt.Appendf(nil, "%s %d %d", f.bootID, stat.Dev, stat.Ino)))
}
