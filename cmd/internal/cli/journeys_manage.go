package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/client"
)

type journeyRow struct {
	Name        string `json:"name"`
	Enabled     bool   `json:"enabled"`
	InnerOnly   bool   `json:"innerOnly"`
	Nodes       int    `json:"nodes"`
	Description string `json:"description,omitempty"`
}

func journeysList(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the journeys of a realm", Args: command.Wants()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, name string) error {
			set, err := realmdir.FetchTrees(ctx, c, name)
			if err != nil {
				return err
			}
			var all []journeyRow
			for _, name := range slices.Sorted(maps.Keys(set.Trees)) {
				t := set.Trees[name]
				all = append(all, journeyRow{name, t.Enabled, t.InnerOnly, len(t.Nodes), t.Description})
			}
			return command.List(env, *asJSON, all, []string{"NAME", "ENABLED", "INNER ONLY", "NODES", "DESCRIPTION"}, func(j journeyRow) []string {
				return []string{j.Name, yesNo(j.Enabled), yesNo(j.InnerOnly), strconv.Itoa(j.Nodes), j.Description}
			})
		})
	}
	return cmd
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

func journeysExport(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "export [NAME...]", Short: "Export journeys in frodo's JSON format",
		Long: `Export the named journeys, or all journeys, with the inner journeys that they call. Journeys
are exported in the JSON format of frodo, a command-line tool for PingAM. The same journeys
always produce the same output, and --indent makes the output easy to compare in git. To
export each journey to a separate file, use "sojourn realms export --to".

Secrets in journey nodes, such as an LDAP bind password, are exported as null unless you
pass --include-secrets.`,
		Args: command.Wants("NAME..."),
	}
	file := cmd.Flags().String("file", "-", "output `file`; - for standard output")
	indent := cmd.Flags().Bool("indent", false, "indent the JSON")
	includeSecrets := addIncludeSecretsFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, name string) error {
			have, err := realmdir.Fetch(ctx, c, name)
			if err != nil {
				return err
			}
			journeys, err := reachedJourneys(have, names)
			if err != nil {
				return err
			}
			for i, j := range journeys {
				if !*includeSecrets {
					var omitted []string
					journeys[i], omitted = realmdir.OmitSecrets(j)
					reportOmittedSecrets(env, omitted)
				}
			}
			text, err := tree.EncodeExport(journeys, tree.ExportMeta{}, nodes.Builtin())
			if err != nil {
				return fmt.Errorf("write journeys: %w", err)
			}
			if *indent {
				var lines bytes.Buffer
				if err := command.WriteJSON(&lines, json.RawMessage(text)); err != nil {
					return err
				}
				text = lines.Bytes()
			}
			if *file == "-" {
				_, err = env.Stdout.Write(text)
			} else {
				command.TellReplaced(env, *file)
				err = writeExport(*file, text, *includeSecrets)
			}
			if err != nil {
				return fmt.Errorf("write journeys: %w", err)
			}
			return nil
		})
	}
	return cmd
}

func addIncludeSecretsFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().Bool("include-secrets", false, "also export the secrets of nodes; files with secrets get mode 0600")
}

func reportOmittedSecrets(env command.Env, omitted []string) {
	for _, secret := range omitted {
		fmt.Fprintf(env.Stderr, "omitted a secret (--include-secrets exports it): %s\n", command.Printable(secret))
	}
}

// writeExport writes an export. An existing file keeps its mode, unless the export has secrets.
func writeExport(file string, text []byte, hasSecrets bool) error {
	if info, err := os.Stat(file); err == nil && hasSecrets && info.Mode().IsRegular() {
		if err := os.Chmod(file, 0o600); err != nil {
			return err
		}
	}
	return os.WriteFile(file, text, 0o600)
}

// reachedJourneys are the journeys of these names, all for none, with the inner trees that
// they reach.
func reachedJourneys(have realmdir.Content, names []string) ([]tree.Journey, error) {
	if len(names) == 0 {
		names = slices.Collect(maps.Keys(have.Set.Trees))
	}
	wanted := map[string]bool{}
	for _, name := range names {
		reach, ok := have.Set.Dependencies(name)
		if !ok {
			return nil, fmt.Errorf("there is no journey %q; \"sojourn journeys list\" shows them", name)
		}
		for _, inner := range reach.Trees {
			wanted[inner] = true
		}
	}
	var out []tree.Journey
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if j, there := have.Journey(name); there { // it may be called and not be there
			out = append(out, j)
		}
	}
	return out, nil
}

func journeysDelete(env command.Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "delete NAME", Short: "Delete a journey and the nodes that no other journey uses", Args: command.Wants("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, name string) error {
				have, err := realmdir.Fetch(ctx, c, name)
				if err != nil {
					return err
				}
				if err := deleteJourney(ctx, env, c, have.Set, args[0]); err != nil {
					return err
				}
				warnOfMissingJourney(ctx, env, c, name)
				return nil
			})
		},
	}
}

func deleteJourney(ctx context.Context, env command.Env, c *client.Client, have *tree.Set, journey string) error {
	name := string(have.Realm)
	gone, ok := have.Journey(journey)
	if !ok {
		return fmt.Errorf("there is no journey %q in realm %s; \"sojourn journeys list\" shows the journeys", journey, name)
	}
	delete(have.Trees, journey)
	for other := range have.Trees {
		kept, _ := have.Journey(other)
		for id := range kept.Nodes {
			delete(gone.Nodes, id)
		}
	}
	if err := c.DeleteTree(ctx, name, journey); err != nil {
		return fmt.Errorf("delete journey %q: %w", journey, err)
	}
	var errs []error
	for _, id := range slices.Sorted(maps.Keys(gone.Nodes)) {
		if err := c.DeleteNode(ctx, name, gone.Nodes[id].Type, string(id)); err != nil {
			errs = append(errs, fmt.Errorf("delete node %s: %w", id, err))
		}
	}
	fmt.Fprintf(env.Stderr, "deleted journey %s and %d nodes\n", command.Printable(journey), len(gone.Nodes)-len(errs))
	return errors.Join(errs...)
}
