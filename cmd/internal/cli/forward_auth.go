package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/proxyconfig"
	"sojourn/http/wire"
)

func newForwardAuthCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "forward-auth", Short: "Manage the applications that a reverse proxy protects"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newForwardAuthListCommand(env, member), newForwardAuthSetCommand(env, member),
		newForwardAuthRulesCommand(env, member), newForwardAuthSetRuleCommand(env, member), newForwardAuthRemoveRuleCommand(env, member),
		newForwardAuthConfigCommand(env, member), newForwardAuthRemoveCommand(env, member))
}

var errNoForwardAuthApp = errors.New("there is no forward auth application")

// findForwardAuthApp returns the application with an ID. If there is none, it returns errNoForwardAuthApp and a new one.
func findForwardAuthApp(ctx context.Context, c *client.Client, realmPath, id string) (wire.ForwardAuthApp, error) {
	app, err := c.ForwardAuthApp(ctx, realmPath, id)
	if client.IsStatus(err, http.StatusNotFound) {
		return wire.ForwardAuthApp{ID: id}, fmt.Errorf("%w %q in realm %s; \"sojourn forward-auth list\" shows all", errNoForwardAuthApp, id, realmPath)
	}
	return app, err
}

func newForwardAuthListCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the forward auth applications", Args: command.RequireArgs()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			apps, err := c.ForwardAuthApps(ctx, realmPath)
			if err != nil {
				return fmt.Errorf("list the forward auth applications of realm %s: %w", realmPath, err)
			}
			return command.WriteList(env, *asJSON, apps, []string{"ID", "URL", "GROUPS", "MFA", "RULES", "POLICY SET"}, func(app wire.ForwardAuthApp) []string {
				return []string{app.ID, app.URL, quoteGroups(app.AllowedGroups), strconv.FormatBool(app.RequireMFA), strconv.Itoa(len(app.Rules)), app.PolicySet}
			})
		})
	}
	return cmd
}

func newForwardAuthSetCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set ID", Short: "Add or change a forward auth application", Args: command.RequireArgs("ID"),
		Long: `Add an application that a reverse proxy protects, or change the settings that you pass. A new
application needs --url. Users may return to that site after a login, and find it in their
list of applications. "sojourn forward-auth config" prints the proxy's configuration.`,
	}
	fs := cmd.Flags()
	address := fs.String("url", "", "`URL` of the application's start page")
	name := fs.String("name", "", "display `name` that users see (default: the ID)")
	groups := fs.StringArray("group", nil, "allow only members of the group with this `name`; repeatable")
	allUsers := fs.Bool("all-users", false, "allow every user of the realm, as is the default for a new application")
	requireMFA := fs.Bool("require-mfa", false, "require a login with two factors; --require-mfa=false removes the requirement")
	policySet := fs.String("policy-set", "", "`name` of a policy set that must also allow each request; an empty name removes it")
	allowAmbiguous := fs.Bool("allow-ambiguous-paths", false, "accept paths such as /a%2Fb or /a;b although the application has rules or a policy set")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *allUsers && len(*groups) > 0 {
			return command.UsageErrorf("pass either --group or --all-users")
		}
		change := func(app *wire.ForwardAuthApp) {
			if fs.Changed("url") {
				app.URL = *address
			}
			if fs.Changed("name") {
				app.Name = *name
			}
			if fs.Changed("require-mfa") {
				app.RequireMFA = *requireMFA
			}
			if fs.Changed("policy-set") {
				app.PolicySet = *policySet
			}
			if fs.Changed("allow-ambiguous-paths") {
				app.AllowAmbiguousPaths = *allowAmbiguous
			}
			if *allUsers || len(*groups) > 0 {
				app.AllowedGroups = slices.Clone(*groups)
			}
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			err := client.RetryOnConflict(ctx, func() error {
				app, err := findForwardAuthApp(ctx, c, realmPath, args[0])
				if err != nil && (!errors.Is(err, errNoForwardAuthApp) || !fs.Changed("url")) {
					return err
				}
				change(&app)
				return c.PutForwardAuthApp(ctx, realmPath, app)
			})
			if err != nil {
				return fmt.Errorf("store application %s: %w", args[0], err)
			}
			fmt.Fprintf(env.Stderr, "stored application %s\n", args[0])
			return nil
		})
	}
	return cmd
}

func newForwardAuthConfigCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "config ID", Short: "Print the proxy's configuration for an application", Args: command.RequireArgs("ID")}
	fs := cmd.Flags()
	proxyName := fs.String("proxy", "nginx", "`name` of the reverse proxy: nginx, caddy or traefik")
	sojourn := fs.String("sojourn", "http://127.0.0.1:8080/am", "`URL` at which the proxy reaches a member or a TCP balancer")
	backend := fs.String("backend", proxyconfig.DefaultBackend, "`URL` at which the proxy reaches the application")
	cmd.RunE = runOnFound(member, findForwardAuthApp, func(ctx context.Context, c *client.Client, realmPath string, app wire.ForwardAuthApp) error {
		proxy, err := proxyconfig.Find(*proxyName)
		if err != nil {
			return command.UsageErrorf("%w", err)
		}
		headers, err := proxyconfig.FetchHeaders(ctx, c, realmPath)
		if err != nil {
			return err
		}
		text, err := proxy.Render(proxyconfig.Site{App: app, Realm: realmPath, Headers: headers, Sojourn: *sojourn, Backend: *backend})
		if err != nil {
			return command.UsageErrorf("%w", err)
		}
		fmt.Fprintln(env.Stderr, proxy.Instruction)
		_, err = fmt.Fprint(env.Stdout, text)
		return err
	})
	return cmd
}

func newForwardAuthRemoveCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "remove ID", Short: "Remove a forward auth application", Args: command.RequireArgs("ID"),
		Long: "Remove a forward auth application. A proxy that still names it refuses every request.",
		RunE: runOnFound(member, findForwardAuthApp, func(ctx context.Context, c *client.Client, realmPath string, app wire.ForwardAuthApp) error {
			if err := c.DeleteForwardAuthApp(ctx, realmPath, app); err != nil {
				return fmt.Errorf("remove application %s from realm %s: %w", app.ID, realmPath, err)
			}
			fmt.Fprintf(env.Stderr, "removed application %s\n", app.ID)
			return nil
		}),
	}
}
