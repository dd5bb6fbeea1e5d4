package cts

import (
	"bytes"
	"context"
	"sync"

	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/users/identity"
)

// userScanBatch is how many users one step of building an index reads. A change of a user that affects
// the index waits for the step in progress.
const userScanBatch = 256

// viewFunc calls read with a view of the database.
type viewFunc func(read func(state.View) error) error

// userScan builds an in-memory index by scanning all users, while concurrent changes to users already
// update that index. Each step of the scan locks mu before it opens its database view, so the scan
// never adds an entry that a change has already removed.
type userScan struct {
	mu sync.Mutex // also guards the index
	// index adds the user with the given database key and stored value to the index.
	index    func(key, value []byte) error
	next     []byte // where the scan continues, relative to record.AllIdentitiesPrefix
	complete bool
}

// scanBatch indexes the next userScanBatch users, and reports whether the index is complete.
func (x *userScan) scanBatch(view viewFunc) (complete bool, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.complete {
		return true, nil
	}
	prefix, read := record.AllIdentitiesPrefix(), 0
	err = view(func(v state.View) error {
		return v.Scan(prefix, x.next, func(key, value []byte) (bool, error) {
			if read++; read > userScanBatch {
				x.next = bytes.Clone(key[len(prefix):])
				return false, nil
			}
			return true, x.index(key, value)
		})
	})
	x.complete = err == nil && read <= userScanBatch
	return x.complete, err
}

// build continues the scan until the index is complete. If ctx is done first, it returns
// identity.ErrUnavailable, and the next call resumes the scan.
func (x *userScan) build(ctx context.Context, view viewFunc) error {
	for {
		if complete, err := x.scanBatch(view); complete || err != nil {
			return err
		}
		if ctx.Err() != nil {
			return identity.ErrUnavailable
		}
	}
}

// resetUserIndexes replaces the indexes by group and by name with empty ones, and has them built in the
// background.
func (s *Directory) resetUserIndexes() {
	s.groups.Store(newGroupIndex())
	s.names.Store(newNameIndex(s.config.nameIndexBytes))
	replication.Signal(s.indexesDue)
}

// buildUserIndexes builds each new index, so that the first query need not wait for the scan. It runs
// until the store closes.
func (s *Directory) buildUserIndexes() {
	ctx := s.rpc.Ctx
	view := func(read func(state.View) error) (err error) {
		defer disk.RecoverAsDamaged(s.config.Dir, &err)
		return s.fsm.View(read)
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.indexesDue:
		}
		if err := s.groups.Load().build(ctx, view); err != nil && ctx.Err() == nil {
			s.config.Log.Warn("cannot index users by group: the next query for a group's members tries again", "err", err)
		}
		if err := s.names.Load().build(ctx, view); err != nil && ctx.Err() == nil {
			s.config.Log.Warn("cannot index users by name: searches may find only user names and complete email addresses", "err", err)
		}
	}
}
