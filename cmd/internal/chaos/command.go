package chaos

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cluster/placement"
	"sojourn/cmd/internal/chaos/fleet"
	"sojourn/cmd/internal/chaos/load"
	"sojourn/cmd/internal/cli/command"
)

// Exit codes that are specific to "sojourn chaos". If guarantees were violated, the exit code is
// exitGuaranteeBase plus the lowest of their numbers, from 11 to 16, 23 or 24.
const (
	exitLimitMissed   = 3 // all guarantees held, but the scenario missed a limit
	exitGuaranteeBase = 10
)

type chaosFlags struct {
	members, zones, replicas, journeys, idle, repeat int
	scenarios, attach                                []string
	seed                                             uint64
	duration, every                                  time.Duration
	asJSON                                           bool
	store, sessions, previous, against               string
	member                                           command.Member
}

// Command returns the "sojourn chaos" command.
func Command(env command.Env) *cobra.Command {
	f := chaosFlags{member: command.Member{Env: env}}
	cmd := &cobra.Command{
		Use: "chaos", Short: "Inject faults into a cluster under load and verify its guarantees",
		Long: chaosHelp(),
		Args: command.RequireArgs(),
	}
	fs := cmd.Flags()
	fs.IntVar(&f.members, "members", 5, "number of cluster members, 1 to 9")
	fs.IntVar(&f.zones, "zones", 0, "number of availability zones to spread the members over (default: 3 in the zone scenarios, otherwise none)")
	fs.StringSliceVar(&f.scenarios, "scenario", []string{"kill"}, "scenarios to run in sequence; \"kills\" selects all kill scenarios, \"all\" selects every scenario")
	fs.Uint64Var(&f.seed, "seed", 0, "random seed `number` (0 picks one, which the report shows)")
	fs.DurationVar(&f.duration, "for", time.Minute, "`time` for which each scenario injects faults")
	fs.DurationVar(&f.every, "every", 20*time.Second, "minimum `time` between two faults")
	fs.IntVar(&f.repeat, "repeat", 1, "number of runs, each with the next seed and new clusters")
	fs.IntVar(&f.replicas, "replicas", 0, "members that hold each journey: 1, 3 or 5; with 1, faults are expected to lose journeys (default: what the scenario needs)")
	fs.StringVar(&f.store, "store", "memory", "where journey state is stored: memory, cts or jwt")
	fs.StringVar(&f.sessions, "sessions", "stored", "session type: stored (server-side) or client (client-side)")
	fs.IntVar(&f.journeys, "journeys", 12, "number of concurrent journeys that run without pauses")
	fs.IntVar(&f.idle, "idle", 100, "number of journeys that pause for 10 s between steps")
	fs.StringVar(&f.previous, "previous", "", "`binary` of another release for every second member to run")
	fs.StringVar(&f.against, "against", "", "`binary` of another release to compare with, in alternating runs")
	fs.BoolVar(&f.asJSON, "json", false, "print JSON instead of tables")
	fs.StringSliceVar(&f.attach, "attach", nil, "`URL`s of the members of a running cluster to use instead of starting one")
	fs.StringVar(&f.member.SecretFile, "secret", "", "with --attach: cluster secret `file` (or SOJOURN_SECRET_FILE)")
	fs.BoolVar(&f.member.SecretShared, "secret-shared", false, "accept a secret file that other users of this machine can read")
	fs.StringVar(&f.member.CAFile, "ca", "", "with --attach: `file` with additional CA certificates to trust, in PEM (or SOJOURN_CA)")
	registerFlagCompletions(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		scenarios, err := f.validate(cmd.Flags().Changed("scenario"))
		if err != nil {
			return err
		}
		if f.seed == 0 {
			var random [8]byte
			_, _ = rand.Read(random[:])                       // crypto/rand.Read never fails
			f.seed = binary.BigEndian.Uint64(random[:]) >> 32 // 32 bits, so that the seed is easy to retype
		}
		if len(f.attach) > 0 {
			return f.runAttached(cmd.Context(), env)
		}
		return f.runScenarios(cmd.Context(), env, scenarios)
	}
	return cmd
}

// registerFlagCompletions sets up shell completion for the flags that have a fixed set of values.
func registerFlagCompletions(cmd *cobra.Command) {
	scenarios := []string{"all", "kills"}
	for _, s := range ScenarioDescriptions() {
		scenarios = append(scenarios, s[0])
	}
	for flag, values := range map[string][]string{
		"scenario": scenarios, "store": {"memory", "cts", "jwt"}, "sessions": {"stored", "client"},
	} {
		_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp)) // fails only if the flag does not exist
	}
}

