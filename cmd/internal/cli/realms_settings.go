package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/cmd/internal/textfile"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

const aboutWhose = `
REALM is a realm path such as / or /alpha, or ` + realmdir.Global + ` for the settings that all realms inherit.`

func whose(text string) (realmPath string, documents []string, err error) {
	if text == realmdir.Global {
		return client.Global, settings.GlobalDocumentIDs(), nil
	}
	realmPath, err = command.Realm(text)
	return realmPath, settings.RealmDocumentIDs(), err
}

func oneDocument(args []string) (realmPath, id string, err error) {
	realmPath, documents, err := whose(args[0])
	if err == nil && !slices.Contains(documents, args[1]) {
		err = command.Misuse("%s has no service %q; its services are: %s", args[0], args[1], strings.Join(documents, ", "))
	}
	return realmPath, args[1], err
}

func realmsSettings(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "settings REALM", Aliases: []string{"show"}, Short: "List a realm's effective settings and their sources", Args: command.Wants("REALM"),
		Long: `List the effective settings of a realm. The column DOCUMENT shows each setting's service
(group of settings), such as session. The column FROM shows where each value comes from:
realm, global, process (the server's configuration file) or default.

For a description of each setting, run "sojourn config reference settings".`,
	}
	asJSON := command.JSONFlag(cmd)
	changed := cmd.Flags().Bool("changed", false, "list only settings that do not come from the default")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := command.Realm(args[0])
		if err != nil {
			return err
		}
		return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			all, err := c.SettingsInForce(ctx, name)
			if err != nil {
				return fmt.Errorf("list the settings of %s: %w", name, err)
			}
			if *changed {
				all = slices.DeleteFunc(all, func(s wire.SettingInForce) bool { return s.Origin == string(settings.FromDefault) })
			}
			return command.List(env, *asJSON, all, []string{"DOCUMENT", "SETTING", "VALUE", "FROM"}, func(s wire.SettingInForce) []string {
				return []string{s.Document, s.Setting, string(s.Value), s.Origin}
			})
		})
	}
	return cmd
}

func realmsGet(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "get REALM SERVICE", Short: "Print the settings of one service as JSON", Args: command.Wants("REALM", "SERVICE"),
		Long: "Print the effective settings of one service, such as session or authentication, as JSON.\nThe REST API returns the same document.\n" + aboutWhose,
		RunE: func(cmd *cobra.Command, args []string) error {
			name, id, err := oneDocument(args)
			if err != nil {
				return err
			}
			return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				body, err := c.Settings(ctx, name, id)
				if err != nil {
					return doesWithout(id, fmt.Errorf("read %s of %s: %w", id, args[0], err))
				}
				return command.WriteJSON(env.Stdout, body)
			})
		},
	}
}

// doesWithout adds to an error of a settings document how a realm comes by it that has none.
func doesWithout(id string, err error) error {
	if settings.IsOptional(id) && client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("%w: OpenID Connect is not enabled in this realm; enable it with \"sojourn clients add\", or with \"sojourn realms set --replace\"", err)
	}
	return err
}

func realmsSet(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set REALM SERVICE {KEY=VALUE... | FILE}", Short: "Change the settings of a realm", Args: command.Wants("REALM", "SERVICE", "KEY=VALUE or FILE", "..."),
		Long: `Change settings of one service, such as session or authentication. Settings that you do not
name keep their values, unless you pass --replace.

KEY is the name of a setting, as listed by "sojourn realms settings". The form of VALUE
depends on the setting:

  number, boolean, string   15, true, Login
  duration                  a number in the setting's own unit, or 90m, 12h, 30d
  list                      a,b or '["a","b"]'; an empty value is an empty list
  object                    '{"name":"value"}'
  null                      resets the setting to its global value or its default

A new list replaces the whole stored list. If a list item contains a comma, write the list
as a JSON array. An LDAP distinguished name counts as one list item, despite its commas.

Instead of KEY=VALUE pairs, you can pass a JSON file, or "-" for standard input. The JSON
can be nested, as "sojourn realms get" prints it, or use dotted keys such as
{"dynamic.maxIdleTime":15}.
` + aboutWhose,
	}
	replace := cmd.Flags().Bool("replace", false, "reset all other settings of the service")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, id, err := oneDocument(args)
		if err != nil {
			return err
		}
		text, err := readSettingsArguments(env, id, name == client.Global, args[2:])
		if err != nil {
			return err
		}
		body, found, unknown, err := settings.Normalize(id, name == client.Global, text)
		if err != nil {
			return fmt.Errorf("set %s of %s: %w", id, args[0], err)
		}
		for _, unnamed := range unknown {
			fmt.Fprintf(env.Stderr, "warning: unknown setting %s\n", command.Printable(unnamed+proposal(id, unnamed)))
		}
		if len(found) == 0 && !*replace {
			return fmt.Errorf("%s contains no setting of %s, so nothing was changed; \"sojourn config reference settings\" lists all settings", command.InputName(args[2]), id)
		}
		return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			write := c.ChangeSettings
			if *replace {
				write = c.PutSettings
			}
			err := write(ctx, name, id, body)
			if client.IsStatus(err, http.StatusMethodNotAllowed) {
				return fmt.Errorf("set %s of %s: the server at %s runs an older release that cannot change single settings: upgrade it, or pass all settings with --replace", id, args[0], member.URL())
			}
			if err != nil {
				return doesWithout(id, fmt.Errorf("set %s of %s: %w", id, args[0], err))
			}
			fmt.Fprintf(env.Stderr, "set %s of %s: %s\n", id, args[0], cmp.Or(strings.Join(found, ", "), "all settings were reset"))
			if name != client.Global && slices.Contains(found, "core.orgConfig") {
				warnOfMissingJourney(ctx, env, c, name)
			}
			return nil
		})
	}
	return cmd
}

