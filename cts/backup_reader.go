package cts

import (
	"context"
	"fmt"
	"io"
	"time"

	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// BackupReader reads the documents and users of a verified backup, which is held in a temporary
// file in the data directory.
type BackupReader struct {
	spool  *spooledBackup
	unlock func()
}

// OpenBackup verifies the backup in r as Restore does and returns a reader for it, without changing
// any stored data. The caller must close the reader. Until then, no other backup can be opened or
// restored on this member.
func (s *Store) OpenBackup(ctx context.Context, r io.Reader) (*BackupReader, error) {
	if !s.restoreMu.TryLock() {
		return nil, fmt.Errorf("restore: %w", record.Unavailable("another restore is running"))
	}
	spool, err := s.spoolBackup(ctx, r)
	if err != nil {
		s.restoreMu.Unlock()
		return nil, fmt.Errorf("restore: %w", err)
	}
	return &BackupReader{spool, s.restoreMu.Unlock}, nil
}

// Close deletes the backup's temporary file and allows other restores to run.
func (b *BackupReader) Close() {
	b.spool.remove()
	b.unlock()
}

// CreatedAt returns the backup's creation time. It is zero for backups from early releases, which
// did not record the time.
func (b *BackupReader) CreatedAt() time.Time { return b.spool.note.Created }

// Each calls visitDocument for every configuration document in the backup, and then visitUser for
// every user. Users are grouped by realm and sorted by identity.Key.
func (b *BackupReader) Each(visitDocument func(realm.Document) error, visitUser func(identity.Identity) error) error {
	_, err := b.spool.read(func(pairs []record.KeyValue) error {
		for _, p := range pairs {
			decoded, err := record.DecodeKeyValue(p)
			if err != nil {
				return err
			}
			switch v := decoded.(type) {
			case realm.Document:
				err = visitDocument(v)
			case identity.Identity:
				err = visitUser(v)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return err
}
