package state

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/disk"
	"sojourn/cts/record"
)

// A snapshot is sent to another member as a stream. The sender writes its current state, not the
// state at its last checkpoint, and reports the matching index to raft. The receiver saves the
// stream to a spool file, fsyncs it, empties its database and loads the file. During the
// installation, a marker file names the spool file, so that the next process can repeat an
// interrupted installation.
const (
	spoolPrefix       = "snapshot-"
	installMarkerFile = "INSTALLING"
)

func (c *Checkpoints) spoolPath(id string) string { return filepath.Join(c.dir, spoolPrefix+id) }

// RemoveStaleSpools deletes temporary snapshot files left by the previous process. It reports
// whether that process was interrupted while installing a snapshot. In that case the snapshot's
// file is retained, and the caller must delete the incomplete database and call
// Machine.ResumeInstall.
func (c *Checkpoints) RemoveStaleSpools() (interrupted bool, err error) {
	path := filepath.Join(c.dir, installMarkerFile)
	id, err := os.ReadFile(path) //nolint:gosec // the path is inside the data directory
	interrupted = err == nil
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return false, disk.WrapDamaged(path, err)
	}
	keep := c.spoolPath(string(id))
	if _, err := os.Stat(keep); interrupted && (len(id) == 0 || err != nil) {
		return false, disk.WrapDamaged(path, errors.New("the previous process stopped while installing a snapshot, and the snapshot is missing"))
	}
	spools, err := disk.Glob(c.dir, spoolPrefix+"*")
	if err != nil {
		return false, fmt.Errorf("list snapshots: %w", err)
	}
	for _, spool := range spools {
		if interrupted && spool == keep {
			continue
		}
		if err := os.Remove(spool); err != nil {
			return false, fmt.Errorf("remove snapshot: %w", err)
		}
	}
	return interrupted, nil
}

// ResumeInstall repeats the snapshot installation that the previous process did not finish. The
// database must be empty.
func (f *Machine) ResumeInstall() error {
	c := f.opts.Checkpoints
	id, err := os.ReadFile(filepath.Join(c.dir, installMarkerFile))
	if err != nil {
		return fmt.Errorf("resume snapshot installation: %w", err)
	}
	file, err := os.Open(c.spoolPath(string(id)))
	if err != nil {
		return fmt.Errorf("resume snapshot installation: %w", err)
	}
	src, err := newSpoolReader(file, c.spoolKey)
	if err == nil {
		err = f.install(src)
	}
	if err != nil {
		return errors.Join(disk.WrapDamaged(file.Name(), err), file.Close())
	}
	f.integrity.markPassed()
	return src.Close()
}

// Open implements raft.SnapshotStore. It returns the snapshot that was received from another member
// under this ID if there is one, and otherwise a new snapshot of the store's current state.
func (c *Checkpoints) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	file, err := os.Open(c.spoolPath(id))
	if err == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		if snapshotID(c.received) != id {
			return nil, nil, errors.Join(fmt.Errorf("snapshot %s is not the one that was received", id), file.Close())
		}
		received, err := newSpoolReader(file, c.spoolKey)
		if err != nil {
			return nil, nil, errors.Join(err, file.Close())
		}
		return c.received.snapshotMeta(), received, nil
	}
	if !errors.Is(err, os.ErrNotExist) {
		return nil, nil, fmt.Errorf("open snapshot: %w", err)
	}
	return c.fsm.openSnapshot()
}

// Restore implements raft.FSM by replacing all data with the snapshot in src. It waits for running
// reads to finish and blocks new reads until it is done.
func (f *Machine) Restore(src io.ReadCloser) error {
	f.opts.OnInstall(true)
	err := f.restore(src)
	f.opts.OnInstall(false)
	if err != nil {
		f.fail(fmt.Errorf("install snapshot: %w", err))
	}
	return err
}

