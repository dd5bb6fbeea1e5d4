package state

import (
	"fmt"
	"os"
	"path/filepath"
)

// requiredMemTableSize returns the memtable size that Badger needs to replay the memtable files in
// dir. Badger exits the process if a file does not fit in one memtable.
//
// A memtable file is created at twice the memtable size, but Badger truncates it on opening, so a
// shorter file may come from a release with larger memtables. A file of up to half the current size
// is safe, because that leaves enough space for the memtable's index.
func requiredMemTableSize(dir string) (int64, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.mem"))
	if err != nil {
		return 0, fmt.Errorf("list data directory: %w", err)
	}
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return 0, err
		}
		if size := info.Size(); size != 2*memTableSize && size > memTableSize/2 {
			return legacyMemTableSize, nil
		}
	}
	return memTableSize, nil
}
