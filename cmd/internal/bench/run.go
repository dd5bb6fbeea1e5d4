package bench

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Plan specifies which subjects a benchmark run measures, and with how much load.
type Plan struct {
	Subjects []Subject
	// Concurrency lists the numbers of concurrent workers with which to run each benchmark case,
	// unless the case has its own list. Each number is measured separately.
	Concurrency []int
	// Rounds is how many times each benchmark case is measured at each worker count. It must be at
	// least 1.
	Rounds     int
	RoundLimit RoundLimit
	// Progress, if not nil, is called before each round.
	Progress func(subject string, concurrency, round int)
}

// RoundResult holds the measurements of one round of one subject.
type RoundResult struct {
	Subject     string
	Concurrency int
	Round       int
	Ops, Errors int64
	FirstError  error
	Wall, CPU   time.Duration
	latency     *hdrhistogram.Histogram // of successful operations, in nanoseconds
}

// The latency histogram covers one microsecond to one minute, with three significant digits.
const (
	minLatencyNanos = int64(time.Microsecond)
	maxLatencyNanos = int64(time.Minute)
	histogramDigits = 3
)

func newHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(minLatencyNanos, maxLatencyNanos, histogramDigits)
}

// Run measures every benchmark case in p.Subjects and returns one result per case, worker count and
// round. An error means that measuring was impossible; failed operations are only counted in the
// results.
func Run(ctx context.Context, p Plan) ([]RoundResult, error) {
	if p.Rounds < 1 || p.RoundLimit.Duration <= 0 && p.RoundLimit.Count <= 0 {
		return nil, errors.New("a plan needs at least one round, and a duration or a count")
	}
	var results []RoundResult
	for _, c := range p.concurrencyLevels() {
		series, err := p.runSeries(ctx, c)
		if err != nil {
			return nil, err
		}
		results = append(results, series...)
	}
	return results, nil
}

// concurrencyLevels returns all worker counts to measure: those in p.Concurrency, followed by any
// others that individual benchmark cases specify.
func (p Plan) concurrencyLevels() []int {
	all := slices.Clone(p.Concurrency)
	for _, s := range p.Subjects {
		for _, c := range s.Concurrency {
			if !slices.Contains(all, c) {
				all = append(all, c)
			}
		}
	}
	return all
}

// subjectsAt returns the benchmark cases that are measured with the given number of workers.
func (p Plan) subjectsAt(concurrency int) []Subject {
	var out []Subject
	for _, s := range p.Subjects {
		levels := s.Concurrency
		if levels == nil {
			levels = p.Concurrency
		}
		if slices.Contains(levels, concurrency) {
			out = append(out, s)
		}
	}
	return out
}

// runSeries measures all benchmark cases that run with the given number of workers. After a brief
// warm-up, the cases take turns, one round each, so that a temporary slowdown of the machine
// affects them all.
func (p Plan) runSeries(ctx context.Context, concurrency int) ([]RoundResult, error) {
	subjects := p.subjectsAt(concurrency)
	pools := make([]*workerPool, len(subjects))
	defer func() {
		for _, pool := range pools {
			pool.close()
		}
	}()
	warmUp := RoundLimit{Duration: p.RoundLimit.Duration / 4, Count: p.RoundLimit.Count / 4}
	if warmUp.Duration == 0 && warmUp.Count == 0 {
		warmUp.Count = 1
	}
	for i, s := range subjects {
		var err error
		if pools[i], err = newWorkerPool(ctx, s, concurrency); err != nil {
			return nil, err
		}
		if _, err := pools[i].runRound(ctx, warmUp); err != nil {
			return nil, err
		}
	}
	var results []RoundResult
	for round := range p.Rounds {
		for i, s := range subjects {
			if p.Progress != nil {
				p.Progress(s.Name, concurrency, round)
			}
			r, err := pools[i].runRound(ctx, p.RoundLimit)
			if err != nil {
				return nil, err
			}
			r.Subject, r.Concurrency, r.Round = s.Name, concurrency, round
			results = append(results, r)
		}
	}
	return results, nil
}

// RunOperations performs the operation of benchmark case s the given number of times, using
// concurrent workers. It returns an error if any operation fails.
func RunOperations(ctx context.Context, s Subject, workers int, operations int64) error {
	pool, err := newWorkerPool(ctx, s, workers)
	if err != nil {
		return err
	}
	defer pool.close()
	r, err := pool.runRound(ctx, RoundLimit{Count: operations})
	if err == nil && r.Errors > 0 {
		err = fmt.Errorf("%d of %d operations failed: %w", r.Errors, operations, r.FirstError)
	}
	return err
}

// workerPool holds the workers of one subject. The workers keep their connections between rounds.
type workerPool struct {
	pids      []int
	ops       []operation
	oneThread bool
}

// newWorkerPool sets up, in parallel, the workers that generate the load for benchmark case s.
// Their number is the argument concurrency, but at most s.MaxWorkers if that is set.
func newWorkerPool(ctx context.Context, s Subject, concurrency int) (*workerPool, error) {
	workers := concurrency
	if s.MaxWorkers > 0 {
		workers = min(workers, s.MaxWorkers)
	}
	pool := &workerPool{pids: s.PIDs, ops: make([]operation, workers), oneThread: s.OneThread}
	errs := make([]error, workers)
	var preparing sync.WaitGroup
	for i := range workers {
		preparing.Go(func() { pool.ops[i], errs[i] = s.prepare(ctx) })
	}
	preparing.Wait()
	if err := errors.Join(errs...); err != nil {
		pool.close()
		return nil, err
	}
	return pool, nil
}

