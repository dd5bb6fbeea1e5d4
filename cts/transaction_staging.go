package cts

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/token"
)

const (
	// maxForwardedBytes limits an operation that a follower sends to the leader in one message.
	maxForwardedBytes = 3<<20 + 512<<10
	// maxUnstagedBytes limits the commands of one transaction in one raft entry, behind which every
	// login waits. It allows for the largest document with its history.
	maxUnstagedBytes = 2 * record.MaxCommandBytes
	// stagingLifetime is how long the staged parts of a transaction that never commits stay on disk.
	stagingLifetime = 10 * time.Minute
)

var errStagingLost = record.Unavailable("the staged parts of a large write have expired")

// stage stores data in one small raft entry after the other, so that other writes get their turn.
func (a *Actor) stage(data []byte, write func(record.PutToken) error) (record.Staged, error) {
	var id token.ID
	_, _ = rand.Read(id[:]) // crypto/rand.Read never fails
	staged, puts := record.Stage(id, data, a.opts.Now().Add(stagingLifetime))
	for _, put := range puts {
		if err := write(record.PutToken{Put: put, At: a.opts.Now()}); err != nil {
			return staged, err
		}
	}
	return staged, nil
}

// encodeWriteRequest returns the message that forwards op to the leader. It stages a large one.
func (a *Actor) encodeWriteRequest(ctx context.Context, op record.Operation) ([]byte, error) {
	body, err := record.AppendMessage(nil, record.WriteRequest{Operation: op})
	if err != nil || len(body) <= maxForwardedBytes {
		return body, err
	}
	if !a.opts.Calls.Supports(placement.FeatureTransactions) {
		return nil, errOldLeader
	}
	staged, err := a.stage(body, func(put record.PutToken) error {
		_, err := a.Write(ctx, put)
		return err
	})
	if err != nil {
		return nil, err
	}
	return record.AppendMessage(nil, record.WriteRequest{Operation: record.StagedWrite{Staged: staged}})
}

// executeStaged runs an operation that a follower has staged.
func (s *Store) executeStaged(ctx context.Context, op record.StagedWrite) (record.OperationResult, error) {
	var body []byte
	err := s.leases.LocalView(func(v state.View) (err error) {
		body, err = op.Read(v.Get)
		return err
	})
	if errors.Is(err, record.ErrNoToken) {
		return record.OperationResult{}, errStagingLost
	} else if err != nil {
		return record.OperationResult{}, err
	}
	message, err := record.DecodeMessage(body)
	request, isWrite := message.(record.WriteRequest)
	if !isWrite {
		return record.OperationResult{}, errors.Join(errors.New("the staged message is not a write"), err)
	}
	return s.execute(ctx, request.Operation)
}

// stageIfLarge returns the commands to commit for a transaction: its own, or one that applies them after
// they have been staged. The caller must hold the transaction's locks.
func (a *Actor) stageIfLarge(ctx context.Context, opts writeOptions, commands []record.Command) ([]record.Command, error) {
	if len(commands) <= 2 || !a.opts.Calls.Supports(placement.FeatureTransactions) {
		return commands, nil
	}
	entry := record.Entry{Term: opts.term}
	size := 0
	for _, c := range commands {
		encoded, err := record.AppendCommand(nil, c)
		if err != nil {
			return nil, err
		}
		entry.Commands = append(entry.Commands, encoded)
		size += len(encoded)
	}
	if size <= maxUnstagedBytes {
		return commands, nil
	}
	staged, err := a.stage(record.AppendEntry(nil, entry), func(put record.PutToken) error {
		_, err := a.Commit(ctx, opts, put)
		return err
	})
	return []record.Command{record.ApplyStaged{Staged: staged}}, err
}
