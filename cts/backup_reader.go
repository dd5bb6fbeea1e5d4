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

// OpenBackup is a whole backup that somebody looks into. It is kept in the store's folder.
type OpenBackup struct {
	spool *spooled
	done  func()
}

// OpenBackup reads a backup and judges it as Restore does; it changes nothing. The caller closes it:
// until then nobody else opens or restores one here.
func (s *Store) OpenBackup(ctx context.Context, r io.Reader) (*OpenBackup, error) {
	if !s.restore.TryLock() {
		return nil, fmt.Errorf("restore: %w", record.Unavailable("another restore is running"))
	}
	spool, err := s.spoolBackup(ctx, r)
	if err != nil {
		s.restore.Unlock()
		return nil, fmt.Errorf("restore: %w", err)
	}
	return &OpenBackup{spool, s.restore.Unlock}, nil
}

// Close removes it.
func (b *OpenBackup) Close() {
	b.spool.remove()
	b.done()
}

// Made is when it was made, zero where that was an earlier release.
func (b *OpenBackup) Made() time.Time { return b.spool.note.Made }

// Each shows all documents, and then all identities, those of a realm one after the other in the
// order of identity.Key.
func (b *OpenBackup) Each(document func(realm.Document) error, user func(identity.Identity) error) error {
	_, err := b.spool.read(func(pairs []record.Pair) error {
		for _, p := range pairs {
			holds, err := record.OpenPair(p)
			if err != nil {
				return err
			}
			switch v := holds.(type) {
			case realm.Document:
				err = document(v)
			case identity.Identity:
				err = user(v)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return err
}
