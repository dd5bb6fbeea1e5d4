package doctor

import (
	"os"
	"path/filepath"

	"sojourn/cmd/internal/config"
)

// CheckDisk checks that the volume of the data directory dir has at least minFree space and is not
// a network file system. If dir does not exist yet, its nearest existing parent is checked.
func CheckDisk(dir string, minFree config.Size) []Finding {
	const check = "disk"
	path := nearestExistingPath(dir)
	free, networkFS, err := statVolume(path)
	if err != nil {
		return []Finding{newFinding(check, "cannot determine the free space of %s: %v", path, err)}
	}
	findings := []Finding{newFinding(check, "%s has %s free", path, roundSizeDown(free))}
	switch {
	case free < minFree:
		findings[0] = findings[0].withRemedy(Failure, "free some disk space: below limits.minFreeDisk ("+minFree.String()+"), new data is rejected")
	case free < 2*minFree:
		findings[0] = findings[0].withRemedy(Warning, "free some disk space before it drops below limits.minFreeDisk, which is "+minFree.String())
	}
	if networkFS != "" {
		findings = append(findings, newFinding(check, "%s is on a network file system (%s)", path, networkFS).
			withRemedy(Warning, "use a local disk, because every login waits for a disk write"))
	}
	return findings
}

// nearestExistingPath returns the absolute path of dir if it exists, and otherwise that of its
// nearest existing parent.
func nearestExistingPath(dir string) string {
	path, err := filepath.Abs(dir)
	if err != nil {
		return dir
	}
	for {
		if _, err := os.Stat(path); err == nil || filepath.Dir(path) == path {
			return path
		}
		path = filepath.Dir(path)
	}
}

// roundSizeDown rounds size down for display: to whole GiB from 10 GiB, and to whole MiB below
// that.
func roundSizeDown(size config.Size) config.Size {
	if size >= 10<<30 {
		return size >> 30 << 30
	}
	return size >> 20 << 20
}
