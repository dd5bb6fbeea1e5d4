package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
)

type benchFlags struct {
	server, user, passwordFile, journey string
	binary                              string
	pid, rounds, members, sessions      int
	subjects                            []string
	stores                              bool
	concurrency                         []int
	duration, idle                      time.Duration
	count                               int64
	limits                              map[string]string
}

// Command returns the "sojourn bench" command.
func Command(env command.Env) *cobra.Command {
	var f benchFlags
	cmd := &cobra.Command{
		Use: "bench [flags]", Short: "Benchmark a member or a cluster against an echo server",
		Long: `Benchmark a Sojourn server on this machine, and verify every response. Each worker waits for
a response before it sends its next request.

Without --server, the command starts Sojourn and a baseline: a minimal net/http echo server
that only decodes and encodes a JSON body of the same size. Both listen on loopback and use
a temporary directory under TMPDIR. The report gives Sojourn's CPU time per 1000 operations,
also as a multiple of the baseline's.

The workloads, called subjects, take turns in each round. A wrong response counts as an
error, and any error sets the exit code to 1.

Subjects:
` + formatSubjectHelp(14, func(spec subjectSpec) bool {
			return spec.defaultSets&setStores == 0 && !strings.HasPrefix(spec.name, clusterPrefix) || spec.name == baselineName
		}) + `

With --members 3, the benchmark also measures a three-member cluster, in the same rounds and
on the same disk as the single server. It starts when all three are raft voters, and each
worker sends its requests to them in turn. The cluster's CPU time is the sum over all
members, including background work, which matters at low request rates but is negligible
with 16 concurrent workers.
` + formatSubjectHelp(18, func(spec subjectSpec) bool { return strings.HasPrefix(spec.name, clusterPrefix) }) + `

Before the load starts, the benchmark measures the idle CPU usage of the single server and
of the cluster.

With --stores, bench compares the stores for journeys and sessions (with --members, in the
cluster too). The in-memory store is expected to use the least CPU time, and the benchmark
fails if another store uses less.
` + formatSubjectHelp(18, func(spec subjectSpec) bool { return spec.defaultSets == setStores }) + `
  cluster-...       each of these subjects, sent to the cluster's members in turn

With --sessions 1000000, the benchmark starts a second server and fills it with one million
sessions. These subjects compare the filled server with the first server:
  held-validate, held-login-light, held-login-argon2`,
		Args: command.RequireArgs(),
	}
	fs := cmd.Flags()
	fs.StringVar(&f.server, "server", "", "`URL` of a running member to measure instead of starting one, such as http://127.0.0.1:8080/am")
	fs.StringVar(&f.binary, "binary", "", "sojourn `file` that the members run, to compare releases under the same load (default: this binary)")
	fs.IntVar(&f.pid, "pid", 0, "with --server: process `id` of the member")
	fs.StringVar(&f.user, "user", "", "with --server: user to log in as, whose password has the default hash")
	fs.StringVar(&f.passwordFile, "password-file", "", "`file` with the user's password")
	fs.StringVar(&f.journey, "journey", "Login", "one-page journey that asks for a user name and a password")
	fs.IntVar(&f.members, "members", 1, "also measure a cluster with this many members (2 to 7)")
	fs.DurationVar(&f.idle, "idle", 10*time.Second, "with --members: `time` for which to measure idle CPU (0 skips it)")
	fs.StringSliceVar(&f.subjects, "subjects", nil, "subjects to measure (default: the standard set for the other flags)")
	fs.BoolVar(&f.stores, "stores", false, "compare the stores for journeys and sessions, and fail unless memory uses the least CPU")
	fs.IntVar(&f.sessions, "sessions", 0, "compare a member that holds this `number` of sessions with one that holds few")
	fs.IntSliceVar(&f.concurrency, "concurrency", nil, "numbers of concurrent workers, one series each (default 1,16; with --members 16, and 1,64,512 for writes and fsync)")
	fs.IntVar(&f.rounds, "rounds", 5, "number of rounds per subject")
	fs.DurationVar(&f.duration, "duration", time.Second, "`time` per round")
	fs.Int64Var(&f.count, "count", 0, "maximum operations per round (0 means no limit)")
	fs.StringToStringVar(&f.limits, "limit", nil, "fail if a ratio is worse than given, as in validate=1.5,login-argon2=0.95,cluster-step=3, or if the added latency is higher, as in cluster-step-single=0.5")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		limits, err := f.validate()
		if err != nil {
			return err
		}
		report, err := f.measure(cmd.Context(), env)
		if err != nil {
			return err
		}
		report.CheckLimits(limits)
		if *asJSON {
			err = command.WriteJSON(env.Stdout, report)
		} else {
			err = report.WriteTable(env.Stdout)
		}
		if n := report.Errors(); n > 0 {
			err = errors.Join(err, fmt.Errorf("%d operations failed or got a wrong response", n))
		}
		if len(report.Missed) > 0 {
			err = errors.Join(err, errors.New("a limit was missed"))
		}
		return err
	}
	cmd.AddCommand(echoServerCommand(env))
	return cmd
}

