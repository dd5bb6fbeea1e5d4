package cts

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

// NewCluster describes a one-member cluster to create from the data directory of a stopped member.
type NewCluster struct {
	// From and To need only the fields Dir, Key and Log. To.Dir must not exist.
	From, To Config
	// IsCopy leaves out the signing keys, sessions and tokens, because the original cluster still runs.
	IsCopy bool
}

// Create creates the cluster's data directory, with a new cluster ID and store ID. Like an offline
// backup, it includes every entry in the member's raft log, and does not change From.Dir. To.Dir
// appears only when it is complete, and a repeated call deletes what an interrupted one left.
func (n NewCluster) Create(ctx context.Context) (err error) {
	if _, err := os.Stat(n.To.Dir); !errors.Is(err, fs.ErrNotExist) {
		return errors.Join(fmt.Errorf("%s must not exist: specify an empty data directory", n.To.Dir), err)
	}
	work := n.To.Dir + ".tmp"
	if err := errors.Join(os.RemoveAll(work), os.MkdirAll(work, 0o700)); err != nil {
		return fmt.Errorf("create a temporary directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	target := n.To
	target.Dir = filepath.Join(work, "new")
	target.DiskMin = 2 * state.MinFreeToOpen
	err = withReplayedCopy(ctx, n.From, work, func(source *state.Machine) error {
		s, err := Open(ctx, target)
		if err != nil {
			return err
		}
		err = s.replicateBackup(ctx, func(visit func([]record.KeyValue) error) (record.Totals, error) {
			return n.readChunks(source, visit)
		})
		return errors.Join(err, s.Close()) //nolint:contextcheck // the store must close even if ctx is done
	})
	if err != nil {
		return err
	}
	return state.RenameDurably(target.Dir, n.To.Dir)
}

// readChunks calls visit with the data for the new cluster, in chunks that fit in a raft command. It
// returns the count and checksum of that data.
func (n NewCluster) readChunks(source *state.Machine, visit func([]record.KeyValue) error) (record.Totals, error) {
	var totals record.Totals
	var chunk []record.KeyValue
	var size int
	err := source.View(func(v state.View) error {
		return v.Scan(nil, nil, func(key, value []byte) (bool, error) {
			if record.IsMetadataKey(key) || n.IsCopy && record.IsCredentialKey(key) {
				return true, nil
			}
			if size > 0 && size+len(key)+len(value) > record.ChunkSize {
				if err := visit(chunk); err != nil {
					return false, err
				}
				chunk = nil
				size = 0
			}
			state.AddToTotals(&totals, key, value)
			chunk = append(chunk, record.KeyValue{Key: bytes.Clone(key), Value: bytes.Clone(value)})
			size += len(key) + len(value)
			return true, nil
		})
	})
	if err == nil && size > 0 {
		err = visit(chunk)
	}
	return totals, err
}
