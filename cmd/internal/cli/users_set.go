package cli

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
)

func newUsersSetCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set NAME [ATTRIBUTE=VALUE...]", Short: "Change a user's attributes", Args: command.RequireArgs("NAME", "..."),
		Long: `Change a user's attributes, such as the email address (mail), or add the user to groups.

  ATTRIBUTE=VALUE    replaces the attribute; repeat it to set several values
  ATTRIBUTE+=VALUE   adds a value
  ATTRIBUTE=         removes the attribute`,
	}
	groups := addUserGroupFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(*groups) == 0 {
			if err := command.RequireArgs("NAME", "ATTRIBUTE=VALUE", "...")(cmd, args); err != nil {
				return err
			}
		}
		patch, err := parseAttributeAssignments(args[1:])
		if err != nil {
			return err
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			if len(patch) > 0 {
				_, err := c.PatchUser(ctx, realmPath, args[0], patch...)
				if err := reportUserChange(env, realmPath, "change", args[0], "attributes updated", err); err != nil {
					return err
				}
			}
			return joinGroups(ctx, env, c, realmPath, args[0], *groups)
		})
	}
	return cmd
}

// parseAttributeAssignments converts command-line arguments to patch operations on a user:
// "name=value" replaces an attribute, "name+=value" adds a value, and "name=" removes the
// attribute.
func parseAttributeAssignments(args []string) ([]wire.PatchOperation, error) {
	var patch []wire.PatchOperation
	for _, arg := range args {
		name, value, ok := strings.Cut(arg, "=")
		name, adds := strings.CutSuffix(name, "+")
		switch {
		case !ok || name == "":
			return nil, command.UsageErrorf("%q is not ATTRIBUTE=VALUE: use the form mail=bob@example.com", arg)
		case strings.EqualFold(name, "userpassword") || strings.EqualFold(name, "password"):
			return nil, command.UsageErrorf("passwords are not accepted as arguments: use \"sojourn users passwd\"")
		}
		field := "/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(name)
		before := slices.IndexFunc(patch, func(p wire.PatchOperation) bool { return p.Field == field })
		switch {
		case adds:
			patch = append(patch, wire.PatchOperation{Operation: "add", Field: field, Values: []string{value}})
		case before >= 0 && value != "":
			patch[before].Operation, patch[before].Values = "replace", append(patch[before].Values, value)
		case value == "":
			patch = append(patch, wire.PatchOperation{Operation: "remove", Field: field})
		default:
			patch = append(patch, wire.PatchOperation{Operation: "replace", Field: field, Values: []string{value}})
		}
	}
	return patch, nil
}
