package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/manage/journeys"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
)

func newJourneysCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "journeys", Short: "Manage journeys (authentication flows)"}
	member := command.AddRealmFlags(env, cmd)
	cmd.AddCommand(newJourneysHistoryCommand(env, member), newJourneysDiffCommand(env, member), newJourneysRollbackCommand(env, member), newJourneysCountsCommand(env, member))
	cmd.AddCommand(newJourneysDraftsCommand(env, member), newJourneysStoredTestsCommand(env, member))
	return command.Group(cmd, newJourneysCheckCommand(env, member), newJourneysTestCommand(env, member), newJourneysAddCommand(env, member), newJourneysUpdateCommand(env, member), newJourneysListCommand(env, member), newJourneysDrawCommand(env, member), newJourneysImportCommand(env, member), newJourneysExportCommand(env, member), newJourneysDeleteCommand(env, member))
}

func newJourneysCheckCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "check FILE [NAME...]", Short: "Validate journeys without a server",
		Long: `Validate the journeys in FILE ("-" for standard input) without a server. If you pass journey
names, only those journeys are checked.

The command finds unknown node types, dangling connections, unreachable nodes, missing inner
journeys, invalid attributes and scripts that cannot run, and ends with one line per journey
that says whether Sojourn can run it. Errors make the exit code 1; warnings do not.

The command also reports paths that succeed or change an account without verifying a
credential, each with an example, on standard error. With --compare or --compare-server, it
reports paths that verify fewer credentials than before. Where a script decides, the result
is "unknown". These findings change the exit code only with --fail-on.

FILE is a journey file in YAML, or an export from frodo, a command-line tool for PingAM. It
can also be a directory that holds PingAM's file-based configuration, or an export from
frodo, fr-config-manager or Amster. If the directory has several realms, select one with
--realm.`,
		Args: command.RequireArgs("FILE", "NAME..."),
	}
	asJSON, flags := command.JSONFlag(cmd), addCredentialFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := flags.validate(args[0]); err != nil {
			return err
		}
		export, err := readJourneys(cmd, env, args[0], args[1:]...)
		if err != nil {
			return err
		}
		earlier, err := flags.readEarlier(cmd, env, member)
		if err != nil {
			return err
		}
		reports, _, err := validateAndReportJourneys(cmd.Context(), env, &tree.Set{}, export, nil, *asJSON)
		if reports == nil {
			return err
		}
		findings := analyzeCredentials(earlier, export)
		err = cmp.Or(err, findings.check(flags.failOn))
		if *asJSON {
			for i := range reports {
				reports[i].Credentials = findings[reports[i].Journey]
			}
			return errors.Join(command.WriteJSON(env.Stdout, reports), err)
		}
		findings.write(env.Stderr)
		for _, j := range reports {
			fmt.Fprintf(env.Stdout, "journey %q %s\n", j.Journey, command.Printable(j.Support.String()))
		}
		return err
	}
	return cmd
}

// readJourneys reads journeys from a file, a directory, or standard input if path is "-". If names
// is not empty, only those journeys are read. If the export has several realms, the flag
// --source-realm of cmd selects one, or else --realm.
func readJourneys(cmd *cobra.Command, env command.Env, path string, names ...string) (tree.Export, error) {
	wanted := realmdir.JourneyFilter{Names: names}
	if flag := cmd.Flag("realm"); flag.Changed {
		name, err := command.ParseRealmFlag(flag.Value.String())
		if err != nil {
			return tree.Export{}, err
		}
		wanted.Realm = realm.Name(name)
	}
	selector := "realm"
	if flag := cmd.Flag(sourceRealmFlag); flag != nil {
		selector = flag.Name
		wanted.Realm = cmp.Or(amexport.ParseRealm(flag.Value.String()), wanted.Realm)
	}
	export, err := loadJourneyExport(env, path, wanted)
	if _, several := errors.AsType[*tree.AmbiguousRealmError](err); several {
		return tree.Export{}, fmt.Errorf("%w; select one with --%s", err, selector)
	}
	return export, err
}

