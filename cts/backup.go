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

// backupCiphers returns a backup cipher for each non-nil key. The result is empty for unencrypted
// backups.
func backupCiphers(keys ...[]byte) ([]*disk.Cipher, error) {
	var ciphers []*disk.Cipher
	for _, key := range keys {
		if key == nil {
			continue
		}
		cipher, err := disk.NewCipher(key, "backup")
		if err != nil {
			return nil, err
		}
		ciphers = append(ciphers, cipher)
	}
	return ciphers, nil
}

// writeBackup writes a backup of the state machine to dst, encrypted with c.BackupKey if that is
// set.
func writeBackup(dst io.Writer, fsm *state.Machine, c *Config) error {
	ciphers, err := backupCiphers(c.BackupKey)
	if err != nil {
		return err
	}
	note := record.BackupInfo{Created: c.Now(), Release: c.Release}.Encode()
	return fsm.Backup(dst, note, append(ciphers, nil)[0])
}

// Backup writes a point-in-time backup of all data to w. The store keeps serving requests, even if
// w is slow. The backup is encrypted if a backup key is configured. It also works on a standby member.
func (s *Store) Backup(ctx context.Context, w io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)() //nolint:contextcheck // closing the store also cancels the caller's ctx
	catchUp := s.leases.AwaitLease
	if s.gate.IsSet(coherence.Standby) {
		catchUp = s.Site.CatchUp
	}
	err := catchUp(ctx)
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

// ctxWriter is an io.Writer that fails once its context is done.
type ctxWriter struct {
	ctx context.Context //nolint:containedctx // the writer lives only as long as one backup
	w   io.Writer
}

// Write writes p to the underlying writer, or fails if the context is done.
func (w ctxWriter) Write(p []byte) (int, error) {
	if err := context.Cause(w.ctx); err != nil {
		return 0, err
	}
	return w.w.Write(p)
}

// Restore replaces all stored data with the backup in r. It verifies the whole backup first, and
// returns ErrBackup without changing anything if the backup is invalid. During the restore, the
// store is unavailable on all members. If the restore is interrupted, the store stays unavailable
// until a restore succeeds. Only the leader can restore, and other members return an error with the
// leader's address. confirm, if not nil, can still prevent the restore once the backup has been verified.
func (s *Store) Restore(ctx context.Context, r io.Reader, confirm func() error) error {
	if !s.restoreMu.TryLock() {
		return fmt.Errorf("restore: %w", record.Unavailable("another restore is running"))
	}
	defer s.restoreMu.Unlock()
	if err := s.restoreFrom(ctx, r, confirm); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return nil
}

// restoreFrom checks that this member can run a restore, saves the backup in r to a temporary file,
// and replicates it through raft. The caller must hold s.restoreMu.
func (s *Store) restoreFrom(ctx context.Context, r io.Reader, confirm func() error) error {
	if leader, id := s.raft.LeaderWithID(); leader != "" && string(id) != s.rpc.Self {
		return record.Unavailable("this member is not the leader: run the restore on the leader, whose cluster address is %s", leader)
	}
	if err := errors.Join(s.gate.ErrExcept(coherence.Restoring), s.gate.ClockErr(), s.files.CheckDiskSpace(true)); err != nil {
		return err
	}
	spool, err := s.spoolBackup(ctx, r)
	if err != nil {
		return err
	}
	defer spool.remove()
	if confirm != nil {
		if err := confirm(); err != nil {
			return err
		}
	}
	return s.replicateBackup(ctx, spool.read)
}

// spooledBackup is a backup that has been saved to a temporary file and fully verified.
type spooledBackup struct {
	src     io.ReadSeeker
	ciphers []*disk.Cipher
	note    record.BackupInfo
	remove  func()
}

// read reads the backup from the start and calls visit with each chunk of key-value pairs. It
// returns the key count and checksum recorded in the backup.
func (b *spooledBackup) read(visit func(pairs []record.KeyValue) error) (record.Totals, error) {
	if _, err := b.src.Seek(0, io.SeekStart); err != nil {
		return record.Totals{}, fmt.Errorf("read: %w", err)
	}
	_, totals, err := state.ReadStream(b.src, b.ciphers, func(_ state.StreamHeader, pairs []record.KeyValue) error { return visit(pairs) })
	return totals, err
}

