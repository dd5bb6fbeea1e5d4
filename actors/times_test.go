package actors

import "time"

// These are copies of unexported constants in package replica: maxBatchDelay, repairBatchTimeout,
// repairFallbackDelay, drainFallbackDelay, maxScanIntervalBusy and reassignmentEpoch.
const (
	gatherTime     = 10 * time.Millisecond
	repairPatience = time.Second
	repairTurn     = 3 * time.Second
	drainTurn      = 300 * time.Millisecond
	maxRepairRetry = 2 * time.Second
	foundingEpoch  = 1 << 32
)
