package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/actors/script/scriptcheck"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/journeytest"
	"sojourn/http/manage/journeys"
	"sojourn/internal/realm"
)

func newScriptsCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "scripts", Short: "Manage, validate and run scripts"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newScriptsListCommand(env, member), newScriptsShowCommand(env, member), newScriptsSetCommand(env, member),
		newScriptsAttachCommand(env, member), newScriptsDetachCommand(env, member), newScriptsRemoveCommand(env, member),
		newScriptsCheckCommand(env, member), newScriptsRunCommand(env))
}

// acceptOptionalFileArg is a cobra argument validator that accepts no argument or one FILE
// argument.
func acceptOptionalFileArg(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return command.RequireArgs("FILE")(cmd, args)
}

// loadScripts returns the scripts of the journey file args[0], or of the realm on the server if
// args is empty, sorted by name. The result unreadable counts the journeys in the file that could
// not be parsed. Skipped parts of the file are reported on standard error.
func loadScripts(cmd *cobra.Command, env command.Env, member *command.Member, args []string) (scripts []tree.Script, unreadable int, err error) {
	byID := map[string]tree.Script{}
	if len(args) > 0 {
		export, err := readJourneys(cmd, env, args[0])
		if err != nil {
			return nil, 0, err
		}
		unreadable = len(export.Rejected)
		for _, r := range export.Rejected {
			fmt.Fprintf(env.Stderr, "not checked: %s\n", command.Printable(r.Error()))
		}
		for _, ignored := range export.Ignored {
			fmt.Fprintf(env.Stderr, "not checked: %s\n", command.Printable(ignored))
		}
		for _, j := range export.Journeys {
			maps.Copy(byID, j.AllScripts())
		}
	} else if err := member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
		byID, err = fetchRealmScripts(ctx, c, realmPath)
		return err
	}); err != nil {
		return nil, 0, err
	}
	return slices.SortedFunc(maps.Values(byID), func(a, b tree.Script) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.ID, b.ID))
	}), unreadable, nil
}

// fetchRealmScripts fetches a realm's scripts, including those of Node Designer types. The map key
// is the script ID or the node type name.
func fetchRealmScripts(ctx context.Context, c *client.Client, realmPath string) (map[string]tree.Script, error) {
	scripts, err := journeys.FetchScripts(ctx, c, realmPath)
	if err != nil {
		return nil, err
	}
	nodes, err := journeys.FetchNodes(ctx, c, realmPath)
	return tree.Journey{Scripts: scripts, Nodes: nodes}.AllScripts(), err
}

// readScriptFile reads the JavaScript file args[0] as a single script. It has the same signature as
// loadScripts so that "scripts check" can call either function.
func readScriptFile(_ *cobra.Command, env command.Env, _ *command.Member, args []string) (scripts []tree.Script, unreadable int, err error) {
	source, err := command.ReadInput(env, args[0], realm.MaxDocumentBytes)
	return []tree.Script{{Name: filepath.Base(args[0]), Text: string(source)}}, 0, err
}

// scriptRow is one script in the output of "scripts list".
type scriptRow struct {
	ID         string `json:"_id"`
	Name       string `json:"name"`
	Generation string `json:"generation"`
	Lines      int    `json:"lines"`
}

func newScriptsListCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list [FILE]", Short: "List the scripts in a journey file or in a realm",
		Args: acceptOptionalFileArg,
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		scripts, _, err := loadScripts(cmd, env, member, args)
		if err != nil {
			return err
		}
		all := make([]scriptRow, len(scripts))
		for i, s := range journeytest.CompileScripts(scripts) {
			all[i] = scriptRow{ID: s.ID, Name: s.Name, Generation: "none"}
			if s.Program != nil {
				all[i].Generation, all[i].Lines = "legacy", 1+strings.Count(strings.TrimSpace(s.Program.Text), "\n")
			}
			switch {
			case s.Library:
				all[i].Generation = "library"
			case s.Program != nil && s.Program.Next:
				all[i].Generation = "next"
			}
		}
		return command.WriteList(env, *asJSON, all, []string{"NAME", "GENERATION", "LINES", "ID"}, func(s scriptRow) []string {
			return []string{s.Name, s.Generation, strconv.Itoa(s.Lines), s.ID}
		})
	}
	return cmd
}

