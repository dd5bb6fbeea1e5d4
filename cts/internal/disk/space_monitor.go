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

// Level is how much may be written.
type Level int32

// Levels.
const (
	Plenty Level = iota
	Low          // free space below the minimum: nothing new
	Full         // below half of it: nothing at all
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

// Refusal is why a write is refused at this level by a member, which may have no name.
func (l Level) Refusal(member string) string {
	of := ""
	if member != "" {
		of = " of " + member
	}
	if l == Full {
		return "the disk" + of + " is full: all writes are rejected"
	}
	return "the disk" + of + " is nearly full: new data is rejected"
}

// BallastFile is the name of a file that is only there to be given up.
const BallastFile = "ballast"

// GuardOptions are those of a Guard.
type GuardOptions struct {
	// Dir is on the file system to watch.
	Dir string
	// Min is the free space, in bytes, below which the level is Low; below half
	// of it, Full.
	Min uint64
	// Ballast is the size of a file that is kept while there is plenty of room
	// and removed when there is none, so that deletions have room to work. 0
	// keeps none.
	Ballast uint64
	// Free tells the free space of a folder; nil asks the operating system.
	Free func(dir string) (uint64, error)
	Log  *slog.Logger
}

// Guard watches one file system.
type Guard struct {
	o     GuardOptions
	level atomic.Int32
	free  atomic.Uint64

	mu      sync.Mutex // one look at a time
	ballast bool
	blind   bool // the last look found nothing out
}

// NewGuard returns a guard that has looked once.
func NewGuard(o GuardOptions) (*Guard, error) {
	if o.Free == nil {
		o.Free = Free
	}
	g := &Guard{o: o}
	_, err := os.Stat(g.ballastPath())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("check ballast file: %w", err)
	}
	g.ballast = err == nil
	g.Look()
	return g, nil
}

// Level is what the last look found.
func (g *Guard) Level() Level { return Level(g.level.Load()) }

// FreeBytes is the space that the last look found.
func (g *Guard) FreeBytes() uint64 { return g.free.Load() }

// Look asks for the free space now. It takes about a microsecond.
func (g *Guard) Look() Level {
	g.mu.Lock()
	defer g.mu.Unlock()
	free, err := g.o.Free(g.o.Dir)
	if err != nil {
		free = 0
		if !g.blind {
			g.o.Log.Error("cannot determine free disk space: writes are rejected until the check succeeds", "err", err)
		}
	}
	g.blind = err != nil
	level := g.of(free)
	if level == Full && err == nil {
		free, level = g.drop(free)
	}
	g.free.Store(free)
	if before := Level(g.level.Swap(int32(level))); before != level {
		g.o.Log.Warn("disk space level changed", "level", level.String(), "was", before.String(), "free", free, "min", g.o.Min)
	}
	return level
}

func (g *Guard) of(free uint64) Level {
	switch {
	case free < g.o.Min/2:
		return Full
	case free < g.o.Min:
		return Low
	default:
		return Plenty
	}
}

func (g *Guard) ballastPath() string { return filepath.Join(g.o.Dir, BallastFile) }

// drop removes the ballast and looks again.
func (g *Guard) drop(free uint64) (uint64, Level) {
	if !g.ballast {
		return free, Full
	}
	if err := os.Remove(g.ballastPath()); err != nil {
		g.o.Log.Error("cannot remove the ballast file to free disk space", "err", err)
		return free, Full
	}
	g.ballast = false
	g.o.Log.Warn("disk is full: removed the ballast file to free reserved space", "bytes", g.o.Ballast)
	if again, err := g.o.Free(g.o.Dir); err == nil {
		free = again
	}
	return free, g.of(free)
}

// Refill puts the ballast back when there is room for it twice over. It writes
// to the disk: not for a thread that must not wait.
func (g *Guard) Refill() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.ballast || g.o.Ballast == 0 || g.free.Load() < 2*(g.o.Min+g.o.Ballast) {
		return
	}
	if err := fill(g.ballastPath(), g.o.Ballast); err != nil {
		g.o.Log.Warn("cannot create the ballast file that reserves disk space", "err", err)
		return
	}
	g.ballast = true
}

func fill(path string, size uint64) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("create ballast file: %w", err)
	}
	if err = errors.Join(allocate(f, size), f.Close()); err != nil {
		return errors.Join(fmt.Errorf("allocate ballast file: %w", err), os.Remove(path))
	}
	return nil
}

// Admit returns when something may be written, true, or when stop is closed,
// false.
func (g *Guard) Admit(stop <-chan struct{}) bool {
	if g.Look() != Full {
		return true
	}
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-stop:
			return false
		case <-tick.C:
			if g.Look() != Full {
				return true
			}
		}
	}
}
