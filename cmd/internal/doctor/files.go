package doctor

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// ProbeWritable returns an error if the existing file or directory at path is not writable. It
// leaves path unchanged.
func ProbeWritable(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if info.IsDir() {
		f, err := os.CreateTemp(path, ".sojourn-doctor-*.tmp") // a member that starts during the check ignores files with this name pattern
		if err != nil {
			return err
		}
		return errors.Join(f.Close(), os.Remove(f.Name()))
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return f.Close()
}

// CheckFilePermissions calls probe for root and for every file and directory below it, and reports
// the first error. After a restore, files often belong to another user, which keeps the member from
// starting. If root does not exist yet, its nearest existing parent is probed.
func CheckFilePermissions(root string, probe func(path string) error) Finding {
	const check = "files"
	if nearest := nearestExistingPath(root); !isSamePath(nearest, root) {
		if err := probe(nearest); err != nil {
			return newFinding(check, "%s does not exist and cannot be created: %v", root, err).withRemedy(Failure, "create it, and make the user that runs Sojourn its owner")
		}
		return newFinding(check, "%s can be created", root)
	}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.Type().IsRegular() || entry.IsDir()) {
			err = probe(path)
		}
		if errors.Is(err, fs.ErrNotExist) { // a running member has deleted the file in the meantime
			return nil
		}
		return err
	})
	if err != nil {
		return newFinding(check, "%v", err).withRemedy(Failure, "change the owner of everything in "+root+" to the user that runs Sojourn")
	}
	return newFinding(check, "everything in %s is writable", root)
}

func isSamePath(absPath, path string) bool {
	absolute, err := filepath.Abs(path)
	return err != nil || absPath == absolute
}
