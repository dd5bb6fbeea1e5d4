package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/manage/amimport"
	"sojourn/http/service/config"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

const exportDirHelp = `

With --to, write all realms to DIR in the layout that "sojourn realms apply" and "serve --realms"
read. Each realm gets a subdirectory ("root" for the top-level realm), with one JSON file for its
settings and one for each other object. With --format yaml, it gets one realm.yaml instead, with
only the values that differ from the defaults. Files of deleted objects are removed. The output
is deterministic, so you can track it in git.

Users and secrets are not exported to DIR. With --include-secrets, the export contains the
secrets in journey nodes, such as LDAP bind passwords, and the headers of webhooks. The secrets
of OAuth clients and identity providers are never exported.
`

func newRealmsExportCommand(env Env, member *command.Member) *cobra.Command {
	dir, withClients := "", false
	format := "json"
	var includeSecrets *bool
	cmd := &cobra.Command{
		Use: "export REALM | --to DIR", Short: "Export a realm's settings, or all realms to a directory",
		Long: "Print the settings and groups of a realm as one JSON document. The settings have the same\nformat as an export from frodo, a command-line tool for PingAM. Memberships are exported\nwith the users. With --clients, the document also has the realm's OAuth clients." +
			exportDirHelp + realmArgHelp,
		Args: func(cmd *cobra.Command, args []string) error {
			if format != "json" && (format != "yaml" || dir == "") {
				return command.UsageErrorf("--format must be json, or yaml together with --to")
			}
			if dir != "" {
				return command.RequireArgs()(cmd, args)
			}
			if *includeSecrets {
				return command.UsageErrorf("--include-secrets needs --to: the settings of a realm contain no secrets")
			}
			return command.RequireArgs("REALM")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if dir != "" {
				return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
					documents, err := exportConfiguration(ctx, c, realm.Root, *includeSecrets)
					if err != nil {
						return err
					}
					if slices.ContainsFunc(documents, func(d changelog.Document) bool { return d.Kind == string(realm.KindWebhook) }) {
						fmt.Fprintln(env.Stderr, "the URLs and bodies of webhooks are exported: check them for secrets before you commit the files")
					}
					return realmdir.Export(dir, documents, realmdir.ExportOptions{
						Environment: config.NewEnvironment(realm.DefaultDeployment()), YAML: format == "yaml", HasSecrets: *includeSecrets,
						Report: func(realm string, files int, omitted []string) {
							fmt.Fprintf(env.Stderr, "wrote %d files of realm %s\n", files, realm)
							reportOmittedSecrets(env, omitted)
						},
					})
				})
			}
			realmPath, documentIDs, err := parseRealmArg(args[0])
			if err != nil {
				return err
			}
			return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				all := map[string]json.RawMessage{}
				for _, id := range documentIDs {
					body, err := c.Settings(ctx, realmPath, id)
					switch {
					case err == nil:
						all[id] = body
					case !settings.IsOptional(id) || !client.IsStatus(err, http.StatusNotFound):
						return fmt.Errorf("read %s of %s: %w", id, args[0], err)
					}
				}
				file := realmdir.NewSettingsFile(all)
				if realmPath != client.Global {
					if file.Groups, err = exportGroups(ctx, c, realmPath); err != nil {
						return err
					}
				}
				if withClients && realmPath != client.Global {
					if file.Clients, err = fetchClients(ctx, c, realmPath); err != nil {
						return err
					}
				}
				return command.WriteJSON(env.Stdout, file)
			})
		},
	}
	cmd.Flags().StringVar(&dir, "to", "", "`directory` to export all realms to")
	cmd.Flags().StringVar(&format, "format", format, "`format` of the files in DIR: json or yaml")
	cmd.Flags().BoolVar(&withClients, "clients", false, "also print the realm's OAuth clients, without their secrets")
	includeSecrets = addIncludeSecretsFlag(cmd)
	return member.AddRetryFlag(cmd)
}

// fetchClients returns the OAuth clients of a realm by ID, without their secrets.
func fetchClients(ctx context.Context, c *client.Client, realmPath string) (map[string]json.RawMessage, error) {
	listed, err := c.OAuthClients(ctx, realmPath)
	if err != nil {
		return nil, fmt.Errorf("list clients: %w", err)
	}
	all := map[string]json.RawMessage{}
	for _, raw := range listed {
		fields := config.DecodeObject(raw)
		delete(fields, "_rev")
		id, _ := fields["_id"].(string)
		all[id] = config.EncodeValue(fields)
	}
	return all, nil
}

func newRealmsImportCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import REALM FILE", Short: "Import a realm's settings from an export", Args: command.RequireArgs("REALM", "FILE"),
		Long: `Import settings into an existing realm from FILE ("-" for standard input). FILE is the
output of "sojourn realms export". It can also be a file, directory or zip archive that
Amster, frodo or fr-config-manager has exported, or PingAM's file-based configuration.

Each service (group of settings) in FILE replaces all stored settings of that service.
PingAM services that Sojourn does not implement are skipped and listed. User groups and
OAuth clients are added or updated, but never deleted.

FILE can also be a client file from "sojourn realms export --to". To import journeys, use
"sojourn journeys import". To import everything in an export of PingAM, use
"sojourn realms import-am".
` + realmArgHelp,
	}
	flags := addAMExportFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		realmPath, documentIDs, err := parseRealmArg(args[0])
		if err != nil {
			return err
		}
		imported, file, err := readSettingsExport(env, args[1], realmPath, flags)
		if err != nil {
			return err
		}
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			for _, id := range sortServerSettingsFirst(documentIDs) {
				body, exists := imported[id]
				if !exists {
					continue
				}
				delete(imported, id)
				if err := c.PutSettings(ctx, realmPath, id, body); err != nil {
					return fmt.Errorf("set %s of %s: %w", id, args[0], err)
				}
				fmt.Fprintf(env.Stderr, "set %s\n", id)
				warnOfIneffective(env, id, settings.IneffectiveInDocument(id, realmPath == client.Global, body))
				if id == realm.DocumentSojourn {
					warnBelowBaseline(ctx, env, c, realmPath)
				}
			}
			for _, id := range slices.Sorted(maps.Keys(imported)) {
				fmt.Fprintf(env.Stderr, "skipped %s: Sojourn has no such service\n", id)
			}
			if realmPath == client.Global {
				return nil
			}
			warnIfDefaultJourneyMissing(ctx, env, c, realmPath)
			if err := importGroups(ctx, env, c, realmPath, file.Groups); err != nil {
				return err
			}
			return importClients(ctx, env, c, realmPath, file.Clients)
		})
	}
	return member.AddRetryFlag(cmd)
}

// sortServerSettingsFirst returns the IDs of settings documents in import order. The documents with
// PingAM's server properties (IDs that start with "server-") come first, because they determine
// which values the other documents may have.
func sortServerSettingsFirst(documentIDs []string) []string {
	rank := func(id string) int {
		if strings.HasPrefix(id, realmdir.ServerPrefix) {
			return 0
		}
		return 1
	}
	return slices.SortedStableFunc(slices.Values(documentIDs), func(a, b string) int { return rank(a) - rank(b) })
}

// importClients creates or replaces the OAuth clients of a realm export.
func importClients(ctx context.Context, env Env, c *client.Client, realmPath string, all map[string]json.RawMessage) error {
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if err := c.PutOAuthClient(ctx, realmPath, id, all[id]); err != nil {
			return fmt.Errorf("import client %q into realm %s: %w", id, realmPath, err)
		}
		fmt.Fprintf(env.Stderr, "set client %s\n", command.Printable(id))
		warnOfIneffective(env, "client "+command.Printable(id), settings.IneffectiveInClient(all[id]))
	}
	if len(all) > 0 {
		fmt.Fprintln(env.Stderr, `exports have no client secrets: run "sojourn clients rotate-secret" for each confidential client that is new in this realm`)
	}
	return nil
}

// readSettingsExport reads the export at path, or from standard input if path is "-", and returns its
// settings documents by ID and its other content for a realm.
func readSettingsExport(env Env, path, realmPath string, flags *amExportFlags) (all map[string]json.RawMessage, file realmdir.SettingsFile, err error) {
	var options amimport.Options
	if err := flags.apply(env, &options); err != nil {
		return nil, file, err
	}
	if realmPath != client.Global {
		options.Target = realm.Name(realmPath)
	}
	read := func(export *amimport.Export) (err error) {
		var others int
		all, file.Clients, others, err = export.Settings(options)
		if err == nil && len(all)+len(file.Clients) == 0 {
			return fmt.Errorf(`%s is not a settings export: it has no settings or clients for this realm; for single settings, use "sojourn realms set"`, path)
		}
		if others > 0 {
			fmt.Fprintf(env.Stderr, "skipped %d other objects: \"sojourn realms import-am\" imports or lists them\n", others)
		}
		return explainSelection(err)
	}
	if realmdir.IsDir(path) || strings.EqualFold(filepath.Ext(path), ".zip") {
		err = withAMExport(env, path, read)
		return all, file, err
	}
	data, err := command.ReadInput(env, path, amexport.MaxFileBytes)
	if err != nil {
		return nil, file, err
	}
	if err := json.Unmarshal(data, &file); err != nil {
		return nil, file, fmt.Errorf("%s is not a settings export: %w; pass the JSON that \"sojourn realms export\" prints", path, err)
	}
	if all, err = file.Documents(); err != nil {
		return nil, file, fmt.Errorf("%s: %w", path, err)
	}
	if len(all)+len(file.Groups)+len(file.Clients) > 0 {
		if len(options.Values) > 0 { // otherwise the server gets the file as it is
			options.Values.Resolve(all)
			options.Values.Resolve(file.Clients)
		}
		return all, file, nil
	}
	export, err := amimport.ReadFile(filepath.Base(path), data, amexport.MaxBytes)
	if err != nil {
		return nil, file, fmt.Errorf(`%s is not a settings export: it has no "authentication" or "service" field; for single settings, use "sojourn realms set"`, path)
	}
	err = read(export)
	return all, file, err
}
