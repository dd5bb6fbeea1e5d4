package state

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"sojourn/cts/internal/disk"
)

// maxValueLogBytes is the size at which a Badger value log left by an earlier release triggers a
// rewrite of the store.
const maxValueLogBytes = 64 << 20

// valueLogSize returns the total size in bytes of Badger's value log files in dir.
func valueLogSize(dir string) (total int64, err error) {
	paths, err := disk.Glob(dir, "*.vlog")
	if err != nil {
		return 0, fmt.Errorf("list data directory: %w", err)
	}
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return 0, fmt.Errorf("inspect value log: %w", err)
		}
		total += info.Size()
	}
	return total, nil
}

// RewriteIfNeeded rebuilds the database by exporting and reinstalling a snapshot, if
// integrityFailed is set or an earlier release left a large Badger value log. After a failed
// integrity check, data newer than the recovered checkpoint may be wrong, and nothing else shrinks
// a value log. Call it after Recover and before raft starts. checkSpace is called before each write
// of the snapshot, and an error from it leaves the store unchanged. That error is returned only if
// integrityFailed is set.
func (f *Machine) RewriteIfNeeded(integrityFailed bool, checkSpace func() error) error {
	if f.valueLogBytes < maxValueLogBytes && !integrityFailed || f.meta.Applied == 0 {
		return nil
	}
	start := time.Now()
	c := f.opts.Checkpoints
	sink := &snapshotSink{checkpoints: c, checkpoint: Checkpoint{Index: f.meta.Applied, Term: f.meta.Term, Config: f.meta.Config, ConfigIndex: f.meta.ConfigIndex}}
	if _, err := f.WriteSnapshot(&spaceCheckingWriter{sink, checkSpace}); err != nil {
		if integrityFailed {
			return errors.Join(fmt.Errorf("rewrite the store: %w", err), sink.Cancel())
		}
		f.opts.Log.Warn("cannot reclaim the disk space of replaced documents", "bytes", f.valueLogBytes, "err", err)
		return sink.Cancel()
	}
	if err := sink.Close(); err != nil {
		return err
	}
	_, snapshot, err := c.Open(sink.ID())
	if err != nil {
		return err
	}
	if err := errors.Join(f.Restore(snapshot), snapshot.Close()); err != nil {
		return fmt.Errorf("rewrite the store: %w", err)
	}
	f.opts.Log.Info("store rewritten to reclaim disk space", "valueLog", f.valueLogBytes, "took", time.Since(start).Round(time.Millisecond))
	return nil
}

// spaceCheckingWriter is an io.Writer that checks the free disk space before each write.
type spaceCheckingWriter struct {
	io.Writer
	checkSpace func() error
}

// Write writes p to the underlying writer, unless the disk space check returns an error.
func (w *spaceCheckingWriter) Write(p []byte) (int, error) {
	if err := w.checkSpace(); err != nil {
		return 0, err
	}
	return w.Writer.Write(p)
}
