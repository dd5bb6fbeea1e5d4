package state

import (
	"errors"
	"fmt"
	"log/slog"
	"os"

	"sojourn/cts/internal/disk"
	"sojourn/cts/record"
)

// MinFreeToOpen is the free disk space, in bytes, that is required to open the store. Badger maps a
// new memtable file at startup and crashes if the disk cannot hold it.
const MinFreeToOpen = 48 << 20

// Options configures Open.
type Options struct {
	Dir string
	// Name is the member's name, which is used in error messages.
	Name string
	// Key encrypts all stored data. If it is nil, the data is not encrypted.
	Key []byte
	Log *slog.Logger
	// DiskMin is the free disk space, in bytes, below which new data is rejected. DiskBallast is
	// the size of a reserve file that is deleted when the disk is full. DiskFree, if set, replaces
	// the operating system's query for free space.
	DiskMin, DiskBallast uint64
	DiskFree             func(dir string) (uint64, error)
	// BootID returns an ID that changes whenever the machine reboots. After a crash, an unchanged
	// ID shows that writes that were not yet flushed to disk have survived.
	BootID func() (string, error)
	// SegmentSize is the size in bytes of a raft log segment file. 0 selects the default.
	SegmentSize int
	// State configures the state machine. Open fills in its directory, key, logger, checkpoints and
	// disk space check.
	State MachineOptions
}

// Files is an open, exclusively locked data directory, with the state machine, raft log and
// checkpoints in it.
type Files struct {
	SpaceMonitor *disk.SpaceMonitor
	State        *Machine
	Log          *disk.Log // nil until Recover has been called
	Checkpoints  *Checkpoints

	opts        Options
	dataDir     *dataDir
	bootID      string
	stopWaiting chan struct{} // closed at shutdown to abort writes that are waiting for disk space

	// These flags describe how the previous process ended: whether it was installing a snapshot,
	// whether all of its writes survived, and whether its background integrity check had failed.
	installInterrupted, writesIntact, integrityFailed bool
	// appliedBeforeStart is the index of the newest log entry that an earlier process applied.
	appliedBeforeStart uint64
}

// Open creates or locks the data directory and opens the state machine. Call Recover before reading
// any data. A corrupt file is reported as a *disk.DamagedError.
func Open(opts Options) (_ *Files, err error) {
	f := &Files{opts: opts, stopWaiting: make(chan struct{})}
	if f.bootID, err = opts.BootID(); err != nil {
		return nil, err
	}
	if f.dataDir, err = openDataDir(opts.Dir, opts.Key); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, f.Close(false))
		}
	}()
	f.SpaceMonitor, err = disk.NewSpaceMonitor(disk.SpaceMonitorOptions{Dir: opts.Dir, MinFree: opts.DiskMin, BallastSize: opts.DiskBallast, FreeSpace: opts.DiskFree, Log: opts.Log})
	if err != nil {
		return nil, err
	}
	if free := f.SpaceMonitor.FreeBytes(); free < MinFreeToOpen {
		return nil, fmt.Errorf("only %d bytes are free in %s, and opening the store requires %d: free some disk space", free, opts.Dir, MinFreeToOpen)
	}
	if err = f.openState(); err != nil {
		return nil, err
	}
	return f, nil
}

// openState loads the last checkpoint, cleans up after the previous process, and opens the state
// machine on Badger.
func (f *Files) openState() (err error) {
	state, log := f.opts.State, f.opts.Log
	var spoolKey []byte
	if f.opts.Key != nil {
		if state.Key, err = disk.DeriveKey(f.opts.Key, "state", 32); err != nil {
			return err
		}
		if spoolKey, err = disk.DeriveKey(f.opts.Key, "snapshot", 32); err != nil {
			return err
		}
	}
	if f.Checkpoints, err = OpenCheckpoints(f.opts.Dir, spoolKey); err != nil {
		return err
	}
	f.installInterrupted, err = f.Checkpoints.RemoveStaleSpools()
	if err == nil && f.installInterrupted {
		log.Warn("the previous process stopped while installing a snapshot: installing it again")
		err = os.RemoveAll(f.Path(StateDir))
	}
	if err != nil {
		return err
	}
	if err := errors.Join(disk.RemoveAppleDoubleFiles(f.Path(LogDir), log), disk.RemoveAppleDoubleFiles(f.Path(StateDir), log)); err != nil {
		return err
	}
	f.writesIntact, f.integrityFailed, err = f.dataDir.readShutdownState(f.bootID)
	if err == nil && f.integrityFailed && f.Checkpoints.Last().Index == 0 {
		err = os.RemoveAll(f.Path(StateDir)) // without a checkpoint, the raft log still has every entry
	}
	if err != nil {
		return err
	}
	state.Dir, state.Log, state.Checkpoints = f.Path(StateDir), log, f.Checkpoints
	state.WaitForSpace = func() bool { return f.SpaceMonitor.WaitForSpace(f.stopWaiting) }
	state.CheckInstallSpace = func() error { return f.requireSpace(MinFreeToOpen / 2) }
	state.BeforeLevel = f.dataDir.requireLevel
	state.OnFailure = func(err error) { f.opts.State.OnFailure(f.handleFailure(err)) }
	f.State, err = OpenMachine(state)
	return err
}

