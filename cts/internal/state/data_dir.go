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

// Files of a data folder that others open. PromiseFile is there while a cluster is being
// founded, RestoreFile while a backup is restored.
const (
	PromiseFile = "PROMISE"
	RestoreFile = "restore.tmp"
	LogDir      = "log"
	StateDir    = "state"
)

const (
	lockFile   = "LOCK"
	formatFile = "FORMAT"
	runFile    = "RUN"

	formatVersion = 1
)

// knownFile lists what may lie in a data folder.
func knownFile(name string) bool {
	switch name {
	case lockFile, formatFile, runFile, PromiseFile, LogDir, StateDir, RestoreFile, "CHECKPOINT", "INSTALLING", disk.BallastFile:
		return true
	default:
		return strings.HasSuffix(name, ".tmp") || strings.HasPrefix(name, "snapshot-")
	}
}

// format is the content of formatFile, written once when a folder is created.
type format struct {
	Version int
	// Member is this member's id for as long as the folder lives: a member that
	// lost its folder is another one.
	Member string
	// KeyCheck tells whether the configured key is the one in use; empty
	// without encryption.
	KeyCheck string
	// Sum is the CRC-32C of the others: a member with another id would wait for
	// a cluster that does not know it.
	Sum uint32
}

func (f format) sum() uint32 {
	text := fmt.Sprintf("%d %q %q", f.Version, f.Member, f.KeyCheck)
	return crc32.Checksum([]byte(text), crc32.MakeTable(crc32.Castagnoli))
}

// folder is a locked data folder.
type folder struct {
	dir    string
	lock   *os.File
	format format

	mu      sync.Mutex // guards runFile
	doubted bool
}

var errHeld = errors.New("locked by another process")

// openFolder creates or checks a data folder and locks it.
func openFolder(dir string, key []byte) (_ *folder, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create data directory: %w", err)
	}
	f := &folder{dir: dir}
	f.lock, err = os.OpenFile(filepath.Join(dir, lockFile), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock data directory: %w", err)
	}
	defer func() {
		if err != nil {
			_ = f.close()
		}
	}()
	if err := hold(f.lock); err != nil {
		if errors.Is(err, errHeld) {
			return nil, fmt.Errorf("data directory %s is in use by another process", dir)
		}
		return nil, fmt.Errorf("lock data directory: %w", err)
	}
	names, err := f.names()
	if err != nil {
		return nil, err
	}
	check, err := keyCheck(key)
	if err != nil {
		return nil, err
	}
	if slices.Contains(names, formatFile) {
		err = f.read(names, check)
	} else {
		err = f.create(names, check)
	}
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Encrypted reports whether a data folder is. The error is an fs.ErrNotExist where there is none.
func Encrypted(dir string) (bool, error) {
	check, err := checkOf(dir)
	return check != "", err
}

// Opens reports whether there is a data folder that is encrypted under a key.
func Opens(dir string, key []byte) bool {
	is, err := checkOf(dir)
	if err != nil || is == "" {
		return false
	}
	ours, err := keyCheck(key)
	return err == nil && ours == is
}

func checkOf(dir string) (string, error) {
	data, err := os.ReadFile(filepath.Join(dir, formatFile)) //nolint:gosec // the operator names it
	if err != nil {
		return "", fmt.Errorf("read data directory: %w", err)
	}
	var is format
	if err := json.Unmarshal(data, &is); err != nil {
		return "", disk.Damaged(filepath.Join(dir, formatFile), err)
	}
	return is.KeyCheck, nil
}

func (f *folder) names() ([]string, error) {
	entries, err := os.ReadDir(f.dir)
	if err != nil {
		return nil, fmt.Errorf("list data directory: %w", err)
	}
	ours := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == formatFile })
	var names []string
	for _, entry := range entries {
		if disk.Stray(entry.Name()) || ours && strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		if !knownFile(entry.Name()) {
			return nil, &disk.DamagedError{
				Path: f.path(entry.Name()), Err: errors.New("does not belong in a data directory"),
				Remedy: "move the file away, or use a dedicated data directory",
			}
		}
		names = append(names, entry.Name())
	}
	return names, nil
}

func (f *folder) path(name string) string { return filepath.Join(f.dir, name) }