func chaosHelp() string {
	var b strings.Builder
	b.WriteString(`Test fault tolerance: inject faults into a cluster under load, and verify the responses that
clients received.

The test starts a cluster of local processes in a temporary directory, and runs logins and
multi-step journeys against it. One of these is an authentication chain, unless a member runs
release 0.4.0. Each request goes to a different member, and is retried on
another if it fails. The simulated users submit some steps twice with different answers, and
leave some logins idle. Half of them also log in to an OpenID Connect application, whose
tokens must be revoked when the session ends.

Meanwhile, two administrators create, rename, disable, delete and invite other users, change
their roles, and publish journeys. They hang up during about half of these requests.
Invitations go to a mail server that the test provides.

After repairing the last fault, the test completes every login in progress and reads every
session and every change on every member. For each kind of fault, it reports how many logins
were in progress, lost and duplicated, and how long clients waited for a step (maximum and
99th percentile). It checks eight guarantees:

  P1  any member: every member accepts a step that another member acknowledged
  P2  logins survive failures: no journey is lost, rolled back or left stuck
  P3  one outcome: no step has two acknowledged answers, no journey creates two
      sessions, and the history of each journey is linearizable
  P4  durable sessions: every member finds every acknowledged session
  P5  final logout: no session is valid after its acknowledged logout
  P6  fail closed: no valid request is rejected, and a partitioned member
      returns 503
  P13 whole changes: an administrative change is whole or absent, and an
      acknowledged one is whole, with its revocations, history entry and email
  P14 one state: all members return the same accounts and journeys, and none
      has stopped because its data diverged

Scenarios (each starts a new cluster):
`)
	for _, s := range ScenarioDescriptions() {
		fmt.Fprintf(&b, "  %-9s %s\n", s[0], s[1])
	}
	b.WriteString(`
Two test runs with the same --seed generate the same load and inject faults into the same
members.

In the zone scenarios, logins must not pause for more than 1 s. With --against,
they use five replicas and support only zones that the cluster can lose without knowing them:
3, 5 or 6 members in three zones.

The clock scenario never changes this machine's clock. It changes a constant in a member's
memory, or in a temporary copy of the binary. With --previous, it shifts only the clocks of
members that run this release.

With --previous, every second member runs the binary of the previous release, as in a
half-finished rolling upgrade, and the others hold the feature level. The cluster must still
pass the same checks, except that P13 then covers only acknowledged changes, without their
emails and role history.

With --against, each run is repeated with the binary of another release for comparison,
whose results do not affect the exit code. With --scenario leader, a table shows how long
the service was unavailable after the leader was killed.

With --attach, the test sends load to a running cluster, in a temporary realm that it
deletes afterward. You inject the faults yourself, and must repair them within the duration
that --for sets. The test then causes no email.

The exit code is 0 if the cluster passed all checks. Exit codes 11 to 16 identify the first
guarantee that was violated, from P1 (11) to P6 (16), and 23 and 24 mean P13 and P14. Code 3
means that the cluster behaved correctly but clients waited longer than the scenario allows,
1 that the test could not be completed, and 2 a usage error.`)
	return b.String()
}