// restore empties the database and loads the snapshot in src. It first writes a marker file, so
// that the next process can repeat the installation after a crash.
func (f *Machine) restore(src io.Reader) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return ErrClosed
	}
	c := f.opts.Checkpoints
	c.mu.Lock()
	id := snapshotID(c.received)
	c.mu.Unlock()
	if err := WriteFileAtomic(filepath.Join(c.dir, installMarkerFile), []byte(id)); err != nil {
		return fmt.Errorf("write installation marker: %w", err)
	}
	f.installs++
	if err := f.db.DropAll(); err != nil {
		return fmt.Errorf("clear the store: %w", err)
	}
	return f.install(src)
}

// install loads the snapshot in src into the empty database, verifies its checksum, and saves it as
// the latest checkpoint.
func (f *Machine) install(src io.Reader) error {
	l := snapshotLoader{batchWriter: batchWriter{db: f.db, waitForSpace: func() bool { return true }}} // never pause for disk space, because raft is waiting for the installation
	l.beforeLevel = f.beforeLevel
	header, want, err := ReadStream(src, nil, func(h StreamHeader, pairs []record.KeyValue) error {
		if f.opts.CheckInstallSpace != nil {
			if err := f.opts.CheckInstallSpace(); err != nil {
				return err
			}
		}
		return l.load(h, pairs)
	})
	if err != nil {
		return err
	}
	if l.totals != want {
		return errors.New("the installed snapshot does not match its checksum")
	}
	next := Meta{
		Applied: header.Index, Term: header.Term, Totals: want, ConfigIndex: header.ConfigIndex, Config: header.Config,
	}
	metaPair := []record.KeyValue{{Key: record.MetaKey(), Value: next.encode()}}
	if err := errors.Join(l.load(header, metaPair), l.flush()); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if err := f.opts.Checkpoints.save(Checkpoint{
		Index: next.Applied, Term: next.Term, Config: next.Config, ConfigIndex: next.ConfigIndex,
		State:     Summary{Applied: next.Applied, Totals: next.Totals},
		Installed: true,
	}); err != nil {
		return err
	}
	if err := os.Remove(filepath.Join(f.opts.Checkpoints.dir, installMarkerFile)); err != nil {
		return fmt.Errorf("remove installation marker: %w", err)
	}
	f.lastSeenIndex = next.Applied
	f.metaMu.Lock()
	f.meta = next
	f.metaMu.Unlock()
	f.recent.restart(Summary{Applied: next.Applied, Totals: next.Totals})
	f.committed.Store(next.Applied)
	f.opts.Observe(append(l.effects, l.effect()))
	f.applied.publish(next.Applied)
	return nil
}

// snapshotLoader writes a snapshot's key-value pairs into an empty database, using the snapshot's
// log index as their version.
type snapshotLoader struct {
	batchWriter
	beforeLevel func(level int) error
	totals      record.Totals
	effects     []record.Effect // of the metadata in the snapshot
	// restoring is true if the snapshot was taken during an unfinished restore from backup.
	restoring bool
}

// effect returns the event that notifies caches and listeners that a raft snapshot has replaced the
// data. It is record.RestoreCompleted, or record.RestoreStarted if the snapshot was taken during an
// unfinished restore from backup.
func (l *snapshotLoader) effect() record.Effect {
	if l.restoring {
		return record.RestoreStarted{}
	}
	return record.RestoreCompleted{}
}

// load writes key-value pairs from a snapshot to the database, and adds them to the running key
// count and checksum.
func (l *snapshotLoader) load(h StreamHeader, pairs []record.KeyValue) error {
	l.version = h.Index
	for _, p := range pairs {
		l.restoring = l.restoring || bytes.Equal(p.Key, record.RestoreKey())
		if bytes.Equal(p.Key, record.LevelKey()) {
			level, err := record.DecodeLevel(p.Value)
			if err == nil {
				err = l.beforeLevel(level)
			}
			if err != nil {
				return err
			}
			l.effects = append(l.effects, record.LevelRaised{Level: level})
		}
		if !record.IsMetadataKey(p.Key) {
			AddToTotals(&l.totals, p.Key, p.Value)
		}
		if err := l.write(change{key: p.Key, value: p.Value}); err != nil {
			return err
		}
	}
	return nil
}
