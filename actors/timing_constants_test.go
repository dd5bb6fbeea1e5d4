package actors

import "time"

// These are copies of unexported constants in package replica: maxBatchDelay, repairBatchTimeout,
// repairFallbackDelay, drainFallbackDelay, maxScanIntervalBusy and reassignmentEpoch.
const (
	maxBatchDelay       = 10 * time.Millisecond
	repairBatchTimeout  = time.Second
	repairFallbackDelay = 3 * time.Second
	drainFallbackDelay  = 300 * time.Millisecond
	maxScanIntervalBusy = 2 * time.Second
	reassignmentEpoch   = 1 << 32
)
