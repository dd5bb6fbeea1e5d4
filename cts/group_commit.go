package cts

import (
	"math"
	"time"
)

const (
	// maxBatchDelay is the longest that group commit delays a log entry to collect more commands,
	// in addition to the wait for the previous entry. The delay applies only if commands arrive
	// less than maxCommandGap apart.
	maxBatchDelay = 6 * time.Millisecond
	maxCommandGap = time.Millisecond
	// Group commit delays a raft log entry to batch more commands into it, but only if there are at
	// least minBatchWriters concurrent writers. It stops waiting once the entry has maxBatchTarget
	// commands.
	minBatchWriters = 3
	maxBatchTarget  = 64
)

// groupCommitPacer decides how many commands the next raft log entry should wait for (group
// commit). It estimates the number of concurrent writers from recent entries.
type groupCommitPacer struct {
	writers      float64       // decaying peak of the number of concurrent writes
	commandGap   time.Duration // moving average of the time between commands
	lastProposal time.Time
}

// recordBatch updates the load estimates after a log entry with n commands was proposed.
// peakWriters is the highest number of queued and in-flight writes since the previous entry.
func (p *groupCommitPacer) recordBatch(now time.Time, n, peakWriters int) {
	const weight = 4
	gap := min(now.Sub(p.lastProposal)/time.Duration(n), 2*maxCommandGap)
	p.lastProposal = now
	p.commandGap += (gap - p.commandGap) / weight
	p.writers = max(float64(peakWriters), p.writers*(weight-1)/weight)
}

// targetBatchSize returns how many commands the next log entry should wait for. It returns 1,
// meaning no delay, if there are few concurrent writers or commands arrive too far apart.
func (p *groupCommitPacer) targetBatchSize() int {
	writers := int(math.Round(p.writers))
	if writers < minBatchWriters || p.commandGap >= maxCommandGap {
		return 1
	}
	return min(writers, maxBatchTarget)
}

// hasConcurrentWriters reports whether writes have recently overlapped, regardless of their rate.
func (p *groupCommitPacer) hasConcurrentWriters() bool { return math.Round(p.writers) > 1 }
