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

// CopyDataDir copies the data directory src into the existing, empty directory dst, skipping files
// that are not needed to open the store. It fails if a process is using src, and it locks src so
// that no member can start during the copy. It does not modify src.
func CopyDataDir(ctx context.Context, src, dst string) error {
	if _, err := IsEncrypted(src); err != nil {
		return err
	}
	lock, err := os.Open(filepath.Join(src, lockFile)) //nolint:gosec // the operator chooses the directory
	switch {
	case errors.Is(err, fs.ErrNotExist): // no lock file, so src is itself a copy
	case err != nil:
		return fmt.Errorf("lock data directory: %w", err)
	default:
		defer lock.Close() //nolint:errcheck // the file was not written to
		if err := tryLockFile(lock); errors.Is(err, errLocked) {
			return fmt.Errorf("data directory %s is in use by another process", src)
		} else if err != nil {
			return fmt.Errorf("lock data directory: %w", err)
		}
	}
	err = filepath.WalkDir(src, func(path string, entry fs.DirEntry, err error) error {
		if err == nil {
			err = context.Cause(ctx)
		}
		name, relErr := filepath.Rel(src, path)
		if err = errors.Join(err, relErr); err != nil || name == "." {
			return err
		}
		if entry.IsDir() {
			if name != LogDir && name != StateDir {
				return fs.SkipDir
			}
			return os.Mkdir(filepath.Join(dst, name), 0o700)
		}
		switch name {
		case lockFile, PromiseFile, RestoreFile, disk.BallastFile:
			return nil
		}
		if !entry.Type().IsRegular() {
			return nil
		}
		return copyFile(path, filepath.Join(dst, name))
	})
	if err != nil {
		return fmt.Errorf("copy data directory: %w", err)
	}
	return nil
}

func copyFile(src, dst string) error {
	source, err := os.Open(src) //nolint:gosec // the path is inside the data directory
	if err != nil {
		return err
	}
	defer source.Close()                                                      //nolint:errcheck // the file was not written to
	target, err := os.OpenFile(dst, os.O_CREATE|os.O_WRONLY|os.O_EXCL, 0o600) //nolint:gosec // the path is inside the destination directory
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Close())
}