// handleFailure returns the error to report after the state machine has failed with err. If the
// data is corrupt, it also records that on disk, so that the next start rebuilds the store.
func (f *Files) handleFailure(err error) error {
	if _, damaged := errors.AsType[*disk.DamagedError](err); damaged {
		return errors.Join(err, f.dataDir.markIntegrityFailed())
	}
	return fmt.Errorf("cannot replay the raft log: %w", err)
}

// Recover brings the state machine to a consistent state, opens the raft log, and verifies that the
// log has every entry that the state and the last checkpoint require.
func (f *Files) Recover() error {
	path := f.Path(LogDir)
	hadLog, err := disk.HasEntries(path)
	if err != nil {
		return fmt.Errorf("check for raft log: %w", err)
	}
	newestIndex, err := f.recoverState()
	if err != nil {
		return err
	}
	f.appliedBeforeStart = newestIndex
	if !hadLog && newestIndex > 0 {
		return &disk.DamagedError{Path: path, Err: errors.New("is empty, but the store has data")}
	}
	var cipher *disk.Cipher
	if f.opts.Key != nil {
		if cipher, err = disk.NewCipher(f.opts.Key, "log"); err != nil {
			return err
		}
	}
	f.Log, err = disk.OpenLog(disk.LogOptions{Dir: path, Cipher: cipher, Log: f.opts.Log, SegmentSize: f.opts.SegmentSize})
	if err != nil {
		return err
	}
	lastIndex, err := f.Log.LastIndex()
	if err != nil {
		return fmt.Errorf("read last raft log index: %w", err)
	}
	checkpointIndex := f.Checkpoints.Last().Index
	if 0 < lastIndex && lastIndex < checkpointIndex && f.Checkpoints.Last().Installed {
		// The raft log ends before a snapshot that was installed from another member: the previous
		// process stopped before raft could delete the obsolete log entries. Delete them now.
		if err := f.Log.Clear(); err != nil {
			return err
		}
		lastIndex = 0
	}
	if 0 < lastIndex && lastIndex < checkpointIndex {
		// Report the raft log as damaged although no data is lost, because raft could never append
		// to a log that ends before the checkpoint.
		return &disk.DamagedError{Path: path, Err: fmt.Errorf("ends at entry %d, but the checkpoint includes entry %d", lastIndex, checkpointIndex)}
	}
	if lastIndex = max(lastIndex, checkpointIndex); lastIndex < newestIndex {
		return &disk.DamagedError{Path: path, Err: fmt.Errorf("ends at entry %d, but entry %d was applied", lastIndex, newestIndex)}
	}
	if err := f.Log.Verify(checkpointIndex + 1); err != nil {
		return err
	}
	return f.dataDir.writeShutdownState(f.bootID, false)
}

// recoverState brings the state machine to a consistent state, finishing an interrupted snapshot
// installation if there is one. It returns the highest log index that Badger had applied, which the
// raft log must reach.
func (f *Files) recoverState() (newestIndex uint64, err error) {
	if f.installInterrupted {
		return 0, f.State.ResumeInstall()
	}
	if newestIndex, err = f.State.HighestAppliedIndex(); err != nil {
		return 0, err
	}
	if err := f.State.Recover(f.writesIntact); err != nil {
		return newestIndex, err
	}
	return newestIndex, f.State.RewriteIfNeeded(f.integrityFailed, func() error {
		f.SpaceMonitor.Refresh()
		if free := f.SpaceMonitor.FreeBytes(); free < 2*MinFreeToOpen {
			return fmt.Errorf("only %d bytes are free", free)
		}
		return nil
	})
}

// ID returns the store's ID, which is generated randomly when the data directory is created and
// never changes.
func (f *Files) ID() string { return f.dataDir.format.Member }

// Path returns the path of the named file in the data directory.
func (f *Files) Path(name string) string { return f.dataDir.path(name) }

// CheckDiskSpace returns an error if there is too little free disk space for a write. Below the
// configured minimum, it rejects only writes that add data. Below half of the minimum, it rejects
// all writes.
func (f *Files) CheckDiskSpace(addsData bool) error {
	if level := f.SpaceMonitor.Level(); level == disk.Full || level == disk.Low && addsData {
		return record.Unavailable("%s", level.RejectionMessage(f.opts.Name))
	}
	return nil
}

// StopWaitingForSpace makes the state machine fail with ErrClosed instead of waiting for free disk
// space, so that a full disk cannot block shutdown.
func (f *Files) StopWaitingForSpace() { close(f.stopWaiting) }

// Close closes the raft log and the state machine, and unlocks the data directory. Pass clean if
// raft and all earlier components shut down without errors: Close then records a clean shutdown for
// the next start.
func (f *Files) Close(clean bool) error {
	var errs []error
	if f.Log != nil {
		errs = append(errs, f.Log.Close())
	}
	if f.State != nil {
		clean = clean && f.State.Err() == nil
		errs = append(errs, f.State.Close())
	}
	if clean && errors.Join(errs...) == nil {
		errs = append(errs, f.dataDir.writeShutdownState(f.bootID, true))
	}
	return errors.Join(append(errs, f.dataDir.close())...)
}
