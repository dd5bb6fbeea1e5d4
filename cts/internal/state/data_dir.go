package state

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"sojourn/cts/internal/disk"
	"sojourn/cts/record"
)

// Names in the data directory that other packages use. PromiseFile holds this member's vote while a
// cluster is being bootstrapped. RestoreFile holds a backup while it is being restored. SiteFile
// records that this member was promoted from standby, or is fenced. DivergedFile records that its
// data differs from that of its cluster.
const (
	PromiseFile  = "PROMISE"
	RestoreFile  = "restore.tmp"
	SiteFile     = "SITE"
	DivergedFile = "DIVERGED"
	LogDir       = "log"
	StateDir     = "state"
)

const (
	lockFile   = "LOCK"
	formatFile = "FORMAT"
	runFile    = "RUN"

	// A data directory has formatVersion until the feature level rises. It then has formatWithLevel,
	// which release 0.4.0 refuses to open.
	formatVersion   = 1
	formatWithLevel = 2
)

// isKnownFile reports whether a file with this name belongs in a data directory.
func isKnownFile(name string) bool {
	switch name {
	case lockFile, formatFile, runFile, PromiseFile, SiteFile, DivergedFile, LogDir, StateDir, RestoreFile, "CHECKPOINT", "INSTALLING", disk.BallastFile:
		return true
	default:
		return strings.HasSuffix(name, ".tmp") || strings.HasPrefix(name, "snapshot-")
	}
}

// dirFormat is the JSON content of the FORMAT file, which is written when the data directory is
// created and when the feature level rises.
type dirFormat struct {
	Version int
	// Member is the ID of the member that owns this data directory (its store ID). A member that
	// loses its data directory gets a new ID.
	Member string
	// KeyCheck is derived from the encryption key, and detects a wrong key at startup. It is empty
	// if the directory is not encrypted.
	KeyCheck string
	// Level is the cluster's feature level. It is 0 in version 1.
	Level int `json:",omitempty"`
	// Sum is the CRC-32C of the other fields, and detects corruption of the file that holds the
	// member's ID. A member that started with a corrupt ID would wait for a cluster that does not
	// know it.
	Sum uint32
}

func (df dirFormat) checksum() uint32 {
	fields := fmt.Sprintf("%d %q %q", df.Version, df.Member, df.KeyCheck)
	if df.Level != 0 {
		fields += fmt.Sprintf(" %d", df.Level)
	}
	return crc32.Checksum([]byte(fields), crc32.MakeTable(crc32.Castagnoli))
}

// dataDir is a data directory that this process has locked.
type dataDir struct {
	dir    string
	lock   *os.File
	format dirFormat

	mu              sync.Mutex // guards the RUN and FORMAT files, format.Level and integrityFailed
	integrityFailed bool
}

var errLocked = errors.New("locked by another process")

// openDataDir locks the data directory dir, creating it if necessary. For an existing directory, it
// verifies the format version and the encryption key.
func openDataDir(dir string, key []byte) (_ *dataDir, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create data directory: %w", err)
	}
	d := &dataDir{dir: dir}
	d.lock, err = os.OpenFile(filepath.Join(dir, lockFile), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock data directory: %w", err)
	}
	defer func() {
		if err != nil {
			_ = d.close()
		}
	}()
	if err := tryLockFile(d.lock); err != nil {
		if errors.Is(err, errLocked) {
			return nil, fmt.Errorf("data directory %s is in use by another process", dir)
		}
		return nil, fmt.Errorf("lock data directory: %w", err)
	}
	names, err := d.listFiles()
	if err != nil {
		return nil, err
	}
	keyCheck, err := deriveKeyCheck(key)
	if err != nil {
		return nil, err
	}
	if slices.Contains(names, formatFile) {
		err = d.loadFormat(names, keyCheck)
	} else {
		err = d.createFormat(names, keyCheck)
	}
	if err != nil {
		return nil, err
	}
	return d, nil
}