// loadJourneyExport reads journeys from the file or directory at path, or from standard input if
// path is "-". It returns only the journeys that the filter selects.
func loadJourneyExport(env command.Env, path string, wanted realmdir.JourneyFilter) (export tree.Export, err error) {
	if path != "-" && realmdir.IsDir(path) {
		export, err = realmdir.ReadJourneyDir(path, wanted)
	} else {
		data, readErr := command.ReadInput(env, path, tree.MaxFileSize)
		if readErr != nil {
			return tree.Export{}, readErr
		}
		sourcePath := path
		if path == "-" {
			sourcePath = ""
		}
		export, err = realmdir.ReadJourneyFile(data, sourcePath, wanted)
	}
	if err != nil {
		return tree.Export{}, fmt.Errorf("%s: %w", path, err)
	}
	return export, nil
}

// journeyReport is the validation result for one journey, as "journeys check --json" prints it.
type journeyReport struct {
	Journey  string           `json:"journey"`
	Nodes    int              `json:"nodes"`
	Problems []journeyProblem `json:"problems"`
	Support  journeySupport   `json:"support"`
	// Credentials lists the paths to success that verify too few credentials.
	Credentials []credentialFinding `json:"credentials,omitempty"`
}

type journeyProblem struct {
	Severity string `json:"severity"`
	Kind     string `json:"kind"`
	Node     string `json:"node,omitempty"`
	Name     string `json:"name,omitempty"`
	Text     string `json:"text"`
}

var errInvalidJourneys = errors.New("the journeys have errors")

// validateAndReportJourneys checks whether the journeys in export would work if they were imported
// into a realm, and prints the problems unless asJSON is true. The parameters stored and resources
// describe that realm: its journeys, and its scripts and email templates (nil if unknown). It
// returns one report per journey and the journeys that have no errors. If any journey has an error,
// it also returns errInvalidJourneys.
func validateAndReportJourneys(ctx context.Context, env command.Env, stored *tree.Set, export tree.Export, resources *journeys.Resources, asJSON bool) (results []journeyReport, valid []tree.Journey, err error) {
	results = []journeyReport{}
	scriptErrs, err := validateExportScripts(ctx, export, resources)
	if err != nil {
		return nil, nil, err
	}
	reports := tree.ValidateImport(stored, export, nodes.Builtin())
	for _, j := range reports {
		j.Report = append(addAdvice(j.Journey, j.Report, export.Unselected), journeys.ValidateReferences(j.Journey, scriptErrs, resources)...)
		report := journeyReport{Journey: j.Tree.Name, Nodes: len(j.Tree.Nodes), Problems: []journeyProblem{}, Support: assessSupport(j, results)}
		for _, p := range j.Report {
			report.Problems = append(report.Problems, journeyProblem{
				Severity: p.Severity.String(), Kind: string(p.Kind), Node: string(p.Node), Name: p.DisplayName, Text: p.Text,
			})
		}
		results = append(results, report)
		if asJSON {
			continue
		}
		if len(j.Report) == 0 {
			fmt.Fprintf(env.Stdout, "ok      journey %q: %d nodes\n", report.Journey, report.Nodes)
		}
		fmt.Fprint(env.Stdout, j.Report.String())
	}
	for _, r := range export.Rejected {
		results = append(results, journeyReport{
			Journey: r.Name, Problems: []journeyProblem{{Severity: tree.Error.String(), Kind: "unreadable", Text: r.Err.Error()}},
			Support: journeySupport{Reasons: []string{r.Err.Error()}},
		})
		if !asJSON {
			fmt.Fprintf(env.Stdout, "%-7s journey %q: %s\n", tree.Error, r.Name, command.Printable(r.Err.Error()))
		}
	}
	for _, ignored := range export.Ignored {
		fmt.Fprintf(env.Stderr, "not checked: %s\n", command.Printable(ignored))
	}
	valid = tree.ValidJourneys(reports)
	if len(valid) < len(results) {
		err = errInvalidJourneys
	}
	return results, valid, err
}
