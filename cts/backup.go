package cts

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/membership"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

// backupBoxes are those of keys: none for a plain backup, which has no key.
func backupBoxes(keys ...[]byte) ([]*disk.Box, error) {
	var boxes []*disk.Box
	for _, key := range keys {
		if key == nil {
			continue
		}
		box, err := disk.NewBox(key, "backup")
		if err != nil {
			return nil, err
		}
		boxes = append(boxes, box)
	}
	return boxes, nil
}

// writeBackup has a state machine write a backup under a key.
func writeBackup(to io.Writer, from *state.Machine, c *Config) error {
	boxes, err := backupBoxes(c.BackupKey)
	if err != nil {
		return err
	}
	note := record.Note{Made: c.Now(), Release: c.Release}.Bytes()
	return from.Backup(to, note, append(boxes, nil)[0])
}

// Backup writes everything that is stored, as of one instant, while the store
// goes on: nothing in it waits for w. It is encrypted when a backup key is
// configured.
func (s *Store) Backup(ctx context.Context, w io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)() //nolint:contextcheck // ctx is the caller's; Close ends it as well
	err := s.leases.AwaitLease(ctx)
	if err == nil {
		err = writeBackup(ctxWriter{ctx, w}, s.fsm, s.config)
	}
	switch {
	case errors.Is(err, state.ErrClosed):
		err = record.Unavailable("closing")
	case errors.Is(err, state.ErrReplaced):
		err = record.Unavailable("this member installed a snapshot during the backup: run the backup again")
	}
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	return nil
}

// ctxWriter fails when its context ends.
type ctxWriter struct {
	ctx context.Context //nolint:containedctx // lives as long as one backup
	w   io.Writer
}

func (w ctxWriter) Write(p []byte) (int, error) {
	if err := context.Cause(w.ctx); err != nil {
		return 0, err
	}
	return w.w.Write(p)
}

// Restore replaces everything that is stored by what a backup holds. The file is
// read and checked as a whole first; a file that is not whole is ErrBackup and
// changes nothing. Then the store is unavailable until it is done, on all
// members. If that is interrupted it stays so until a restore succeeds. Only the
// member that leads restores; the error of any other says where that is.
func (s *Store) Restore(ctx context.Context, r io.Reader) error {
	if !s.restore.TryLock() {
		return fmt.Errorf("restore: %w", record.Unavailable("another restore is running"))
	}
	defer s.restore.Unlock()
	if err := s.restoreFrom(ctx, r); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return nil
}

func (s *Store) restoreFrom(ctx context.Context, r io.Reader) error {
	if leader, id := s.raft.LeaderWithID(); leader != "" && string(id) != s.calls.Self {
		return record.Unavailable("this member is not the leader: run the restore on the leader, whose cluster address is %s", leader)
	}
	if err := errors.Join(s.gate.ErrExcept(coherence.Restoring), s.files.Room(true)); err != nil {
		return err
	}
	spool, err := s.spoolBackup(ctx, r)
	if err != nil {
		return err
	}
	defer spool.remove()
	return s.replay(ctx, spool)
}

// spooled is a backup that was read to its end and is whole.
type spooled struct {
	from   io.ReadSeeker
	boxes  []*disk.Box
	note   record.Note
	remove func()
}

// read reads the backup from its beginning, as state.ReadStream does.
func (b *spooled) read(visit func(pairs []record.Pair) error) (record.Totals, error) {
	if _, err := b.from.Seek(0, io.SeekStart); err != nil {
		return record.Totals{}, fmt.Errorf("read: %w", err)
	}
	_, totals, err := state.ReadStream(b.from, b.boxes, func(_ state.StreamHeader, pairs []record.Pair) error { return visit(pairs) })
	return totals, err
}

// spoolBackup keeps a backup in the store's folder while it is restored; one at a time.
func (s *Store) spoolBackup(ctx context.Context, r io.Reader) (*spooled, error) {
	boxes, err := backupBoxes(append([][]byte{s.config.BackupKey}, s.config.OlderBackups...)...)
	if err != nil {
		return nil, err
	}
	file, err := os.OpenFile(s.files.Path(state.RestoreFile), os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, fmt.Errorf("write temporary file: %w", err)
	}
	b := &spooled{from: file, boxes: boxes, remove: func() {
		_ = file.Close()
		_ = os.Remove(file.Name())
	}}
	if _, err = io.Copy(roomWriter{ctxWriter{ctx, file}, s}, r); err != nil {
		err = fmt.Errorf("write temporary file: %w", err)
	} else if _, err = file.Seek(0, io.SeekStart); err == nil {
		b.note, err = readBackup(file, boxes, func(any) {})
	}
	if err != nil {
		b.remove()
		return nil, err
	}
	return b, nil
}

// Reseal writes a backup that was made under one key as one that is made under another. What
// is wrong with it is ErrBackup, which only the end may tell.
func Reseal(to io.Writer, from io.Reader, oldKey, newKey []byte) error {
	was, err := backupBoxes(oldKey)
	if err != nil {
		return err
	}
	is, err := disk.NewBox(newKey, "backup")
	if err != nil {
		return err
	}
	var w *state.StreamWriter
	_, totals, err := state.ReadStream(from, was, func(h state.StreamHeader, pairs []record.Pair) error {
		if w == nil {
			if w, err = state.NewStreamWriter(to, h, is); err != nil {
				return err
			}
		}
		for _, p := range pairs {
			if err := w.Pair(p.Key, p.Value); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if w == nil {
		return fmt.Errorf("%w: it contains no data", ErrBackup)
	}
	return w.Close(totals)
}

// roomWriter fails when the disk fills.
type roomWriter struct {
	ctxWriter
	store *Store
}

func (w roomWriter) Write(p []byte) (int, error) {
	w.store.files.Guard.Look()
	if err := w.store.files.Room(true); err != nil {
		return 0, err
	}
	return w.ctxWriter.Write(p)
}

// replay sends a backup through the log.
func (s *Store) replay(ctx context.Context, b *spooled) error {
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	term := s.actor.Term()
	if _, err := s.restoreStep(ctx, record.Wipe{Restore: id}, term); err != nil {
		return err
	}
	totals, err := b.read(func(pairs []record.Pair) error {
		_, err := s.restoreStep(ctx, record.RestoreChunk{Restore: id, Pairs: pairs}, term)
		return err
	})
	if err != nil {
		return fmt.Errorf("%s: %w", membership.RestoreIncomplete, err)
	}
	end, err := s.restoreStep(ctx, record.RestoreDone{Restore: id, Totals: totals}, term)
	if err != nil {
		return err
	}
	return s.leases.AwaitAppliedEverywhere(ctx, end.At)
}

// restoreStep carries a command out in a store that is being restored.
func (s *Store) restoreStep(ctx context.Context, c record.Command, term uint64) (record.Done, error) {
	if err := errors.Join(s.gate.ErrExcept(coherence.Restoring), s.files.Room(true)); err != nil {
		return record.Done{}, err
	}
	step, err := s.actor.Force(ctx, term, c)
	if err == nil {
		err = step.Err
	}
	return step, err
}
