package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/manage/journeys"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// exitDrift is the exit code of a dry run that finds differences.
const exitDrift = 3

func newRealmsApplyCommand(env Env, member *command.Member) *cobra.Command {
	a := applier{env: env}
	realmFlag := "/"
	cmd := &cobra.Command{
		Use: "apply DIR", Short: "Make the configuration equal to the files in a directory", Args: command.RequireArgs("DIR"),
		Long: `Show how the files in DIR differ from the server's configuration, and store all differences
in one change. If any file is invalid, nothing changes. DIR has a subdirectory for each realm,
with a realm.yaml or the JSON files of "sojourn realms export --to".

In YAML, any value can be {fromEnv: NAME} or {fromFile: PATH}, which this command reads. A
secret that the files omit keeps its stored value.

Objects that the files lack are listed, and deleted only with --prune. Realms without files are
left alone, and no realm or group is ever deleted.

With --dry-run, the exit code is 3 if there are differences.`,
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		root, err := command.ParseRealmFlag(realmFlag)
		if err != nil {
			return err
		}
		a.root = realm.Name(root)
		a.asJSON = *asJSON
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error { return a.run(ctx, c, args[0]) })
	}
	cmd.Flags().BoolVar(&a.DryRun, "dry-run", false, "only show the differences")
	cmd.Flags().BoolVar(&a.Prune, "prune", false, "delete the objects that the files of their realm lack")
	cmd.Flags().BoolVar(&a.KeepAccess, "keep-access", false, keepAccessUsage)
	cmd.Flags().StringVar(&realmFlag, "realm", realmFlag, "apply only the files of this existing `realm` and its sub-realms")
	return member.AddRetryFlag(cmd)
}

type applier struct {
	client.ApplyOptions

	env    Env
	root   realm.Name
	asJSON bool
}

func (a applier) run(ctx context.Context, c *client.Client, name string) error {
	stored, err := exportConfiguration(ctx, c, a.root, false)
	if err != nil {
		return err
	}
	before := realmdir.DocumentsOf(stored)
	dir, err := realmdir.Read(name, realmdir.ReadOptions{
		Environment: config.NewEnvironment(realm.DefaultDeployment()), Getenv: a.env.Getenv, Root: a.root, Stored: before, KeepsOthers: !a.Prune,
	})
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if len(dir.Errors) > 0 {
		return a.refuse(dir.Errors)
	}
	desired := dir.Desired(a.root)
	if len(desired.Realms) == 0 && !desired.Global {
		return fmt.Errorf("%s has no files of realm %s: put them in the subdirectory %s", name, a.root, a.root[1:])
	}
	outcome, err := c.ApplyConfiguration(ctx, string(a.root), desired.ForAPI(), a.ApplyOptions)
	var invalid []realmdir.FileError
	for _, refusal := range outcome.Refused {
		invalid = append(invalid, dir.Locate(refusal))
	}
	switch {
	case len(invalid) > 0:
		return a.refuse(invalid)
	case client.IsStatus(err, http.StatusRequestEntityTooLarge):
		return fmt.Errorf("the files are too large for one request: use the YAML form or --realm, or raise the server's limits.adminBody: %w", err)
	case !a.DryRun && (errors.Is(err, context.DeadlineExceeded) || client.IsStatus(err, http.StatusServiceUnavailable)):
		return fmt.Errorf("apply %s: %w; either all or none of it was stored, which --dry-run shows", name, err)
	case err != nil:
		return fmt.Errorf("apply %s: %w", name, err)
	}
	for _, warning := range outcome.Warnings {
		fmt.Fprintln(a.env.Stderr, "warning:", command.Printable(dir.Locate(warning).Error()))
	}
	for _, change := range outcome.Changes {
		a.warnAboutCredentials(change, before, desired.Documents)
	}
	return a.report(outcome)
}

// warnAboutCredentials prints the new ways to log in with too few credentials that a realm's change has.
func (a applier) warnAboutCredentials(change changelog.RealmChange, before, after []realm.Document) {
	name := realm.Name(change.Realm)
	decode := func(documents []realm.Document) journeys.Content {
		content := journeys.Content{Set: realmdir.DecodeSet(name, documents), Resources: journeys.Resources{Scripts: map[string]tree.Script{}}}
		for _, d := range documents {
			if d.Kind == realm.KindScript && d.Realm == name {
				content.Scripts[d.ID], _ = tree.DecodeScript(d.Body) // the server has accepted it
			}
		}
		return content
	}
	desired := decode(after)
	var changed tree.Export
	for _, journey := range slices.Sorted(maps.Keys(desired.Set.Trees)) {
		j, _ := desired.Set.Journey(journey)
		for _, id := range j.ScriptIDs() {
			if s, isDefined := desired.Scripts[id]; isDefined {
				j.Scripts[id] = s
			}
		}
		if slices.ContainsFunc(change.Objects, func(o changelog.Object) bool {
			_, isNode := j.Nodes[tree.NodeID(o.ID)]
			_, isScript := j.Scripts[o.ID]
			return isNode || isScript || o.ID == journey
		}) {
			changed.Journeys = append(changed.Journeys, j)
		}
	}
	analyzeCredentials(decode(before), changed).write(a.env.Stderr)
}

func (a applier) refuse(invalid []realmdir.FileError) error {
	for _, e := range invalid {
		fmt.Fprintln(a.env.Stderr, command.Printable(e.Error()))
	}
	return errors.New("the files are invalid, so nothing was changed")
}

func (a applier) report(outcome changelog.Outcome) error {
	count := 0
	var lines []string
	for _, change := range outcome.Changes {
		count += len(change.Objects)
		lines = append(append(append(lines, "realm "+change.Realm), formatDifferences(change.Objects)...), "")
	}
	for _, left := range outcome.LeftOver {
		fmt.Fprintf(a.env.Stderr, "not in the files: %s of realm %s; --prune deletes it\n", command.Printable(left.Message), left.Realm)
	}
	if a.asJSON {
		lines = nil
		if err := command.WriteJSON(a.env.Stdout, outcome); err != nil {
			return err
		}
	}
	for _, line := range lines {
		fmt.Fprintln(a.env.Stdout, command.Printable(line))
	}
	switch {
	case count == 0:
		fmt.Fprintln(a.env.Stderr, "no changes")
	case a.DryRun:
		return command.WithExitCode(exitDrift, fmt.Errorf("objects that differ from the files: %d", count))
	default:
		fmt.Fprintf(a.env.Stderr, "objects changed: %d\n", count)
	}
	return nil
}

// exportConfiguration returns the documents of a realm and its sub-realms.
func exportConfiguration(ctx context.Context, c *client.Client, root realm.Name, includeSecrets bool) ([]changelog.Document, error) {
	exported, err := c.ExportConfiguration(ctx, string(root), includeSecrets)
	if client.IsStatus(err, http.StatusNotFound) {
		return nil, fmt.Errorf("there is no realm %s, or the server is older than release 0.5.0: %w", root, err)
	} else if err != nil {
		return nil, fmt.Errorf("read the configuration of realm %s: %w", root, err)
	}
	return exported.Documents, nil
}

func newRealmsSchemaCommand(env Env) *cobra.Command {
	return &cobra.Command{
		Use: "schema", Short: "Print the JSON Schema of realm.yaml, for editors", Args: command.RequireArgs(),
		RunE: func(*cobra.Command, []string) error {
			return command.WriteJSON(env.Stdout, realmdir.Schema(config.NewEnvironment(realm.DefaultDeployment())))
		},
	}
}
