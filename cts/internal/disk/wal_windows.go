package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	wal "github.com/hashicorp/raft-wal"
	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// openWAL opens raft-wal with file system wrappers that never fsync a directory, because Windows
// does not allow that.
func openWAL(dir string, log hclog.Logger, segmentSize int) (*wal.WAL, error) {
	return wal.Open(dir, wal.WithLogger(log), wal.WithSegmentSize(segmentSize),
		wal.WithSegmentFiler(segment.NewFiler(dir, noDirSyncFS{walfs.New()})), wal.WithMetaStore(&noDirSyncMetaDB{}))
}

type noDirSyncFS struct{ *walfs.FS }

// Create creates a raft log segment file whose Sync method does not fsync the directory, because
// Windows does not support that.
func (f noDirSyncFS) Create(dir, name string, size uint64) (types.WritableFile, error) {
	created, err := f.FS.Create(dir, name, size)
	if err != nil {
		return nil, err
	}
	return noDirSyncFile{created.(*walfs.File)}, nil
}

func (noDirSyncFS) Delete(dir, name string) error { return os.Remove(filepath.Join(dir, name)) }

type noDirSyncFile struct{ *walfs.File }

func (f noDirSyncFile) Sync() error { return f.File.File.Sync() }

type noDirSyncMetaDB struct{ metadb.BoltMetaDB }

// Load opens raft-wal's metadata database, creating it if necessary. On Windows, creation fails at
// the final directory fsync, when the file is already complete, so Load tries a second time.
func (m *noDirSyncMetaDB) Load(dir string) (types.PersistentState, error) {
	state, err := m.BoltMetaDB.Load(dir)
	if errors.Is(err, fs.ErrPermission) {
		state, err = m.BoltMetaDB.Load(dir)
	}
	return state, err
}
