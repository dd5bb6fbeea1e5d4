package state

import (
	"errors"
	"os"
)

// syncPath fsyncs a file, which Windows allows only with write access. It skips directories,
// because Windows cannot fsync them. Writes through a memory map are not flushed, so a power loss
// may lose data that Badger has not flushed itself.
func syncPath(path string) error {
	if info, err := os.Stat(path); err != nil || info.IsDir() {
		return err
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