func (f *folder) read(names []string, check string) error {
	path := f.path(formatFile)
	data, err := os.ReadFile(path) //nolint:gosec // a file of our own folder
	if err != nil {
		return disk.Damaged(path, err)
	}
	if err := json.Unmarshal(data, &f.format); err != nil {
		return disk.Damaged(path, fmt.Errorf("read: %w", err))
	}
	if err := record.CheckVersion("the data directory", f.format.Version, formatVersion); err != nil {
		return disk.Damaged(path, err)
	}
	switch {
	case f.format.Member == "" || f.format.Sum != f.format.sum():
		return disk.Damaged(path, errors.New("is corrupt (checksum mismatch)"))
	case f.format.KeyCheck == check:
	case f.format.KeyCheck == "":
		return f.wrongKey("the data directory is not encrypted, but a key is configured",
			"start without the key; to enable encryption, take a backup and restore it into an empty data directory")
	case check == "":
		return f.wrongKey("the data directory is encrypted, but no key is configured", "set encryption.enabled, and encryption.keyFile if one was used")
	default:
		return f.wrongKey("the data directory is encrypted with a different key", "start with the cluster secret or the encryption.keyFile that it was created with")
	}
	for _, name := range []string{LogDir, StateDir} {
		if !slices.Contains(names, name) && slices.Contains(names, runFile) {
			return disk.Damaged(f.path(name), errors.New("is missing"))
		}
	}
	return nil
}

func (f *folder) wrongKey(fault, remedy string) error {
	return &disk.DamagedError{Path: f.path(formatFile), Err: errors.New(fault), Remedy: remedy}
}

func (f *folder) create(names []string, check string) error {
	for _, name := range names {
		if name == LogDir || name == StateDir || name == runFile || name == "CHECKPOINT" {
			return disk.Damaged(f.path(formatFile), fmt.Errorf("is missing, but %s exists", name))
		}
	}
	f.format = format{Version: formatVersion, Member: rand.Text(), KeyCheck: check}
	f.format.Sum = f.format.sum()
	data, err := json.Marshal(f.format)
	if err != nil {
		return fmt.Errorf("encode %s: %w", formatFile, err)
	}
	if err := WriteFile(f.path(formatFile), data); err != nil {
		return fmt.Errorf("create data directory: %w", err)
	}
	return nil
}

// keyCheck is a value that tells keys apart and tells nothing about them.
func keyCheck(key []byte) (string, error) {
	if key == nil {
		return "", nil
	}
	check, err := disk.DeriveKey(key, "check", 16)
	if err != nil {
		return "", err
	}
	return hex.EncodeToString(check), nil
}

// run is the content of runFile: how the last process ended, or that one runs.
type run struct {
	Boot  string
	Clean bool
	// Doubted: the newest state was found not to be whole after log entries had been
	// applied to it. It has no Boot and is not Clean.
	Doubted bool `json:",omitempty"`
}

// last returns how the last process ended. trusted says that all is there that was
// handed to the kernel: that process closed the folder, or the kernel still is the same.
func (f *folder) last(boot string) (trusted, doubted bool, err error) {
	data, err := os.ReadFile(f.path(runFile))
	if errors.Is(err, os.ErrNotExist) {
		return false, false, nil
	}
	if err != nil {
		return false, false, disk.Damaged(f.path(runFile), err)
	}
	var last run
	if err := json.Unmarshal(data, &last); err != nil {
		return false, false, nil //nolint:nilerr // not trusted, which is always safe
	}
	return last.Clean || (boot != "" && last.Boot == boot), last.Doubted, nil
}

// doubt says that the newest state is not whole. It lasts until the next process.
func (f *folder) doubt() error {
	f.mu.Lock()
	f.doubted = true
	f.mu.Unlock()
	return f.mark("", false)
}

func (f *folder) mark(boot string, clean bool) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	last := run{Boot: boot, Clean: clean}
	if f.doubted {
		last = run{Doubted: true}
	}
	data, err := json.Marshal(last)
	if err != nil {
		return fmt.Errorf("encode %s: %w", runFile, err)
	}
	if err := WriteFile(f.path(runFile), data); err != nil {
		return fmt.Errorf("mark data directory as in use: %w", err)
	}
	return nil
}

func (f *folder) close() error { return f.lock.Close() }

// BootID names the running kernel.
func BootID() (string, error) {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if errors.Is(err, os.ErrNotExist) {
		return "", nil // no such kernel: never the same
	}
	if err != nil {
		return "", fmt.Errorf("read boot ID: %w", err)
	}
	return string(bytes.TrimSpace(id)), nil
}