// spoolBackup copies the backup in r to a temporary file in the data directory and verifies it. The
// caller must hold s.restoreMu, because all calls use the same file.
func (s *Store) spoolBackup(ctx context.Context, r io.Reader) (*spooledBackup, error) {
	ciphers, err := backupCiphers(append([][]byte{s.config.BackupKey}, s.config.OldBackupKeys...)...)
	if err != nil {
		return nil, err
	}
	file, err := os.OpenFile(s.files.Path(state.RestoreFile), os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, fmt.Errorf("write temporary file: %w", err)
	}
	b := &spooledBackup{src: file, ciphers: ciphers, remove: func() {
		_ = file.Close()
		_ = os.Remove(file.Name())
	}}
	if _, err = io.Copy(spaceCheckingWriter{ctxWriter{ctx, file}, s}, r); err != nil {
		err = fmt.Errorf("write temporary file: %w", err)
	} else if _, err = file.Seek(0, io.SeekStart); err == nil {
		b.note, err = readBackup(file, ciphers, func(any) {})
	}
	if err != nil {
		b.remove()
		return nil, err
	}
	return b, nil
}

// ReencryptBackup copies a backup from src to dst, changing its encryption key from oldKey to
// newKey. It returns ErrBackup if the backup is invalid, possibly after it has written part of the
// output.
func ReencryptBackup(dst io.Writer, src io.Reader, oldKey, newKey []byte) error {
	oldCiphers, err := backupCiphers(oldKey)
	if err != nil {
		return err
	}
	newCipher, err := disk.NewCipher(newKey, "backup")
	if err != nil {
		return err
	}
	var w *state.StreamWriter
	_, totals, err := state.ReadStream(src, oldCiphers, func(h state.StreamHeader, pairs []record.KeyValue) error {
		if w == nil {
			if w, err = state.NewStreamWriter(dst, h, newCipher); err != nil {
				return err
			}
		}
		for _, p := range pairs {
			if err := w.WritePair(p.Key, p.Value); err != nil {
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

// spaceCheckingWriter is an io.Writer that fails when the store's disk is nearly full.
type spaceCheckingWriter struct {
	ctxWriter
	store *Store
}

// Write writes p to the underlying writer, or fails if the disk is too full for new data or the
// context is done.
func (w spaceCheckingWriter) Write(p []byte) (int, error) {
	w.store.files.SpaceMonitor.Refresh()
	if err := w.store.files.CheckDiskSpace(true); err != nil {
		return 0, err
	}
	return w.ctxWriter.Write(p)
}

// chunkReader passes the chunks of a backup to visit, and returns their totals.
type chunkReader func(visit func([]record.KeyValue) error) (record.Totals, error)

// replicateBackup restores a verified backup on all members through the raft log. A write that was
// under way can follow the wipe, so that the result differs from the backup. The store accepts no
// more writes by then, so a second pass succeeds.
func (s *Store) replicateBackup(ctx context.Context, read chunkReader) error {
	err := s.replicateOnce(ctx, read)
	if errors.Is(err, record.ErrRestoreIncomplete) {
		err = s.replicateOnce(ctx, read)
	}
	return err
}

// replicateOnce wipes the store, writes the data in chunks, and waits until every member has applied
// the final entry.
func (s *Store) replicateOnce(ctx context.Context, read chunkReader) error {
	var id [16]byte
	_, _ = rand.Read(id[:]) // crypto/rand.Read never fails
	term := s.actor.LeaderTerm()
	if _, err := s.commitRestoreCommand(ctx, record.Wipe{RestoreID: id}, term); err != nil {
		return err
	}
	totals, err := read(func(pairs []record.KeyValue) error {
		_, err := s.commitRestoreCommand(ctx, record.RestoreChunk{RestoreID: id, Pairs: pairs}, term)
		return err
	})
	if err != nil {
		return fmt.Errorf("%s: %w", membership.RestoreIncomplete, err)
	}
	done, err := s.commitRestoreCommand(ctx, record.RestoreDone{RestoreID: id, Totals: totals}, term)
	if err != nil {
		return err
	}
	return s.leases.AwaitAppliedEverywhere(ctx, done.Position)
}

// commitRestoreCommand commits one raft command of a restore. Unlike normal writes, it is allowed
// while the store is unavailable because of the restore.
func (s *Store) commitRestoreCommand(ctx context.Context, cmd record.Command, term uint64) (record.AppliedResult, error) {
	if err := errors.Join(s.gate.ErrExcept(coherence.Restoring), s.gate.ClockErr(), s.files.CheckDiskSpace(true)); err != nil {
		return record.AppliedResult{}, err
	}
	done, err := s.actor.ForceCommit(ctx, term, cmd)
	if err == nil {
		err = done.Err
	}
	return done, err
}
