package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/client"
	"sojourn/http/manage/journeys"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/textfile"
)

const realmArgHelp = `
REALM is a realm path such as / or /alpha, or ` + realmdir.GlobalDir + ` for the settings that all realms inherit.`

// parseRealmArg parses a REALM argument, which is a realm path or "@global". It also returns the
// services (groups of settings) that exist at that level.
func parseRealmArg(arg string) (realmPath string, services []string, err error) {
	if arg == realmdir.GlobalDir {
		return client.Global, settings.GlobalDocumentIDs(), nil
	}
	realmPath, err = command.ParseRealmFlag(arg)
	return realmPath, settings.RealmDocumentIDs(), err
}

// parseRealmAndServiceArgs parses the arguments REALM and SERVICE. It returns a usage error if
// there is no such service (group of settings).
func parseRealmAndServiceArgs(args []string) (realmPath, service string, err error) {
	realmPath, services, err := parseRealmArg(args[0])
	if err == nil && !slices.Contains(services, args[1]) {
		err = command.UsageErrorf("%s has no service %q; its services are: %s", args[0], args[1], strings.Join(services, ", "))
	}
	return realmPath, args[1], err
}

func newRealmsSettingsCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "settings REALM", Aliases: []string{"show"}, Short: "List a realm's effective settings and their sources", Args: command.RequireArgs("REALM"),
		Long: `List the effective settings of a realm. The column DOCUMENT shows each setting's service
(group of settings), such as session. The column FROM shows where each value comes from:
realm, global, process (the server's configuration file) or default.

For a description of each setting, run "sojourn config reference settings".
` + realmArgHelp,
	}
	asJSON := command.JSONFlag(cmd)
	changed := cmd.Flags().Bool("changed", false, "list only settings that do not come from the default")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		realmPath, _, err := parseRealmArg(args[0])
		if err != nil {
			return err
		}
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			all, err := c.SettingsInForce(ctx, realmPath)
			if err != nil {
				return fmt.Errorf("list the settings of %s: %w", args[0], err)
			}
			warnOfIneffectiveInRealm(ctx, env, c, realmPath)
			if *changed {
				all = slices.DeleteFunc(all, func(s wire.SettingInForce) bool { return s.Origin == string(settings.FromDefault) })
			}
			return command.WriteList(env, *asJSON, all, []string{"DOCUMENT", "SETTING", "VALUE", "FROM"}, func(s wire.SettingInForce) []string {
				return []string{s.Document, s.Setting, string(s.Value), s.Origin}
			})
		})
	}
	return cmd
}

func newRealmsGetCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "get REALM SERVICE", Short: "Print the settings of one service as JSON", Args: command.RequireArgs("REALM", "SERVICE"),
		Long: "Print the effective settings of one service, such as session or authentication, as JSON.\nThe REST API returns the same document.\n" + realmArgHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			realmPath, service, err := parseRealmAndServiceArgs(args)
			if err != nil {
				return err
			}
			return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				body, err := c.Settings(ctx, realmPath, service)
				if err != nil {
					return explainMissingService(service, fmt.Errorf("read %s of %s: %w", service, args[0], err))
				}
				return command.WriteJSON(env.Stdout, body)
			})
		},
	}
}

// explainMissingService adds instructions for enabling OpenID Connect to err if err is a 404 for
// the OpenID provider settings, which a realm has only after OpenID Connect is enabled. Other
// errors are returned unchanged.
func explainMissingService(service string, err error) error {
	if settings.IsOptional(service) && client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("%w: OpenID Connect is not enabled in this realm; enable it with \"sojourn clients add\", or with \"sojourn realms set --replace\"", err)
	}
	return err
}

func newRealmsSetCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set REALM SERVICE {KEY=VALUE... | FILE}", Short: "Change the settings of a realm", Args: command.RequireArgs("REALM", "SERVICE", "KEY=VALUE or FILE", "..."),
		Long: `Change settings of one service, such as session or authentication. Settings that you do not
name keep their values, unless you pass --replace.

KEY is the name of a setting, as listed by "sojourn realms settings". The form of VALUE
depends on the setting:

  number, boolean, string   15, true, Login
  duration                  a number in the setting's own unit, or 90m, 12h, 30d
  list                      a,b or '["a","b"]'; an empty value is an empty list
  object                    '{"name":"value"}'
  null                      resets the setting to its global value or its default

A new list replaces the whole stored one. If an item contains a comma, write the list as a
JSON array. An LDAP distinguished name counts as one item despite its commas.

Instead of KEY=VALUE pairs, you can pass a JSON file, or "-" for standard input. The JSON
can be nested, as "sojourn realms get" prints it, or use dotted keys such as
{"dynamic.maxIdleTime":15}.
` + realmArgHelp,
	}
	replace := cmd.Flags().Bool("replace", false, "reset all other settings of the service")
	keepAccess := cmd.Flags().Bool("keep-access", false, "refuse a change that could lock administrators out (requires 0.4.0)")
	cmd.MarkFlagsMutuallyExclusive("replace", "keep-access")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		realmPath, service, err := parseRealmAndServiceArgs(args)
		if err != nil {
			return err
		}
		input, err := readSettingsArguments(env, service, realmPath == client.Global, args[2:])
		if err != nil {
			return err
		}
		body, keys, unknown, err := settings.Normalize(service, realmPath == client.Global, input)
		if err != nil {
			return fmt.Errorf("set %s of %s: %w", service, args[0], err)
		}
		for _, unknownKey := range unknown {
			fmt.Fprintf(env.Stderr, "warning: unknown setting %s\n", command.Printable(unknownKey+suggestSetting(service, unknownKey)))
		}
		if len(keys) == 0 && !*replace {
			return fmt.Errorf("%s contains no setting of %s, so nothing was changed; \"sojourn config reference settings\" lists all settings", command.InputName(args[2]), service)
		}
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			var err error
			switch {
			case *replace:
				err = c.PutSettings(ctx, realmPath, service, body)
			case *keepAccess:
				err = c.ChangeSettingsKeepingAccess(ctx, realmPath, service, "", body)
			default:
				err = c.ChangeSettings(ctx, realmPath, service, body)
			}
			if err != nil {
				return explainMissingService(service, fmt.Errorf("set %s of %s: %w", service, args[0], err))
			}
			fmt.Fprintf(env.Stderr, "set %s of %s: %s\n", service, args[0], cmp.Or(strings.Join(keys, ", "), "all settings were reset"))
			warnOfIneffective(env, service, slices.DeleteFunc(settings.IneffectiveInDocument(service, realmPath == client.Global, body), func(s settings.Ineffective) bool {
				return !slices.Contains(keys, s.Path) // unknown settings were reported above
			}))
			if realmPath != client.Global && slices.Contains(keys, "core.orgConfig") {
				warnIfDefaultJourneyMissing(ctx, env, c, realmPath)
			}
			if slices.Contains(keys, "account.uniqueEmail") {
				warnOfDuplicateEmails(ctx, env, c, realmPath)
			}
			return nil
		})
	}
	return cmd
}

// suggestSetting returns a "did you mean" hint for an unknown setting key, or "" if it finds no
// candidate. It suggests a similar key of the same service, or a matching key of another service.
// unknownKey may have the prefix "SERVICE: ".
func suggestSetting(service, unknownKey string) string {
	name := strings.TrimPrefix(unknownKey, service+": ")
	known, elsewhere := map[string]bool{}, ""
	for _, s := range settings.Reference() {
		match := matchSettingPath(s.Path, name)
		switch {
		case s.Document == service && match != "":
			return "; did you mean " + match + "?"
		case s.Document == service:
			known[s.Path] = true
		case match != "" && elsewhere == "":
			elsewhere = "; did you mean " + match + " of the service " + s.Document + "?"
		}
	}
	return cmp.Or(elsewhere, textfile.DidYouMean(name, known))
}

// matchSettingPath returns what to suggest if the user typed name and may have meant the setting
// path, which has the form "group.setting". It returns the full path if name matches
// "group.setting" or "setting", the group if name matches "group", and "" otherwise. It ignores
// case.
func matchSettingPath(path, name string) string {
	_, inner, _ := strings.Cut(path, ".")
	dotted := strings.Contains(name, ".") && strings.HasSuffix(strings.ToLower(path), "."+strings.ToLower(name)) // a group name can itself contain dots
	switch {
	case strings.EqualFold(path, name), strings.EqualFold(inner, name), dotted:
		return path
	case len(path) > len(name) && path[len(name)] == '.' && strings.EqualFold(path[:len(name)], name):
		return path[:len(name)]
	}
	return ""
}

// warnIfDefaultJourneyMissing prints a warning if a realm's default journey does not exist, which
// breaks the realm's login page. It prints nothing if the lookup fails.
func warnIfDefaultJourneyMissing(ctx context.Context, env Env, c *client.Client, realmPath string) {
	journey, err := journeys.FetchDefaultName(ctx, c, realmPath)
	if err != nil || !journeys.IsMissing(ctx, c, realmPath, journey) {
		return
	}
	remedy := "sojourn journeys import FILE"
	if journey == realm.DefaultSettings().DefaultTree {
		remedy = "sojourn journeys add login"
	}
	fmt.Fprintf(env.Stderr, "warning: %s has no journey %q, its default journey, so its login page does not work; add it with: %s --realm %s\n",
		realmPath, journey, remedy, realmPath)
}

func newRealmsResetCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "reset REALM SERVICE", Short: "Reset all settings of one service", Args: command.RequireArgs("REALM", "SERVICE"),
		Long: "Reset all settings of one service to their global values, or else to their defaults.\n" +
			"Security settings that new realms start with, such as mfa.mode, return to those values.\n" +
			"To reset a single setting, use \"sojourn realms set REALM SERVICE KEY=null\".\n" + realmArgHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			realmPath, service, err := parseRealmAndServiceArgs(args)
			if err != nil {
				return err
			}
			return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				switch err := c.ResetSettings(ctx, realmPath, service); {
				case client.IsStatus(err, http.StatusNotFound):
					fmt.Fprintf(env.Stderr, "%s has no %s settings of its own: there was nothing to reset\n", args[0], service)
				case err != nil:
					return fmt.Errorf("reset %s of %s: %w", service, args[0], err)
				default:
					fmt.Fprintf(env.Stderr, "reset %s of %s\n", service, args[0])
				}
				return nil
			})
		},
	}
}
