package state

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/fb"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/ristretto/v2"
	"golang.org/x/sync/errgroup"

	"sojourn/cts/internal/disk"
)

// CheckTables verifies Badger's manifest and the checksums of all tables in it, before Badger opens
// dir. Badger itself would crash in a background goroutine on a corrupt table, skip a table with a
// corrupt index, and delete all tables if the manifest is missing. gapFree is true if the files
// certainly hold a consistent past state, in which only the latest writes can be missing. That
// requires at most one memtable file: a single file is replayed in order and can at worst end
// early, but writes may be missing between two files.
func CheckTables(dir string, key []byte) (gapFree bool, err error) {
	path := filepath.Join(dir, badger.ManifestFilename)
	defer disk.RecoverAsDamaged(path, &err)
	memTables, err := removeEmptyMemTables(dir)
	if err != nil {
		return false, err
	}
	file, err := os.Open(path) //nolint:gosec // the path is inside the data directory
	if errors.Is(err, os.ErrNotExist) {
		return true, disk.WrapDamaged(path, checkNoTables(dir))
	}
	if err != nil {
		return false, disk.WrapDamaged(path, err)
	}
	manifest, end, err := badger.ReplayManifestFile(file, 0, badger.DefaultOptions(dir).WithLogger(nil))
	info, statErr := file.Stat()
	if err = errors.Join(err, statErr, file.Close()); err != nil {
		return false, disk.WrapDamaged(path, fmt.Errorf("read: %w", err))
	}
	c := tableChecker{}
	if key != nil && len(manifest.Tables) > 0 {
		if err := c.openKeyRegistry(dir, key); err != nil {
			return false, disk.WrapDamaged(filepath.Join(dir, badger.KeyRegistryFileName), err)
		}
	}
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for id, t := range manifest.Tables {
		group.Go(func() error { return c.verifyTable(table.NewFilename(id, dir), t) })
	}
	if err := group.Wait(); err != nil {
		return false, errors.Join(err, c.close())
	}
	gapFree = end == info.Size() && memTables <= 1 && c.manifestIsComplete(dir, manifest)
	return gapFree, c.close()
}

// tableChecker reads and verifies Badger table files. Encrypted tables need the key registry, and
// Badger cannot read them without an index cache.
type tableChecker struct {
	keys  *badger.KeyRegistry
	cache *ristretto.Cache[uint64, *fb.TableIndex]
	// maxVersion is the highest key version in any table verified so far.
	maxVersion atomic.Uint64
	buffers    sync.Pool // reusable read buffers of type *[]byte
}

// openKeyRegistry opens Badger's key registry in dir and creates an index cache, both of which are
// needed to read encrypted tables.
func (c *tableChecker) openKeyRegistry(dir string, key []byte) (err error) {
	c.keys, err = badger.OpenKeyRegistry(badger.KeyRegistryOptions{Dir: dir, ReadOnly: true, EncryptionKey: key})
	if err != nil {
		return err
	}
	c.cache, err = ristretto.NewCache(&ristretto.Config[uint64, *fb.TableIndex]{
		NumCounters: 1000, MaxCost: 32 << 20, BufferItems: 64,
	})
	return err
}

func (c *tableChecker) close() error {
	if c.keys == nil {
		return nil
	}
	c.cache.Close()
	return c.keys.Close()
}

// removeEmptyMemTables deletes zero-length memtable files left by a crash, because Badger fails to
// open if one exists (https://github.com/dgraph-io/badger/issues/2207). It returns the total number
// of memtable files found, including the deleted ones.
func removeEmptyMemTables(dir string) (total int, err error) {
	paths, err := disk.Glob(dir, "*.mem")
	if err != nil {
		return 0, fmt.Errorf("list data directory: %w", err)
	}
	for _, path := range paths {
		info, err := os.Stat(path)
		if err == nil && info.Size() == 0 {
			err = os.Remove(path)
		}
		if err != nil {
			return 0, disk.WrapDamaged(path, err)
		}
	}
	return len(paths), nil
}

