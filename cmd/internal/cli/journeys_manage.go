package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"sojourn/actors/nodes"
	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/client"
	"sojourn/http/manage/journeys"
)

type journeyRow struct {
	Name        string `json:"name"`
	Enabled     bool   `json:"enabled"`
	InnerOnly   bool   `json:"innerOnly"`
	Nodes       int    `json:"nodes"`
	Description string `json:"description,omitempty"`
	Chain       bool   `json:"chain,omitempty"`
}

func newJourneysListCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the journeys of a realm", Args: command.RequireArgs()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, name string) error {
			all, err := listJourneys(ctx, c, name)
			if err != nil {
				return err
			}
			return command.WriteList(env, *asJSON, all, []string{"NAME", "ENABLED", "INNER ONLY", "NODES", "DESCRIPTION"}, func(j journeyRow) []string {
				return []string{j.Name, formatYesNo(j.Enabled), formatYesNo(j.InnerOnly), strconv.Itoa(j.Nodes), j.Description}
			})
		})
	}
	return cmd
}

// listJourneys omits the journeys that the server provides, which a script could not delete.
func listJourneys(ctx context.Context, c *client.Client, realmPath string) (all []journeyRow, err error) {
	set, err := journeys.FetchTrees(ctx, c, realmPath)
	if err != nil {
		return nil, err
	}
	derived, err := journeys.ListDerived(ctx, c, realmPath)
	if err != nil {
		return nil, err
	}
	var chains []string
	for _, j := range derived {
		if j.Chain {
			chains = append(chains, j.Name)
		}
	}
	if err := journeys.AddDerived(ctx, c, set, chains...); err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(set.Trees)) {
		t := set.Trees[name]
		all = append(all, journeyRow{
			Name: name, Enabled: t.Enabled, InnerOnly: t.InnerOnly, Nodes: len(t.Nodes), Description: t.Description,
			Chain: slices.Contains(chains, name),
		})
	}
	return all, nil
}

func formatYesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

func newJourneysExportCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "export [NAME...]", Short: "Export journeys as JSON (frodo's format) or YAML",
		Long: `Export the named journeys, or all journeys, with the inner journeys that they call. The
output is in the JSON format of frodo, a command-line tool for PingAM. It is deterministic,
and --indent makes it easy to compare in git. For one file per journey, use
"sojourn realms export --to".

With --format yaml, you get the format that you write by hand, which does not retain node
IDs, node positions, script names or identity providers.

Secrets in journey nodes, such as an LDAP bind password, are exported as null unless you
pass --include-secrets.

If you name an authentication chain, you get the journey that runs it, without secrets.`,
		Args: command.RequireArgs("NAME..."),
	}
	file := cmd.Flags().String("file", "-", "output `file`; - for standard output")
	format := cmd.Flags().String("format", "json", "output `format`: json or yaml")
	indent := cmd.Flags().Bool("indent", false, "indent the JSON")
	includeSecrets := addIncludeSecretsFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		if *format != "json" && *format != "yaml" {
			return command.UsageErrorf("--format must be json or yaml, not %q", *format)
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			stored, err := journeys.FetchContent(ctx, c, realmPath)
			if err == nil {
				err = journeys.AddDerived(ctx, c, stored.Set, names...)
			}
			if err != nil {
				return err
			}
			selected, err := selectJourneysWithInner(stored, names)
			if err != nil {
				return err
			}
			if !*includeSecrets && omitJourneySecrets(env, selected) && *format == "yaml" {
				fmt.Fprintln(env.Stderr, "warning: importing this file retains a stored secret only if its node was imported from YAML under the same name; otherwise export with --include-secrets")
			}
			data, err := encodeJourneyExport(selected, *format, *indent)
			if err != nil {
				return err
			}
			if *file == "-" {
				_, err = env.Stdout.Write(data)
			} else {
				command.WarnIfOverwriting(env, *file)
				err = writeExportFile(*file, data, *includeSecrets)
			}
			if err != nil {
				return fmt.Errorf("write journeys: %w", err)
			}
			return nil
		})
	}
	return member.AddRetryFlag(cmd)
}

