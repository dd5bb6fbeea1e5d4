package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/client"
	"sojourn/http/journeytest"
	"sojourn/internal/realm"
)

// maxTestFileBytes is the maximum size of a file of journey test cases.
const maxTestFileBytes = 8 << 20

func newJourneysTestCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "test FILE...", Short: "Run test cases for journeys",
		Long: `Run the journey test cases in each FILE. A test case specifies the user's input, the
expected prompts and the expected result. See docs/guides/testing-journeys.md for the
format.

By default, the command needs no server: it runs the journey and its scripts itself, and
simulates users, HTTP calls and emails. With --server, it tests any server that implements
PingAM's REST API, and skips assertions about a login's internal state.

With --stored, each argument is the name of a journey. The command downloads the journey and
its stored tests from a Sojourn server, and runs the tests itself, with simulated users, HTTP
calls and emails. That requires the administrator role.

The exit code is 1 if a test case fails.`,
		Args: command.RequireArgs("FILE", "..."),
	}
	nameFilter := cmd.Flags().String("case", "", "run only cases with this `text` in their names")
	stored := cmd.Flags().Bool("stored", false, "the arguments name journeys: run their stored tests")
	useDraft := cmd.Flags().Bool("draft", false, "with --stored, test the drafts instead of the published journeys")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		runner := testFileRunner{env: env, nameFilter: *nameFilter}
		switch {
		case *stored:
			return runner.runEach(cmd.Context(), member, args, func(r *testFileRunner, name string) error {
				return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
					return r.loadStored(ctx, c, realmPath, name, *useDraft)
				})
			})
		case *useDraft:
			return command.UsageErrorf("--draft requires --stored")
		}
		return runTestFiles(cmd, member, runner, args)
	}
	return cmd
}

// runTestFiles runs the test files at paths, against a server if --server is set.
func runTestFiles(cmd *cobra.Command, member *command.Member, runner testFileRunner, paths []string) error {
	if member.Server != "" {
		tlsConfig, err := member.TLS()
		if err != nil {
			return err
		}
		if runner.server, err = client.New(client.Config{Base: member.Server, TLS: tlsConfig}); err != nil {
			return command.UsageErrorf("--server: %w", err)
		}
		defer runner.server.Close()
	}
	if flag := cmd.Flag("realm"); flag.Changed {
		name, err := command.ParseRealmFlag(flag.Value.String())
		if err != nil {
			return err
		}
		runner.realm = realm.Name(name)
	}
	return runner.runEach(cmd.Context(), member, paths, func(r *testFileRunner, path string) error {
		r.path = path
		if err := r.load(); err != nil {
			return fmt.Errorf("%s: %w", command.InputName(path), err)
		}
		return nil
	})
}

// testFileRunner runs the journey test cases of one file and counts the results.
type testFileRunner struct {
	env              command.Env
	path, nameFilter string
	realm            realm.Name // overrides the test file's realm if not empty
	server           *client.Client
	passed           int
	failed           int
	unchecked        []string
	elapsed          time.Duration
	skipped          int
	file             journeytest.File
	suite            *journeytest.Suite
}

// runEach runs one test file for each argument. load prepares a copy of r for that file. It returns an error if
// a file cannot run or a case fails.
func (r *testFileRunner) runEach(ctx context.Context, member *command.Member, args []string, load func(r *testFileRunner, arg string) error) error {
	failed := 0
	var errs []error // errors of test files that could not run; the other files still run
	for _, arg := range args {
		runner := *r
		err := load(&runner, arg)
		if err == nil {
			err = member.ExplainError(ctx, runner.run(ctx))
		}
		if err != nil && ctx.Err() != nil {
			return err
		}
		errs, failed = append(errs, err), failed+runner.failed
	}
	if failed > 0 {
		errs = append(errs, fmt.Errorf("%s failed", pluralize(failed, "case")))
	}
	return errors.Join(errs...)
}

// run runs the file's test cases that match the name filter, and prints the results. A failed test
// case is counted in r.failed and is not returned as an error.
func (r *testFileRunner) run(ctx context.Context) error {
	for i := range r.file.Cases {
		c := &r.file.Cases[i]
		if !strings.Contains(c.Name, r.nameFilter) {
			r.skipped++
			continue
		}
		var result journeytest.Result
		var err error
		if r.server != nil {
			result, err = journeytest.RunRemote(ctx, r.server, &r.file, c)
		} else {
			result, err = r.suite.Run(ctx, c)
		}
		if err != nil {
			return err
		}
		r.recordResult(result)
	}
	r.printSummary()
	return nil
}