// checkNoTables returns an error if dir contains Badger tables or memtables. It is called when the
// manifest is missing, which is valid only for a new database.
func checkNoTables(dir string) error {
	for _, pattern := range []string{"*.sst", "*.mem"} {
		paths, err := disk.Glob(dir, pattern)
		if err != nil {
			return fmt.Errorf("list data directory: %w", err)
		}
		if len(paths) > 0 {
			return fmt.Errorf("is missing, but %s exists", filepath.Base(paths[0]))
		}
	}
	return nil
}

// verifyTable reads the Badger table file at path and verifies all of its checksums.
func (c *tableChecker) verifyTable(path string, t badger.TableManifest) (err error) {
	defer disk.RecoverAsDamaged(path, &err)
	var key *pb.DataKey
	if c.keys != nil {
		if key, err = c.keys.DataKey(t.KeyID); err != nil {
			return disk.WrapDamaged(path, err)
		}
	}
	return c.withTable(path, table.Options{
		Compression: t.Compression, BlockSize: 4 << 10, DataKey: key, IndexCache: c.cache,
	}, func(opened *table.Table) error {
		storeMax(&c.maxVersion, opened.MaxVersion())
		return opened.VerifyChecksum()
	})
}

// withTable reads the Badger table file at path into memory and calls fn with it. Reading is faster
// than memory-mapping the file and does not enlarge the process's resident set.
func (c *tableChecker) withTable(path string, opts table.Options, fn func(*table.Table) error) error {
	file, err := os.Open(path) //nolint:gosec // the path is inside the data directory
	if err != nil {
		return disk.WrapDamaged(path, err)
	}
	buffer, _ := c.buffers.Get().(*[]byte)
	if buffer == nil {
		buffer = new([]byte)
	}
	defer c.buffers.Put(buffer)
	info, err := file.Stat()
	if err == nil && info.Size() == 0 {
		err = errors.New("is empty")
	}
	if err == nil {
		size := int(info.Size())
		if cap(*buffer) < size {
			*buffer = make([]byte, size+size/4) // headroom lets the buffer be reused, as most tables have a similar size
		}
		*buffer = (*buffer)[:size]
		_, err = io.ReadFull(file, *buffer)
	}
	if err = errors.Join(err, file.Close()); err != nil {
		return disk.WrapDamaged(path, err)
	}
	id, _ := table.ParseFileID(path)
	opened, err := table.OpenInMemoryTable(*buffer, id, &opts)
	if err == nil {
		err = fn(opened)
	}
	return disk.WrapDamaged(path, err)
}

// storeMax atomically sets v to the greater of its current value and value.
func storeMax(v *atomic.Uint64, value uint64) {
	for old := v.Load(); old < value && !v.CompareAndSwap(old, value); old = v.Load() {
	}
}

// manifestIsComplete reports whether Badger's manifest lists every table file in dir that may hold
// new data. An unlisted table is harmless if it was being created or deleted and has nothing newer
// than the listed tables. Otherwise its manifest entry may have been lost.
func (c *tableChecker) manifestIsComplete(dir string, manifest badger.Manifest) bool {
	tables, err := disk.Glob(dir, "*.sst")
	if err != nil {
		return false
	}
	for _, path := range tables {
		id, ok := table.ParseFileID(filepath.Base(path))
		if _, listed := manifest.Tables[id]; ok && listed {
			continue
		}
		if c.keys != nil || !c.hasNoNewerData(path) {
			return false
		}
	}
	return true
}

// hasNoNewerData reports whether the unencrypted table at path is readable and has no key version
// newer than those in the tables that the manifest lists.
func (c *tableChecker) hasNoNewerData(path string) bool {
	var maxVersion uint64
	readVersion := func() (err error) {
		defer disk.RecoverAsDamaged(path, &err)
		return c.withTable(path, table.Options{BlockSize: 4 << 10}, func(opened *table.Table) error {
			maxVersion = opened.MaxVersion()
			return nil
		})
	}
	return readVersion() == nil && maxVersion <= c.maxVersion.Load()
}