func (p *workerPool) close() {
	if p == nil {
		return
	}
	for _, op := range p.ops {
		if op.close != nil { // close is nil if preparing the worker failed
			op.close()
		}
	}
}

// runRound runs all workers until limit is reached. It returns their merged counts and latencies,
// and the CPU time that the server used meanwhile.
func (p *workerPool) runRound(ctx context.Context, limit RoundLimit) (RoundResult, error) {
	before, err := totalCPUTime(p.pids)
	if err != nil {
		return RoundResult{}, err
	}
	results := make([]RoundResult, len(p.ops))
	for i := range results {
		results[i].latency = newHistogram() // histograms are large, so allocate them before timing starts
	}
	if p.oneThread {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	}
	start := time.Now()
	budget := newRoundBudget(limit, start)
	var workers sync.WaitGroup
	for i := range p.ops {
		workers.Go(func() { results[i].runWorker(ctx, p.ops[i], budget) })
	}
	workers.Wait()
	total := RoundResult{Wall: time.Since(start), latency: newHistogram()}
	after, err := totalCPUTime(p.pids)
	if err != nil {
		return RoundResult{}, fmt.Errorf("the process under load has exited: %w", err)
	}
	if err := ctx.Err(); err != nil {
		return RoundResult{}, context.Cause(ctx)
	}
	total.CPU = after - before
	for _, r := range results {
		total.Ops += r.Ops
		total.Errors += r.Errors
		total.latency.Merge(r.latency)
		if total.FirstError == nil {
			total.FirstError = r.FirstError
		}
	}
	return total, nil
}

// runWorker repeats op until the round reaches its time or operation limit, or ctx is done. It
// records the successes, errors and latencies in r.
func (r *RoundResult) runWorker(ctx context.Context, op operation, budget *roundBudget) {
	for now := time.Now(); ctx.Err() == nil && budget.tryAcquire(now); {
		err := op.do(ctx)
		end := time.Now()
		if err != nil {
			r.Errors++
			if r.FirstError == nil {
				r.FirstError = err
			}
		} else {
			r.Ops++
			_ = r.latency.RecordValue(min(max(int64(end.Sub(now)), minLatencyNanos), maxLatencyNanos)) // cannot fail: the value is clamped to the histogram's range
		}
		now = end
	}
}

func totalCPUTime(pids []int) (time.Duration, error) {
	var sum time.Duration
	for _, pid := range pids {
		used, err := cpuTime(pid)
		if err != nil {
			return 0, err
		}
		sum += used
	}
	return sum, nil
}

// RoundLimit ends a round after a duration or a number of operations, whichever comes first. A zero
// field sets no limit, but at least one field must be set.
type RoundLimit struct {
	Duration time.Duration
	Count    int64 // total number of operations across all workers
}

// roundBudget enforces a RoundLimit for all workers of one round. It does not limit the rate,
// because in a closed loop each operation starts when the previous one ends.
type roundBudget struct {
	limit     RoundLimit
	startedAt time.Time
	started   atomic.Int64
}

func newRoundBudget(limit RoundLimit, now time.Time) *roundBudget {
	return &roundBudget{limit: limit, startedAt: now}
}

// tryAcquire reports whether a worker may start another operation at the given time without
// exceeding the round's duration or operation count. It counts the operation toward that limit.
func (b *roundBudget) tryAcquire(now time.Time) bool {
	if b.limit.Duration > 0 && now.Sub(b.startedAt) >= b.limit.Duration {
		return false
	}
	return b.limit.Count <= 0 || b.started.Add(1) <= b.limit.Count
}

// IdleCPU is the CPU usage of a server that receives no requests.
type IdleCPU struct {
	Members int `json:"members"`
	// Seconds is how long the CPU usage of the idle servers was measured.
	Seconds float64 `json:"seconds"`
	// Percent is the CPU usage of all members together, as a percentage of one core.
	Percent float64 `json:"percentOfCore"`
}

// MeasureIdle waits for duration and returns each server's CPU usage during that time.
func MeasureIdle(ctx context.Context, duration time.Duration, servers ...Server) ([]IdleCPU, error) {
	before, err := cpuTimePerServer(servers)
	if err != nil {
		return nil, err
	}
	start := time.Now()
	select {
	case <-time.After(duration):
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	after, err := cpuTimePerServer(servers)
	if err != nil {
		return nil, err
	}
	seconds := time.Since(start).Seconds()
	out := make([]IdleCPU, len(servers))
	for i, s := range servers {
		out[i] = IdleCPU{Members: len(s.Members), Seconds: seconds, Percent: 100 * (after[i] - before[i]).Seconds() / seconds}
	}
	return out, nil
}

func cpuTimePerServer(servers []Server) ([]time.Duration, error) {
	out := make([]time.Duration, len(servers))
	for i, s := range servers {
		var err error
		if out[i], err = totalCPUTime(s.PIDs()); err != nil {
			return nil, err
		}
	}
	return out, nil
}
