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
	// defaultSegmentSize is the default size, in bytes, of one segment file of the raft log.
	defaultSegmentSize = 16 << 20
)

// LogOptions configures a Log.
type LogOptions struct {
	// Dir is the directory for the log files. It is created if it does not exist.
	Dir string
	// Cipher encrypts the log entries. If it is nil, they are stored unencrypted.
	Cipher *Cipher
	Log    *slog.Logger
	// SegmentSize is the size of one segment file in bytes. 0 means 16 MiB.
	SegmentSize int
}

// Log is raft's log store and stable store. It wraps raft-wal and adds a checksum to each entry, or
// authenticated encryption if a key is configured.
type Log struct {
	// FlushLatency records how long it takes to write and fsync each batch of entries.
	FlushLatency telemetry.Histogram

	dir   string
	wal   *wal.WAL
	codec recordCodec

	mu      sync.Mutex // guards the buffers below, which StoreLogs reuses
	buf     []byte
	logs    []raft.Log
	logPtrs []*raft.Log
}

var (
	_ raft.LogStore          = (*Log)(nil)
	_ raft.StableStore       = (*Log)(nil)
	_ raft.MonotonicLogStore = (*Log)(nil)
)

// OpenLog opens or creates the raft log in opts.Dir. It returns a *DamagedError if a log file is
// corrupt or missing.
func OpenLog(opts LogOptions) (s *Log, err error) {
	defer RecoverAsDamaged(opts.Dir, &err)
	// raft-wal reads its metadata file through a memory map. If the file is truncated, the read
	// causes a memory fault, which must become a panic instead of killing the process.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	if err := os.MkdirAll(opts.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("create raft log directory: %w", err)
	}
	segments, err := Glob(opts.Dir, "*.wal")
	if err != nil {
		return nil, fmt.Errorf("list raft log files: %w", err)
	}
	meta := filepath.Join(opts.Dir, metaFile)
	if _, err := os.Stat(meta); len(segments) > 0 && errors.Is(err, fs.ErrNotExist) {
		// Without its metadata file, raft-wal would treat the log as new and delete the segment
		// files.
		return nil, WrapDamaged(meta, errors.New("is missing, but the raft log has entries"))
	}
	size := opts.SegmentSize
	if size == 0 {
		size = defaultSegmentSize
	}
	w, err := openWAL(opts.Dir, NewHCLogger(opts.Log), size)
	if err != nil {
		return nil, WrapDamaged(opts.Dir, fmt.Errorf("open raft log: %w", err))
	}
	s = &Log{dir: opts.Dir, wal: w, codec: newRecordCodec(opts.Cipher)}
	if len(segments) > 0 {
		if err := s.checkTail(slices.Max(segments)); err != nil {
			return nil, errors.Join(err, w.Close())
		}
	}
	return s, nil
}

// Verify reads all log entries starting at fromIndex and returns a *DamagedError for the first one
// that is corrupt or missing. Raft itself would panic on such an entry.
func (s *Log) Verify(fromIndex uint64) error {
	first, err := s.wal.FirstIndex()
	if err != nil {
		return fmt.Errorf("read first raft log index: %w", err)
	}
	last, err := s.wal.LastIndex()
	if err != nil {
		return fmt.Errorf("read last raft log index: %w", err)
	}
	if first > fromIndex && last >= fromIndex {
		return WrapDamaged(s.dir, fmt.Errorf("the raft log starts at entry %d, so entry %d is missing", first, fromIndex))
	}
	var l raft.Log
	for index := max(fromIndex, first); index <= last && index > 0; index++ {
		if err := s.GetLog(index, &l); err != nil {
			return err
		}
	}
	return nil
}

// Clear removes all log entries. The next entry that is stored may have any index.
func (s *Log) Clear() error {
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

// Close closes the log files.
func (s *Log) Close() error { return s.wal.Close() }

// IsMonotonic implements raft.MonotonicLogStore. It returns true because the log cannot have gaps
// between indexes.
func (s *Log) IsMonotonic() bool { return true }

// FirstIndex implements raft.LogStore.
func (s *Log) FirstIndex() (uint64, error) { return s.wal.FirstIndex() }

// LastIndex implements raft.LogStore.
func (s *Log) LastIndex() (uint64, error) { return s.wal.LastIndex() }

// GetLog implements raft.LogStore. It returns a *DamagedError if the entry is corrupt.
func (s *Log) GetLog(index uint64, l *raft.Log) (err error) {
	defer RecoverAsDamaged(s.dir, &err)
	if err := s.wal.GetLog(index, l); err != nil {
		if errors.Is(err, wal.ErrNotFound) {
			return raft.ErrLogNotFound
		}
		return WrapDamaged(s.dir, fmt.Errorf("read entry %d: %w", index, err))
	}
	if l.Index != index {
		return WrapDamaged(s.dir, fmt.Errorf("found entry %d where entry %d was expected", l.Index, index))
	}
	if _, err := s.codec.decodeRecord(l); err != nil {
		return WrapDamaged(s.dir, fmt.Errorf("entry %d: %w", index, err))
	}
	return nil
}

// StoreLog implements raft.LogStore.
func (s *Log) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore. It writes all entries with a single fsync.
func (s *Log) StoreLogs(logs []*raft.Log) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.buf, s.logs, s.logPtrs = s.buf[:0], s.logs[:0], s.logPtrs[:0]
	total := 0
	for _, l := range logs {
		total += headerLen + SealOverhead + len(l.Data)
	}
	s.buf = slices.Grow(s.buf, total) // grow once up front, because the records are slices of this buffer
	for i, l := range logs {
		start := len(s.buf)
		s.buf = s.codec.appendRecord(s.buf, l, i)
		stored := *l
		stored.Data = s.buf[start:len(s.buf):len(s.buf)]
		s.logs = append(s.logs, stored)
	}
	for i := range s.logs {
		s.logPtrs = append(s.logPtrs, &s.logs[i])
	}
	startTime := time.Now()
	err := s.wal.StoreLogs(s.logPtrs)
	s.FlushLatency.Observe(time.Since(startTime))
	if cap(s.buf) > 4<<20 {
		s.buf = nil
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