// omitJourneySecrets replaces each journey in all with a copy that has no secrets, and lists the
// omitted secrets. It reports whether there were any.
func omitJourneySecrets(env command.Env, all []tree.Journey) (found bool) {
	for i, j := range all {
		var omitted []string
		all[i], omitted = realmdir.OmitSecrets(j)
		reportOmittedSecrets(env, omitted)
		found = found || len(omitted) > 0
	}
	return found
}

// encodeJourneyExport returns the export file of all in the format "json" or "yaml".
func encodeJourneyExport(all []tree.Journey, format string, indent bool) ([]byte, error) {
	if format == "yaml" {
		data, err := shortform.Encode(all)
		if err != nil {
			return nil, fmt.Errorf("cannot export as YAML: %w\ncorrect the journey, or export it with --format json", err)
		}
		return data, nil
	}
	data, err := tree.EncodeExport(all, tree.ExportMeta{}, nodes.Builtin())
	if err != nil {
		return nil, fmt.Errorf("write journeys: %w", err)
	}
	if !indent {
		return data, nil
	}
	var indented bytes.Buffer
	err = command.WriteJSON(&indented, json.RawMessage(data))
	return indented.Bytes(), err
}

func addIncludeSecretsFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().Bool("include-secrets", false, "also export the secrets of nodes; files with secrets get mode 0600")
}

func reportOmittedSecrets(env command.Env, omitted []string) {
	for _, secret := range omitted {
		fmt.Fprintf(env.Stderr, "omitted a secret (--include-secrets exports it): %s\n", command.Printable(secret))
	}
}

// writeExportFile writes data to file, and creates the file with mode 0600 if necessary. An
// existing file keeps its mode, unless hasSecrets is true, in which case the mode is set to 0600.
func writeExportFile(file string, data []byte, hasSecrets bool) error {
	if info, err := os.Stat(file); err == nil && hasSecrets && info.Mode().IsRegular() {
		if err := os.Chmod(file, 0o600); err != nil {
			return err
		}
	}
	return os.WriteFile(file, data, 0o600)
}

// selectJourneysWithInner returns the named journeys and all inner journeys that they call directly
// or indirectly, sorted by name. If names is empty, it returns all journeys.
func selectJourneysWithInner(stored journeys.Content, names []string) ([]tree.Journey, error) {
	if len(names) == 0 {
		names = slices.Collect(maps.Keys(stored.Set.Trees))
	}
	wanted := map[string]bool{}
	for _, name := range names {
		reach, ok := stored.Set.Dependencies(name)
		if !ok {
			return nil, fmt.Errorf("there is no journey %q; \"sojourn journeys list\" shows them", name)
		}
		for _, inner := range reach.Trees {
			wanted[inner] = true
		}
	}
	var out []tree.Journey
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if j, exists := stored.Journey(name); exists { // a journey can call an inner journey that does not exist
			out = append(out, j)
		}
	}
	return out, nil
}

func newJourneysDeleteCommand(env command.Env, member *command.Member) *cobra.Command {
	var keepAccess bool
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a journey and the nodes that no other journey uses", Args: command.RequireArgs("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
				stored, err := journeys.FetchSet(ctx, c, realmPath)
				if err != nil {
					return err
				}
				if stored.Trees[args[0]] == nil {
					return fmt.Errorf("there is no journey %q in realm %s; \"sojourn journeys list\" shows the journeys", args[0], realmPath)
				}
				lockout, err := checkDeletion(ctx, c, realmPath, args[0], keepAccess)
				if err != nil {
					return err
				}
				err = c.DeleteJourney(ctx, realmPath, args[0], client.JourneyOptions{})
				if client.IsStatus(err, http.StatusMethodNotAllowed) {
					err = command.ExplainMissingOperation(err)
				}
				if err != nil {
					return fmt.Errorf("delete journey %q: %w", args[0], err)
				}
				fmt.Fprintf(env.Stderr, "deleted journey %s and %d nodes\n", command.Printable(args[0]), len(journeys.ListExclusiveNodes(stored, args[0])))
				warnAboutLockout(env, realmPath, args[0], lockout)
				warnAboutClientsOf(ctx, env, c, realmPath, args[0])
				warnIfDefaultJourneyMissing(ctx, env, c, realmPath)
				return nil
			})
		},
	}
	cmd.Flags().BoolVar(&keepAccess, "keep-access", false, keepAccessUsage)
	return cmd
}
