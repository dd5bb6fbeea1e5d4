package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"sojourn/cmd/internal/chaos/fleet"
	"sojourn/cmd/internal/chaos/history"
	"sojourn/cmd/internal/chaos/load"
	"sojourn/http/client"
)

// Config holds the settings for running a scenario.
type Config struct {
	// Binary is the sojourn executable that the members run, SecretFile is the file with the
	// cluster secret, and Dir is an existing directory for data and logs.
	Binary, SecretFile, Dir string
	// PreviousBinary, if set, is the executable of another release, which every second member runs.
	PreviousBinary string
	// HideZones starts the members without telling them their availability zone (the setting
	// cluster.zone). Set it if the executable under test may be a release that predates that
	// setting.
	HideZones bool
	// Operator is the administrative token that is derived from the cluster secret.
	Operator client.OperatorToken
	// Args are extra command-line arguments for every member. CurrentBinaryArgs are further
	// arguments only for members that run the current release, because the previous release does
	// not support them.
	Args, CurrentBinaryArgs []string
	// Seed seeds the random choices of the load and the random selection of members to fail.
	Seed uint64
	// Load configures the client traffic that runs during the test. The run itself fills in the
	// member URLs, the operator token, the random seed and the administrative work, overwriting any
	// values given here.
	Load load.Config
	// Timeout limits how long the test waits for a member to start or stop, or for the cluster to
	// recover from a fault. If it expires, the run fails. The default is 30 s.
	Timeout time.Duration
	// Progress, if set, is called with a description of each new phase of the run.
	Progress func(status string)
	// Log receives a record for each step of the scenario. It is required.
	Log *slog.Logger
}

const (
	defaultTimeout = 30 * time.Second
	// warmUp is how long the load runs before the first step of a scenario.
	warmUp = time.Second
)

// runner holds the state of one execution of a scenario.
type runner struct {
	cfg         Config
	scenario    Scenario
	fleet       *fleet.Fleet
	load        *load.Load
	random      *rand.Rand
	lastTargets []int // members that the most recent step with a target acted on
	partitions  []partition
	failover    failover
	hostStalls  hostStalls
	report      *Report
}

// partition records which members were cut off from the others, in one or both directions, and
// when. to is 0 until the partition is healed.
type partition struct {
	members  []int
	from, to time.Duration
}

func newRunner(cfg Config, s Scenario) (*runner, error) {
	if cfg.Log == nil {
		return nil, errors.New("chaos: a logger is required")
	}
	cfg.Timeout = cmp.Or(cfg.Timeout, defaultTimeout)
	cfg.Load.Operator, cfg.Load.Seed = cfg.Operator, cfg.Seed
	cfg.Load.Admins = admins
	return &runner{
		cfg: cfg, scenario: s,
		random: rand.New(rand.NewPCG(cfg.Seed, 1<<63)), //nolint:gosec // the random numbers drive test choices and need not be secure
		report: &Report{Scenario: s.Name, Members: s.Members, MeasuresOutage: s.MeasuresOutage, Seed: cfg.Seed},
	}, nil
}

// Run starts a cluster, runs scenario s under load, and stops the cluster, leaving only the files
// in cfg.Dir. Violated guarantees are listed in the report. An error means that the scenario could
// not be completed, for example because a member failed to restart; the report is then partial.
func Run(ctx context.Context, cfg Config, s Scenario) (report *Report, err error) {
	r, err := newRunner(cfg, s)
	if err != nil {
		return nil, err
	}
	start := time.Now()
	fleetCfg := fleet.Config{
		Binary: cfg.Binary, PreviousBinary: cfg.PreviousBinary, Dir: cfg.Dir, SecretFile: cfg.SecretFile, Members: s.Members, Standalone: s.isStandalone(), Args: cfg.Args, CurrentBinaryArgs: cfg.CurrentBinaryArgs, Timeout: r.cfg.Timeout,
		Namespaces: s.hasPartitions(), Mount: s.Mount, Zones: s.Zones, HideZones: cfg.HideZones, MailServer: true,
	}
	if cfg.Load.UseApp {
		fleetCfg.Args = append(slices.Clip(fleetCfg.Args), "--set", "http.publicURL=http://login.example.com")
	}
	if s.Replicas > 0 {
		fleetCfg.Args = append(slices.Clip(fleetCfg.Args), "--set", "journeys.replicas="+strconv.Itoa(s.Replicas))
	}
	if r.fleet, err = fleet.Start(ctx, fleetCfg); err != nil {
		return r.report, err
	}
	defer func() {
		err = errors.Join(err, r.fleet.Close())
		r.report.TotalTime = time.Since(start)
	}()
	r.report.StartupTime = time.Since(start)
	cfg.Log.Info("formed", "members", s.Members, "took", r.report.StartupTime)
	return r.report, r.runScenario(ctx)
}

// runScenario configures the load for the started cluster, waits until the cluster is healthy, and
// runs the scenario's steps under load.
func (r *runner) runScenario(ctx context.Context) error {
	loadCfg := &r.cfg.Load
	loadCfg.BaseURLs = nil
	loadCfg.WasEmailed = r.fleet.WasEmailed
	if r.scenario.MeasuresOutage {
		loadCfg.Writers, loadCfg.Readers, loadCfg.Pause = 8, 4, 15*time.Millisecond
		loadCfg.Journeys, loadCfg.IdleJourneys, loadCfg.WatchPause = 0, 0, 50*time.Millisecond
	}
	for i := range r.fleet.Len() {
		loadCfg.BaseURLs = append(loadCfg.BaseURLs, r.fleet.BaseURL(i))
	}
	if _, err := r.waitUntilHealthy(ctx); err != nil {
		return err
	}
	return r.runAndEvaluate(ctx, r.runSteps)
}

