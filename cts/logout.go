package cts

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cluster/placement"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
)

// Logout applies all parts of op or none of them. After a successful call, no member accepts what op
// revokes. The results describe op.ServerSide, like those of Delete. Below
// placement.FeatureTransactions, the parts are separate writes, and a caller must repeat a failed call.
func (s *Store) Logout(ctx context.Context, op record.Logout) (existed []bool, withGrants []session.Session, err error) {
	steps := min(len(op.ServerSide), 1) + min(len(op.ClientSide), 1) + len(op.Grants) + len(op.Notifications)
	if steps <= 1 || !s.Supports(placement.FeatureTransactions) {
		return s.logoutInSteps(ctx, op)
	}
	if len(op.ServerSide) > 0 {
		defer s.Sessions.opStats.Observe(ctx, kindSession, opDelete, time.Now(), &err)
	}
	if len(op.ClientSide)+len(op.Grants) > 0 {
		defer s.Sessions.opStats.Observe(ctx, kindRevocation, opCreate, time.Now(), &err)
	}
	result, err := s.actor.Write(ctx, op)
	return result.Found, result.Ended, err
}

// logoutInSteps uses the operations of release 0.4.0, in an order that lets a repeated logout find what is
// left to do. Webhooks come last, because they report that the session has ended.
func (s *Store) logoutInSteps(ctx context.Context, op record.Logout) (existed []bool, withGrants []session.Session, err error) {
	err = writeEach(op.Grants, func(g record.RevokeBefore) error { return s.RevokeBefore(ctx, g.Key, g.Before, g.Until) })
	if err == nil {
		err = s.putNotifications(ctx, op, token.PendingLogout)
	}
	if err == nil {
		err = s.putNotifications(ctx, op, token.AppSession)
	}
	if err == nil {
		existed, withGrants, err = s.Delete(ctx, op.Reason, op.ServerSide...)
	}
	if err == nil && len(op.ClientSide) > 0 {
		err = s.Revoke(ctx, op.Reason, op.ClientSide...)
	}
	if err == nil {
		err = s.putNotifications(ctx, op, token.Job)
	}
	return existed, withGrants, err
}

// putNotifications stores the notifications of one kind, even if the caller has gone.
func (s *Store) putNotifications(ctx context.Context, op record.Logout, kind token.Kind) error {
	puts := slices.DeleteFunc(slices.Clone(op.Notifications), func(put token.Put) bool { return put.Kind != kind })
	return writeEach(puts, func(put token.Put) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepTimeout)
		defer cancel()
		if _, _, err := s.PutToken(ctx, put); !errors.Is(err, token.ErrNotFound) {
			return err
		}
		return nil
	})
}

// writeEach calls write for several items at once, so that they share log entries.
func writeEach[T any](items []T, write func(T) error) error {
	const maxConcurrent = 64
	for batch := range slices.Chunk(items, maxConcurrent) {
		var group errgroup.Group
		for _, item := range batch {
			group.Go(func() error { return write(item) })
		}
		if err := group.Wait(); err != nil {
			return err
		}
	}
	return nil
}

// executeLogout runs Logout on the leader.
func (s *Store) executeLogout(ctx context.Context, op record.Logout) (record.OperationResult, error) {
	now := s.config.Now()
	clientSide, err := padUnexpired(op.ClientSide, now)
	if err != nil {
		return record.OperationResult{}, err
	}
	commands := []record.Command{
		record.DeleteSessions{Reason: op.Reason, At: now, IDs: op.ServerSide}, // first, because it has the result
		record.RevokeSessions{Reason: op.Reason, At: now, Revocations: clientSide},
	}
	for _, g := range op.Grants {
		g.Until = g.Until.Add(revocationPadding)
		commands = append(commands, g)
	}
	for _, put := range op.Notifications {
		commands = append(commands, record.PutToken{Put: put, At: now})
	}
	opts := writeOptions{term: s.actor.LeaderTerm()}
	if commands, err = s.actor.stageIfLarge(ctx, opts, commands); err != nil {
		return record.OperationResult{}, err
	}
	done, err := s.actor.Commit(ctx, opts, commands...)
	if err == nil && errors.Is(done.Err, record.ErrNoToken) {
		err = errStagingLost
	}
	if err != nil {
		return record.OperationResult{}, err
	}
	return record.OperationResult{Found: done.Found, Ended: done.EndedWithGrants}, s.leases.AwaitAppliedEverywhere(ctx, done.Position)
}
