package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
)

func newPoliciesCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "policies", Short: "Show the authorization policies of PingAM's model"}
	member := command.AddRealmFlags(env, cmd)
	list := &cobra.Command{
		Use: "list", Short: "List the authorization policies", Args: command.RequireArgs(),
		Long: `List the authorization policies. To see their subjects and conditions or to change them, use
"sojourn realms export" and "sojourn realms apply". "sojourn users check-access" explains a decision.`,
	}
	asJSON := command.JSONFlag(list)
	set := list.Flags().String("policy-set", "", "list only the policy set with this `name`")
	list.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			policies, err := c.Policies(ctx, realmPath)
			if err != nil {
				return fmt.Errorf("list the policies of realm %s: %w", realmPath, err)
			}
			policies = slices.DeleteFunc(policies, func(p wire.Policy) bool { return *set != "" && p.Set != *set })
			return command.WriteList(env, *asJSON, policies, []string{"NAME", "POLICY SET", "ACTIVE", "ALLOWS", "DENIES", "RESOURCES"}, func(p wire.Policy) []string {
				actions := map[bool][]string{}
				for _, action := range slices.Sorted(maps.Keys(p.Actions)) {
					actions[p.Actions[action]] = append(actions[p.Actions[action]], action)
				}
				return []string{p.Name, p.Set, strconv.FormatBool(p.Active), strings.Join(actions[true], ","), strings.Join(actions[false], ","), strings.Join(p.Resources, " ")}
			})
		})
	}
	return command.Group(cmd, list)
}
