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

	"sojourn/actors/realm"
	"sojourn/actors/settings"
	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/cmd/internal/textfile"
	"sojourn/http/client"
	"sojourn/http/wire"
)

const aboutWhose = `
REALM is a realm's path, or ` + realmdir.Global + ` for the settings of all realms.`

func whose(text string) (realmPath string, documents []string, err error) {
	if text == realmdir.Global {
		return client.Global, settings.GlobalDocuments(), nil
	}
	realmPath, err = command.Realm(text)
	return realmPath, settings.Documents(), err
}

func oneDocument(args []string) (realmPath, id string, err error) {
	realmPath, documents, err := whose(args[0])
	if err == nil && !slices.Contains(documents, args[1]) {
		err = command.Misuse("%s has no settings document %q; there are: %s", args[0], args[1], strings.Join(documents, ", "))
	}
	return realmPath, args[1], err
}

func realmsSettings(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "settings REALM", Short: "List the settings in force in a realm, and where each comes from", Args: command.Wants("REALM"),
		Long: `List the settings in force in a realm, and where each comes from: the realm's own
documents, those of all realms, the process that answers, or the default.
"sojourn config reference" says what each means.`,
	}
	asJSON := command.JSONFlag(cmd)
	changed := cmd.Flags().Bool("changed", false, "only those that are not the default")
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
		Use: "get REALM DOCUMENT", Short: "Print a settings document, with every value as it is in force", Args: command.Wants("REALM", "DOCUMENT"),
		Long: "Print a settings document as the API shows it, with every value as it is in force." + aboutWhose,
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
	if settings.Optional(id) && client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("%w: the realm has none; \"sojourn clients add\" makes one, and so does \"realms set --replace\"", err)
	}
	return err
}

func realmsSet(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set REALM SERVICE {KEY=VALUE... | FILE}", Short: "Change the settings of a realm", Args: command.Wants("REALM", "SERVICE", "KEY=VALUE or FILE", "..."),
		Long: `Change settings of one service, such as session or authentication. Other settings keep
their values unless you pass --replace.

KEY is a name that "sojourn realms settings" lists. The form of VALUE depends on the setting:

  number, boolean, string   15, true, Login
  duration                  a number in the setting's own unit, or 90m, 12h, 30d
  list                      a,b or '["a","b"]'; an empty value is an empty list
  object                    '{"name":"value"}'
  null                      resets the setting to its global value or its default

A list replaces the stored list. If an item contains a comma, use the JSON form. An LDAP
distinguished name counts as one item.

Instead of KEY=VALUE pairs, you can pass a JSON file, or "-" for standard input. The file
has the form that "sojourn realms get" prints, or dotted keys: {"dynamic.maxIdleTime":15}.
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
		body, found, unknown, err := settings.Arrange(id, name == client.Global, text)
		if err != nil {
			return fmt.Errorf("set %s of %s: %w", id, args[0], err)
		}
		for _, unnamed := range unknown {
			fmt.Fprintf(env.Stderr, "warning: there is no setting %s\n", command.Printable(unnamed+proposal(id, unnamed)))
		}
		if len(found) == 0 && !*replace {
			return fmt.Errorf("%s names no setting of %s: nothing was changed", command.InputName(args[2]), id)
		}
		return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			write := c.ChangeSettings
			if *replace {
				write = c.PutSettings
			}
			err := write(ctx, name, id, body)
			if client.IsStatus(err, http.StatusMethodNotAllowed) {
				return fmt.Errorf("set %s of %s: the member at %s is of an older release, which can only --replace the whole document", id, args[0], member.URL())
			}
			if err != nil {
				return doesWithout(id, fmt.Errorf("set %s of %s: %w", id, args[0], err))
			}
			fmt.Fprintf(env.Stderr, "set %s of %s: %s\n", id, args[0], cmp.Or(strings.Join(found, ", "), "nothing, so that all is as for all realms or by default"))
			if name != client.Global && slices.Contains(found, "core.orgConfig") {
				return warnOfTree(ctx, env, c, name)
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
			elsewhere = "; did you mean " + same + " of the document " + s.Document + "?"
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

// warnOfTree tells when the tree that a realm runs by default is not there: it may
// come later, and until then nobody logs in who names none.
func warnOfTree(ctx context.Context, env Env, c *client.Client, realmPath string) error {
	body, err := c.Settings(ctx, realmPath, realm.DocumentAuthentication)
	if err != nil {
		return fmt.Errorf("read the default journey of %s: %w", realmPath, err)
	}
	var settings struct {
		Core struct {
			OrgConfig string `json:"orgConfig"`
		} `json:"core"`
	}
	if err := json.Unmarshal(body, &settings); err != nil {
		return fmt.Errorf("read the default journey of %s: %w", realmPath, err)
	}
	if _, err := c.Tree(ctx, realmPath, settings.Core.OrgConfig); client.IsStatus(err, http.StatusNotFound) {
		fmt.Fprintf(env.Stderr, "warning: %s has no journey %q: until it has, nobody can log in without naming another\n", realmPath, settings.Core.OrgConfig)
	}
	return nil
}

func realmsReset(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "reset REALM DOCUMENT", Short: "Remove a settings document: what is weaker holds again", Args: command.Wants("REALM", "DOCUMENT"),
		Long: "Remove a settings document: what holds for all realms, or by default, holds again." + aboutWhose,
		RunE: func(cmd *cobra.Command, args []string) error {
			name, id, err := oneDocument(args)
			if err != nil {
				return err
			}
			return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				switch err := c.ResetSettings(ctx, name, id); {
				case client.IsStatus(err, http.StatusNotFound):
					fmt.Fprintf(env.Stderr, "%s has no %s of its own: there was nothing to reset\n", args[0], id)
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
