package doctor

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// A path that the member cannot write to is a failure, and the finding names it. This covers files and directories
// inside the data directory, and the parent in which that directory will be created.
func TestFiles(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "store", "LOCK")
	if err := os.Mkdir(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(t, CheckFilePermissions(dir, ProbeWritable), OK, dir)
	expect(t, CheckFilePermissions(file, ProbeWritable), OK, file)
	expect(t, CheckFilePermissions(filepath.Join(dir, "not", "there"), ProbeWritable), OK, "can be created")
	for _, foreign := range []string{file, filepath.Dir(file), dir} {
		refuse := func(path string) error {
			if path == foreign {
				return &fs.PathError{Op: "open", Path: path, Err: fs.ErrPermission}
			}
			return nil
		}
		expect(t, CheckFilePermissions(dir, refuse), Failure, foreign)
		expect(t, CheckFilePermissions(filepath.Join(foreign, "not there"), refuse), Failure, "cannot be created: open "+foreign)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 {
		t.Errorf("the check left files behind: %v, %v", left, err)
	}
}
