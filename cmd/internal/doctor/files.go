package doctor

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Writable tries a file or a folder that is there, and leaves it as it was.
func Writable(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if info.IsDir() {
		f, err := os.CreateTemp(path, ".sojourn-doctor-*.tmp") // a member that starts now passes over such names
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

// Files looks at a folder or file of the member's, and at all below it, for what try refuses: after
// a restore it is often somebody else's, and the member does not start. Where there is nothing
// yet, it looks at the folder in which it will be made.
func Files(root string, try func(path string) error) Finding {
	const check = "files"
	if at := existing(root); !same(at, root) {
		if err := try(at); err != nil {
			return well(check, "%s does not exist and cannot be created: %v", root, err).but(Fault, "create it, and make the user that runs Sojourn its owner")
		}
		return well(check, "%s can be created", root)
	}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.Type().IsRegular() || entry.IsDir()) {
			err = try(path)
		}
		if errors.Is(err, fs.ErrNotExist) { // a running member's that has gone
			return nil
		}
		return err
	})
	if err != nil {
		return well(check, "%v", err).but(Fault, "change the owner of everything in "+root+" to the user that runs Sojourn")
	}
	return well(check, "everything in %s is writable", root)
}

func same(at, path string) bool {
	absolute, err := filepath.Abs(path)
	return err != nil || at == absolute
}
