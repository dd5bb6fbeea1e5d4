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

// BackupFolder writes what Backup does, of a data folder that no process uses: for the member of
// a cluster that will never have a majority again. It has all that the member's log has, also
// what the member was not told to be committed: whoever was told of such a write counts on it.
//
// Of c it needs Dir, Key, BackupKey, Now and Log. It works on a copy of the folder below temp, for which
// there must be room, and which it removes. The folder stays as it is.
func BackupFolder(ctx context.Context, c Config, temp string, w io.Writer) (err error) {
	if c.Key != nil && !state.Opens(c.Dir, c.Key) {
		return fmt.Errorf("%s is encrypted with a different key: specify the cluster secret or the encryption.keyFile that it was created with", c.Dir)
	}
	dir, err := os.MkdirTemp(temp, ".sojourn-backup-")
	if err != nil {
		return fmt.Errorf("copy data directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := state.Copy(ctx, c.Dir, dir); err != nil {
		return err
	}
	files, err := state.Open(state.Options{
		Dir: dir, Key: c.Key, Log: c.Log, Boot: state.BootID,
		State: state.MachineOptions{Observe: func([]record.Effect) {}, Installing: func(bool) {}, Failed: func(error) {}},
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
	return writeBackup(ctxWriter{ctx, w}, files.State, &c)
}

// replayLog applies all entries of the log that are not in the state yet.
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
