package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/client"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

const aboutFolder = `

With --to, write all realms to DIR in the layout that "serve --realms DIR" reads. Each realm
is exported to its own subdirectory, and the subdirectory of the top-level realm is named
"root". The export has one file for each journey, script, email template and client, and one
for each realm's settings. The output is deterministic, so you can track it in git. Files of
deleted objects are removed.

Users and secrets are not exported. With --include-secrets, the export contains the secrets
in journey nodes, such as LDAP bind passwords. The secrets of OAuth clients and identity
providers are never exported.
`

func realmsExport(env Env, member *command.Member) *cobra.Command {
	to := ""
	var includeSecrets *bool
	cmd := &cobra.Command{
		Use: "export REALM | --to DIR", Short: "Export a realm's settings, or all realms to a directory",
		Long: "Print all settings of a realm as one JSON document. The JSON has the same format as a\nsettings export from frodo, a command-line tool for PingAM." +
			aboutFolder + aboutWhose,
		Args: func(cmd *cobra.Command, args []string) error {
			if to != "" {
				return command.Wants()(cmd, args)
			}
			if *includeSecrets {
				return command.Misuse("--include-secrets needs --to: the settings of a realm contain no secrets")
			}
			return command.Wants("REALM")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if to != "" {
				return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
					return realmdir.Export(ctx, c, to, realmdir.ExportOptions{IncludeSecrets: *includeSecrets, Report: func(realm string, files int, omitted []string) {
						fmt.Fprintf(env.Stderr, "wrote %d files of realm %s\n", files, realm)
						reportOmittedSecrets(env, omitted)
					}})
				})
			}
			name, documents, err := whose(args[0])
			if err != nil {
				return err
			}
			return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				all := map[string]json.RawMessage{}
				for _, id := range documents {
					body, err := c.Settings(ctx, name, id)
					switch {
					case err == nil:
						all[id] = body
					case !settings.IsOptional(id) || !client.IsStatus(err, http.StatusNotFound):
						return fmt.Errorf("read %s of %s: %w", id, args[0], err)
					}
				}
				return command.WriteJSON(env.Stdout, realmdir.NewSettingsFile(all))
			})
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "`directory` to export all realms to")
	includeSecrets = addIncludeSecretsFlag(cmd)
	return cmd
}

func realmsImport(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "import REALM FILE", Short: "Import a realm's settings from an export", Args: command.Wants("REALM", "FILE"),
		Long: `Import settings into an existing realm from FILE ("-" for standard input). FILE is the
output of "sojourn realms export", or a settings export from frodo, a command-line tool for
PingAM.

For each service (group of settings) in FILE, the import replaces all stored settings. The
import skips and lists PingAM services that Sojourn does not implement. To import journeys,
use "sojourn journeys import".
` + aboutWhose,
		RunE: func(cmd *cobra.Command, args []string) error {
			name, documents, err := whose(args[0])
			if err != nil {
				return err
			}
			found, err := readSettings(env, args[1])
			if err != nil {
				return err
			}
			return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				for _, id := range serversFirst(documents) {
					body, there := found[id]
					if !there {
						continue
					}
					delete(found, id)
					if err := c.PutSettings(ctx, name, id, body); err != nil {
						return fmt.Errorf("set %s of %s: %w", id, args[0], err)
					}
					fmt.Fprintf(env.Stderr, "set %s\n", id)
				}
				for _, id := range slices.Sorted(maps.Keys(found)) {
					fmt.Fprintf(env.Stderr, "skipped %s: Sojourn has no such service\n", id)
				}
				if name != client.Global {
					warnOfMissingJourney(ctx, env, c, name)
				}
				return nil
			})
		},
	}
}

// serversFirst puts the properties of servers before all else: they say what the
// others may hold.
func serversFirst(documents []string) []string {
	rest := func(id string) int {
		if strings.HasPrefix(id, realmdir.ServerPrefix) {
			return 0
		}
		return 1
	}
	return slices.SortedStableFunc(slices.Values(documents), func(a, b string) int { return rest(a) - rest(b) })
}

func readSettings(env Env, path string) (map[string]json.RawMessage, error) {
	text, err := command.ReadInput(env, path, realm.MaxDocumentBytes)
	if err != nil {
		return nil, err
	}
	var file realmdir.SettingsFile
	if err := json.Unmarshal(text, &file); err != nil {
		return nil, fmt.Errorf("%s is not a settings export: %w; pass the JSON that \"sojourn realms export\" prints", path, err)
	}
	all, err := file.Documents()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf(`%s is not a settings export: it has no "authentication" or "service" field; for single settings, use "sojourn realms set"`, path)
	}
	return all, nil
}