// validate checks the flags before any member is started, and returns the scenarios to run, or nil
// with --attach. Some scenarios need root on Linux. Without root they are skipped, and selecting
// one by name is an error.
func (f *chaosFlags) validate(scenarioFlagSet bool) ([]Scenario, error) {
	switch {
	case f.members < 1 || f.members > 9:
		return nil, command.UsageErrorf("--members must be 1 to 9")
	case f.zones < 0 || f.zones > f.members:
		return nil, command.UsageErrorf("--zones must be 0 to the number of members")
	case f.zones > 0 && len(f.attach) > 0:
		return nil, command.UsageErrorf("--attach uses the cluster unchanged, so it cannot be combined with --zones")
	case f.repeat < 1 || f.repeat > 1000:
		return nil, command.UsageErrorf("--repeat must be 1 to 1000")
	case !slices.Contains([]int{0, 1, 3, 5}, f.replicas):
		return nil, command.UsageErrorf("--replicas must be 1, 3 or 5")
	case journeyStores()[f.store] == "":
		return nil, command.UsageErrorf("--store must be memory, cts or jwt")
	case f.sessions != "stored" && f.sessions != "client":
		return nil, command.UsageErrorf("--sessions must be stored or client")
	case f.journeys < 1 || f.journeys > 1000:
		return nil, command.UsageErrorf("--journeys must be 1 to 1000")
	case f.idle < 0 || f.idle > 10_000:
		return nil, command.UsageErrorf("--idle must be 0 to 10000")
	case f.duration < time.Second || f.duration > 24*time.Hour:
		return nil, command.UsageErrorf("--for must be 1s to 24h")
	case f.every < time.Second || f.every > time.Hour:
		return nil, command.UsageErrorf("--every must be 1s to 1h")
	case len(f.attach) > 0 && (scenarioFlagSet || f.replicas > 0 || f.repeat > 1 || f.previous != "" || f.against != ""):
		return nil, command.UsageErrorf("--attach uses the cluster unchanged and injects no faults, so it cannot be combined with --scenario, --replicas, --repeat, --previous or --against")
	case len(f.attach) > 0:
		return nil, nil
	}
	plan := Plan{Members: f.members, Duration: f.duration, FaultInterval: f.every, Replicas: f.replicas, Zones: f.zones, OtherRelease: f.against != ""}
	scenarios, err := plan.Scenarios(f.scenarios...)
	if err != nil {
		return nil, command.UsageErrorf("--scenario: %w; see sojourn chaos --help for the list", err)
	}
	for flag, path := range map[string]*string{"previous": &f.previous, "against": &f.against} {
		if *path == "" {
			continue
		}
		if *path, err = exec.LookPath(*path); err == nil {
			*path, err = filepath.Abs(*path)
		}
		if err != nil {
			return nil, command.UsageErrorf("--%s: %w", flag, err)
		}
	}
	if !fleet.CanShiftClocks {
		if slices.Contains(f.scenarios, clockScenario) {
			return nil, command.UsageErrorf("--scenario: %q requires Linux on amd64, to shift a member's clock", clockScenario)
		}
		scenarios = slices.DeleteFunc(scenarios, Scenario.ShiftsClocks)
	}
	if os.Geteuid() == 0 && runtime.GOOS == "linux" {
		return scenarios, nil
	}
	for _, s := range scenarios {
		if s.NeedsRoot() && slices.Contains(f.scenarios, s.Name) {
			return nil, command.UsageErrorf("--scenario: %q requires root on Linux, for network namespaces", s.Name)
		}
	}
	return slices.DeleteFunc(scenarios, Scenario.NeedsRoot), nil
}

// loadConfig returns the configuration of the client traffic (the load) that the flags specify.
func (f *chaosFlags) loadConfig() load.Config {
	const maxOps = 8_000_000 // enough for several hours of load
	return load.Config{
		Writers: 4, Readers: 4, Watchers: 1, Journeys: f.journeys, IdleJourneys: f.idle, MaxOps: maxOps,
		JourneyStore: journeyStores()[f.store], ClientSideSessions: f.sessions == "client",
		UseApp: f.against == "" && len(f.attach) == 0, // other releases and attached clusters may not support OpenID Connect
	}
}

// journeyStores maps each value of --store to PingAM's name for that store.
func journeyStores() map[string]string {
	return map[string]string{"memory": "In-Memory", "cts": "CTS", "jwt": "JWT"}
}

// runScenarios runs each scenario as many times as --repeat specifies. If --against names the
// binary of another release, each run is repeated with that binary for comparison. It then prints
// the reports and, if the test failed, returns an error that carries the exit code.
func (f *chaosFlags) runScenarios(ctx context.Context, env command.Env, scenarios []Scenario) error {
	binaries := []string{""} // the empty string selects this binary
	if f.against != "" {
		binaries = append(binaries, f.against)
	}
	var reports []*Report
	for i := range f.repeat {
		for _, s := range scenarios {
			for _, executable := range binaries {
				report, err := f.runScenario(ctx, env, executable, f.seed+uint64(i), s) //nolint:gosec // i is not negative
				if report != nil && report.Requests > 0 {
					report.Binary = executable
					reports = append(reports, report)
				}
				if err != nil && report != nil && report.Changes != nil && len(report.Changes.Diverged) > 0 {
					return errors.Join(f.reportAndExitError(env, reports), err) // no run can finish after this violation
				}
				if err != nil {
					return errors.Join(f.writeReports(env, reports), err)
				}
			}
		}
		slices.Reverse(binaries) // alternate the order, so that neither binary always runs second
	}
	return f.reportAndExitError(env, reports)
}

