package state

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/dgraph-io/badger/v4"
	"golang.org/x/sys/unix"
)

// maxResidentFileBytes is how much memory-mapped file data, including the binary itself, may stay
// in the process's resident set.
const maxResidentFileBytes = 64 << 20

// ReleaseMappedPages removes Badger's memory-mapped tables from the process's resident set (RSS) if
// mapped files use more than maxResidentFileBytes. Otherwise every page touched would stay resident
// until the kernel is short of memory, and the process would appear to grow with the number of
// sessions. The pages remain in the kernel's page cache.
func (f *Machine) ReleaseMappedPages() error {
	if resident, err := residentFileBytes(); err != nil || resident <= maxResidentFileBytes {
		return err
	}
	return f.releaseTablePages()
}

// releaseTablePages finds Badger's table files in /proc/self/maps and removes their pages from the
// process's resident set.
func (f *Machine) releaseTablePages() error {
	dir, err := filepath.Abs(f.opts.Dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return fmt.Errorf("resolve data directory: %w", err)
	}
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.closed {
		return nil
	}
	// Releasing the memory pages of a Badger table file with madvise is safe only while the file
	// stays memory-mapped. An open iterator keeps its tables mapped. So list the tables before and
	// after opening an iterator, and release only the tables that are in both lists.
	before := f.tablePaths(dir)
	txn := f.db.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	iter := txn.NewIterator(badger.IteratorOptions{})
	defer iter.Close()
	after := f.tablePaths(dir)
	maps, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		return fmt.Errorf("list mapped files: %w", err)
	}
	var errs []error
	for line := range bytes.Lines(maps) {
		m, ok := parseMapping(string(line))
		if ok && before[m.path] && after[m.path] {
			errs = append(errs, m.release())
		}
	}
	return errors.Join(errs...)
}

// tablePaths returns the set of paths of Badger's current table files in dir.
func (f *Machine) tablePaths(dir string) map[string]bool {
	paths := map[string]bool{}
	for _, t := range f.db.Tables() {
		paths[filepath.Join(dir, fmt.Sprintf("%06d.sst", t.ID))] = true
	}
	return paths
}

// residentFileBytes returns how many bytes of the process's resident memory are mapped from files.
func residentFileBytes() (int, error) {
	data, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0, fmt.Errorf("resident memory: %w", err)
	}
	fields := strings.Fields(string(data)) // in pages: total size, resident, resident and file-backed
	if len(fields) < 3 {
		return 0, fmt.Errorf("resident memory: %q", data)
	}
	pages, err := strconv.Atoi(fields[2])
	if err != nil {
		return 0, fmt.Errorf("resident memory: %w", err)
	}
	return pages * os.Getpagesize(), nil
}

// mapping is the address range of a shared memory-mapped file.
type mapping struct {
	start, end uintptr
	path       string
}

// parseMapping parses a line of /proc/self/maps. ok is false unless the line describes a shared
// mapping, such as:
//
//	7f0a1c000000-7f0a1c7a0000 rw-s 00000000 fe:00 1311 /var/lib/sojourn/cts/state/000600.sst
func parseMapping(line string) (m mapping, ok bool) {
	fields := strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 6)
	if len(fields) < 6 || !strings.HasSuffix(fields[1], "s") {
		return mapping{}, false
	}
	startHex, endHex, _ := strings.Cut(fields[0], "-")
	start, err1 := strconv.ParseUint(startHex, 16, 64)
	end, err2 := strconv.ParseUint(endHex, 16, 64)
	if err1 != nil || err2 != nil || end <= start {
		return mapping{}, false
	}
	return mapping{start: uintptr(start), end: uintptr(end), path: strings.TrimLeft(fields[5], " ")}, true
}

// release removes the mapping's pages from the resident set with MADV_DONTNEED. No data is lost,
// because the mapping is a shared file and the next access faults the pages back in.
func (m mapping) release() error {
	if _, _, errno := unix.Syscall(unix.SYS_MADVISE, m.start, m.end-m.start, unix.MADV_DONTNEED); errno != 0 {
		return fmt.Errorf("release %s: %w", m.path, errno)
	}
	return nil
}
