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

// CheckTables reads the list of tables and all tables it names, before Badger
// does. Badger reads them, at start and whenever it compacts, in goroutines of
// its own, where damage ends the process; it leaves out a table whose index has
// a wrong checksum; and without the list it deletes all tables.
//
// unbroken says that what the files have is a state that the store once was in: if
// the last writes are missing, nothing is there that came after them. Tables in memory
// are written in order and read up to the first fault, so one of them ends early at
// worst; before a second one there may be a hole.
func CheckTables(dir string, key []byte) (unbroken bool, err error) {
	path := filepath.Join(dir, badger.ManifestFilename)
	defer disk.Catch(path, &err)
	inMemory, err := removeEmpty(dir)
	if err != nil {
		return false, err
	}
	file, err := os.Open(path) //nolint:gosec // a file of our own folder
	if errors.Is(err, os.ErrNotExist) {
		return true, disk.Damaged(path, checkEmpty(dir))
	}
	if err != nil {
		return false, disk.Damaged(path, err)
	}
	manifest, end, err := badger.ReplayManifestFile(file, 0, badger.DefaultOptions(dir).WithLogger(nil))
	info, unknown := file.Stat()
	if err = errors.Join(err, unknown, file.Close()); err != nil {
		return false, disk.Damaged(path, fmt.Errorf("read: %w", err))
	}
	c := checker{}
	if key != nil && len(manifest.Tables) > 0 {
		if err := c.decrypt(dir, key); err != nil {
			return false, disk.Damaged(filepath.Join(dir, badger.KeyRegistryFileName), err)
		}
	}
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for id, t := range manifest.Tables {
		group.Go(func() error { return c.table(table.NewFilename(id, dir), t) })
	}
	if err := group.Wait(); err != nil {
		return false, errors.Join(err, c.close())
	}
	unbroken = end == info.Size() && inMemory <= 1 && c.listed(dir, manifest)
	return unbroken, c.close()
}

// checker reads tables. An encrypted one needs its key and, to be read at all,
// a cache for its index.
type checker struct {
	keys  *badger.KeyRegistry
	cache *ristretto.Cache[uint64, *fb.TableIndex]
	// newest is the highest version in a table that was read.
	newest  atomic.Uint64
	buffers sync.Pool // of *[]byte
}

func (c *checker) decrypt(dir string, key []byte) (err error) {
	c.keys, err = badger.OpenKeyRegistry(badger.KeyRegistryOptions{Dir: dir, ReadOnly: true, EncryptionKey: key})
	if err != nil {
		return err
	}
	c.cache, err = ristretto.NewCache(&ristretto.Config[uint64, *fb.TableIndex]{
		NumCounters: 1000, MaxCost: 32 << 20, BufferItems: 64,
	})
	return err
}

func (c *checker) close() error {
	if c.keys == nil {
		return nil
	}
	c.cache.Close()
	return c.keys.Close()
}

// removeEmpty removes tables in memory that a crash left without a byte. There is
// nothing in them, and Badger does not open with one (its issue 2207). It returns how
// many there were, with or without.
func removeEmpty(dir string) (tables int, err error) {
	found, err := filepath.Glob(filepath.Join(dir, "*.mem"))
	if err != nil {
		return 0, fmt.Errorf("list data directory: %w", err)
	}
	for _, path := range found {
		info, err := os.Stat(path)
		if err == nil && info.Size() == 0 {
			err = os.Remove(path)
		}
		if err != nil {
			return 0, disk.Damaged(path, err)
		}
	}
	return len(found), nil
}

// checkEmpty refuses a folder without a list that has tables.
func checkEmpty(dir string) error {
	for _, pattern := range []string{"*.sst", "*.mem"} {
		found, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			return fmt.Errorf("list data directory: %w", err)
		}
		if len(found) > 0 {
			return fmt.Errorf("is missing, but %s exists", filepath.Base(found[0]))
		}
	}
	return nil
}

// table reads a table and compares all its checksums.
func (c *checker) table(path string, t badger.TableManifest) (err error) {
	defer disk.Catch(path, &err)
	var key *pb.DataKey
	if c.keys != nil {
		if key, err = c.keys.DataKey(t.KeyID); err != nil {
			return disk.Damaged(path, err)
		}
	}
	return c.open(path, table.Options{
		Compression: t.Compression, BlockSize: 4 << 10, DataKey: key, IndexCache: c.cache,
	}, func(opened *table.Table) error {
		raise(&c.newest, opened.MaxVersion())
		return opened.VerifyChecksum()
	})
}

// open calls look with a table that it has read into memory. That is quicker than to
// map the file, and leaves the process no larger.
func (c *checker) open(path string, o table.Options, look func(*table.Table) error) error {
	file, err := os.Open(path) //nolint:gosec // a file of our own folder
	if err != nil {
		return disk.Damaged(path, err)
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
			*buffer = make([]byte, size+size/4) // most tables are about as large
		}
		*buffer = (*buffer)[:size]
		_, err = io.ReadFull(file, *buffer)
	}
	if err = errors.Join(err, file.Close()); err != nil {
		return disk.Damaged(path, err)
	}
	id, _ := table.ParseFileID(path)
	opened, err := table.OpenInMemoryTable(*buffer, id, &o)
	if err == nil {
		err = look(opened)
	}
	return disk.Damaged(path, err)
}

func raise(v *atomic.Uint64, to uint64) {
	for old := v.Load(); old < to && !v.CompareAndSwap(old, to); old = v.Load() {
	}
}

// listed reports whether the list of tables has all that count. One that it lacks was
// being made, or was about to be deleted, and has nothing new; or it is new, and its
// line in the list is lost.
func (c *checker) listed(dir string, list badger.Manifest) bool {
	tables, err := filepath.Glob(filepath.Join(dir, "*.sst"))
	if err != nil {
		return false
	}
	for _, path := range tables {
		id, ok := table.ParseFileID(filepath.Base(path))
		if _, listed := list.Tables[id]; ok && listed {
			continue
		}
		if c.keys != nil || !c.old(path) {
			return false
		}
	}
	return true
}

// old reports whether a table, which is not encrypted, is whole and has nothing newer
// than those in the list.
func (c *checker) old(path string) bool {
	var newest uint64
	look := func() (err error) {
		defer disk.Catch(path, &err)
		return c.open(path, table.Options{BlockSize: 4 << 10}, func(opened *table.Table) error {
			newest = opened.MaxVersion()
			return nil
		})
	}
	return look() == nil && newest <= c.newest.Load()
}
