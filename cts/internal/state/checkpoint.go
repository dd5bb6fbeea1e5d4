package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strconv"
	"sync"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/disk"
	"sojourn/cts/record"
)

// Checkpoint describes a state of the store that has been completely flushed to disk. Raft treats
// it as a snapshot, but it refers to Badger's files instead of holding a copy of the data.
type Checkpoint struct {
	Index       uint64 // raft index of the last included entry; 0 if there is no checkpoint
	Term        uint64
	Config      []byte // cluster configuration, in raft's encoding
	ConfigIndex uint64
	State       Summary
	// Installed is true if the checkpoint comes from installing another member's snapshot. A raft
	// log that ends before such a checkpoint is obsolete and can be discarded.
	Installed bool `json:",omitempty"`
}

// Summary holds the applied index, key count and checksum that the state machine had last written
// when a checkpoint was taken.
type Summary struct {
	Applied uint64
	Totals  record.Totals
}

func (s Summary) String() string { return Meta{Applied: s.Applied, Totals: s.Totals}.String() }

// The checkpoint file contains one line of JSON, a space, and the CRC-32C of the JSON in decimal.
const (
	checkpointFile    = "CHECKPOINT"
	checkpointVersion = 1
)

type checkpointJSON struct {
	Version int
	Checkpoint
}

// Checkpoints stores the latest checkpoint and implements raft.SnapshotStore.
type Checkpoints struct {
	dir      string
	spoolKey []byte // encrypts temporary snapshot files; nil disables encryption

	mu       sync.Mutex
	last     Checkpoint
	received Checkpoint // describes the snapshot most recently received from another member
	fsm      *Machine
}

var _ raft.SnapshotStore = (*Checkpoints)(nil)

// OpenCheckpoints opens raft's snapshot store in dir and loads the latest checkpoint, which records
// the log index up to which the database is safely on disk. spoolKey (32 bytes) encrypts the
// temporary files of snapshots that are received from other members. If it is nil, those files
// are not encrypted.
func OpenCheckpoints(dir string, spoolKey []byte) (*Checkpoints, error) {
	c := &Checkpoints{dir: dir, spoolKey: spoolKey}
	path := filepath.Join(dir, checkpointFile)
	data, err := os.ReadFile(path) //nolint:gosec // the path is inside the data directory
	if errors.Is(err, os.ErrNotExist) {
		return c, nil
	}
	if err != nil {
		return nil, disk.WrapDamaged(path, err)
	}
	c.last, err = decodeCheckpoint(data)
	if err != nil {
		return nil, disk.WrapDamaged(path, err)
	}
	return c, nil
}

func decodeCheckpoint(data []byte) (Checkpoint, error) {
	sep := max(len(data)-1, 0)
	for sep > 0 && data[sep] != ' ' {
		sep--
	}
	sum, err := strconv.ParseUint(string(data[sep+min(1, len(data)):]), 10, 32)
	if err != nil || uint32(sum) != crc32.Checksum(data[:sep], crc32.MakeTable(crc32.Castagnoli)) { //nolint:gosec // the value was parsed as 32 bits
		return Checkpoint{}, errors.New("is corrupt (checksum mismatch)")
	}
	var file checkpointJSON
	if err := json.Unmarshal(data[:sep], &file); err != nil {
		return Checkpoint{}, fmt.Errorf("read: %w", err)
	}
	if err := record.CheckVersion("the checkpoint", file.Version, checkpointVersion); err != nil {
		return Checkpoint{}, err
	}
	return file.Checkpoint, nil
}

func (c Checkpoint) encode() ([]byte, error) {
	data, err := json.Marshal(checkpointJSON{Version: checkpointVersion, Checkpoint: c})
	if err != nil {
		return nil, fmt.Errorf("encode checkpoint: %w", err)
	}
	sum := crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli))
	return strconv.AppendUint(append(data, ' '), uint64(sum), 10), nil
}

// Last returns the latest checkpoint. Its Index is 0 if there is none.
func (c *Checkpoints) Last() Checkpoint {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

func (c *Checkpoints) setMachine(f *Machine) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.fsm = f
}

