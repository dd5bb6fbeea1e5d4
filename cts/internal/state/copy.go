package state

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"sojourn/cts/internal/disk"
)

// Copy copies a data folder that no process uses, less what a start does without, into a
// folder that is there and empty. It only reads, and no member can be started meanwhile.
func Copy(ctx context.Context, from, to string) error {
	if _, err := Encrypted(from); err != nil {
		return err
	}
	lock, err := os.Open(filepath.Join(from, lockFile)) //nolint:gosec // the operator names the folder
	switch {
	case errors.Is(err, fs.ErrNotExist): // it is a copy already
	case err != nil:
		return fmt.Errorf("lock data directory: %w", err)
	default:
		defer lock.Close() //nolint:errcheck // nothing was written
		if err := hold(lock); errors.Is(err, errHeld) {
			return fmt.Errorf("data directory %s is in use by another process", from)
		} else if err != nil {
			return fmt.Errorf("lock data directory: %w", err)
		}
	}
	err = filepath.WalkDir(from, func(path string, entry fs.DirEntry, err error) error {
		if err == nil {
			err = context.Cause(ctx)
		}
		name, inside := filepath.Rel(from, path)
		if err = errors.Join(err, inside); err != nil || name == "." {
			return err
		}
		if entry.IsDir() {
			if name != LogDir && name != StateDir {
				return fs.SkipDir
			}
			return os.Mkdir(filepath.Join(to, name), 0o700)
		}
		switch name {
		case lockFile, PromiseFile, RestoreFile, disk.BallastFile:
			return nil
		}
		if !entry.Type().IsRegular() {
			return nil
		}
		return copyFile(path, filepath.Join(to, name))
	})
	if err != nil {
		return fmt.Errorf("copy data directory: %w", err)
	}
	return nil
}

func copyFile(from, to string) error {
	source, err := os.Open(from) //nolint:gosec // a file of the folder
	if err != nil {
		return err
	}
	defer source.Close()                                                     //nolint:errcheck // nothing was written
	target, err := os.OpenFile(to, os.O_CREATE|os.O_WRONLY|os.O_EXCL, 0o600) //nolint:gosec // in the copy
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close())
}
