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

	"sojourn/cmd/internal/chaos/load"
	"sojourn/cmd/internal/cli/command"
)

// Exit codes of "sojourn chaos" beside those of all commands. A promise that was
// broken adds its number to exitPromise: 11 is P1, 16 is P6; the lowest counts.
const (
	exitLimit   = 3 // all promises were kept, a limit in time was not
	exitPromise = 10
)

type chaosFlags struct {
	members, replicas, journeys, idle, repeat int
	scenarios, attach                         []string
	seed                                      uint64
	length, every                             time.Duration
	asJSON                                    bool
	store, sessions, previous, against        string
	member                                    command.Member
}

// Command is the command "chaos".
func Command(env command.Env) *cobra.Command {
	f := chaosFlags{member: command.Member{Env: env}}
	cmd := &cobra.Command{
		Use: "chaos", Short: "Inject faults into a cluster under load and verify its guarantees",
		Long: chaosHelp(),
		Args: command.Wants(),
	}
	fs := cmd.Flags()
	fs.IntVar(&f.members, "members", 5, "number of cluster members, 1 to 9")
	fs.StringSliceVar(&f.scenarios, "scenario", []string{"kill"}, "scenarios to run in sequence; \"kills\" selects all kill scenarios, \"all\" selects every scenario")
	fs.Uint64Var(&f.seed, "seed", 0, "random seed `number` (0 picks one, which the report shows)")
	fs.DurationVar(&f.length, "for", time.Minute, "`time` for which each scenario injects faults")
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
	completeFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		scenarios, err := f.check(cmd.Flags().Changed("scenario"))
		if err != nil {
			return err
		}
		if f.seed == 0 {
			var random [8]byte
			_, _ = rand.Read(random[:])                       // never fails
			f.seed = binary.BigEndian.Uint64(random[:]) >> 32 // short enough to type again
		}
		if len(f.attach) > 0 {
			return f.attached(cmd.Context(), env)
		}
		return f.run(cmd.Context(), env, scenarios)
	}
	return cmd
}

// completeFlags tells shells the values of flags that have few.
func completeFlags(cmd *cobra.Command) {
	scenarios := []string{"all", "kills"}
	for _, s := range Described() {
		scenarios = append(scenarios, s[0])
	}
	for flag, values := range map[string][]string{
		"scenario": scenarios, "store": {"memory", "cts", "jwt"}, "sessions": {"stored", "client"},
	} {
		_ = cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp)) // fails for a flag that is not there
	}
}

func chaosHelp() string {
	var b strings.Builder
	b.WriteString(`Test fault tolerance: inject faults into a cluster under load, and verify the responses that
clients received.

The chaos test starts a cluster of local processes in a temporary directory. The test runs
logins and multi-step journeys, and sends each request to a different member. The simulated
users submit some login steps twice with different answers, and leave some logins idle.
Failed requests are retried on another member. Half of the simulated users also log in to an
OpenID Connect application. The test verifies that the application's tokens are revoked when
the user's session ends.

After the last fault is repaired, the chaos test completes every login in progress and reads
every session on every member. For each kind of fault, the test report shows how many logins
were in progress, lost and duplicated. The report also shows how long clients waited for a
login step (maximum and 99th percentile). The test checks six guarantees, P1 to P6:

  P1  any member: every member accepts a step that another member acknowledged
  P2  logins survive failures: no journey is lost, rolled back or left stuck
  P3  one outcome: no step has two acknowledged answers, no journey creates two
      sessions, and the history of each journey is linearizable
  P4  durable sessions: every member finds every acknowledged session
  P5  final logout: no session is valid after its acknowledged logout
  P6  fail closed: no valid request is rejected, and a partitioned member
      returns 503

Scenarios (each starts a new cluster):
`)
	for _, s := range Described() {
		fmt.Fprintf(&b, "  %-9s %s\n", s[0], s[1])
	}
	b.WriteString(`
Two test runs with the same --seed generate the same load and inject faults into the same
members.

With --previous, every second member runs the binary of another release, as in a
half-finished rolling upgrade. A cluster with mixed releases must pass the same checks as
any other cluster.

With --against, each test run is repeated with the binary of another release, so that you
can compare the two releases. With --scenario leader, a table shows how long the service was
unavailable after the leader was killed. Results of the release given with --against do not
affect the exit code.

With --attach, "sojourn chaos" sends load to a running cluster and injects no faults. You
inject the faults yourself, and must repair them within the test duration that --for sets.
The test creates a temporary realm in your cluster and deletes the realm afterward.

The exit code is 0 if the cluster passed all checks. Exit codes 11 to 16 identify the first
guarantee that was violated, from P1 (11) to P6 (16). Exit code 3 means that the cluster
behaved correctly, but clients waited longer than the test scenario allows. Exit code 1
means that the test could not be completed, and 2 means a usage error.`)
	return b.String()
}