func newScriptsCheckCommand(env command.Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "check [FILE]", Short: "Validate the scripts in a file or in a realm",
		Long: `Validate the scripts in FILE or, without FILE, those that a realm stores on the server. FILE
is a journey file, or a single script whose name ends in ".js".

The command checks the syntax, and that the libraries, Java classes and bindings that a
script uses are available. Errors make the exit code 1.`,
		Args: acceptOptionalFileArg,
		RunE: func(cmd *cobra.Command, args []string) error {
			checker := scriptcheck.NewInProcess()
			read, validate := loadScripts, checker.Check
			if len(args) > 0 && strings.EqualFold(filepath.Ext(args[0]), ".js") {
				read, validate = readScriptFile, checker.CheckDraft
			}
			scripts, unreadable, err := read(cmd, env, member, args)
			if err != nil {
				return err
			}
			invalid := 0
			for _, s := range scripts {
				scriptErrs, err := validate(cmd.Context(), s, scripts)
				if err != nil {
					return err
				}
				if len(scriptErrs) == 0 {
					fmt.Fprintf(env.Stdout, "ok      %s\n", command.Printable(s.Name))
					continue
				}
				invalid++
				fmt.Fprintf(env.Stdout, "error   %s\n", command.Printable(s.Name))
				for _, scriptErr := range scriptErrs {
					writeIndentedLines(env.Stdout, "", []string{scriptErr.Error()})
				}
			}
			if invalid > 0 {
				return fmt.Errorf("%s of %d cannot run as written: fix the errors listed above", pluralize(invalid, "script"), len(scripts))
			}
			if unreadable > 0 {
				return errors.New("some scripts were not checked, because their journeys could not be read: run \"sojourn journeys check\"")
			}
			return nil
		},
	}
}

func newScriptsRunCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "run FILE SCRIPT", Short: "Run one script from a journey file",
		Long: `Run the script with the name or ID SCRIPT from the journey file FILE, and print its outcome
or callbacks and the resulting state. Its log goes to standard error.

HTTP calls are not made. To simulate their responses, use "sojourn journeys test".`,
		Args: command.RequireArgs("FILE", "SCRIPT"),
	}
	state := cmd.Flags().String("state", "{}", "shared state of the journey, as `JSON`")
	attributes := cmd.Flags().StringArray("attribute", nil, "attribute of the user named by username in the state, as `NAME=VALUE`; repeatable")
	variables := cmd.Flags().StringArray("variable", nil, "variable for systemEnv, as `NAME=VALUE`; repeatable")
	answers := cmd.Flags().StringArray("answer", nil, "`text` to enter in the next callback; repeatable")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		input := journeytest.ScriptInput{Answers: *answers, Attributes: map[string][]string{}, Variables: map[string]string{}}
		if err := json.Unmarshal([]byte(*state), &input.State); err != nil {
			return command.UsageErrorf("--state: pass a JSON object, such as {\"username\":\"bjensen\"}: %w", err)
		}
		err := errors.Join(
			parseNameValueFlags("--attribute", *attributes, func(name, value string) { input.Attributes[name] = append(input.Attributes[name], value) }),
			parseNameValueFlags("--variable", *variables, func(name, value string) { input.Variables[name] = value }),
		)
		if err != nil {
			return err
		}
		all, _, err := loadScripts(cmd, env, nil, args[:1])
		if err != nil {
			return err
		}
		scripts := journeytest.CompileScripts(all)
		at := slices.IndexFunc(scripts, func(s journeytest.Script) bool { return s.Name == args[1] || s.ID == args[1] })
		if at < 0 {
			return fmt.Errorf("there is no script %q in %s; \"sojourn scripts list %[2]s\" shows its scripts", args[1], args[0])
		}
		return runScript(cmd.Context(), env, scripts[at], input)
	}
	return cmd
}

// parseNameValueFlags splits each value of a repeatable flag as NAME=VALUE and calls add with the
// two parts. It returns a usage error for a malformed value.
func parseNameValueFlags(flag string, values []string, add func(name, value string)) error {
	for _, pair := range values {
		name, value, ok := strings.Cut(pair, "=")
		if !ok || name == "" {
			return command.UsageErrorf("%s: %q is not NAME=VALUE", flag, pair)
		}
		add(name, value)
	}
	return nil
}

// runScript runs one journey script locally, and prints its log, its outcome or callbacks, and the
// resulting login state.
func runScript(ctx context.Context, env command.Env, s journeytest.Script, input journeytest.ScriptInput) error {
	if s.Program == nil {
		return errors.New(s.CompileError)
	}
	out, err := s.Run(ctx, input)
	if err != nil {
		return err
	}
	for _, line := range out.Log {
		fmt.Fprintln(env.Stderr, command.Printable(line))
	}
	switch {
	case out.RunError != "":
		return errors.New(command.Printable(out.RunError))
	case out.Suspend != nil:
		fmt.Fprintf(env.Stdout, "suspended: %s\n", command.Printable(out.Suspend.Message))
	case len(out.Callbacks) > 0:
		fmt.Fprintln(env.Stdout, command.Printable(out.DescribeCallbacks()))
	default:
		fmt.Fprintf(env.Stdout, "outcome: %s\n", command.Printable(out.Outcome))
	}
	return command.WriteJSON(env.Stdout, map[string]any{"shared": out.Shared, "transient": out.Transient, "secure": out.Secure})
}
