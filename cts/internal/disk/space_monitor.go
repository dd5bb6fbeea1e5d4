package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"
)

// Level classifies the free disk space, which determines the kinds of writes that the store
// accepts.
type Level int32

// The levels of free disk space, from most to least.
const (
	Plenty Level = iota
	Low          // free space is below the minimum: new data is rejected
	Full         // free space is below half the minimum: all writes are rejected
)

func (l Level) String() string {
	switch l {
	case Low:
		return "low"
	case Full:
		return "full"
	default:
		return "plenty"
	}
}

// RejectionMessage returns the error message for a write that the named member rejects at this
// level of free disk space. The member name may be empty.
func (l Level) RejectionMessage(member string) string {
	suffix := ""
	if member != "" {
		suffix = " of " + member
	}
	if l == Full {
		return "the disk" + suffix + " is full: all writes are rejected"
	}
	return "the disk" + suffix + " is nearly full: new data is rejected"
}

// BallastFile is the name of a file that reserves disk space. It is deleted when the disk is full.
const BallastFile = "ballast"

// SpaceMonitorOptions configures a SpaceMonitor.
type SpaceMonitorOptions struct {
	// Dir is a directory on the file system to monitor.
	Dir string
	// MinFree is the free disk space, in bytes, below which the monitor reports the level Low.
	// Below half of MinFree, it reports Full.
	MinFree uint64
	// BallastSize is the size in bytes of a file that reserves disk space. The file is removed when
	// the disk is full, so that deletions can still be written. 0 disables the file.
	BallastSize uint64
	// FreeSpace returns the free bytes on a directory's file system. If it is nil, the operating
	// system is queried.
	FreeSpace func(dir string) (uint64, error)
	Log       *slog.Logger
}

// SpaceMonitor tracks the free space on one file system and manages the ballast file that reserves
// some of it.
type SpaceMonitor struct {
	opts  SpaceMonitorOptions
	level atomic.Int32
	free  atomic.Uint64

	mu          sync.Mutex // serializes space checks and changes to the ballast file
	hasBallast  bool
	checkFailed bool // the last query for free space returned an error
}

// NewSpaceMonitor returns a SpaceMonitor that has already checked the free disk space once.
func NewSpaceMonitor(opts SpaceMonitorOptions) (*SpaceMonitor, error) {
	if opts.FreeSpace == nil {
		opts.FreeSpace = FreeSpace
	}
	m := &SpaceMonitor{opts: opts}
	_, err := os.Stat(m.ballastPath())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("check ballast file: %w", err)
	}
	m.hasBallast = err == nil
	m.Refresh()
	return m, nil
}

// Level returns the level of free disk space as of the last Refresh.
func (m *SpaceMonitor) Level() Level { return Level(m.level.Load()) }

// FreeBytes returns the free disk space as of the last Refresh.
func (m *SpaceMonitor) FreeBytes() uint64 { return m.free.Load() }

// Refresh queries the free disk space and returns the new level. A failed query counts as a full
// disk. If the query succeeds and shows a full disk, Refresh deletes the ballast file, which
// reserves space for that case. A call takes about a microsecond.
func (m *SpaceMonitor) Refresh() Level {
	m.mu.Lock()
	defer m.mu.Unlock()
	free, err := m.opts.FreeSpace(m.opts.Dir)
	if err != nil {
		free = 0
		if !m.checkFailed {
			m.opts.Log.Error("cannot determine free disk space: writes are rejected until the check succeeds", "err", err)
		}
	}
	m.checkFailed = err != nil
	level := m.levelFor(free)
	if level == Full && err == nil {
		free, level = m.removeBallast(free)
	}
	m.free.Store(free)
	if previous := Level(m.level.Swap(int32(level))); previous != level {
		m.opts.Log.Warn("disk space level changed", "level", level.String(), "was", previous.String(), "free", free, "min", m.opts.MinFree)
	}
	return level
}

func (m *SpaceMonitor) levelFor(free uint64) Level {
	switch {
	case free < m.opts.MinFree/2:
		return Full
	case free < m.opts.MinFree:
		return Low
	default:
		return Plenty
	}
}

func (m *SpaceMonitor) ballastPath() string { return filepath.Join(m.opts.Dir, BallastFile) }

// removeBallast deletes the ballast file, if there is one, to release its reserved space. It
// returns the resulting free disk space, and how critical that amount is.
func (m *SpaceMonitor) removeBallast(free uint64) (uint64, Level) {
	if !m.hasBallast {
		return free, Full
	}
	if err := os.Remove(m.ballastPath()); err != nil {
		m.opts.Log.Error("cannot remove the ballast file to free disk space", "err", err)
		return free, Full
	}
	m.hasBallast = false
	m.opts.Log.Warn("disk is full: removed the ballast file to free reserved space", "bytes", m.opts.BallastSize)
	if newFree, err := m.opts.FreeSpace(m.opts.Dir); err == nil {
		free = newFree
	}
	return free, m.levelFor(free)
}

// RestoreBallast recreates the ballast file, which reserves disk space, once the free space is at
// least twice MinFree plus BallastSize. It writes to disk, so do not call it from a goroutine that
// must not block.
func (m *SpaceMonitor) RestoreBallast() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.hasBallast || m.opts.BallastSize == 0 || m.free.Load() < 2*(m.opts.MinFree+m.opts.BallastSize) {
		return
	}
	if err := createBallast(m.ballastPath(), m.opts.BallastSize); err != nil {
		m.opts.Log.Warn("cannot create the ballast file that reserves disk space", "err", err)
		return
	}
	m.hasBallast = true
}

// createBallast creates a file at path that reserves size bytes of disk space. It removes the file
// if the space cannot be allocated.
func createBallast(path string, size uint64) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("create ballast file: %w", err)
	}
	if err = errors.Join(preallocate(f, size), f.Close()); err != nil {
		return errors.Join(fmt.Errorf("allocate ballast file: %w", err), os.Remove(path))
	}
	return nil
}

// WaitForSpace blocks while the disk is full. It returns true once writes are possible, or false if
// stop is closed first.
func (m *SpaceMonitor) WaitForSpace(stop <-chan struct{}) bool {
	if m.Refresh() != Full {
		return true
	}
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for {
		select {
		case <-stop:
			return false
		case <-ticker.C:
			if m.Refresh() != Full {
				return true
			}
		}
	}
}
