package cts

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/state"
)

const (
	// The store takes a checkpoint (raft snapshot) after it has applied checkpointCommands
	// commands, or after checkpointInterval has passed. This limits how much of the raft log must
	// be replayed after a power loss.
	checkpointCommands = 20_000
	checkpointInterval = 30 * time.Second
	// These constants limit the number and total size of the raft log entries that are retained
	// although a checkpoint (raft snapshot) already covers them. The entries let lagging members
	// catch up without a snapshot.
	maxTrailingLogs  = 20_000
	minTrailingLogs  = 256
	maxTrailingBytes = 64 << 20
)

// checkpointLoop periodically flushes the state machine to disk until the store closes. Checkpoints
// let raft truncate its log, and limit the replay after a power loss.
func (s *Store) checkpointLoop() {
	ticker := time.NewTicker(200 * time.Millisecond)
	defer ticker.Stop()
	last := time.Now()
	var previous state.ApplyStats
	for {
		select {
		case <-s.ctx.Done():
			return
		case now := <-ticker.C:
			stats := s.fsm.Stats()
			due := stats.Commands-previous.Commands >= checkpointCommands ||
				(stats.Entries > previous.Entries && now.Sub(last) >= checkpointInterval)
			if !due || !s.fsm.IntegrityVerified() || s.fsm.Err() != nil {
				continue
			}
			s.adjustTrailingLogs(stats)
			previous.Commands, last = stats.Commands, now
			if err := s.takeCheckpoint(); err != nil { // retried after checkpointInterval, even without new writes
				s.config.Log.Warn("cannot write checkpoint", "err", err)
				continue
			}
			previous = stats
		}
	}
}

// adjustTrailingLogs sets how many log entries raft retains after a snapshot, based on the average
// entry size, so that they take about maxTrailingBytes at most.
func (s *Store) adjustTrailingLogs(stats state.ApplyStats) {
	average := max(1, stats.Bytes/max(1, stats.Entries))
	keep := min(maxTrailingLogs, max(minTrailingLogs, maxTrailingBytes/average))
	config := s.raft.ReloadableConfig()
	config.TrailingLogs = keep
	if err := s.raft.ReloadConfig(config); err != nil {
		s.config.Log.Warn("cannot truncate the raft log", "err", err)
	}
}

// takeCheckpoint flushes the state machine to disk by taking a raft snapshot. It does nothing until
// the startup integrity check has passed, because recovery may still need the previous checkpoint.
func (s *Store) takeCheckpoint() error {
	if !s.fsm.IntegrityVerified() {
		return nil
	}
	err := s.raft.Snapshot().Error()
	if err == nil || errors.Is(err, raft.ErrNothingNewToSnapshot) || errors.Is(err, raft.ErrRaftShutdown) {
		return nil
	}
	return fmt.Errorf("checkpoint: %w", err)
}
