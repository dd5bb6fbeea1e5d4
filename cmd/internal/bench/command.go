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

// Command is the command "bench".
func Command(env command.Env) *cobra.Command {
	var f benchFlags
	cmd := &cobra.Command{
		Use: "bench", Short: "Measure a member by closed-loop load, beside an echo server",
		Long: `Measure a member by closed-loop load with checked answers, on this machine alone.

Without --server it starts a member and an echo server for itself, on loopback
with a temporary folder (TMPDIR says where). The figure to look at is the
server's CPU for 1000 operations, and its ratio to that of the echo server,
which decodes and encodes a JSON body of the same size with net/http. Rounds of
all subjects are interleaved. A wrong answer is an error, and errors make the
exit code 1.

Subjects:
` + explained(14, func(e entry) bool {
			return e.sets&stores == 0 && !strings.HasPrefix(e.name, clusterPrefix) || e.name == yardstickName
		}) + `

With --members 3 it starts a cluster of three as well, with a secret and folders
of its own on the same disk, waits until all vote, and measures it in the same
rounds as the member alone. CPU is that of all three processes together, with
all that they do in the background: at low rates that weighs in, at 16 workers
it does not. A worker sends each request to the next member.
` + explained(18, func(e entry) bool { return strings.HasPrefix(e.name, clusterPrefix) }) + `

The idle CPU of member and cluster is measured before the load.

With --stores it compares where realms can keep journeys and sessions, with
--members in the cluster as well. The limit is then that nothing else uses less
CPU than memory.
` + explained(18, func(e entry) bool { return e.sets == stores }) + `
  cluster-...       each of these at the members of the cluster in turn

With --sessions 1000000 it starts one more member, has users log in there until it
keeps so many sessions, and compares the CPU of these with that of the member which
keeps few:
  held-validate, held-login-light, held-login-argon2`,
		Args: command.Wants(),
	}
	fs := cmd.Flags()
	fs.StringVar(&f.server, "server", "", "`URL` of a running member, as in http://127.0.0.1:8080/am, in place of starting one")
	fs.StringVar(&f.binary, "binary", "", "sojourn `file` that the members run, to compare releases under the same load (default: this binary)")
	fs.IntVar(&f.pid, "pid", 0, "process `id` of that member")
	fs.StringVar(&f.user, "user", "", "a user of that member, with the default hash")
	fs.StringVar(&f.passwordFile, "password-file", "", "`file` with the user's password")
	fs.StringVar(&f.journey, "journey", "Login", "journey of one page that asks for name and password")
	fs.IntVar(&f.members, "members", 1, "with 2 to 7: measure a cluster of so many beside the member alone")
	fs.DurationVar(&f.idle, "idle", 10*time.Second, "with --members: `time` for which idle CPU is measured; 0: not")
	fs.StringSliceVar(&f.subjects, "subjects", nil, "what to measure (default: all but fsync, write and bare hashes that can be; with --members what is compared)")
	fs.BoolVar(&f.stores, "stores", false, "compare the stores of journeys and of sessions, and fail unless memory leads")
	fs.IntVar(&f.sessions, "sessions", 0, "compare a member that keeps `so many` sessions with one that keeps few")
	fs.IntSliceVar(&f.concurrency, "concurrency", nil, "workers; a series for each number (default 1,16; with --members 16, and 1,64,512 for writes and fsync)")
	fs.IntVar(&f.rounds, "rounds", 5, "rounds of each subject")
	fs.DurationVar(&f.duration, "duration", time.Second, "`time` of a round")
	fs.Int64Var(&f.count, "count", 0, "operations of a round at most; 0: as many as the time allows")
	fs.StringToStringVar(&f.limits, "limit", nil, "fail when a ratio is worse, as in validate=1.5,login-argon2=0.95,cluster-step=3, or more latency is added, as in cluster-step-single=0.5")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		demands, err := f.check()
		if err != nil {
			return err
		}
		report, err := f.measure(cmd.Context(), env)
		if err != nil {
			return err
		}
		report.Judge(demands)
		if *asJSON {
			err = command.WriteJSON(env.Stdout, report)
		} else {
			err = report.WriteTable(env.Stdout)
		}
		if n := report.Errors(); n > 0 {
			err = errors.Join(err, fmt.Errorf("%d operations failed or had a wrong answer", n))
		}
		if len(report.Missed) > 0 {
			err = errors.Join(err, errors.New("a limit was missed"))
		}
		return err
	}
	cmd.AddCommand(echoServer(env))
	return cmd
}

