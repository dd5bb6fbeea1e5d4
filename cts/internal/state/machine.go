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
	// memTable is the size of Badger's tables in memory. A change may be 15 % of
	// it, and so may all changes of one of Badger's transactions.
	memTable = 8 << 20
	// earlierTable is what it was in earlier releases.
	earlierTable = 16 << 20
	// tableFile is the size of a table's file, at every level: what compactions have in
	// memory is some fifteen times as much. Each open table is a file descriptor.
	tableFile = 4 << 20
	// flushAt is how much of log entries one transaction takes, in bytes: mostly
	// one of Badger's.
	flushAt = 512 << 10
	// maxSpare is for how many changes room is kept for the next transaction.
	maxSpare = 4096
	// The largest change must fit.
	_ = uint(memTable*15/100 - record.MaxCommand)
)

// ErrClosed says that the state machine takes no more entries.
var ErrClosed = errors.New("the store is closed")

// MachineOptions are those of a Machine.
type MachineOptions struct {
	// Dir holds Badger's files; it is created when it is not there.
	Dir string
	// Key encrypts them: 32 bytes, or nil for plain files.
	Key []byte
	Log *slog.Logger
	// Checkpoints is where checkpoints of this store are kept.
	Checkpoints *Checkpoints
	// Admit is asked before each transaction of Badger. It waits while nothing may be
	// written and returns false when the store is closing.
	Admit func() bool
	// Observe is told what a transaction has changed, after it is committed and
	// before it counts as applied. It must not block.
	Observe func([]record.Effect)
	// Installing is told when the store is about to be replaced by a snapshot of
	// another member, and when it was. Readers wait meanwhile.
	Installing func(running bool)
	// Failed is told once when an entry cannot be applied, or when the store turns out
	// not to be whole, a *disk.DamagedError; nothing is applied from then on.
	Failed func(error)
	// Beside is how many keys a store must have for being read through beside its
	// service; 0 is usual.
	Beside uint64
}

// Machine is the state machine. raft calls Apply, ApplyBatch, Snapshot and Restore
// from one goroutine; all else may be called concurrently.
type Machine struct {
	o  MachineOptions
	db *badger.DB

	meta      Meta     // of the last transaction; only raft's goroutine
	seen      uint64   // last index that raft handed over; only raft's goroutine
	changes   []change // the last transaction's room for them; only raft's goroutine
	committed atomic.Uint64
	applied   progress
	err       atomic.Pointer[error]

	entries, commands, bytes atomic.Uint64 // applied since Open

	side     sync.WaitGroup // what runs beside raft's goroutine
	closing  atomic.Bool
	unbroken bool // what Open found is a state that the store once was in
	proof    proof

	mu     sync.RWMutex // held to read; Close takes it
	closed bool
	// logged is how much Badger's value log had when it was opened.
	logged int64
	// installs counts the snapshots that took the store's place; guarded by mu.
	installs uint64
	pins     sync.Mutex     // guards views
	views    map[uint64]int // open, by index
	saved    sync.Mutex     // guards meta against Meta
}

// OpenMachine opens the files. A *disk.DamagedError names what is wrong with them. Nothing
// can be read before Recover.
func OpenMachine(o MachineOptions) (*Machine, error) {
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("create data directory: %w", err)
	}
	unbroken, err := CheckTables(o.Dir, o.Key)
	if err != nil {
		return nil, err
	}
	logged, err := valueLog(o.Dir)
	if err != nil {
		return nil, err
	}
	db, err := openBadger(o)
	if err != nil {
		return nil, err
	}
	f := &Machine{o: o, db: db, views: map[uint64]int{}, logged: logged, unbroken: unbroken, proof: proof{ended: make(chan struct{})}}
	f.applied.changed = make(chan struct{})
	o.Checkpoints.of(f)
	return f, nil
}

func openBadger(o MachineOptions) (db *badger.DB, err error) {
	defer disk.Catch(o.Dir, &err)
	size, err := tableSize(o.Dir)
	if err != nil {
		return nil, disk.Damaged(o.Dir, err)
	}
	opts := badger.DefaultOptions(o.Dir).
		WithLogger(badgerLog{o.Log}).
		WithSyncWrites(false). // raft's log is what makes a write durable
		WithCompression(options.None).
		WithBlockCacheSize(0).
		WithMemTableSize(size).
		WithNumMemtables(3).
		WithBaseTableSize(tableFile).
		WithNumCompactors(2).
		WithValueThreshold(longValue).  // which no value has
		WithValueLogFileSize(16 << 20). // stays empty
		WithNumVersionsToKeep(1).
		WithDetectConflicts(false).
		WithMetricsEnabled(false).
		WithChecksumVerificationMode(options.NoVerification)
	opts.TableSizeMultiplier = 1
	if o.Key != nil {
		opts = opts.WithEncryptionKey(o.Key).WithBlockCacheSize(16 << 20).WithIndexCacheSize(32 << 20)
	}
	db, err = badger.OpenManaged(opts)
	if err != nil {
		return nil, disk.Damaged(o.Dir, fmt.Errorf("open: %w", err))
	}
	return db, nil
}

// flushTime is how long the last tables may take. Badger tries again for ever where they
// cannot be written, as on a disk that is gone, and raft's log has all that they would have.
const flushTime = 20 * time.Second

