package state

import (
	"fmt"
	"os"

	"sojourn/cts/internal/disk"
)

// requiredMemTableSize returns the memtable size with which to open Badger: the larger size of
// earlier releases if a memtable file in dir may need it, and otherwise the current size. This
// matters because Badger exits the process if a file does not fit in one memtable. A file of
// exactly twice the current size was created by this release. A file of up to half the current size
// always fits, including the memtable's index. Any other file may be from an earlier release,
// because Badger truncates the files when it opens them.
func requiredMemTableSize(dir string) (int64, error) {
	paths, err := disk.Glob(dir, "*.mem")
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
