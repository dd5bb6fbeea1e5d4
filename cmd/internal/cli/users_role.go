package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/users"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// roleAdministrator is the name of the administrator role. Unlike other roles, it is stored in the
// user's Admin flag.
var roleAdministrator = realm.Administrator.String() //nolint:gochecknoglobals // never changes, but a method call cannot initialize a constant

func addRoleFlag(cmd *cobra.Command, defaultRole string) *string {
	return cmd.Flags().String("role", defaultRole, "the user's `role` in the realm and its sub-realms: reader, support or administrator")
}

// setUserRole sets the fields of user that assign the named role, without contacting the server. An
// empty role changes nothing, and an unknown role is a usage error.
func setUserRole(user *wire.User, role string) error {
	if role == "" {
		return nil
	}
	parsed, err := realm.ParseRole(role)
	if err != nil || parsed == realm.User {
		return command.UsageErrorf("--role: %q is not a role: use reader, support or administrator", role)
	}
	users.AssignRole(user, parsed)
	return nil
}

func newUsersPromoteCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "promote NAME", Short: "Assign an administrative role to a user", Args: command.RequireArgs("NAME"),
		Long: `Assign a role to a user, replacing any previous one. It applies to the user's realm and its
sub-realms.

  reader          can view logins, sessions and users
  support         can also help users who cannot log in
  administrator   can do everything

To assign a role to a group, use the realm settings roles.*.`,
	}
	role := addRoleFlag(cmd, roleAdministrator)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		user := wire.User{Name: args[0]}
		if err := setUserRole(&user, *role); err != nil {
			return err
		}
		successMessage := "now has the role " + strings.ToLower(*role)
		if user.Admin != nil {
			successMessage = "is now an administrator of the realm and its sub-realms"
		}
		return updateUserRole(cmd.Context(), env, member, "promote", user, successMessage)
	}
	return cmd
}

func newUsersDemoteCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "demote NAME", Short: "Remove a user's role and end the user's sessions", Args: command.RequireArgs("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			user := wire.User{Name: args[0]}
			users.AssignRole(&user, realm.User)
			return updateUserRole(cmd.Context(), env, member, "demote", user, "is no longer an administrator")
		},
	}
}

// updateUserRole replaces the stored user's role with the role that is set in user, and prints
// successMessage. It returns an error if group membership still gives the user a different role.
func updateUserRole(ctx context.Context, env Env, member *command.Member, verb string, user wire.User, successMessage string) error {
	return member.WithRealmClient(ctx, func(ctx context.Context, c *client.Client, realmPath string) error {
		before, err := c.User(ctx, realmPath, user.Name)
		if err != nil {
			return reportUserChange(env, realmPath, verb, user.Name, "", err)
		}
		if verb == "demote" && users.Role(before) != roleAdministrator {
			successMessage = "now has no role"
		}
		after, err := c.UpdateUser(ctx, realmPath, users.ReplaceRole(before, user))
		if err != nil {
			return reportUserChange(env, realmPath, verb, user.Name, "", err)
		}
		if actualRole := users.Role(after); actualRole != users.Role(user) {
			return fmt.Errorf("%s still has the role %s through a group: remove the user from the group, or change the settings roles.* of realm %s", user.Name, actualRole, realmPath)
		}
		return reportUserChange(env, realmPath, verb, user.Name, successMessage, nil)
	})
}
