package doctor

import (
	"os"
	"path/filepath"

	"sojourn/cmd/internal/config"
)

// Disk looks at the folder for a member's data, or at the nearest one above it that is there:
// is there more than least free, is it on this machine?
func Disk(folder string, least config.Size) []Finding {
	const check = "disk"
	at := existing(folder)
	free, system, err := volume(at)
	if err != nil {
		return []Finding{well(check, "cannot determine the free space of %s: %v", at, err)}
	}
	found := []Finding{well(check, "%s has %s free", at, rounded(free))}
	switch {
	case free < least:
		found[0] = found[0].but(Fault, "free some disk space: below limits.minFreeDisk ("+least.String()+"), new data is rejected")
	case free < 2*least:
		found[0] = found[0].but(Warning, "free some disk space before it drops below limits.minFreeDisk, which is "+least.String())
	}
	if system != "" {
		found = append(found, well(check, "%s is on a network file system (%s)", at, system).
			but(Warning, "use a local disk, because every login waits for a disk write"))
	}
	return found
}

// existing is the folder itself, or the nearest above it that is there.
func existing(folder string) string {
	path, err := filepath.Abs(folder)
	if err != nil {
		return folder
	}
	for {
		if _, err := os.Stat(path); err == nil || filepath.Dir(path) == path {
			return path
		}
		path = filepath.Dir(path)
	}
}

// rounded is a size as people say it: whole GiB, or MiB where there are few of them.
func rounded(size config.Size) config.Size {
	if size >= 10<<30 {
		return size >> 30 << 30
	}
	return size >> 20 << 20
}
