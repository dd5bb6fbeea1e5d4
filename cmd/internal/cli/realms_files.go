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

	"sojourn/actors/realm"
	"sojourn/actors/settings"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/client"
)

const aboutFolder = `

With --to, write all realms into DIR as "serve --realms DIR" reads them: a folder for
each realm, "root" for the top level, with one file for each journey, script, email
template and client, and one for the settings that the realm has set. Nothing in them
changes when the realm does not, so that git can compare them. Files of earlier exports
are removed with what they were of; users and secrets are not exported. --include-secrets
adds the secrets of nodes, but never those of OAuth clients and identity providers.`

func realmsExport(env Env, member *command.Member) *cobra.Command {
	to := ""
	var includeSecrets *bool
	cmd := &cobra.Command{
		Use: "export REALM | --to DIR", Short: "Print all settings of a realm, or write realms into a folder",
		Long: "Print all settings documents of a realm as one, in the form of frodo's exports of\nservices and authentication settings." +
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
					case !settings.Optional(id) || !client.IsStatus(err, http.StatusNotFound):
						return fmt.Errorf("read %s of %s: %w", id, args[0], err)
					}
				}
				return command.WriteJSON(env.Stdout, realmdir.NewSettingsFile(all))
			})
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "`folder` to write all realms into")
	includeSecrets = addIncludeSecretsFlag(cmd)
	return cmd
}

func realmsImport(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "import REALM FILE", Short: "Replace settings documents by those that frodo exported", Args: command.Wants("REALM", "FILE"),
		Long: `Replace settings documents by those of FILE ("-" for the standard input): what
"export" prints, or what frodo exports of services and authentication settings.
Services that are none of this server's are left out, and named.` + aboutWhose,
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
					fmt.Fprintf(env.Stderr, "left out %s: no settings of this server\n", id)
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
	text, err := command.ReadInput(env, path, realm.MaxDocument)
	if err != nil {
		return nil, err
	}
	var file realmdir.SettingsFile
	if err := json.Unmarshal(text, &file); err != nil {
		return nil, fmt.Errorf("%s is no export of settings: %w", path, err)
	}
	all, err := file.Documents()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf(`%s is no export of settings: it has neither "authentication" nor "service"`, path)
	}
	return all, nil
}
