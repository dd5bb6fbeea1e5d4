package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/internal/realm"
)

// journeysCommand is the command "journeys".
func journeysCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "journeys", Short: "Manage journeys (authentication flows)"}
	member := command.AddRealm(env, cmd)
	return command.Group(cmd, journeysCheck(env), journeysTest(env, member), journeysAdd(env, member), journeysUpdate(env, member), journeysList(env, member), journeysImport(env, member), journeysExport(env, member), journeysDelete(env, member))
}

func journeysCheck(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "check FILE [NAME...]", Short: "Validate journeys without a server",
		Long: `Validate the journeys in FILE ("-" for standard input) without a server. If you pass journey
names, only those journeys are checked.

The command finds unknown node types, dangling connections, unreachable nodes, missing inner
journeys, invalid attributes and scripts that cannot run. The output ends with one line per
journey that says whether Sojourn can run that journey. Errors make the exit code 1;
warnings do not.

FILE is a journey file in YAML, or an export from frodo, a command-line tool for PingAM.
FILE can also be a directory exported by one of the PingAM tools frodo, fr-config-manager
and Amster. A directory with PingAM's file-based configuration works too. If an exported
directory contains several realms, select one with --realm.`,
		Args: command.Wants("FILE", "NAME..."),
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		export, err := readJourneys(cmd, env, args[0], args[1:]...)
		if err != nil {
			return err
		}
		all, _, err := reportJourneys(cmd.Context(), env, &tree.Set{}, export, nil, *asJSON)
		for _, j := range all {
			if !*asJSON {
				fmt.Fprintf(env.Stdout, "journey %q %s\n", j.Journey, command.Printable(j.Support.String()))
			}
		}
		return err
	}
	return cmd
}

// readJourneys reads a journey file, a folder of them, or the standard input for "-";
// with names, only these journeys.
func readJourneys(cmd *cobra.Command, env command.Env, path string, names ...string) (tree.Export, error) {
	wanted := realmdir.WantedJourneys{Names: names}
	if flag := cmd.Flag("realm"); flag.Changed {
		name, err := command.Realm(flag.Value.String())
		if err != nil {
			return tree.Export{}, err
		}
		wanted.Realm = realm.Name(name)
	}
	export, err := readFrom(env, path, wanted)
	if _, several := errors.AsType[*tree.AmbiguousRealmError](err); several {
		return tree.Export{}, fmt.Errorf("%w; select one with --realm", err)
	}
	return export, err
}

func readFrom(env command.Env, path string, wanted realmdir.WantedJourneys) (export tree.Export, err error) {
	if path != "-" && realmdir.IsFolder(path) {
		export, err = realmdir.JourneyFolder(path, wanted)
	} else {
		text, unread := command.ReadInput(env, path, tree.MaxFileSize)
		if unread != nil {
			return tree.Export{}, unread
		}
		beside := path
		if path == "-" {
			beside = ""
		}
		export, err = realmdir.JourneyFile(text, beside, wanted)
	}
	if err != nil {
		return tree.Export{}, fmt.Errorf("%s: %w", path, err)
	}
	return export, nil
}

type judgedJourney struct {
	Journey  string           `json:"journey"`
	Nodes    int              `json:"nodes"`
	Problems []journeyProblem `json:"problems"`
	Support  support          `json:"support"`
}

type journeyProblem struct {
	Severity string `json:"severity"`
	Kind     string `json:"kind"`
	Node     string `json:"node,omitempty"`
	Name     string `json:"name,omitempty"`
	Text     string `json:"text"`
}

var errJudged = errors.New("the journeys have errors")

// reportJourneys tells of every journey of an export, laid over what is there already, and
// returns the report and the journeys without errors; errJudged when there is an error
// among the problems. has is what the realm has beside its trees, nil for no realm.
func reportJourneys(ctx context.Context, env command.Env, have *tree.Set, export tree.Export, has *beside, asJSON bool) (all []judgedJourney, good []tree.Journey, err error) {
	all = []judgedJourney{}
	faults, err := scriptFaults(ctx, export, has)
	if err != nil {
		return nil, nil, err
	}
	reports := tree.ValidateImport(have, export, nodes.Builtin())
	for _, j := range reports {
		j.Report = append(advised(j.Journey, j.Report, export.Unselected), judgeNamed(j.Journey, faults, has)...)
		one := judgedJourney{Journey: j.Tree.Name, Nodes: len(j.Tree.Nodes), Problems: []journeyProblem{}, Support: supportOf(j, all)}
		for _, p := range j.Report {
			one.Problems = append(one.Problems, journeyProblem{
				Severity: p.Severity.String(), Kind: string(p.Kind), Node: string(p.Node), Name: p.DisplayName, Text: p.Text,
			})
		}
		all = append(all, one)
		if asJSON {
			continue
		}
		if len(j.Report) == 0 {
			fmt.Fprintf(env.Stdout, "ok      journey %q: %d nodes\n", one.Journey, one.Nodes)
		}
		fmt.Fprint(env.Stdout, j.Report.String())
	}
	for _, r := range export.Rejected {
		all = append(all, judgedJourney{
			Journey: r.Name, Problems: []journeyProblem{{Severity: tree.Error.String(), Kind: "unreadable", Text: r.Err.Error()}},
			Support: support{Reasons: []string{r.Err.Error()}},
		})
		if !asJSON {
			fmt.Fprintf(env.Stdout, "%-7s journey %q: %s\n", tree.Error, r.Name, command.Printable(r.Err.Error()))
		}
	}
	for _, ignored := range export.Ignored {
		fmt.Fprintf(env.Stderr, "not checked: %s\n", command.Printable(ignored))
	}
	good = tree.ValidJourneys(reports)
	if len(good) < len(all) {
		err = errJudged
	}
	if asJSON {
		err = errors.Join(command.WriteJSON(env.Stdout, all), err)
	}
	return all, good, err
}