// IsEncrypted reports whether the data directory dir is encrypted. The error matches fs.ErrNotExist
// if dir is not a data directory.
func IsEncrypted(dir string) (bool, error) {
	keyCheck, err := readKeyCheck(dir)
	return keyCheck != "", err
}

// KeyMatches reports whether dir is a data directory that is encrypted with key.
func KeyMatches(dir string, key []byte) bool {
	stored, err := readKeyCheck(dir)
	if err != nil || stored == "" {
		return false
	}
	derived, err := deriveKeyCheck(key)
	return err == nil && derived == stored
}

// readKeyCheck returns the encryption key's check value from the FORMAT file in dir. The value is
// empty if the directory is not encrypted.
func readKeyCheck(dir string) (string, error) {
	data, err := os.ReadFile(filepath.Join(dir, formatFile)) //nolint:gosec // the operator chooses the directory
	if err != nil {
		return "", fmt.Errorf("read data directory: %w", err)
	}
	var stored dirFormat
	if err := json.Unmarshal(data, &stored); err != nil {
		return "", disk.WrapDamaged(filepath.Join(dir, formatFile), err)
	}
	return stored.KeyCheck, nil
}

// listFiles returns the names of the store's files in the data directory. It skips operating system
// files, and returns a *disk.DamagedError for any unknown file.
func (d *dataDir) listFiles() ([]string, error) {
	entries, err := os.ReadDir(d.dir)
	if err != nil {
		return nil, fmt.Errorf("list data directory: %w", err)
	}
	initialized := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == formatFile })
	var names []string
	for _, entry := range entries {
		if disk.IsSystemFile(entry.Name()) || initialized && strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		if !isKnownFile(entry.Name()) {
			return nil, &disk.DamagedError{
				Path: d.path(entry.Name()), Err: errors.New("does not belong in a data directory"),
				Remedy: "move the file away, or use a dedicated data directory",
			}
		}
		names = append(names, entry.Name())
	}
	return names, nil
}

func (d *dataDir) path(name string) string { return filepath.Join(d.dir, name) }

// loadFormat reads the FORMAT file of an existing data directory and verifies its version, checksum
// and key check value. It also verifies that names, the directory listing, includes the required
// subdirectories.
func (d *dataDir) loadFormat(names []string, keyCheck string) error {
	path := d.path(formatFile)
	data, err := os.ReadFile(path) //nolint:gosec // the path is inside the data directory
	if err != nil {
		return disk.WrapDamaged(path, err)
	}
	if err := json.Unmarshal(data, &d.format); err != nil {
		return disk.WrapDamaged(path, fmt.Errorf("read: %w", err))
	}
	if err := record.CheckVersion("the data directory", d.format.Version, formatWithLevel); err != nil {
		return disk.WrapDamaged(path, err)
	}
	switch {
	case d.format.Member == "" || d.format.Sum != d.format.checksum():
		return disk.WrapDamaged(path, errors.New("is corrupt (checksum mismatch)"))
	case d.format.KeyCheck == keyCheck:
	case d.format.KeyCheck == "":
		return d.keyMismatchError("the data directory is not encrypted, but a key is configured",
			"start without the key; to enable encryption, take a backup and restore it into an empty data directory")
	case keyCheck == "":
		return d.keyMismatchError("the data directory is encrypted, but no key is configured", "set encryption.enabled, and encryption.keyFile if one was used")
	default:
		return d.keyMismatchError("the data directory is encrypted with a different key", "start with the cluster secret or the encryption.keyFile that it was created with")
	}
	for _, name := range []string{LogDir, StateDir} {
		if !slices.Contains(names, name) && slices.Contains(names, runFile) {
			return disk.WrapDamaged(d.path(name), errors.New("is missing"))
		}
	}
	return checkLevel(d.format.Level)
}

func (d *dataDir) keyMismatchError(problem, remedy string) error {
	return &disk.DamagedError{Path: d.path(formatFile), Err: errors.New(problem), Remedy: remedy}
}