// load parses the test file. Unless the tests run against a server, load also reads the journey
// files that the test file names and builds the in-memory test suite.
func (r *testFileRunner) load() error {
	data, err := command.ReadInput(r.env, r.path, maxTestFileBytes)
	if err != nil {
		return err
	}
	if r.file, err = journeytest.ParseFile(data); err != nil {
		return err
	}
	if r.realm != "" {
		r.file.Realm = r.realm
	}
	if r.server != nil {
		return nil
	}
	var exports []tree.Export
	var errs []error
	for _, path := range r.file.Journeys {
		if !filepath.IsAbs(path) {
			path = filepath.Join(filepath.Dir(r.path), path)
		}
		if chains, err := realmdir.ReadChains(path, r.file.Realm); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		} else if len(chains) > 0 {
			exports = append(exports, tree.Export{Journeys: chains})
		}
		export, err := loadJourneyExport(r.env, path, realmdir.JourneyFilter{Realm: r.realm})
		if err != nil {
			errs = append(errs, err)
			continue
		}
		exports = append(exports, export)
	}
	if len(exports) == 0 && len(errs) > 0 {
		return errors.Join(errs...)
	}
	for _, err := range errs { // only the test cases that need an unreadable journey file will fail
		fmt.Fprintf(r.env.Stderr, "not read: %s\n", command.Printable(err.Error()))
	}
	export := tree.MergeExports(exports)
	for _, refused := range export.Rejected {
		fmt.Fprintf(r.env.Stderr, "not read: %s\n", command.Printable(refused.Error()))
	}
	r.suite, err = journeytest.New(r.file, export)
	return err
}

// recordResult counts the result of one test case and prints it. For a failed case, the output
// includes the errors, the path through the journey and the log.
func (r *testFileRunner) recordResult(result journeytest.Result) {
	r.elapsed += result.Duration
	for _, part := range result.Unchecked {
		if !slices.Contains(r.unchecked, part) {
			r.unchecked = append(r.unchecked, part)
		}
	}
	if len(result.Failures) == 0 {
		r.passed++
		fmt.Fprintf(r.env.Stdout, "ok      %s\n", command.Printable(result.Name))
		return
	}
	r.failed++
	fmt.Fprintf(r.env.Stdout, "failed  %s (%s:%d)\n", command.Printable(result.Name), r.path, result.Line)
	writeIndentedLines(r.env.Stdout, "", result.Failures)
	if len(result.NodePath) > 0 {
		writeIndentedLines(r.env.Stdout, "path: ", []string{strings.Join(result.NodePath, ", ")})
	}
	writeIndentedLines(r.env.Stdout, "log: ", result.Log)
}

func writeIndentedLines(w io.Writer, prefix string, lines []string) {
	for _, line := range lines {
		fmt.Fprintf(w, "        %s%s\n", prefix, command.Printable(line))
	}
}

// printSummary prints the numbers of passed and failed test cases, and the assertions that were
// skipped because a server does not expose their data. If all cases ran locally, it also prints
// coverage: how many node outcomes the cases reached, and which ones they missed.
func (r *testFileRunner) printSummary() {
	out := r.env.Stdout
	fmt.Fprintf(out, "\n%s: %s passed, %d failed, in %s\n", command.InputName(r.path), pluralize(r.passed, "case"), r.failed, r.elapsed.Round(time.Millisecond))
	if len(r.unchecked) > 0 {
		slices.Sort(r.unchecked)
		fmt.Fprintf(out, "not checked, because a server does not expose them: %s\n", strings.Join(r.unchecked, ", "))
	}
	if r.suite == nil || r.skipped > 0 {
		return
	}
	coverage := r.suite.Coverage()
	fmt.Fprintf(out, "%d of %d outcomes taken\n", coverage.Taken, coverage.Outcomes)
	for _, gap := range coverage.Gaps {
		where := command.Printable(gap.Journey + ", " + gap.Node)
		if len(gap.Outcomes) > 0 {
			fmt.Fprintf(out, "  %s: no case takes %s\n", where, command.Printable(strings.Join(gap.Outcomes, ", ")))
		}
		if gap.DeadEnd {
			fmt.Fprintf(out, "  %s: dead end: neither Success nor Failure can be reached\n", where)
		}
	}
}

// pluralize formats a count with its noun, as in "1 case" or "3 cases".
func pluralize(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
