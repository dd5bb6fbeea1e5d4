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

// IsSystemFile reports whether name is a file or directory that an operating system or file server
// may create in any directory, such as lost+found or .DS_Store.
func IsSystemFile(name string) bool {
	switch name {
	case "lost+found", "Thumbs.db", "ehthumbs.db", "desktop.ini", "Desktop.ini", "$RECYCLE.BIN", "System Volume Information",
		"@eaDir", "#recycle", "#snapshot", "aquota.user", "aquota.group",
		".DS_Store", ".AppleDouble", ".fseventsd", ".TemporaryItems", ".apdisk", ".directory", ".snapshot", ".snapshots", ".snap", ".zfs":
		return true
	}
	for _, prefix := range []string{"._", ".nfs", ".fuse_hidden", ".Trash", ".Spotlight-", ".DocumentRevisions-", "~snapshot"} {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}

// RemoveAppleDoubleFiles deletes the "._NAME" files that macOS creates when it copies files into
// dir. Badger and raft-wal would mistake them for their own files because of the extension. A
// missing directory is not an error.
func RemoveAppleDoubleFiles(dir string, log *slog.Logger) error {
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