// validate checks the flags before any server is started, and returns the limits that the results
// must meet.
func (f *benchFlags) validate() ([]Limit, error) {
	if f.rounds < 1 || f.rounds > 1000 {
		return nil, command.UsageErrorf("--rounds must be 1 to 1000")
	}
	if f.duration <= 0 || f.duration > 10*time.Minute {
		return nil, command.UsageErrorf("--duration must be more than 0 and at most 10m")
	}
	for _, c := range f.concurrency {
		if c < 1 || c > 4096 {
			return nil, command.UsageErrorf("--concurrency: %d is outside the range 1 to 4096", c)
		}
	}
	if f.members < 1 || f.members > 7 {
		return nil, command.UsageErrorf("--members must be 1 to 7")
	}
	if f.stores && len(f.subjects) > 0 {
		return nil, command.UsageErrorf("--stores and --subjects cannot be combined: --stores selects the subjects")
	}
	if f.stores && f.server != "" {
		return nil, command.UsageErrorf("--stores and --server cannot be combined: --stores creates realms on a member that bench starts")
	}
	if f.sessions < 0 || f.sessions > 10_000_000 {
		return nil, command.UsageErrorf("--sessions must be 0 to 10000000")
	}
	if f.sessions > 0 && (f.server != "" || f.stores) {
		return nil, command.UsageErrorf("--sessions cannot be combined with --server or --stores")
	}
	if f.idle < 0 || f.idle > 10*time.Minute {
		return nil, command.UsageErrorf("--idle must be 0 to 10m")
	}
	if err := f.checkSubjects(); err != nil {
		return nil, err
	}
	limits := f.storeLimits()
	for name, value := range f.limits {
		bound, err := strconv.ParseFloat(value, 64)
		if err != nil || bound <= 0 || findSpec(name) == nil {
			return nil, command.UsageErrorf("--limit: %s=%s must be a subject and a positive number", name, value)
		}
		limits = append(limits, Limit{Subject: name, Bound: bound})
	}
	slices.SortFunc(limits, func(a, b Limit) int { return strings.Compare(a.Subject, b.Subject) })
	if f.server != "" && (f.pid == 0 || f.user == "" || f.passwordFile == "") {
		return nil, command.UsageErrorf("--server requires --pid, --user and --password-file")
	}
	if f.server != "" && f.binary != "" {
		return nil, command.UsageErrorf("--server and --binary cannot be combined: with --server, bench starts no member")
	}
	if f.server != "" && f.members > 1 {
		return nil, command.UsageErrorf("--server and --members cannot be combined: the cluster is compared with a member that bench starts")
	}
	return limits, nil
}

// measure starts the servers, runs the benchmark, stops the servers and returns the report.
func (f *benchFlags) measure(ctx context.Context, env command.Env) (report Report, err error) {
	executable, err := os.Executable()
	if err != nil {
		return Report{}, fmt.Errorf("locate this binary: %w", err)
	}
	progress := command.NewProgress(env)
	defer progress.Done()
	servers, err := f.startServers(ctx, env, executable, progress)
	if err != nil {
		return Report{}, err
	}
	defer func() { err = errors.Join(err, servers.close()) }()
	subjects, err := servers.buildSubjects(ctx, f)
	if err != nil {
		return Report{}, err
	}
	var idle []IdleCPU
	if servers.cluster != nil && f.idle > 0 {
		progress.Show("idle CPU, %s", f.idle)
		if idle, err = MeasureIdle(ctx, f.idle, servers.standalone.server, servers.cluster.server); err != nil {
			return Report{}, err
		}
	}
	records, err := Run(ctx, Plan{
		Subjects: subjects, Concurrency: f.defaultConcurrency(), Rounds: f.rounds,
		RoundLimit: RoundLimit{Duration: f.duration, Count: f.count},
		Progress: func(subject string, workers, round int) {
			progress.Show("%s, %d workers, round %d of %d", subject, workers, round+1, f.rounds)
		},
	})
	if err != nil {
		return Report{}, err
	}
	report = NewReport(subjects, records)
	report.Idle = idle
	return report, nil
}
