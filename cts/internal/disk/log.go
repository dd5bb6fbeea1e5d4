package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"

	"sojourn/internal/telemetry"
)

const (
	metaFile = "wal-meta.db"
	// segmentSize is how much one file of the log holds, in bytes.
	segmentSize = 16 << 20
)

// LogOptions are those of a Log.
type LogOptions struct {
	// Dir holds the log; it is created when it is not there.
	Dir string
	// Box seals entries; nil leaves them plain.
	Box *Box
	Log *slog.Logger
	// SegmentSize overrides the size of a file, in bytes; 0 is 16 MiB.
	SegmentSize int
}

// Log is raft's log and stable store: raft-wal, with each entry checked, and encrypted when
// there is a key.
type Log struct {
	// Flushes are how long entries took until they were on the disk.
	Flushes telemetry.Histogram

	dir   string
	wal   *wal.WAL
	codec codec

	mu    sync.Mutex // guards what StoreLogs uses again
	bytes []byte
	logs  []raft.Log
	refs  []*raft.Log
}

var (
	_ raft.LogStore          = (*Log)(nil)
	_ raft.StableStore       = (*Log)(nil)
	_ raft.MonotonicLogStore = (*Log)(nil)
)

// OpenLog opens the log. A *disk.DamagedError names what is wrong with its files.
func OpenLog(o LogOptions) (s *Log, err error) {
	defer Catch(o.Dir, &err)
	// Its meta file is read through a memory map: where the file was cut, reading
	// is a fault that would end the process.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("create raft log directory: %w", err)
	}
	segments, err := filepath.Glob(filepath.Join(o.Dir, "*.wal"))
	if err != nil {
		return nil, fmt.Errorf("list raft log files: %w", err)
	}
	meta := filepath.Join(o.Dir, metaFile)
	if _, err := os.Stat(meta); len(segments) > 0 && errors.Is(err, fs.ErrNotExist) {
		// raft-wal would take the log for a new one and delete its files.
		return nil, Damaged(meta, errors.New("is missing, but the raft log has entries"))
	}
	size := o.SegmentSize
	if size == 0 {
		size = segmentSize
	}
	w, err := openWAL(o.Dir, HCLog(o.Log), size)
	if err != nil {
		return nil, Damaged(o.Dir, fmt.Errorf("open raft log: %w", err))
	}
	s = &Log{dir: o.Dir, wal: w, codec: newCodec(o.Box)}
	if len(segments) > 0 {
		if err := s.checkTail(slices.Max(segments)); err != nil {
			return nil, errors.Join(err, w.Close())
		}
	}
	return s, nil
}

// Check reads all entries from an index on and returns a *disk.DamagedError for the
// first that is not what was written. raft panics on such an entry.
func (s *Log) Check(from uint64) error {
	first, err := s.wal.FirstIndex()
	if err != nil {
		return fmt.Errorf("read first raft log index: %w", err)
	}
	last, err := s.wal.LastIndex()
	if err != nil {
		return fmt.Errorf("read last raft log index: %w", err)
	}
	if first > from && last >= from {
		return Damaged(s.dir, fmt.Errorf("the raft log starts at entry %d, so entry %d is missing", first, from))
	}
	var l raft.Log
	for index := max(from, first); index <= last && index > 0; index++ {
		if err := s.GetLog(index, &l); err != nil {
			return err
		}
	}
	return nil
}

// Empty removes all entries; the next one may have any index.
func (s *Log) Empty() error {
	first, err := s.wal.FirstIndex()
	if err != nil {
		return fmt.Errorf("read first raft log index: %w", err)
	}
	last, err := s.wal.LastIndex()
	if err == nil && last > 0 {
		err = s.wal.DeleteRange(first, last)
	}
	if err != nil {
		return fmt.Errorf("clear raft log: %w", err)
	}
	return nil
}

// Close closes the files.
func (s *Log) Close() error { return s.wal.Close() }

// IsMonotonic tells raft that the log takes no gaps.
func (s *Log) IsMonotonic() bool { return true }

// FirstIndex implements raft.LogStore.
func (s *Log) FirstIndex() (uint64, error) { return s.wal.FirstIndex() }

// LastIndex implements raft.LogStore.
func (s *Log) LastIndex() (uint64, error) { return s.wal.LastIndex() }

// GetLog implements raft.LogStore. An entry that is not what was written is a
// *disk.DamagedError.
func (s *Log) GetLog(index uint64, l *raft.Log) (err error) {
	defer Catch(s.dir, &err)
	if err := s.wal.GetLog(index, l); err != nil {
		if errors.Is(err, wal.ErrNotFound) {
			return raft.ErrLogNotFound
		}
		return Damaged(s.dir, fmt.Errorf("read entry %d: %w", index, err))
	}
	if l.Index != index {
		return Damaged(s.dir, fmt.Errorf("found entry %d where entry %d was expected", l.Index, index))
	}
	if _, err := s.codec.open(l); err != nil {
		return Damaged(s.dir, fmt.Errorf("entry %d: %w", index, err))
	}
	return nil
}

// StoreLog implements raft.LogStore.
func (s *Log) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore: one flush for all.
func (s *Log) StoreLogs(logs []*raft.Log) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bytes, s.logs, s.refs = s.bytes[:0], s.logs[:0], s.refs[:0]
	total := 0
	for _, l := range logs {
		total += headerLen + SealOverhead + len(l.Data)
	}
	s.bytes = slices.Grow(s.bytes, total) // records are slices of it: it must not move
	for i, l := range logs {
		start := len(s.bytes)
		s.bytes = s.codec.append(s.bytes, l, i)
		stored := *l
		stored.Data = s.bytes[start:len(s.bytes):len(s.bytes)]
		s.logs = append(s.logs, stored)
	}
	for i := range s.logs {
		s.refs = append(s.refs, &s.logs[i])
	}
	begun := time.Now()
	err := s.wal.StoreLogs(s.refs)
	s.Flushes.Observe(time.Since(begun))
	if cap(s.bytes) > 4<<20 {
		s.bytes = nil
	}
	clear(s.logs)
	return err
}

// DeleteRange implements raft.LogStore.
func (s *Log) DeleteRange(low, high uint64) error { return s.wal.DeleteRange(low, high) }

// Set implements raft.StableStore.
func (s *Log) Set(key, value []byte) error { return s.wal.Set(key, value) }

// Get implements raft.StableStore.
func (s *Log) Get(key []byte) ([]byte, error) { return s.wal.Get(key) }

// SetUint64 implements raft.StableStore.
func (s *Log) SetUint64(key []byte, value uint64) error { return s.wal.SetUint64(key, value) }

// GetUint64 implements raft.StableStore.
func (s *Log) GetUint64(key []byte) (uint64, error) { return s.wal.GetUint64(key) }
