package state

import (
	"errors"
	"fmt"
	"log/slog"
	"os"

	"sojourn/cts/internal/disk"
	"sojourn/cts/record"
)

// Reserve is the free space, in bytes, without which the files are not even
// opened: Badger maps a new table at start, and dies when it cannot fill it.
const Reserve = 48 << 20

// Options of Open.
type Options struct {
	Dir string
	// Name is what the operator calls the member.
	Name string
	// Key encrypts everything; nil leaves it plain.
	Key []byte
	Log *slog.Logger
	// DiskMin, DiskBallast and DiskFree are those of disk.GuardOptions.
	DiskMin, DiskBallast uint64
	DiskFree             func(dir string) (uint64, error)
	// Boot names the running kernel.
	Boot func() (string, error)
	// Segment is the size of a file of the log, 0 for the usual one.
	Segment int
	// State is all but where the state lies.
	State MachineOptions
}

// Files is an open data folder, which no other process has.
type Files struct {
	Guard       *disk.Guard
	State       *Machine
	Log         *disk.Log // nil before Recover
	Checkpoints *Checkpoints

	o      Options
	folder *folder
	boot   string
	admit  chan struct{} // closed: nothing is applied any more

	// How the last process ended: while a snapshot was being installed, so that all is
	// there that it had written, with a state that was found not to be whole.
	half, trusted, doubted bool
}

// Open locks the folder, or creates it, and opens the state. Nothing can be read before
// Recover. A *disk.DamagedError names a file that is not what was written.
func Open(o Options) (_ *Files, err error) {
	s := &Files{o: o, admit: make(chan struct{})}
	if s.boot, err = o.Boot(); err != nil {
		return nil, err
	}
	if s.folder, err = openFolder(o.Dir, o.Key); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close(false))
		}
	}()
	s.Guard, err = disk.NewGuard(disk.GuardOptions{Dir: o.Dir, Min: o.DiskMin, Ballast: o.DiskBallast, Free: o.DiskFree, Log: o.Log})
	if err != nil {
		return nil, err
	}
	if free := s.Guard.FreeBytes(); free < Reserve {
		return nil, fmt.Errorf("only %d bytes are free in %s, and opening the store requires %d: free some disk space", free, o.Dir, Reserve)
	}
	if err = s.openState(); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *Files) openState() (err error) {
	state, log := s.o.State, s.o.Log
	var spoolKey []byte
	if s.o.Key != nil {
		if state.Key, err = disk.DeriveKey(s.o.Key, "state", 32); err != nil {
			return err
		}
		if spoolKey, err = disk.DeriveKey(s.o.Key, "snapshot", 32); err != nil {
			return err
		}
	}
	if s.Checkpoints, err = OpenCheckpoints(s.o.Dir, spoolKey); err != nil {
		return err
	}
	s.half, err = s.Checkpoints.Clean()
	if err == nil && s.half {
		log.Warn("the previous process stopped while installing a snapshot: installing it again")
		err = os.RemoveAll(s.Path(StateDir))
	}
	if err != nil {
		return err
	}
	if err := errors.Join(disk.Sweep(s.Path(LogDir), log), disk.Sweep(s.Path(StateDir), log)); err != nil {
		return err
	}
	s.trusted, s.doubted, err = s.folder.last(s.boot)
	if err == nil && s.doubted && s.Checkpoints.Last().Index == 0 {
		err = os.RemoveAll(s.Path(StateDir)) // all is in the log
	}
	if err != nil {
		return err
	}
	state.Dir, state.Log, state.Checkpoints = s.Path(StateDir), log, s.Checkpoints
	state.Admit = func() bool { return s.Guard.Admit(s.admit) }
	state.Failed = func(err error) { s.o.State.Failed(s.failed(err)) }
	s.State, err = OpenMachine(state)
	return err
}

// failed says why the state machine has ended.
func (s *Files) failed(err error) error {
	if _, damaged := errors.AsType[*disk.DamagedError](err); damaged {
		return errors.Join(err, s.folder.doubt())
	}
	return fmt.Errorf("cannot replay the raft log: %w", err)
}

// Recover makes the state readable, opens the log, and checks that they belong together.
func (s *Files) Recover() error {
	path := s.Path(LogDir)
	hadLog, err := disk.HasEntries(path)
	if err != nil {
		return fmt.Errorf("check for raft log: %w", err)
	}
	newest, err := s.recoverState()
	if err != nil {
		return err
	}
	if !hadLog && newest > 0 {
		return &disk.DamagedError{Path: path, Err: errors.New("is empty, but the store has data")}
	}
	var box *disk.Box
	if s.o.Key != nil {
		if box, err = disk.NewBox(s.o.Key, "log"); err != nil {
			return err
		}
	}
	s.Log, err = disk.OpenLog(disk.LogOptions{Dir: path, Box: box, Log: s.o.Log, SegmentSize: s.o.Segment})
	if err != nil {
		return err
	}
	end, err := s.Log.LastIndex()
	if err != nil {
		return fmt.Errorf("read last raft log index: %w", err)
	}
	point := s.Checkpoints.Last().Index
	if 0 < end && end < point && s.Checkpoints.Last().Installed {
		// The process ended before raft had dropped what the snapshot replaced.
		if err := s.Log.Empty(); err != nil {
			return err
		}
		end = 0
	}
	if 0 < end && end < point {
		// Nothing is lost, but raft could never append to a log with a hole.
		return &disk.DamagedError{Path: path, Err: fmt.Errorf("ends at entry %d, but the checkpoint includes entry %d", end, point)}
	}
	if end = max(end, point); end < newest {
		return &disk.DamagedError{Path: path, Err: fmt.Errorf("ends at entry %d, but entry %d was applied", end, newest)}
	}
	if err := s.Log.Check(point + 1); err != nil {
		return err
	}
	return s.folder.mark(s.boot, false)
}

// recoverState makes the state readable and returns the highest index that anything
// in it was written for.
func (s *Files) recoverState() (newest uint64, err error) {
	if s.half {
		return 0, s.State.Resume()
	}
	if newest, err = s.State.Newest(); err != nil {
		return 0, err
	}
	if err := s.State.Recover(s.trusted); err != nil {
		return newest, err
	}
	return newest, s.State.Rewrite(s.doubted, func() error {
		s.Guard.Look()
		if free := s.Guard.FreeBytes(); free < 2*Reserve {
			return fmt.Errorf("only %d bytes are free", free)
		}
		return nil
	})
}

// ID names the folder's store: it is drawn when the folder is created, and goes with it.
func (s *Files) ID() string { return s.folder.format.Member }

// Path is where a file of the folder lies.
func (s *Files) Path(name string) string { return s.folder.path(name) }

// Room reports whether there is room for a write. Below the minimum of free space there
// is for those that need none; below half of it, for none.
func (s *Files) Room(grows bool) error {
	if level := s.Guard.Level(); level == disk.Full || level == disk.Low && grows {
		return record.Unavailable("%s", level.Refusal(s.o.Name))
	}
	return nil
}

// Hold has nothing applied any more that waits for room.
func (s *Files) Hold() { close(s.admit) }

// Close closes everything and gives the folder up. clean says that raft has ended in
// order, and everything before it.
func (s *Files) Close(clean bool) error {
	var faults []error
	if s.Log != nil {
		faults = append(faults, s.Log.Close())
	}
	if s.State != nil {
		clean = clean && s.State.Err() == nil
		faults = append(faults, s.State.Close())
	}
	if clean && errors.Join(faults...) == nil {
		faults = append(faults, s.folder.mark(s.boot, true))
	}
	return errors.Join(append(faults, s.folder.close())...)
}
