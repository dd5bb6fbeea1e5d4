package cts

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/membership"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

// BackupDataDir writes a backup of a stopped member's data directory to w, for recovery after a
// cluster has permanently lost its quorum. The backup includes every entry in the member's raft
// log, even entries not known to be committed, because they may have been acknowledged to a client.
//
// It uses only the fields Dir, Key, BackupKey, Release, Now and Log of c. It does not modify the
// data directory. It works on a temporary copy under tempDir, which must have enough free space.
func BackupDataDir(ctx context.Context, c Config, tempDir string, w io.Writer) error {
	return withReplayedCopy(ctx, c, tempDir, func(fsm *state.Machine) error { return writeBackup(ctxWriter{ctx, w}, fsm, &c) })
}

// withReplayedCopy copies the data directory c.Dir to tempDir, applies all entries in its raft log,
// and calls use with the result. It then deletes the copy.
func withReplayedCopy(ctx context.Context, c Config, tempDir string, use func(*state.Machine) error) (err error) {
	if c.Key != nil && !state.KeyMatches(c.Dir, c.Key) {
		return fmt.Errorf("%s is encrypted with a different key: specify the cluster secret or the encryption.keyFile that it was created with", c.Dir)
	}
	dir, err := os.MkdirTemp(tempDir, ".sojourn-backup-")
	if err != nil {
		return fmt.Errorf("copy data directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := state.CopyDataDir(ctx, c.Dir, dir); err != nil {
		return err
	}
	files, err := state.Open(state.Options{
		Dir: dir, Key: c.Key, Log: c.Log, BootID: state.BootID,
		State: state.MachineOptions{Observe: func([]record.Effect) {}, OnInstall: func(bool) {}, OnFailure: func(error) {}},
	})
	if err != nil {
		return fmt.Errorf("open the copy of %s: %w", c.Dir, err)
	}
	defer func() { err = errors.Join(err, files.Close(false)) }()
	if err := files.Recover(); err != nil {
		return fmt.Errorf("open the copy of %s: %w", c.Dir, err)
	}
	if err := replayLog(ctx, files); err != nil {
		return fmt.Errorf("replay the raft log: %w", err)
	}
	if files.State.Applied() == 0 {
		return fmt.Errorf("%s contains no data: its member never joined a cluster", c.Dir)
	}
	if err := files.State.View(func(v state.View) error {
		_, restoring, err := v.Get(record.RestoreKey())
		if err == nil && restoring {
			err = errors.New(membership.RestoreIncomplete)
		}
		return err
	}); err != nil {
		return err
	}
	return use(files.State)
}

// replayLog applies all raft log entries after the last checkpoint to the state machine, without
// starting raft.
func replayLog(ctx context.Context, files *state.Files) error {
	last, err := files.Log.LastIndex()
	if err != nil {
		return err
	}
	for index := files.Checkpoints.Last().Index + 1; index <= last; index++ {
		var entry raft.Log
		if err := errors.Join(context.Cause(ctx), files.Log.GetLog(index, &entry)); err != nil {
			return err
		}
		files.State.Apply(&entry)
		if err := files.State.Err(); err != nil {
			return err
		}
	}
	return nil
}