// save durably writes next as the latest checkpoint, and then lets Badger discard older versions of
// keys.
func (c *Checkpoints) save(next Checkpoint) error {
	data, err := next.encode()
	if err != nil {
		return err
	}
	if err := WriteFileAtomic(filepath.Join(c.dir, checkpointFile), data); err != nil {
		return fmt.Errorf("save checkpoint: %w", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = next
	if c.fsm != nil {
		// Crash recovery may return to the last saved checkpoint, so Badger must retain the key
		// versions that it needs. Now that the new checkpoint is on disk, older versions can be
		// discarded.
		c.fsm.discardOldVersions(next.Index)
	}
	return nil
}

// WriteFileAtomic durably creates or replaces the file at path. After a power loss, the path has
// either its previous state or the complete new content.
func WriteFileAtomic(path string, data []byte) error {
	tempPath := path + ".tmp"
	f, err := os.OpenFile(tempPath, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600) //nolint:gosec // the path is inside the data directory
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return RenameDurably(tempPath, path)
}

// RenameDurably renames a file or directory, and flushes the new name to disk.
func RenameDurably(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return syncPath(filepath.Dir(to))
}

// Sync flushes all of Badger's writes to disk. It fsyncs the files directly, because Badger's own
// Sync skips memtables that are waiting to be written as tables. A memtable file that has
// disappeared has become a table, which Badger has already flushed.
func (f *Machine) Sync() error {
	for _, pattern := range []string{"*.mem", "*.vlog"} {
		paths, err := disk.Glob(f.opts.Dir, pattern)
		if err != nil {
			return fmt.Errorf("list tables: %w", err)
		}
		for _, path := range paths {
			if err := syncPath(path); err != nil && !errors.Is(err, os.ErrNotExist) {
				return fmt.Errorf("flush %s: %w", path, err)
			}
		}
	}
	if err := syncPath(f.opts.Dir); err != nil {
		return fmt.Errorf("flush data directory: %w", err)
	}
	return nil
}

// Snapshot implements raft.FSM without copying any data. Persisting the result flushes the database
// to disk and records the applied log index as a checkpoint. Snapshot fails until the startup
// integrity check has passed.
func (f *Machine) Snapshot() (raft.FSMSnapshot, error) {
	if err := f.Err(); err != nil {
		return nil, err
	}
	if !f.IntegrityVerified() {
		return nil, errors.New("the store's integrity check has not finished yet")
	}
	if f.meta.Applied > f.lastSeenIndex {
		// After a restart, the database can be ahead of raft. Refuse the snapshot, because raft
		// would label it with a log index that is older than its data.
		return nil, fmt.Errorf("entries up to %d are applied, but raft is at %d", f.meta.Applied, f.lastSeenIndex)
	}
	return &checkpointSnapshot{fsm: f, state: Summary{Applied: f.meta.Applied, Totals: f.meta.Totals}}, nil
}

// checkpointSnapshot is a raft snapshot that is persisted by flushing Badger's files instead of
// copying their data.
type checkpointSnapshot struct {
	fsm   *Machine
	state Summary
}

// Persist implements raft.FSMSnapshot. It flushes Badger's files to disk and then saves the
// checkpoint.
func (snap *checkpointSnapshot) Persist(sink raft.SnapshotSink) error {
	s, ok := sink.(*snapshotSink)
	if !ok {
		return fmt.Errorf("unexpected snapshot store type %T", sink)
	}
	if err := snap.fsm.Sync(); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	s.checkpoint.State = snap.state
	return s.Close()
}

// Release implements raft.FSMSnapshot.
func (*checkpointSnapshot) Release() {}

// Create implements raft.SnapshotStore.
func (c *Checkpoints) Create(_ raft.SnapshotVersion, index, term uint64, config raft.Configuration,
	configIndex uint64, _ raft.Transport,
) (raft.SnapshotSink, error) {
	return &snapshotSink{checkpoints: c, checkpoint: Checkpoint{
		Index: index, Term: term, Config: raft.EncodeConfiguration(config), ConfigIndex: configIndex,
	}}, nil
}

// snapshotSink implements raft.SnapshotSink. If data is written to it, it saves that snapshot to a
// temporary file. Otherwise, closing it saves a local checkpoint.
type snapshotSink struct {
	checkpoints *Checkpoints
	checkpoint  Checkpoint
	file        *os.File // temporary snapshot file; nil until the first Write
	spool       *spool
	done        bool
}

func (s *snapshotSink) ID() string { return snapshotID(s.checkpoint) }

// Write appends p to the snapshot's temporary file, which it creates on the first call.
func (s *snapshotSink) Write(p []byte) (int, error) {
	if s.file == nil {
		var err error
		s.file, err = os.OpenFile(s.checkpoints.spoolPath(s.ID()), os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o600)
		if err != nil {
			return 0, fmt.Errorf("write snapshot file: %w", err)
		}
		if s.spool, err = newSpoolWriter(s.file, s.checkpoints.spoolKey); err != nil {
			return 0, err
		}
	}
	return s.spool.Write(p)
}

// Close finishes a raft snapshot. A local snapshot, which has no data, is saved as the latest
// checkpoint. A snapshot that was received through Write is only flushed to disk, and becomes the
// checkpoint when it is installed. Close is idempotent, because raft calls it twice.
func (s *snapshotSink) Close() error {
	if s.done {
		return nil
	}
	s.done = true
	if s.file != nil {
		s.checkpoints.mu.Lock()
		s.checkpoints.received = s.checkpoint
		s.checkpoints.mu.Unlock()
		return errors.Join(s.file.Sync(), s.file.Close(), syncPath(s.checkpoints.dir))
	}
	return s.checkpoints.save(s.checkpoint)
}

// Cancel abandons an unfinished snapshot and deletes its temporary file, if there is one.
func (s *snapshotSink) Cancel() error {
	if s.done || s.file == nil {
		s.done = true
		return nil
	}
	s.done = true
	return errors.Join(s.file.Close(), os.Remove(s.file.Name()))
}

func snapshotID(c Checkpoint) string { return fmt.Sprintf("%d-%d", c.Term, c.Index) }

func (c Checkpoint) snapshotMeta() *raft.SnapshotMeta {
	m := &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, ID: snapshotID(c), Index: c.Index, Term: c.Term, ConfigurationIndex: c.ConfigIndex,
	}
	if len(c.Config) > 0 {
		m.Configuration = raft.DecodeConfiguration(c.Config)
	}
	return m
}

// List returns the latest checkpoint as raft's only snapshot, or nothing if there is no checkpoint
// yet.
func (c *Checkpoints) List() ([]*raft.SnapshotMeta, error) {
	last := c.Last()
	if last.Index == 0 {
		return nil, nil
	}
	return []*raft.SnapshotMeta{last.snapshotMeta()}, nil
}
