package state

import (
	"errors"
	"os"
)

// syncPath makes a file durable. Windows flushes no folders, and files only for
// those who may write. What is written through a memory map stays out: a power
// cut may take what Badger has not flushed itself.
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