// proposal is the setting that a name may have been meant for: of this document,
// or of another that has one with just this name. The name comes as
// "document: path".
func proposal(id, unnamed string) string {
	name := strings.TrimPrefix(unnamed, id+": ")
	known, elsewhere := map[string]bool{}, ""
	for _, s := range settings.Reference() {
		same := sameSetting(s.Path, name)
		switch {
		case s.Document == id && same != "":
			return "; did you mean " + same + "?"
		case s.Document == id:
			known[s.Path] = true
		case same != "" && elsewhere == "":
			elsewhere = "; did you mean " + same + " of the service " + s.Document + "?"
		}
	}
	return cmp.Or(elsewhere, textfile.Nearest(name, known))
}

// sameSetting is path, or its group, when name is that but for capitals or a
// missing group; else empty.
func sameSetting(path, name string) string {
	_, inner, _ := strings.Cut(path, ".")
	dotted := strings.Contains(name, ".") && strings.HasSuffix(strings.ToLower(path), "."+strings.ToLower(name)) // groups may have dots too
	switch {
	case strings.EqualFold(path, name), strings.EqualFold(inner, name), dotted:
		return path
	case len(path) > len(name) && path[len(name)] == '.' && strings.EqualFold(path[:len(name)], name):
		return path[:len(name)]
	}
	return ""
}

// warnOfMissingJourney warns if a realm's default journey does not exist, which breaks its
// login page. It is silent if it cannot find out.
func warnOfMissingJourney(ctx context.Context, env Env, c *client.Client, realmPath string) {
	var settings struct {
		Core struct {
			OrgConfig string `json:"orgConfig"`
		} `json:"core"`
	}
	body, err := c.Settings(ctx, realmPath, realm.DocumentAuthentication)
	if err != nil || json.Unmarshal(body, &settings) != nil {
		return
	}
	journey := settings.Core.OrgConfig
	if _, err := c.Tree(ctx, realmPath, journey); !client.IsStatus(err, http.StatusNotFound) {
		return
	}
	remedy := "sojourn journeys import FILE"
	if journey == realm.DefaultSettings().DefaultTree {
		remedy = "sojourn journeys add login"
	}
	fmt.Fprintf(env.Stderr, "warning: %s has no journey %q, its default journey, so its login page does not work; add it with: %s --realm %s\n",
		realmPath, journey, remedy, realmPath)
}

func realmsReset(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "reset REALM SERVICE", Short: "Reset all settings of one service", Args: command.Wants("REALM", "SERVICE"),
		Long: "Reset all settings of one service. After a reset, each setting has its global value,\nor its default if no global value is set.\n" +
			"To reset a single setting, use \"sojourn realms set REALM SERVICE KEY=null\".\n" + aboutWhose,
		RunE: func(cmd *cobra.Command, args []string) error {
			name, id, err := oneDocument(args)
			if err != nil {
				return err
			}
			return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				switch err := c.ResetSettings(ctx, name, id); {
				case client.IsStatus(err, http.StatusNotFound):
					fmt.Fprintf(env.Stderr, "%s has no %s settings of its own: there was nothing to reset\n", args[0], id)
				case err != nil:
					return fmt.Errorf("reset %s of %s: %w", id, args[0], err)
				default:
					fmt.Fprintf(env.Stderr, "reset %s of %s\n", id, args[0])
				}
				return nil
			})
		},
	}
}