// check refuses what makes no sense before anything is started.
func (f *benchFlags) check() ([]Demand, error) {
	if f.rounds < 1 || f.rounds > 1000 {
		return nil, command.Misuse("--rounds must be 1 to 1000")
	}
	if f.duration <= 0 || f.duration > 10*time.Minute {
		return nil, command.Misuse("--duration must be more than 0 and at most 10m")
	}
	for _, c := range f.concurrency {
		if c < 1 || c > 4096 {
			return nil, command.Misuse("--concurrency: %d is not 1 to 4096", c)
		}
	}
	if f.members < 1 || f.members > 7 {
		return nil, command.Misuse("--members must be 1 to 7")
	}
	if f.stores && len(f.subjects) > 0 {
		return nil, command.Misuse("--stores and --subjects: --stores has subjects of its own")
	}
	if f.stores && f.server != "" {
		return nil, command.Misuse("--stores and --server: it needs realms of its own")
	}
	if f.sessions < 0 || f.sessions > 10_000_000 {
		return nil, command.Misuse("--sessions must be 0 to 10000000")
	}
	if f.sessions > 0 && (f.server != "" || f.stores) {
		return nil, command.Misuse("--sessions has members and subjects of its own: it goes with neither --server nor --stores")
	}
	if f.idle < 0 || f.idle > 10*time.Minute {
		return nil, command.Misuse("--idle must be 0 to 10m")
	}
	if err := f.checkSubjects(); err != nil {
		return nil, err
	}
	demands := f.leads()
	for name, text := range f.limits {
		bound, err := strconv.ParseFloat(text, 64)
		if err != nil || bound <= 0 || find(name) == nil {
			return nil, command.Misuse("--limit: %s=%s is not a subject and a number", name, text)
		}
		demands = append(demands, Demand{Subject: name, Bound: bound})
	}
	slices.SortFunc(demands, func(a, b Demand) int { return strings.Compare(a.Subject, b.Subject) })
	if f.server != "" && (f.pid == 0 || f.user == "" || f.passwordFile == "") {
		return nil, command.Misuse("--server needs --pid, --user and --password-file")
	}
	if f.server != "" && f.binary != "" {
		return nil, command.Misuse("--server and --binary cannot be combined: with --server, bench starts no member")
	}
	if f.server != "" && f.members > 1 {
		return nil, command.Misuse("--server and --members: a cluster is compared with a member of bench's own")
	}
	return demands, nil
}

func (f *benchFlags) measure(ctx context.Context, env command.Env) (report Report, err error) {
	program, err := os.Executable()
	if err != nil {
		return Report{}, fmt.Errorf("find this program: %w", err)
	}
	line := command.NewProgress(env)
	defer line.Done()
	servers, err := f.servers(ctx, env, program, line)
	if err != nil {
		return Report{}, err
	}
	defer func() { err = errors.Join(err, servers.close()) }()
	subjects, err := servers.subjects(ctx, f)
	if err != nil {
		return Report{}, err
	}
	var idle []Idle
	if servers.cluster != nil && f.idle > 0 {
		line.Show("idle CPU, %s", f.idle)
		if idle, err = MeasureIdle(ctx, f.idle, servers.alone.server, servers.cluster.server); err != nil {
			return Report{}, err
		}
	}
	records, err := Run(ctx, Plan{
		Subjects: subjects, Concurrency: f.workers(), Rounds: f.rounds,
		Pace: Pace{Duration: f.duration, Count: f.count},
		Progress: func(subject string, workers, round int) {
			line.Show("%s, %d workers, round %d of %d", subject, workers, round+1, f.rounds)
		},
	})
	if err != nil {
		return Report{}, err
	}
	report = NewReport(subjects, records)
	report.Idle = idle
	return report, nil
}