// check refuses what makes no sense before anything is started.
func (f *chaosFlags) check(named bool) ([]Scenario, error) {
	switch {
	case f.members < 1 || f.members > 9:
		return nil, command.Misuse("--members must be 1 to 9")
	case f.repeat < 1 || f.repeat > 1000:
		return nil, command.Misuse("--repeat must be 1 to 1000")
	case !slices.Contains([]int{0, 1, 3, 5}, f.replicas):
		return nil, command.Misuse("--replicas must be 1, 3 or 5")
	case journeyStores()[f.store] == "":
		return nil, command.Misuse("--store must be memory, cts or jwt")
	case f.sessions != "stored" && f.sessions != "client":
		return nil, command.Misuse("--sessions must be stored or client")
	case f.journeys < 1 || f.journeys > 1000:
		return nil, command.Misuse("--journeys must be 1 to 1000")
	case f.idle < 0 || f.idle > 10_000:
		return nil, command.Misuse("--idle must be 0 to 10000")
	case f.length < time.Second || f.length > 24*time.Hour:
		return nil, command.Misuse("--for must be 1s to 24h")
	case f.every < time.Second || f.every > time.Hour:
		return nil, command.Misuse("--every must be 1s to 1h")
	case len(f.attach) > 0 && (named || f.replicas > 0 || f.repeat > 1 || f.previous != "" || f.against != ""):
		return nil, command.Misuse("--attach uses the cluster unchanged and injects no faults, so it cannot be combined with --scenario, --replicas, --repeat, --previous or --against")
	case len(f.attach) > 0:
		return nil, nil
	}
	plan := Plan{Members: f.members, For: f.length, Every: f.every, Replicas: f.replicas}
	scenarios, err := plan.Scenarios(f.scenarios...)
	if err != nil {
		return nil, command.Misuse("--scenario: %w; see sojourn chaos --help for the list", err)
	}
	for flag, program := range map[string]*string{"previous": &f.previous, "against": &f.against} {
		if *program == "" {
			continue
		}
		if *program, err = exec.LookPath(*program); err == nil {
			*program, err = filepath.Abs(*program)
		}
		if err != nil {
			return nil, command.Misuse("--%s: %w", flag, err)
		}
	}
	if os.Geteuid() == 0 && runtime.GOOS == "linux" {
		return scenarios, nil
	}
	for _, s := range scenarios {
		if s.Root() && slices.Contains(f.scenarios, s.Name) {
			return nil, command.Misuse("--scenario: %q requires root on Linux, for network namespaces", s.Name)
		}
	}
	return slices.DeleteFunc(scenarios, Scenario.Root), nil
}

func (f *chaosFlags) load() load.Config {
	const operations = 8_000_000 // some hours of them
	return load.Config{
		Writers: 4, Readers: 4, Watchers: 1, Journeys: f.journeys, Idle: f.idle, MaxOps: operations,
		Store: journeyStores()[f.store], ClientSide: f.sessions == "client",
		Apps: f.previous == "" && f.against == "" && len(f.attach) == 0, // others may not know any
	}
}

// journeyStores are AM's names of the values of --store.
func journeyStores() map[string]string {
	return map[string]string{"memory": "In-Memory", "cts": "CTS", "jwt": "JWT"}
}

// run runs scenarios, each in a folder of its own, which is kept when it shows
// something to look into.
func (f *chaosFlags) run(ctx context.Context, env command.Env, scenarios []Scenario) error {
	programs := []string{""} // this one
	if f.against != "" {
		programs = append(programs, f.against)
	}
	var reports []*Report
	for i := range f.repeat {
		for _, s := range scenarios {
			for _, program := range programs {
				report, err := f.scenario(ctx, env, program, f.seed+uint64(i), s) //nolint:gosec // not negative
				if report != nil && report.Requests > 0 {
					report.Program = program
					reports = append(reports, report)
				}
				if err != nil {
					return errors.Join(f.write(env, reports), err)
				}
			}
		}
		slices.Reverse(programs) // so that neither always has the machine as the other left it
	}
	return f.verdict(env, reports)
}

