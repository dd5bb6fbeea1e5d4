package state

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"sojourn/cts/internal/disk"
	"sojourn/cts/record"
)

const (
	// memTableSize is the size of a Badger memtable in bytes. Badger limits each change, and each
	// transaction as a whole, to 15 percent of this size.
	memTableSize = 8 << 20
	// legacyMemTableSize is the Badger memtable size of earlier releases, in bytes. Badger is
	// opened with this size if it may have to replay a memtable file that such a release left
	// behind.
	legacyMemTableSize = 16 << 20
	// tableFileSize is the size of a Badger table (SST) file at every level. Compactions use about
	// fifteen times this much memory, and each open table uses one file descriptor.
	tableFileSize = 4 << 20
	// maxBatchBytes limits the raft log entries that are applied together: once their total size
	// exceeds it, they are committed to Badger. A batch of this size usually fits in one Badger
	// transaction.
	maxBatchBytes = 512 << 10
	// maxReusedChanges limits the buffer of key changes that the state machine reuses between
	// transactions. A buffer that has grown beyond this many elements is dropped to free its
	// memory.
	maxReusedChanges = 4096
	// Compile-time check that the largest command fits in one Badger transaction.
	_ = uint(memTableSize*15/100 - record.MaxCommandBytes)
)

// ErrClosed means that the state machine is closed or is shutting down.
var ErrClosed = errors.New("the store is closed")

// MachineOptions configures a Machine.
type MachineOptions struct {
	// Dir is the directory for Badger's files. It is created if it does not exist.
	Dir string
	// Key is the 32-byte encryption key for Badger's files, or nil for no encryption.
	Key []byte
	Log *slog.Logger
	// Checkpoints records the log index up to which the state machine's data is safely on disk.
	// Raft uses these checkpoints as its snapshots.
	Checkpoints *Checkpoints
	// WaitForSpace is called before each Badger write transaction. It blocks while the disk is
	// full, and returns false if the store is closing.
	WaitForSpace func() bool
	// CheckInstallSpace, if set, is called while a snapshot is installed, and returns an error if the
	// disk is about to fill up. The installation then fails, and the next start repeats it.
	CheckInstallSpace func() error
	// Observe receives the changes that each transaction made, such as stored or ended sessions. It
	// is called after the commit and before the applied index advances, and must not block.
	Observe func([]record.Effect)
	// BeforeLevel, if not nil, is called before a feature level is written to the database. An error
	// stops the state machine.
	BeforeLevel func(level int) error
	// OnInstall is called with true before a snapshot from another member replaces the data, and
	// with false afterward. Reads block in between.
	OnInstall func(running bool)
	// OnFailure is called once if a log entry cannot be applied, or with a *disk.DamagedError if
	// the integrity check fails. No entries are applied afterward.
	OnFailure func(error)
	// BackgroundCheckKeys is the number of keys at or above which the startup integrity check runs
	// in the background. 0 selects the default.
	BackgroundCheckKeys uint64
}

// Machine is the raft state machine, backed by Badger. Raft calls Apply, ApplyBatch, Snapshot and
// Restore from one goroutine. All other methods are safe for concurrent use.
type Machine struct {
	opts MachineOptions
	db   *badger.DB

	meta          Meta     // written by the last transaction; only raft's goroutine may read it without metaMu
	lastSeenIndex uint64   // index of the last entry that raft passed in; used only by raft's goroutine
	changesBuf    []change // buffer reused between transactions; used only by raft's goroutine
	committed     atomic.Uint64
	applied       appliedIndex
	recent        recentTotals
	err           atomic.Pointer[error]

	entries, commands, bytes atomic.Uint64 // totals applied since the state machine was opened

	background sync.WaitGroup // tracks the goroutine of the background integrity check
	closing    atomic.Bool
	gapFree    bool // at startup, Badger's files showed no sign of a gap in the sequence of writes
	integrity  integrityCheck

	mu     sync.RWMutex // read-locked during reads; write-locked by Close and snapshot installation
	closed bool
	// valueLogBytes is the size of Badger's value log at startup. If it is large, RewriteIfNeeded
	// rebuilds the database to reclaim the disk space.
	valueLogBytes int64
	// installs counts the snapshots that have replaced the store's data, so that a long-running
	// reader can detect that its data is gone. It is guarded by mu.
	installs  uint64
	pinMu     sync.Mutex     // guards pinCounts
	pinCounts map[uint64]int // number of open read views at each log index
	metaMu    sync.Mutex     // guards meta for readers outside raft's goroutine
}

