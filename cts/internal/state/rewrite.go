package state

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"
)

// maxLogged is how large a value log may stay that an earlier release has left.
const maxLogged = 64 << 20

// valueLog is how much a folder's value log has.
func valueLog(dir string) (total int64, err error) {
	found, err := filepath.Glob(filepath.Join(dir, "*.vlog"))
	if err != nil {
		return 0, fmt.Errorf("list data directory: %w", err)
	}
	for _, path := range found {
		info, err := os.Stat(path)
		if err != nil {
			return 0, fmt.Errorf("inspect value log: %w", err)
		}
		total += info.Size()
	}
	return total, nil
}

// Rewrite writes the store anew, as if it came from another member, when an
// earlier release has left a large value log: nothing else makes that smaller. It
// is called after Recover and before raft starts. room is asked again and again
// whether there is still room for a copy; without it the store stays as it is.
//
// It also does so when the store is doubted, since what lies behind the checkpoint that
// Recover went back to may be wrong. Then it fails without room.
func (f *Machine) Rewrite(doubted bool, room func() error) error {
	if f.logged < maxLogged && !doubted || f.meta.Applied == 0 {
		return nil
	}
	began := time.Now()
	c := f.o.Checkpoints
	to := &sink{to: c, next: Checkpoint{Index: f.meta.Applied, Term: f.meta.Term, Config: f.meta.Config, ConfigIndex: f.meta.ConfigIndex}}
	if _, err := f.Stream(&roomy{to, room}); err != nil {
		if doubted {
			return errors.Join(fmt.Errorf("rewrite the store: %w", err), to.Cancel())
		}
		f.o.Log.Warn("cannot reclaim the disk space of replaced documents", "bytes", f.logged, "err", err)
		return to.Cancel()
	}
	if err := to.Close(); err != nil {
		return err
	}
	_, from, err := c.Open(to.ID())
	if err != nil {
		return err
	}
	if err := errors.Join(f.Restore(from), from.Close()); err != nil {
		return fmt.Errorf("rewrite the store: %w", err)
	}
	f.o.Log.Info("store rewritten to reclaim disk space", "valueLog", f.logged, "took", time.Since(began).Round(time.Millisecond))
	return nil
}

// roomy fails when there is no room.
type roomy struct {
	io.Writer
	room func() error
}

func (w *roomy) Write(p []byte) (int, error) {
	if err := w.room(); err != nil {
		return 0, err
	}
	return w.Writer.Write(p)
}
