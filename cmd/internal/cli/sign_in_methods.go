package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func newSignInMethodsCommand(env Env) *cobra.Command {
	var names []string
	for _, info := range realm.SignInMethods() {
		names = append(names, info.Name)
	}
	cmd := &cobra.Command{
		Use: "sign-in-methods [--enable METHOD,...] [--disable METHOD,...]", Short: "Show, enable or disable the ways in which users sign in",
		Long: `List a realm's sign-in methods, after making the changes that the flags request. The methods are
` + strings.Join(names, ", ") + `.

An enabled method appears on the login page or the account page at once, without a journey to
add. The built-in journeys refuse a disabled one, but users who have enrolled a second factor
must still use it. A change that could lock administrators out needs --force.`,
		Args: command.RequireArgs(),
	}
	member := command.AddRealmFlags(env, cmd)
	fs := cmd.Flags()
	enable := fs.StringSlice("enable", nil, "enable these `methods`")
	disable := fs.StringSlice("disable", nil, "disable these `methods`")
	requirePasskey := fs.Bool("require-passkey", false, "accept only passkeys from users who need MFA; =false accepts any second factor again")
	force := fs.Bool("force", false, "make the change even if it could lock administrators out")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switches, err := parseSwitches(names, *enable, *disable)
		if err != nil {
			return err
		}
		changes := map[string]any{}
		if len(switches) > 0 {
			changes[settings.GroupSignIn] = switches
		}
		if fs.Changed("require-passkey") {
			changes["mfa"] = map[string]bool{"requirePasskey": *requirePasskey}
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			methods, err := c.SignInMethods(ctx, realmPath) // first, because a server of release 0.4.0 would store and ignore the changes
			if err == nil && len(changes) > 0 {
				if err := changeSignInMethods(ctx, c, realmPath, changes, *force); err != nil {
					return err
				}
				methods, err = c.SignInMethods(ctx, realmPath)
			}
			switch {
			case err != nil:
				return fmt.Errorf("read the sign-in methods of realm %s: %w", realmPath, err)
			case *asJSON:
				return command.WriteJSON(env.Stdout, methods)
			}
			return printSignInMethods(env, methods)
		})
	}
	return cmd
}

// parseSwitches returns the new value of each switch that the flags name.
func parseSwitches(known, enable, disable []string) (map[string]string, error) {
	switches := map[string]string{}
	for _, name := range slices.Concat(enable, disable) {
		switch isEnabled := slices.Contains(enable, name); {
		case !slices.Contains(known, name):
			return nil, command.UsageErrorf("%q is not a sign-in method: use %s", name, strings.Join(known, ", "))
		case isEnabled && slices.Contains(disable, name):
			return nil, command.UsageErrorf("%s is in both --enable and --disable", name)
		case isEnabled:
			switches[name] = settings.SwitchEnabled
		default:
			switches[name] = settings.SwitchDisabled
		}
	}
	return switches, nil
}

func changeSignInMethods(ctx context.Context, c *client.Client, realmPath string, changes map[string]any, force bool) error {
	patch, err := json.Marshal(changes)
	if err != nil {
		return err
	}
	change := c.ChangeSettingsKeepingAccess
	if force {
		change = c.ChangeSettingsIfMatch
	}
	switch err := change(ctx, realmPath, realm.DocumentSojourn, "", patch); {
	case client.IsStatus(err, http.StatusUnprocessableEntity):
		return fmt.Errorf("nothing was changed: %w; to change it anyway, add --force", err)
	case err != nil:
		return fmt.Errorf("change the sign-in methods of realm %s: %w", realmPath, err)
	}
	return nil
}

func printSignInMethods(env Env, methods []wire.SignInMethod) error {
	t := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "METHOD\tSTATE")
	for _, m := range methods {
		state := "off"
		switch {
		case m.Obstacle != "":
			state = "on, but " + command.Printable(m.Obstacle)
		case m.Enabled:
			state = "on"
		}
		fmt.Fprintf(t, "%s\t%s\n", command.Printable(m.Name), state)
	}
	return t.Flush()
}