// runScenario runs scenario s on a new cluster whose members run the given executable, or this
// binary if the path is empty. It uses a temporary directory, which it keeps for inspection if the
// run fails.
func (f *chaosFlags) runScenario(ctx context.Context, env command.Env, executable string, seed uint64, s Scenario) (report *Report, err error) {
	args, currentBinaryArgs := memberArgs(ctx, executable, f.previous)
	if f.previous != "" { // otherwise the first members could raise the feature level before an older one joins
		currentBinaryArgs = append(currentBinaryArgs, "--set", "cluster.compatibleWith="+placement.PreviousRelease)
	}
	otherRelease := executable != ""
	if otherRelease {
		currentBinaryArgs = nil // no member runs this binary
	} else {
		if executable, err = os.Executable(); err != nil {
			return nil, fmt.Errorf("locate this binary: %w", err)
		}
	}
	dir, err := os.MkdirTemp("", "sojourn-chaos-")
	if err != nil {
		return nil, fmt.Errorf("create temporary directory: %w", err)
	}
	defer func() {
		if report != nil && report.OK() && err == nil || ctx.Err() != nil {
			err = errors.Join(err, os.RemoveAll(dir))
			return
		}
		fmt.Fprintf(env.Stderr, "logs and data of %s are in %s\n", s.Name, dir)
	}()
	secretFile := filepath.Join(dir, "secret")
	if err := command.CreateSecretFile(secretFile); err != nil {
		return nil, err
	}
	operator, err := (&command.Member{SecretFile: secretFile}).OperatorToken()
	if err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(dir, "chaos.log")) //nolint:gosec // the path is in a temporary directory that this function created
	if err != nil {
		return nil, fmt.Errorf("create log file: %w", err)
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	progress := command.NewProgress(env)
	defer progress.Done()
	return Run(ctx, Config{
		Binary: executable, PreviousBinary: f.previous, HideZones: otherRelease, SecretFile: secretFile, Dir: dir,
		Operator: operator,
		Args:     args, CurrentBinaryArgs: currentBinaryArgs,
		Seed: seed, Load: f.loadConfig(), Timeout: time.Minute, // a graceful shutdown alone may take 30 s
		Progress: func(status string) { progress.Show("seed %d: %s", seed, status) },
		Log:      slog.New(slog.NewTextHandler(log, nil)),
	}, s)
}

// runAttached implements --attach: it sends load to a running cluster, prints the report and
// returns an error that carries the exit code.
func (f *chaosFlags) runAttached(ctx context.Context, env command.Env) error {
	for _, baseURL := range f.attach {
		u, err := url.Parse(baseURL)
		if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
			return command.UsageErrorf("--attach: %q must be a URL such as %s", baseURL, command.DefaultServer)
		}
	}
	operator, err := f.member.OperatorToken()
	if err != nil {
		return err
	}
	loadCfg := f.loadConfig()
	if loadCfg.TLS, err = f.member.TLS(); err != nil {
		return err
	}
	progress := command.NewProgress(env)
	defer progress.Done()
	f.member.Server = f.attach[0]
	report, err := Attach(ctx, Config{
		Operator: operator, Seed: f.seed, Load: loadCfg,
		Progress: func(status string) { progress.Show("%s", status) },
		Log:      slog.New(slog.DiscardHandler),
	}, AttachConfig{BaseURLs: f.attach, Duration: f.duration, RowInterval: f.every})
	if err != nil {
		return f.member.ExplainError(ctx, err)
	}
	return f.reportAndExitError(env, []*Report{report})
}

type jsonReport struct {
	*Report
	FaultSummaries []FaultSummary `json:"card"`
}

// writeReports prints the reports to standard output, as JSON or as tables.
func (f *chaosFlags) writeReports(env command.Env, reports []*Report) error {
	if f.asJSON {
		all := make([]jsonReport, len(reports))
		for i, r := range reports {
			all[i] = jsonReport{r, r.FaultSummaries()}
		}
		return command.WriteJSON(env.Stdout, all)
	}
	var measured []*Report
	for _, r := range reports {
		if err := r.WriteSummary(env.Stdout); err != nil {
			return err
		}
		if r.MeasuresOutage {
			measured = append(measured, r)
		}
	}
	return WriteOutages(env.Stdout, SummarizeOutages(measured...))
}

// reportAndExitError prints the reports and, if any run failed, returns an error that carries the
// exit code. Runs of the --against binary are printed but do not affect the exit code.
func (f *chaosFlags) reportAndExitError(env command.Env, reports []*Report) error {
	if err := f.writeReports(env, reports); err != nil {
		return err
	}
	reports = slices.DeleteFunc(reports, func(r *Report) bool { return r.Binary != "" })
	failed, guarantee, seed := 0, 0, uint64(0) // guarantee is the lowest number of a violated guarantee, or 0
	for _, r := range reports {
		if r.OK() {
			continue
		}
		first := r.firstViolated()
		if failed == 0 || first > 0 && (guarantee == 0 || first < guarantee) {
			guarantee, seed = first, r.Seed
		}
		failed++
	}
	switch {
	case guarantee > 0:
		return command.WithExitCode(exitGuaranteeBase+guarantee, fmt.Errorf("%d of %d runs failed; P%d was broken with --seed %d", failed, len(reports), guarantee, seed))
	case failed > 0:
		return command.WithExitCode(exitLimitMissed, fmt.Errorf("%d of %d runs failed; a limit was missed with --seed %d", failed, len(reports), seed))
	}
	return nil
}