// OpenMachine verifies Badger's files and opens the state machine. Call Recover before reading any
// data. A corrupt file is reported as a *disk.DamagedError.
func OpenMachine(opts MachineOptions) (*Machine, error) {
	if err := os.MkdirAll(opts.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("create data directory: %w", err)
	}
	gapFree, err := CheckTables(opts.Dir, opts.Key)
	if err != nil {
		return nil, err
	}
	valueLogBytes, err := valueLogSize(opts.Dir)
	if err != nil {
		return nil, err
	}
	db, err := openBadger(opts)
	if err != nil {
		return nil, err
	}
	f := &Machine{opts: opts, db: db, pinCounts: map[uint64]int{}, valueLogBytes: valueLogBytes, gapFree: gapFree, integrity: integrityCheck{done: make(chan struct{})}}
	f.applied.changed = make(chan struct{})
	opts.Checkpoints.setMachine(f)
	return f, nil
}

func openBadger(opts MachineOptions) (db *badger.DB, err error) {
	defer disk.RecoverAsDamaged(opts.Dir, &err)
	size, err := requiredMemTableSize(opts.Dir)
	if err != nil {
		return nil, disk.WrapDamaged(opts.Dir, err)
	}
	badgerOpts := badger.DefaultOptions(opts.Dir).
		WithLogger(badgerLogger{opts.Log}).
		WithSyncWrites(false). // the raft log makes writes durable
		WithCompression(options.None).
		WithBlockCacheSize(0).
		WithMemTableSize(size).
		WithNumMemtables(3).
		WithBaseTableSize(tableFileSize).
		WithNumCompactors(2).
		WithValueThreshold(largeValueSize). // never reached, because larger values are split
		WithValueLogFileSize(16 << 20).     // the value log stays empty
		WithNumVersionsToKeep(1).
		WithDetectConflicts(false).
		WithMetricsEnabled(false).
		WithChecksumVerificationMode(options.NoVerification)
	badgerOpts.TableSizeMultiplier = 1
	if opts.Key != nil {
		badgerOpts = badgerOpts.WithEncryptionKey(opts.Key).WithBlockCacheSize(16 << 20).WithIndexCacheSize(32 << 20)
	}
	db, err = badger.OpenManaged(badgerOpts)
	if err != nil {
		return nil, disk.WrapDamaged(opts.Dir, fmt.Errorf("open: %w", err))
	}
	return db, nil
}

// closeTimeout limits how long Close waits for Badger to flush its memtables. Badger retries
// forever if it cannot write, for example on a detached disk. Giving up is safe, because the raft
// log has the same data.
const closeTimeout = 20 * time.Second

// Close flushes and closes the Badger database. Raft must already be shut down.
func (f *Machine) Close() error {
	f.closing.Store(true)
	f.background.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	f.closed = true
	flushed := make(chan error, 1)
	go func() { flushed <- f.db.Close() }()
	timeout := time.NewTimer(closeTimeout)
	defer timeout.Stop()
	select {
	case err := <-flushed:
		if err != nil {
			return fmt.Errorf("close data directory: %w", err)
		}
		return nil
	case <-timeout.C:
		return fmt.Errorf("close data directory: timed out writing to %s", f.opts.Dir)
	}
}

// Err returns the error that has stopped the state machine from applying entries, or nil if it is
// healthy.
func (f *Machine) Err() error {
	if err := f.err.Load(); err != nil {
		return *err
	}
	return nil
}

// fail stops the state machine with a fatal error. Only the first error is logged and passed to the
// OnFailure callback.
func (f *Machine) fail(err error) {
	if f.err.CompareAndSwap(nil, &err) {
		f.opts.Log.Error("storage failure: this member stops serving requests", "err", err)
		f.opts.OnFailure(err)
	}
}

// Meta returns the metadata that the last committed transaction wrote.
func (f *Machine) Meta() Meta {
	f.metaMu.Lock()
	defer f.metaMu.Unlock()
	return f.meta
}

// Applied returns the index of the last log entry that has been applied and reported to the Observe
// callback.
func (f *Machine) Applied() uint64 { return f.applied.index.Load() }

// WaitApplied blocks until the log entry at index has been applied or ctx is done.
func (f *Machine) WaitApplied(ctx context.Context, index uint64) error {
	return f.applied.wait(ctx, index)
}

// ApplyStats counts the log entries, commands and bytes applied since the state machine was opened.
type ApplyStats struct{ Entries, Commands, Bytes uint64 }

// Stats returns the number of log entries, commands and bytes applied since the state machine was
// opened.
func (f *Machine) Stats() ApplyStats {
	return ApplyStats{Entries: f.entries.Load(), Commands: f.commands.Load(), Bytes: f.bytes.Load()}
}

// Size returns the size of Badger's files in bytes. Badger updates the value once a minute.
func (f *Machine) Size() int64 {
	tables, values := f.db.Size()
	return tables + values
}