// Close closes the files, and flushes them. raft must have been shut down.
func (f *Machine) Close() error {
	f.closing.Store(true)
	f.side.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil
	}
	f.closed = true
	flushed := make(chan error, 1)
	go func() { flushed <- f.db.Close() }()
	patience := time.NewTimer(flushTime)
	defer patience.Stop()
	select {
	case err := <-flushed:
		if err != nil {
			return fmt.Errorf("close data directory: %w", err)
		}
		return nil
	case <-patience.C:
		return fmt.Errorf("close data directory: timed out writing to %s", f.o.Dir)
	}
}

// Err is why nothing can be applied any more, nil while all is well.
func (f *Machine) Err() error {
	if err := f.err.Load(); err != nil {
		return *err
	}
	return nil
}

func (f *Machine) fail(err error) {
	if f.err.CompareAndSwap(nil, &err) {
		f.o.Log.Error("storage failure: this member stops serving requests", "err", err)
		f.o.Failed(err)
	}
}

// Meta is what the last transaction wrote.
func (f *Machine) Meta() Meta {
	f.saved.Lock()
	defer f.saved.Unlock()
	return f.meta
}

// Applied is the index of the last log entry that is applied and observed.
func (f *Machine) Applied() uint64 { return f.applied.index.Load() }

// Wait returns when the entry of an index is applied, or with ctx's error.
func (f *Machine) Wait(ctx context.Context, index uint64) error { return f.applied.wait(ctx, index) }

// Work is how much was applied since Open.
type Work struct{ Entries, Commands, Bytes uint64 }

// Work tells how much was applied since Open.
func (f *Machine) Work() Work {
	return Work{Entries: f.entries.Load(), Commands: f.commands.Load(), Bytes: f.bytes.Load()}
}

// Size is how much the files take, in bytes, as of the last minute.
func (f *Machine) Size() int64 {
	tables, values := f.db.Size()
	return tables + values
}

// Tables tells how many tables Badger has at each level, and how much they take, in bytes.
func (f *Machine) Tables() (tables []int, bytes []int64) {
	for _, level := range f.db.Levels() {
		tables, bytes = append(tables, level.NumTables), append(bytes, level.Size)
	}
	return tables, bytes
}

// progress is a number that grows, and can be waited for.
type progress struct {
	index   atomic.Uint64
	waiting atomic.Int64
	mu      sync.Mutex
	changed chan struct{}
}

func (p *progress) publish(index uint64) {
	p.index.Store(index)
	if p.waiting.Load() == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.changed)
	p.changed = make(chan struct{})
}

func (p *progress) wait(ctx context.Context, index uint64) error {
	p.waiting.Add(1)
	defer p.waiting.Add(-1)
	for {
		p.mu.Lock()
		changed := p.changed
		p.mu.Unlock()
		if p.index.Load() >= index {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// View is the store at one log index.
type View struct {
	txn *badger.Txn
}

// View calls fn with the store as the last transaction left it. What fn is
// given is valid only until it returns.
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

// pin keeps what can be read now from being given up.
func (f *Machine) pin() (index uint64) {
	f.pins.Lock()
	defer f.pins.Unlock()
	index = f.committed.Load()
	f.views[index]++
	return index
}

func (f *Machine) unpin(index uint64) {
	f.pins.Lock()
	defer f.pins.Unlock()
	if f.views[index]--; f.views[index] == 0 {
		delete(f.views, index)
	}
}

// giveUp lets versions go that nobody can ask for any more: neither a recovery
// from the checkpoint nor a view that is still open.
func (f *Machine) giveUp(checkpoint uint64) {
	f.pins.Lock()
	defer f.pins.Unlock()
	for index := range f.views {
		checkpoint = min(checkpoint, index)
	}
	f.db.SetDiscardTs(checkpoint)
}

// Get returns a copy of a key's value.
func (v View) Get(key []byte) (value []byte, ok bool, err error) {
	item, err := v.txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, false, nil
	}
	if err == nil {
		value, err = valueOf(v.txn, item)
	}
	if err != nil {
		return nil, false, fmt.Errorf("read: %w", err)
	}
	return value, true, nil
}

// Scan calls visit for the keys with a prefix, beginning with prefix+from, in
// order, until it says false or fails.
func (v View) Scan(prefix, from []byte, visit func(key, value []byte) (bool, error)) error {
	return scan(v.txn, prefix, from, true, visit)
}

// Keys is Scan without values.
func (v View) Keys(prefix, from []byte, visit func(key []byte) (bool, error)) error {
	return scan(v.txn, prefix, from, false, func(key, _ []byte) (bool, error) { return visit(key) })
}

// Meta is what the state machine wrote about itself.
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

// badgerLog hands Badger's log lines to slog.
type badgerLog struct{ log *slog.Logger }

func (l badgerLog) Errorf(format string, args ...any) {
	l.log.Error("badger", "says", strings.TrimSpace(fmt.Sprintf(format, args...)))
}

func (l badgerLog) Warningf(format string, args ...any) {
	l.log.Warn("badger", "says", strings.TrimSpace(fmt.Sprintf(format, args...)))
}

func (l badgerLog) Infof(string, ...any)  {}
func (l badgerLog) Debugf(string, ...any) {}
