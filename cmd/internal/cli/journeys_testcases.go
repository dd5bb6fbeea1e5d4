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
	"sojourn/cmd/internal/journeytest"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// maxCases bounds a file of cases, in bytes.
const maxCases = 8 << 20

func journeysTest(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "test FILE...", Short: "Run test cases for journeys",
		Long: `Run the journey test cases in each FILE. A test case specifies the user's input, the
expected prompts and the expected result. See docs/guides/testing-journeys.md for the
format.

By default, the command runs the test cases itself and needs no server. Without a server, a
test executes the journey's scripts, but simulates users, HTTP calls and emails. With
--server, the test cases run against any server that implements PingAM's REST API. Tests
against a server skip assertions about a login's internal state.

The exit code is 1 if a test case fails.`,
		Args: command.Wants("FILE", "..."),
	}
	only := cmd.Flags().String("case", "", "run only cases with this `text` in their names")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		var server *client.Client
		if member.Server != "" {
			encrypted, err := member.TLS()
			if err != nil {
				return err
			}
			if server, err = client.New(client.Config{Base: member.Server, TLS: encrypted}); err != nil {
				return command.Misuse("--server: %w", err)
			}
			defer server.Close()
		}
		failed := 0
		var unread []error // of these files: the others are run
		for _, path := range args {
			t := trials{env: env, path: path, only: *only, server: server}
			if flag := cmd.Flag("realm"); flag.Changed {
				name, err := command.Realm(flag.Value.String())
				if err != nil {
					return err
				}
				t.realm = realm.Name(name)
			}
			if err := t.run(cmd.Context()); err != nil {
				if cmd.Context().Err() != nil {
					return member.Explain(cmd.Context(), err)
				}
				unread = append(unread, member.Explain(cmd.Context(), err))
			}
			failed += t.failed
		}
		if failed > 0 {
			unread = append(unread, fmt.Errorf("%s failed", counted(failed, "case")))
		}
		return errors.Join(unread...)
	}
	return cmd
}

// trials are the cases of one file on their way.
type trials struct {
	env        command.Env
	path, only string
	realm      realm.Name // empty: the file's
	server     *client.Client
	passed     int
	failed     int
	unseen     []string
	took       time.Duration
	passedOver int
	file       journeytest.File
	suite      *journeytest.Suite
}

func (t *trials) run(ctx context.Context) error {
	if err := t.open(); err != nil {
		return fmt.Errorf("%s: %w", command.InputName(t.path), err)
	}
	for i := range t.file.Cases {
		c := &t.file.Cases[i]
		if !strings.Contains(c.Name, t.only) {
			t.passedOver++
			continue
		}
		var r journeytest.Result
		var err error
		if t.server != nil {
			r, err = journeytest.At(ctx, t.server, &t.file, c)
		} else {
			r, err = t.suite.Run(ctx, c)
		}
		if err != nil {
			return err
		}
		t.tell(r)
	}
	t.sum()
	return nil
}

func (t *trials) open() error {
	text, err := command.ReadInput(t.env, t.path, maxCases)
	if err != nil {
		return err
	}
	if t.file, err = journeytest.Read(text); err != nil {
		return err
	}
	if t.realm != "" {
		t.file.Realm = t.realm
	}
	if t.server != nil {
		return nil
	}
	var all []tree.Export
	var unread []error
	for _, path := range t.file.Journeys {
		if !filepath.IsAbs(path) {
			path = filepath.Join(filepath.Dir(t.path), path)
		}
		export, err := readFrom(t.env, path, realmdir.WantedJourneys{Realm: t.realm})
		if err != nil {
			unread = append(unread, err)
			continue
		}
		all = append(all, export)
	}
	if len(all) == 0 && len(unread) > 0 {
		return errors.Join(unread...)
	}
	for _, err := range unread { // its cases fail, and the others run
		fmt.Fprintf(t.env.Stderr, "not read: %s\n", command.Printable(err.Error()))
	}
	export := tree.MergeExports(all)
	for _, refused := range export.Rejected {
		fmt.Fprintf(t.env.Stderr, "not read: %s\n", command.Printable(refused.Error()))
	}
	t.suite, err = journeytest.New(t.file, export)
	return err
}

// tell says what came of a case.
func (t *trials) tell(r journeytest.Result) {
	t.took += r.Took
	for _, part := range r.Unseen {
		if !slices.Contains(t.unseen, part) {
			t.unseen = append(t.unseen, part)
		}
	}
	if len(r.Faults) == 0 {
		t.passed++
		fmt.Fprintf(t.env.Stdout, "ok      %s\n", command.Printable(r.Name))
		return
	}
	t.failed++
	fmt.Fprintf(t.env.Stdout, "failed  %s (%s:%d)\n", command.Printable(r.Name), t.path, r.Line)
	writeLines(t.env.Stdout, "", r.Faults)
	if len(r.Way) > 0 {
		writeLines(t.env.Stdout, "path: ", []string{strings.Join(r.Way, ", ")})
	}
	writeLines(t.env.Stdout, "log: ", r.Log)
}

func writeLines(w io.Writer, begin string, all []string) {
	for _, text := range all {
		fmt.Fprintf(w, "        %s%s\n", begin, command.Printable(text))
	}
}

// sum says what came of all, and what the cases have not seen.
func (t *trials) sum() {
	out := t.env.Stdout
	fmt.Fprintf(out, "\n%s: %s passed, %d failed, in %s\n", command.InputName(t.path), counted(t.passed, "case"), t.failed, t.took.Round(time.Millisecond))
	if len(t.unseen) > 0 {
		slices.Sort(t.unseen)
		fmt.Fprintf(out, "not checked, because a server does not expose them: %s\n", strings.Join(t.unseen, ", "))
	}
	if t.suite == nil || t.passedOver > 0 {
		return
	}
	c := t.suite.Coverage()
	fmt.Fprintf(out, "%d of %d outcomes taken\n", c.Taken, c.Outcomes)
	for _, gap := range c.Gaps {
		where := command.Printable(gap.Journey + ", " + gap.Node)
		if len(gap.Outcomes) > 0 {
			fmt.Fprintf(out, "  %s: no case takes %s\n", where, command.Printable(strings.Join(gap.Outcomes, ", ")))
		}
		if gap.DeadEnd {
			fmt.Fprintf(out, "  %s: dead end: neither Success nor Failure can be reached\n", where)
		}
	}
}

func counted(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