// TableStats returns the number of tables and their total size in bytes for each level of Badger's
// LSM tree.
func (f *Machine) TableStats() (tables []int, bytes []int64) {
	for _, level := range f.db.Levels() {
		tables, bytes = append(tables, level.NumTables), append(bytes, level.Size)
	}
	return tables, bytes
}

// appliedIndex is an increasing log index that goroutines can wait for.
type appliedIndex struct {
	index   atomic.Uint64
	waiters atomic.Int64
	mu      sync.Mutex
	changed chan struct{}
}

// publish sets the applied log index and wakes all goroutines that are waiting for it to advance.
func (a *appliedIndex) publish(index uint64) {
	a.index.Store(index)
	if a.waiters.Load() == 0 {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	close(a.changed)
	a.changed = make(chan struct{})
}

// wait blocks until the applied log index is at least index or ctx is done.
func (a *appliedIndex) wait(ctx context.Context, index uint64) error {
	a.waiters.Add(1)
	defer a.waiters.Add(-1)
	for {
		a.mu.Lock()
		changed := a.changed
		a.mu.Unlock()
		if a.index.Load() >= index {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// View is a read-only view of the store at one log index.
type View struct {
	txn *badger.Txn
}

// View calls fn with a consistent read-only view of the last committed state. The view is valid
// only until fn returns.
func (f *Machine) View(fn func(v View) error) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.closed {
		return ErrClosed
	}
	index := f.pin()
	defer f.unpin(index)
	txn := f.db.NewTransactionAt(index, false)
	defer txn.Discard()
	return fn(View{txn})
}

// pin returns the last committed log index, and prevents Badger from discarding the data at that
// index until unpin is called.
func (f *Machine) pin() (index uint64) {
	f.pinMu.Lock()
	defer f.pinMu.Unlock()
	index = f.committed.Load()
	f.pinCounts[index]++
	return index
}

// unpin releases a log index returned by pin, so that Badger may discard the key versions retained
// for it.
func (f *Machine) unpin(index uint64) {
	f.pinMu.Lock()
	defer f.pinMu.Unlock()
	if f.pinCounts[index]--; f.pinCounts[index] == 0 {
		delete(f.pinCounts, index)
	}
}

// discardOldVersions lets Badger discard key versions that neither crash recovery from
// checkpointIndex nor any open view still needs.
func (f *Machine) discardOldVersions(checkpointIndex uint64) {
	f.pinMu.Lock()
	defer f.pinMu.Unlock()
	for index := range f.pinCounts {
		checkpointIndex = min(checkpointIndex, index)
	}
	f.db.SetDiscardTs(checkpointIndex)
}

// Get returns a copy of key's value, and whether the key exists.
func (v View) Get(key []byte) (value []byte, ok bool, err error) {
	item, err := v.txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, false, nil
	}
	if err == nil {
		value, err = readValue(v.txn, item)
	}
	if err != nil {
		return nil, false, fmt.Errorf("read: %w", err)
	}
	return value, true, nil
}

// Scan calls visit in key order for each key with the given prefix, beginning at prefix+start. It
// stops when visit returns false or an error.
func (v View) Scan(prefix, start []byte, visit func(key, value []byte) (bool, error)) error {
	return scan(v.txn, prefix, start, true, visit)
}

// Keys calls visit in order for each key with the given prefix, beginning at prefix+start. It works
// like Scan but does not read values.
func (v View) Keys(prefix, start []byte, visit func(key []byte) (bool, error)) error {
	return scan(v.txn, prefix, start, false, func(key, _ []byte) (bool, error) { return visit(key) })
}

// Meta returns the state machine's metadata as of this view.
func (v View) Meta() (Meta, error) { return readMeta(v.txn) }

func readMeta(txn *badger.Txn) (Meta, error) {
	item, err := txn.Get(record.MetaKey())
	if errors.Is(err, badger.ErrKeyNotFound) {
		return Meta{}, nil
	}
	if err != nil {
		return Meta{}, fmt.Errorf("read store metadata: %w", err)
	}
	value, err := item.ValueCopy(nil)
	if err != nil {
		return Meta{}, fmt.Errorf("read store metadata: %w", err)
	}
	return decodeMeta(value)
}

// badgerLogger forwards Badger's warnings and errors to slog.
type badgerLogger struct{ log *slog.Logger }

func (l badgerLogger) Errorf(format string, args ...any) {
	l.log.Error("badger", "says", strings.TrimSpace(fmt.Sprintf(format, args...)))
}

func (l badgerLogger) Warningf(format string, args ...any) {
	l.log.Warn("badger", "says", strings.TrimSpace(fmt.Sprintf(format, args...)))
}

func (l badgerLogger) Infof(string, ...any)  {}
func (l badgerLogger) Debugf(string, ...any) {}
