package disk

import (
	"io/fs"
	"os"
	"path/filepath"
)

// Glob returns the sorted paths of the files in dir whose names match the pattern. Unlike
// filepath.Glob, it takes dir literally, because a data directory's path may contain "[" or "*".
func Glob(dir, pattern string) ([]string, error) {
	paths, err := fs.Glob(os.DirFS(dir), pattern)
	for i, name := range paths {
		paths[i] = filepath.Join(dir, name)
	}
	return paths, err
}
