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

// maxResident is how much of the files that are mapped into the process may stay in
// its resident memory, the program itself included.
const maxResident = 64 << 20

// Release takes the pages of tables out of the process's resident memory if they have
// become many. Badger maps its tables, and whatever was written or read once would stay
// there until the kernel is short of memory: with the number of sessions the process
// would seem to grow. The pages stay in the kernel's cache for as long as it has room.
func (f *Machine) Release() error {
	if resident, err := residentFiles(); err != nil || resident <= maxResident {
		return err
	}
	return f.releaseTables()
}

func (f *Machine) releaseTables() error {
	dir, err := filepath.Abs(f.o.Dir)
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
	// An address may only be used for as long as the table is mapped there. An iterator
	// holds all tables that there are when it begins: those that were there before and
	// are there afterwards.
	before := f.tables(dir)
	txn := f.db.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	all := txn.NewIterator(badger.IteratorOptions{})
	defer all.Close()
	after := f.tables(dir)
	maps, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		return fmt.Errorf("list mapped files: %w", err)
	}
	var faults []error
	for line := range bytes.Lines(maps) {
		m, ok := parseMapping(string(line))
		if ok && before[m.path] && after[m.path] {
			faults = append(faults, m.release())
		}
	}
	return errors.Join(faults...)
}

// tables are the paths of Badger's tables.
func (f *Machine) tables(dir string) map[string]bool {
	paths := map[string]bool{}
	for _, t := range f.db.Tables() {
		paths[filepath.Join(dir, fmt.Sprintf("%06d.sst", t.ID))] = true
	}
	return paths
}

// residentFiles is how much of mapped files is in the process's resident memory, in
// bytes.
func residentFiles() (int, error) {
	data, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0, fmt.Errorf("resident memory: %w", err)
	}
	fields := strings.Fields(string(data)) // size, resident, resident of files, in pages
	if len(fields) < 3 {
		return 0, fmt.Errorf("resident memory: %q", data)
	}
	pages, err := strconv.Atoi(fields[2])
	if err != nil {
		return 0, fmt.Errorf("resident memory: %w", err)
	}
	return pages * os.Getpagesize(), nil
}

// mapping is a shared file in the process's memory.
type mapping struct {
	start, end uintptr
	path       string
}

// parseMapping reads a line of /proc/self/maps:
//
//	7f0a1c000000-7f0a1c7a0000 rw-s 00000000 fe:00 1311 /var/lib/sojourn/cts/state/000600.sst
func parseMapping(line string) (m mapping, ok bool) {
	fields := strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 6)
	if len(fields) < 6 || !strings.HasSuffix(fields[1], "s") {
		return mapping{}, false
	}
	from, to, _ := strings.Cut(fields[0], "-")
	start, err1 := strconv.ParseUint(from, 16, 64)
	end, err2 := strconv.ParseUint(to, 16, 64)
	if err1 != nil || err2 != nil || end <= start {
		return mapping{}, false
	}
	return mapping{start: uintptr(start), end: uintptr(end), path: strings.TrimLeft(fields[5], " ")}, true
}

// release gives the pages back to the kernel's cache. Whoever reads them next maps them
// again: they are a shared file's, so nothing is lost.
func (m mapping) release() error {
	if _, _, errno := unix.Syscall(unix.SYS_MADVISE, m.start, m.end-m.start, unix.MADV_DONTNEED); errno != 0 {
		return fmt.Errorf("release %s: %w", m.path, errno)
	}
	return nil
}
