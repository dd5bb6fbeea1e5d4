package cli

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/clients"
)

func newClientsCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "clients", Short: "Manage OAuth 2.0 and OpenID Connect clients (applications)"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newClientsAddCommand(env, member), newClientsListCommand(env, member), newClientsShowCommand(env, member), newClientsSetCommand(env, member), newClientsPreviewCommand(env, member),
		newClientsRotateSecretCommand(env, member), newClientsStatusCommand(env, member), newClientsErrorsCommand(env, member), newClientsFailedLogoutsCommand(env, member),
		newClientsRemoveCommand(env, member), newClientsRegistrationCommand(env, member))
}

func newClientsListCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the OAuth clients of a realm", Args: command.RequireArgs()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			all, err := clients.List(ctx, c, realmPath)
			if err != nil {
				return err
			}
			for _, app := range all {
				warnOfIneffective(env, "client "+app.ID, app.Ineffective)
			}
			noteRegistrations(ctx, env, c, realmPath)
			return command.WriteList(env, *asJSON, all, []string{"CLIENT", "TYPE", "STATUS", "REDIRECTS TO"}, func(app clients.Client) []string {
				kind := "confidential"
				if app.Public {
					kind = "public"
				}
				return []string{app.ID, kind, app.Status, strings.Join(app.Redirects, " ")}
			})
		})
	}
	return cmd
}

func newClientsShowCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "show ID", Short: "Show a client's settings and endpoint URLs, without its secret", Args: command.RequireArgs("ID")}
	presetName := cmd.Flags().String("preset", "", "also print the configuration to paste into the application of this `name`: "+clients.PresetNames())
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		preset, err := findPreset(*presetName)
		if err != nil {
			return err
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			app, err := clients.Get(ctx, c, realmPath, args[0])
			if err != nil {
				return err
			}
			printNotes(env, clients.WarnOfLogoutProblems(ctx, c, app))
			return printClient(ctx, env, c, app, preset, *asJSON)
		})
	}
	return cmd
}

// printClient prints the settings of the OAuth client app, together with the realm's issuer and
// endpoint URLs. If app includes a client secret, printClient also warns that the secret cannot be
// shown again. Unless preset is nil, it adds the preset's configuration.
func printClient(ctx context.Context, env Env, c *client.Client, app clients.Client, preset *clients.Preset, asJSON bool) error {
	if err := app.LoadEndpoints(ctx, c); err != nil {
		fmt.Fprintf(env.Stderr, "warning: %v\n", err)
	}
	if preset != nil {
		var err error
		if app.Configuration, err = preset.Configure(app); err != nil {
			fmt.Fprintf(env.Stderr, "warning: %v\n", err)
		}
	}
	warnOfIneffective(env, "client "+app.ID, app.Ineffective)
	if app.Secret != "" {
		fmt.Fprintln(env.Stderr, "copy the client secret now: it cannot be shown again")
	}
	if asJSON {
		return command.WriteJSON(env.Stdout, app)
	}
	mfa := ""
	if app.RequireMFA {
		mfa = "required"
	}
	backchannel := app.BackchannelLogout
	if backchannel != "" && app.BackchannelLogoutOnTimeout {
		backchannel += " (also on timeouts)"
	}
	t := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	for _, line := range [][2]string{
		{"issuer", app.Issuer},
		{"client ID", app.ID},
		{"client secret", app.Secret},
		{"authorize URL", app.AuthorizeURL},
		{"device URL", app.DeviceURL},
		{"token URL", app.TokenURL},
		{"userinfo URL", app.UserInfoURL},
		{"logout URL", app.LogoutURL},
		{"redirects to", strings.Join(app.Redirects, " ")},
		{"after a logout", strings.Join(app.LogoutRedirects, " ")},
		{"back-channel", backchannel},
		{"pages at", strings.Join(app.Origins, " ")},
		{"grant types", strings.Join(app.GrantTypes, " ")},
		{"scopes", strings.Join(app.Scopes, " ")},
		{"audiences", strings.Join(app.Audiences, " ")},
		{"access tokens", app.AccessTokenFormat},
		{"lifetimes", describeLifetimes(app)},
		{"journey", app.Journey},
		{"MFA", mfa},
		{"role", app.Role},
		{"groups", quoteGroups(app.Groups)},
		{"claim groups", quoteGroups(app.ClaimGroups)},
		{"claims", strings.Join(app.Claims, " ")},
		{"name", app.Name},
		{"URL", app.URL},
		{"no effect", strings.Join(app.NoEffect, " ")},
	} {
		if line[1] != "" {
			fmt.Fprintf(t, "%s\t%s\n", line[0], command.Printable(line[1]))
		}
	}
	err := t.Flush()
	for _, step := range app.Configuration {
		fmt.Fprintln(env.Stdout, strings.TrimRight("\n"+step.Instruction+"\n\n"+step.Text, "\n"))
	}
	return err
}