// createFormat initializes a new data directory by writing its FORMAT file with a random store ID.
// It fails if names, the directory listing, shows that the directory already holds data.
func (d *dataDir) createFormat(names []string, keyCheck string) error {
	for _, name := range names {
		if name == LogDir || name == StateDir || name == runFile || name == "CHECKPOINT" {
			return disk.WrapDamaged(d.path(formatFile), fmt.Errorf("is missing, but %s exists", name))
		}
	}
	d.format = dirFormat{Version: formatVersion, Member: rand.Text(), KeyCheck: keyCheck}
	if err := d.writeFormat(d.format); err != nil {
		return fmt.Errorf("create data directory: %w", err)
	}
	return nil
}

// writeFormat replaces the FORMAT file, and computes its checksum.
func (d *dataDir) writeFormat(format dirFormat) error {
	format.Sum = format.checksum()
	data, err := json.Marshal(format)
	if err != nil {
		return fmt.Errorf("encode %s: %w", formatFile, err)
	}
	return WriteFileAtomic(d.path(formatFile), data)
}

// deriveKeyCheck returns a key check value, which identifies an encryption key without revealing
// anything about it. The value is empty for a nil key.
func deriveKeyCheck(key []byte) (string, error) {
	if key == nil {
		return "", nil
	}
	keyCheck, err := disk.DeriveKey(key, "check", 16)
	if err != nil {
		return "", err
	}
	return hex.EncodeToString(keyCheck), nil
}

// shutdownState is the JSON content of the RUN file. It holds the kernel boot ID of the last
// process that used the data directory, and whether that process shut down cleanly.
type shutdownState struct {
	Boot  string
	Clean bool
	// Doubted tells the next process not to trust the data written since the last checkpoint: the
	// integrity check found corruption after log entries had already been applied. If it is set,
	// the other fields of the shutdown record are zero.
	Doubted bool `json:",omitempty"`
}

// readShutdownState reads the data directory's RUN file, which records how the previous process
// ended. writesIntact is true if no unflushed write can have been lost, because the process shut
// down cleanly or the machine has not rebooted since. integrityFailed is true if that process found
// its data corrupt.
func (d *dataDir) readShutdownState(bootID string) (writesIntact, integrityFailed bool, err error) {
	data, err := os.ReadFile(d.path(runFile))
	if errors.Is(err, os.ErrNotExist) {
		return false, false, nil
	}
	if err != nil {
		return false, false, disk.WrapDamaged(d.path(runFile), err)
	}
	var last shutdownState
	if err := json.Unmarshal(data, &last); err != nil {
		return false, false, nil //nolint:nilerr // assuming that writes were lost is always safe
	}
	return last.Clean || (bootID != "" && last.Boot == bootID), last.Doubted, nil
}

// markIntegrityFailed records in the RUN file that the current data is corrupt, so that the next
// start rebuilds it. This process never clears the flag.
func (d *dataDir) markIntegrityFailed() error {
	d.mu.Lock()
	d.integrityFailed = true
	d.mu.Unlock()
	return d.writeShutdownState("", false)
}

// writeShutdownState records in the RUN file the kernel's boot ID and whether the process has shut
// down cleanly. After a failed integrity check, it records that failure instead.
func (d *dataDir) writeShutdownState(bootID string, clean bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	last := shutdownState{Boot: bootID, Clean: clean}
	if d.integrityFailed {
		last = shutdownState{Doubted: true}
	}
	data, err := json.Marshal(last)
	if err != nil {
		return fmt.Errorf("encode %s: %w", runFile, err)
	}
	if err := WriteFileAtomic(d.path(runFile), data); err != nil {
		return fmt.Errorf("mark data directory as in use: %w", err)
	}
	return nil
}

func (d *dataDir) close() error { return d.lock.Close() }

// BootID returns the Linux kernel's boot ID, which changes at every reboot. It returns an empty
// string on systems that have none.
func BootID() (string, error) {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if errors.Is(err, os.ErrNotExist) {
		return "", nil // not Linux: an empty boot ID makes recovery assume a reboot
	}
	if err != nil {
		return "", fmt.Errorf("read boot ID: %w", err)
	}
	return string(bytes.TrimSpace(id)), nil
}