// scenario runs one with a program, this one when it is empty.
func (f *chaosFlags) scenario(ctx context.Context, env command.Env, program string, seed uint64, s Scenario) (report *Report, err error) {
	var own []string
	if program == "" {
		own = []string{"--set", "argon2.keepImported=true"} // or each login would cost the default hash
		if program, err = os.Executable(); err != nil {
			return nil, fmt.Errorf("locate this binary: %w", err)
		}
	}
	folder, err := os.MkdirTemp("", "sojourn-chaos-")
	if err != nil {
		return nil, fmt.Errorf("create temporary directory: %w", err)
	}
	defer func() {
		if report != nil && report.OK() && err == nil || ctx.Err() != nil {
			err = errors.Join(err, os.RemoveAll(folder))
			return
		}
		fmt.Fprintf(env.Stderr, "logs and data of %s are in %s\n", s.Name, folder)
	}()
	secretFile := filepath.Join(folder, "secret")
	if err := command.WriteSecret(secretFile); err != nil {
		return nil, err
	}
	operator, err := (&command.Member{SecretFile: secretFile}).Operator()
	if err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(folder, "chaos.log")) //nolint:gosec // in a folder of our own
	if err != nil {
		return nil, fmt.Errorf("create log file: %w", err)
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	line := command.NewProgress(env)
	defer line.Done()
	return Run(ctx, Config{
		Binary: program, Previous: f.previous, SecretFile: secretFile, Dir: folder,
		Operator: operator,
		Args:     []string{"--set", "limits.minFreeDisk=64MiB"}, Own: own,
		Seed: seed, Load: f.load(), Patience: time.Minute, // a member that leaves may take half of it
		Progress: func(doing string) { line.Show("seed %d: %s", seed, doing) },
		Log:      slog.New(slog.NewTextHandler(log, nil)),
	}, s)
}

func (f *chaosFlags) attached(ctx context.Context, env command.Env) error {
	for _, base := range f.attach {
		u, err := url.Parse(base)
		if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
			return command.Misuse("--attach: %q must be a URL such as %s", base, command.DefaultServer)
		}
	}
	operator, err := f.member.Operator()
	if err != nil {
		return err
	}
	clients := f.load()
	if clients.TLS, err = f.member.TLS(); err != nil {
		return err
	}
	line := command.NewProgress(env)
	defer line.Done()
	f.member.Server = f.attach[0]
	report, err := Attach(ctx, Config{
		Operator: operator, Seed: f.seed, Load: clients,
		Progress: func(doing string) { line.Show("%s", doing) },
		Log:      slog.New(slog.DiscardHandler),
	}, Attached{Bases: f.attach, For: f.length, Every: f.every})
	if err != nil {
		return f.member.Explain(ctx, err)
	}
	return f.verdict(env, []*Report{report})
}

type chaosReport struct {
	*Report
	Card []Card `json:"card"`
}

func (f *chaosFlags) write(env command.Env, reports []*Report) error {
	if f.asJSON {
		all := make([]chaosReport, len(reports))
		for i, r := range reports {
			all[i] = chaosReport{r, r.Cards()}
		}
		return command.WriteJSON(env.Stdout, all)
	}
	var measured []*Report
	for _, r := range reports {
		if err := r.WriteCard(env.Stdout); err != nil {
			return err
		}
		if r.Outage {
			measured = append(measured, r)
		}
	}
	return WriteOutages(env.Stdout, Outages(measured...))
}

// verdict writes the reports and returns an error that has their exit code. What another
// release did is written, not judged.
func (f *chaosFlags) verdict(env command.Env, reports []*Report) error {
	if err := f.write(env, reports); err != nil {
		return err
	}
	reports = slices.DeleteFunc(reports, func(r *Report) bool { return r.Program != "" })
	failed, promise, seed := 0, 0, uint64(0) // promise: the first that was broken, 0 for none
	for _, r := range reports {
		if r.OK() {
			continue
		}
		first := 1 + slices.IndexFunc(r.Promises, func(p Promise) bool { return !p.OK() })
		if failed == 0 || first > 0 && (promise == 0 || first < promise) {
			promise, seed = first, r.Seed
		}
		failed++
	}
	switch {
	case promise > 0:
		return command.Exit(exitPromise+promise, fmt.Errorf("%d of %d runs failed; P%d was broken with --seed %d", failed, len(reports), promise, seed))
	case failed > 0:
		return command.Exit(exitLimit, fmt.Errorf("%d of %d runs failed; a limit was missed with --seed %d", failed, len(reports), seed))
	}
	return nil
}