// findPreset returns the preset that the flag --preset names, or nil if name is empty.
func findPreset(name string) (*clients.Preset, error) {
	if name == "" {
		return nil, nil
	}
	preset, err := clients.FindPreset(name)
	if err != nil {
		return nil, command.UsageErrorf("%w", err)
	}
	return &preset, nil
}

// describeLifetimes returns the token lifetimes that a client overrides.
func describeLifetimes(app clients.Client) string {
	var parts []string
	for i, seconds := range []int64{app.AccessTokenLifetime, app.RefreshTokenLifetime, app.IDTokenLifetime} {
		if seconds > 0 {
			parts = append(parts, []string{"access", "refresh", "ID"}[i]+" token "+clients.FormatDuration(time.Duration(seconds)*time.Second))
		}
	}
	return strings.Join(parts, ", ")
}

// quoteGroups formats a client's allowed groups, whose names may contain spaces and commas.
func quoteGroups(groups []string) string {
	names := slices.Clone(groups)
	for i, name := range names {
		if strings.ContainsAny(name, ` ,"`) {
			names[i] = fmt.Sprintf("%q", name)
		}
	}
	return strings.Join(names, " ")
}

// printNotes prints the notes of an action on an OAuth client.
func printNotes(env Env, notes []clients.Note) {
	for _, note := range notes {
		if note.Warning {
			fmt.Fprint(env.Stderr, "warning: ")
		}
		fmt.Fprintln(env.Stderr, command.Printable(note.Text))
		if note.Command != nil {
			fmt.Fprintf(env.Stderr, "  sojourn %s\n", strings.Join(note.Command, " "))
		}
	}
}

func newClientsSetCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set ID", Short: "Change a client's redirect URIs, scopes, allowed groups or other settings", Args: command.RequireArgs("ID"),
		Long: "Change a client's redirect URIs, scopes, allowed groups or other settings. A flag such as\n" +
			"--redirect replaces the client's whole stored list instead of adding to it.",
	}
	readOptions := addClientFlags(env, cmd)
	enabled := cmd.Flags().Bool("enabled", true, "allow the client to be used; --enabled=false disables it")
	clientCredentials := cmd.Flags().Bool("client-credentials", false, "allow a confidential client the client credentials grant; --client-credentials=false turns it off")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		options, err := readOptions()
		if err != nil {
			return err
		}
		options.Enabled = ifChanged(cmd.Flags(), "enabled", enabled)
		options.ClientCredentials = ifChanged(cmd.Flags(), "client-credentials", clientCredentials)
		if reflect.ValueOf(options).IsZero() {
			return command.UsageErrorf(`nothing to change: pass a flag such as --redirect, --scope or --group; "sojourn clients set --help" lists all`)
		}
		if err := options.Check(); err != nil {
			return command.UsageErrorf("%w", err)
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			notes, err := clients.Change(ctx, c, realmPath, args[0], options)
			if err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "changed client %s\n", command.Printable(args[0]))
			printNotes(env, notes)
			return nil
		})
	}
	return cmd
}

func newClientsRotateSecretCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rotate-secret ID", Short: "Create a new client secret and print it", Args: command.RequireArgs("ID"),
		Long: `Create a new client secret and print it. It cannot be shown again.

The old secret stays valid for one day, which gives you time to update the application. To
revoke it immediately, pass --keep-old 0.`,
	}
	keepOld := cmd.Flags().Duration("keep-old", clients.DefaultSecretGrace, "`duration` for which the old secret stays valid, such as 1h or 7d")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *keepOld < 0 {
			return command.UsageErrorf("--keep-old: %s is negative: pass 0 to revoke the old secret immediately", *keepOld)
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			app, err := clients.RotateSecret(ctx, c, realmPath, args[0], "", *keepOld)
			if err != nil {
				return err
			}
			if *keepOld >= time.Second {
				fmt.Fprintf(env.Stderr, "the old secret stays valid for %s\n", keepOld.Truncate(time.Second))
			} else {
				fmt.Fprintln(env.Stderr, "the old secret is revoked")
			}
			return printClient(ctx, env, c, app, nil, *asJSON)
		})
	}
	return cmd
}

func newClientsRemoveCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "remove ID", Short: "Remove an OAuth client", Args: command.RequireArgs("ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
				if err := clients.Remove(ctx, c, realmPath, args[0], ""); err != nil {
					return err
				}
				fmt.Fprintf(env.Stderr, "removed client %s\n", command.Printable(args[0]))
				return nil
			})
		},
	}
}
