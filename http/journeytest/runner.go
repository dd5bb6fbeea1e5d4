package journeytest

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"time"

	"sojourn/actors/tree"
	"sojourn/internal/cache"
	"sojourn/internal/unavailable"
)

// Limits of a Runner.
const (
	// maxConcurrentRuns is well below the size of a member's pool of script workers, so that logins
	// always find a worker.
	maxConcurrentRuns = 2
	maxCases          = 200 // in one file
	maxCachedSignIns  = 32
	maxFailures       = 20 // reported for one case
)

// Runner runs the sandbox inside a server. It is safe for concurrent use.
type Runner struct {
	runScript ScriptFunc
	timeLimit time.Duration
	slots     chan struct{}

	mu      sync.Mutex
	signIns cache.Map[[sha256.Size]byte, []SignIn] // see signInAll
}

// NewRunner returns a Runner whose calls each take at most timeLimit, including the wait for other
// calls. runScript must isolate scripts from the server's process.
func NewRunner(runScript ScriptFunc, timeLimit time.Duration) *Runner {
	return &Runner{runScript: runScript, timeLimit: timeLimit, slots: make(chan struct{}, maxConcurrentRuns)}
}

// runWithinLimits waits for a free slot, and calls run with a context that ends at the time limit. It
// returns an *unavailable.Error if no slot becomes free in time.
func (r *Runner) runWithinLimits(ctx context.Context, run func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, r.timeLimit)
	defer cancel()
	select {
	case r.slots <- struct{}{}:
		defer func() { <-r.slots }()
		return run(ctx)
	case <-ctx.Done():
		return &unavailable.Error{Reason: "this member is busy with other journey tests", RetryAfter: time.Second}
	}
}

// explainStop returns the message for an error that has stopped a login in the sandbox.
func (r *Runner) explainStop(ctx context.Context, err error) string {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Sprintf("stopped at the time limit of %v: check the journey and its scripts for a loop", r.timeLimit)
	}
	return truncate(err.Error(), maxTextBytes)
}

// Report is the result of a file of test cases.
type Report struct {
	Results  []Result
	Coverage Coverage
	// Skipped counts the cases that were not run because of the limits on time and cases.
	Skipped int
}

// RunFile runs the cases of f against journeys. A case that cannot be run is reported as failed.
func (r *Runner) RunFile(ctx context.Context, f File, journeys []tree.Journey) (report Report, err error) {
	err = r.runWithinLimits(ctx, func(ctx context.Context) error {
		suite, err := newSuite(f, tree.Export{Journeys: journeys}, r.runScript)
		if err != nil {
			return err
		}
		for i := 0; i < min(len(f.Cases), maxCases) && ctx.Err() == nil; i++ {
			result, err := suite.Run(ctx, &f.Cases[i])
			if err != nil {
				result.Failures = append(result.Failures, r.explainStop(ctx, err))
			}
			report.Results = append(report.Results, shortenFailures(result))
		}
		report.Coverage, report.Skipped = suite.Coverage(), len(f.Cases)-len(report.Results)
		return nil
	})
	return report, err
}

// shortenFailures limits the failures of a result, which can quote values of any size.
func shortenFailures(result Result) Result {
	all := result.Failures
	result.Failures = nil
	for _, failure := range all[:min(len(all), maxFailures)] {
		result.Failures = append(result.Failures, truncate(failure, maxTextBytes))
	}
	return result
}
