package cli

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/clients"
	"sojourn/http/wire"
)

func newForwardAuthRulesCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "rules ID", Short: "List an application's rules by path and method", Args: command.RequireArgs("ID")}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = runOnFound(member, findForwardAuthApp, func(_ context.Context, _ *client.Client, _ string, app wire.ForwardAuthApp) error {
		return command.WriteList(env, *asJSON, append([]wire.PathRule{}, app.Rules...), []string{"PATH", "METHODS", "GROUPS", "MFA", "DENY"}, func(rule wire.PathRule) []string {
			return []string{rule.Path, strings.Join(rule.Methods, ","), quoteGroups(rule.AllowedGroups), strconv.FormatBool(rule.RequireMFA), strconv.FormatBool(rule.Deny)}
		})
	})
	return cmd
}

// addRuleScope adds the flag --method, and returns a function that reads a rule's path and methods after parsing.
func addRuleScope(cmd *cobra.Command) func() wire.PathRule {
	methods := cmd.Flags().StringSlice("method", nil, "HTTP `methods` that the rule covers, such as POST,PUT (default: all)")
	return func() wire.PathRule {
		rule := wire.PathRule{Path: cmd.Flags().Arg(1)}
		for _, method := range *methods {
			rule.Methods = append(rule.Methods, strings.ToUpper(method))
		}
		return rule
	}
}

func newForwardAuthSetRuleCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set-rule ID PATH", Short: "Restrict a path of an application", Args: command.RequireArgs("ID", "PATH"),
		Long: `Restrict PATH and everything below it to some groups or to logins with a second factor, or refuse
everybody. A request must meet the application's own requirements and every rule that covers it.
The rule replaces the one for the same path and methods, and applies at once.`,
	}
	scope := addRuleScope(cmd)
	groups := cmd.Flags().StringArray("group", nil, "allow only members of the group with this `name`; repeatable")
	requireMFA := cmd.Flags().Bool("require-mfa", false, "require a login with two factors")
	deny := cmd.Flags().Bool("deny", false, "refuse everybody")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if *deny == (len(*groups) > 0 || *requireMFA) {
			return command.UsageErrorf("pass --group, --require-mfa or both, or else --deny")
		}
		return nil
	}
	cmd.RunE = runOnFound(member, findForwardAuthApp, func(ctx context.Context, c *client.Client, realmPath string, app wire.ForwardAuthApp) error {
		rule := scope()
		rule.AllowedGroups = *groups
		rule.RequireMFA = *requireMFA
		rule.Deny = *deny
		app.SetRule(rule)
		if err := c.PutForwardAuthApp(ctx, realmPath, app); err != nil {
			return fmt.Errorf("store the rule of application %s: %w", app.ID, err)
		}
		fmt.Fprintf(env.Stderr, "stored the rule for %s of application %s\n", rule, app.ID)
		printNotes(env, clients.Options{Groups: *groups}.WarnOfMissingReferences(ctx, c, realmPath))
		return nil
	})
	return cmd
}

func newForwardAuthRemoveRuleCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "remove-rule ID PATH", Short: "Remove an application's rule for a path", Args: command.RequireArgs("ID", "PATH")}
	scope := addRuleScope(cmd)
	cmd.RunE = runOnFound(member, findForwardAuthApp, func(ctx context.Context, c *client.Client, realmPath string, app wire.ForwardAuthApp) error {
		rule := scope()
		if !app.RemoveRule(rule) {
			return fmt.Errorf(`there is no rule for %q; "sojourn forward-auth rules %s" shows the paths and methods`, rule, app.ID)
		}
		if err := c.PutForwardAuthApp(ctx, realmPath, app); err != nil {
			return fmt.Errorf("remove the rule of application %s: %w", app.ID, err)
		}
		fmt.Fprintf(env.Stderr, "removed the rule for %s of application %s\n", rule, app.ID)
		return nil
	})
	return cmd
}
