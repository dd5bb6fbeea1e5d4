//go:build !windows

package state

import (
	"errors"
	"os"
)

// syncPath fsyncs a file or directory.
func syncPath(path string) error {
	f, err := os.Open(path) //nolint:gosec // the path is inside the data directory
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
