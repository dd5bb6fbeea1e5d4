package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
)

// Stray reports whether a name is one that systems give to files and folders of
// their own, which they leave in any folder.
func Stray(name string) bool {
	switch name {
	case "lost+found", "Thumbs.db", "ehthumbs.db", "desktop.ini", "Desktop.ini", "$RECYCLE.BIN", "System Volume Information",
		"@eaDir", "#recycle", "#snapshot", "aquota.user", "aquota.group",
		".DS_Store", ".AppleDouble", ".fseventsd", ".TemporaryItems", ".apdisk", ".directory", ".snapshot", ".snapshots", ".snap", ".zfs":
		return true
	}
	for _, begin := range []string{"._", ".nfs", ".fuse_hidden", ".Trash", ".Spotlight-", ".DocumentRevisions-", "~snapshot"} {
		if strings.HasPrefix(name, begin) {
			return true
		}
	}
	return false
}

// Sweep removes from a folder that has nothing but files of a library what macOS
// puts beside a file when it copies it: "._" and the file's name, by whose end the
// library would take it for one of its own. A folder that is not there has none.
func Sweep(dir string, log *slog.Logger) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("list data directory: %w", err)
	}
	for _, e := range entries {
		if e.IsDir() || !strings.HasPrefix(e.Name(), "._") {
			continue
		}
		path := filepath.Join(dir, e.Name())
		if err := os.Remove(path); err != nil {
			return fmt.Errorf("remove stray operating system file: %w", err)
		}
		log.Info("removed a stray operating system file from the data directory", "file", path)
	}
	return nil
}