// runAndEvaluate creates the load and its test data, calls injectFaults while the load runs, and
// evaluates the recorded history into the report.
func (r *runner) runAndEvaluate(ctx context.Context, injectFaults func(context.Context) error) (err error) {
	if r.load, err = load.New(r.cfg.Load); err != nil {
		return err
	}
	if err := r.load.Prepare(ctx); err != nil {
		return err
	}
	upgrading := r.isUpgrading(ctx)
	err = r.runUnderLoad(ctx, injectFaults)
	r.report.ErrorSamples = r.load.ErrorSamples()
	if r.load.Administers() {
		r.evaluateChanges(r.load.ChangeHistory(), history.ChangeRules{Members: r.load.Members(), Upgrading: upgrading}, err == nil)
	}
	r.evaluateHistory(r.load.History(), r.load.JourneyHistory(), r.load.Members(), r.load.Now(), err == nil)
	return err
}

// runUnderLoad runs the load until injectFaults returns. If there was no error, it then completes
// the unfinished logins and reads every session and every change on every member.
func (r *runner) runUnderLoad(ctx context.Context, injectFaults func(context.Context) error) error {
	loadCtx, stop := context.WithCancel(ctx)
	defer stop()
	loadResult := make(chan error, 1)
	var monitor sync.WaitGroup
	defer monitor.Wait()
	go func() { loadResult <- r.load.Run(loadCtx) }()
	monitor.Go(func() { r.hostStalls.monitor(loadCtx, r.load.Now) })
	err := injectFaults(ctx)
	stop()
	monitor.Wait()
	if loadErr := <-loadResult; loadErr != nil && err == nil {
		err = loadErr
	}
	if err != nil {
		return err
	}
	r.reportProgress("completing all journeys")
	finishCtx, cancel := context.WithTimeout(ctx, r.cfg.Timeout)
	defer cancel()
	if err := r.load.FinishJourneys(finishCtx); err != nil {
		return err
	}
	r.reportProgress("reading all sessions on all members")
	if err := r.load.ReadAllSessions(ctx); err != nil {
		return err
	}
	r.reportProgress("reading all changes on all members")
	return r.load.ReadAllChanges(ctx)
}

func (r *runner) reportProgress(status string) {
	if r.cfg.Progress != nil {
		r.cfg.Progress(status)
	}
}

// runSteps runs all rounds of the scenario's steps, then repairs any remaining faults and waits
// until the cluster is healthy.
func (r *runner) runSteps(ctx context.Context) error {
	if err := sleep(ctx, warmUp); err != nil {
		return err
	}
	rounds := max(r.scenario.Rounds, 1)
	for round := range rounds {
		start := r.load.Now()
		r.reportProgress(fmt.Sprintf("%s, round %d of %d", r.scenario.Name, round+1, rounds))
		for _, s := range r.scenario.Steps {
			if err := r.runStep(ctx, s); err != nil {
				return fmt.Errorf("chaos: %s, step %q: %w", r.scenario.Name, s, err)
			}
		}
		if err := sleep(ctx, max(0, r.scenario.RoundInterval-(r.load.Now()-start))); err != nil {
			return err
		}
	}
	if err := r.repairCluster(ctx); err != nil {
		return fmt.Errorf("chaos: %s, after the last step: %w", r.scenario.Name, err)
	}
	return nil
}

// runStep starts a report row for step s, performs its action on the target members, and waits for
// s.Hold.
func (r *runner) runStep(ctx context.Context, s Step) error {
	members, err := r.resolveTarget(ctx, s.Target)
	if err != nil {
		return err
	}
	row := Row{Step: s.String(), At: r.load.Now(), limits: s}
	for _, i := range members {
		row.Members = append(row.Members, r.fleet.Name(i))
	}
	r.cfg.Log.Info("step", "act", row.Step, "members", row.Members, "at", row.At)
	// Add this scenario step's row to the report before its action runs, so that whatever the
	// action causes is counted in this row instead of the previous one.
	r.report.Rows = append(r.report.Rows, row)
	if s.Do != nil {
		err = s.Do(ctx, r.fleet, members)
	} else {
		err = r.performAction(ctx, s.Action, members)
	}
	if err != nil {
		return err
	}
	if len(members) > 0 {
		r.lastTargets = members
	}
	return sleep(ctx, s.Hold)
}

// sleep waits for d or until ctx is done, and returns the context's cause if it is done.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return context.Cause(ctx)
}

// repairCluster heals all partitions, thaws frozen members, restarts members that are not running,
// and waits until the cluster is healthy. A member that needed a restart is reported as a failure.
func (r *runner) repairCluster(ctx context.Context) error {
	if err := r.healPartitions(ctx); err != nil {
		return err
	}
	for _, i := range r.fleet.AllMembers() {
		if err := r.fleet.Thaw(i); err != nil {
			return err
		}
		if r.fleet.Running(i) {
			continue
		}
		r.report.Missed = append(r.report.Missed, r.fleet.Name(i)+" exited unexpectedly:\n"+r.fleet.LogTail(i))
		if err := r.fleet.Kill(i); err != nil {
			return err
		}
		if err := r.fleet.Restart(ctx, i); err != nil {
			return err
		}
	}
	_, err := r.waitUntilHealthy(ctx)
	return err
}
