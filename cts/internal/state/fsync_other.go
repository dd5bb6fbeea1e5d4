//go:build !windows

package state

import (
	"errors"
	"os"
)

// syncPath makes a file or a folder durable.
func syncPath(path string) error {
	f, err := os.Open(path) //nolint:gosec // a file of our own folder
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
